/* Which registrations go when another instance takes their address and port. */
/* test: group=compute jobs=quick,asan */
#include "registry_fixture.h"

#define WEB "service=web|id=web|port=80|address=h|check=c|tcp="
#define BILLING "service=billing|id=billing"
#define SAME BILLING "|port=80|address=h"

/* The steps: the probe (p)asses or (f)ails, and the (o)ld or the (n)ew instance registers. */
static const struct {
    const char *old, *new, *steps;
    bool stays;
} histories[] = {
    {WEB, SAME, "opfn", false},
    {WEB, SAME, "opfpn", false},
    {WEB, SAME, "opn", true},
    {WEB, SAME, "ofn", true},
    {WEB, SAME, "ofpn", true},
    {WEB, SAME, "opfon", true},
    {WEB, SAME, "opfpon", true},
    {WEB, SAME, "onpfn", true},
    {WEB, BILLING "|port=81|address=h", "opfn", true},
    {WEB, BILLING "|port=80|address=g", "opfn", true},
    {WEB "|check=d" TTL, SAME, "opfn", true},
    {"service=web|id=web|port=80|check=c|tcp=", BILLING "|port=80", "opfn", false},
    {"service=web|id=web|port=0|check=c|tcp=h:1", BILLING "|port=0", "opfn", true},
};

START_TEST(only_an_abandoned_instance_is_replaced)
{
    for (const char *step = histories[_i].steps; *step != '\0'; step++) {
        if (*step == 'o' || *step == 'n')
            ACCEPTS(hs_registry_register(
                r, fields("%s", *step == 'o' ? histories[_i].old : histories[_i].new)));
        else
            hs_registry_note_failure(r, beat("c")->target, *step == 'f' ? hs_clock().mono.ms : 0);
        if (*step == 'p')
            hs_registry_note_pass(r, beat("c")->target);
    }
    ck_assert_int_eq(hs_registry_deregister(r, "web").why == NULL, histories[_i].stays);
    ACCEPTS(hs_registry_deregister(r, "billing"));
}
END_TEST

START_TEST(a_start_and_a_recovery_each_take_a_minute)
{
    ACCEPTS(hs_registry_register(r, fields(WEB)));
    int64_t now = beat("c")->registered_at;
    takeover_note_failure(beat("c"), now, now);
    now += TAKEOVER_START_MS;
    ck_assert(!takeover_is_abandoned(&r->beats, fields(WEB), now - 1));
    ck_assert(takeover_is_abandoned(&r->beats, fields(WEB), now));
    takeover_note_failure(beat("c"), 0, now);
    now += TAKEOVER_START_MS;
    ck_assert(takeover_is_abandoned(&r->beats, fields(WEB), now - 1));
    ck_assert(!takeover_is_abandoned(&r->beats, fields(WEB), now));
}
END_TEST

int main(void)
{
    Suite *s = suite_create("registry_takeover");
    TCase *t = tcase_create("all");
    tcase_add_checked_fixture(t, set_up, tear_down);
    tcase_add_loop_test(t, only_an_abandoned_instance_is_replaced, 0,
                        sizeof(histories) / sizeof(histories[0]));
    tcase_add_test(t, a_start_and_a_recovery_each_take_a_minute);
    suite_add_tcase(s, t);
    return hs_test_main(s);
}
