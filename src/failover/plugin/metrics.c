/* metrics.c - the metrics of the monitor, the guard and the agent. A node has only those of its
 * roles, because zeros would look like a guard in trouble. */
#include "health/facts.h"

#include "hearsay/failover.h"

#include <stdio.h>
#include <string.h>

enum { SERIES_MAX = 64 }; /* of a metric with a series for each node */

/* They follow the monitor's counters. */
enum monitor_value {
    FRESH = HS_MONITOR_COUNTERS,
    AGE_MS,
    VIEWS,
    FOREIGN,
    PROBLEMS,
    MONITOR_VALUES
};

static const char *const monitor_names[MONITOR_VALUES] = {
    [FRESH] = "state of the monitor",
    [AGE_MS] = "time of the last reply",
    [VIEWS] = "servers polled",
    [FOREIGN] = "foreign addresses",
    [PROBLEMS] = "problems of the monitor",
};

static const char *monitor_name(uint32_t i)
{
    return i < HS_MONITOR_COUNTERS ? hs_monitor_counter_name(i) : monitor_names[i];
}

static bool read_monitor(const struct hs_status_report *h, uint64_t *v)
{
    const struct hs_monitor_status *s = h->facts.monitor;
    if (s == NULL)
        return false;
    for (uint32_t i = 0; i < HS_MONITOR_COUNTERS; i++)
        v[i] = hs_monitor_counter(hs_failover.monitor, i);
    int64_t uptime_ms = hs_clock().mono.ms - h->own->started_at.ms;
    v[FRESH] = !h->report.is_stale;
    v[AGE_MS] = (uint64_t)(s->age_ms >= 0 ? s->age_ms : uptime_ms);
    v[VIEWS] = s->views_n;
    v[FOREIGN] = s->foreign_n;
    v[PROBLEMS] = s->problems_n;
    return true;
}

static const struct hs_metric monitor_rows[] = {
    HS_GAUGE("hearsay_monitor_up", "", "", "state of the monitor", 0,
             "1 while the view of the monitored cluster is current."),
    HS_GAUGE("hearsay_monitor_view_age_seconds", "seconds", "", "time of the last reply", 1e-3,
             "Time since a server last described the cluster, or since the start if none has."),
    HS_GAUGE("hearsay_monitor_views", "", "", "servers polled", 0,
             "Servers whose views are combined now."),
    HS_GAUGE("hearsay_monitor_foreign_addresses", "", "", "foreign addresses", 0,
             "Addresses at which a server of another cluster answers."),
    HS_GAUGE("hearsay_monitor_problems", "", "", "problems of the monitor", 0,
             "Problems that the dashboard lists for the monitor."),
    HS_COUNTER("hearsay_monitor_polls_total", "", "", "polls", 0, "CLUSTER NODES replies read."),
    HS_COUNTER("hearsay_monitor_poll_errors_total", "", "", "poll_errors", 0,
               "Polls that failed: connection, timeout, login or a bad reply."),
    HS_COUNTER("hearsay_monitor_refreshes_total", "", "", "refreshes", 0,
               "Immediate polls that the guard requested."),
    HS_COUNTER("hearsay_monitor_changes_total", "", "", "changes", 0,
               "Changes of the monitored topology."),
    HS_COUNTER("hearsay_monitor_foreign_replies_total", "", "", "foreign_replies", 0,
               "Replies that described another cluster."),
    HS_COUNTER("hearsay_monitor_recreated_total", "", "", "recreated", 0,
               "Times the monitored cluster was replaced by a new one."),
    HS_COUNTER("hearsay_monitor_save_errors_total", "", "", "save_errors", 0,
               "Failed writes of the monitor's state file."),
    {0},
};

static bool read_guard(const struct hs_status_report *h, uint64_t *v)
{
    const struct hs_health_guard *g = failover_guard_of(&h->facts);
    if (g != NULL)
        memcpy(v, g->values, sizeof(g->values));
    return g != NULL;
}

