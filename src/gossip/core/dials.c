/* dials.c - passes the outcome of a connection attempt to the part that has dialled. */
#include "core_int.h"

/* Only a running process sheds a handshake that has waited in its queue. A proxy can do the same
 * for a dead member, but that member would not refute its suspicion. */
static bool is_only_busy(const struct hs_core *c, const struct hs_event *ev, uint16_t ix)
{
    return ev->handshake_end == HS_HANDSHAKE_SHED && is_overlay(c, ix) &&
           c->mesh.entries[ix].status == HS_MESH_ALIVE &&
           c->now.mono.ms - cold_of(c, ix)->reconnect_at >= HS_HANDSHAKE_START_MS;
}

/* A handshake that had no CPU time is no miss. The dial is repeated if it is still wanted. */
static void withdraw_request(struct hs_core *c, uint16_t ix)
{
    c->hot[ix].ping_sent = 0;
    core_close_outbound(c, ix, c->now.mono.ms);
    core_cache_sync(c, ix);
}

static void failed(struct hs_core *c, const struct hs_event *ev, uint16_t ix)
{
    if (is_join_attempt(c, ix) && ev->is_self) {
        core_fleet_attempt_found_self(c, ix);
    } else if (is_join_attempt(c, ix)) {
        core_fleet_attempt_failed(c, ix, ev->refused, ev->handshake_end);
    } else if (ev->handshake_end == HS_HANDSHAKE_DEFERRED && !has_flag(c, ix, HS_NODE_HANDSHAKE)) {
        withdraw_request(c, ix);
    } else if (is_only_busy(c, ev, ix)) {
        withdraw_request(c, ix);
        (core_fleet_covers(c, ix) ? core_fleet_answered : core_answered)(c, ix);
    } else if (core_fleet_covers(c, ix)) {
        core_fleet_dial_failed(c, ix, ev->refused);
    } else {
        core_dial_failed(c, ev);
    }
}

/* Handles HS_EV_SECURING, HS_EV_DIAL_FAILED or HS_EV_LINK_UP of the node's current dial. */
void core_dial_outcome(struct hs_core *c, const struct hs_event *ev, uint16_t ix)
{
    bool is_fleets = core_fleet_covers(c, ix) || is_join_attempt(c, ix);

    if (ev->is_rejected && is_fleet(c) && c->own.life == HS_LIFE_JOINING) {
        c->fleet.is_rejected = true;
        core_changed(c);
    }
    if (ev->is_rejected && core_fleet_covers(c, ix))
        c->fleet.restart.is_rejected |= c->fleet.members[ix].is_witness;
    if (ev->type == HS_EV_LINK_UP) {
        (is_fleets ? core_fleet_connected : core_dial_succeeded)(c, ev->link, ix);
    } else if (ev->type == HS_EV_SECURING) {
        edit_cold(c, ix)->link_state = LINK_SECURING;
        if (!is_fleets)
            core_dial_securing(c, ix);
    } else {
        failed(c, ev, ix);
    }
}
