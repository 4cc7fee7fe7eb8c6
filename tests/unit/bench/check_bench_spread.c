/* check_bench_spread.c - the median and the range of known samples. */
/* test: group=compute jobs=quick,asan */
#include "hs_test.h"
#include "output/spread.h"

#include <math.h>
#include <string.h>

static const struct {
    double values[5];
    uint32_t n;
    struct spread expected;
} samples[] = {
    {{7}, 1, {7, 7, 7}},
    {{9, 7}, 2, {8, 7, 9}},
    {{100, 1, 2}, 3, {2, 1, 100}},
    {{4, 100, 1, 2}, 4, {3, 1, 100}},
    {{NAN, 5, NAN, 3}, 4, {4, 3, 5}},
    {{1, INFINITY, 2}, 3, {2, 1, INFINITY}},
    {{1, INFINITY}, 2, {INFINITY, 1, INFINITY}},
};

TEST(the_median_lies_in_the_middle, .loops = ROWS(samples))
{
    double values[5];

    memcpy(values, samples[_i].values, sizeof(values));
    struct spread s = spread_of(values, samples[_i].n);

    ck_assert_double_eq(s.median, samples[_i].expected.median);
    ck_assert_double_eq(s.lowest, samples[_i].expected.lowest);
    ck_assert_double_eq(s.highest, samples[_i].expected.highest);
}

TEST(a_figure_that_no_round_has_is_absent)
{
    ck_assert(isnan(spread_of((double[]){NAN}, 1).median));
}
