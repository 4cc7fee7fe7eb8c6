/* linger.h - the state of the rule that decides whether a member is busy. */
#ifndef HEARSAY_CORE_LINGER_H
#define HEARSAY_CORE_LINGER_H

#include "hearsay/linger.h"

/* Times are monotonic ms, unless the name says otherwise. */
struct linger {
    int64_t drained_at_us; /* each event moves this time ahead of the clock */
    int64_t counted_at;
    uint32_t counted_n; /* events in that millisecond */
    int64_t busy_until; /* always the end of a period */
};

/* Counts a published message or a received run. `phase` is any number that stays the same for a
 * process, and that differs between members. */
void linger_count(struct linger *l, int64_t now, int64_t period_ms, uint32_t phase);

#endif
