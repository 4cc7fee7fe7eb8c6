/* table.c - every metric, declared once: /metrics and docs/reference/metrics.md are both
 * made from these rows.
 *
 * A name that redis_exporter has for a cluster keeps it. Ours begin with
 * hearsay_ and their room. A counter that a room gains needs a row here: a test
 * compares this table with what the rooms count.
 *
 * Length: it is a list, and a list in two places would be two lists.
 */
#include "metrics_int.h"

#include <string.h>

static const struct hs_histogram *pong_time(const struct hs_published *v)
{
    return &v->core_histograms[HS_CORE_PONG_MS];
}

static const struct hs_histogram *agree_time(const struct hs_published *v)
{
    return &v->core_histograms[HS_CORE_AGREE_MS];
}

static const struct hs_histogram *settle_time(const struct hs_published *v)
{
    return &v->owner_histograms[HS_OWNER_SETTLE_MS];
}

static const struct hs_histogram *turn_time(const struct hs_published *v)
{
    return &v->owner_histograms[HS_OWNER_TURN_NS];
}

static const struct hs_histogram *step_time(const struct hs_published *v)
{
    return &v->owner_histograms[HS_OWNER_STEP_NS];
}

static const struct hs_histogram *in_depth(const struct hs_published *v)
{
    return &v->owner_histograms[HS_OWNER_IN_DEPTH];
}

#define VALUE(t, source, n, u, l, k, s, h) \
    { \
        .name = (n), .type = (t), .unit = (u), .label = (l), .from = FROM_##source, .key = (k), \
        .scale = (s), .help = (h) \
    }
#define GAUGE_OF(source, n, u, l, k, s, h) VALUE(GAUGE, source, n, u, l, k, s, h)
#define COUNTER_OF(source, n, u, l, k, s, h) VALUE(COUNTER, source, n, u, l, k, s, h)
#define CONDITION(name) \
    GAUGE_OF(WATCH, "hearsay_condition", "", "kind=\"" name "\"", name "_now", 0, \
             "Active conditions of this kind. The event of the same name identifies the nodes.")
#define CONDITIONS(name) \
    COUNTER_OF(WATCH, "hearsay_conditions_total", "", "kind=\"" name "\"", name, 0, \
               "Conditions of this kind that have started.")
#define FAMILY(t, n, f, labels, h) \
    { \
        .name = (n), .type = (t), .unit = "", .label = "", .where = (labels), .put = (f), \
        .help = (h) \
    }
#define DISTRIBUTION(n, u, f, first, last, s, w, h) \
    { \
        .name = (n), .type = HISTOGRAM, .unit = (u), .label = "", .where = (w), .histogram = (f), \
        .bucket_first = (first), .bucket_last = (last), .scale = (s), .help = (h) \
    }