static void put_unleased(struct hs_series *out, const struct hs_status_report *h)
{
    const struct hs_health_guard *g = failover_guard_of(&h->facts);
    const struct hs_topo *t = h->facts.topo;
    char labels[256];
    for (uint32_t i = 0, shown_n = 0; i < t->nodes_n && shown_n < SERIES_MAX; i++) {
        const struct hs_topo_node *n = &t->nodes[i];
        const struct hs_guard_cover *c = failover_lease(g, t, i);
        if (c == NULL || c->cover == HS_LEASE_COVER_LEASED)
            continue;
        snprintf(labels, sizeof(labels), "node=\"%.*s\",address=\"%s:%u\",reason=\"%s\"", HS_ID_LEN,
                 n->id.hex, n->ip, n->port != 0 ? n->port : n->tls_port,
                 hs_lease_cover_name(c->cover));
        hs_metrics_put(out, labels, 1);
        shown_n++;
    }
}

static const struct hs_metric guard_rows[] = {
    HS_COUNTER("hearsay_guard_told_total", "", "", "told", 0, "Failovers that this guard ordered."),
    HS_COUNTER("hearsay_guard_replaced_total", "", "", "replaced", 0,
               "Failovers that this guard ordered and that succeeded."),
    HS_COUNTER("hearsay_guard_lost_total", "", "", "lost", 0,
               "Ordered failovers in which the replica did not win its election in time."),
    HS_COUNTER("hearsay_guard_would_tell_total", "", "", "would_tell", 0,
               "Failovers that this guard would have ordered without 'guard observe'."),
    HS_COUNTER("hearsay_guard_holds_total", "", "", "holds", 0,
               "Decisions not to fail over a master; +guard-held and the log give the reason."),
    HS_COUNTER("hearsay_guard_switchovers_total", "", "", "switchovers", 0,
               "Switchovers that this guard completed."),
    HS_COUNTER("hearsay_guard_switchovers_failed_total", "", "", "switchovers_failed", 0,
               "Switchovers that failed; +guard-switchover and the log give the reason."),
    HS_COUNTER("hearsay_guard_dials_total", "", "", "dials", 0,
               "Connection attempts by this guard."),
    HS_COUNTER("hearsay_guard_questions_total", "", "", "questions", 0,
               "Requests sent to servers and other guards."),
    HS_COUNTER("hearsay_guard_left_out_total", "", "", "left_out", 0,
               "Requests and internal events dropped because a queue was full."),
    HS_COUNTER("hearsay_guard_dials_deferred_total", "", "", "dials_deferred", 0,
               "Probes of a suspect master that the limit on connection attempts postponed."),
    HS_COUNTER("hearsay_guard_lease_requests_total", "", "", "lease_requests", 0,
               "Requests about leases that this guard answered, from agents and guards."),
    HS_COUNTER("hearsay_guard_revocations_total", "", "", "revocations", 0,
               "Unreachable masters whose lease this guard saw revoked."),
    HS_COUNTER("hearsay_guard_exits_reported_total", "", "", "exits_reported", 0,
               "Crashes that this guard learned of from the master's agent."),
    HS_GAUGE("hearsay_guard_servers_denied", "", "", "servers_denied", 0,
             "Servers that refuse this guard's user."),
    HS_GAUGE("hearsay_guard_guards_known", "", "", "guards_known", 0,
             "Guards of this cluster, this one included."),
    HS_GAUGE("hearsay_guard_guards_up", "", "", "guards_up", 0,
             "Guards that answer, this one included."),
    HS_GAUGE("hearsay_guard_guards_needed", "", "", "guards_needed", 0,
             "The number of guards in a quorum."),
    HS_GAUGE("hearsay_guard_quorum", "", "", "quorum", 0,
             "1 while a quorum of guards is reachable."),
    HS_GAUGE("hearsay_guard_voters_known", "", "", "voters_known", 0, "Masters with slots."),
    HS_GAUGE("hearsay_guard_voters_up", "", "", "voters_up", 0,
             "Masters with slots that answer this guard."),
    HS_GAUGE("hearsay_guard_shards", "", "", "shards", 0, "Shards that this guard monitors."),
    HS_GAUGE("hearsay_guard_shards_without_candidate", "", "", "shards_without_candidate", 0,
             "Shards without a replica that is eligible for promotion."),
    HS_GAUGE("hearsay_guard_masters_leased", "", "", "masters_leased", 0,
             "Masters that a lease protects against the loss of their host."),
    HS_GAUGE("hearsay_guard_servers_with_agent", "", "", "servers_with_agent", 0,
             "Masters and replicas whose agent reports to this guard."),
    HS_GAUGE("hearsay_guard_paused_seconds", "seconds", "", "paused_s", 1,
             "Remaining time of a pause of the guards."),
    HS_GAUGE("hearsay_guard_failovers_last_minute", "", "", "failovers_last_minute", 0,
             "Failovers that guards began in the last minute; guard-max-failovers is the limit."),
    {.name = "hearsay_guard_master_unleased",
     .unit = "",
     .label = "node, address, reason",
     .put = put_unleased,
     .help = "1 for each of the first 64 masters without a lease, if the cluster has agents."},
    HS_GAUGE("hearsay_guard_ready", "", "", "can_act", 0,
             "1 while this guard can fail over: it has a quorum, reaches a majority of the "
             "masters, has its permissions and is not paused."),
    {0},
};

