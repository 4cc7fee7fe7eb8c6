/* rows_core.c - metrics of the protocol and its disk. */
#include "rows.h"

static const struct hs_histogram *pong_time(const struct hs_published *v)
{
    return &v->core_histograms[HS_CORE_PONG_MS];
}

static const struct hs_histogram *agree_time(const struct hs_published *v)
{
    return &v->core_histograms[HS_CORE_AGREE_MS];
}

static const struct hs_histogram *change_age(const struct hs_published *v)
{
    return &v->core_histograms[HS_CORE_CHANGE_AGE_MS];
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

static void put_throttled(struct hs_buffer *t, const struct metrics_row *row,
                          const struct metrics_now *now)
{
    hs_buffer_printf(t, "%s %d\n", row->name, now->cluster->topo->nodes[0].is_throttled);
}

static void put_load_state(struct hs_buffer *t, const struct metrics_row *row,
                           const struct metrics_now *now)
{
    for (enum hs_load_state state = 0; state < HS_LOAD_STATES; state++)
        hs_buffer_printf(t, "%s{state=\"%s\"} %d\n", row->name, hs_load_state_name(state),
                         state == now->view->load_state);
}

static const struct metrics_row rows[] = {
    /* Time. */
    FAMILY(GAUGE, "hearsay_load_state", put_load_state, "state",
           "1 for the state that this node's waits for CPU time cause: normal, contended, slow or "
           "stalled."),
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

    /* Fleets. */
    DISTRIBUTION("hearsay_fleet_change_age_seconds", "seconds", change_age, 3, 15, 1e-3, "core",
                 "Age of a listed member's change when it arrives. Includes the difference between "
                 "the two hosts' clocks."),
    FAMILY(GAUGE, "hearsay_fleet_throttled", put_throttled, "",
           "1 while this member's changes wait for fleet-change-rate."),
    COUNTER_OF(CORE, "hearsay_core_fleet_changes_delayed_total", "", "", "changes_delayed", 0,
               "Changes of this member's tags and instances that exceeded fleet-change-rate."),
    COUNTER_OF(CORE, "hearsay_core_other_cluster_total", "", "", "other_cluster", 0,
               "Heartbeats that were refused for their cluster name."),
    COUNTER_OF(CORE, "hearsay_core_reaped_total", "", "", "reaped", 0,
               "Fleet members that this node has reaped."),
    COUNTER_OF(CORE, "hearsay_core_reaped_early_total", "", "", "reaped_early", 0,
               "Fleet members that were reaped early, because the table was full."),
    COUNTER_OF(
        CORE, "hearsay_core_fleet_unhealthy_total", "", "", "fleet_unhealthy", 0,
        "Times that this fleet member missed so many replies that it stopped accusing others."),
    COUNTER_OF(CORE, "hearsay_core_fleet_holds_total", "", "", "fleet_holds", 0,
               "Times that this fleet member held itself down after repeated failures."),
    COUNTER_OF(CORE, "hearsay_core_fleet_overloads_total", "", "", "fleet_overloads", 0,
               "Times that waits for CPU time made this fleet member extend its timeouts by a "
               "heartbeat period or more."),
    COUNTER_OF(CORE, "hearsay_core_fleet_referrals_total", "", "", "fleet_referrals", 0,
               "Joining nodes that this busy fleet member referred to other members."),
    COUNTER_OF(CORE, "hearsay_core_contacts_full_total", "", "", "contacts_full", 0,
               "Addresses of former members that gave way to newer ones."),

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
               "Gossip entries examined."),
    COUNTER_OF(CORE, "hearsay_core_gossip_unchanged_total", "", "", "gossip_unchanged", 0,
               "Examined gossip entries that the owner thread did not have to read, because a "
               "reactor found nothing new in them."),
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
    COUNTER_OF(CORE, "hearsay_core_tags_asked_total", "", "", "tags_asked", 0,
               "Requests for the tags of a directly connected member."),
    COUNTER_OF(CORE, "hearsay_core_tags_refused_total", "", "", "tags_refused", 0,
               "Malformed sets of tags received from other members."),
    COUNTER_OF(CORE, "hearsay_core_definitions_asked_total", "", "", "definitions_asked", 0,
               "Requests for the definitions of another member's service instances."),
    COUNTER_OF(CORE, "hearsay_core_definitions_sent_total", "", "", "definitions_sent", 0,
               "Replies with the definitions of a member's service instances."),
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
    COUNTER_OF(CORE, "hearsay_core_mesh_frames_sent_total", "", "", "mesh_frames_sent", 0,
               "Frames of the sparse mesh sent: heartbeats and batches of news."),
    COUNTER_OF(CORE, "hearsay_core_mesh_records_total", "", "", "mesh_records", 0,
               "Newer records of other members received."),
    COUNTER_OF(CORE, "hearsay_core_mesh_records_written_total", "", "", "mesh_records_written", 0,
               "Records that this node wrote about itself, including refutations."),
    COUNTER_OF(CORE, "hearsay_core_mesh_records_refused_total", "", "", "mesh_records_refused", 0,
               "Records dropped because the memory for records was full."),
    COUNTER_OF(CORE, "hearsay_core_mesh_summaries_total", "", "", "mesh_summaries", 0,
               "Summaries sent to a neighbour in order to fetch missing entries."),
    COUNTER_OF(CORE, "hearsay_core_mesh_suspicions_total", "", "", "mesh_suspicions", 0,
               "Members that this node marked suspect after a missed reply."),
    COUNTER_OF(CORE, "hearsay_core_mesh_probes_total", "", "", "mesh_probes", 0,
               "Suspect members that this node probed as a voter."),
    COUNTER_OF(CORE, "hearsay_core_mesh_neighbours_full_total", "", "", "mesh_neighbours_full", 0,
               "Neighbour links refused because this node had 1,024 neighbours."),
    COUNTER_OF(CORE, "hearsay_core_mesh_votes_dropped_total", "", "", "mesh_votes_dropped", 0,
               "Sets of relayed votes dropped because their candidate is unknown."),
    COUNTER_OF(CORE, "hearsay_core_mesh_relays_dropped_total", "", "", "mesh_relays_dropped", 0,
               "Published messages that this node lost because no neighbour still held them."),
    COUNTER_OF(CORE, "hearsay_core_mesh_outbids_refused_total", "", "", "mesh_outbids_refused", 0,
               "Times that this node could not raise its epoch to keep an imported slot."),
    COUNTER_OF(CORE, "hearsay_core_tree_frames_sent_total", "", "", "tree_frames_sent", 0,
               "Frames with announcements or acknowledgements of the broadcast trees."),
    COUNTER_OF(CORE, "hearsay_core_tree_grafts_total", "", "", "tree_grafts", 0,
               "Times that this node asked a neighbour to be its parent in a broadcast tree."),
    COUNTER_OF(CORE, "hearsay_core_tree_repairs_total", "", "", "tree_repairs", 0,
               "Times that an announced message was overdue and had to be requested again."),
    COUNTER_OF(CORE, "hearsay_core_tree_shortcuts_total", "", "", "tree_shortcuts", 0,
               "Times that this node changed its parent for a shorter path."),
    COUNTER_OF(CORE, "hearsay_core_tree_duplicates_total", "", "", "tree_duplicates", 0,
               "Relayed messages that arrived a second time and were discarded."),
    COUNTER_OF(CORE, "hearsay_core_tree_peers_full_total", "", "", "tree_peers_full", 0,
               "Neighbours that had to wait because 16 others took part in the broadcast trees."),
    COUNTER_OF(CORE, "hearsay_core_tree_tickets_total", "", "", "tree_tickets", 0,
               "Times that this node queued for a large publishing window."),
    COUNTER_OF(
        CORE, "hearsay_core_tree_runs_refused_total", "", "", "tree_runs_refused", 0,
        "Batches of messages that had to be fetched again because delivery queues were full."),
    COUNTER_OF(CORE, "hearsay_core_tree_lingered_total", "", "", "tree_lingered", 0,
               "Published messages that waited to share a frame (broadcast-linger)."),
    COUNTER_OF(CORE, "hearsay_core_tree_streams_evicted_total", "", "", "tree_streams_evicted", 0,
               "Idle publishers that were forgotten because the table of streams was full."),
};

const struct metrics_rows metrics_rows_core = ROWS(rows);
