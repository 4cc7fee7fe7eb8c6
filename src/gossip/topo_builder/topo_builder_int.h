/* topo_builder_int.h - the builder's state. */
#ifndef HEARSAY_TOPO_BUILDER_INT_H
#define HEARSAY_TOPO_BUILDER_INT_H

#include "hearsay/topo_builder.h"

struct outage {
    char service[HS_OUTAGE_NAME_SIZE];
    struct hs_node_id member; /* the last member that has left with a failing instance */
    uint16_t place;           /* where that member was last seen in a topology */
};

struct hs_topo_builder {
    struct hs_core *core;
    struct hs_fetcher *fetcher;
    struct outage outages[HS_OUTAGES_MAX]; /* the oldest first */
    uint32_t outages_n;
    uint64_t serial, placed_serial; /* of the last topology, and of the last that used `places` */
    uint32_t strings_limit;         /* patches may fill the string area this far */
    struct hs_core_places places;
};

/* ---- outages.c ---- */

/* Sets t->outages. Both topologies have their catalogs, and `seen` may be NULL. */
void outages_update(struct hs_topo_builder *v, const struct hs_topo *seen, struct hs_topo *t);

#endif
