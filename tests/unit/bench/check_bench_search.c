/* check_bench_search.c - a ramp finds its limit, whichever step misses by accident. */
/* test: group=compute jobs=quick,asan */
#include "hs_test.h"
#include "run/search.h"

enum { FIRST = 5000, MAX = 100000, TRIES = 2 };

/* `accidents` has a bit for each step that misses whatever its rate. */
static struct ramp_result search(uint32_t first, uint32_t capacity, uint64_t accidents)
{
    struct ramp_result ramp = {0};

    for (uint32_t rate = first; rate != 0;) {
        enum limit limit = (accidents >> ramp.steps_n & 1) != 0 ? LIMIT_MACHINE
                           : rate > capacity                    ? LIMIT_TARGET
                                                                : LIMIT_NONE;
        rate = search_next(&ramp, (struct ramp_step){.rate = rate, .limit = limit}, MAX, TRIES);
    }
    return ramp;
}

TEST(one_accident_leaves_the_result_within_an_eighth, .loops = 16)
{
    for (uint32_t capacity = FIRST / 2; capacity < MAX; capacity += 97) {
        uint32_t found = search(FIRST, capacity, UINT64_C(1) << _i).highest_rate;
        ck_assert(found <= capacity && capacity <= found + found / 8);
    }
}

TEST(the_search_ends_at_both_bounds)
{
    struct ramp_result all = search(1, MAX, 0), none = search(FIRST, 0, 0);

    ck_assert(all.highest_rate == MAX && all.limited_by == LIMIT_NONE);
    ck_assert(none.highest_rate == 0 && none.limited_by == LIMIT_TARGET && none.steps_n == 3);
    ck_assert_uint_eq(search(1, 0, 0).steps_n, TRIES);
}

TEST(the_steps_are_limited)
{
    struct ramp_result ramp = {0};
    struct ramp_step miss = {.rate = 1, .limit = LIMIT_TARGET};

    for (uint32_t n = 1; n <= RAMP_STEPS_MAX; n++)
        ck_assert_uint_eq(search_next(&ramp, miss, MAX, UINT32_MAX), n < RAMP_STEPS_MAX);
}

TEST(a_miss_with_another_cause_clears_the_target, .loops = TRIES)
{
    ck_assert_int_eq(search(1, 0, UINT64_C(1) << _i).limited_by, LIMIT_MACHINE);
}
