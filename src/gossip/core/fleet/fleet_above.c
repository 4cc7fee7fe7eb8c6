/* fleet_above.c - how a fleet member answers the table and the overlay (struct above). */
#include "fleet/fleet_calls.h"

static void member_added(struct hs_core *c, uint16_t ix, uint32_t rank)
{
    (void)rank;
    core_entry_add(c, ix);
}

static void member_removed(struct hs_core *c, uint16_t ix, uint32_t rank)
{
    (void)rank;
    c->mesh.down_n -= c->mesh.entries[ix].status != HS_MESH_ALIVE;
    core_entry_remove(c, ix);
    core_tree_member_leaves(c, ix);
}

static void link_lost(struct hs_core *c, uint16_t ix)
{
    bool was_neighbour = core_neighbour_of(c, ix) != NULL;

    core_mesh_relink(c, ix);
    core_tree_relink(c, ix);
    if (core_fleet_covers(c, ix))
        core_fleet_link_lost(c, ix, was_neighbour);
}

/* The reviews find every deadline (review.c). */
static void timer_changed(struct hs_core *c, uint16_t ix)
{
    (void)c, (void)ix;
}

static void entry_changed(struct hs_core *c, uint16_t ix, enum hs_mesh_status was)
{
    bool is_down = c->mesh.entries[ix].status != HS_MESH_ALIVE;

    if (is_down && was == HS_MESH_ALIVE && core_expires(c, ix)) {
        edit_past(c, ix)->absent_at = NEVER;
        core_fleet_down_since(c, ix, c->now.mono.ms);
    }
    c->mesh.down_n += (uint32_t)is_down - (was != HS_MESH_ALIVE);
    core_fleet_entry_changed(c, ix);
}

static int64_t batch_delay_ms(const struct hs_core *c)
{
    (void)c;
    return 0;
}

/* Routine updates back off only in a join burst, and on contended hosts. */
static int64_t routine_max_ms(const struct hs_core *c, int64_t usual_ms)
{
    return later(core_fleet_has_join_burst(c) ? usual_ms : 0, core_fleet_contended_pause_ms(c));
}

/* A fleet needs no tombstones, because every member reaps by itself. */
static uint32_t put_tombstone(struct hs_core *c, const struct blacklisted *b, uint8_t *dst)
{
    (void)c, (void)b, (void)dst;
    return 0;
}

/* The next record carries the change. */
static void own_changed(struct hs_core *c, bool awaits_save)
{
    (void)c, (void)awaits_save;
}

static void want_link(struct hs_core *c, uint16_t ix, int64_t ms)
{
    if (core_fleet_covers(c, ix))
        fleet_want(c, ix, ms);
}

static uint32_t put_tally(struct hs_core *c, uint16_t ix, enum tally_kind kind, bool lists_ids,
                          uint8_t *dst)
{
    (void)lists_ids;
    return kind == TALLY_REPORTS && core_fleet_covers(c, ix) ? core_fleet_put_reports(c, ix, dst)
                                                             : 0;
}

const struct above fleet_above = {
    .member_added = member_added,
    .member_removed = member_removed,
    .node_leaves = core_fleet_node_leaves,
    .link_lost = link_lost,
    .timer_changed = timer_changed,
    .entry_changed = entry_changed,
    .margin_ms = core_fleet_margin_ms,
    .batch_delay_ms = batch_delay_ms,
    .routine_max_ms = routine_max_ms,
    .batches_news = true,
    .own_changed = own_changed,
    .want_link = want_link,
    .mark_header = core_mark_header,
    .put_tally = put_tally,
    .put_tombstone = put_tombstone,
};
