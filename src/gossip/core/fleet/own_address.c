/* own_address.c - the one address that a fleet member puts into its record.
 *
 * The daemon chooses the address. A node that has no seed on the network takes the local end of its
 * first link instead. No peer has to guess the address, so all members agree on it.
 */
#include "fleet/fleet_calls.h"

enum { FAMILY_TIMEOUTS = 2 }; /* time for a link in the chosen address family to come up */

/* Call after c->conf was replaced. Without cluster-announce-ip, the chosen address is announced. */
void core_fleet_conf_address(struct hs_core *c)
{
    c->fleet.is_ip_announced = c->conf.announce_ip[0] != '\0';
    if (!c->fleet.is_ip_announced)
        memcpy(c->conf.announce_ip, c->fleet.ip, HS_IP_LEN);
}

/* `ip` has HS_IP_LEN bytes. HS_ADDRESS_NONE keeps the address until a link shows a better one. */
static void set_address(struct hs_core *c, const char *ip, enum hs_address_source source)
{
    struct fleet *f = &c->fleet;
    struct address own = core_known_address(c, SELF);

    core_changed(c);
    if (source == HS_ADDRESS_NONE ||
        (hs_wire_ip_is_loopback(ip) && f->ip[0] != '\0' && !hs_wire_ip_is_loopback(f->ip))) {
        f->source = HS_ADDRESS_NONE;
        return;
    }
    f->source = source;
    if (strcmp(ip, f->ip) == 0)
        return;
    hs_wire_ip((const uint8_t *)ip, f->ip);
    f->chosen_at = c->now.mono.ms;
    if (f->is_ip_announced)
        return;
    memcpy(c->conf.announce_ip, f->ip, HS_IP_LEN);
    core_node_address(c, SELF, f->ip, own.port, own.pport, c->conf.cport);
    core_note(c, HS_NOTE_OWN_ADDRESS, SELF, HS_NIL, 0);
    c->hdr_due = c->mesh.must_refute = true;
    c->mesh.own_at = c->now.mono.ms; /* or a joiner would spread its old record first */
    core_want_save(c);
}

/* A link-local address is useless to other hosts, because an answer cannot carry its scope. */
static bool may_announce(const char *ip)
{
    return ip[0] != '\0' && memcmp(ip, "fe80:", sizeof("fe80:") - 1) != 0;
}

void fleet_learn_address(struct hs_core *c, const struct link *link)
{
    const struct fleet *f = &c->fleet;
    const char *local = c->local_ips[link->local];
    bool is_better = hs_wire_ip_is_loopback(f->ip) && !hs_wire_ip_is_loopback(local) &&
                     f->source != HS_ADDRESS_BOUND;

    if (may_announce(local) && (f->source == HS_ADDRESS_NONE || is_better))
        set_address(c, local, HS_ADDRESS_LINKED);
}

static bool is_ipv6(const char *ip)
{
    while (*ip != '\0' && *ip != ':')
        ip++;
    return *ip == ':';
}

/* After a move, the old links still work, and must not lead back to the old address. Only a move to
 * the other family needs a proof, because a firewall may block that family. */
void core_fleet_take_address(struct hs_core *c, const struct hs_cmd *cmd)
{
    struct fleet *f = &c->fleet;
    bool keeps_family = is_ipv6(cmd->ip) == is_ipv6(f->ip);

    set_address(c, cmd->ip, cmd->source);
    memcpy(f->routed_ip, cmd->routed_ip, HS_IP_LEN);
    if (cmd->hard && keeps_family)
        memcpy(f->proven_ip, f->ip, HS_IP_LEN);
    else if (cmd->hard)
        f->proven_ip[0] = '\0';
}

/* The route towards a seed may lead nowhere, or to a virtual address of this host. An address from
 * the routing table therefore holds only until a link shows which address works. */
bool fleet_is_address_unproven(const struct hs_core *c)
{
    const struct fleet *f = &c->fleet;

    return f->source == HS_ADDRESS_ROUTED && strcmp(f->ip, f->proven_ip) != 0 &&
           !hs_wire_ip_is_loopback(f->ip);
}

/* Whether a link to the member would test this node's address, but a link in the other family has
 * taken its place. That happens after a join through a seed's other address. */
bool fleet_is_address_test_blocked(const struct hs_core *c, uint16_t ix)
{
    const struct cold *n = cold_of(c, ix);
    bool has_ipv6 = is_ipv6(c->fleet.ip);

    return fleet_is_address_unproven(c) && n->link_state == LINK_UP &&
           is_ipv6(core_known_address(c, ix).ip) == has_ipv6 &&
           is_ipv6(c->links[n->outbound.ix].peer_ip) != has_ipv6;
}

/* Call for each frame of a member. An inbound link may have come through a virtual address, so it
 * proves only that an earlier address works again. */
void fleet_prove_address(struct hs_core *c, const struct link *link)
{
    struct fleet *f = &c->fleet;
    const char *local = c->local_ips[link->local];

    if (!fleet_is_address_unproven(c) || !may_announce(local) || hs_wire_ip_is_loopback(local))
        return;
    bool is_acceptable =
        is_ipv6(local) == is_ipv6(f->ip) ||
        c->now.mono.ms - f->chosen_at >=
            FAMILY_TIMEOUTS * (int64_t)c->conf.node_timeout_ms + fleet_lag_margin_ms(c);

    if (link->outbound && strcmp(local, f->routed_ip) == 0) {
        memcpy(f->proven_ip, f->ip, HS_IP_LEN);
    } else if (strcmp(local, f->proven_ip) == 0 || (link->outbound && is_acceptable)) {
        set_address(c, local, HS_ADDRESS_ROUTED);
        memcpy(f->proven_ip, f->ip, HS_IP_LEN);
    }
}
