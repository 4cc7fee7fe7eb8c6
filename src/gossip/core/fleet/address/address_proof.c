/* address_proof.c - a member moves only to an address at which another member has reached it.
 *
 * An outbound connection proves nothing, because NAT may hide its source. The node therefore
 * invites its neighbours to connect to the addresses in question: the daemon's proposal, and the
 * node's own address if no member has connected there and the host has a second choice. If only a
 * second choice can be reached, the node takes it. A host with one address has nothing to test.
 *
 * - A member leaves a working address only for a proven address that has been preferred for 10 s.
 * - A member without a working address takes the preferred address within 5 s, but never loopback.
 *   Until that address is proven, the member also offers second choices: the source of a working
 *   link, and the oldest stable address in each of the host's 8 oldest networks.
 * - No proof is needed either if the address is configured, or if all members share the host.
 */
#include "fleet/fleet_calls.h"

#include "hearsay/core_diagnosis.h"

enum { PAUSE_TIMEOUTS_MAX = 10 }; /* between two requests, so an opened firewall is soon noticed */

/* The source of a working link, and then the daemon's candidates. "" for a gap in that list. */
static const char *second_choice(const struct own_address *a, uint32_t ix)
{
    const char *ip = ix == 0 ? a->test.link_ip : a->candidates[ix - 1];

    return strcmp(ip, a->ip) != 0 && (ix == 0 || strcmp(ip, a->test.link_ip) != 0) ? ip : "";
}

/* The index of the first second choice from `from` on, in a circle. HS_NIL if there is none. */
static uint32_t next_second_choice(const struct own_address *a, uint32_t from)
{
    for (uint32_t k = 0; k <= a->candidates_n; k++) {
        uint32_t ix = (from + k) % (a->candidates_n + 1);
        if (second_choice(a, ix)[0] != '\0')
            return ix;
    }
    return HS_NIL;
}

static bool is_second_choice(const struct own_address *a, const char *ip)
{
    for (uint32_t i = 0; i <= a->candidates_n; i++)
        if (strcmp(ip, second_choice(a, i)) == 0)
            return true;
    return false;
}

static bool is_in_doubt(const struct own_address *a)
{
    return a->standing != ADDRESS_SETTLED && !a->is_announced && a->test.has_witness &&
           next_second_choice(a, 0) != HS_NIL;
}

const char *fleet_unproven_address(const struct hs_core *c)
{
    const struct own_address *a = &c->fleet.address;

    return is_in_doubt(a) ? a->ip : a->test.proposed_ip;
}

static bool may_fall_back(const struct own_address *a)
{
    return is_in_doubt(a) && a->test.outcome == HS_TEST_UNREACHED;
}

static void reached_at(struct hs_core *c, const char *local)
{
    struct own_address *a = &c->fleet.address;

    if (strcmp(local, a->test.proposed_ip) == 0) {
        fleet_set_address(c, local, a->test.proposed_source, ADDRESS_SETTLED);
    } else if (may_fall_back(a) && is_second_choice(a, local)) {
        bool is_routed = strcmp(local, a->test.link_ip) == 0;
        fleet_set_address(c, local, is_routed ? HS_ADDRESS_ROUTED : HS_ADDRESS_LINKED,
                          ADDRESS_SETTLED);
    } else if (a->standing != ADDRESS_SETTLED && strcmp(local, a->ip) == 0) {
        a->standing = ADDRESS_SETTLED;
        core_changed(c);
    }
}

/* A member has announced that address, even if the member now announces a guess of its own. */
static bool is_contacts_ip(const struct hs_core *c, const char *ip)
{
    for (uint32_t i = 0; i < c->contacts.n; i++)
        if (strcmp(c->contacts.v[i].ip, ip) == 0)
            return true;
    return false;
}

/* The route towards a seed may lead nowhere. The first link to a member's own address therefore
 * corrects the guess at once: a guess is no address that works. */
static void dialled_from(struct hs_core *c, const char *local, bool is_members_address)
{
    struct own_address *a = &c->fleet.address;

    if (a->standing == ADDRESS_SETTLED)
        return;
    if (a->standing == ADDRESS_GUESSED && is_members_address) {
        a->standing = ADDRESS_ASSUMED;
        if (strcmp(local, a->ip) != 0 && strcmp(local, a->routed_ip) != 0)
            fleet_set_address(c, local, HS_ADDRESS_ROUTED, ADDRESS_ASSUMED);
    }
    if (strcmp(local, a->ip) != 0)
        memcpy(a->test.link_ip, local, HS_IP_LEN);
}

