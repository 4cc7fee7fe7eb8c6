/* proofs.c - the decision: promote now, wait for the master, or leave the shard to the servers.
 *
 * Each check returns a reason, and guard_reasons.h has that reason's outcome. The failover, GUARD
 * CHECK and the advice to agents all call guard_prove().
 *
 * Nearly all the harm that guards can do comes from replacing a master that was about to return.
 * A doubt therefore costs a short wait. After that, the servers would promote the same replica.
 */
#include "proofs.h"

/* Whether the master may still return with its data within that time. A master whose host is lost
 * is not about to return. */
static bool is_awaited(const struct promotion *p, int64_t ms)
{
    return guard_may_have_data(p) && has_exited(p) &&
           (p->is_forecast ? 0 : p->g->now - p->master->suspect.outage_at) < ms;
}

/* A master without an AOF may return with an old snapshot. If no rescue could follow, a wait risks
 * every write since that snapshot. Only a known harm, or a doubt about the data, is worth that. */
static bool should_wait(const struct promotion *p, enum hs_guard_hold why)
{
    const struct hs_guard_health *m = &p->master->report.info.health;
    bool is_safe = m->has_aof || !(m->hides_snapshot_age || m->syncs_at_once);
    bool is_minor = why == HS_GUARD_DIFFERS && guard_data_difference(p) == NULL;
    if (why == HS_GUARD_UNREAD) /* this wait is not for the master */
        return true;
    return why != HS_GUARD_FREE && (is_safe || !is_minor) && is_awaited(p, HS_GUARD_WAIT_MS);
}

/* A rescue that both hides and evicts keys may lose more than it saves. */
static enum hs_guard_hold prove_no_operation(const struct promotion *p)
{
    return guard_is_rescue(p) && guard_has_memory(p) ? HS_GUARD_FREE : guard_prove_no_migration(p);
}

/* The checks that only cause a wait come last, because the others take precedence. */
static const struct check {
    enum hs_guard_hold (*run)(const struct promotion *p);
    bool yields_to_rescue;
} checks[] = {
    {guard_prove_fence, false},     /* the master's fence is closed, and the replica's is open */
    {guard_prove_data, false},      /* the replica has a copy, and no other copy can be ahead */
    {guard_prove_same_data, true},  /* that copy has not diverged */
    {guard_prove_eligible, false},  /* the operator allows its promotion */
    {guard_prove_service, true},    /* it keeps its keys, and serves the master's clients */
    {guard_prove_disk, false},      /* it survives its election */
    {guard_prove_election, false},  /* it would stand for election */
    {guard_prove_votes, false},     /* a majority of the masters can and will vote for it */
    {prove_no_operation, false},    /* it hides no moved keys */
    {guard_prove_best_copy, false}, /* a rescue gives up no better copy that it could still save */
    {guard_prove_known_replicas, true}, /* only the shard's replicas have confirmed writes */
    {guard_prove_known_roles, true},    /* no unread server has just joined them */
    {guard_prove_identical, true},      /* it does not differ from its master */
    {guard_prove_voter_disks, true},    /* the vote endangers no other master */
};

enum hs_guard_hold guard_prove(const struct promotion *p)
{
    HS_ASSERT(p->replica->is.master == (hs_ix)(p->master - p->g->nodes));
    HS_ASSERT(p->is_forecast || !p->is_host_lost);
    if (!p->is_forecast && !is_proven(p->master))
        return HS_GUARD_IS_ALIVE;
    bool is_in_grace = is_awaited(p, p->g->conf.restart_grace_ms);
    if (is_in_grace && !p->is_forecast)
        return HS_GUARD_GRACE;
    enum hs_guard_hold first = HS_GUARD_FREE;
    for (const struct check *c = checks; c < checks + sizeof(checks) / sizeof(checks[0]); c++) {
        enum hs_guard_hold why =
            c->yields_to_rescue && guard_is_rescue(p) ? HS_GUARD_FREE : c->run(p);
        const struct hs_guard_reason *reason = hs_guard_reason(why);
        if (why == HS_GUARD_FREE || (reason->outcome == HS_GUARD_WAIT && !should_wait(p, why)))
            continue;
        /* A forecast goes on, so that a milder reason does not hide an error. */
        if (!p->is_forecast || reason->severity == HS_GUARD_ERROR)
            return why;
        first = first != HS_GUARD_FREE ? first : why;
    }
    return first == HS_GUARD_FREE && is_in_grace ? HS_GUARD_GRACE : first;
}

bool guard_objects(const struct hs_guard *g, const struct node *master, const struct node *replica)
{
    const struct promotion p = {.g = g, .master = master, .replica = replica};
    if (is_awaited(&p, g->conf.restart_grace_ms))
        return true;
    if (replica == NULL || is_restarted(master) || master->report.settings_at == NEVER ||
        replica->report.settings_at == NEVER)
        return false;
    enum hs_guard_hold data = guard_prove_data(&p);
    return data == HS_GUARD_AHEAD || data == HS_GUARD_UNACCOUNTED || data == HS_GUARD_BEHIND ||
           data == HS_GUARD_LATE || guard_prove_same_data(&p) != HS_GUARD_FREE ||
           !guard_has_memory(&p) || !guard_keeps_time(&p) || !takes_writes(replica) ||
           guard_prove_known_replicas(&p) != HS_GUARD_FREE ||
           guard_prove_known_roles(&p) != HS_GUARD_FREE ||
           should_wait(&p, guard_prove_identical(&p));
}
