/* revocation.c - runs a revoker for each lease that has expired, and ties it to the failover.
 *
 * Every guard revokes for itself, so a guard's vote for a failover rests on its own evidence.
 */
#include "revocation.h"

enum {
    POLL_MS = 100,
    VOID_REPLIES = 3, /* two replies may answer older requests */
    ROOM = HS_LEASE_GRANTORS_MAX + 2 + GUARD_FAILOVER_ROOM,
};

static struct revocation *find(struct hs_guard *g, const struct hs_node_id *master)
{
    uint32_t i = revocation_position(g, master);
    return i < g->revocations_n ? &g->revocations[i] : NULL;
}

/* The master's index if the guard may replace it, or HS_NIL. */
static hs_ix replaceable(struct hs_guard *g, const struct hs_node_id *id)
{
    hs_ix ix = hs_guard_find(g, id);
    const struct node *n = guard_node(g, ix, HS_GUARD_MASTER);
    bool is_free = n != NULL && g->conf.acts && !g->is_stopping && g->self != HS_NIL &&
                   guard_policy_hold(g, n) == HS_GUARD_FREE;
    return is_free ? ix : HS_NIL;
}

static void start(struct hs_guard *g, const struct hs_lease_armed *lease)
{
    hs_ix master = replaceable(g, lease->server);
    uint32_t i = revocation_position(g, lease->server);
    if (master == HS_NIL || i == HS_LEASE_PROMISES_MAX)
        return;
    struct revocation *v = &g->revocations[i];
    if (i == g->revocations_n) {
        *v = (struct revocation){.revoker.server = *lease->server};
        g->revocations_n++;
        handover_postpone(g, v);
    }
    if (hs_lease_revoker_start(&v->revoker, lease, g->run, ++g->attempts_n,
                               guard_protect_ms(g, &g->nodes[master]), (hs_mono){g->now}))
        handover_postpone(g, v);
}

static void look_for_expiry(struct hs_guard *g)
{
    struct hs_lease_armed lease;
    g->next_expiry_at = g->now + GUARD_TICK_MS;
    for (hs_ix ix = 0; ix < hs_lease_grantor_n(g->grantor); ix++) {
        if (!hs_lease_grantor_armed(g->grantor, ix, &lease))
            continue;
        if (g->now >= lease.expires_at)
            start(g, &lease);
        else
            g->next_expiry_at = hs_min(g->next_expiry_at, lease.expires_at);
    }
}

static void ask(struct hs_guard *g, struct hs_lease_revoker *r, hs_ix master, uint32_t grantor)
{
    const struct hs_node_id *self = &g->nodes[g->self].is.id;
    hs_ix node = hs_guard_find(g, &r->terms.grantors[grantor]);
    bool is_for_witness = grantor >= r->terms.guards_n;
    if (node == g->self && !is_for_witness) {
        struct hs_lease_request q;
        struct hs_lease_reply reply;
        hs_lease_revoker_request(r, self, false, &q);
        hs_lease_grantor_ask(g->grantor, self, &q, (hs_mono){g->now}, &reply);
        hs_lease_revoker_reply(r, &reply, (hs_mono){g->now});
    } else if (node != HS_NIL) {
        struct hs_guard_action *a = guard_act(g, HS_GUARD_ACT_LEASE, node);
        a->master = master;
        a->is_for_witness = is_for_witness;
    }
}

void hs_guard_lease_request(const struct hs_guard *g, const struct hs_guard_action *a,
                            struct hs_lease_request *out)
{
    uint32_t i = revocation_position(g, &g->nodes[a->master].is.id);
    HS_ASSERT(i < g->revocations_n);
    hs_lease_revoker_request(&g->revocations[i].revoker, &g->nodes[g->self].is.id,
                             a->is_for_witness, out);
}

/* A lost election is certain only when the replica has given up the order. */
static void await_void(struct hs_guard *g, struct revocation *v)
{
    hs_ix replica = hs_guard_find(g, &v->replica);
    if (v->void_at == NEVER || g->now < v->void_at || g->now - v->polled_at < POLL_MS ||
        guard_node(g, replica, HS_GUARD_REPLICA) == NULL)
        return;
    v->polled_at = g->now;
    guard_act(g, HS_GUARD_ACT_INFO, replica);
}

