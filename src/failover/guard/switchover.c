/* switchover.c - the state machine of a planned switchover from a running master to its replica.
 *
 * It uses plain CLUSTER FAILOVER. The master blocks its writers until the replica has caught up,
 * so no write is lost and no quorum of guards is needed. A failover takes precedence.
 */
#include "guard_int.h"

enum {
    POLL_MS = 10,
    PREPARE_MS = 3000, /* how long a temporary hold is waited out */
};

static void report(struct hs_guard *g, enum hs_guard_note what, enum hs_guard_hold why)
{
    const struct switchover *s = &g->switchover;
    bool is_ordered = s->state == SWITCHOVER_PROMOTING;
    struct hs_guard_action *a = guard_act(g, HS_GUARD_ACT_NOTE, HS_NIL);
    a->note = what;
    a->hold = why;
    a->is_unasked = s->is_unasked;
    a->master = hs_guard_find(g, &s->master);
    a->replica = is_ordered ? hs_guard_find(g, &s->replica) : HS_NIL;
    a->after_ms = g->now - (is_ordered ? s->ordered_at : s->began_at);
}

static void finish(struct hs_guard *g, enum hs_guard_hold why)
{
    report(g, HS_GUARD_NOTE_SWITCHED, why);
    g->switchover.state = SWITCHOVER_IDLE;
}

bool hs_guard_is_switching(const struct hs_guard *g)
{
    return g->switchover.state != SWITCHOVER_IDLE;
}

void guard_switchover_event(struct hs_guard *g, const struct hs_guard_event *e)
{
    struct switchover *s = &g->switchover;
    if (e->type == HS_GUARD_EV_SWITCH) {
        if (hs_guard_is_switching(g))
            return;
        *s = (struct switchover){.state = SWITCHOVER_PREPARING,
                                 .master = *e->id,
                                 .is_chosen = e->replica != NULL,
                                 .began_at = g->now,
                                 .polled_at = NEVER,
                                 .offset = -1};
        if (s->is_chosen)
            s->replica = *e->replica;
    } else if (s->state == SWITCHOVER_PROMOTING && hs_guard_find(g, &s->replica) == e->node) {
        finish(g, HS_GUARD_NOT_TAKEN);
    }
}

static void poll(struct hs_guard *g, hs_ix ix)
{
    if (has_room(g, GUARD_FAILOVER_ROOM + 1))
        guard_act(g, HS_GUARD_ACT_INFO, ix)->with_settings =
            g->nodes[ix].report.settings_at < g->switchover.began_at;
}

/* ---- SWITCHOVER_PREPARING ---- */

static bool awaits_replica(const struct hs_guard *g, const struct node *master)
{
    for (hs_ix ix = master->replicas; ix != HS_NIL; ix = g->nodes[ix].replica.next) {
        const struct node *r = &g->nodes[ix];
        if (r->contact == CONTACT_UP && !r->report.is_denied &&
            r->report.info_at < g->switchover.began_at)
            return true;
    }
    return false;
}

/* A pause is no hold here: it stops only what the guards do on their own. */
static enum hs_guard_hold master_hold(struct hs_guard *g, const struct node *m)
{
    if (!g->conf.acts)
        return HS_GUARD_OBSERVES;
    if (m->is_failed)
        return HS_GUARD_SERVERS;
    if (is_proven(m))
        return HS_GUARD_DEAD;
    if (g->now < m->unblocked_at)
        return HS_GUARD_BLOCKED;
    if (is_stalled(g))
        return HS_GUARD_STALLED;
    if (g->failover.state != FAILOVER_IDLE || guard_lease_is_taken(g, g->self))
        return HS_GUARD_ELECTION;
    if (is_suspect(m) || m->report.info_at < g->switchover.began_at)
        return m->report.is_denied ? HS_GUARD_NO_RIGHTS : HS_GUARD_SILENT;
    return guard_has_voters(g) ? HS_GUARD_FREE : HS_GUARD_NO_VOTERS;
}

static void order(struct hs_guard *g, hs_ix replica)
{
    struct switchover *s = &g->switchover;
    s->state = SWITCHOVER_PROMOTING;
    s->replica = g->nodes[replica].is.id;
    s->ordered_at = g->now;
    report(g, HS_GUARD_NOTE_SWITCHING, HS_GUARD_FREE);
    guard_act(g, HS_GUARD_ACT_SWITCH, replica);
}

static void prepare(struct hs_guard *g, hs_ix master, bool may_poll)
{
    struct switchover *s = &g->switchover;
    const struct node *m = guard_node(g, master, HS_GUARD_MASTER);
    hs_ix replica = HS_NIL;
    if (m == NULL) {
        finish(g, HS_GUARD_REPLACED);
        return;
    }
    enum hs_guard_hold why = master_hold(g, m);
    if (why == HS_GUARD_FREE && s->offset < 0)
        s->offset = m->report.info.offset;
    if (why == HS_GUARD_FREE)
        why = guard_switchover_hold(g, master, &replica);
    if ((hs_guard_reason(why)->is_temporary || awaits_replica(g, m)) &&
        g->now - s->began_at < PREPARE_MS) {
        if (!may_poll)
            return;
        poll(g, master); /* first, because the replicas must reach its offset */
        for (hs_ix ix = m->replicas; ix != HS_NIL; ix = g->nodes[ix].replica.next)
            poll(g, ix);
    } else if (why == HS_GUARD_FREE) {
        order(g, replica);
    } else {
        finish(g, why);
    }
}

/* ---- SWITCHOVER_PROMOTING ---- */

/* Master and replica each give up after their own cluster-manual-failover-timeout. Until both
 * have, writers may be blocked and the switchover may still succeed. */
static void await_election(struct hs_guard *g, hs_ix master, bool may_poll)
{
    const struct switchover *s = &g->switchover;
    hs_ix replica = hs_guard_find(g, &s->replica);
    const struct node *r = replica != HS_NIL ? &g->nodes[replica] : NULL;
    if (r != NULL && (r->is.kind == HS_GUARD_MASTER ||
                      (r->report.info_at >= s->ordered_at && !r->report.info.is_replica)))
        finish(g, HS_GUARD_FREE);
    else if (r == NULL || master == HS_NIL || r->is.master != master)
        finish(g, HS_GUARD_REPLACED);
    else if (is_proven(&g->nodes[master]))
        finish(g, HS_GUARD_DEAD);
    else if (g->now - s->ordered_at >
             hs_max(guard_order_lifetime_ms(&g->nodes[master]), guard_order_lifetime_ms(r)))
        finish(g, HS_GUARD_TIMEOUT);
    else if (may_poll)
        poll(g, replica);
}

void guard_switchover_step(struct hs_guard *g)
{
    struct switchover *s = &g->switchover;
    if (s->state == SWITCHOVER_IDLE)
        return;
    if (!has_room(g, GUARD_FAILOVER_ROOM + 2)) {
        wake_at(g, g->now);
        return;
    }
    bool may_poll = g->now - s->polled_at >= POLL_MS;
    if (may_poll)
        s->polled_at = g->now;
    hs_ix master = hs_guard_find(g, &s->master);
    if (s->state == SWITCHOVER_PREPARING)
        prepare(g, master, may_poll);
    else
        await_election(g, master, may_poll);
    wake_at(g, s->polled_at + POLL_MS);
}
