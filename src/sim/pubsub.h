/* pubsub.h - the checker of PUBLISH deliveries (pubsub.c).
 */
#ifndef HEARSAY_SIM_PUBSUB_H
#define HEARSAY_SIM_PUBSUB_H

#include "hearsay/sim.h"

struct receipt {       /* of one publisher's messages, at one receiver */
    uint32_t last;     /* the newest message delivered to this process */
    uint32_t owed_n;   /* how many of the messages after publisher.owed_after were delivered */
    uint32_t due;      /* the next message, while both processes live; 0 if any may come first */
    uint32_t missed_n; /* messages that this process has skipped */
};

struct publisher {
    uint32_t last;            /* messages are numbered from 1, across restarts */
    uint32_t owed_after;      /* later messages were published after the last fault */
    uint32_t first;           /* of the latest process that has published, */
    uint32_t life;            /* and that process */
    uint32_t aged, aging;     /* the last messages one and two periods ago */
    int64_t aging_at;         /* when the present period began */
    struct receipt *receipts; /* by receiver; NULL until the first message */
};

enum { MESSAGE_MAX = 16 * 1024 };

/* The next message of node i, in `body`. */
struct hs_publish pubsub_next(struct hs_sim *s, uint32_t i, bool is_large,
                              uint8_t body[MESSAGE_MAX]);
void pubsub_delivered(struct hs_sim *s, uint32_t i, const struct hs_view *v, uint32_t skipped_n);
void pubsub_started(struct hs_sim *s, uint32_t i);
void pubsub_fault(struct hs_sim *s);
bool pubsub_complete(const struct hs_sim *s, const uint8_t *receivers, char *why, size_t n);
bool pubsub_gapless(const struct hs_sim *s, const uint8_t *receivers, bool may_count, char *why,
                    size_t n);
bool pubsub_published(const struct hs_sim *s, const uint8_t *publishers, int64_t min, int64_t max,
                      char *why, size_t n);

#endif
