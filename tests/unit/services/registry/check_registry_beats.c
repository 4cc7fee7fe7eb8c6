/* How long a result lasts, through changes of its check and through a stop. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "registry_fixture.h"

#define A "service=web|id=a|port=1"

static const struct {
    const char *before, *after;
    bool is_same;
} targets[] = {
    {A "|check=c|http=http://h:1/a", A "|tag=x|check=c|http=http://h:1/b|fall=2", true},
    {A "|check=c|http=http://h:1", A "|check=c|http=http://h:1?a", true},
    {A "|check=c|http=/a", A "|check=c|http=//b", true},
    {A "|check=c|grpc=h:1/a", A "|check=c|grpc=h:1", true},
    {A "|check=c" TTL, A "|check=c|ttl=2000|result=000", true},
    {A "|check=c|http=http://h:1/", A "|check=c|http=http://g:1/", false},
    {A "|check=c|http=http://h:1/", A "|check=c|http=http://h:2/", false},
    {A "|check=c|tcp=h:1", A "|check=c|grpc=h:1", false},
    {A "|check=c|tcp=", A "|check=c|http=/", false},
    {A "|check=c|tcp=", A "|check=c", false},
    {A "|check=c", A "|check=c" TTL, false},
    {A "|check=c|tcp=", A "|address=h|check=c|tcp=", false},
    {A "|check=c" TTL, "service=web|id=a|port=2|check=c" TTL, false},
};

TEST(a_beat_lasts_as_long_as_its_target, .loops = ROWS(targets))
{
    ACCEPTS(hs_registry_register(r, fields("%s", targets[_i].before)));
    beat("c")->failing_at = 1;
    ACCEPTS(hs_registry_register(r, fields("%s", targets[_i].after)));
    ck_assert_int_eq(beat("c")->failing_at, targets[_i].is_same);
}

TEST(checks_that_stay_with_a_moved_instance_lose_their_results)
{
    ACCEPTS(configure(""));
    ACCEPTS(hs_registry_register(r, fields(A "|check=probe|tcp=|result=000")));
    ACCEPTS(hs_registry_add(r, "a", fields("check=added|ttl=1000|result=000")));
    ACCEPTS(hs_registry_add(r, "", fields("check=member|ttl=1000|result=000")));
    ACCEPTS(hs_registry_register(r, fields(A "|tag=new")));
    ck_assert_int_eq(beat("probe")->result, HS_CHECK_PASSED);
    ck_assert_int_eq(beat("added")->result, HS_CHECK_PASSED);
    ACCEPTS(hs_registry_register(r, fields(A "|address=h")));
    ck_assert_int_eq(beat("probe")->result, HS_CHECK_PENDING);
    ck_assert_int_eq(beat("added")->result, HS_CHECK_PENDING);
    ck_assert_int_eq(beat("member")->result, HS_CHECK_PASSED);
}

#define MINUTE "|ttl=60000|result=000"

static const struct {
    int64_t stop_ms;
    int64_t step_ms; /* of the wall clock during the stop */
    bool reboots;
    const char *damage;
    uint16_t registered, configured;
} stops[] = {
    {0, 0, false, NULL, HS_CHECK_WARNED, HS_CHECK_WARNED},
    {40000, 0, false, NULL, HS_CHECK_WARNED, HS_CHECK_WARNED},
    {40000, 7200000, false, NULL, HS_CHECK_WARNED, HS_CHECK_WARNED},
    {40000, -7200000, false, NULL, HS_CHECK_WARNED, HS_CHECK_WARNED},
    {60001, 0, false, NULL, HS_CHECK_EXPIRED, HS_CHECK_EXPIRED},
    {60001, -60000, false, NULL, HS_CHECK_EXPIRED, HS_CHECK_EXPIRED},
    {40000, 0, true, NULL, HS_CHECK_WARNED, HS_CHECK_WARNED},
    {60001, 0, true, NULL, HS_CHECK_EXPIRED, HS_CHECK_EXPIRED},
    {0, -40000, true, NULL, HS_CHECK_EXPIRED, HS_CHECK_EXPIRED},
    {0, 0, false, "", HS_CHECK_EXPIRED, HS_CHECK_PENDING},
    {0, 0, false, "hearsay-reports 1\n99999999999999999999 000 1\n1 000", HS_CHECK_EXPIRED,
     HS_CHECK_PENDING},
};

static void start(void)
{
    registry_restore(r, fields(A "|check=own" MINUTE
                                 "|check=probe|tcp=|result=000|service=|id=db|check=added" MINUTE
                                 "|added=yes"));
    ACCEPTS(configure(
        "service=db|id=db|port=1|check=file|ttl=60000|result=001|check=p|tcp=|result=000"));
    ck_assert_int_eq(beat("probe")->result, HS_CHECK_PENDING);
    ck_assert_int_eq(beat("p")->result, HS_CHECK_PENDING);
}

TEST(a_report_lasts_for_the_rest_of_its_ttl_after_a_stop, .loops = ROWS(stops))
{
    static char text[REPORTS_TEXT_SIZE];
    start(); /* without a file of reports, as after an upgrade */
    ck_assert_int_eq(beat("own")->result, HS_CHECK_PASSED);
    ck_assert_int_eq(beat("added")->result, HS_CHECK_PASSED);
    for (const char **id = (const char *[]){"own", "added", "file", NULL}; *id != NULL; id++)
        ACCEPTS(hs_registry_report(r, *id, HS_CHECK_WARNED));
    struct hs_now stop = hs_clock();
    struct hs_boot_time boot = {7, 5000, stop.wall.ms};
    reports_text_write(&r->beats, "why", stop.mono, boot, text);
    tear_down();
    set_up();
    const char *damage = stops[_i].damage;
    boot.boot_id += stops[_i].reboots;
    boot.uptime_ms += stops[_i].stop_ms;
    boot.wall_ms += stops[_i].stop_ms + stops[_i].step_ms;
    r->has_saved = true;
    ck_assert_int_eq(reports_text_read(damage != NULL ? damage : text, stop.mono, boot, &r->saved,
                                       r->drain_reason),
                     damage == NULL);
    start();
    ck_assert_int_eq(beat("own")->result, stops[_i].registered);
    ck_assert_int_eq(beat("added")->result, stops[_i].registered);
    ck_assert_int_eq(beat("file")->result, stops[_i].configured);
    ck_assert_str_eq(r->drain_reason, damage == NULL ? "why" : "");
    if (stops[_i].configured == HS_CHECK_WARNED)
        ck_assert_int_le(hs_registry_expire(r, beat("file")->target, stop.mono.ms),
                         stop.mono.ms + 60000 - stops[_i].stop_ms);
}

/* A change of this hash would expire every TTL check at the upgrade. */
TEST(the_hash_of_a_target_is_stable)
{
    ACCEPTS(hs_registry_register(r, fields(A "|address=h|check=c" TTL)));
    ck_assert_uint_eq(beat("c")->target, UINT64_C(9235914998336277511));
}

FIXTURE(.setup = set_up, .teardown = tear_down);
