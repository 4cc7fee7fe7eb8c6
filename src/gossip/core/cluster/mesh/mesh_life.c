/* mesh_life.c - how a named cluster follows the restarts and departures of members that expire. */
#include "cluster/calls.h"

/* A member that has left gets the status fail without failure reports. */
static void mark_left(struct hs_core *c, uint16_t ix)
{
    edit_past(c, ix)->fail_at = c->now.mono.ms;
    edit_past(c, ix)->failed_by = 0;
    core_node_flags(c, ix, HS_NODE_FAIL, HS_NODE_PFAIL);
    core_mesh_raise(c, ix, HS_MESH_FAIL);
    core_note(c, HS_NOTE_MEMBER_LEFT, ix, HS_NIL, 0);
}

/* Discards the probes and failure reports that concerned the member's previous process. */
static void restarted(struct hs_core *c, uint16_t ix)
{
    struct entry *e = &c->mesh.entries[ix];

    e->has_listed_us = e->is_unanswered = false;
    core_tally_drop(c, ix, TALLY_REPORTS);
    if (has_flag(c, ix, HS_NODE_PFAIL))
        core_clear_failure(c, ix);
    if (c->hot[ix].ping_sent != 0) {
        c->hot[ix].ping_sent = c->now.mono.ms;
        core_cache_sync(c, ix);
        core_reschedule(c, ix);
    }
}

/* Call before the life cycle of the member's new record is stored. */
void core_mesh_read_life(struct hs_core *c, uint16_t ix, const struct hs_life_ext *life)
{
    if (life->reap_after_ms != 0)
        core_address_forget(c, ix);
    if (life->reap_after_ms != 0 && life->process != c->mesh.entries[ix].process)
        restarted(c, ix);
    if (life->has_left)
        mark_left(c, ix);
    else if (past_of(c, ix)->has_left)
        core_clear_failure(c, ix);
}
