/* own_address.c - the one address that a fleet member puts into its record.
 *
 * The daemon chooses the first address. A node that has no seed on the network takes the local end
 * of its first link instead. While the address is on the host, the daemon only proposes another
 * address, and address_proof.c decides. No peer has to guess, so all members agree on the address.
 */
#include "fleet/fleet_calls.h"

/* Call after c->conf was replaced. Unless cluster-announce-ip has an IP address, the chosen address
 * is announced. */
void core_fleet_conf_address(struct hs_core *c)
{
    c->fleet.address.is_announced = hs_wire_ip_valid(c->conf.announce_ip);
    if (!c->fleet.address.is_announced)
        memcpy(c->conf.announce_ip, c->fleet.address.ip, HS_IP_LEN);
}

/* `ip` has HS_IP_LEN bytes. HS_ADDRESS_NONE keeps the address until a link shows a better one. */
void fleet_set_address(struct hs_core *c, const char *ip, enum hs_address_source source,
                       enum address_standing standing)
{
    struct own_address *a = &c->fleet.address;
    struct address own = core_known_address(c, SELF);

    core_changed(c);
    if (source == HS_ADDRESS_NONE ||
        (hs_wire_ip_is_loopback(ip) && a->ip[0] != '\0' && !hs_wire_ip_is_loopback(a->ip))) {
        a->source = HS_ADDRESS_NONE;
        return;
    }
    bool is_new = strcmp(ip, a->ip) != 0;

    a->source = source;
    a->standing = standing;
    if (!is_new)
        return;
    hs_wire_ip((const uint8_t *)ip, a->ip);
    a->test = (struct address_test){0};
    a->moved_at = c->now.mono.ms;
    if (a->is_announced)
        return;
    memcpy(c->conf.announce_ip, a->ip, HS_IP_LEN);
    core_node_address(c, SELF, a->ip, own.port, own.pport, c->conf.cport);
    core_note(c, HS_NOTE_OWN_ADDRESS, SELF, HS_NIL, 0);
    c->hdr_due = c->mesh.must_refute = true;
    c->mesh.own_at = c->now.mono.ms; /* or a joiner would spread its old record first */
    core_want_save(c);
}

/* A link-local address is useless to other hosts, because an answer cannot carry its scope. */
bool fleet_may_announce(const char *ip)
{
    return ip[0] != '\0' && memcmp(ip, "fe80:", sizeof("fe80:") - 1) != 0;
}

void fleet_learn_address(struct hs_core *c, const struct link *link)
{
    const struct own_address *a = &c->fleet.address;
    const char *local = c->local_ips[link->local];
    bool is_better = hs_wire_ip_is_loopback(a->ip) && !hs_wire_ip_is_loopback(local) &&
                     a->source != HS_ADDRESS_BOUND;

    if (fleet_may_announce(local) && (a->source == HS_ADDRESS_NONE || is_better))
        fleet_set_address(c, local, HS_ADDRESS_LINKED,
                          link->outbound ? ADDRESS_ASSUMED : ADDRESS_SETTLED);
}

/* An empty `ip` withdraws the proposal. */
static void propose(struct hs_core *c, const char *ip, enum hs_address_source source)
{
    struct own_address *a = &c->fleet.address;

    if (a->is_announced && ip[0] != '\0') { /* no other member dials the chosen address */
        fleet_set_address(c, ip, source, ADDRESS_SETTLED);
    } else if (strcmp(ip, a->test.proposed_ip) != 0 && strcmp(ip, a->ip) != 0) {
        a->test = (struct address_test){.proposed_source = source};
        memcpy(a->test.proposed_ip, ip, HS_IP_LEN);
        core_changed(c);
    }
}

/* cmd->seeds has the host's candidates. */
void core_fleet_take_address(struct hs_core *c, const struct hs_cmd *cmd)
{
    struct own_address *a = &c->fleet.address;
    bool is_guess =
        cmd->address.source == HS_ADDRESS_ROUTED && !hs_wire_ip_is_loopback(cmd->address.ip);

    a->candidates_n = (uint32_t)sooner(cmd->address.candidates_n, CANDIDATES_MAX);
    for (uint32_t i = 0; i < a->candidates_n; i++)
        memcpy(a->candidates[i], cmd->address.candidates[i].ip, HS_IP_LEN);
    core_changed(c);
    if (cmd->address.is_proposal) {
        propose(c, cmd->address.ip, cmd->address.source);
        return;
    }
    if (a->standing != ADDRESS_GUESSED && a->source != HS_ADDRESS_NONE)
        memcpy(a->lost_ip, a->ip, HS_IP_LEN);
    propose(c, (const char[HS_IP_LEN]){""}, HS_ADDRESS_NONE);
    fleet_set_address(c, cmd->address.ip, cmd->address.source,
                      is_guess ? ADDRESS_GUESSED : ADDRESS_SETTLED);
    memcpy(a->routed_ip, cmd->address.routed_ip, HS_IP_LEN);
}
