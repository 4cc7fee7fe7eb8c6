/* moves.c - gives a known node another address. */
#include "common/common.h"

/* The member has a new address, at which no probe has failed yet (rule 14). */
static void restart_probes(struct hs_core *c, uint16_t ix)
{
    if (!is_overlay(c, ix))
        return;
    c->mesh.entries[ix].is_unanswered = false;
    c->mesh.entries[ix].has_moved = c->mesh.is_review_due = true;
    edit_cold(c, ix)->dial_fails = 0;
}

bool core_has_bus_at(const struct hs_core *c, uint16_t ix, const struct address *a)
{
    struct address known = core_known_address(c, ix);

    return core_node_address_is(c, ix, a->ip, known.port, known.pport, a->cport);
}

/* Changes the address, and keeps the connection to the node. */
void core_address_set(struct hs_core *c, uint16_t ix, const struct address *a)
{
    core_node_address(c, ix, a->ip, a->port, a->pport, a->cport);
    core_node_flags(c, ix, 0, HS_NODE_NOADDR);
    core_note(c, HS_NOTE_ADDRESS_CHANGED, ix, HS_NIL, 0);
    c->above->timer_changed(c, ix);
    c->state.is_due = true;
    core_want_save(c);
}

/* Keeps the link if only client ports change, as after a MEET, which names just one of them. */
void core_address_move(struct hs_core *c, uint16_t ix, const struct address *a)
{
    if (!core_has_bus_at(c, ix, a)) {
        core_close_outbound(c, ix, c->now.mono.ms);
        restart_probes(c, ix);
    }
    core_address_set(c, ix, a);
}
