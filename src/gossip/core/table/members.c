/* members.c - the list of members in ID order, and its hash. Handshake nodes are not members.
 *
 * Nodes with equal hashes have identical lists, so a digest can identify members by position.
 */
#include "table/table.h"

void core_member_add(struct hs_core *c, uint16_t ix)
{
    uint32_t at = core_member_rank(c, ix);

    HS_ASSERT(c->members.n < c->opts.nodes_max);
    memmove(&c->members.nodes[at + 1], &c->members.nodes[at],
            (c->members.n - at) * sizeof(*c->members.nodes));
    c->members.nodes[at] = ix;
    c->members.n++;
    c->members.newest[c->members.newest_n++ % NEWEST_MAX] = ix;
    c->members.hash += hs_wire_id_hash(0, c->hot[ix].id.hex);
    c->above->member_added(c, ix, at);
}

void core_member_remove(struct hs_core *c, uint16_t ix)
{
    uint32_t at = core_member_rank(c, ix);

    HS_ASSERT(at < c->members.n && c->members.nodes[at] == ix);
    for (uint32_t i = 0; i < NEWEST_MAX; i++)
        c->members.newest[i] = c->members.newest[i] == ix ? SELF : c->members.newest[i];
    c->members.n--;
    memmove(&c->members.nodes[at], &c->members.nodes[at + 1],
            (c->members.n - at) * sizeof(*c->members.nodes));
    c->members.hash -= hs_wire_id_hash(0, c->hot[ix].id.hex);
    c->above->member_removed(c, ix, at);
}
