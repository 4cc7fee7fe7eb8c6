/* broadcasts.h - the paths, times and copies of the published messages. */
#ifndef HEARSAY_SIM_BROADCASTS_H
#define HEARSAY_SIM_BROADCASTS_H

#include "hearsay/sim.h"

struct words;

struct hops {
    double mean;
    uint32_t max;
};

/* One published message. */
struct broadcast {
    uint32_t publisher, number;
    int64_t published_at, reached_at; /* reached_at: the latest delivery to a receiver so far */
    uint32_t receivers_n, missing_n;  /* the members at that time, without those that stopped */
    struct hops shortest;
};

/* One message at one node. */
struct arrival {
    uint8_t hops; /* saturates */
    bool is_receiver, is_missing;
};

struct broadcasts {
    struct broadcast *v; /* NULL until the statement `measure` */
    uint32_t n;
    uint32_t *index;          /* open addressing by publisher and number: a place in v + 1 */
    struct arrival *arrivals; /* [message][node] */
    uint64_t *zone_copies;    /* by zone: copies from other zones, of messages from other zones */
    uint64_t copies_n, zone_bytes;
};

void broadcasts_start(struct hs_sim *s);
void broadcasts_fini(struct broadcasts *b);
void broadcasts_published(struct hs_sim *s, uint32_t i, uint32_t number);
void broadcasts_frame(struct hs_sim *s, uint32_t from, uint32_t to, const struct hs_view *frame);
void broadcasts_delivered(struct hs_sim *s, uint32_t from, uint32_t to,
                          const struct hs_publish *message);
void broadcasts_stopped(struct hs_sim *s, uint32_t i);
struct hs_sim_broadcast broadcasts_figures(const struct hs_sim *s);
/* "FIGURE below N". *known says whether the words name such a figure. */
bool broadcasts_hold(const struct hs_sim *s, const struct words *w, bool *known, char *why,
                     size_t n);

#endif
