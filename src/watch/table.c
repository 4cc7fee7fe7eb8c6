/* table.c - every event, once: from these rows come the names on the channels,
 * the check of each line's keys, and the table in docs/reference/events.md.
 *
 * Urgent are those that ask for a person, or tell that one need not come.
 */
#include "watch_int.h"

#include <string.h>

#define ABOUT "node name address role " /* what every line about a node begins with */
#define STEPS "replica replica_address guards known_ms agreed_ms told_ms "

static const struct hs_watch_event_row rows[HS_WATCH_EVENT_KINDS] = {
    [HS_WATCH_NODE] = {"+node", ABOUT "master", false, "A node became a member."},
    [HS_WATCH_NODE_GONE] = {"-node", ABOUT "master slots", false,
                            "A node is no member any more: forgotten here or by a peer's word."},
    [HS_WATCH_PFAIL] = {"+pfail", ABOUT "slots silent_ms accusers", true,
                        "This node suspects it: it does not answer."},
    [HS_WATCH_PFAIL_OVER] = {"-pfail", ABOUT "slots after_ms", true, "It answered again."},
    [HS_WATCH_FAIL] =
        {"+fail", ABOUT "slots reports quorum accusers", true,
         "A majority of the masters agree that it is down; the reports are those this node has."},
    [HS_WATCH_FAIL_OVER] = {"-fail", ABOUT "slots after_ms", true, "The verdict was lifted."},
    [HS_WATCH_SWITCH_MASTER] = {"+switch-master",
                                ABOUT "old old_address new new_address slots epoch no_master_ms "
                                      "silent_ms",
                                true,
                                "A replica took its master's place, and so many of its slots. For "
                                "so long they had had no master that answered."},
    [HS_WATCH_ROLE] = {"+role", ABOUT "old new old_master new_master", false,
                       "Master or replica, or the replica of another master."},
    [HS_WATCH_SLOTS] = {"+slots", "old old_name new new_name slots n", false,
                        "Slots changed hands; '-' is nobody."},
    [HS_WATCH_EPOCH] = {"+epoch", ABOUT "old new", false, "A node's config epoch."},
    [HS_WATCH_STATE] = {"+state", "old new slots_ok slots_pfail slots_fail size", true,
                        "The cluster as seen from here: ok or fail."},
    [HS_WATCH_ADDRESS] = {"+address", ABOUT "old new", false, "Where a node is to be found."},
    [HS_WATCH_NAME] = {"+name", ABOUT "old new old_hostname new_hostname", false,
                       "What a node calls itself."},
    [HS_WATCH_LINK] = {"+link", ABOUT "direction", false,
                       "A connection came up: 'to' is ours to the node, 'from' is its own."},
    [HS_WATCH_LINK_OVER] = {"-link", ABOUT "direction after_ms", false, "It is gone."},
    [HS_WATCH_VOTE] = {"+vote", "old new", false, "This node voted, in the new epoch."},
    [HS_WATCH_GUARD_DEAD] = {"+guard-dead", ABOUT "known_ms", true,
                             "This guard knows that a master's process has ended."},
    [HS_WATCH_GUARD_EMPTY] = {"+guard-empty", ABOUT "known_ms", true,
                              "A dead master is back without its data, which a replica still "
                              "has."},
    [HS_WATCH_GUARD_TOLD] = {"+guard-told", ABOUT STEPS "how", true,
                             "Its replica was told to take over: by 'force', or the masters by "
                             "'fail'; with 'observe' it would have been."},
    [HS_WATCH_GUARD_REPLACED] = {"+guard-replaced", ABOUT STEPS "after_ms", true,
                                 "The replica has won; times are since the first sign."},
    [HS_WATCH_GUARD_LOST] = {"+guard-lost", ABOUT STEPS "after_ms", true,
                             "It has not won within two seconds: the servers go on by themselves."},
    [HS_WATCH_GUARD_HELD] = {"+guard-held", ABOUT "reason after_ms", true,
                             "Nothing is done about a master that seems dead, and why."},
    [HS_WATCH_GUARD_BACK] = {"+guard-back", ABOUT "after_ms", true,
                             "A dead master was back before anything was done."},
    [HS_WATCH_GUARD_PAUSE] = {"+guard-pause", "left_s reason", true,
                              "An operator paused all guards."},
    [HS_WATCH_GUARD_PAUSE_OVER] = {"-guard-pause", "left_s", true, "They act again."},
    [HS_WATCH_GUARD_SWITCHOVER] =
        {"+guard-switchover", ABOUT "replica replica_address result after_ms", false,
         "An operator told a master to hand over: 'ok' if its replica took over, or why not."},
    [HS_WATCH_MONITOR_LOST] = {"+monitor-lost", "servers silent_ms reason", true,
                               "No server of the monitored cluster answers, so the view is stale."},
    [HS_WATCH_MONITOR_LOST_OVER] = {"-monitor-lost", "address lasted_ms", true,
                                    "A server of the monitored cluster answers again."},
    [HS_WATCH_MONITOR_FOREIGN] =
        {"+monitor-foreign", "address node expected", true,
         "A server of another cluster answers at this address. Its view is ignored."},
    [HS_WATCH_MONITOR_FOREIGN_OVER] = {"-monitor-foreign", "address lasted_ms", true,
                                       "The address no longer answers for another cluster."},
    [HS_WATCH_MONITOR_RECREATED] =
        {"+monitor-recreated", "address old_nodes new_nodes", true,
         "The cluster was recreated with new node IDs. The new cluster is monitored from now on."},
    [HS_WATCH_JOIN_REFUSED] =
        {"+join-refused", "address node other_address other reason", true,
         "A `join` address was not used, because it belongs to a different cluster."},
    [HS_WATCH_LOST] = {"+lost", "n", true,
                       "So many events were not told to this listener, who was too slow."},
    [HS_WATCH_SPLIT] = {"+split", ABOUT "other other_name slot epoch", true,
                        "It claims a slot that another has, with the same epoch: their keys are "
                        "written in two places."},
    [HS_WATCH_SPLIT_OVER] = {"-split", ABOUT "other other_name slot epoch lasted_ms", true,
                             "No longer."},
    [HS_WATCH_EQUAL_EPOCHS] = {"+equal-epochs", ABOUT "other other_name epoch", true,
                               "Masters have the same config epoch, and do not settle it."},
    [HS_WATCH_EQUAL_EPOCHS_OVER] = {"-equal-epochs", ABOUT "other other_name epoch lasted_ms", true,
                                    "No longer."},
    [HS_WATCH_SUB_REPLICA] = {"+sub-replica", ABOUT "master above", true,
                              "A replica follows a replica, and stays so."},
    [HS_WATCH_SUB_REPLICA_OVER] = {"-sub-replica", ABOUT "master above lasted_ms", true,
                                   "No longer."},
    [HS_WATCH_FOREIGN] = {"+foreign", "sender ip frames", true,
                          "Somebody who is no member keeps talking to this node: CLUSTER MEET it, "
                          "or FORGET this node there."},
    [HS_WATCH_FOREIGN_OVER] = {"-foreign", "sender ip frames lasted_ms", true,
                               "It is silent, or a member now."},
    [HS_WATCH_TWIN] = {"+twin", ABOUT "other other_name why other_address", true,
                       "Two nodes at one address, or one id in two places."},
    [HS_WATCH_TWIN_OVER] = {"-twin", ABOUT "other other_name why other_address lasted_ms", true,
                            "No longer."},
    [HS_WATCH_ONE_WAY] = {"+one-way", ABOUT "direction silent_ms", true,
                          "Heard in one direction only: 'to' fails if this node does not reach it, "
                          "'from' if it does not reach this node: it has no connection to it."},
    [HS_WATCH_ONE_WAY_OVER] = {"-one-way", ABOUT "direction silent_ms lasted_ms", true,
                               "Heard in both again, or in none."},
    [HS_WATCH_TLS_REFUSED] =
        {"+tls-refused", ABOUT "direction reason", true,
         "TLS with it fails again and again: 'to' when we dial it, 'from' when "
         "it dials us."},
    [HS_WATCH_TLS_REFUSED_OVER] = {"-tls-refused", ABOUT "direction reason lasted_ms", true,
                                   "It has not failed for a while."},
    [HS_WATCH_FOLLOWER] =
        {"+follower", "node name address role", true,
         "A replica follows this node, which keeps no data: it waits for data that "
         "never comes. Give it another master: CLUSTER REPLICATE."},
    [HS_WATCH_FOLLOWER_OVER] = {"-follower", ABOUT "lasted_ms", true,
                                "It follows another master, or none."},
    [HS_WATCH_DISK] = {"+disk", "error failures", true,
                       "nodes.conf cannot be saved: votes and epochs wait for it."},
    [HS_WATCH_DISK_OVER] = {"-disk", "error failures lasted_ms", true, "It was saved again."},
    [HS_WATCH_CERTIFICATE_ENDS] = {"+certificate-ends", "ends_in_s", true,
                                   "A certificate of this node ends within a week."},
    [HS_WATCH_CERTIFICATE_ENDS_OVER] = {"-certificate-ends", "ends_in_s lasted_ms", true,
                                        "Another is in force, or it has expired."},
    [HS_WATCH_CERTIFICATE_EXPIRED] = {"+certificate-expired", "ends_in_s", true,
                                      "A certificate of this node has expired: peers and clients "
                                      "that check it will not connect any more."},
    [HS_WATCH_CERTIFICATE_EXPIRED_OVER] = {"-certificate-expired", "ends_in_s lasted_ms", true,
                                           "Another is in force."},
};

const struct hs_watch_event_row *hs_watch_event_row(enum hs_watch_event_kind kind)
{
    HS_ASSERT(kind < HS_WATCH_EVENT_KINDS);
    return &rows[kind];
}

bool watch_has_field(enum hs_watch_event_kind kind, const char *key)
{
    size_t n = strlen(key);
    for (const char *p = rows[kind].fields; *p != '\0';) {
        size_t len = strcspn(p, " ");
        if (len == n && memcmp(p, key, n) == 0)
            return true;
        p += len + (p[len] == ' ');
    }
    return false;
}
