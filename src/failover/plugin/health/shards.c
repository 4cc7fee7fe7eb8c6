/* shards.c - whether the masters could vote, and each shard could promote a replica. */
#include "rules.h"

static void add_outcome(struct assessment *a, const struct hs_topo_node *n,
                        const struct hs_health_server *s)
{
    const struct hs_guard_reason *r = hs_guard_reason(s->hold);
    if (s->hold == HS_GUARD_NO_RIGHTS && a->facts->monitor == NULL)
        health_add_cause(a, HS_HEALTH_NO_CANDIDATE, n, r->remedy,
                         "master %s would be replaced without any check, which can lose confirmed "
                         "writes: %s",
                         ADDRESS(n), r->text);
    else if (r->severity == HS_GUARD_ERROR)
        health_add_cause(a, HS_HEALTH_NO_CANDIDATE, n, r->remedy,
                         "master %s could not be replaced now: %s", ADDRESS(n), r->text);
    else if (r->outcome == HS_GUARD_LEAVE)
        health_add_cause(a, HS_HEALTH_LEFT_TO_SERVERS, n, r->remedy,
                         "master %s would be left to the servers' own failover: %s", ADDRESS(n),
                         r->text);
    else if (r->outcome == HS_GUARD_WAIT &&
             s->hold != HS_GUARD_GRACE) /* the operator wants a grace */
        health_add_cause(a, HS_HEALTH_FAILOVER_WAITS, n, r->remedy,
                         "master %s would be replaced after a wait of %g s: %s%s%s%s", ADDRESS(n),
                         (double)s->wait_ms / 1000, r->text, s->difference[0] != '\0' ? " (" : "",
                         s->difference, s->difference[0] != '\0' ? ")" : "");
}

static void judge_coverage(struct assessment *a)
{
    uint32_t warnings_n = 0;
    for (uint32_t ix = 0; ix < a->topo->nodes_n; ix++) {
        const struct hs_health_server *s = health_master(a, ix);
        warnings_n += s != NULL && hs_guard_reason(s->hold)->severity == HS_GUARD_WARNING;
    }
    if (warnings_n > 0 && warnings_n == a->report->masters_n)
        health_add(a, HS_HEALTH_NO_SHARD, NULL,
                   "no shard has a replica that can stand in for its master");
}

static void judge_master(struct assessment *a, uint32_t ix, const struct hs_health_server *s)
{
    const struct hs_topo_node *n = &a->topo->nodes[ix];
    enum hs_health_state state = a->report->nodes[ix].state;
    if (!s->answers && (state <= HS_HEALTH_NODE_REFUSING || state == HS_HEALTH_NODE_UNKNOWN))
        health_add(a, HS_HEALTH_MASTER_SILENT, n, "master %s does not answer this guard",
                   ADDRESS(n));
    if (s->has_refused && state != HS_HEALTH_NODE_REFUSING)
        health_add(a, HS_HEALTH_MASTER_REFUSED, n,
                   "master %s answered clients with CLUSTERDOWN %" PRId64 " s ago", ADDRESS(n),
                   s->refused_ms / 1000);
    if (s->survivor != HS_TOPO_NONE)
        health_add(a, HS_HEALTH_MASTER_STRANDED, n,
                   "master %s is down, and nobody will promote its replica %s, which has data",
                   ADDRESS(n), ADDRESS(&a->topo->nodes[s->survivor]));
    add_outcome(a, n, s);
}

void health_judge_shards(struct assessment *a)
{
    const struct hs_guard_state *s = &a->guard->state;
    if (s->voters == 0)
        health_add_cause(a, HS_HEALTH_NO_VOTERS, NULL, "", "this guard knows no master: %s",
                         a->facts->monitor != NULL ? "check the addresses in monitor"
                                                   : "name a server of the cluster in monitor");
    else if (s->voters_up <= s->voters / 2)
        health_add_cause(a, HS_HEALTH_NO_VOTERS, NULL, "",
                         "too few masters answer this guard to elect a replica");
    if (s->voters < 3)
        health_add_cause(
            a, HS_HEALTH_FEW_MASTERS, NULL, "",
            "there are fewer than three masters: if one fails, the others have no majority");
    if (a->guard->values[HS_GUARD_IO_DENIED] > 0)
        health_add_cause(
            a, HS_HEALTH_DENIED, NULL, "",
            "servers refuse this guard's user. Check guard-auth-user and guard-auth-pass, "
            "and grant +ping +info +cluster|failover. %s",
            a->guard->refusal);
    judge_coverage(a);
    for (uint32_t ix = 0; ix < a->topo->nodes_n && a->guard->mode != HS_GUARD_NO; ix++) {
        const struct hs_topo_node *n = &a->topo->nodes[ix];
        if (health_master(a, ix) != NULL)
            judge_master(a, ix, health_master(a, ix));
        else if (n->slots_n > 0)
            health_add_cause(a, HS_HEALTH_MASTER_SILENT, n,
                             "That lasts a moment after a change of roles",
                             "this guard does not watch master %s yet", ADDRESS(n));
    }
}
