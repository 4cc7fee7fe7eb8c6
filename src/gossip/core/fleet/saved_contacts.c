/* saved_contacts.c - chooses the addresses that a fleet member writes to nodes.conf.
 *
 * A contact has the flag `fail` unless its member was alive when this node last saw it. The next
 * start tries every contact, but waits only for those without the flag.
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

/* Lists the members after this node in ID order, so a fleet's nodes.conf files form a ring. A kept
 * member counts as alive, because this node may be the one that is cut off. */
static void show_members(const struct hs_core *c, bool are_alive, struct hs_topo *t)
{
    uint32_t rank = core_member_rank(c, SELF);

    for (uint32_t k = 1; k < c->members.n && t->nodes_n <= SAVED_MAX; k++) {
        uint16_t ix = c->members.nodes[(rank + k) % c->members.n];
        const struct member *m = &c->fleet.members[ix];
        struct contact contact = core_contact_of(c, ix);

        contact.is_awaited =
            m->state == MEMBER_KEPT || !has_flag(c, ix, HS_NODE_PFAIL | HS_NODE_FAIL);
        if (contact.is_awaited == are_alive)
            show(c, contact, t);
    }
}

void core_contacts_show(const struct hs_core *c, struct hs_topo *t)
{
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
