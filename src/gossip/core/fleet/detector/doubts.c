/* doubts.c - the suspicions that a node keeps to itself, because it may be at fault (rule 3).
 *
 * A doubt leaves the member's entry alive. Doubts have one likely cause, so they end together or
 * become shared suspicions together.
 */
#include "fleet/fleet_calls.h"

/* A doubted member is reaped early, or this node could bring back a member that the fleet has
 * reaped meanwhile. */
void fleet_doubt(struct hs_core *c, uint16_t ix)
{
    if (!fleet_is_trusted(c, ix))
        return;
    struct past *p = edit_past(c, ix);

    fleet_suspect(c, ix, c->now.mono.ms);
    p->down_at = later(c->now.mono.ms - core_mesh_timeout_ms(c), 1);
    p->absent_at = NEVER;
    core_fleet_down_since(
        c, ix,
        c->now.mono.ms - life_skew_ms(c->mesh.entries[ix].reap_after_ms, c->conf.node_timeout_ms));
}

void fleet_share_doubts(struct hs_core *c)
{
    const struct fleet *f = &c->fleet;
    uint32_t doubts_n = 0;

    for (uint32_t i = 0; i < f->suspects_n; i++)
        doubts_n += fleet_is_doubted(c, f->suspects[i]);
    int64_t age_ms = doubts_n > MASS_MIN ? MASS_TIMEOUTS * (int64_t)c->conf.node_timeout_ms : 0;

    for (uint32_t i = f->suspects_n; i-- > 0;) {
        uint16_t ix = f->suspects[i];
        if (fleet_is_doubted(c, ix) && c->now.mono.ms - past_of(c, ix)->suspect_at >= age_ms)
            core_mesh_raise(c, ix, HS_MESH_SUSPECT);
    }
}

static void drop_doubt(struct hs_core *c, uint16_t ix)
{
    edit_past(c, ix)->shunned_until = 0;
    fleet_revive(c, ix);
}

/* A doubted member has replied. Several working links show that the fault has ended. A member that
 * has left the answers may have failed meanwhile, so only its own reply or a table revives it. */
void fleet_end_doubt(struct hs_core *c, uint16_t replier)
{
    struct fleet *f = &c->fleet;
    bool has_links = fleet_working_links_n(c) >= RINGS;

    drop_doubt(c, replier);
    f->doubts_await_table = true;
    for (uint32_t i = f->suspects_n; has_links && i-- > 0;) {
        uint16_t ix = f->suspects[i];
        if (fleet_is_doubted(c, ix) && member_may_be_listed(f->members[ix].state))
            drop_doubt(c, ix);
    }
}

/* Call after each frame of a neighbour. A whole table has the status of every member that has
 * failed. An unhealthy neighbour may be cut off too, and then knows nothing about the others. */
void fleet_doubts_compare(struct hs_core *c, const struct neighbour *n, uint64_t hash)
{
    struct fleet *f = &c->fleet;

    if ((n->flags & HS_MESH_UNHEALTHY) != 0)
        f->doubts_await_table = false;
    if (!f->doubts_await_table || !fleet_has_table(c, n, hash))
        return;
    f->doubts_await_table = false;
    for (uint32_t i = f->suspects_n; i-- > 0;)
        if (fleet_is_doubted(c, f->suspects[i]))
            drop_doubt(c, f->suspects[i]);
}
