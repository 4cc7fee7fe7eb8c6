/* reaper.c - removes fleet members from this node's table.
 *
 * Every node reaps by itself, without a ban. A reaped member that still runs therefore joins again.
 *
 * A record states its member's reap time, and a status carries the time for which the member has
 * been down, so all nodes reap at about the same moment.
 * - A node does not add an unknown member that is down and within two node timeouts of being
 *   reaped. Nodes that reap later therefore cannot bring the member back, and no tombstone is
 *   needed.
 * - The member that has been down longest is reaped when fewer than 2 + cluster-nodes-max/64 places
 *   are free.
 * - A node turns its members into contacts after a stall that outlasts their reap time. It does the
 *   same when a member that had listed it replies that it no longer does.
 */
#include "fleet/fleet_calls.h"

enum {
    SWEEP_MS_MAX = 10000,   /* longest sweep interval; finds members without a record */
    SWEPT_PER_MS = 16,      /* members; paces the sweeps of a large table */
    SWEEP_REAPED_MAX = 100, /* per step; bounds its notes, and the cost of the next snapshot */
};

/* False for a placeholder. A node whose record did not fit is dropped too. */
static bool is_reapable(const struct hs_core *c, uint16_t ix)
{
    return c->mesh.entries[ix].key != 0;
}

static bool is_absent(const struct hs_core *c, uint16_t ix)
{
    const struct entry *e = &c->mesh.entries[ix];

    return e->status != HS_MESH_ALIVE || e->version == 0 || fleet_is_doubted(c, ix);
}

static bool is_down(const struct hs_core *c, uint16_t ix)
{
    return has_flag(c, ix, HS_NODE_PFAIL | HS_NODE_FAIL) && is_absent(c, ix);
}

static void reap(struct hs_core *c, uint16_t ix)
{
    if (c->fleet.members[ix].state != MEMBER_LEFT)
        core_contact_add(c, ix, core_mesh_is_alive(c, ix));
    if (!past_of(c, ix)->has_left && !c->fleet.members[ix].is_gone)
        c->fleet.was_apart |= c->fleet.standing == HS_OWN_CUT_OFF || core_mesh_is_alive(c, ix);
    COUNT(c, reaped);
    core_note_id(c, HS_NOTE_REAPED, c->hot[ix].id.hex, HS_NIL, 0);
    core_node_remove(c, ix);
}

static void make_room(struct hs_core *c)
{
    while (core_table_is_nearly_full(c, c->members.n)) {
        uint16_t oldest = NIL16;
        for (uint16_t i = 1; i < c->nodes_hi; i++)
            if (is_reapable(c, i) && is_down(c, i) &&
                (oldest == NIL16 || past_of(c, i)->absent_at < past_of(c, oldest)->absent_at))
                oldest = i;
        if (oldest == NIL16)
            return;
        COUNT(c, reaped_early);
        reap(c, oldest);
    }
}

/* Removes members that have been down too long. One that is not PFAIL or FAIL here was reported
 * from across a partition, and gets the usual time to prove itself alive. */
void core_reap(struct hs_core *c)
{
    int64_t now = c->now.mono.ms, next_at = now + SWEEP_MS_MAX;

    make_room(c);
    if (now < c->fleet.sweep_at)
        return;
    uint32_t left = c->nodes_n > SWEEP_REAPED_MAX ? c->nodes_n - SWEEP_REAPED_MAX : 0;

    for (uint16_t i = 1; i < c->nodes_hi && c->nodes_n > left; i++) {
        const struct entry *e = &c->mesh.entries[i];
        if (!is_absent(c, i) || !is_reapable(c, i))
            continue;
        int64_t due_at =
            e->version == 0 ? now : past_of(c, i)->absent_at + c->mesh.entries[i].reap_after_ms;
        if (now >= due_at && is_down(c, i))
            reap(c, i);
        else
            next_at = sooner(next_at, now < due_at ? due_at : now + core_mesh_beat_ms(c));
    }
    c->fleet.sweep_at =
        c->nodes_n == left ? now : later(next_at, now + later(TICK_MS, c->nodes_n / SWEPT_PER_MS));
}

/* Removes the members that the fleet may have reaped while this node was absent. */
void fleet_reap_outlasted(struct hs_core *c, int64_t absence_ms)
{
    bool has_dropped_living = false;

    for (uint16_t i = 1; i < c->nodes_hi; i++) {
        uint32_t ms = core_expires(c, i) ? c->mesh.entries[i].reap_after_ms : c->conf.reap_after_ms;
        if (!is_reapable(c, i) || !life_outlasts(absence_ms, ms, c->conf.node_timeout_ms))
            continue;
        has_dropped_living |= core_mesh_is_alive(c, i);
        reap(c, i);
    }
    if (has_dropped_living)
        core_fleet_list_reset(c);
}
