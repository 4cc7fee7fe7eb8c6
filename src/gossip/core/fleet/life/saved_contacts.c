/* saved_contacts.c - chooses the addresses that a fleet member writes to nodes.conf.
 *
 * The linked members come first, because this node is known to reach them.
 *
 * A contact has the flag `fail` unless its member was alive when this node last saw it. The next
 * start tries every contact, but waits only for those without the flag.
 *
 * A node keeps its 32 newest contacts for 72 hours. It saves 16, at most every 20 s.
 */
#include "fleet/fleet_calls.h"

enum { SAVED_MAX = 16 }; /* keeps nodes.conf within one disk block */

static void show(const struct hs_core *c, struct contact contact, struct hs_topo *t)
{
    for (uint32_t i = 0; i < t->nodes_n; i++)
        if (memcmp(&t->nodes[i].id, &contact.id, HS_ID_LEN) == 0)
            return;
    if (contact.ip[0] == '\0' || t->nodes_n > SAVED_MAX)
        return;
    HS_ASSERT(t->nodes_n < t->nodes_max);
    struct hs_topo_node *n = &t->nodes[t->nodes_n++];

    *n = (struct hs_topo_node){.id = contact.id,
                               .flags = contact.is_awaited ? HS_NODE_MASTER
                                                           : HS_NODE_MASTER | HS_NODE_FAIL,
                               .master = HS_TOPO_NONE,
                               .port = c->conf.tls_cluster ? 0 : contact.port,
                               .tls_port = c->conf.tls_cluster ? contact.port : 0,
                               .cport = contact.cport};
    n->hostname = n->nodename = n->client_ipv4 = n->client_ipv6 = n->zone = "";
    memcpy(n->ip, contact.ip, HS_IP_LEN);
}

/* Notes the working neighbours. A node that leaves or is isolated keeps its last notes. A node that
 * is cut off saves each change, because only these members are known to be on its side. */
void fleet_contacts_beat(struct hs_core *c)
{
    uint16_t linked[LINKED_MAX] = {SELF};
    uint32_t n = 0;

    for (uint32_t i = 0; i < c->mesh.neighbours_hi && n < LINKED_MAX; i++) {
        uint16_t ix = c->mesh.neighbours[i].node;
        if (ix != SELF && fleet_is_trusted(c, ix))
            linked[n++] = ix;
    }
    if (n == 0 || core_is_departing(c) || memcmp(linked, c->fleet.linked, sizeof(linked)) == 0)
        return;
    memcpy(c->fleet.linked, linked, sizeof(linked));
    if (c->fleet.is_split || c->fleet.counts[MEMBER_KEPT] > 0)
        core_want_save(c);
}

/* A kept member counts as alive, because this node may be the one that is cut off. */
static void show_member(const struct hs_core *c, uint16_t ix, bool if_alive, struct hs_topo *t)
{
    struct contact contact = core_contact_of(c, ix);

    contact.is_awaited =
        c->fleet.members[ix].state == MEMBER_KEPT || !has_flag(c, ix, HS_NODE_PFAIL | HS_NODE_FAIL);
    if (contact.is_awaited == if_alive)
        show(c, contact, t);
}

/* Lists the members after this node in ID order, so a fleet's nodes.conf files form a ring. */
static void show_members(const struct hs_core *c, bool are_alive, struct hs_topo *t)
{
    uint32_t rank = core_member_rank(c, SELF);

    for (uint32_t k = 1; k < c->members.n && t->nodes_n <= SAVED_MAX; k++)
        show_member(c, c->members.nodes[(rank + k) % c->members.n], are_alive, t);
}

void core_contacts_show(const struct hs_core *c, struct hs_topo *t)
{
    for (uint32_t i = 0; i < LINKED_MAX; i++)
        if (c->fleet.linked[i] != SELF && core_fleet_covers(c, c->fleet.linked[i]))
            show_member(c, c->fleet.linked[i], true, t);
    show_members(c, true, t);
    for (uint32_t i = c->contacts.n; i-- > 0;)
        if (c->contacts.v[i].is_awaited && !core_list_is_complete(c))
            show(c, c->contacts.v[i], t);
    show_members(c, false, t);
    for (uint32_t i = c->contacts.n; i-- > 0;) {
        struct contact contact = c->contacts.v[i];
        contact.is_awaited = false;
        show(c, contact, t);
    }
}