const struct metrics_row metrics_table[] = {
    /* As redis_exporter names them, so that existing boards and alerts go on. */
    GAUGE_OF(PROCESS, "redis_up", "", "", "this process answers", 0,
             "Always 1, for compatibility with redis_exporter."),
    FAMILY(GAUGE, "redis_instance_info", metrics_put_instance, "role, redis_version, ...",
           "The role and the emulated Redis version of this node; always 1."),
    GAUGE_OF(PROCESS, "redis_uptime_in_seconds", "seconds", "", "uptime_in_seconds", 0,
             "How long this process has been running."),
    GAUGE_OF(PROCESS, "redis_start_time_seconds", "seconds", "", "time of the start", 1e-3,
             "When this process started, as Unix time."),
    GAUGE_OF(CLUSTER, "redis_cluster_state", "", "", "cluster_state", 0,
             "1 if the cluster state is ok; 0 if it is down, or if a monitor's view is stale."),
    GAUGE_OF(CLUSTER, "redis_cluster_slots_assigned", "", "", "cluster_slots_assigned", 0,
             "Slots that have an owner, of 16384."),
    GAUGE_OF(CLUSTER, "redis_cluster_slots_ok", "", "", "cluster_slots_ok", 0,
             "Slots whose owner is not known or suspected to be down."),
    GAUGE_OF(CLUSTER, "redis_cluster_slots_pfail", "", "", "cluster_slots_pfail", 0,
             "Slots whose owner is not marked FAIL but is suspected, crashed, disconnected or of "
             "unknown state."),
    GAUGE_OF(CLUSTER, "redis_cluster_slots_fail", "", "", "cluster_slots_fail", 0,
             "Slots whose owner is marked FAIL."),
    GAUGE_OF(
        CLUSTER, "redis_cluster_known_nodes", "", "", "cluster_known_nodes", 0,
        "Nodes in the cluster, including those in handshake. A monitor does not count itself."),
    GAUGE_OF(CLUSTER, "redis_cluster_size", "", "", "cluster_size", 0,
             "Masters that own slots, and therefore vote."),
    GAUGE_OF(CLUSTER, "redis_cluster_current_epoch", "", "", "cluster_current_epoch", 0,
             "The highest epoch seen."),
    GAUGE_OF(CLUSTER, "redis_cluster_my_epoch", "", "", "cluster_my_epoch", 0,
             "The config epoch of this node, or of its master."),
    COUNTER_OF(CLUSTER, "redis_cluster_messages_sent_total", "", "", "cluster_stats_messages_sent",
               0, "Messages sent over the cluster bus."),
    COUNTER_OF(CLUSTER, "redis_cluster_messages_received_total", "", "",
               "cluster_stats_messages_received", 0, "Messages received over the cluster bus."),
    GAUGE_OF(CLUSTER, "redis_cluster_connections", "", "", "cluster_connections", 0,
             "Bus links that are up, both directions counted."),
    GAUGE_OF(CLIENTS, "redis_connected_clients", "", "", "connected_clients", 0,
             "Clients connected now."),
    GAUGE_OF(PROCESS, "redis_max_clients", "", "", "maxclients", 0,
             "How many clients may be connected at once."),
    COUNTER_OF(CLIENTS, "redis_connections_received_total", "", "", "total_connections_received", 0,
               "Client connections accepted."),
    COUNTER_OF(NET, "redis_rejected_connections_total", "", "", "clients_refused", 0,
               "Connections rejected because of maxclients."),
    COUNTER_OF(CLIENTS, "redis_commands_processed_total", "", "", "total_commands_processed", 0,
               "Commands processed."),
    COUNTER_OF(CLIENTS, "redis_acl_access_denied_auth_total", "", "", "acl_access_denied_auth", 0,
               "Failed logins; ACL LOG lists them."),
    COUNTER_OF(CLIENTS, "redis_acl_access_denied_cmd_total", "", "", "acl_access_denied_cmd", 0,
               "Commands denied by ACL permissions."),
    COUNTER_OF(CLIENTS, "redis_acl_access_denied_key_total", "", "", "acl_access_denied_key", 0,
               "Always 0, because hearsayd stores no keys."),
    COUNTER_OF(CLIENTS, "redis_acl_access_denied_channel_total", "", "",
               "acl_access_denied_channel", 0, "Channel accesses denied by ACL permissions."),
    COUNTER_OF(CLIENTS, "redis_net_input_bytes_total", "bytes", "", "total_net_input_bytes", 0,
               "Bytes received from clients."),
    GAUGE_OF(CLIENTS, "redis_pubsub_channels", "", "", "pubsub_channels", 0,
             "Channels with a subscriber here."),
    GAUGE_OF(CLIENTS, "redis_pubsub_patterns", "", "", "pubsub_patterns", 0,
             "Patterns with a subscriber here."),
    GAUGE_OF(CLIENTS, "redis_pubsubshard_channels", "", "", "pubsubshard_channels", 0,
             "Shard channels with a subscriber here."),
    GAUGE_OF(CLIENTS, "redis_memory_used_bytes", "bytes", "", "used_memory_rss", 0,
             "Resident memory of this process."),
    GAUGE_OF(CLIENTS, "redis_memory_used_rss_bytes", "bytes", "", "used_memory_rss", 0,
             "Resident memory of this process."),
    GAUGE_OF(CLIENTS, "redis_memory_used_peak_bytes", "bytes", "", "used_memory_peak", 0,
             "Peak resident memory of this process."),
    COUNTER_OF(CLIENTS, "redis_cpu_sys_seconds_total", "seconds", "", "used_cpu_sys", 1e-6,
               "Processor time spent in the kernel."),
    COUNTER_OF(CLIENTS, "redis_cpu_user_seconds_total", "seconds", "", "used_cpu_user", 1e-6,
               "Processor time spent in the program."),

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
             "The earliest expiry of this node's certificates, as Unix time; 0 without TLS."),

    /* The cluster, as seen from here. */
    FAMILY(GAUGE, "hearsay_nodes", metrics_put_nodes, "state",
           "Nodes by state: ok, disconnected, unknown, crashed, pfail, fail, noaddr or handshake."),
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

    /* What should not be, as the watch finds it: +split, +foreign, +one-way and so on. */
    CONDITION("split"),
    CONDITION("equal_epochs"),
    CONDITION("sub_replica"),
    CONDITION("foreign"),
    CONDITION("twin"),
    CONDITION("one_way"),
    CONDITION("tls_refused"),
    CONDITION("follower"),
    CONDITION("disk"),
    CONDITION("certificate_ends"),
    CONDITION("certificate_expired"),
    CONDITIONS("split"),
    CONDITIONS("equal_epochs"),
    CONDITIONS("sub_replica"),
    CONDITIONS("foreign"),
    CONDITIONS("twin"),
    CONDITIONS("one_way"),
    CONDITIONS("tls_refused"),
    CONDITIONS("follower"),
    CONDITIONS("disk"),
    CONDITIONS("certificate_ends"),
    CONDITIONS("certificate_expired"),

    /* The watch and its events. */
    COUNTER_OF(WATCH, "hearsay_watch_looks_total", "", "", "looks", 0,
               "Snapshots compared to detect events."),
    GAUGE_OF(WATCH, "hearsay_watch_look_max_seconds", "seconds", "", "look_ms_max", 1e-3,
             "The longest comparison of two snapshots."),
    COUNTER_OF(WATCH, "hearsay_switches_total", "", "", "switches", 0,
               "Failovers and switchovers: +switch-master events."),
    COUNTER_OF(
        WATCH,
        "hearsay_no_master_seconds_total", "seconds", "", "no_master_ms", 1e-3,
        "Total time that slots had no working master: the sum of no_master_ms of +switch-master."),
    COUNTER_OF(WATCH, "hearsay_watch_events_total", "", "", "events", 0, "Events emitted."),
    COUNTER_OF(WATCH, "hearsay_watch_conditions_refused_total", "", "", "conditions_refused", 0,
               "Conditions not reported because 256 were already active."),
    COUNTER_OF(WATCH, "hearsay_watch_no_memory_total", "", "", "no_memory", 0,
               "Deprecated and always 0; kept for compatibility."),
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
    COUNTER_OF(CLIENTS, "hearsay_admin_events_forged_total", "", "", "admin_events_forged", 0,
               "Messages from peers on an event channel, which were dropped."),

    /* Only with `monitor`. */
    GAUGE_OF(MONITOR, "hearsay_monitor_up", "", "", "state of the monitor", 0,
             "1 while the view of the monitored cluster is current."),
    GAUGE_OF(MONITOR, "hearsay_monitor_view_age_seconds", "seconds", "", "time of the last reply",
             1e-3,
             "Time since a server last described the cluster, or since the start if none has."),
    GAUGE_OF(MONITOR, "hearsay_monitor_views", "", "", "servers polled", 0,
             "Servers whose views are combined now."),
    GAUGE_OF(MONITOR, "hearsay_monitor_foreign_addresses", "", "", "foreign addresses", 0,
             "Addresses at which a server of another cluster answers."),
    GAUGE_OF(MONITOR, "hearsay_monitor_problems", "", "", "problems of the monitor", 0,
             "Problems that the dashboard lists for the monitor."),
    COUNTER_OF(MONITOR, "hearsay_monitor_polls_total", "", "", "polls", 0,
               "CLUSTER NODES replies read."),
    COUNTER_OF(MONITOR, "hearsay_monitor_poll_errors_total", "", "", "poll_errors", 0,
               "Polls that failed: connection, timeout, login or a bad reply."),
    COUNTER_OF(MONITOR, "hearsay_monitor_refreshes_total", "", "", "refreshes", 0,
               "Immediate polls that the guard requested."),
    COUNTER_OF(MONITOR, "hearsay_monitor_changes_total", "", "", "changes", 0,
               "Changes of the monitored topology."),
    COUNTER_OF(MONITOR, "hearsay_monitor_foreign_replies_total", "", "", "foreign_replies", 0,
               "Replies that described another cluster."),
    COUNTER_OF(MONITOR, "hearsay_monitor_recreated_total", "", "", "recreated", 0,
               "Times the monitored cluster was replaced by a new one."),
    COUNTER_OF(MONITOR, "hearsay_monitor_save_errors_total", "", "", "save_errors", 0,
               "Failed writes of the monitor's state file."),

    /* A guard. Other nodes have none of these. */
    COUNTER_OF(GUARD, "hearsay_guard_told_total", "", "", "told", 0,
               "Failovers that this guard ordered."),
    COUNTER_OF(GUARD, "hearsay_guard_replaced_total", "", "", "replaced", 0,
               "Failovers that this guard ordered and that succeeded."),
    COUNTER_OF(GUARD, "hearsay_guard_lost_total", "", "", "lost", 0,
               "Ordered failovers in which the replica did not win its election in time."),
    COUNTER_OF(GUARD, "hearsay_guard_would_tell_total", "", "", "would_tell", 0,
               "Failovers that this guard would have ordered without 'guard observe'."),
    COUNTER_OF(GUARD, "hearsay_guard_holds_total", "", "", "holds", 0,
               "Decisions not to fail over a master; +guard-held and the log give the reason."),
    COUNTER_OF(GUARD, "hearsay_guard_switchovers_total", "", "", "switchovers", 0,
               "Switchovers that this guard completed."),
    COUNTER_OF(GUARD, "hearsay_guard_switchovers_failed_total", "", "", "switchovers_failed", 0,
               "Switchovers that failed; +guard-switchover and the log give the reason."),
    COUNTER_OF(GUARD, "hearsay_guard_dials_total", "", "", "dials", 0,
               "Connection attempts by this guard."),
    COUNTER_OF(GUARD, "hearsay_guard_questions_total", "", "", "questions", 0,
               "Requests sent to servers and other guards."),
    COUNTER_OF(GUARD, "hearsay_guard_left_out_total", "", "", "left_out", 0,
               "Requests and internal events dropped because a queue was full."),
    GAUGE_OF(GUARD, "hearsay_guard_servers_denied", "", "", "servers_denied", 0,
             "Servers that refuse this guard's user."),
    GAUGE_OF(GUARD, "hearsay_guard_guards_known", "", "", "guards_known", 0,
             "Guards of this cluster, this one included."),
    GAUGE_OF(GUARD, "hearsay_guard_guards_up", "", "", "guards_up", 0,
             "Guards that answer, this one included."),
    GAUGE_OF(GUARD, "hearsay_guard_guards_needed", "", "", "guards_needed", 0,
             "The number of guards in a quorum."),
    GAUGE_OF(GUARD, "hearsay_guard_quorum", "", "", "quorum", 0,
             "1 while a quorum of guards is reachable."),
    GAUGE_OF(GUARD, "hearsay_guard_voters_known", "", "", "voters_known", 0, "Masters with slots."),
    GAUGE_OF(GUARD, "hearsay_guard_voters_up", "", "", "voters_up", 0,
             "Masters with slots that answer this guard."),
    GAUGE_OF(GUARD, "hearsay_guard_shards", "", "", "shards", 0,
             "Shards that this guard monitors."),
    GAUGE_OF(GUARD, "hearsay_guard_shards_without_candidate", "", "", "shards_without_candidate", 0,
             "Shards without a replica that is eligible for promotion."),
    GAUGE_OF(GUARD, "hearsay_guard_paused_seconds", "seconds", "", "paused_s", 1,
             "Remaining time of a pause of the guards."),
    GAUGE_OF(GUARD, "hearsay_guard_failovers_last_minute", "", "", "failovers_last_minute", 0,
             "Failovers that guards began in the last minute; guard-max-failovers is the limit."),
    GAUGE_OF(GUARD, "hearsay_guard_ready", "", "", "can_act", 0,
             "1 while this guard can fail over: it has a quorum, reaches a majority of the "
             "masters, has its permissions and is not paused."),

    /* Time. */
    DISTRIBUTION("hearsay_pong_seconds", "seconds", pong_time, 0, 16, 1e-3, "core",
                 "From the first unanswered PING to its PONG, in steps of a millisecond."),
    DISTRIBUTION("hearsay_failure_agreement_seconds", "seconds", agree_time, 4, 18, 1e-3, "core",
                 "Time from PFAIL on this node to FAIL."),
    DISTRIBUTION("hearsay_view_settle_seconds", "seconds", settle_time, 4, 20, 1e-3, "owner",
                 "Convergence time: from the first to the last topology change of a burst. Two "
                 "seconds without a change end a burst."),
    DISTRIBUTION("hearsay_owner_turn_seconds", "seconds", turn_time, 10, 31, 1e-9, "owner",
                 "Duration of one iteration of the owner's event loop, excluding sleep."),
    DISTRIBUTION("hearsay_owner_step_seconds", "seconds", step_time, 6, 30, 1e-9, "owner",
                 "Time to process one event in the core, including its actions."),
    DISTRIBUTION("hearsay_owner_in_depth", "entries", in_depth, 0, 12, 1, "owner",
                 "Entries waiting in a reactor's ring, per loop iteration."),

    /* The disk. */
    COUNTER_OF(PROCESS, "hearsay_save_failures_total", "", "", "hearsay_save_failures", 0,
               "Saves of the cluster configuration file that failed."),
    GAUGE_OF(
        PROCESS, "hearsay_save_failing", "", "", "hearsay_save_error", 0,
        "1 while the last save failed: votes and epochs wait. INFO persistence has the reason."),
    GAUGE_OF(PROCESS, "hearsay_save_wait_seconds", "seconds", "", "time at the same save", 1e-3,
             "Duration so far of the save in progress; 0 if there is none."),
    COUNTER_OF(CORE, "hearsay_core_saves_total", "", "", "saves", 0, "Saves requested."),
    COUNTER_OF(CORE, "hearsay_core_sync_saves_total", "", "", "saves_sync", 0,
               "Saves that messages waited for."),

    /* Messages. */
    FAMILY(COUNTER, "hearsay_messages_sent_total", metrics_put_messages_sent, "type",
           "Messages sent over the cluster bus, by type."),
    FAMILY(COUNTER, "hearsay_messages_received_total", metrics_put_messages_received, "type",
           "Messages received over the cluster bus, by type."),
    COUNTER_OF(CORE, "hearsay_core_steps_total", "", "", "steps", 0,
               "Events processed by the core."),
    COUNTER_OF(CORE, "hearsay_core_stale_links_total", "", "", "stale_links", 0,
               "Events for connections that were already closed."),
    COUNTER_OF(CORE, "hearsay_core_unknown_sender_total", "", "", "unknown_sender", 0,
               "Frames ignored because the sender is not a member."),
    COUNTER_OF(CORE, "hearsay_core_strangers_total", "", "", "strangers", 0,
               "Unknown senders seen."),
    COUNTER_OF(CORE, "hearsay_core_strangers_replaced_total", "", "", "strangers_replaced", 0,
               "Unknown senders evicted from their table."),
    COUNTER_OF(
        CORE, "hearsay_core_second_addresses_full_total", "", "", "second_addresses_full", 0,
        "Address changes accepted without delay because the table of second addresses was full."),
    COUNTER_OF(CORE, "hearsay_core_unknown_type_total", "", "", "unknown_type", 0,
               "Frames of a type this version does not know."),
    COUNTER_OF(CORE, "hearsay_core_light_unbound_total", "", "", "light_unbound", 0,
               "Links closed because an unknown sender used a light header."),
    COUNTER_OF(CORE, "hearsay_core_module_ignored_total", "", "", "module_ignored", 0,
               "Module messages ignored."),
    COUNTER_OF(CORE, "hearsay_core_filtered_total", "", "", "filtered", 0,
               "Frames dropped by a DEBUG filter."),
    COUNTER_OF(CORE, "hearsay_core_gossip_entries_total", "", "", "gossip_entries", 0,
               "Gossip entries received. This includes healthy entries that sampling skips under "
               "load, so it is not the number examined."),
    COUNTER_OF(CORE, "hearsay_core_digests_total", "", "", "digests", 0,
               "Digests processed. A digest is a hearsayd message that summarises all members."),
    COUNTER_OF(
        CORE, "hearsay_core_digests_unread_total", "", "", "digests_unread", 0,
        "Digests ignored because the sender has a different member list, or its clock is ahead."),
    COUNTER_OF(CORE, "hearsay_core_judges_late_total", "", "", "judges_late", 0,
               "Failure reports to other masters postponed by the per-tick limit."),
    COUNTER_OF(CORE, "hearsay_core_roles_unasked_total", "", "", "roles_unasked", 0,
               "Pings to resolve conflicting roles skipped because of the per-tick limit."),
    COUNTER_OF(CORE, "hearsay_core_retold_total", "", "", "retold", 0,
               "FAIL messages repeated to nodes that still reported only PFAIL."),
    COUNTER_OF(CORE, "hearsay_core_pings_short_total", "", "", "pings_short", 0,
               "Messages sent with a shortened gossip section during a burst."),
    COUNTER_OF(CORE, "hearsay_core_gossip_skipped_total", "", "", "gossip_skipped", 0,
               "Gossip sections skipped for an invalid node id."),
    COUNTER_OF(CORE, "hearsay_core_gossip_refused_total", "", "", "gossip_refused", 0,
               "Gossip entries with an unusable address."),
    COUNTER_OF(CORE, "hearsay_core_gossip_cut_total", "", "", "gossip_cut", 0,
               "Gossip entries not read, beyond cluster-nodes-max in one message."),
    COUNTER_OF(CORE, "hearsay_core_pings_delayed_total", "", "", "pings_delayed", 0,
               "Pings postponed to a later tick to avoid bursts."),
    COUNTER_OF(CORE, "hearsay_core_updates_sent_total", "", "", "updates_sent", 0,
               "UPDATE messages to nodes with an old view of a slot."),
    COUNTER_OF(CORE, "hearsay_core_notes_dropped_total", "", "", "notes_dropped", 0,
               "Log notes dropped because one step produced too many."),

    /* Membership and links. */
    COUNTER_OF(CORE, "hearsay_core_nodes_added_total", "", "", "nodes_added", 0,
               "Nodes added to the table."),
    COUNTER_OF(CORE, "hearsay_core_nodes_removed_total", "", "", "nodes_removed", 0,
               "Nodes removed from the table."),
    COUNTER_OF(CORE, "hearsay_core_table_full_total", "", "", "table_full", 0,
               "Nodes not added: cluster-nodes-max are known."),
    COUNTER_OF(CORE, "hearsay_core_handshakes_total", "", "", "handshakes", 0,
               "Handshakes started."),
    COUNTER_OF(CORE, "hearsay_core_handshakes_refused_total", "", "", "handshakes_refused", 0,
               "Handshakes refused because too many were in progress, or one to the same address."),
    COUNTER_OF(CORE, "hearsay_core_handshake_timeouts_total", "", "", "handshake_timeouts", 0,
               "Handshakes that timed out."),
    COUNTER_OF(CORE, "hearsay_core_id_mismatch_total", "", "", "id_mismatch", 0,
               "Replies with a different node ID than expected at that address."),
    COUNTER_OF(CORE, "hearsay_core_blacklist_full_total", "", "", "blacklist_full", 0,
               "Forgotten nodes that may rejoin early because the blacklist was full."),
    COUNTER_OF(CORE, "hearsay_core_dials_total", "", "", "dials", 0, "Bus connection attempts."),
    COUNTER_OF(CORE, "hearsay_core_dials_failed_total", "", "", "dials_failed", 0,
               "Bus connection attempts that failed."),
    COUNTER_OF(CORE, "hearsay_core_links_reset_total", "", "", "links_reset", 0,
               "Outbound links reconnected because the peer did not answer."),
    COUNTER_OF(CORE, "hearsay_core_links_replaced_total", "", "", "links_replaced", 0,
               "Inbound links replaced by a newer connection."),

    /* Failures, slots and epochs. */
    COUNTER_OF(CORE, "hearsay_core_pfail_total", "", "", "pfail", 0,
               "Nodes this node began to suspect."),
    COUNTER_OF(CORE, "hearsay_core_pfail_refused_total", "", "", "pfail_refused", 0,
               "Nodes suspected because their host refused connections."),
    COUNTER_OF(CORE, "hearsay_core_pongs_overdue_total", "", "", "pongs_overdue", 0,
               "PONGs overdue by one probe interval, and therefore reported to the masters."),
    COUNTER_OF(CORE, "hearsay_core_pfail_cleared_total", "", "", "pfail_cleared", 0,
               "Suspicions that ended with an answer."),
    COUNTER_OF(CORE, "hearsay_core_fail_total", "", "", "fail", 0, "Nodes marked as failed."),
    COUNTER_OF(CORE, "hearsay_core_fail_cleared_total", "", "", "fail_cleared", 0,
               "Failed nodes that are reachable again."),
    COUNTER_OF(CORE, "hearsay_core_reports_added_total", "", "", "reports_added", 0,
               "Failure reports accepted from other masters."),
    COUNTER_OF(CORE, "hearsay_core_reports_refused_total", "", "", "reports_refused", 0,
               "Failure reports not kept: too many suspects at once."),
    COUNTER_OF(CORE, "hearsay_core_claims_unchanged_total", "", "", "claims_unchanged", 0,
               "Slot claims found equal to the last one."),
    COUNTER_OF(CORE, "hearsay_core_claims_walked_total", "", "", "claims_walked", 0,
               "Slot claims compared slot by slot."),
    COUNTER_OF(CORE, "hearsay_core_slots_won_total", "", "", "slots_won", 0,
               "Slots given to another owner, since it claimed them with a larger epoch."),
    COUNTER_OF(CORE, "hearsay_core_epochs_refused_total", "", "", "epochs_refused", 0,
               "Epochs ignored as implausibly large."),
    COUNTER_OF(CORE, "hearsay_core_collisions_total", "", "", "collisions", 0,
               "Config epoch collisions with another master."),
    COUNTER_OF(CORE, "hearsay_core_votes_granted_total", "", "", "votes_granted", 0,
               "Votes given to a replica."),
    COUNTER_OF(CORE, "hearsay_core_votes_refused_total", "", "", "votes_refused", 0,
               "Votes refused to a replica; the log has the reason."),

    /* The network. */
    COUNTER_OF(NET, "hearsay_net_accepted_total", "", "", "accepted", 0,
               "Connections accepted, bus and clients."),
    COUNTER_OF(NET, "hearsay_net_accept_errors_total", "", "", "accept_errors", 0,
               "Failed accept calls, for example for lack of file descriptors."),
    COUNTER_OF(NET, "hearsay_net_dialed_total", "", "", "dialed", 0,
               "Links to other nodes that came up."),
    COUNTER_OF(NET, "hearsay_net_dial_failed_total", "", "", "dial_failed", 0,
               "Links to other nodes that did not come up."),
    COUNTER_OF(NET, "hearsay_net_closed_total", "", "", "closed", 0,
               "Connections closed, for whatever reason."),
    COUNTER_OF(NET, "hearsay_net_frames_total", "", "", "frames", 0,
               "Valid frames passed to the owner thread."),
    COUNTER_OF(NET, "hearsay_net_received_bytes_total", "bytes", "", "bytes_in", 0,
               "Bytes received, bus and clients."),
    COUNTER_OF(NET, "hearsay_net_copied_bytes_total", "bytes", "", "bytes_copied", 0,
               "Bytes copied to reassemble fragmented messages."),
    COUNTER_OF(NET, "hearsay_net_sent_bytes_total", "bytes", "", "bytes_out", 0,
               "Bytes sent, bus and clients."),
    COUNTER_OF(NET, "hearsay_net_parked_total", "", "", "parked", 0,
               "Times reading from a link was suspended by backpressure."),
    COUNTER_OF(NET, "hearsay_net_receive_buffers_empty_total", "", "", "enobufs", 0,
               "Receives that failed because no buffer was free."),
    COUNTER_OF(NET, "hearsay_net_receives_rearmed_total", "", "", "rearmed", 0,
               "Receives started again."),
    COUNTER_OF(NET, "hearsay_net_pairs_awaited_total", "", "", "pairs_awaited", 0,
               "Deprecated and always 0; kept for compatibility."),
    COUNTER_OF(NET, "hearsay_net_links_over_limit_total", "", "", "links_over_limit", 0,
               "Links closed for cluster-link-sendbuf-limit."),
    COUNTER_OF(NET, "hearsay_net_links_stalled_total", "", "", "links_stalled", 0,
               "Links closed because the peer stopped reading."),
    COUNTER_OF(NET, "hearsay_net_links_slow_frame_total", "", "", "links_slow_frame", 0,
               "Links closed since a frame took too long to arrive."),
    COUNTER_OF(NET, "hearsay_net_links_evicted_total", "", "", "links_evicted", 0,
               "Links closed since an unfinished frame held memory that was needed."),
    COUNTER_OF(NET, "hearsay_net_connections_refused_total", "", "", "conns_refused", 0,
               "Connections closed because the connection table was full."),
    COUNTER_OF(NET, "hearsay_net_connections_gone_total", "", "", "conns_gone", 0,
               "Connections reset by the peer before they were set up."),
    COUNTER_OF(NET, "hearsay_net_connections_silent_total", "", "", "conns_silent", 0,
               "Connections evicted because they had never sent a frame."),
    COUNTER_OF(NET, "hearsay_net_per_address_refused_total", "", "kind=\"client\"",
               "clients_per_ip", 0, "Connections closed by the per-address limit."),
    COUNTER_OF(NET, "hearsay_net_per_address_refused_total", "", "kind=\"link\"", "links_per_ip", 0,
               "Connections closed by the per-address limit."),
    COUNTER_OF(NET, "hearsay_net_clients_queued_total", "", "", "clients_queued", 0,
               "Times a client's commands were deferred to the next loop iteration."),
    COUNTER_OF(NET, "hearsay_net_clients_idle_total", "", "", "clients_idle", 0,
               "Clients closed after 'timeout'."),
    COUNTER_OF(NET, "hearsay_net_clients_over_limit_total", "", "", "clients_over", 0,
               "Clients closed by the output buffer limit."),
    COUNTER_OF(NET, "hearsay_net_clients_slow_total", "", "", "clients_slow", 0,
               "Subscribers closed: they left too much unread."),
    COUNTER_OF(NET, "hearsay_net_pubsub_dropped_total", "", "", "pubsub_dropped", 0,
               "Published messages dropped: too many waited for a link, or for clients."),
    COUNTER_OF(NET, "hearsay_net_pubsub_behind_total", "", "", "pubsub_behind", 0,
               "Times a link's pub/sub backlog made publishers wait."),
    COUNTER_OF(NET, "hearsay_net_pubsub_stuck_total", "", "", "pubsub_stuck", 0,
               "Times publishers stopped waiting for a link because its peer was not reading."),
    COUNTER_OF(NET, "hearsay_net_sends_stale_total", "", "", "sends_stale", 0,
               "Sends dropped because the connection was closed."),
    COUNTER_OF(NET, "hearsay_net_submission_queue_full_total", "", "", "sqe_full", 0,
               "Times io_uring's submission queue was full."),
    COUNTER_OF(NET, "hearsay_net_completion_overflow_total", "", "", "cq_overflow", 0,
               "Loop iterations in which io_uring's completion queue overflowed."),
    COUNTER_OF(NET, "hearsay_net_submit_errors_total", "", "", "submit_errors", 0,
               "Times io_uring refused a submission for another reason."),
    COUNTER_OF(NET, "hearsay_net_tls_handshakes_total", "", "", "tls_handshakes", 0,
               "TLS handshakes completed."),
    COUNTER_OF(NET, "hearsay_net_tls_failed_total", "", "", "tls_failed", 0,
               "TLS connections closed: no or a bad certificate, no TLS, damaged bytes."),
    COUNTER_OF(NET, "hearsay_net_tls_slow_total", "", "", "tls_slow", 0,
               "TLS connections closed since the handshake took too long."),
    COUNTER_OF(NET, "hearsay_net_tls_long_total", "", "", "tls_long", 0,
               "TLS connections closed since the handshake had too many bytes."),
    COUNTER_OF(NET, "hearsay_net_tls_evicted_total", "", "", "tls_evicted", 0,
               "TLS handshakes evicted by a new connection."),
    COUNTER_OF(NET, "hearsay_net_tls_refused_total", "", "", "tls_refused", 0,
               "TLS connections closed: too many handshakes, or no memory."),
    COUNTER_OF(NET, "hearsay_net_tls_not_sender_total", "", "", "tls_not_sender", 0,
               "Bus links closed: the certificate names another node than the frame."),
    GAUGE_OF(NET, "hearsay_net_frame_bytes", "bytes", "", "frame_bytes_now", 0,
             "Memory in received frames, here and with the owner."),
    GAUGE_OF(NET, "hearsay_net_unsent_bytes", "bytes", "", "unsent_now", 0,
             "Bytes that wait to be sent on bus links."),
    GAUGE_OF(NET, "hearsay_net_links", "", "", "buses_now", 0, "Bus links open now."),
    GAUGE_OF(NET, "hearsay_net_clients", "", "", "clients_now", 0, "Client connections open now."),
    COUNTER_OF(NET, "hearsay_net_frames_checked_total", "", "verdict=\"ok\"", "wire_ok", 0,
               "Frames by validation result. ok and more are valid; extension and ext_data discard "
               "only the extension; all others reject the frame."),
    COUNTER_OF(NET, "hearsay_net_frames_checked_total", "", "verdict=\"more\"", "wire_more", 0,
               "Frames by validation result. ok and more are valid; extension and ext_data discard "
               "only the extension; all others reject the frame."),
    COUNTER_OF(NET, "hearsay_net_frames_checked_total", "", "verdict=\"signature\"",
               "wire_signature", 0,
               "Frames by validation result. ok and more are valid; extension and ext_data discard "
               "only the extension; all others reject the frame."),
    COUNTER_OF(NET, "hearsay_net_frames_checked_total", "", "verdict=\"short\"", "wire_short", 0,
               "Frames by validation result. ok and more are valid; extension and ext_data discard "
               "only the extension; all others reject the frame."),
    COUNTER_OF(NET, "hearsay_net_frames_checked_total", "", "verdict=\"too_long\"", "wire_too_long",
               0,
               "Frames by validation result. ok and more are valid; extension and ext_data discard "
               "only the extension; all others reject the frame."),
    COUNTER_OF(NET, "hearsay_net_frames_checked_total", "", "verdict=\"version\"", "wire_version",
               0,
               "Frames by validation result. ok and more are valid; extension and ext_data discard "
               "only the extension; all others reject the frame."),
    COUNTER_OF(NET, "hearsay_net_frames_checked_total", "", "verdict=\"light_type\"",
               "wire_light_type", 0,
               "Frames by validation result. ok and more are valid; extension and ext_data discard "
               "only the extension; all others reject the frame."),
    COUNTER_OF(NET, "hearsay_net_frames_checked_total", "", "verdict=\"length\"", "wire_length", 0,
               "Frames by validation result. ok and more are valid; extension and ext_data discard "
               "only the extension; all others reject the frame."),
    COUNTER_OF(NET, "hearsay_net_frames_checked_total", "", "verdict=\"count\"", "wire_count", 0,
               "Frames by validation result. ok and more are valid; extension and ext_data discard "
               "only the extension; all others reject the frame."),
    COUNTER_OF(NET, "hearsay_net_frames_checked_total", "", "verdict=\"extension\"",
               "wire_extension", 0,
               "Frames by validation result. ok and more are valid; extension and ext_data discard "
               "only the extension; all others reject the frame."),
    COUNTER_OF(NET, "hearsay_net_frames_checked_total", "", "verdict=\"ext_data\"", "wire_ext_data",
               0,
               "Frames by validation result. ok and more are valid; extension and ext_data discard "
               "only the extension; all others reject the frame."),
    COUNTER_OF(NET, "hearsay_net_frames_checked_total", "", "verdict=\"payload\"", "wire_payload",
               0,
               "Frames by validation result. ok and more are valid; extension and ext_data discard "
               "only the extension; all others reject the frame."),

    /* The owner thread. */
    COUNTER_OF(OWNER, "hearsay_owner_turns_total", "", "", "batches", 0,
               "Iterations of the owner's event loop."),
    COUNTER_OF(OWNER, "hearsay_owner_steps_total", "", "", "steps", 0,
               "Events handed to the core."),
    GAUGE_OF(OWNER, "hearsay_owner_step_max_seconds", "seconds", "", "step_ns_max", 1e-9,
             "The longest step since the start."),
    GAUGE_OF(OWNER, "hearsay_owner_in_depth_max", "", "", "in_depth_max", 0,
             "The most entries found waiting in a reactor's ring."),
    COUNTER_OF(OWNER, "hearsay_owner_chunk_waits_total", "", "", "chunk_waits", 0,
               "Times events waited for reply memory."),
    COUNTER_OF(OWNER, "hearsay_owner_overflows_total", "", "", "overflows", 0,
               "Links closed because their reactor's queue was full."),
    COUNTER_OF(OWNER, "hearsay_owner_refusals_total", "", "", "refusals", 0,
               "Connections abandoned because their reactor's queue was full."),
    COUNTER_OF(OWNER, "hearsay_owner_bus_denied_total", "", "", "bus_denied", 0,
               "Bus connections from addresses that bus-allow does not name."),
    COUNTER_OF(OWNER, "hearsay_owner_publications_total", "", "", "publications", 0,
               "Snapshots published."),
    GAUGE_OF(OWNER, "hearsay_owner_publish_max_seconds", "seconds", "", "publish_ns_max", 1e-9,
             "The longest time one publication took."),
    COUNTER_OF(OWNER, "hearsay_owner_no_memory_total", "", "", "no_memory", 0,
               "Snapshots or saves postponed for lack of memory."),
    COUNTER_OF(OWNER, "hearsay_owner_boards_busy_total", "", "", "boards_busy", 0,
               "Loop iterations that copied gossip because every cached copy was in use."),
    COUNTER_OF(OWNER, "hearsay_owner_publishes_held_total", "", "", "publishes_held", 0,
               "Messages of clients that had to wait: for memory, a reactor or links."),
    COUNTER_OF(OWNER, "hearsay_owner_publishes_lost_total", "", "", "publishes_lost", 0,
               "Published messages dropped because a reactor's queue was full."),

    /* Clients and the log. */
    FAMILY(COUNTER, "hearsay_http_refused_total", metrics_put_http_refused, "limit",
           "HTTP requests refused at a limit: listeners, connections or headers."),
    FAMILY(COUNTER, "hearsay_error_replies_total", metrics_put_errors, "code",
           "Error replies to clients, by their first word."),
    COUNTER_OF(CLIENTS, "hearsay_admin_renders_total", "", "", "admin_renders", 0,
               "Topology replies rendered. Other requests were served from the cache."),
    GAUGE_OF(CLIENTS, "hearsay_admin_pinned_bytes", "bytes", "", "admin_pinned_bytes", 0,
             "Memory of outdated replies that slow clients have not read yet."),
    COUNTER_OF(CLIENTS, "hearsay_admin_readers_cut_total", "", "", "admin_readers_cut", 0,
               "Clients closed because they kept an outdated reply in memory for too long."),
    COUNTER_OF(OWNER, "hearsay_log_lines_dropped_total", "", "", "notes_dropped", 0,
               "Log lines about nodes dropped by the rate limit."),
    COUNTER_OF(CLIENTS, "hearsay_log_lines_lost_total", "", "", "log_lines_lost", 0,
               "Log lines lost because the log's disk or reader was blocked."),
};

const uint32_t metrics_table_n = sizeof(metrics_table) / sizeof(metrics_table[0]);

bool metrics_row_is_first(uint32_t i)
{
    HS_ASSERT(i < metrics_table_n);
    return i == 0 || strcmp(metrics_table[i].name, metrics_table[i - 1].name) != 0;
}