/* Call for each frame of a member. A member on this host reaches all of the host's addresses. */
void fleet_prove_address(struct hs_core *c, const struct link *link, const char *peer_announces)
{
    struct own_address *a = &c->fleet.address;
    const char *local = c->local_ips[link->local];

    if ((a->standing == ADDRESS_SETTLED && a->test.proposed_ip[0] == '\0') ||
        a->source == HS_ADDRESS_NONE || !fleet_may_announce(local) ||
        hs_wire_ip_is_loopback(local) || strcmp(local, link->peer_ip) == 0)
        return;
    a->test.has_witness |= c->own.life == HS_LIFE_MEMBER;
    if (link->outbound)
        dialled_from(c, local,
                     strcmp(link->peer_ip, peer_announces) == 0 ||
                         is_contacts_ip(c, link->peer_ip));
    else
        reached_at(c, local);
}

/* Connects to the addresses in a member's PING, if the PING requests that. `ix` may be NIL16.
 * Returns whether any attempt has started. */
bool fleet_test_addresses(struct hs_core *c, uint16_t ix, const struct hs_view *v)
{
    if ((v->frame[HS_OFF_FLEET] & HS_FLEET_TEST) == 0 || ix == NIL16 || core_is_departing(c))
        return false;
    struct address address = core_known_address(c, ix);
    struct hs_seed target = {.port = address.port, .cport = address.cport};
    bool has_started = false;

    for (uint32_t i = 0; i < v->gossip_n && i < ADDRESS_TESTS_MAX; i++) {
        hs_wire_ip(hs_view_gossip(v, i) + HS_G_IP, target.ip);
        if (hs_wire_ip_valid(target.ip) && !hs_wire_ip_is_loopback(target.ip))
            has_started |= fleet_attempt_start(c, &target, TARGET_CONTACT);
    }
    return has_started;
}

/* Returns whether a neighbour got the request. */
static bool invite_neighbours(struct hs_core *c, const char *const ips[ADDRESS_TESTS_MAX])
{
    bool has_requested = false;

    for (uint32_t i = 0; i < c->mesh.neighbours_hi; i++) {
        const struct neighbour *n = &c->mesh.neighbours[i];
        if (n->node == SELF)
            continue;
        fleet_request_tests(c, n->link, ips);
        has_requested = true;
    }
    return has_requested;
}

void core_fleet_test_port(struct hs_core *c, const char *ip)
{
    c->fleet.is_port_tested = false;
    if (!core_is_departing(c))
        invite_neighbours(c, (const char *const[ADDRESS_TESTS_MAX]){ip, "", ""});
}

bool hs_core_port_is_tested(const struct hs_core *c)
{
    return c->fleet.is_port_tested;
}

/* The second choices take turns. */
static bool request_tests(struct hs_core *c)
{
    struct own_address *a = &c->fleet.address;
    const char *ips[ADDRESS_TESTS_MAX] = {a->test.proposed_ip, is_in_doubt(a) ? a->ip : "", ""};

    if (may_fall_back(a)) {
        uint32_t ix = next_second_choice(a, a->test.second_ix);
        ips[ADDRESS_TESTS_MAX - 1] = second_choice(a, ix);
        a->test.second_ix = ix + 1;
    }
    return invite_neighbours(c, ips);
}

/* Each request has at least a node timeout to succeed. A lone node gets no test.
 * It still returns to the address that it has lost, because that address has worked.
 */
void fleet_address_beat(struct hs_core *c)
{
    struct own_address *a = &c->fleet.address;
    struct address_test *t = &a->test;

    if (fleet_unproven_address(c)[0] == '\0' || core_is_departing(c) ||
        c->now.mono.ms < t->requests_at)
        return;
    if (t->requests_at != 0) {
        t->outcome = t->is_agreed ? HS_TEST_UNREACHED : HS_TEST_UNHEARD;
        core_changed(c);
    }
    if (t->outcome == HS_TEST_UNHEARD && a->lost_ip[0] != '\0' &&
        strcmp(t->proposed_ip, a->lost_ip) == 0) {
        fleet_set_address(c, a->lost_ip, t->proposed_source, ADDRESS_SETTLED);
        return;
    }
    t->requests_n = request_tests(c) ? (uint32_t)sooner(t->requests_n + 1, PAUSE_TIMEOUTS_MAX) : 1;
    t->requests_at = c->now.mono.ms + t->requests_n * (int64_t)c->conf.node_timeout_ms;
}