static void step(struct hs_guard *g, struct revocation *v, hs_ix master)
{
    struct hs_lease_revoker *r = &v->revoker;
    if (replaceable(g, &r->server) == HS_NIL)
        hs_lease_revoker_cancel(r, (hs_mono){g->now});
    for (uint32_t set = hs_lease_revoker_step(r, (hs_mono){g->now}); set != 0; set &= set - 1)
        ask(g, r, master, (uint32_t)__builtin_ctz(set));
    if (r->state == HS_LEASE_REVOKER_ORDERED)
        await_void(g, v);
    if (replaceable(g, &r->server) != HS_NIL)
        handover_step(g, v, master);
    if (guard_is_revoked(g, master))
        guard_suspect(g, master);
    if (r->state != HS_LEASE_REVOKER_DONE)
        wake_at(g, r->due_at);
}

/* A revocation that is dropped early keeps its promises, which is the safe side. */
void guard_revocations_step(struct hs_guard *g)
{
    if (g->now >= g->next_expiry_at)
        look_for_expiry(g);
    wake_at(g, g->next_expiry_at);
    for (uint32_t i = 0; i < g->revocations_n;) {
        struct revocation *v = &g->revocations[i];
        hs_ix master = hs_guard_find(g, &v->revoker.server);
        if (master == HS_NIL || g->self == HS_NIL ||
            (v->revoker.state == HS_LEASE_REVOKER_DONE && !handover_is_possible(g, master))) {
            *v = g->revocations[--g->revocations_n];
            continue;
        }
        if (has_room(g, ROOM))
            step(g, v, master);
        else
            wake_at(g, g->now);
        i++;
    }
}

bool hs_guard_leave(struct hs_guard *g)
{
    g->is_stopping = true;
    g->due_at = g->now;
    return g->revocations_n > 0;
}

void guard_revocation_reply(struct hs_guard *g, const struct hs_lease_reply *reply)
{
    struct revocation *v = find(g, &reply->server);
    if (v != NULL)
        hs_lease_revoker_reply(&v->revoker, reply, (hs_mono){g->now});
}

bool guard_is_revoked(struct hs_guard *g, hs_ix master)
{
    const struct hs_node_id *id = &g->nodes[master].is.id;
    const struct revocation *v = find(g, id);
    return v != NULL && hs_lease_revoker_may_order(&v->revoker, (hs_mono){g->now}) &&
           replaceable(g, id) != HS_NIL;
}

void guard_revocation_order(struct hs_guard *g)
{
    const struct failover *f = &g->failover;
    if (!guard_is_revoked(g, f->master)) {
        HS_ASSERT(g->nodes[f->master].suspect.state != SUSPECT_REVOKED);
        return;
    }
    struct revocation *v = find(g, &g->nodes[f->master].is.id);
    hs_lease_revoker_order(&v->revoker, (hs_mono){g->now});
    v->replica = g->nodes[f->replica].is.id;
    v->ordered_at = g->now;
    v->void_at = v->polled_at = NEVER;
    v->replies_n = 0;
}

static bool is_void(const struct hs_guard *g, struct revocation *v, const struct hs_guard_event *e)
{
    if (e->type == HS_GUARD_EV_INFO && v->void_at != NEVER && g->now >= v->void_at) {
        if (!e->info->is_replica)
            v->void_at = NEVER;
        return e->info->is_replica && ++v->replies_n == VOID_REPLIES;
    }
    if (e->type == HS_GUARD_EV_ORDERED && e->ok) {
        v->void_at = g->now + guard_order_lifetime_ms(&g->nodes[e->node]);
        v->replies_n = 0;
        return false;
    }
    bool is_current = g->failover.ordered_at == v->ordered_at;
    return is_current && (e->type == HS_GUARD_EV_LATE || e->type == HS_GUARD_EV_ORDERED);
}

void guard_revocation_event(struct hs_guard *g, const struct hs_guard_event *e)
{
    if (e->type == HS_GUARD_EV_TRIED && !e->bus) {
        struct revocation *v = find(g, &g->nodes[e->node].is.id);
        /* A timeout may stem from a partition that has just healed, so it starts no switchover. */
        if (v != NULL &&
            (e->tried != HS_GUARD_UNANSWERED || v->revoker.state == HS_LEASE_REVOKER_REVOKED))
            v->tested = e->tried == HS_GUARD_ACCEPTED ? FENCE_ACCEPTS : FENCE_REFUSES;
    }
    for (struct revocation *v = g->revocations; v < g->revocations + g->revocations_n; v++)
        if (v->revoker.state == HS_LEASE_REVOKER_ORDERED &&
            hs_guard_find(g, &v->replica) == e->node && is_void(g, v, e))
            hs_lease_revoker_void(&v->revoker, (hs_mono){g->now});
}
