/* health.c - judges a cluster by what its clients experience.
 *
 * A slot counts as served only while nothing speaks against its master. The cluster's own state
 * lags behind that by a node timeout, so it can lower the verdict but never raise it. */
#include "health.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int by_id(const void *a, const void *b)
{
    return strcmp(((const struct row *)a)->node->id, ((const struct row *)b)->node->id);
}

static int by_id_key(const void *id, const void *row)
{
    return strcmp(id, ((const struct row *)row)->node->id);
}

static int first_slot(const struct node *n)
{
    return n->ranges_n > 0 ? n->ranges[0].first : HS_SLOTS;
}

static int for_display(const void *left, const void *right)
{
    const struct row *a = left, *b = right;
    if (a->urgency != b->urgency)
        return a->urgency > b->urgency ? -1 : 1;
    if (first_slot(a->master) != first_slot(b->master))
        return first_slot(a->master) - first_slot(b->master);
    if (a->master != b->master)
        return node_compare(a->master, b->master);
    if ((a->node == a->master) != (b->node == b->master))
        return a->node == a->master ? -1 : 1;
    if (a->node->state != b->node->state)
        return (int)b->node->state - (int)a->node->state;
    return node_compare(a->node, b->node);
}

/* Unserved slots come before any other problem. */
static uint32_t urgency_of(const struct node *n)
{
    return n->state != NODE_OK && n->slots_n > 0 ? NODE_STATES + n->state : n->state;
}

static void group_shards(struct health *h, const struct cluster *c)
{
    struct shard {
        uint32_t urgency;
        bool has_replica;
    } *shards = allocate(c->nodes_n, sizeof(*shards));
    struct row *rows = h->rows = allocate(c->nodes_n, sizeof(*rows));
    for (uint32_t i = 0; i < c->nodes_n; i++)
        rows[i].node = &c->nodes[i];
    qsort(rows, c->nodes_n, sizeof(*rows), by_id);
    for (struct row *r = rows; r < rows + c->nodes_n; r++) {
        const struct row *master =
            bsearch(r->node->master_id, rows, c->nodes_n, sizeof(*rows), by_id_key);
        r->master = master != NULL ? master->node : r->node;
        struct shard *shard = &shards[r->master - c->nodes];
        shard->has_replica |= r->master != r->node && r->node->state == NODE_OK;
        if (urgency_of(r->node) > shard->urgency)
            shard->urgency = urgency_of(r->node);
    }
    for (struct row *r = rows; r < rows + c->nodes_n; r++) {
        const struct shard *shard = &shards[r->master - c->nodes];
        r->urgency = shard->urgency;
        h->bare_shards += r->node->slots_n > 0 && !shard->has_replica;
    }
    qsort(rows, c->nodes_n, sizeof(*rows), for_display);
    free(shards);
}

static void count(struct health *h, const struct node *n)
{
    h->states[n->state]++;
    h->replicas += n->is_replica;
    h->spares += !n->is_replica && n->slots_n == 0;
    h->masters += n->slots_n > 0;
    h->slots_assigned += n->slots_n;
    if (n->state == NODE_OK) {
        h->masters_up += n->slots_n > 0;
        h->slots_served += n->slots_n;
    }
}

static void summarise(struct health *h, const struct cluster *c)
{
    char *text = h->summary;
    size_t size = sizeof(h->summary);
    uint32_t unwell = c->nodes_n - h->states[NODE_OK];
    if (h->verdict == UNKNOWN)
        snprintf(text, size, "%s",
                 c->nodes_n > 0 ? "this node's view is stale; the last known state follows"
                                : "this node has not found the monitored cluster");
    else if (h->slots_assigned == 0)
        snprintf(text, size, "no slots are assigned");
    else if (h->masters_up <= h->masters / 2)
        snprintf(text, size, "only %u of %u masters can be reached, which is not a majority",
                 h->masters_up, h->masters);
    else if (h->slots_served < h->slots_assigned)
        snprintf(text, size, "%u slots have no working master", HS_SLOTS - h->slots_served);
    else if (h->slots_assigned < HS_SLOTS)
        snprintf(text, size, "%u slots are not assigned", HS_SLOTS - h->slots_assigned);
    else if (h->verdict == DOWN)
        snprintf(text, size, "the cluster state is fail, so clients get CLUSTERDOWN");
    else if (unwell > 0)
        snprintf(text, size, "all slots are served, but %u node%s down or unreachable", unwell,
                 unwell == 1 ? " is" : "s are");
    else
        snprintf(text, size, "all %d slots are served", HS_SLOTS);
}

void health_assess(struct health *h, const struct cluster *c)
{
    *h = (struct health){0};
    for (uint32_t i = 0; i < c->nodes_n; i++)
        count(h, &c->nodes[i]);
    group_shards(h, c);
    if (c->state == CLUSTER_UNKNOWN || c->nodes_n == 0)
        h->verdict = UNKNOWN;
    else if (c->state == CLUSTER_FAIL || h->masters_up <= h->masters / 2)
        h->verdict = DOWN;
    else if (h->slots_served < HS_SLOTS || h->states[NODE_OK] < c->nodes_n)
        h->verdict = DEGRADED;
    summarise(h, c);
}
