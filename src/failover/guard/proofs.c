/* proofs.c - the decision to promote a replica.
 *
 * A promotion needs every proof in the list below. Anything else is a hold, which leaves the shard
 * to the servers' own failover and is therefore never worse than having no guards. The failover,
 * GUARD CHECK and the advice to agents all call guard_prove().
 *
 * CLUSTER FAILOVER FORCE skips the servers' own checks, and it replaces a master that could have
 * been back in a moment. The proofs are stricter than the servers for that reason.
 */
#include "proofs.h"

enum { MIGRATION_MS = 5000 }; /* a resharding opens its next slot within this time */

/* A master whose host is lost is not about to return, and an empty one has returned already. If
 * another node has the master's address, the replicas are about to copy that node. */
bool guard_is_in_grace(const struct hs_guard *g, const struct node *master)
{
    bool has_exited = master->master.is_idle_closed || master->suspect.state == SUSPECT_EXITED;
    return has_exited && !is_restarted(master) && !master->suspect.is_displaced &&
           !master->report.info.health.is_volatile &&
           g->now - master->suspect.outage_at < g->conf.restart_grace_ms;
}

/* evidence.c, agent_evidence.c and empty_restart.c gather this evidence. */
static enum hs_guard_hold prove_gone(const struct promotion *p)
{
    if (p->is_forecast)
        return HS_GUARD_FREE;
    if (!is_proven(p->master))
        return HS_GUARD_IS_ALIVE;
    return guard_is_in_grace(p->g, p->master) ? HS_GUARD_GRACE : HS_GUARD_FREE;
}

/* A promoted replica that does not know of a migration hides the keys that have moved. */
static enum hs_guard_hold prove_no_operation(const struct promotion *p)
{
    const struct node *m = p->master;
    bool is_migrating =
        m->report.listing.has_open_slots || p->g->now - m->master.migrating_at < MIGRATION_MS;
    /* A rescue may hide as many keys as it saves, so it must have no other price. */
    bool is_worth_it = guard_is_rescue(p) && guard_judge_fitness(p) == HS_GUARD_FREE;
    if (!is_migrating || is_worth_it || p->replica->report.info.knows_migrations)
        return HS_GUARD_FREE;
    return HS_GUARD_MIGRATING;
}

enum hs_guard_hold guard_prove(const struct promotion *p)
{
    static enum hs_guard_hold (*const proofs[])(const struct promotion *p) = {
        prove_gone,        /* the master is gone or fenced */
        guard_prove_fence, /* if fenced: its port refuses, and the replica's host reaches voters */
        guard_prove_data,  /* the replica has the data, and no other copy can be ahead */
        guard_prove_stand_in, /* it keeps all keys, takes writes and can feed the shard */
        guard_prove_election, /* a majority of the masters can and will vote for it */
        prove_no_operation,   /* no operation is under way that a failover would break */
    };
    enum hs_guard_hold why = HS_GUARD_FREE;
    for (size_t i = 0; i < sizeof(proofs) / sizeof(proofs[0]) && why == HS_GUARD_FREE; i++)
        why = proofs[i](p);
    return why;
}
