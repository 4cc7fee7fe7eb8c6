/* fleet.c - drives this node through the life cycle: joining, leaving and starting over.
 *
 * The table is cleared only at the end of a step, when no frame is being read.
 */
#include "fleet/fleet_calls.h"

#include <hearsay/core_asks.h>

enum { DRAIN_MS = 2000 }; /* time limit for flushing pub/sub, as outside a fleet */
enum { LEAVE_TIMEOUTS = 2, LEAVE_MS_MAX = 10000 }; /* time to replace neighbours that are down */

/* Turns all members into contacts. Living members are added last, so a full list keeps them. */
static void drop_members(struct hs_core *c)
{
    for (int pass = 0; pass < 2; pass++) {
        for (uint16_t i = 1; i < c->nodes_hi; i++) {
            if (!is_used(c, i) || (pass == 0 && core_mesh_is_alive(c, i)))
                continue;
            if (!has_flag(c, i, HS_NODE_HANDSHAKE))
                core_contact_add(c, i, pass == 1);
            core_node_remove(c, i);
        }
    }
    c->fleet.join.contacts_at = 0;
    core_fleet_list_reset(c);
    c->mesh.must_refute = c->state.is_due = true;
}

static void take_new_id(struct hs_core *c)
{
    struct hs_node_id id, shard;

    drop_members(c);
    for (uint32_t i = 0; i < c->opts.links_max; i++)
        if (c->links[i].up)
            core_close(c, (struct hs_link){i, c->links[i].gen});
    core_tree_end_own(c);
    fleet_stir_randomness(c);
    core_overlay_stop(c);
    core_random_id(c, &id);
    core_random_id(c, &shard);
    core_node_rename(c, SELF, (const uint8_t *)id.hex);
    core_set_shard(c, SELF, shard.hex);
    core_hdr_build(c);
    core_want_sync(c);
    c->saves.members_n = 0; /* the new ID is saved at once */
    c->fleet.clones_n++;
    core_act(c, HS_ACT_RENEW_NONCE)->new_id = id;
    core_note_id(c, HS_NOTE_CLONED, id.hex, HS_NIL, 0);
}

bool hs_core_is_leaving(const struct hs_core *c)
{
    return fleet_awaits_release(c) || c->fleet.is_stopping;
}

void core_fleet_leave(struct hs_core *c, bool is_stopping)
{
    struct fleet *f = &c->fleet;

    if (!hs_core_is_leaving(c)) {
        f->released_at = c->now.mono.ms + DRAIN_MS;
        f->stops_in_service = is_stopping && !core_is_departing(c);
    }
    f->is_stopping = f->is_stopping || is_stopping;
    f->is_reset = c->own.has_signed_off = false;
    core_life_event(c, LIFE_LEAVE);
    core_tree_command(c, &(struct hs_cmd){.type = HS_CMD_FLUSH});
}

/* Stops like a leave, but the final record has a grace. A member that has left stays out. */
void core_fleet_restart(struct hs_core *c, uint32_t grace_ms, bool leaves_after_grace)
{
    HS_ASSERT(grace_ms > 0 && grace_ms <= HS_GRACE_MS_MAX);
    if (!hs_core_is_leaving(c) && !core_is_departing(c)) {
        c->fleet.restart.was_linked = fleet_has_working_link(c) || fleet_is_rejoining(c);
        c->own.grace_ms = grace_ms;
        c->own.leaves_after_grace = leaves_after_grace;
        core_node_changed(c, SELF);
    }
    core_fleet_leave(c, true);
}

/* A restarting member remembers this node, and would take an unheard leave for a restart. */
static bool awaits_restarting_member(const struct hs_core *c)
{
    return c->own.grace_ms == 0 && c->fleet.counts[MEMBER_RESTARTING] > 0;
}

/* A partition may have healed since the last dial, and an unheard restart counts as a crash. */
static void dial_kept_members(struct hs_core *c)
{
    const struct fleet *f = &c->fleet;

    for (uint32_t i = f->suspects_n, dials_n = 0; i-- > 0 && dials_n < RINGS;) {
        if (f->members[f->suspects[i]].state == MEMBER_KEPT) {
            fleet_want(c, f->suspects[i], core_mesh_beat_ms(c));
            dials_n++;
        }
    }
}

/* Waits for pub/sub to drain, because neighbours disconnect once this node announces its leave.
 * A process that has just started also waits for its first member, or nobody would hear the leave.
 */
static void finish_drain(struct hs_core *c)
{
    bool awaits_member = c->members.n == 1 && !core_list_is_complete(c) && fleet_awaited_n(c) > 0;

    if (c->now.mono.ms < c->fleet.released_at && (awaits_member || !hs_core_is_flushed(c)))
        return;
    int64_t wait_ms = sooner(LEAVE_TIMEOUTS * (int64_t)c->conf.node_timeout_ms, LEAVE_MS_MAX);

    c->fleet.released_at = c->now.mono.ms + (awaits_restarting_member(c) ? LEAVE_MS_MAX : wait_ms);
    c->fleet.announced_at = c->now.mono.ms;
    if (c->own.grace_ms != 0 && !fleet_has_working_link(c))
        dial_kept_members(c);
    core_life_event(c, LIFE_DRAINED);
}

/* The wait uses up a restart's grace, so a suspect then gets only the time for a refutation. */
static bool may_acknowledge(const struct hs_core *c, uint16_t ix)
{
    const struct member *m = &c->fleet.members[ix];

    if (c->own.grace_ms == 0)
        return core_mesh_is_alive(c, ix) || fleet_may_refute(c, ix);
    if (core_mesh_is_alive(c, ix))
        return !m->is_excused;
    return (fleet_may_refute(c, ix) || m->state == MEMBER_KEPT) &&
           c->now.mono.ms < c->fleet.announced_at + 3 * core_mesh_beat_ms(c) / 2;
}

