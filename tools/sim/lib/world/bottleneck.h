/* bottleneck.h - the link that all connections between two zones share (bottleneck.c). */
#ifndef HEARSAY_SIM_BOTTLENECK_H
#define HEARSAY_SIM_BOTTLENECK_H

#include "hearsay/sim.h"

/* Call for an event that has become due. Returns true if the event has to cross the link first. It
 * then becomes due again. */
bool bottleneck_takes(struct hs_sim *s, uint32_t ev);
/* Handles EV_CARRY. */
void bottleneck_carry(struct hs_sim *s, uint32_t link_ix);
void bottleneck_fini(struct hs_sim *s);

#endif
