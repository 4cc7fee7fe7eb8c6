/* membership.c - whether this node is a member of its own cluster. */
#include "health_int.h"

#include <string.h>

enum { CONNECT_BACK_MS = 5000 }; /* a peer's pause between connection attempts is shorter */
enum {
    TROUBLES_MS = 120000,
    TROUBLES_MEMBERS_MIN = 4, /* with fewer, one silent peer looks like a fault of this host */
};

/* A node that is listed gets connections, in both meshes. Returns a member that has answered for a
 * while although no member connects, or NULL. */
static const struct hs_topo_node *find_unlisting_member(const struct hs_topo *t)
{
    const struct hs_topo_node *found = NULL;
    for (const struct hs_topo_node *n = t->nodes + 1; n < t->nodes + t->nodes_n; n++) {
        if (n->link_from_ms != 0)
            return NULL;
        if (n->link_to_ms != 0 && n->heard_to_ms - n->link_to_ms > CONNECT_BACK_MS)
            found = n;
    }
    return found;
}

/* Only the operator knows whether a fleet is out of reach, or gone. */
static const char *remedy_for_joining(const struct assessment *a, const char *otherwise)
{
    if (a->facts->inbound_remedy != NULL)
        return a->facts->inbound_remedy;
    if (a->topo->standing != HS_OWN_UNJOINED)
        return otherwise;
    return "PUBLISH fails until this node reaches a member: start one, or check 'join', the key "
           "and "
           "the network. If this node is the last of its fleet, run CLUSTER RESET here, and "
           "restart "
           "it without 'join'";
}

static void add_join_error(struct assessment *a, const char *error)
{
    const char *remedy = remedy_for_joining(a, "");
    if (a->topo->was_admitted)
        health_add_cause(a, HS_HEALTH_NOT_JOINED, NULL,
                         "Check the network of this host. The node rejoins by itself",
                         "this member has lost contact with all other members: %s", error);
    else if (a->topo->is_fleet && a->facts->other_port != 0)
        health_add_cause(
            a, HS_HEALTH_NOT_JOINED, NULL, remedy,
            "this node cannot join: %.330s. A seed without a port means port 6379; write "
            "HOST:%u if the seed uses this node's port",
            error, a->facts->other_port);
    else
        health_add_cause(a, HS_HEALTH_NOT_JOINED, NULL, remedy, "this node cannot join: %s", error);
}

static void judge_address(struct assessment *a)
{
    const struct hs_topo *t = a->topo;
    const char *remedy = a->facts->inbound_remedy;
    const char *why = "other members have tried to connect there, and no connection has arrived";
    if (t->address_test == HS_TEST_PENDING)
        return;
    if (t->address_test == HS_TEST_UNHEARD) {
        remedy = "Check the links to the other members, or choose an address with 'bind'";
        why = "no linked member has agreed to test it";
    }
    if (strcmp(t->unproven_ip, t->local_ip) == 0)
        health_add_cause(a, HS_HEALTH_ADDRESS_UNPROVEN, NULL, remedy,
                         "this node announces %s, which is unproven: %s", t->local_ip, why);
    else
        health_add_cause(a, HS_HEALTH_ADDRESS_UNPROVEN, NULL, remedy,
                         "this node stays at %s, because its preferred address %s is unproven: %s",
                         t->local_ip, t->unproven_ip, why);
}

/* A pod can start before its host has a zone label. Zone preference then skips its instances. */
static void judge_zones(struct assessment *a)
{
    const struct hs_topo *t = a->topo;
    const struct hs_topo_node *first = NULL;
    uint32_t with_n = 0, without_n = 0;
    for (const struct hs_topo_node *n = t->nodes; t->is_fleet && n < t->nodes + t->nodes_n; n++) {
        if ((n->flags & HS_NODE_HANDSHAKE) != 0 || hs_topo_member_state(n) != HS_MEMBER_OK)
            continue;
        bool has_zone = n->zone != NULL && n->zone[0] != '\0';
        with_n += has_zone;
        without_n += !has_zone;
        first = first != NULL || has_zone ? first : n;
    }
    if (first != NULL && with_n > without_n)
        health_add(a, HS_HEALTH_ZONE_MISSING, NULL,
                   "%u member%s no zone although most members have one, such as %s", without_n,
                   without_n == 1 ? " has" : "s have",
                   first->nodename[0] != '\0' ? first->nodename : ADDRESS(first));
}

