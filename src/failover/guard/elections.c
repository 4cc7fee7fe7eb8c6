/* elections.c - recent elections, which the servers remember and do not report.
 *
 * Voters refuse a second vote about one master, and a Redis replica does not stand again for four
 * node timeouts. The guard keeps both deadlines across its own restarts.
 */
#include "guard_int.h"

void guard_block(struct hs_guard *g, struct node *master, int64_t ms)
{
    master->unblocked_at = hs_max(master->unblocked_at, g->now + ms);
    g->memory_version++;
}

void guard_bar(struct hs_guard *g, struct node *candidate)
{
    candidate->barred_until = g->now + GUARD_RETRY_TIMEOUTS * g->node_timeout_ms;
    g->memory_version++;
}

void hs_guard_recall(struct hs_guard *g, const struct hs_guard_elections *e)
{
    HS_ASSERT(e->n <= HS_GUARD_ELECTIONS_MAX);
    g->recalled = *e;
    g->recalled_at = g->now;
}

static void restore(struct hs_guard *g)
{
    for (const struct hs_guard_election *e = g->recalled.v; e < g->recalled.v + g->recalled.n;
         e++) {
        hs_ix ix = hs_guard_find(g, &e->id);
        if (ix == HS_NIL)
            continue;
        g->nodes[ix].unblocked_at = g->recalled_at + e->blocked_ms;
        g->nodes[ix].barred_until = g->recalled_at + e->barred_ms;
    }
    /* A higher epoch shows an election at an unknown time while this guard was down. */
    for (struct node *n = g->nodes; n < g->nodes + g->nodes_n && g->recalled.epoch != 0; n++)
        if (n->is.kind == HS_GUARD_REPLICA && n->is.master != HS_NIL &&
            g->nodes[n->is.master].is.epoch > g->recalled.epoch)
            guard_bar(g, n);
}

void guard_review_elections(struct hs_guard *g)
{
    uint64_t epoch = 0;
    bool has_masters = false;
    for (const struct node *n = g->nodes; n < g->nodes + g->nodes_n; n++) {
        has_masters |= n->is.kind == HS_GUARD_MASTER;
        epoch = n->is.kind == HS_GUARD_MASTER && n->is.epoch > epoch ? n->is.epoch : epoch;
    }
    if (!has_masters)
        return;
    if (!g->has_masters)
        restore(g);
    g->has_masters = true;
    g->memory_version += epoch != g->epoch;
    g->epoch = epoch;
}

uint64_t hs_guard_memory_version(const struct hs_guard *g)
{
    return g->memory_version;
}

static void add(struct hs_guard_elections *out, const struct hs_node_id *id, int64_t blocked_ms,
                int64_t barred_ms)
{
    if ((blocked_ms > 0 || barred_ms > 0) && out->n < HS_GUARD_ELECTIONS_MAX)
        out->v[out->n++] =
            (struct hs_guard_election){*id, hs_max(0, blocked_ms), hs_max(0, barred_ms)};
}

void hs_guard_elections(const struct hs_guard *g, struct hs_guard_elections *out)
{
    int64_t age_ms = g->now - g->recalled_at;
    *out = (struct hs_guard_elections){.epoch = g->has_masters ? g->epoch : g->recalled.epoch};
    for (uint32_t i = 0; i < g->recalled.n && !g->has_masters; i++)
        add(out, &g->recalled.v[i].id, g->recalled.v[i].blocked_ms - age_ms,
            g->recalled.v[i].barred_ms - age_ms);
    for (const struct node *n = g->nodes; n < g->nodes + g->nodes_n; n++)
        add(out, &n->is.id, n->unblocked_at - g->now, n->barred_until - g->now);
}
