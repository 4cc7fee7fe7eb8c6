/* mesh.c - starts and stops the sparse mesh (the overlay), finds the members that still need direct
 * links, and runs the mesh timers. */
#include "cluster/calls.h"

enum {
    CREDITS_PER_DIRECT = 8, /* members to dial directly per non-mesh member found (rule 5) */
    REVIEW_NODES_PER_MS = 100,
};

void core_mesh_start(struct hs_core *c, bool presumes_overlay)
{
    if (c->mesh.is_sparse || !core_mesh_is_enabled(c))
        return;
    c->mesh.vote_floor = c->vote.last_epoch;
    core_overlay_start(c, presumes_overlay);
    core_record_write(c);
}

/* Stops the sparse mesh. Call after all other members were removed, as by CLUSTER RESET. */
void core_mesh_stop(struct hs_core *c)
{
    struct mesh *m = &c->mesh;

    core_mesh_member_removed(c, SELF);
    core_overlay_stop(c);
    m->is_cut_off = false;
    m->majority_suspect_at = 0;
    m->credits = m->voted_n = 0;
}

/* Reads the mesh mode in a member's PING, PONG or MEET (rules 1, 4 and 5). A mesh-capable member
 * turns sparse before it answers a sparse node that it knows; otherwise it was reset. */
void core_mesh_header(struct hs_core *c, struct hs_link l, uint16_t ix, const struct message *m)
{
    struct link *link = core_link(c, l);
    uint8_t mark = hs_wire_marks(m->view->frame).mesh;

    if (mark == HS_MESH_SPARSE)
        core_mesh_start(c, false);
    if (!c->mesh.is_sparse || mark == HS_MESH_SPARSE)
        return;
    const struct entry *e = &c->mesh.entries[ix];
    bool is_reset = link->outbound && m->type == HS_MSG_PONG && e->is_overlay;

    if (e->version % 2 == 1 || (mark != HS_MESH_NONE && !is_reset))
        return;
    if (e->version == 0)
        c->mesh.credits += CREDITS_PER_DIRECT;
    if (mark != HS_MESH_NONE && e->version == 0)
        core_entry_set_overlay(c, ix, false); /* the member may still be joining */
    else
        core_entry_set_stub(c, ix, e->version + 1);
}

/* ---- time ---- */

static int64_t review_at(const struct hs_core *c)
{
    const struct mesh *m = &c->mesh;
    int64_t pause_ms = later(core_mesh_batch_ms(c), c->members.n / REVIEW_NODES_PER_MS);

    return later(m->is_review_due ? 0 : m->review_at, m->reviewed_at + pause_ms);
}

/* When this node's next record is due. Only refuting a suspicion may precede a pending save. */
static int64_t own_at(const struct hs_core *c)
{
    const struct mesh *m = &c->mesh;

    return m->must_refute || (m->is_own_due && !c->hdr_due) ? m->own_at : NEVER;
}

int64_t core_mesh_tick_at(const struct hs_core *c)
{
    const struct mesh *m = &c->mesh;

    if (!m->is_sparse)
        return NEVER;
    int64_t at = sooner(sooner(m->beat_at, review_at(c)), own_at(c));

    return later(sooner(at, core_mesh_flush_at(c)), c->now.mono.ms);
}

void core_mesh_step_end(struct hs_core *c)
{
    /* Handshakes count, or a seed would gossip its first members to every node that meets it. */
    if (c->nodes_n >= c->opts.mesh_nodes)
        core_mesh_start(c, false);
    if (!c->mesh.is_sparse)
        return;
    core_hdr_refresh(c);
    if (core_election_asks(c) != c->mesh.own_ask)
        c->mesh.is_own_due = true;
}

static void beat(struct hs_core *c)
{
    struct mesh *m = &c->mesh;

    m->beat_at = c->now.mono.ms + core_mesh_beat_ms(c);
    core_lag_decay(c);
    core_mesh_beat(c);
    m->reapply_ix = (m->reapply_ix + 1) % c->nodes_hi;
    core_record_reapply(c, (uint16_t)m->reapply_ix);
}

void core_mesh_tick(struct hs_core *c)
{
    struct mesh *m = &c->mesh;
    int64_t now = c->now.mono.ms;

    if (!m->is_sparse)
        return;
    if (now >= m->beat_at)
        beat(c);
    if (now >= review_at(c))
        core_mesh_review(c);
    if (now >= own_at(c) && core_record_write(c))
        core_mesh_tell_replicas(c);
    if (now >= core_mesh_flush_at(c))
        core_mesh_flush(c);
}

/* ---- invariants ---- */

void core_mesh_check(const struct hs_core *c)
{
    const struct mesh *m = &c->mesh;
    uint64_t hash = 0;
    uint32_t overlay_n = 0;

    for (uint16_t i = 0; m->is_sparse && i < c->nodes_hi; i++) {
        const struct entry *e = &m->entries[i];
        HS_ASSERT((e->key != 0) == (is_used(c, i) && !has_flag(c, i, HS_NODE_HANDSHAKE)));
        HS_ASSERT(i == SELF || (e->record_len > 0) == is_record_version(e->version));
        HS_ASSERT(!e->is_overlay || e->version % 2 == 0);
        HS_ASSERT(!is_indirect(c, i) || c->wheel.places[i].slot == NIL16);
        for (int k = 0; k < TALLY_KINDS; k++)
            HS_ASSERT(e->tally[k] == 0 ||
                      (e->tally[k] <= m->tallies_n && m->tallies[e->tally[k] - 1].node == i));
        if (e->neighbour != 0) {
            const struct neighbour *n = core_neighbour_of(c, i);
            HS_ASSERT(n->node == i);
            HS_ASSERT(c->links[n->link.ix].up && c->links[n->link.ix].gen == n->link.gen);
        }
        hash += e->key != 0 ? core_entry_hash(e) : 0;
        overlay_n += e->is_overlay;
    }
    HS_ASSERT(hash == m->hash);
    HS_ASSERT(overlay_n == m->overlay_n);
    if (m->tree != NULL)
        core_tree_check(c);
}
