/* counters.h - the core's counters. Each name is a metric and an INFO field. */
#ifndef HEARSAY_CORE_COUNTERS_H
#define HEARSAY_CORE_COUNTERS_H

#include <stdint.h>

#define COUNTERS(X) \
    X(steps) \
    X(stale_links)           /* events for links that were already closed */ \
    X(unknown_sender)        /* frames from non-members that were ignored */ \
    X(strangers)             /* distinct non-member senders */ \
    X(strangers_replaced)    /* non-members evicted from the full table */ \
    X(second_addresses_full) /* address changes accepted unverified: table full */ \
    X(unknown_type) \
    X(light_unbound) /* light frames on a link without a node: closed */ \
    X(module_ignored) \
    X(filtered) /* frames dropped by the DEBUG filter */ \
    X(gossip_entries) \
    X(gossip_unchanged) /* entries that the prefilter skipped */ \
    X(digests)          /* digests applied */ \
    X(digests_unread)   /* ignored: different members, or the sender's clock is ahead */ \
    X(judges_late)      /* failure reports delayed by a full ping queue */ \
    X(roles_unasked)    /* role checks skipped because of a full ping queue */ \
    X(retold)           /* FAIL resent to a peer that had missed it */ \
    X(pings_short)      /* messages whose gossip was shortened by the per-tick limit */ \
    X(gossip_skipped)   /* sections with an invalid id */ \
    X(gossip_refused)   /* entries with an unusable address */ \
    X(nodes_added) \
    X(nodes_removed) \
    X(handshakes) \
    X(handshakes_refused) /* too many handshakes, or a duplicate */ \
    X(handshake_timeouts) \
    X(table_full) \
    X(dials) \
    X(dials_failed) \
    X(links_reset)    /* outbound links closed for silence */ \
    X(links_replaced) /* inbound links closed for a newer one */ \
    X(notes_dropped) \
    X(gossip_cut)    /* entries beyond nodes_max in one message */ \
    X(pings_delayed) /* deferred by the per-tick limits */ \
    X(pfail) \
    X(pfail_refused) /* PFAIL caused by refused connections */ \
    X(pongs_overdue) /* overdue PONGs announced to the voters */ \
    X(pfail_cleared) \
    X(fail) \
    X(fail_cleared) \
    X(reports_added) \
    X(reports_refused) /* the report table was full */ \
    X(claims_unchanged) \
    X(claims_walked) \
    X(slots_won) /* slots reassigned by a peer's claim */ \
    X(updates_sent) \
    X(epochs_refused) /* beyond EPOCH_MAX */ \
    X(collisions) \
    X(id_mismatch) \
    X(votes_granted) \
    X(votes_refused) \
    X(mesh_frames_sent) \
    X(mesh_records) \
    X(mesh_records_written) \
    X(mesh_records_refused) \
    X(mesh_summaries) \
    X(mesh_suspicions) \
    X(mesh_probes) \
    X(mesh_neighbours_full) \
    X(mesh_votes_dropped) \
    X(mesh_relays_dropped) \
    X(mesh_outbids_refused) \
    X(tags_asked) \
    X(tags_refused) \
    X(tree_frames_sent) \
    X(tree_grafts) \
    X(tree_repairs) \
    X(tree_shortcuts) \
    X(tree_duplicates) \
    X(tree_peers_full) \
    X(tree_streams_evicted) \
    X(tree_tickets) \
    X(tree_runs_refused) \
    X(tree_lingered) \
    X(blacklist_full) \
    X(resumed) /* stalls of this process */ \
    X(saves) \
    X(saves_sync) \
    X(other_cluster) \
    X(reaped) \
    X(reaped_early) \
    X(contacts_full) \
    X(fleet_unhealthy) \
    X(fleet_holds) \
    X(fleet_overloads) \
    X(changes_delayed) \
    X(definitions_asked) \
    X(definitions_sent) \
    X(fleet_referrals)

enum counter {
#define X(name) COUNT_##name,
    COUNTERS(X)
#undef X
        COUNTERS_N
};

#define COUNT(c, name) ((void)(c)->counters[COUNT_##name]++)

#endif
