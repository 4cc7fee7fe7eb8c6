/* What a new registration does to the older registrations at its address and port. */
/* test: group=compute jobs=quick,asan */
#include "registry_fixture.h"

#define WEB "service=web|id=web|port=80|address=h|check=c|tcp="
#define BILLING "service=billing|id=billing"
#define SAME BILLING "|port=80|address=h"
#define BLOG "service=blog|id=blog|port=80|address=h|check=b|tcp="

enum outcome { STAYS, CONTESTED, GOES };

/* The steps: the probe (p)asses or (f)ails, the (o)ld or the (n)ew instance registers, the new
 * instance is (d)eregistered, and a passing (b)log registers on the same port. */
static const struct {
    const char *old, *new, *steps;
    enum outcome by_default, with_replacing;
} histories[] = {
    {WEB, SAME, "opfn", CONTESTED, GOES},
    {WEB "|deregister-after=60000", SAME, "opfpn", CONTESTED, CONTESTED},
    {WEB, SAME, "opfpn", CONTESTED, CONTESTED},
    {WEB, SAME, "opfpnn", CONTESTED, CONTESTED},
    {WEB, SAME, "opfpno", STAYS, STAYS},
    {WEB, SAME, "opfpnd", STAYS, STAYS},
    {WEB, SAME, "opfpndn", CONTESTED, CONTESTED},
    {WEB, SAME "|check=d|tcp=", "opfpn", CONTESTED, CONTESTED},
    {WEB, SAME, "onpdfpn", STAYS, STAYS},
    {WEB, SAME, "onpdfn", STAYS, GOES},
    {WEB, SAME, "onpfpn", STAYS, STAYS},
    {WEB, SAME, "obpfn", STAYS, GOES},
    {WEB, SAME, "opn", STAYS, STAYS},
    {WEB, SAME, "ofn", STAYS, GOES},
    {WEB, SAME, "ofpn", STAYS, STAYS},
    {WEB, SAME, "opfpon", STAYS, STAYS},
    {WEB, SAME, "onpfn", STAYS, STAYS},
    {WEB, BILLING "|port=81|address=h", "opfn", STAYS, STAYS},
    {WEB, BILLING "|port=80|address=g", "opfn", STAYS, STAYS},
    {WEB "|check=d" TTL, SAME, "opfn", STAYS, GOES},
    {"service=web|id=web|port=80|check=c|tcp=", BILLING "|port=80", "opfn", CONTESTED, GOES},
    {"service=web|id=web|port=0|check=c|tcp=h:1", BILLING "|port=0", "opfn", STAYS, STAYS},
};

static void play(const char *old, const char *new, char step)
{
    if (step == 'o' || step == 'n') {
        ACCEPTS(hs_registry_register(r, fields("%s", step == 'o' ? old : new)));
    } else if (step == 'b') {
        ACCEPTS(hs_registry_register(r, fields(BLOG)));
        hs_registry_note_pass(r, beat("b")->target);
    } else if (step == 'd') {
        ACCEPTS(hs_registry_deregister(r, "billing"));
    } else {
        hs_registry_note_failure(r, beat("c")->target, step == 'f' ? hs_clock().mono.ms : 0);
    }
    if (step == 'p')
        hs_registry_note_pass(r, beat("c")->target);
}

TEST(only_the_directive_replaces_an_instance, .loops = 2 * ROWS(histories))
{
    int row = _i / 2;
    r->conf.replaces_on_reuse = _i % 2 == 1;
    enum outcome outcome = _i % 2 == 1 ? histories[row].with_replacing : histories[row].by_default;
    for (const char *step = histories[row].steps; *step != '\0'; step++)
        play(histories[row].old, histories[row].new, *step);
    struct hs_registry_contest contest;
    ck_assert_int_eq(hs_registry_find_contest(r, &contest), outcome == CONTESTED);
    if (outcome == CONTESTED) {
        ck_assert_str_eq(contest.kept, "web");
        ck_assert_str_eq(contest.newer, "billing");
    }
    ck_assert_int_eq(hs_registry_deregister(r, "web").why != NULL, outcome == GOES);
    if (strchr(strrchr(histories[row].steps, 'n'), 'd') == NULL)
        ACCEPTS(hs_registry_deregister(r, "billing"));
}

TEST(a_recovery_is_in_doubt_for_a_minute)
{
    ACCEPTS(hs_registry_register(r, fields(WEB)));
    struct hs_fields registered = hs_fields_of(&r->registered);
    int64_t now = beat("c")->registered_at;
    hs_registry_note_pass(r, beat("c")->target);
    takeover_note_failure(beat("c"), now, now);
    takeover_note_failure(beat("c"), 0, now);
    now += TAKEOVER_DOUBT_MS;
    ck_assert_ptr_null(takeover_contest(&r->beats, registered, fields(SAME), now));
    ck_assert_str_eq(takeover_contest(&r->beats, registered, fields(SAME), now - 1), "web");
}

FIXTURE(.setup = set_up, .teardown = tear_down);
