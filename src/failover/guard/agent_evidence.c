/* agent_evidence.c - the two proofs that rest on an agent: a reported exit, and a revoked lease.
 *
 * Both override every sign of life: an exiting process still accepts connections, and a fenced
 * master still answers the guards.
 */
#include "guard_int.h"

static enum suspect_state proof(struct hs_guard *g, hs_ix ix)
{
    if (is_stalled(g))
        return SUSPECT_NONE;
    if (guard_has_exited(g, &g->nodes[ix]))
        return SUSPECT_EXITED;
    return guard_is_revoked(g, ix) ? SUSPECT_REVOKED : SUSPECT_NONE;
}

void guard_suspect_by_agent(struct hs_guard *g, hs_ix ix)
{
    struct node *n = &g->nodes[ix];
    struct suspect *s = &n->suspect;
    struct hs_lease_armed lease;
    enum suspect_state state = proof(g, ix);
    if (state == SUSPECT_NONE || state == s->state || is_restarted(n))
        return;
    if (!is_proven_by_agent(n)) {
        guard_watch_streams(g, n);
        guard_new_round(g, s);
        s->accepting_at = NEVER;
        s->drain_at = g->last_close_at = g->next_ping_at = g->now;
    }
    if (state == SUSPECT_REVOKED && !is_proven(n) &&
        hs_lease_grantor_armed(g->grantor, hs_lease_grantor_find(g->grantor, &n->is.id), &lease))
        s->outage_at = hs_min(s->outage_at, lease.heard_at);
    guard_suspect_enter(g, ix, state);
    guard_confirm(g, ix);
}

/* The master stays a suspect, so that the other evidence decides. */
static void withdraw(struct hs_guard *g, hs_ix ix)
{
    guard_dismiss(g, ix);
    guard_suspect(g, ix);
    wake_at(g, g->now);
}

void guard_investigate_by_agent(struct hs_guard *g, hs_ix ix)
{
    struct node *n = &g->nodes[ix];
    struct suspect *s = &n->suspect;
    if (proof(g, ix) == SUSPECT_NONE) {
        /* An order uses up the revocation, and the notes about its election still name it. */
        if (g->failover.state != FAILOVER_PROMOTING || g->failover.master != ix)
            withdraw(g, ix);
        else
            s->confirmed_at = NEVER;
        return;
    }
    guard_confirm(g, ix);
    if (g->now >= s->next_probe_at && has_room(g, 3)) {
        bool is_down = n->contact == CONTACT_DOWN;
        if (s->state == SUSPECT_REVOKED && (is_down || guard_doubts_fence(g, n)))
            guard_act(g, HS_GUARD_ACT_TRY, ix);
        if (s->state == SUSPECT_REVOKED && !is_down)
            guard_act(g, HS_GUARD_ACT_INFO, ix);
        guard_poll_replicas(g, ix, HS_GUARD_ACT_INFO);
    }
    wake_at(g, s->next_probe_at);
}
