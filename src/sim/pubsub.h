/* pubsub.h - the checker of PUBLISH deliveries (pubsub.c).
 */
#ifndef HEARSAY_SIM_PUBSUB_H
#define HEARSAY_SIM_PUBSUB_H

#include "hearsay/sim.h"

enum { MESSAGE_LEN = 8 };

struct receipt {     /* of one publisher's messages, at one receiver */
    uint32_t last;   /* the newest message delivered to this process */
    uint32_t owed_n; /* how many of the messages after publisher.owed_after were delivered */
};

struct publisher {
    uint32_t last;            /* messages are numbered from 1, across restarts */
    uint32_t owed_after;      /* later messages were published after the last fault */
    struct receipt *receipts; /* by receiver; NULL until the first message */
};

void pubsub_next(struct hs_sim *s, uint32_t i, uint8_t body[MESSAGE_LEN]);
void pubsub_delivered(struct hs_sim *s, uint32_t i, const struct hs_view *v);
void pubsub_started(struct hs_sim *s, uint32_t i);
void pubsub_fault(struct hs_sim *s);
bool pubsub_complete(const struct hs_sim *s, const uint8_t *receivers, char *why, size_t n);

#endif
