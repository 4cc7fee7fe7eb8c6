/* nodes.c - the node table.
 *
 * A node's position differs from one snapshot to the next. Connections and evidence belong to the
 * node, so it keeps one index here from its first view to its last.
 */
#include "guard_int.h"

#include "hearsay/wire_hash.h"

static uint32_t hash(const struct hs_guard *g, const struct hs_node_id *id)
{
    return (uint32_t)(hs_wire_id_hash(0, id->hex) >> 32) & (g->buckets_n - 1);
}

/* The bucket that holds the ID, or the free bucket where it belongs. */
static uint32_t bucket(const struct hs_guard *g, const struct hs_node_id *id)
{
    uint32_t b = hash(g, id);
    while (g->buckets[b] != HS_NIL && memcmp(&g->nodes[g->buckets[b]].is.id, id, HS_ID_LEN) != 0)
        b = (b + 1) & (g->buckets_n - 1);
    return b;
}

hs_ix hs_guard_find(const struct hs_guard *g, const struct hs_node_id *id)
{
    return g->buckets[bucket(g, id)];
}

uint32_t hs_guard_nodes(const struct hs_guard *g)
{
    return g->nodes_n;
}

const struct hs_guard_node *hs_guard_node(const struct hs_guard *g, hs_ix ix)
{
    HS_ASSERT(ix < g->nodes_n);
    return &g->nodes[ix].is;
}

struct node *guard_node(struct hs_guard *g, hs_ix ix, enum hs_guard_kind kind)
{
    return ix < g->nodes_n && g->nodes[ix].is.kind == kind ? &g->nodes[ix] : NULL;
}

/* Backward-shift deletion keeps every probe sequence unbroken. */
static void unlink_bucket(struct hs_guard *g, uint32_t b)
{
    uint32_t mask = g->buckets_n - 1;
    uint32_t hole = b;
    for (uint32_t i = (b + 1) & mask; g->buckets[i] != HS_NIL; i = (i + 1) & mask) {
        uint32_t home = hash(g, &g->nodes[g->buckets[i]].is.id);
        if (((i - home) & mask) < ((i - hole) & mask))
            continue;
        g->buckets[hole] = g->buckets[i];
        hole = i;
    }
    g->buckets[hole] = HS_NIL;
}

const struct master_role guard_new_master_role = {.closed_at = NEVER,
                                                  .unanswered_at = NEVER,
                                                  .exited_at = NEVER,
                                                  .started_at = NEVER,
                                                  .acquitted_at = NEVER,
                                                  .promoted_at = NEVER,
                                                  .offset_at = NEVER,
                                                  .due_at = NEVER,
                                                  .migrating_at = NEVER,
                                                  .shed_at = NEVER,
                                                  .awaited_at = NEVER,
                                                  .bus_at = NEVER};

/* A free index has no history, except for the number that tells its occupants apart. */
static void reset_node(struct node *n, uint32_t life)
{
    *n = (struct node){
        .is = {.master = HS_NIL, .life = life},
        .replicas = HS_NIL,
        .answered_at = NEVER,
        .alive_at = NEVER,
        .returned_at = NEVER,
        .crashed_at = NEVER,
        .met_at = NEVER,
        .unblocked_at = NEVER,
        .barred_until = NEVER,
        .changed_at = NEVER,
        .report = {.info_at = NEVER,
                   .data_at = NEVER,
                   .settings_at = NEVER,
                   .listing_at = NEVER,
                   .downs = -1,
                   .refused_at = NEVER},
        .agent = {.heard_at = NEVER},
        .replica = {.next = HS_NIL,
                    .demoted_at = NEVER,
                    .moved_at = NEVER,
                    .steady_at = NEVER,
                    .redialed_at = NEVER,
                    .refused_at = NEVER,
                    .ceiling = -1},
        .master = guard_new_master_role,
        .suspect = {.began_at = NEVER, .outage_at = NEVER, .proven_at = NEVER},
    };
}

hs_ix guard_node_add(struct hs_guard *g, const struct hs_node_id *id)
{
    hs_ix ix = g->first_free;
    while (ix < g->nodes_n && g->nodes[ix].is.kind != HS_GUARD_NOBODY)
        ix++;
    g->first_free = ix;
    if (ix == g->nodes_max)
        return HS_NIL;
    if (ix == g->nodes_n)
        g->nodes_n++;
    reset_node(&g->nodes[ix], g->nodes[ix].is.life);
    g->nodes[ix].is.id = *id;
    g->buckets[bucket(g, id)] = ix;
    guard_restore_damage(g, &g->nodes[ix]);
    return ix;
}

void guard_node_remove(struct hs_guard *g, hs_ix ix)
{
    struct node *n = &g->nodes[ix];
    unlink_bucket(g, bucket(g, &n->is.id));
    reset_node(n, n->is.life + 1);
    g->first_free = ix < g->first_free ? ix : g->first_free;
}
