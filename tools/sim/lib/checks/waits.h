/* waits.h - the checker of a publisher's waits (waits.c). */
#ifndef HEARSAY_SIM_WAITS_H
#define HEARSAY_SIM_WAITS_H

#include "hearsay/sim.h"

struct waits {
    bool is_excused;      /* by a fault that has not been healed */
    int64_t checked_at;   /* a wait counts from this time */
    int64_t lost_host_at; /* the last `unplug`, or 0 */
};

/* Call for each statement. */
void waits_statement(struct hs_sim *s, const char *verb);
/* Call when backpressure has held a message of `trickle`. */
void waits_begin(struct hs_sim *s, uint32_t i);
/* Call after each event of node i. */
void waits_check(struct hs_sim *s, uint32_t i);

#endif