static bool read_agent(const struct hs_status_report *h, uint64_t *v)
{
    (void)h;
    if (hs_failover.agent != NULL)
        hs_agent_values(hs_failover.agent, v);
    return hs_failover.agent != NULL;
}

static const struct hs_metric agent_rows[] = {
    HS_GAUGE("hearsay_agent_servers", "", "", "servers", 0, "Ports in agent-for."),
    HS_GAUGE("hearsay_agent_servers_connected", "", "", "servers_connected", 0,
             "Local servers to which the agent is logged in."),
    HS_GAUGE("hearsay_agent_servers_watched", "", "", "servers_watched", 0,
             "Local servers whose process the agent sees, and whose exit it would report."),
    HS_GAUGE("hearsay_agent_masters", "", "", "masters", 0,
             "Local servers that were masters when they last answered."),
    HS_GAUGE("hearsay_agent_masters_leased", "", "", "masters_leased", 0,
             "Local masters that hold a lease."),
    HS_GAUGE("hearsay_agent_masters_fenced", "", "", "masters_fenced", 0,
             "Local masters whose lease has expired, and whose client ports are closed."),
    HS_GAUGE("hearsay_agent_guards_up", "", "", "guards_up", 0,
             "Guards to which the agent is connected."),
    HS_GAUGE("hearsay_agent_fence_ready", "", "", "fence_ready", 0,
             "1 while the agent's nftables table is installed and intact."),
    HS_COUNTER("hearsay_agent_exits_total", "", "", "exits", 0,
               "Exits of local servers that the agent has seen."),
    HS_COUNTER("hearsay_agent_lease_renewals_total", "", "", "lease_renewals", 0,
               "Grants that kept a local master's ports open."),
    HS_COUNTER("hearsay_agent_lease_expiries_total", "", "", "lease_expiries", 0,
               "Times a lease expired and closed a local master's ports."),
    HS_COUNTER("hearsay_agent_rules_lost_total", "", "", "rules_lost", 0,
               "Times another program changed or removed the agent's nftables table."),
    HS_COUNTER("hearsay_agent_messages_unsent_total", "", "", "messages_unsent", 0,
               "Messages to guards and other agents that were dropped for lack of a connection."),
    {0},
};

const struct hs_metric_group hs_failover_metrics[] = {
    {monitor_rows, HS_METRICS_CLUSTER, "", MONITOR_VALUES, monitor_name, read_monitor},
    {guard_rows, HS_METRICS_CLUSTER, "guard_", HS_GUARD_IO_VALUES, hs_guard_io_value_name,
     read_guard},
    {agent_rows, HS_METRICS_CLUSTER, "agent_", HS_AGENT_VALUES, hs_agent_value_name, read_agent},
    {0},
};
