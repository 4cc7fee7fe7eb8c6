/* removal.c - removes a node from the table. */
#include "table/table.h"

/* Clears the table's references to the node. Only a node that others refer to costs a scan. */
static void detach(struct hs_core *c, uint16_t ix)
{
    core_slots_clear(c, ix);
    core_marks_follow(c, ix, NIL16);
    core_node_set_master(c, ix, NIL16);
    for (uint16_t i = 0; i < c->nodes_hi && cold_of(c, ix)->replicas_n > 0; i++) {
        if (!is_used(c, i) || cold_of(c, i)->master != ix)
            continue;
        core_node_set_master(c, i, NIL16);
        if (is_overlay(c, i))
            c->mesh.entries[i].is_unsettled = true; /* the master may return */
    }
    for (uint16_t i = 0; i < c->nodes_hi && past_of(c, ix)->is_referenced; i++) {
        if (past_of(c, i)->split_with == ix + 1) {
            edit_past(c, i)->split_with = 0;
            edit_cold(c, i)->is_split = false;
        }
        if (past_of(c, i)->voted_for == ix + 1)
            edit_past(c, i)->voted_for = 0;
        if (past_of(c, i)->failed_by == ix + 1)
            edit_past(c, i)->failed_by = 0;
    }
}

void core_node_remove(struct hs_core *c, uint16_t ix)
{
    HS_ASSERT(ix != SELF);
    HS_ASSERT(is_used(c, ix));

    core_close_outbound(c, ix, 0);
    core_close_inbound(c, ix);
    core_set_standing(c, ix, STANDING_HEARD);
    detach(c, ix);
    c->above->node_leaves(c, ix);
    core_wheel_remove(c, ix);
    if (!has_flag(c, ix, HS_NODE_HANDSHAKE))
        core_member_remove(c, ix);
    core_node_flags(c, ix, HS_NODE_NOADDR, HS_NODE_PFAIL); /* moves it to the cache's end */
    core_cache_remove(c, ix);
    core_node_account(c, ix, -1);
    core_node_peer(c, ix, PEER_UNKNOWN);
    if ((cold_of(c, ix)->name_bits & NAME_SHARD) != 0)
        memset(&c->shards[ix], 0, sizeof(c->shards[ix]));
    if ((cold_of(c, ix)->name_bits & NAME_NAMES) != 0)
        memset(&c->names[ix], 0, sizeof(c->names[ix]));
    core_details_remove(c, ix);
    c->hot[ix].flags = 0;
    c->hot[ix].gen++;
    c->nodes_n--;
    c->free_nodes[c->free_n++] = ix;
    COUNT(c, nodes_removed);
    core_node_changed(c, ix);
    core_want_save(c);
}
