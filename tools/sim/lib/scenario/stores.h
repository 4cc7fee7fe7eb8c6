/* stores.h - the data stores beside the nodes, as far as they report replication offsets. */
#ifndef HEARSAY_SIM_STORES_H
#define HEARSAY_SIM_STORES_H

#include "hearsay/base.h"

struct hs_sim;
struct words;

/* A store outlives the restarts of its node. */
struct store {
    int64_t offset;
    int64_t empty_until;  /* the store reports 0 until then, as during a full copy */
    int64_t paused_until; /* the store accepts no writes until then, for a switchover */
};

/* Carries out "write SET" or "empty SET for TIME". `set` is scratch space. */
bool stores_apply(struct hs_sim *s, const struct words *w, uint8_t *set);

#endif
