/* health.h - the verdict on a cluster, and its nodes in the order in which they are shown. */
#ifndef HEARSAYCTL_HEALTH_H
#define HEARSAYCTL_HEALTH_H

#include "cluster.h"

enum verdict { HEALTHY, DEGRADED, DOWN, UNKNOWN };

struct row {
    const struct node *node;
    const struct node *master; /* of its shard: the node itself if it has no known master */
    uint32_t urgency;          /* of its shard; 0 if nothing is wrong */
};

struct health {
    enum verdict verdict;
    char summary[192];
    uint32_t slots_assigned, slots_served;
    uint32_t masters, masters_up; /* with slots */
    uint32_t replicas, spares;    /* spares are masters without slots */
    uint32_t bare_shards;         /* without a working replica */
    uint32_t states[NODE_STATES];
    struct row *rows; /* one per node, grouped by shard, problems first; the caller frees them */
};

void health_assess(struct health *h, const struct cluster *c);

#endif
