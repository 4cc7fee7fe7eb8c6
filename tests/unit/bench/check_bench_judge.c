/* check_bench_judge.c - the schedule of a fleet is seeded, and a lost change cannot pass. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "fleet/judge.h"
#include "hs_test.h"

#define SECOND INT64_C(1000000000)

enum { PEERS = 400, PLACES = 496, PLACE = 27, SLOT = 1, SERVICE = 2, ALL = (1 << 16) - 1 };

static const struct question whole = {SERVICE, TRACK_ANY};
static struct roster r;
static struct schedule s;
static struct judge j;

static void start(uint64_t seed, uint32_t tags_n)
{
    r = (struct roster){.places_n = PLACES,
                        .services_each = 3,
                        .service_size = SERVICE_SLOTS,
                        .instance_tags_n = tags_n,
                        .reap_after_ms = 6000,
                        .first_version = 2};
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
    start(seed, 1);
    schedule_start(&s, 1, true);
    for (int64_t now_ns = 0; now_ns <= 60 * SECOND; now_ns += step_ns)
        for (struct change c; schedule_next(&s, now_ns, &c);)
            made[c.kind]++;
    ck_assert_uint_ge(r.alive_n, PEERS - PEERS / 4);
    uint64_t hash = r.hash;
    stop();
    return hash;
}

TEST(the_seed_alone_decides_the_changes)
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

TEST(a_gap_limits_the_turnover_and_keeps_the_rate)
{
    uint32_t turned_n = 0, planned_n = 0;

    start(1, 0);
    s.turnover_gap_ns = 6 * SECOND;
    schedule_start(&s, 1, true);
    for (struct change c; schedule_next(&s, 60 * SECOND, &c);) {
        turned_n += c.kind <= CHANGE_LOSS;
        planned_n += c.kind < CHANGES_PLANNED;
    }
    ck_assert_uint_eq(turned_n, 10);
    ck_assert_uint_eq(planned_n, 6000);
    stop();
}

static void change(enum change_kind kind, int64_t at_ns)
{
    judge_change(&j, &(struct change){kind, PLACE, at_ns}, true);
}

TEST(an_answer_may_lag_behind_a_change_but_never_go_back)
{
    start(1, 0);
    ck_assert_uint_eq(roster_instance(&r, SERVICE, SLOT), PLACE);
    ck_assert_uint_eq(judge_answer(&j, whole, ALL, 1, 2).wrong_place, HS_NIL);
    ck_assert_uint_eq(judge_answer(&j, whole, ALL & ~(1 << SLOT), 1, 2).wrong_place, PLACE);
    roster_depart(&r, PLACE, FATE_LEFT, 1000);
    change(CHANGE_LEAVE, 1000);
    struct verdict v = judge_answer(&j, whole, ALL, 2000, 3000);
    ck_assert(v.wrong_place == HS_NIL && v.shown_n == 0 && judge_next_awaited(&j) == PLACE);
    ck_assert_uint_eq(judge_answer(&j, whole, ALL & ~(1 << SLOT), 4000, 9000).shown_n, 1);
    ck_assert_uint_eq(judge_next_awaited(&j), HS_NIL);
    ck_assert_uint_eq(judge_answer(&j, whole, ALL, 5000, 9500).wrong_place, HS_NIL);
    ck_assert_uint_eq(judge_answer(&j, whole, ALL, 9000, 9500).wrong_place, PLACE);
    struct histogram_copy h = {0};
    histogram_add(&h, &j.visible);
    ck_assert(h.total == 1 && histogram_quantile(&h, 1) > 7700 && histogram_quantile(&h, 1) < 8300);
    stop();
}

TEST(a_change_that_a_second_change_hides_is_judged_at_the_end)
{
    start(1, 0);
    r.members[PLACE].is_failing = true;
    change(CHANGE_CHECK, 1000);
    r.members[PLACE].is_failing = false;
    change(CHANGE_CHECK, 2000);
    ck_assert_uint_eq(judge_answer(&j, whole, ALL & ~(1 << SLOT), 3000, 3000).wrong_place, HS_NIL);
    judge_settle(&j, 4000);
    ck_assert_uint_eq(judge_answer(&j, whole, ALL & ~(1 << SLOT), 5000, 5000).wrong_place, PLACE);
    stop();
}

TEST(an_answer_by_tag_has_exactly_the_instances_with_that_tag)
{
    struct question green = {SERVICE, TRACK_GREEN}, blue = {SERVICE, TRACK_BLUE};
    uint32_t greens = ALL & roster_track_slots(TRACK_GREEN), blues = ALL & ~greens;

    start(1, 3);
    ck_assert_uint_eq(roster_track(&r, PLACE), TRACK_GREEN);
    ck_assert_uint_eq(judge_answer(&j, green, greens, 1, 2).wrong_place, HS_NIL);
    ck_assert_uint_eq(judge_answer(&j, green, greens & ~(1U << SLOT), 1, 2).wrong_place, PLACE);
    ck_assert_uint_eq(judge_answer(&j, blue, blues | 1U << SLOT, 1, 2).wrong_place, PLACE);
    green.service = blue.service = roster_service(&r, PLACE, 2);
    r.members[PLACE].revision++;
    change(CHANGE_REGISTRATION, 1000);
    ck_assert_uint_eq(judge_answer(&j, blue, blues, 2000, 2000).shown_n, 0);
    ck_assert_uint_eq(judge_answer(&j, green, greens, 2000, 2000).shown_n, 0);
    ck_assert_uint_eq(judge_answer(&j, green, greens & ~(1U << SLOT), 2000, 2000).shown_n, 1);
    ck_assert_uint_eq(judge_answer(&j, green, greens, 3000, 3000).wrong_place, PLACE);
    stop();
}

TEST(the_largest_member_announces_what_a_real_member_accepts)
{
    char text[HS_SERVICES_SIZE];
    struct hs_services_summary summary;

    r = (struct roster){.places_n = 1,
                        .services_each = HS_NARROW_INSTANCES_MAX,
                        .service_size = 1,
                        .instance_tags_n = 16};
    ck_assert(roster_init(&r, 1));
    roster_start(&r, 0);
    const char *announced = hs_services_from_wire(text, roster_put_services(&r, 0, text));
    ck_assert(announced != NULL && hs_services_read_summary(announced, &summary));
    r.members[0].revision++;
    roster_define(&r, 0);
    const struct hs_definitions *d = roster_definitions(&r, 0, summary.hash);
    ck_assert(d != NULL && d->n == HS_NARROW_INSTANCES_MAX && d->checks_n == summary.n);
    ck_assert_ptr_null(hs_definitions_check(d->fields));
    roster_fini(&r);
}
