/* check_bench_judge.c - the schedule of a fleet is seeded, and a lost change cannot pass. */
#include "fleet/judge.h"
#include "hs_test.h"

#define SECOND INT64_C(1000000000)

enum { PEERS = 400, PLACES = 496, PLACE = 27, SLOT = 1, SERVICE = 2, ALL = (1 << 16) - 1 };

static struct roster r;
static struct schedule s;
static struct judge j;

static void start(uint64_t seed)
{
    r = (struct roster){
        .places_n = PLACES, .services_each = 3, .reap_after_ms = 6000, .first_version = 2};
    s = (struct schedule){.roster = &r,
                          .peers_n = PEERS,
                          .rate = 100,
                          .crash_verdict_ns = SECOND,
                          .loss_verdict_ns = 3 * SECOND};
    j = (struct judge){0};
    ck_assert(roster_init(&r, seed) && schedule_init(&s, seed) && judge_init(&j, &r));
    for (uint32_t place = 0; place < PEERS; place++) {
        roster_start(&r, place);
        roster_renew(&r, place);
    }
    judge_settle(&j, 0);
}

static void stop(void)
{
    judge_fini(&j);
    schedule_fini(&s);
    roster_fini(&r);
}

/* Plays a minute in steps of the given length, and returns the roster's hash. */
static uint64_t play(uint64_t seed, int64_t step_ns, uint32_t made[CHANGE_VERDICT + 1])
{
    start(seed);
    schedule_start(&s, 1, true);
    for (int64_t now_ns = 0; now_ns <= 60 * SECOND; now_ns += step_ns)
        for (struct change c; schedule_next(&s, now_ns, &c);)
            made[c.kind]++;
    ck_assert_uint_ge(r.alive_n, PEERS - PEERS / 4);
    uint64_t hash = r.hash;
    stop();
    return hash;
}

START_TEST(the_seed_alone_decides_the_changes)
{
    uint32_t made[CHANGE_VERDICT + 1] = {0}, others[CHANGE_VERDICT + 1] = {0}, sum = 0;
    uint64_t hash = play(1, SECOND / 100, made);

    ck_assert_uint_eq(hash, play(1, 20 * SECOND, others));
    ck_assert_uint_ne(hash, play(2, SECOND / 100, others));
    for (int kind = 0; kind < CHANGES_PLANNED; kind++) {
        ck_assert_uint_gt(made[kind], 200);
        sum += made[kind];
    }
    ck_assert_uint_eq(sum, 6000);
}
END_TEST

static void change(enum change_kind kind, int64_t at_ns)
{
    judge_change(&j, &(struct change){kind, PLACE, at_ns}, true);
}

START_TEST(an_answer_may_lag_behind_a_change_but_never_go_back)
{
    start(1);
    ck_assert_uint_eq(roster_instance(&r, SERVICE, SLOT), PLACE);
    ck_assert_uint_eq(judge_answer(&j, SERVICE, ALL, 1, 2).wrong_place, HS_NIL);
    ck_assert_uint_eq(judge_answer(&j, SERVICE, ALL & ~(1 << SLOT), 1, 2).wrong_place, PLACE);
    roster_depart(&r, PLACE, FATE_LEFT, 1000);
    change(CHANGE_LEAVE, 1000);
    struct verdict v = judge_answer(&j, SERVICE, ALL, 2000, 3000);
    ck_assert(v.wrong_place == HS_NIL && v.shown_n == 0 && judge_next_awaited(&j) == PLACE);
    ck_assert_uint_eq(judge_answer(&j, SERVICE, ALL & ~(1 << SLOT), 4000, 9000).shown_n, 1);
    ck_assert_uint_eq(judge_next_awaited(&j), HS_NIL);
    ck_assert_uint_eq(judge_answer(&j, SERVICE, ALL, 5000, 9500).wrong_place, HS_NIL);
    ck_assert_uint_eq(judge_answer(&j, SERVICE, ALL, 9000, 9500).wrong_place, PLACE);
    struct histogram_copy h = {0};
    histogram_add(&h, &j.visible);
    ck_assert(h.total == 1 && histogram_quantile(&h, 1) > 7700 && histogram_quantile(&h, 1) < 8300);
    stop();
}
END_TEST

START_TEST(a_change_that_a_second_change_hides_is_judged_at_the_end)
{
    start(1);
    r.members[PLACE].is_failing = true;
    change(CHANGE_CHECK, 1000);
    r.members[PLACE].is_failing = false;
    change(CHANGE_CHECK, 2000);
    ck_assert_uint_eq(judge_answer(&j, SERVICE, ALL & ~(1 << SLOT), 3000, 3000).wrong_place,
                      HS_NIL);
    judge_settle(&j, 4000);
    ck_assert_uint_eq(judge_answer(&j, SERVICE, ALL & ~(1 << SLOT), 5000, 5000).wrong_place, PLACE);
    stop();
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("bench judge");
    TCase *tc = tcase_create("judge");
    tcase_add_test(tc, the_seed_alone_decides_the_changes);
    tcase_add_test(tc, an_answer_may_lag_behind_a_change_but_never_go_back);
    tcase_add_test(tc, a_change_that_a_second_change_hides_is_judged_at_the_end);
    suite_add_tcase(suite, tc);
    return hs_test_main(suite);
}
