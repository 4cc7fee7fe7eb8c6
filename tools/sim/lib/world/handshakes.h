/* handshakes.h - a node's TLS handshakes in progress. */
#ifndef HEARSAY_SIM_HANDSHAKES_H
#define HEARSAY_SIM_HANDSHAKES_H

#include "hearsay/core.h"

struct hs_sim;
struct event;

struct handshakes {
    struct handshake *v; /* in the order in which they have entered their stages */
    uint32_t n, max;
    bool has_turn; /* an EV_HANDSHAKE_TURN or EV_HANDSHAKE_STEP is on its way */
};

void handshakes_dialled(struct hs_sim *s, const struct event *securing);
void handshakes_message(struct hs_sim *s, const struct event *message);
bool handshakes_closed(struct hs_sim *s, uint32_t i, struct hs_link l);
void handshakes_turn(struct hs_sim *s, uint32_t i);
bool handshakes_step(struct hs_sim *s, struct event *step);
void handshakes_expire(struct hs_sim *s, uint32_t i);
void handshakes_fini(struct handshakes *all);

#endif