static bool has_living_member(const struct hs_core *c)
{
    if (awaits_restarting_member(c))
        return true;
    for (uint16_t i = 1; i < c->nodes_hi; i++)
        if (c->mesh.entries[i].key != 0 && may_acknowledge(c, i))
            return true;
    return false;
}

static bool is_last_member(const struct hs_core *c)
{
    return c->members.n == 1 + c->fleet.counts[MEMBER_LEFT];
}

/* A seed that has founded a fleet alone may only have failed to reach the real one. */
static bool was_heard(const struct hs_core *c)
{
    return c->fleet.is_leave_confirmed && !hs_rights_of(c->fleet.standing).is_apart &&
           (c->own.has_joined || !c->conf.has_seeds);
}

/* A stopping process keeps its member list, or local clients would see all members disappear. */
static void finish_leave(struct hs_core *c)
{
    if (c->now.mono.ms < c->fleet.released_at && has_living_member(c))
        return;
    c->fleet.is_leave_confirmed = c->mesh.confirmed_version >= c->mesh.entries[SELF].version ||
                                  (is_last_member(c) && fleet_awaited_n(c) == 0);
    c->own.has_signed_off = was_heard(c);
    core_life_event(c, LIFE_RELEASED);
    core_note(c, HS_NOTE_LEFT, HS_NIL, c->own.grace_ms != 0 ? SELF : HS_NIL, c->own.grace_ms);
    core_act(c, HS_ACT_LEFT);
    if (c->fleet.is_stopping)
        return;
    drop_members(c);
    if (c->mesh.tree != NULL)
        core_tree_stop(c);
    c->saves.members_n = 0; /* the end of the stream is saved at once */
    core_want_save(c);
}

/* Whether a healthy neighbour's record has arrived, which shows that it lists this node. */
static bool is_linked(const struct hs_core *c)
{
    for (uint32_t i = 0; i < c->mesh.neighbours_hi; i++) {
        uint16_t ix = c->mesh.neighbours[i].node;
        if (ix != SELF && c->mesh.entries[ix].record_len > 0 &&
            !has_flag(c, ix, HS_NODE_PFAIL | HS_NODE_FAIL))
            return true;
    }
    return false;
}

void core_fleet_step_end(struct hs_core *c)
{
    struct fleet *f = &c->fleet;

    if (c->own.is_copied)
        fleet_renew_process(c);
    if (f->is_cloned) {
        take_new_id(c);
    } else if (f->is_unlisted) {
        f->was_removed = f->was_ever_removed = f->was_apart = true;
        core_note(c, HS_NOTE_UNLISTED, HS_NIL, HS_NIL, 0);
        drop_members(c);
    }
    c->own.is_copied = f->is_cloned = f->is_unlisted = false;
    if (c->hdr_due)
        core_hdr_build(c); /* a fleet member promises nothing that has to be on disk first */
    if (c->own.life == HS_LIFE_DRAINING)
        finish_drain(c);
    if (c->own.life == HS_LIFE_LEAVING)
        finish_leave(c);
    core_life_event(c, is_linked(c) ? LIFE_LINKED : LIFE_ISOLATED);
    fleet_follow_leave(c);
}

/* A member that has left has told all that it will tell. */
static void show_receipt(const struct hs_core *c, struct hs_topo *t)
{
    bool has_left = c->own.life == HS_LIFE_LEFT;
    bool is_done =
        has_left ? c->fleet.is_leave_confirmed : is_last_member(c) && fleet_knows_audience(c);

    t->record_version = c->mesh.entries[SELF].version + (has_left || c->mesh.is_own_due);
    t->confirmed_version = is_done ? t->record_version : c->mesh.confirmed_version;
}

/* Fills in what a snapshot shows of this node's place in the fleet. */
void core_fleet_show(const struct hs_core *c, struct hs_topo *t)
{
    const struct fleet *f = &c->fleet;

    t->is_fleet = true;
    t->standing = f->standing;
    t->is_rejected = f->is_rejected;
    t->was_removed = f->was_removed;
    t->was_admitted = f->joined_at != 0 && !f->was_removed;
    t->clones_n = f->clones_n;
    t->contact_ms = wall_of(c, f->contact_at);
    t->has_list = core_list_is_complete(c);
    show_receipt(c, t);
    t->is_catching_up = f->restart.is_catching_up;
    t->is_rejoining = fleet_is_rejoining(c);
    t->kept_n = f->counts[MEMBER_KEPT];
    t->confirmations = fleet_quorum(c, SELF);
    t->seeds = f->join.results;
    t->is_unhealthy = f->health.is_unhealthy;
    t->troubles_since_ms = wall_of(c, f->health.troubles_at[HS_TOPO_TROUBLES - 1]);
    t->pauses_since_ms = wall_of(c, f->health.stalls_at[1]);
    t->doubts_reach = f->doubts_reach;
    t->address_source = f->address.is_announced ? HS_ADDRESS_ANNOUNCED : f->address.source;
    memcpy(t->local_ip, f->address.ip, HS_IP_LEN);
    memcpy(t->unproven_ip, fleet_unproven_address(c), HS_IP_LEN);
    t->address_test = t->unproven_ip[0] != '\0' ? f->address.test.outcome : HS_TEST_PENDING;
}
