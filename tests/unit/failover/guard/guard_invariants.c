/* guard_invariants.c - the invariants that hold between two steps. */
#include "guard_invariants.h"
#include "guard_int.h"

static void check_suspect(const struct hs_guard *g, hs_ix ix)
{
    const struct node *n = &g->nodes[ix];
    const struct suspect *s = &n->suspect;
    HS_ASSERT(is_proven(n) == (s->proven_at != NEVER));
    HS_ASSERT(is_suspect(n) == (s->began_at != NEVER));
    if (!is_suspect(n))
        return;
    HS_ASSERT(n->is.kind == HS_GUARD_MASTER);
    HS_ASSERT(s->list_ix < g->suspects_n);
    HS_ASSERT(g->suspects[s->list_ix] == ix);
    HS_ASSERT(s->outage_at <= s->began_at);
    HS_ASSERT(s->began_at <= s->round_at);
    HS_ASSERT(s->round_at <= g->now);
    HS_ASSERT(is_proven(n) || s->confirmed_at == NEVER);
    HS_ASSERT(!is_proven(n) || s->began_at <= s->proven_at);
    HS_ASSERT(!is_stalled(g) || s->confirmed_at == NEVER);
    HS_ASSERT(!is_disconnected(n) || n->master.is_idle_closed);
    HS_ASSERT(!is_restarted(n) || n->master.is_restart_pending);
    HS_ASSERT(!is_proven(n) || is_restarted(n) || n->crashed_at != NEVER);
    HS_ASSERT(s->fence.witnesses >> g->peers_n == 0);
}

static void check_replicas(const struct hs_guard *g, hs_ix master)
{
    uint32_t n = 0;
    for (hs_ix ix = g->nodes[master].replicas; ix != HS_NIL; ix = g->nodes[ix].replica.next) {
        HS_ASSERT(ix < g->nodes_n);
        HS_ASSERT(g->nodes[ix].is.master == master);
        n++;
        HS_ASSERT(n <= g->nodes_n);
    }
}

static void check_nodes(const struct hs_guard *g)
{
    uint32_t suspects = 0;
    HS_ASSERT(g->nodes_n <= g->nodes_max);
    HS_ASSERT(g->self == HS_NIL || g->nodes[g->self].is.kind == HS_GUARD_SELF);
    for (hs_ix ix = 0; ix < g->nodes_n; ix++) {
        const struct node *n = &g->nodes[ix];
        HS_ASSERT(!n->is_in_view);
        HS_ASSERT(n->is.kind != HS_GUARD_NOBODY || ix >= g->first_free);
        HS_ASSERT(n->is.kind == HS_GUARD_NOBODY || hs_guard_find(g, &n->is.id) == ix);
        HS_ASSERT(n->is.kind != HS_GUARD_SPARE || g->is_monitoring);
        check_suspect(g, ix);
        check_replicas(g, ix);
        suspects += is_suspect(n);
    }
    HS_ASSERT(suspects == g->suspects_n);
}

static void check_peers(const struct hs_guard *g)
{
    HS_ASSERT(g->peers_n <= HS_GUARDS_MAX);
    HS_ASSERT(2 * guard_quorum(g) > 1 + g->peers_n);
    for (uint32_t i = 0; i < g->peers_n; i++) {
        const struct peer *p = &g->peers[i];
        HS_ASSERT(g->nodes[p->is.node].is.kind == HS_GUARD_OTHER);
        HS_ASSERT(p->has_replied || !p->has_granted);
        HS_ASSERT(g->failover.state != FAILOVER_IDLE || !p->has_replied);
        for (uint32_t k = 0; k < i; k++)
            HS_ASSERT(g->peers[k].is.node != p->is.node);
    }
}

static void check_failover(const struct hs_guard *g)
{
    const struct failover *f = &g->failover;
    hs_ix holder = g->lease.holder;
    HS_ASSERT(holder == HS_NIL || g->nodes[holder].is.kind != HS_GUARD_NOBODY);
    if (f->state == FAILOVER_IDLE) {
        HS_ASSERT(holder == HS_NIL || holder != g->self);
        return;
    }
    HS_ASSERT(g->self != HS_NIL);
    HS_ASSERT(g->nodes[f->master].is.kind != HS_GUARD_NOBODY);
    HS_ASSERT(g->nodes[f->replica].is.kind != HS_GUARD_NOBODY);
    HS_ASSERT(f->suspected_at <= f->proven_at);
    HS_ASSERT(f->proven_at <= f->began_at);
    HS_ASSERT((f->state == FAILOVER_PROMOTING) == (f->ordered_at != NEVER));
    if (f->state == FAILOVER_REQUESTING) {
        HS_ASSERT(!is_stalled(g));
        HS_ASSERT(holder == g->self || g->now >= f->began_at + GUARD_SLOW_REPLY_MS);
    }
}

void guard_check(const struct hs_guard *g)
{
    HS_ASSERT(g->out == NULL);
    check_nodes(g);
    check_peers(g);
    check_failover(g);
}
