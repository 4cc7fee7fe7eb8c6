/* proof_fence.c - the proof that the master's fence is closed, and the replica's is not.
 *
 * After a revocation, the master's port must refuse new connections, and the replica's agent must
 * not report that its host is cut off from the voters. revocation.c gathers this evidence.
 */
#include "proofs.h"
#include "revocation.h"

bool guard_doubts_fence(const struct hs_guard *g, const struct node *master)
{
    uint32_t i = revocation_position(g, &master->is.id);
    return i < g->revocations_n && agent_has_reported(&master->agent) &&
           g->revocations[i].tested != FENCE_REFUSES;
}

/* Only its agent lifts the fence of a former master, and would then report a new term. */
bool guard_is_fenced_off(const struct hs_guard *g, const struct node *n, int64_t for_ms)
{
    struct hs_lease_armed lease;
    return hs_lease_grantor_armed(g->grantor, hs_lease_grantor_find(g->grantor, &n->is.id),
                                  &lease) &&
           g->now >= lease.expires_at && g->now + for_ms < lease.fenced_until;
}

/* A flush removes the fence, and an agent that is dead or stalled cannot restore it. A proxy also
 * accepts connections, but then the fence keeps the master from answering. */
enum hs_guard_hold guard_prove_fence(const struct promotion *p)
{
    const struct hs_guard *g = p->g;
    uint32_t i = revocation_position(g, &p->master->is.id);
    if (guard_is_fenced_off(g, p->replica, 0) && !guard_is_rescue(p))
        return HS_GUARD_READ_ONLY;
    if (p->is_forecast || p->master->suspect.state != SUSPECT_REVOKED || i == g->revocations_n)
        return HS_GUARD_FREE;
    const struct revocation *v = &g->revocations[i];
    if (p->master->suspect.fenced_offset >= 0 && guard_doubts_fence(g, p->master))
        return v->tested == FENCE_ACCEPTS ? HS_GUARD_IS_ALIVE : HS_GUARD_LATE;
    return hs_lease_revoker_is_cut_off(&v->revoker, &p->replica->agent.id) ? HS_GUARD_NO_ROUTE
                                                                           : HS_GUARD_FREE;
}