static void judge_clock(struct assessment *a)
{
    const struct hs_topo_clock *odd = &a->topo->odd_clock;
    if (odd->others_n == 0)
        return;
    const struct hs_topo_node *n = &a->topo->nodes[odd->node];
    health_add(
        a, HS_HEALTH_CLOCK_DIFFERS, NULL,
        "the clock of %s%s%s%s is %" PRId64 " s %s that of %u other member%s", n->nodename,
        n->nodename[0] != '\0' ? " at " : "", ADDRESS(n), odd->node == 0 ? " (this node)" : "",
        odd->ahead_s > 0 ? odd->ahead_s : -odd->ahead_s, odd->ahead_s > 0 ? "ahead of" : "behind",
        odd->others_n, odd->others_n == 1 ? "" : "s");
}

static bool is_recent(const struct hs_topo *t, int64_t at_ms)
{
    return at_ms != 0 && t->taken_ms - at_ms < TROUBLES_MS;
}

static void judge_contact(struct assessment *a)
{
    const struct hs_topo *t = a->topo;
    if (is_recent(t, t->pauses_since_ms))
        health_add(
            a, HS_HEALTH_PROCESS_PAUSES, NULL,
            "this process has paused for about the node timeout or longer, twice within %d minutes",
            TROUBLES_MS / 60000);
    if (is_recent(t, t->troubles_since_ms) && t->nodes_n >= TROUBLES_MEMBERS_MIN)
        health_add(a, HS_HEALTH_CONTACT_FLAPS, NULL,
                   "this member has lost contact with its neighbours %d times within %d minutes",
                   HS_TOPO_TROUBLES, TROUBLES_MS / 60000);
    if (a->facts->excluded != NULL)
        health_add(a, HS_HEALTH_MEMBERS_EXCLUDED, NULL,
                   "this node's bus-allow excludes members that are up, such as %s",
                   ADDRESS(a->facts->excluded));
}

/* A member has no link while all its peers restart. */
static bool awaits_peer(const struct hs_topo *t)
{
    HS_EACH_NOTABLE (t, ix)
        if (ix > 0 && t->nodes[ix].is_restarting)
            return !t->is_rejoining;
    return false;
}

void health_judge_own_standing(struct assessment *a)
{
    judge_address(a);
    judge_contact(a);
    if (a->topo->odd_clock.node == 0)
        judge_clock(a);
}

void health_judge_membership(struct assessment *a)
{
    const struct hs_topo *t = a->topo;
    const char *error = a->facts->join_error;
    if (t->is_monitored || a->report->scope == HS_HEALTH_HOST)
        return;
    judge_address(a);
    judge_contact(a);
    if (!health_is_brief(a))
        judge_zones(a);
    judge_clock(a);
    const struct hs_topo_node *unlisting = t->is_fleet ? NULL : find_unlisting_member(t);
    bool is_alone = t->is_fleet ? t->life == HS_LIFE_JOINING && !awaits_peer(t)
                                : hs_topo_known(t) == 1 && !t->ok;
    if (t->is_fleet && t->nodes[0].has_left)
        health_add_cause(a, HS_HEALTH_NOT_JOINED, NULL, "Restart the node to join again",
                         "this node has left its fleet");
    else if (is_alone && error != NULL && error[0] != '\0')
        add_join_error(a, error);
    else if (is_alone && t->is_rejected)
        health_add_cause(
            a, HS_HEALTH_NOT_JOINED, NULL, remedy_for_joining(a, "The log has the reason"),
            "this node cannot join: TLS with its former members fails. They may refuse its "
            "key, its certificate or its TLS settings");
    else if (is_alone && t->was_removed)
        health_add_cause(a, HS_HEALTH_NOT_JOINED, NULL,
                         "The node joins again when any ban has ended",
                         "the fleet has reaped or forgotten this node");
    else if (t->standing == HS_OWN_UNJOINED)
        health_add_cause(a, HS_HEALTH_NOT_JOINED, NULL, remedy_for_joining(a, ""),
                         "this node has reached no other member of its fleet since its start");
    else if (unlisting != NULL && a->facts->guards == NULL)
        health_add_cause(
            a, HS_HEALTH_NOT_JOINED, NULL,
            a->facts->inbound_remedy != NULL
                ? a->facts->inbound_remedy
                : "If this node was forgotten, use CLUSTER MEET. If it is a copy of a running "
                  "node, stop it, and delete its nodes.conf. Otherwise open its bus port",
            "%s answers, but no member connects to this node, so the members do not list or "
            "cannot reach this node",
            ADDRESS(unlisting));
}
