/* Which registrations go when another instance takes their address and port. */
/* test: group=compute jobs=quick,asan */
#include "registry_fixture.h"

#define WEB "service=web|id=web|port=80|address=h|check=c|tcp="
#define BILLING "service=billing|id=billing"
#define SAME BILLING "|port=80|address=h"
#define EPHEMERAL WEB "|deregister-after=60000"

enum outcome { STAYS, CONTESTED, GOES };

/* The steps: the probe (p)asses or (f)ails, the (o)ld or the (n)ew instance registers, the old
 * instance enters (m)aintenance, and the new instance is (d)eregistered. */
static const struct {
    const char *old, *new, *steps;
    enum outcome outcome;
} histories[] = {
    {WEB, SAME, "opfn", GOES},
    {EPHEMERAL, SAME, "opfpn", GOES},
    {EPHEMERAL, SAME, "opn", STAYS},
    {WEB, SAME, "opfpn", CONTESTED},
    {WEB, SAME, "opfpnn", CONTESTED},
    {WEB, SAME, "opfpno", STAYS},
    {WEB, SAME, "opfpnd", STAYS},
    {WEB, SAME "|check=d|tcp=", "opfpn", CONTESTED},
    {WEB, SAME, "onpfpdn", CONTESTED},
    {WEB, SAME, "onpfpn", STAYS},
    {WEB, SAME, "opfmn", STAYS},
    {WEB, SAME, "opn", STAYS},
    {WEB, SAME, "ofn", STAYS},
    {WEB, SAME, "ofpn", STAYS},
    {WEB, SAME, "opfon", STAYS},
    {WEB, SAME, "opfpon", STAYS},
    {WEB, SAME, "onpfn", STAYS},
    {WEB, BILLING "|port=81|address=h", "opfn", STAYS},
    {WEB, BILLING "|port=81|address=h", "opfpn", STAYS},
    {WEB, BILLING "|port=80|address=g", "opfn", STAYS},
    {WEB "|check=d" TTL, SAME, "opfn", STAYS},
    {"service=web|id=web|port=80|check=c|tcp=", BILLING "|port=80", "opfn", GOES},
    {"service=web|id=web|port=0|check=c|tcp=h:1", BILLING "|port=0", "opfn", STAYS},
};

START_TEST(only_an_abandoned_instance_is_replaced)
{
    for (const char *step = histories[_i].steps; *step != '\0'; step++) {
        if (*step == 'o' || *step == 'n')
            ACCEPTS(hs_registry_register(
                r, fields("%s", *step == 'o' ? histories[_i].old : histories[_i].new)));
        else if (*step == 'm')
            ACCEPTS(hs_registry_maintain(r, "web", "repair"));
        else if (*step == 'd')
            ACCEPTS(hs_registry_deregister(r, "billing"));
        else
            hs_registry_note_failure(r, beat("c")->target, *step == 'f' ? hs_clock().mono.ms : 0);
        if (*step == 'p')
            hs_registry_note_pass(r, beat("c")->target);
    }
    struct hs_registry_contest contest;
    ck_assert_int_eq(hs_registry_find_contest(r, &contest), histories[_i].outcome == CONTESTED);
    if (histories[_i].outcome == CONTESTED) {
        ck_assert_str_eq(contest.kept, "web");
        ck_assert_str_eq(contest.newer, "billing");
    }
    ck_assert_int_eq(hs_registry_deregister(r, "web").why != NULL, histories[_i].outcome == GOES);
    if (strchr(strrchr(histories[_i].steps, 'n'), 'd') == NULL)
        ACCEPTS(hs_registry_deregister(r, "billing"));
}
END_TEST

START_TEST(a_start_and_a_recovery_each_take_a_minute)
{
    ACCEPTS(hs_registry_register(r, fields(WEB)));
    int64_t now = beat("c")->registered_at;
    takeover_note_failure(beat("c"), now, now);
    now += TAKEOVER_START_MS;
    ck_assert_int_eq(takeover_judge(&r->beats, fields(WEB), now - 1), TAKEOVER_OWNED);
    ck_assert_int_eq(takeover_judge(&r->beats, fields(WEB), now), TAKEOVER_ABANDONED);
    takeover_note_failure(beat("c"), 0, now);
    now += TAKEOVER_START_MS;
    ck_assert_int_eq(takeover_judge(&r->beats, fields(WEB), now - 1), TAKEOVER_DOUBTFUL);
    ck_assert_int_eq(takeover_judge(&r->beats, fields(EPHEMERAL), now - 1), TAKEOVER_ABANDONED);
    ck_assert_int_eq(takeover_judge(&r->beats, fields(WEB), now), TAKEOVER_OWNED);
    ck_assert_int_eq(takeover_judge(&r->beats, fields(EPHEMERAL), now), TAKEOVER_OWNED);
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
