/* spread.h - the median and the range of a figure over several rounds. */
#ifndef HEARSAY_BENCH_SPREAD_H
#define HEARSAY_BENCH_SPREAD_H

#include <stdint.h>

struct spread {
    double median, lowest, highest; /* NAN if no round has the figure */
};

/* Skips the values that are NAN, and reorders the array. */
struct spread spread_of(double *values, uint32_t n);

static inline double spread_width(struct spread s)
{
    return s.highest - s.lowest;
}

#endif
