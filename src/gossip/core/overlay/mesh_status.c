/* mesh_status.c - how this node's own observations change an entry, and what the rest of the core
 * has to do when a member becomes direct or an overlay member.
 */
#include "overlay/overlay.h"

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
    } else if (cold_of(c, ix)->link_state == LINK_NONE) {
        edit_cold(c, ix)->reconnect_at = c->now.mono.ms;
    }
    core_cache_sync(c, ix);
    core_cache_move(c, ix);
    c->above->timer_changed(c, ix);
    core_node_changed(c, ix);
}

void core_entry_set_stub(struct hs_core *c, uint16_t ix, uint64_t version)
{
    HS_ASSERT(version % 2 == 1);

    core_entry_set(c, ix, version, HS_MESH_ALIVE);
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

/* Another process contradicts the member's record. If the member runs, it writes a new record. */
void core_entry_doubt(struct hs_core *c, uint16_t ix)
{
    if (core_expires(c, ix))
        core_mesh_raise(c, ix, HS_MESH_SUSPECT);
}

/* Enters the overlay. The caller then writes this node's first record. */
void core_overlay_start(struct hs_core *c, bool presumes_overlay)
{
    struct mesh *m = &c->mesh;

    m->is_sparse = m->must_refute = m->is_review_due = true;
    m->beat_at = c->now.mono.ms + hs_prng_below(&c->prng, (uint32_t)core_mesh_beat_ms(c));
    for (uint32_t i = 0; i < c->members.n; i++) {
        uint16_t ix = c->members.nodes[i];
        core_entry_add(c, ix);
        if (presumes_overlay && ix != SELF)
            core_entry_set_overlay(c, ix, true);
    }
}

/* Leaves the overlay. Call after all other members were removed. */
void core_overlay_stop(struct hs_core *c)
{
    if (!c->mesh.is_sparse)
        return;
    c->mesh.heard_version = c->mesh.entries[SELF].version;
    core_entry_remove(c, SELF);
    c->mesh.is_sparse = false;
}
