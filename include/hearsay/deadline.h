/* deadline.h - shares the time before the deadline of a stop among its steps.
 *
 * Threads: any.
 */
#ifndef HEARSAY_DEADLINE_H
#define HEARSAY_DEADLINE_H

#include "hearsay/base.h"

/* How long a step may wait for a peer or a disk. The later steps keep half of the remaining time.
 */
static inline int64_t hs_deadline_share_ms(hs_mono deadline, int64_t own_limit_ms)
{
    return hs_max(hs_min(own_limit_ms, (deadline.ms - hs_clock().mono.ms) / 2), 0);
}

/* The time at which one of `parts` equal parts of the remaining time has passed. */
static inline hs_mono hs_deadline_part(hs_mono deadline, int64_t parts)
{
    hs_mono now = hs_clock().mono;
    return (hs_mono){now.ms + hs_mono_since(deadline, now) / parts};
}

#endif
