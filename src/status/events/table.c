/* table.c - every event; those of conditions come from problems.def. These rows give the names on
 * the channels, the check of each line's keys, and the table in docs/reference/events.md.
 *
 * An event is urgent if it needs an operator, or says that a problem is over.
 */
#include "events_int.h"

#include <string.h>

#define ABOUT "node name address role " /* what every line about a node begins with */
#define STEPS "replica replica_address guards known_ms agreed_ms told_ms "

static const struct hs_events_row rows[HS_EVENTS_KINDS] = {
    [HS_EVENTS_NODE] = {"+node", ABOUT "master", false, "A node joined the cluster."},
    [HS_EVENTS_NODE_GONE] = {"-node", ABOUT "master slots", false,
                             "A node was removed from the cluster."},
    [HS_EVENTS_PFAIL] =
        {"+pfail", ABOUT "slots silent_ms accusers", true,
         "A node is suspected to have failed (PFAIL), because it does not answer pings."},
    [HS_EVENTS_PFAIL_OVER] =
        {"-pfail", ABOUT "slots after_ms", true,
         "A suspected node answers again, or a member from `nodes.conf` is first heard."},
    [HS_EVENTS_FAIL] =
        {"+fail", ABOUT "slots reports quorum accusers reports_seen", true,
         "A majority of the masters, or enough members of a cluster without slots, "
         "agree that a node has failed (FAIL). The verdict rests on at least `reports` reports, of "
         "which `reports_seen` from other nodes have reached this node."},
    [HS_EVENTS_FAIL_OVER] = {"-fail", ABOUT "slots after_ms", true,
                             "A node's FAIL flag was cleared."},
    [HS_EVENTS_LEFT] = {"+left", ABOUT "was", true,
                        "A member has left its fleet. `was` is its previous state."},
    [HS_EVENTS_LEFT_OVER] = {"-left", ABOUT "slots after_ms", true,
                             "A member that had left has joined again."},
    [HS_EVENTS_UNSTABLE] =
        {"+unstable", ABOUT "left_s", true,
         "A fleet member keeps failing, and is held down as unstable. `left_s` is the "
         "earliest end of the hold."},
    [HS_EVENTS_UNSTABLE_OVER] = {"-unstable", ABOUT "state", true,
                                 "A member is no longer unstable. `state` is its new state."},
    [HS_EVENTS_SWITCH_MASTER] = {"+switch-master",
                                 ABOUT "old old_address new new_address slots epoch no_master_ms "
                                       "silent_ms",
                                 true, "A replica was promoted and took over its master's slots."},
    [HS_EVENTS_ROLE] =
        {"+role", ABOUT "old new old_master new_master", false,
         "A node changed between master and replica, or replicates another master. Also: "
         "ROLE on this replica names its restarted master again."},
    [HS_EVENTS_SLOTS] = {"+slots", "old old_name new new_name slots n", false,
                         "Slots changed owner; '-' means unassigned."},
    [HS_EVENTS_EPOCH] = {"+epoch", ABOUT "old new", false, "A node's config epoch changed."},
    [HS_EVENTS_STATE] = {"+state", "old new slots_ok slots_pfail slots_fail size", true,
                         "The cluster state changed between ok and fail."},
    [HS_EVENTS_CUT_OFF] = {"+cut-off", "node", false,
                           "This fleet member cannot hear half or more of its fleet, so messages "
                           "may be late or lost."},
    [HS_EVENTS_CUT_OFF_OVER] = {"-cut-off", "node", false,
                                "This fleet member is no longer cut off."},
    [HS_EVENTS_ADDRESS] = {"+address", ABOUT "old new", false, "A node's address changed."},
    [HS_EVENTS_NAME] = {"+name", ABOUT "old new old_hostname new_hostname", false,
                        "A node's announced name or host name changed."},
    [HS_EVENTS_TAGS] = {"+tags", ABOUT "tag.KEY", false,
                        "A node's tags changed or became known. The event lists all its tags."},
    [HS_EVENTS_SERVICE] = {"+service", ABOUT "service port state error instance instance_address",
                           false,
                           "A service instance became known, or its state or error changed. The "
                           "states are passing, failing, drained and down."},
    [HS_EVENTS_SERVICE_GONE] =
        {"-service", ABOUT "service port instance instance_address", false,
         "A service instance was removed or has a new address or port, or its member has left."},
    [HS_EVENTS_LINK] = {"+link", ABOUT "direction", false,
                        "A bus link came up: 'to' is outbound and 'from' is inbound."},
    [HS_EVENTS_LINK_OVER] = {"-link", ABOUT "direction after_ms", false, "A bus link was closed."},
    [HS_EVENTS_VOTE] = {"+vote", "old new", false, "This node voted in a failover election."},
    [HS_EVENTS_GUARD_DEAD] = {"+guard-dead", ABOUT "known_ms evidence", true,
                              "A master is gone. 'evidence' is crash or agent if its process has "
                              "exited, and silence if it is only unreachable."},
    [HS_EVENTS_GUARD_EMPTY] =
        {"+guard-empty", ABOUT "known_ms", true,
         "A crashed master has restarted, and may lack data that a replica has."},
    [HS_EVENTS_GUARD_TOLD] =
        {"+guard-told", ABOUT STEPS "how", true,
         "This guard ordered a failover. 'how' is force (CLUSTER FAILOVER FORCE), fail (a FAIL "
         "message to the masters) or observe (nothing was sent)."},
    [HS_EVENTS_GUARD_REPLACED] =
        {"+guard-replaced", ABOUT STEPS "after_ms", true,
         "The replica was promoted. Times count from the first sign of the crash."},
    [HS_EVENTS_GUARD_LOST] =
        {"+guard-lost", ABOUT STEPS "after_ms", true,
         "The replica did not win its election in time. The failover is left to the servers."},
    [HS_EVENTS_GUARD_HELD] = {"+guard-held",
                              ABOUT "reason after_ms proof outcome replica replica_address", true,
                              "This guard does not fail over a master that appears to have "
                              "crashed; 'reason' says why, 'proof' names the missing proof, and "
                              "'outcome' is wait or leave. 'replica' is the copy with the latest "
                              "data if a rescue waits for it, or else '-'."},
    [HS_EVENTS_GUARD_STRANDED] =
        {"+guard-stranded", ABOUT "replica replica_address", true,
         "A master is down, and neither guards nor servers will promote the replica that has its "
         "data. CLUSTER FAILOVER FORCE on that replica ends the outage."},
    [HS_EVENTS_GUARD_BACK] = {"+guard-back", ABOUT "after_ms", true,
                              "A crashed master came back before a failover was ordered."},
    [HS_EVENTS_GUARD_PAUSE] = {"+guard-pause", "left_s reason", true,
                               "An operator paused all guards."},
    [HS_EVENTS_GUARD_PAUSE_OVER] = {"-guard-pause", "left_s", true, "The pause ended."},
    [HS_EVENTS_GUARD_SWITCHOVER] =
        {"+guard-switchover", ABOUT "replica replica_address result after_ms", false,
         "A switchover that an operator requested has finished. 'result' "
         "is ok, or the reason for its failure."},
    [HS_EVENTS_GUARD_LEASED] = {"+guard-leased", ABOUT "lease_ms", false,
                                "A lease now protects this master against the loss of its host."},
    [HS_EVENTS_GUARD_LEASED_OVER] = {"-guard-leased", ABOUT "reason", true,
                                     "The master no longer has a lease; 'reason' says why."},
    [HS_EVENTS_GUARD_REVOKED] = {"+guard-revoked", ABOUT "known_ms", true,
                                 "The lease of an unreachable master was revoked, so its clients "
                                 "are locked out and it can be replaced."},
    [HS_EVENTS_AGENT_EXIT] = {"+agent-exit", "port node", true,
                              "The process of a server on this agent's host has exited."},
    [HS_EVENTS_AGENT_FENCED] =
        {"+agent-fenced", "port node", true,
         "The lease of a local master has expired, so the kernel rejects its clients."},
    [HS_EVENTS_AGENT_FENCED_OVER] = {"-agent-fenced", "port node", true,
                                     "The server accepts clients again."},
    [HS_EVENTS_AGENT_RULES_LOST] =
        {"+agent-rules-lost", "table", true,
         "Another program changed or removed the agent's nftables table."},
    [HS_EVENTS_AGENT_RULES_LOST_OVER] = {"-agent-rules-lost", "table", true,
                                         "The agent has restored its nftables table."},
    [HS_EVENTS_MONITOR_LOST] =
        {"+monitor-lost", "servers silent_ms reason", true,
         "No server of the monitored cluster answers, so the view is stale."},
    [HS_EVENTS_MONITOR_LOST_OVER] = {"-monitor-lost", "address lasted_ms", true,
                                     "A server of the monitored cluster answers again."},
    [HS_EVENTS_MONITOR_FOREIGN] =
        {"+monitor-foreign", "address node expected", true,
         "A server of another cluster answers at this address. Its view is ignored."},
    [HS_EVENTS_MONITOR_FOREIGN_OVER] = {"-monitor-foreign", "address lasted_ms", true,
                                        "The address no longer answers for another cluster."},
    [HS_EVENTS_MONITOR_RECREATED] =
        {"+monitor-recreated", "address old_nodes new_nodes", true,
         "The cluster was recreated with new node IDs. The new cluster is monitored from now on."},
    [HS_EVENTS_JOIN_REFUSED] =
        {"+join-refused", "address node other_address other reason", true,
         "A `join` address was not used, because it belongs to a different cluster."},
    [HS_EVENTS_PROBLEM] =
        {"+problem", "code severity", false,
         "A problem of this node's own process or host has lasted for two reviews, which are 10 s "
         "apart. A problem with an event of its own name has only that event."},
    [HS_EVENTS_PROBLEM_OVER] = {"-problem", "code severity lasted_ms", false,
                                "The problem has been absent in four reviews."},
    [HS_EVENTS_MISSED] = {"+missed", "node n", true,
                          "This node's subscribers will never get n messages that were published "
                          "on 'node'; '-' means that the publisher is unknown. n is 0 if they "
                          "may have missed any number of messages, or none."},
    [HS_EVENTS_LOST] = {"+lost", "n", true, "This listener was too slow and missed n events."},
#define CONDITION(problem, event, counter, keys, traits, begin, end, evidence) \
    [HS_EVENTS_##problem] = {"+" event, keys, ((traits)&HS_TRAIT_URGENT) != 0, begin}, \
    [HS_EVENTS_##problem## \
        _OVER] = {"-" event, keys " lasted_ms", ((traits)&HS_TRAIT_URGENT) != 0, end},
#include "hearsay/problems.def"
};

const struct hs_events_row *hs_events_row(enum hs_events_kind kind)
{
    HS_ASSERT(kind < HS_EVENTS_KINDS);
    return &rows[kind];
}

bool events_has_field(enum hs_events_kind kind, const char *key)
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
