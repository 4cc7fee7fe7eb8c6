/* Members' reports about themselves: when they change, and how any text is read. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "hearsay/health.h"
#include "hs_test.h"

#include <string.h>

enum { REVIEW_MS = 10000 };

static struct hs_health_report report;
static struct hs_health_announced own;
static hs_mono now;

static void setup(void)
{
    own = (struct hs_health_announced){0};
    now.ms = 1;
}

static bool review(enum hs_health_code code, bool holds, uint32_t members_n)
{
    memset(report.counts, 0, sizeof(report.counts));
    report.counts[code] = holds;
    hs_health_announce(&own, &report, members_n, now);
    now.ms += REVIEW_MS;
    return own.clocks[code].is_shown;
}

TEST(a_problem_that_comes_and_goes_changes_the_report_once)
{
    char text[HS_SELF_REPORT_SIZE];
    ck_assert(!review(HS_HEALTH_SAVE_FAILS, true, 3));
    ck_assert(!review(HS_HEALTH_SAVE_FAILS, false, 3));
    ck_assert(!review(HS_HEALTH_SAVE_FAILS, true, 3));
    for (int i = 0; i < 30; i++)
        ck_assert(review(HS_HEALTH_SAVE_FAILS, i % 3 == 0, 3));
    hs_health_self_report(&own, "2.0.0", 3000, text);
    ck_assert_str_eq(text, "2.0.0 3000 save-fails");
    ck_assert(review(HS_HEALTH_SAVE_FAILS, false, 3));
    ck_assert(!review(HS_HEALTH_SAVE_FAILS, false, 3));
}

TEST(a_verdict_about_others_does_not_travel)
{
    for (int i = 0; i < 5; i++)
        ck_assert(!review(HS_HEALTH_NODE_DOWN, true, 3));
}

TEST(the_last_member_of_a_large_fleet_waits_for_its_turn)
{
    own.turn = UINT16_MAX;
    for (int i = 0; i < 5; i++)
        ck_assert(!review(HS_HEALTH_SAVE_FAILS, true, 5000));
    ck_assert(review(HS_HEALTH_SAVE_FAILS, true, 5000));
}

TEST(all_problems_at_once_leave_whole_words)
{
    char text[HS_SELF_REPORT_SIZE], code[HS_PROBLEM_CODE_SIZE];
    uint32_t n = 0;
    for (enum hs_health_code c = 0; c < HS_HEALTH_CODES; c++)
        own.clocks[c].is_shown = hs_health_own_summary(c) != NULL;
    hs_health_self_report(&own, "2.0.0", 3000, text);
    struct hs_self_report r = hs_self_report_of(&(struct hs_topo_node){.self_report = text});
    for (enum hs_health_code c = 0; hs_self_report_next(&r.problems, code); n++)
        while (strcmp(hs_health_code_name(c), code) != 0)
            ck_assert_int_lt(++c, HS_HEALTH_CODES);
    ck_assert_uint_gt(n, 10);
}

TEST(a_peers_odd_text_is_never_shown)
{
    static const char *const texts[] = {NULL,
                                        "",
                                        " ",
                                        "2.0\"} 3000 a",
                                        "\xff",
                                        "a\nb 1",
                                        "0123456789012345678901234567890123456789012345678 1"};
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        struct hs_self_report r =
            hs_self_report_of(&(struct hs_topo_node){.self_report = texts[i]});
        ck_assert_str_eq(r.release, HS_RELEASE_UNSTATED);
        ck_assert_str_eq(r.problems, "");
    }
    const struct hs_topo_node later = {.self_report = "3.0.0 1 new-code key=value other"};
    ck_assert(hs_self_report_has(&later, "new-code"));
    ck_assert(!hs_self_report_has(&later, "other"));
}

FIXTURE(.setup = setup);
