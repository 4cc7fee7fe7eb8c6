/* count_pace.h - spaces out a member's fleet-wide counts, so that polling cannot overload the
 * fleet.
 *
 * A count that waits for its turn is late, but still exact. Pure. Starts zeroed.
 */
#ifndef HEARSAY_COUNT_PACE_H
#define HEARSAY_COUNT_PACE_H

#include "hearsay/core.h"

struct count_pace {
    int64_t paid_us;  /* the monotonic time at which the pauses of all earlier counts have passed */
    int64_t pause_us; /* of the last count */
    int64_t window_ends_ms;
    uint32_t askers_n, earlier_askers_n; /* in this window, and in the window before */
    uint8_t askers[HS_NODES_MAX / 8];    /* a bitmap by the hash of their IDs */
};

/* Call for each ask of any member, this member included. */
void count_pace_note_asker(struct count_pace *p, hs_mono now, uint64_t key);
bool count_pace_allows(const struct count_pace *p, hs_mono now);
/* Call when a count starts. */
void count_pace_charge(struct count_pace *p, hs_mono now, uint32_t members_n);

#endif
