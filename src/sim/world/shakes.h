/* shakes.h - a node's TLS handshakes in progress. */
#ifndef HEARSAY_SIM_SHAKES_H
#define HEARSAY_SIM_SHAKES_H

#include "hearsay/core.h"

struct hs_sim;
struct event;

struct shakes {
    struct shake *v; /* in the order in which they have entered their stages */
    uint32_t n, max;
    bool has_turn; /* an EV_SHAKE_TURN or EV_SHAKE_STEP is on its way */
};

void shakes_dialled(struct hs_sim *s, const struct event *securing);
void shakes_message(struct hs_sim *s, const struct event *message);
bool shakes_closed(struct hs_sim *s, uint32_t i, struct hs_link l);
void shakes_turn(struct hs_sim *s, uint32_t i);
bool shakes_step(struct hs_sim *s, struct event *step);
void shakes_expire(struct hs_sim *s, uint32_t i);
void shakes_fini(struct shakes *all);

#endif
