/* mesh_status.c - how this node's own observations change an entry, and what the rest of the core
 * has to do when a member becomes direct or an overlay member.
 */
#include "core_int.h"

void core_entry_set_overlay(struct hs_core *c, uint16_t ix, bool is_on)
{
    struct entry *e = &c->mesh.entries[ix];

    if (e->is_overlay == is_on)
        return;
    e->is_overlay = is_on;
    e->wants = 0;
    e->is_unanswered = false;
    e->keep_until = c->now.mono.ms + 2 * core_mesh_beat_ms(c);
    c->mesh.overlay_n += is_on ? 1 : UINT32_MAX;
    core_mesh_review_soon(c);
    if (is_on) {
        c->hot[ix].ping_sent = 0;
        core_node_peer(c, ix, PEER_HEARSAY);
    } else if (c->cold[ix].link_state == LINK_NONE) {
        c->cold[ix].reconnect_at = c->now.mono.ms;
    }
    core_cache_sync(c, ix);
    core_cache_move(c, ix);
    core_reschedule(c, ix);
    core_node_changed(c, ix);
}

void core_entry_set_stub(struct hs_core *c, uint16_t ix, uint64_t version)
{
    HS_ASSERT(version % 2 == 1);

    core_entry_set(c, ix, version, HS_MESH_ALIVE);
    core_tally_drop(c, ix, TALLY_VOTES);
    core_entry_set_overlay(c, ix, false);
}

void core_mesh_raise(struct hs_core *c, uint16_t ix, enum hs_mesh_status status)
{
    if (!c->mesh.is_sparse)
        return;
    const struct entry *e = &c->mesh.entries[ix];

    if (e->key != 0 && status > e->status && (e->is_overlay || status == HS_MESH_FAIL))
        core_entry_set(c, ix, e->version, status);
}

/* Records a failed local probe. A newer record cancels a refused connection, but not a timeout. */
void core_mesh_pfail(struct hs_core *c, uint16_t ix)
{
    if (!c->mesh.is_sparse)
        return;
    struct entry *e = &c->mesh.entries[ix];

    e->is_observed = c->mesh.is_review_due = true;
    e->is_unanswered = e->is_unanswered || (e->is_overlay && e->status != HS_MESH_GONE);
}

/* A member outside the mesh cannot clear its own FAIL status, so a node with its PONG does so. */
void core_mesh_fail_cleared(struct hs_core *c, uint16_t ix)
{
    if (c->mesh.is_sparse && !is_overlay(c, ix) && c->mesh.entries[ix].status == HS_MESH_FAIL)
        core_entry_set_stub(c, ix, (c->mesh.entries[ix].version + 1) | 1);
}

/* The member has a new address, at which no probe has failed yet (rule 14). */
void core_mesh_moved(struct hs_core *c, uint16_t ix)
{
    if (!is_overlay(c, ix))
        return;
    c->mesh.entries[ix].is_unanswered = false;
    c->mesh.entries[ix].has_moved = c->mesh.is_review_due = true;
    c->cold[ix].dial_fails = 0;
}
