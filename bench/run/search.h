/* search.h - chooses the steps of a ramp. No I/O and no clock.
 *
 * The rate doubles until a step misses. Bisection then narrows the limit down to an eighth. The
 * lowest missed rate is tried again at the end, when a passing disturbance is likely to be over.
 * If that rate then holds, the search continues above it.
 */
#ifndef HEARSAY_BENCH_SEARCH_H
#define HEARSAY_BENCH_SEARCH_H

#include "output/fleet_figures.h"

/* Records a step. Returns the rate of the next step, or 0 if the search has ended: the limit has
 * missed `tries` times, `rate_max` has held, or RAMP_STEPS_MAX steps were taken. */
uint32_t search_next(struct ramp_result *ramp, struct ramp_step step, uint32_t rate_max,
                     uint32_t tries);

#endif
