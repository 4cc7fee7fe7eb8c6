/* check_bench_tally.c - each kind of faulty delivery is counted exactly. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "broadcast/tally.h"
#include "hs_test.h"

static struct totals totals;
static struct tally t;

static const struct {
    const char *arrivals; /* of the messages 0 to 3, at the second subscriber */
    uint64_t lost, duplicated, reordered;
} cases[] = {{"0123", 0, 0, 0},  {"013", 1, 0, 0},  {"01", 2, 0, 0},
             {"01213", 0, 1, 0}, {"0213", 0, 0, 1}, {"3003", 2, 2, 1}};

TEST(losses_duplicates_and_reordering_are_told_apart, .loops = ROWS(cases))
{
    ck_assert(tally_init(&t, &totals, 9));
    for (int i = 0; i < 4; i++)
        ck_assert(tally_receive(&t, 0, tally_send(&t, 2, 0, 0), 1) && tally_acknowledge(&t));
    ck_assert(!tally_acknowledge(&t) && !tally_receive(&t, 0, 4, 1));
    for (const char *p = cases[_i].arrivals; *p != '\0'; p++)
        ck_assert(tally_receive(&t, 8, (uint64_t)(*p - '0'), 1000));
    ck_assert_int_eq(tally_in_flight(&t, 0) > 0, cases[_i].lost > 0);
    tally_send(&t, 2, 0, 0);
    ck_assert_uint_eq(tally_in_flight(&t, 1), 1);
    tally_fini(&t);
    ck_assert(totals.lost == cases[_i].lost && totals.delivered + totals.lost == 8);
    ck_assert(totals.duplicated == cases[_i].duplicated && totals.unacknowledged == 1);
    ck_assert_uint_eq(totals.reordered, cases[_i].reordered);
    struct histogram_copy all = {0};
    histogram_add(&all, &totals.reach_all);
    ck_assert(all.total == 4 - totals.lost && histogram_quantile(&all, 0.01) > 900);
}

TEST(a_message_that_has_left_the_ring_stays_lost, .loops = 2)
{
    ck_assert(tally_init(&t, &totals, 1));
    for (int i = 0; i < TALLY_RING + _i; i++) {
        uint64_t number = tally_send(&t, 1, 0, 0);
        ck_assert(tally_acknowledge(&t) && tally_in_flight(&t, 1) == 0);
        if (i > 0)
            tally_receive(&t, 0, number, 1);
    }
    ck_assert(tally_receive(&t, 0, 0, 1));
    tally_fini(&t);
    ck_assert(totals.lost == (uint64_t)_i && totals.duplicated == 0);
}
