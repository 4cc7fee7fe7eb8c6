/* mesh_marks.c - keeps the mesh's probes, tallies and rings in step with the member table. */
#include "cluster/calls.h"

void core_mesh_unanswered(struct hs_core *c, uint16_t ix)
{
    if (!c->mesh.entries[ix].is_unanswered)
        edit_past(c, ix)->unanswered_at = c->now.mono.ms;
    c->mesh.entries[ix].is_unanswered = true;
}

/* Records a failed local probe. A newer record cancels a refused connection, but not a timeout. */
void core_mesh_pfail(struct hs_core *c, uint16_t ix)
{
    if (!c->mesh.is_sparse)
        return;
    struct entry *e = &c->mesh.entries[ix];

    e->is_observed = c->mesh.is_review_due = true;
    if (e->is_overlay && e->status != HS_MESH_GONE)
        core_mesh_unanswered(c, ix);
}

/* A member outside the mesh cannot clear its own FAIL status, so a node with its PONG does so. */
void core_mesh_fail_cleared(struct hs_core *c, uint16_t ix)
{
    if (c->mesh.is_sparse && !is_overlay(c, ix) && c->mesh.entries[ix].status == HS_MESH_FAIL)
        core_entry_set_stub(c, ix, (c->mesh.entries[ix].version + 1) | 1);
}

void core_mesh_entry_changed(struct hs_core *c, uint16_t ix, enum hs_mesh_status was)
{
    const struct entry *e = &c->mesh.entries[ix];

    if (e->status == HS_MESH_FAIL && ix == cold_of(c, SELF)->master && e->is_overlay &&
        c->manual.end_at == 0)
        c->election.phase = ELECTION_NONE; /* drop the election backoff of an earlier failure */
    if (was == HS_MESH_FAIL)
        core_tally_drop(c, ix, TALLY_REPORTS); /* the member has refuted its FAIL status */
    if (e->version % 2 == 1 && e->status == HS_MESH_ALIVE)
        core_tally_drop(c, ix, TALLY_VOTES);
}

void core_mesh_member_removed(struct hs_core *c, uint16_t ix)
{
    struct mesh *m = &c->mesh;

    core_tally_drop(c, ix, TALLY_REPORTS);
    core_tally_drop(c, ix, TALLY_VOTES);
    m->healed = m->healed == ix ? SELF : m->healed;
    for (int k = 0; k < RINGS; k++)
        m->rings[k].first = m->rings[k].first == ix ? SELF : m->rings[k].first;
}

void core_mesh_link_lost(struct hs_core *c, uint16_t ix)
{
    const struct cold *n = cold_of(c, ix);

    if (has_standing_link(c, ix))
        core_node_changed(c, ix);
    if (!c->mesh.is_sparse)
        return;
    /* No heartbeat may follow to correct one that a newer record has overtaken. */
    if (c->mesh.entries[ix].record_len > 0 && !shares_our_master(c, ix))
        core_offset_from_record(c, ix);
    if (c->mesh.entries[ix].wants != 0 && n->link_state != LINK_UP && c->hot[ix].ping_sent == 0)
        c->mesh.is_review_due = true;
    if (is_indirect(c, ix) && n->link_state == LINK_NONE && c->hot[ix].ping_sent != 0) {
        c->hot[ix].ping_sent = 0; /* the member is not dialled again, so no reply can come */
        core_cache_sync(c, ix);
    }
}
