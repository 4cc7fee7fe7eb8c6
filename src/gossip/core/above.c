/* above.c - passes the notifications of the table and the overlay on to the parts above them.
 *
 * In a fleet, the fleet part covers every member that has a record. The cluster part covers all
 * other nodes.
 */
#include "core_int.h"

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
    bool is_fleets = core_fleet_covers(c, ix);
    bool was_neighbour = is_fleets && core_neighbour_of(c, ix) != NULL;

    if (!is_fleets)
        core_mesh_link_lost(c, ix);
    core_mesh_relink(c, ix);
    core_tree_relink(c, ix);
    if (is_fleets)
        core_fleet_link_lost(c, ix, was_neighbour);
}

static void entry_changed(struct hs_core *c, uint16_t ix, enum hs_mesh_status was)
{
    enum hs_mesh_status status = (enum hs_mesh_status)c->mesh.entries[ix].status;

    if (status != HS_MESH_ALIVE && was == HS_MESH_ALIVE && core_expires(c, ix)) {
        edit_past(c, ix)->absent_at = NEVER;
        core_fleet_down_since(c, ix, c->now.mono.ms);
    }
    core_mesh_entry_changed(c, ix, was);
}

static void mark_header(const struct hs_core *c, uint8_t *header)
{
    hs_put32(header + HS_OFF_TAGS_STAMP, core_tags_stamp(c, SELF));
    core_tree_put_header(c, header);
    header[HS_OFF_MESH] = (uint8_t)core_mesh_mark(c);
}

static uint32_t put_tally(struct hs_core *c, uint16_t ix, enum tally_kind kind, bool lists_ids,
                          uint8_t *dst)
{
    if (kind == TALLY_REPORTS && core_fleet_covers(c, ix))
        return core_fleet_put_reports(c, ix, dst);
    return core_tally_put(c, core_tally_of(c, ix, kind), lists_ids, dst);
}

/* ---- a cluster ---- */

static void cluster_entry_changed(struct hs_core *c, uint16_t ix, enum hs_mesh_status was)
{
    bool touches_fail = c->mesh.entries[ix].status == HS_MESH_FAIL || was == HS_MESH_FAIL;

    entry_changed(c, ix, was);
    if (touches_fail && is_slotless(c))
        core_node_changed(c, ix); /* the member list shows FAIL before HS_NODE_FAIL is set */
}

static int64_t cluster_batch_delay_ms(const struct hs_core *c)
{
    return core_lag_margin_ms(c) / 2;
}

static int64_t cluster_routine_max_ms(const struct hs_core *c, int64_t usual_ms)
{
    (void)c;
    return usual_ms;
}

static bool cluster_batches_news(const struct hs_core *c)
{
    (void)c;
    return false;
}

static const struct above cluster = {
    .member_added = member_added,
    .member_removed = member_removed,
    .node_leaves = node_leaves,
    .link_lost = link_lost,
    .timer_changed = core_reschedule,
    .entry_changed = cluster_entry_changed,
    .margin_ms = core_lag_margin_ms,
    .batch_delay_ms = cluster_batch_delay_ms,
    .routine_max_ms = cluster_routine_max_ms,
    .batches_news = cluster_batches_news,
    .mark_header = mark_header,
    .put_tally = put_tally,
    .put_tombstone = core_mesh_put_tombstone,
};

/* ---- a fleet ---- */

static void fleet_member_removed(struct hs_core *c, uint16_t ix, uint32_t rank)
{
    c->mesh.down_n -= c->mesh.entries[ix].status != HS_MESH_ALIVE;
    member_removed(c, ix, rank);
}

static void fleet_node_leaves(struct hs_core *c, uint16_t ix)
{
    node_leaves(c, ix);
    core_fleet_node_leaves(c, ix);
}

static void fleet_entry_changed(struct hs_core *c, uint16_t ix, enum hs_mesh_status was)
{
    bool is_down = c->mesh.entries[ix].status != HS_MESH_ALIVE;

    entry_changed(c, ix, was);
    c->mesh.down_n += (uint32_t)is_down - (was != HS_MESH_ALIVE);
    core_fleet_entry_changed(c, ix);
}

static int64_t fleet_batch_delay_ms(const struct hs_core *c)
{
    (void)c;
    return 0;
}

/* Routine updates back off only in a join burst, and on contended hosts. */
static int64_t fleet_routine_max_ms(const struct hs_core *c, int64_t usual_ms)
{
    return later(core_fleet_has_join_burst(c) ? usual_ms : 0, core_fleet_contended_pause_ms(c));
}

static bool fleet_batches_news(const struct hs_core *c)
{
    (void)c;
    return true;
}

/* A fleet needs no tombstones, because every member reaps by itself. */
static uint32_t fleet_put_tombstone(struct hs_core *c, const struct blacklisted *b, uint8_t *dst)
{
    (void)c, (void)b, (void)dst;
    return 0;
}

static const struct above fleet = {
    .member_added = member_added,
    .member_removed = fleet_member_removed,
    .node_leaves = fleet_node_leaves,
    .link_lost = link_lost,
    .timer_changed = core_reschedule,
    .entry_changed = fleet_entry_changed,
    .margin_ms = core_fleet_margin_ms,
    .batch_delay_ms = fleet_batch_delay_ms,
    .routine_max_ms = fleet_routine_max_ms,
    .batches_news = fleet_batches_news,
    .mark_header = mark_header,
    .put_tally = put_tally,
    .put_tombstone = fleet_put_tombstone,
};

const struct above *core_above(enum core_mode mode)
{
    return mode == MODE_FLEET ? &fleet : &cluster;
}
