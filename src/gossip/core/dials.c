/* dials.c - passes the outcome of a connection attempt to the part that has dialled. */
#include "core_int.h"

/* Only a running process sheds a handshake that has waited in its queue. A proxy can do the same
 * for a dead member, but that member would not refute its suspicion. */
static bool is_only_busy(const struct hs_core *c, enum hs_dial_outcome outcome, uint16_t ix)
{
    return outcome == HS_DIAL_SHED && is_overlay(c, ix) &&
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

static void note_rejection(struct hs_core *c, uint16_t ix)
{
    if (is_fleet(c) && c->own.life == HS_LIFE_JOINING) {
        c->fleet.is_rejected = true;
        core_changed(c);
    }
    if (core_fleet_covers(c, ix))
        c->fleet.restart.is_rejected |= c->fleet.members[ix].is_witness;
}

void core_dial_ended(struct hs_core *c, const struct hs_ev_dial_failed *failure)
{
    uint16_t ix = failure->dial.node;
    enum hs_dial_outcome outcome = failure->outcome;

    if (outcome == HS_DIAL_REJECTED || outcome == HS_DIAL_SELF)
        note_rejection(c, ix);
    if (is_join_attempt(c, ix) && outcome == HS_DIAL_SELF) {
        core_fleet_attempt_found_self(c, ix);
    } else if (is_join_attempt(c, ix)) {
        core_fleet_attempt_failed(c, ix, outcome);
    } else if (outcome == HS_DIAL_DEFERRED && !has_flag(c, ix, HS_NODE_HANDSHAKE)) {
        withdraw_request(c, ix);
    } else if (is_only_busy(c, outcome, ix)) {
        withdraw_request(c, ix);
        (core_fleet_covers(c, ix) ? core_fleet_answered : core_answered)(c, ix);
    } else if (core_fleet_covers(c, ix)) {
        core_fleet_dial_failed(c, ix, outcome == HS_DIAL_REFUSED);
    } else {
        core_dial_failed(c, failure);
    }
}

static bool is_dialled_by_fleet(struct hs_core *c, uint16_t ix)
{
    return core_fleet_covers(c, ix) || is_join_attempt(c, ix);
}

/* The TLS handshake begins. */
void core_dial_connected(struct hs_core *c, uint16_t ix)
{
    edit_cold(c, ix)->link_state = LINK_SECURING;
    if (!is_dialled_by_fleet(c, ix))
        core_dial_securing(c, ix);
}

void core_dial_linked(struct hs_core *c, struct hs_link link, uint16_t ix)
{
    (is_dialled_by_fleet(c, ix) ? core_fleet_connected : core_dial_succeeded)(c, link, ix);
}
