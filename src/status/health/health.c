/* health.c - the cluster as a whole, and the verdict that follows from the problems.
 *
 * The cluster's own state lags by a node timeout, so it can lower the verdict but never raise it.
 */
#include "health_int.h"

static enum hs_health_scope scope_of(const struct hs_health_facts *f)
{
    const struct hs_topo *t = f->topo;
    if (f->host_summary != NULL && !t->is_monitored)
        return HS_HEALTH_HOST;
    bool is_membership =
        (t->is_fleet || (hs_topo_known(t) > 1 && !f->expects_slots)) && hs_topo_is_membership(t);
    return is_membership ? HS_HEALTH_MEMBERSHIP : HS_HEALTH_SLOTS;
}

static void judge_monitor(struct assessment *a)
{
    const struct hs_monitor_status *m = a->facts->monitor;
    bool is_blocked = m->problems_n > 0 && m->problems[0].is_blocking;
    if (a->report->is_stale && !is_blocked)
        health_add(a, HS_HEALTH_VIEW_STALE, NULL,
                   "the monitor has no current view of the cluster (%s)",
                   hs_monitor_state_name(m->state));
    for (uint32_t i = 0; i < m->problems_n; i++)
        health_add_cause(a, m->problems[i].is_blocking ? HS_HEALTH_VIEW_STALE : HS_HEALTH_MONITOR,
                         NULL, "", "%s", m->problems[i].text);
}

static void count_shards(struct assessment *a)
{
    struct hs_health_report *r = a->report;
    for (uint32_t ix = 0; ix < a->topo->nodes_n; ix++) {
        uint16_t slots_n = a->topo->nodes[ix].slots_n;
        if (slots_n == 0)
            continue;
        r->masters_n++;
        r->masters_up += r->nodes[ix].state <= HS_HEALTH_NODE_REFUSING;
        r->slots_served += r->nodes[ix].state == HS_HEALTH_NODE_OK ? slots_n : 0;
        r->bare_n += r->nodes[ix].working_n == 0;
    }
}

static void add_cluster_down(struct assessment *a)
{
    const struct hs_topo *t = a->topo;
    const struct hs_health_report *r = a->report;
    const enum hs_health_code code = HS_HEALTH_CLUSTER_DOWN;
    if (t->slots_assigned == 0 && t->nodes_n == 1 && !t->is_monitored)
        health_add_cause(
            a, code, NULL,
            r->counts[HS_HEALTH_NOT_JOINED] > 0
                ? ""
                : "Join it to a cluster with 'join' or CLUSTER MEET",
            "no slots are assigned: this node knows no other, and %d of %d slots have no owner",
            HS_SLOTS, HS_SLOTS);
    else if (t->slots_assigned == 0)
        health_add_cause(a, code, NULL, "Create the cluster", "no slots are assigned");
    else if (r->masters_up <= r->masters_n / 2)
        health_add(a, code, NULL, "only %u of %u masters can be reached, which is not a majority",
                   r->masters_up, r->masters_n);
    else if (t->slots_fail > 0)
        health_add_cause(
            a, code, NULL,
            "Start the failed masters, or run CLUSTER FAILOVER FORCE on their replicas",
            "%u slots have no working master, so clients get CLUSTERDOWN", t->slots_fail);
    else if (t->slots_assigned < HS_SLOTS)
        health_add_cause(a, code, NULL, "Assign the slots",
                         "%u of %d slots have no owner, so clients get CLUSTERDOWN",
                         HS_SLOTS - t->slots_assigned, HS_SLOTS);
    else if (t->hold == HS_HOLD_UNREPORTED)
        health_add_cause(a, code, NULL,
                         "Start the store, or run CLUSTER FAILOVER FORCE on a replica",
                         "a replica has data, and this master's store has not reported its offset");
    else if (t->hold == HS_HOLD_BEHIND)
        health_add_cause(
            a, code, NULL,
            "If no replica takes over, run CLUSTER FAILOVER FORCE on one. To overwrite the "
            "replicas instead, send HEARSAY RESTORE to this node",
            "this master's store has restarted with less data than a replica");
    else if (t->hold == HS_HOLD_EMPTY)
        health_add_cause(
            a, code, NULL,
            "Start the replica and its store. If its data is lost, forget that replica, or send "
            "HEARSAY RESTORE to this node",
            "this master's store is empty, and a replica that may have the data has not answered "
            "with its store's offset");
    else if (t->hold == HS_HOLD_COMPARING)
        health_add_cause(
            a, code, NULL, "The wait ends within a node timeout",
            "this master's store has restarted, and a replica has not reported its offset");
    else
        health_add_cause(a, code, NULL,
                         "The state returns to ok within a node timeout after a recovery",
                         "the cluster state is fail, so clients get CLUSTERDOWN");
}

