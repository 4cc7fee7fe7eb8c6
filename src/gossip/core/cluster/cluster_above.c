/* cluster_above.c - how a cluster node answers the table and the overlay (struct above). */
#include "cluster/calls.h"

static void member_added(struct hs_core *c, uint16_t ix, uint32_t rank)
{
    core_tallies_shift(c, rank, true);
    core_entry_add(c, ix);
}

static void member_removed(struct hs_core *c, uint16_t ix, uint32_t rank)
{
    core_tallies_shift(c, rank, false);
    core_mesh_member_removed(c, ix);
    core_entry_remove(c, ix);
    core_tree_member_leaves(c, ix);
}

static void node_leaves(struct hs_core *c, uint16_t ix)
{
    core_address_forget(c, ix);
    core_reports_about(c, ix);
    core_reports_by(c, ix);
    if (c->manual.replica == ix)
        c->manual.replica = NIL16;
}

static void link_lost(struct hs_core *c, uint16_t ix)
{
    core_mesh_link_lost(c, ix);
    core_mesh_relink(c, ix);
    core_tree_relink(c, ix);
}

static void entry_changed(struct hs_core *c, uint16_t ix, enum hs_mesh_status was)
{
    bool touches_fail = c->mesh.entries[ix].status == HS_MESH_FAIL || was == HS_MESH_FAIL;

    core_mesh_entry_changed(c, ix, was);
    if (touches_fail && is_slotless(c))
        core_node_changed(c, ix); /* the member list shows FAIL before HS_NODE_FAIL is set */
}

static int64_t batch_delay_ms(const struct hs_core *c)
{
    return core_lag_margin_ms(c) / 2;
}

static int64_t routine_max_ms(const struct hs_core *c, int64_t usual_ms)
{
    (void)c;
    return usual_ms;
}

static void own_changed(struct hs_core *c, bool awaits_save)
{
    if (awaits_save)
        core_announce(c, false);
    else
        core_announce_unsaved(c);
}

static void want_link(struct hs_core *c, uint16_t ix, int64_t ms)
{
    if (cold_of(c, ix)->link_state != LINK_NONE)
        return;
    c->mesh.entries[ix].keep_until = c->now.mono.ms + ms;
    core_dial(c, ix);
}

static uint32_t put_tally(struct hs_core *c, uint16_t ix, enum tally_kind kind, bool lists_ids,
                          uint8_t *dst)
{
    return core_tally_put(c, core_tally_of(c, ix, kind), lists_ids, dst);
}

const struct above cluster_above = {
    .member_added = member_added,
    .member_removed = member_removed,
    .node_leaves = node_leaves,
    .link_lost = link_lost,
    .timer_changed = core_reschedule,
    .entry_changed = entry_changed,
    .margin_ms = core_lag_margin_ms,
    .batch_delay_ms = batch_delay_ms,
    .routine_max_ms = routine_max_ms,
    .own_changed = own_changed,
    .want_link = want_link,
    .mark_header = core_mark_header,
    .put_tally = put_tally,
    .put_tombstone = core_mesh_put_tombstone,
};
