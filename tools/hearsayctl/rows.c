/* rows.c - groups a cluster's nodes by shard, with the shards that have problems first. */
#include "rows.h"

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
    if (n->state == NODE_OK || n->state == NODE_LEFT)
        return n->is_restarting || n->state == NODE_LEFT ||
               (n->replication[0] != '\0' && strcmp(n->replication, "streaming") != 0);
    return n->slots_n > 0 ? NODE_STATES + n->state : n->state;
}

static void group_shards(struct row *rows, const struct cluster *c)
{
    uint32_t *urgencies = allocate(c->nodes_n, sizeof(*urgencies));
    qsort(rows, c->nodes_n, sizeof(*rows), by_id);
    for (struct row *r = rows; r < rows + c->nodes_n; r++) {
        const struct row *master =
            bsearch(r->node->master_id, rows, c->nodes_n, sizeof(*rows), by_id_key);
        r->master = master != NULL ? master->node : r->node;
        uint32_t *urgency = &urgencies[r->master - c->nodes];
        *urgency = urgency_of(r->node) > *urgency ? urgency_of(r->node) : *urgency;
    }
    for (struct row *r = rows; r < rows + c->nodes_n; r++)
        r->urgency = urgencies[r->master - c->nodes];
    qsort(rows, c->nodes_n, sizeof(*rows), for_display);
    free(urgencies);
}

void rows_arrange(struct rows *r, const struct cluster *c)
{
    *r = (struct rows){.v = allocate(c->nodes_n, sizeof(*r->v)),
                       .spares = c->omitted_n,
                       .states[NODE_OK] = c->omitted_n};
    for (uint32_t i = 0; i < c->nodes_n; i++) {
        const struct node *n = r->v[i].node = &c->nodes[i];
        r->states[n->state]++;
        r->unstable += n->is_unstable;
        r->replicas += n->is_replica;
        r->spares += !n->is_replica && n->slots_n == 0;
        r->masters += n->slots_n > 0;
        r->slots_assigned += n->slots_n;
    }
    group_shards(r->v, c);
}
