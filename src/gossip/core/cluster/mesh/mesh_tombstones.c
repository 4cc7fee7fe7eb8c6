/* mesh_tombstones.c - keeps the member lists equal after a ban has ended.
 *
 * A node that missed a FORGET still relays the member's old entry, and gets a tombstone in reply.
 * It then removes the member, or replaces the entry with one that no tombstone covers.
 */
#include "cluster/calls.h"

/* Makes a forgotten member direct everywhere, with a version above its tombstone. */
static void outlive(struct hs_core *c, uint16_t ix, uint64_t version)
{
    core_entry_set_stub(c, ix, (version + 1) | 1);
    if (has_flag(c, ix, HS_NODE_FAIL))
        core_mesh_raise(c, ix, HS_MESH_FAIL);
}

/* A direct member's gossip has added the node. That member knows no tombstones, and would keep
 * adding a forgotten node, so the node returns everywhere. */
void core_mesh_gossiped(struct hs_core *c, uint16_t ix)
{
    const struct blacklisted *b = core_blacklist_find(c, c->hot[ix].id.hex);

    if (c->mesh.is_sparse && b != NULL)
        outlive(c, ix, b->version);
}

/* Whether this node's forgotten master still has to be replaced. A node that was away may not know
 * the successor yet, so the sender of the tombstone must lack an owner for some slots too. */
static bool needs_election(const struct hs_core *c, uint16_t master, const struct hs_item *item)
{
    return is_voter(c, master) && !core_mesh_is_alive(c, master) && item->small != 0 &&
           !core_is_cut_off(c);
}

static bool was_just_heard(const struct hs_core *c, uint16_t ix)
{
    int64_t at = last_data_received(c, ix);

    return at != 0 && c->now.mono.ms - at < c->conf.node_timeout_ms;
}

void core_mesh_read_tombstone(struct hs_core *c, uint16_t sender, const struct hs_item *item)
{
    uint16_t ix = core_index_find(c, item->id);

    if (ix == NIL16) {
        core_tombstone_add(c, item->id, item->number);
        return;
    }
    const struct entry *e = &c->mesh.entries[ix];
    bool is_own_master = ix == cold_of(c, SELF)->master;

    if (ix == SELF || ix == sender || e->key == 0 ||
        !core_tombstone_covers(e->version, e->status == HS_MESH_FAIL, item->number))
        return;
    if (is_own_master && needs_election(c, ix, item)) {
        outlive(c, ix, item->number); /* voters replace only a master that they know */
    } else if (is_own_master || was_just_heard(c, ix)) {
        core_mesh_raise(c, ix, HS_MESH_SUSPECT); /* a running member refutes with a new record */
    } else {
        core_owe_ban_all(c, core_tombstone_add(c, item->id, item->number));
        core_hurry_all(c);
        core_note_id(c, HS_NOTE_FORGOTTEN, item->id, sender, 0);
        core_node_remove(c, ix);
        c->state.is_due = true;
    }
}

/* Returns the length of the item, or 0 if the member has returned. */
uint32_t core_mesh_put_tombstone(struct hs_core *c, const struct blacklisted *b, uint8_t *dst)
{
    struct hs_item item = {.type = HS_ITEM_TOMBSTONE,
                           .id = (const uint8_t *)b->id.hex,
                           .number = b->version,
                           .small = c->slots.assigned_n < HS_SLOTS};

    if (core_index_find(c, item.id) != NIL16 || core_blacklist_is_lifted(c, item.id, 0))
        return 0;
    return hs_wire_put_item(dst, &item);
}

/* Tombstones are not saved, so a neighbour that has just started gets them from this node. */
void core_mesh_share_tombstones(struct hs_core *c, struct neighbour *to)
{
    for (uint32_t k = 0; k < c->blacklist.n; k++)
        core_owe_ban(c, to, &c->blacklist.v[k]);
}
