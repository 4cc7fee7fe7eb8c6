/* rows.h - a cluster's nodes in the order in which they are shown. */
#ifndef HEARSAYCTL_ROWS_H
#define HEARSAYCTL_ROWS_H

#include "cluster.h"

struct row {
    const struct node *node;
    const struct node *master; /* of its shard: the node itself if it has no known master */
    uint32_t urgency;          /* of its shard; 0 if nothing is wrong */
};

struct rows {
    struct row *v; /* one per node, grouped by shard, problems first; the caller frees them */
    uint32_t slots_assigned;
    uint32_t masters, replicas, spares, unstable; /* spares are masters without slots */
    uint32_t states[NODE_STATES];
};

void rows_arrange(struct rows *r, const struct cluster *c);

#endif