static void judge_slots(struct assessment *a)
{
    const struct hs_topo *t = a->topo;
    struct hs_health_report *r = a->report;
    count_shards(a);
    if (r->is_stale)
        return;
    if (!t->ok || r->masters_up <= r->masters_n / 2)
        add_cluster_down(a);
    if (t->slots_assigned < HS_SLOTS)
        health_add(a, HS_HEALTH_SLOTS_UNASSIGNED, NULL, "%u slots are not assigned",
                   HS_SLOTS - t->slots_assigned);
    if (r->bare_n > 0 && a->facts->guards == NULL) /* a guard names each such shard */
        health_add(a, HS_HEALTH_NO_REPLICA, NULL, "%u of %u shard%s %s no working replica",
                   r->bare_n, r->masters_n, health_plural(r->masters_n),
                   r->bare_n == 1 ? "has" : "have");
    health_judge_placement(a);
}

static enum hs_health_verdict verdict_of(const struct hs_health_report *r)
{
    if (r->counts[HS_HEALTH_VIEW_STALE] + r->counts[HS_HEALTH_OWNER_STALLED] > 0)
        return HS_HEALTH_UNKNOWN;
    if (r->counts[HS_HEALTH_CLUSTER_DOWN] > 0 ||
        (r->counts[HS_HEALTH_NOT_JOINED] > 0 && r->scope == HS_HEALTH_MEMBERSHIP))
        return HS_HEALTH_DOWN;
    bool is_impaired =
        r->problems_n > 0 && hs_health_severity(r->problems[0].code) <= HS_HEALTH_IMPAIRED;
    return is_impaired ? HS_HEALTH_DEGRADED : HS_HEALTH_HEALTHY;
}

static void summarise_slots(const struct assessment *a, char *text, size_t n)
{
    const struct hs_health_report *r = a->report;
    uint32_t down_n = r->counts[HS_HEALTH_NODE_DOWN];
    uint32_t replicas_n = r->counts[HS_HEALTH_REPLICATION_DOWN] +
                          r->counts[HS_HEALTH_REPLICA_REFUSES] +
                          r->counts[HS_HEALTH_REPLICA_DIVERGED];
    if (r->slots_served < a->topo->slots_assigned)
        snprintf(text, n, "%u slot%s no working master", HS_SLOTS - r->slots_served,
                 HS_SLOTS - r->slots_served == 1 ? " has" : "s have");
    else if (r->slots_served < HS_SLOTS)
        snprintf(text, n, "%u slots are not assigned", HS_SLOTS - r->slots_served);
    else if (down_n > 0)
        snprintf(text, n, "all slots are served, but %u node%s down or unreachable", down_n,
                 down_n == 1 ? " is" : "s are");
    else if (replicas_n > 0)
        snprintf(text, n, "all slots are served, but %u replica%s not work", replicas_n,
                 replicas_n == 1 ? " does" : "s do");
    else if (r->verdict != HS_HEALTH_HEALTHY)
        snprintf(text, n, "%s", r->problems[0].evidence);
    else if (a->topo->is_monitored && a->facts->guards == NULL)
        snprintf(text, n,
                 "the servers list no failure; only a guard checks that they serve clients");
    else
        snprintf(text, n, "all %d slots are served", HS_SLOTS);
}

static void summarise_members(const struct assessment *a, uint32_t down_n, char *text, size_t n)
{
    uint32_t unstable_n = 0;
    HS_EACH_NOTABLE (a->topo, ix)
        unstable_n += a->topo->nodes[ix].is_unstable && health_state(a, ix) == HS_HEALTH_NODE_PFAIL;
    int used = snprintf(text, n, "%u member%s %s", down_n, down_n == 1 ? " is" : "s are",
                        unstable_n == down_n ? "unstable"
                        : unstable_n > 0     ? "down, unreachable or unstable"
                                             : "down or unreachable");
    if (a->report->tolerated_max > 0)
        snprintf(text + used, n - (size_t)used, "; fleet-tolerate-failed allows %u",
                 a->report->tolerated_max);
}

