/* plan.h - which node gets which slots, and which master each replica follows. Pure. */
#ifndef HEARSAYCTL_PLAN_H
#define HEARSAYCTL_PLAN_H

#include "cluster.h"

struct seat {
    const struct node *node;
    uint32_t host, zone; /* equal numbers mean the same place */
    uint32_t shard;
    bool is_master;
    bool is_done;      /* the node already has this role */
    struct seat *next; /* the shard's next replica */
};

struct plan {
    struct seat *seats;    /* ordered by address */
    struct seat **masters; /* by shard; each heads the list of its replicas */
    uint32_t seats_n, shards_n, hosts_n, zones_n;
    uint32_t pending;                    /* seats that are not done */
    uint32_t shared_hosts, shared_zones; /* shards that lie on one host, or in one zone */
};

/* Roles that nodes already have are kept if they fit the plan. Returns the first node whose role
 * does not fit, or NULL. shards_n is at least 1, and at most nodes_n and HS_SLOTS. */
const struct node *plan_make(struct plan *p, const struct node *nodes, uint32_t nodes_n,
                             uint32_t shards_n);
struct range plan_range(const struct plan *p, uint32_t shard);
void plan_free(struct plan *p);

#endif
