/* pubsub.h - the checker of PUBLISH deliveries (pubsub.c).
 */
#ifndef HEARSAY_SIM_PUBSUB_H
#define HEARSAY_SIM_PUBSUB_H

#include "hearsay/core.h"
#include "hearsay/sim.h"

struct words;

struct receipt {          /* of one publisher's messages, at one receiver */
    uint32_t last;        /* the newest message delivered to this process */
    uint32_t owed_n;      /* how many of the messages after publisher.owed_after were delivered */
    uint32_t due;         /* the next message, while both processes live; 0 if any may come first */
    uint32_t missed_n;    /* messages that this process has skipped */
    uint32_t accounted_n; /* messages that this process has delivered or reported */
    uint32_t first;       /* that this process has delivered; 0 for none */
    uint32_t excused;     /* this process is owed no message up to this number (gaps.c) */
    uint32_t later_n;     /* delivered messages after `excused` */
    bool is_late;         /* this process became a member after the publisher's first message */
};

struct publisher {
    uint32_t last;        /* messages are numbered from 1, across restarts */
    uint32_t owed_after;  /* later messages were published after the last fault */
    uint32_t first;       /* of the latest process that has published, */
    uint32_t life;        /* and that process */
    uint32_t aged, aging; /* the last messages one and two periods ago */
    int64_t aging_at;     /* when the present period began */
    uint32_t waiting_n;   /* messages of a burst that wait for the cluster */
    uint32_t early_n;     /* small messages that wait for the end of the start */
    int64_t held_at;      /* since when backpressure holds a small message; 0 if it does not */
    int64_t stop_at;      /* when a clean stop gives up its flush; 0 while the node does not stop */
    uint32_t warnings_n;  /* reports of a loss by this node's process, as a receiver */
    uint64_t unnamed_n;   /* lost messages in those reports that name no publisher */
    struct receipt *receipts; /* by receiver; NULL until the first message */
};

enum { SMALL_LEN = 8, FLOOD_LEN = 16 * 1024, BURST_LEN = 200 * 1000 };

/* The next message of node i, valid until the next call. */
struct hs_publish pubsub_next(struct hs_sim *s, uint32_t i, uint32_t len);
void pubsub_missed(struct hs_sim *s, uint32_t i, const struct hs_act_missed *m);
bool pubsub_is_quiet(const struct hs_sim *s, const struct words *w, bool *known, char *why,
                     size_t n);
bool pubsub_balanced(const struct hs_sim *s, const uint8_t *receivers, char *why, size_t n);
void pubsub_delivered(struct hs_sim *s, uint32_t i, const struct hs_event *ev, uint32_t skipped_n);
void pubsub_started(struct hs_sim *s, uint32_t i);
void pubsub_fault(struct hs_sim *s);
bool pubsub_complete(const struct hs_sim *s, const uint8_t *receivers, char *why, size_t n);
bool pubsub_gapless(const struct hs_sim *s, const uint8_t *receivers, bool may_count, char *why,
                    size_t n);
bool pubsub_published(const struct hs_sim *s, const uint8_t *publishers, int64_t min, int64_t max,
                      char *why, size_t n);

/* publishers.c */
bool publishers_is_statement(const char *verb);
bool publishers_apply(struct hs_sim *s, const struct words *w, uint8_t *set);
void publishers_stop(struct hs_sim *s, uint32_t i);
void publishers_resume(struct hs_sim *s, uint32_t i);

#endif