static void summarise_fleet(const struct hs_topo *t, char *text, size_t n)
{
    uint32_t restarting_n = 0;
    HS_EACH_NOTABLE (t, ix)
        restarting_n += t->nodes[ix].is_restarting;
    if (restarting_n == 0)
        snprintf(text, n, "all members of the fleet are up");
    else
        snprintf(text, n, "%u member%s restarting, and all others are up", restarting_n,
                 restarting_n == 1 ? " is" : "s are");
}

static void summarise(const struct assessment *a, char *text, size_t n)
{
    const struct hs_health_report *r = a->report;
    uint32_t down_n = r->counts[HS_HEALTH_NODE_DOWN];
    if (r->is_stale)
        snprintf(text, n, "%s",
                 a->topo->nodes_n > 0 ? "this node's view is stale; the last known state follows"
                                      : "this node has not found the monitored cluster");
    else if (r->verdict <= HS_HEALTH_DEGRADED && a->topo->is_fleet &&
             !hs_catalog_can_answer(a->topo, NULL))
        snprintf(text, n, HS_CATALOG_NO_LIST);
    else if (r->verdict <= HS_HEALTH_DEGRADED && a->topo->is_rejoining)
        snprintf(text, n, "this member has not rejoined its fleet since its restart");
    else if (r->scope == HS_HEALTH_SLOTS && r->verdict <= HS_HEALTH_DEGRADED)
        summarise_slots(a, text, n);
    else if (r->verdict == HS_HEALTH_DEGRADED && down_n > 0 &&
             r->problems[0].code == HS_HEALTH_NODE_DOWN)
        summarise_members(a, down_n, text, n);
    else if (r->verdict != HS_HEALTH_HEALTHY)
        snprintf(text, n, "%s", r->problems[0].evidence);
    else if (r->counts[HS_HEALTH_TOLERATED] > 0)
        summarise_members(a, r->counts[HS_HEALTH_TOLERATED], text, n);
    else if (a->topo->is_fleet)
        summarise_fleet(a->topo, text, n);
    else if (r->scope == HS_HEALTH_MEMBERSHIP)
        snprintf(text, n, "a membership cluster: all members are up, and no slots are assigned");
    else
        snprintf(text, n, "%s", a->facts->host_summary);
}

static void extend_summary(const struct assessment *a)
{
    char *text = a->report->summary;
    size_t used = strlen(text);
    struct hs_buffer out = hs_buffer_fixed(text + used, sizeof(a->report->summary) - used);

    if (!a->topo->is_fleet || !a->topo->has_list || a->report->verdict > HS_HEALTH_DEGRADED)
        return;
    health_put_lost_zone(a, &out);
    health_put_drains(a, &out);
}

void hs_health_assess(const struct hs_health_facts *f, struct hs_health_node *nodes,
                      struct hs_health_report *out)
{
    struct assessment a = {.facts = f, .topo = f->topo, .report = out};
    memset(out, 0, offsetof(struct hs_health_report, problems));
    out->nodes = nodes;
    out->scope = scope_of(f);
    out->is_stale = health_is_stale(f);
    HS_ASSERT(nodes != NULL || (f->topo->is_fleet && out->scope == HS_HEALTH_MEMBERSHIP));
    if (f->monitor != NULL)
        judge_monitor(&a);
    health_judge_host(&a);
    health_judge_synonyms(&a);
    health_judge_membership(&a);
    health_judge_services(&a);
    health_judge_losses(&a);
    health_judge_nodes(&a);
    if (out->scope == HS_HEALTH_SLOTS)
        judge_slots(&a);
    for (const struct hs_health_extension *x = f->extensions; x != NULL; x = x->next)
        x->judge(x, f, out);
    health_hide(out);
    if (!health_is_brief(&a))
        health_judge_fleet(&a); /* after all of this node's own problems */
    if (out->scope == HS_HEALTH_SLOTS)
        out->slots_unavailable = HS_SLOTS - (f->topo->ok && !out->is_stale ? out->slots_served : 0);
    out->verdict = verdict_of(out);
    summarise(&a, out->summary, sizeof(out->summary));
    extend_summary(&a);
}

void hs_health_assess_own(const struct hs_health_facts *f, struct hs_health_node *nodes,
                          struct hs_health_report *out)
{
    struct assessment a = {.facts = f, .topo = f->topo, .report = out};
    memset(out, 0, offsetof(struct hs_health_report, problems));
    out->nodes = nodes;
    health_judge_host(&a);
    health_judge_synonyms(&a);
    health_judge_own_standing(&a);
    for (const struct hs_health_extension *x = f->extensions; x != NULL; x = x->next)
        x->judge(x, f, out);
    health_hide(out);
}
