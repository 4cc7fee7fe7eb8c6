/* rows_node.c - metrics of the node, its view of the cluster, and its events. */
#include "rows.h"

static const struct metrics_row rows[] = {
    /* The node. */
    FAMILY(GAUGE, "hearsay_build_info", metrics_put_build, "version", "The version; always 1."),
    FAMILY(GAUGE, "hearsay_node_info", metrics_put_node, "id, shard_id, role, nodename, hostname",
           "The identity of this node; always 1."),
    GAUGE_OF(PROCESS, "hearsay_io_epoll", "", "", "io_backend", 0,
             "1 if the network goes through epoll, 0 if through io_uring."),
    GAUGE_OF(PROCESS, "hearsay_view_age_seconds", "seconds", "", "age of the published view", 1e-3,
             "Age of this node's own snapshot. It grows while the owner thread is stalled."),
    COUNTER_OF(CLUSTER, "hearsay_view_changes_total", "", "", "version of the view", 0,
               "Changes of the topology, not counting ping times."),
    COUNTER_OF(CORE, "hearsay_core_resumed_total", "", "", "resumed", 0,
               "Stalls of this process or of a reactor, caused for example by a pause, swapping or "
               "client load."),
    GAUGE_OF(PROCESS, "hearsay_tls_certificate_end_seconds", "seconds", "",
             "end of the TLS certificate", 0,
             "The earliest expiry of this node's certificate chains, as Unix time; 0 without TLS."),

    /* The cluster, as seen from here. */
    FAMILY(GAUGE, "hearsay_health", metrics_put_health, "verdict",
           "1 for the verdict that holds: healthy, degraded, down or unknown."),
    FAMILY(GAUGE, "hearsay_problems", metrics_put_problems, "code, impact",
           "Current problems by code. The impact is the severity: outage, impaired, unprotected or "
           "advice."),
    FAMILY(GAUGE, "hearsay_nodes", metrics_put_nodes, "state",
           "Nodes by state: ok, refusing, disconnected, unknown, crashed, pfail, fail, noaddr or "
           "handshake."),
    GAUGE_OF(CLUSTER, "hearsay_slots_unavailable", "", "", "states of the slots' owners", 0,
             "Slots that clients cannot use: unassigned, or owned by a node that is not ok. All "
             "16384 while the cluster is down or the view is stale."),
    GAUGE_OF(CLUSTER, "hearsay_last_vote_epoch", "", "", "lastVoteEpoch of nodes.conf", 0,
             "The epoch of this node's last vote."),
    GAUGE_OF(CLUSTER, "hearsay_slots_migrating", "", "", "[slot->-node] of CLUSTER NODES", 0,
             "Slots being migrated away from this node."),
    GAUGE_OF(CLUSTER, "hearsay_slots_importing", "", "", "[slot-<-node] of CLUSTER NODES", 0,
             "Slots being imported by this node."),
    GAUGE_OF(CLUSTER, "hearsay_shards_on_one_host", "", "", "addresses of masters and replicas", 0,
             "Shards whose master and replicas share one IP address. 0 if the whole cluster has "
             "one address."),
    GAUGE_OF(CLUSTER, "hearsay_masters_on_one_host", "", "", "addresses of masters", 0,
             "Masters at one IP address, if they are at least half of all masters. 0 if the whole "
             "cluster has one address."),

#define CONDITION(problem, event, counter, ...) \
    GAUGE_OF(WATCH, "hearsay_condition", "", "kind=\"" counter "\"", counter "_now", 0, \
             "Active conditions of this kind. The event of the same name identifies the nodes."),
#include "hearsay/problems.def"
#define CONDITION(problem, event, counter, ...) \
    COUNTER_OF(WATCH, "hearsay_conditions_total", "", "kind=\"" counter "\"", counter, 0, \
               "Conditions of this kind that have started."),
#include "hearsay/problems.def"

    /* The event thread and its events. */
    COUNTER_OF(WATCH, "hearsay_watch_looks_total", "", "", "looks", 0,
               "Snapshots compared to detect events."),
    GAUGE_OF(WATCH, "hearsay_watch_look_max_seconds", "seconds", "", "look_ms_max", 1e-3,
             "The longest comparison of two snapshots."),
    COUNTER_OF(WATCH, "hearsay_switches_total", "", "", "switches", 0,
               "Failovers and switchovers: +switch-master events."),
    COUNTER_OF(
        WATCH, "hearsay_no_master_seconds_total", "seconds", "", "no_master_ms", 1e-3,
        "Total time that slots had no working master: the sum of no_master_ms of +switch-master."),
    COUNTER_OF(WATCH, "hearsay_watch_events_total", "", "", "events", 0, "Events emitted."),
    COUNTER_OF(WATCH, "hearsay_watch_conditions_refused_total", "", "", "conditions_refused", 0,
               "Conditions not reported because 256 were already active."),
    COUNTER_OF(WATCH, "hearsay_watch_lines_dropped_total", "", "", "lines_dropped", 0,
               "Log lines about events dropped by the rate limit. The events were still emitted."),
    COUNTER_OF(WATCH, "hearsay_watch_script_runs_total", "", "", "script_runs", 0,
               "Runs of notification-script started."),
    COUNTER_OF(WATCH, "hearsay_watch_script_ok_total", "", "", "script_ok", 0,
               "Runs of notification-script that succeeded."),
    COUNTER_OF(WATCH, "hearsay_watch_script_retries_total", "", "", "script_retries", 0,
               "Runs of notification-script that will be retried."),
    COUNTER_OF(WATCH, "hearsay_watch_script_failures_total", "", "", "script_failures", 0,
               "Events abandoned because the script failed or ran out of retries."),
    COUNTER_OF(WATCH, "hearsay_watch_script_killed_total", "", "", "script_killed", 0,
               "Runs of notification-script killed at the time limit."),
    COUNTER_OF(WATCH, "hearsay_watch_script_dropped_total", "", "", "script_dropped", 0,
               "Events dropped because the script's queue was full."),
    GAUGE_OF(WATCH, "hearsay_watch_script_running", "", "", "script_running_now", 0,
             "Runs of notification-script in progress."),
    COUNTER_OF(CLIENTS, "hearsay_admin_events_lost_total", "", "", "admin_events_lost", 0,
               "Events that clients missed because they read too slowly."),
    COUNTER_OF(CLIENTS, "hearsay_admin_subscriptions_refused_total", "", "",
               "admin_subscriptions_refused", 0,
               "Subscriptions refused at the limit per client or at maxmemory-clients."),
    COUNTER_OF(CLIENTS, "hearsay_admin_events_forged_total", "", "", "admin_events_forged", 0,
               "Messages from peers on an event channel, which were dropped."),
};

const struct metrics_rows metrics_rows_node = ROWS(rows);
