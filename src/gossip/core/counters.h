/* counters.h - what is counted; each name is a metric and a field of INFO.
 */
#ifndef HEARSAY_CORE_COUNTERS_H
#define HEARSAY_CORE_COUNTERS_H

#include <stdint.h>

#define COUNTERS(X) \
    X(steps) \
    X(stale_links)           /* events of connections we have let go */ \
    X(unknown_sender)        /* frames ignored for that reason */ \
    X(strangers)             /* senders that are no members, noticed */ \
    X(strangers_replaced)    /* forgotten again for want of room */ \
    X(second_addresses_full) /* nodes taken for moved, since there was no room to wait */ \
    X(unknown_type) \
    X(light_unbound) /* light frames on a link without a node: closed */ \
    X(module_ignored) \
    X(filtered) /* dropped because DEBUG said so */ \
    X(gossip_entries) \
    X(gossip_unchanged) /* of them, settled by the parsing stage */ \
    X(digests)          /* read */ \
    X(digests_unread)   /* of other members than ours, or from a clock ahead */ \
    X(judges_late)      /* PFAIL nodes whose reports found no place in the ping queue */ \
    X(roles_unasked)    /* the same for nodes that changed their role on both links */ \
    X(retold)           /* messages that showed a FAIL missed, and were answered with it */ \
    X(pings_short)      /* with little gossip, since many in that tick had all of it */ \
    X(gossip_skipped)   /* sections with an invalid id */ \
    X(gossip_refused)   /* entries with an unusable address */ \
    X(nodes_added) \
    X(nodes_removed) \
    X(handshakes) \
    X(handshakes_refused) /* too many at once, or one under way */ \
    X(handshake_timeouts) \
    X(table_full) \
    X(dials) \
    X(dials_failed) \
    X(links_reset)    /* outbound links closed for silence */ \
    X(links_replaced) /* inbound links closed for a newer one */ \
    X(notes_dropped) \
    X(gossip_cut)    /* entries beyond nodes_max in one message */ \
    X(pings_delayed) /* put off to a later tick by the bounds */ \
    X(pfail) \
    X(pfail_refused) /* of them, since their hosts refused connections */ \
    X(pongs_overdue) /* that voters were told of */ \
    X(pfail_cleared) \
    X(fail) \
    X(fail_cleared) \
    X(reports_added) \
    X(reports_refused) /* no row left */ \
    X(claims_unchanged) \
    X(claims_walked) \
    X(slots_won) /* bound to a claimer */ \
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
    X(tree_duplicates) \
    X(tree_peers_full) \
    X(tree_streams_evicted) \
    X(tree_tickets) \
    X(tree_runs_refused) \
    X(blacklist_full) \
    X(resumed) /* times we had not been running for a while */ \
    X(saves) \
    X(saves_sync) \
    X(other_cluster) \
    X(reaped) \
    X(reaped_early) \
    X(contacts_full)

enum counter {
#define X(name) COUNT_##name,
    COUNTERS(X)
#undef X
        COUNTERS_N
};

/* COUNT(c, pfail) */
#define COUNT(c, name) ((void)(c)->counters[COUNT_##name]++)

#endif
