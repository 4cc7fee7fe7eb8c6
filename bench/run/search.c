/* search.c - see search.h. The list of steps is the whole state. */
#include "search.h"

#include "hearsay/base.h"

enum {
    PRECISION_PART = 8, /* neighbouring results differ by at most this part of the rate */
    FLOOR_PART = 4,     /* if nothing holds, the search gives up at this part of the first rate */
};

/* The lowest rate above all that held, or 0. */
static uint32_t lowest_miss(const struct ramp_result *ramp)
{
    uint32_t rate = 0;

    for (const struct ramp_step *s = ramp->steps; s < ramp->steps + ramp->steps_n; s++)
        if (s->rate > ramp->highest_rate && (rate == 0 || s->rate < rate))
            rate = s->rate;
    return rate;
}

uint32_t search_next(struct ramp_result *ramp, struct ramp_step step, uint32_t rate_max,
                     uint32_t tries)
{
    HS_ASSERT(ramp->steps_n < RAMP_STEPS_MAX);
    HS_ASSERT(step.rate > ramp->highest_rate);
    ramp->steps[ramp->steps_n++] = step;
    if (step.limit == LIMIT_NONE)
        ramp->highest_rate = step.rate;
    uint32_t held = ramp->highest_rate, missed = lowest_miss(ramp), misses_n = 0;

    /* The target is the limit only if no miss of that rate had another cause. */
    ramp->limited_by = LIMIT_NONE;
    for (const struct ramp_step *s = ramp->steps; s < ramp->steps + ramp->steps_n; s++) {
        misses_n += s->rate == missed;
        if (s->rate == missed && s->limit > ramp->limited_by)
            ramp->limited_by = s->limit;
    }
    if (ramp->steps_n == RAMP_STEPS_MAX || held >= rate_max)
        return 0;
    if (missed == 0)
        return (uint32_t)hs_min(2 * (int64_t)held, rate_max);
    uint32_t precision = held > 0 ? held / PRECISION_PART : ramp->steps[0].rate / FLOOR_PART;

    if (missed - held > hs_max(precision, 1))
        return (held + missed) / 2;
    /* If nothing has held, the misses of the higher rates confirm the result. */
    return (held > 0 ? misses_n : ramp->steps_n) < tries ? missed : 0;
}
