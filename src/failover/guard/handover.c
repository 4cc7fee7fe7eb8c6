/* handover.c - starts a switchover when a master's port is closed and no order can follow.
 *
 * Without a revocation quorum, or after the time for an order, the port would stay closed until the
 * fence times out. A master that still answers can hand over by itself, which needs no promise and
 * loses no write.
 */
#include "revocation.h"

enum {
    TURN_MS = 500,    /* after the expiry, and between two guards: time for a quorum or a switch */
    TEST_MS = 50,     /* for the replies to a test */
    ANSWER_MS = 200,  /* an older reply does not show that the master answers */
    PAUSE_MS = 10000, /* a failed switchover blocks the master's writers for up to this long */
};

bool handover_is_possible(const struct hs_guard *g, hs_ix master)
{
    const struct node *m = &g->nodes[master];
    return m->is.kind == HS_GUARD_MASTER && m->contact == CONTACT_UP &&
           agent_has_reported(&m->agent) && guard_is_fenced_off(g, m, PAUSE_MS);
}

void handover_postpone(const struct hs_guard *g, struct revocation *v)
{
    v->tested = FENCE_UNTESTED;
    v->switch_at = g->now + TURN_MS * (1 + (int64_t)guard_rank(g));
}

void handover_step(struct hs_guard *g, struct revocation *v, hs_ix master)
{
    const struct node *m = &g->nodes[master];
    enum hs_lease_revoker_state state = v->revoker.state;
    enum hs_guard_hold why;
    if (g->now < v->switch_at || state == HS_LEASE_REVOKER_REVOKED ||
        state == HS_LEASE_REVOKER_ORDERED || g->switchover.state != SWITCHOVER_IDLE ||
        !handover_is_possible(g, master))
        return;
    if (v->tested == FENCE_UNTESTED ||
        (v->tested == FENCE_REFUSES && g->now - m->answered_at > ANSWER_MS)) {
        v->tested = FENCE_UNTESTED;
        v->switch_at = g->now + TEST_MS;
        guard_act(g, HS_GUARD_ACT_TRY, master);
        guard_act(g, HS_GUARD_ACT_PING, master);
        wake_at(g, v->switch_at);
        return;
    }
    if (v->tested == FENCE_REFUSES && hs_guard_candidate(g, master, &why) != HS_NIL) {
        guard_switchover_event(
            g, &(struct hs_guard_event){.type = HS_GUARD_EV_SWITCH, .id = &m->is.id});
        g->switchover.is_unasked = true;
    }
    handover_postpone(g, v);
}
