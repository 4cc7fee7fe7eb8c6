/* zone_gates.c - the few links on which a member's changes and first messages enter another zone.
 *
 * A zone's gates for a member are the first members of that zone behind it on the first ring. A
 * gate's predecessor is in the member's zone, or in a zone with an earlier gate, so every zone is
 * reached. The origins that a gate serves lie on an arc of the ring, which
 * fleet/detector/zone_link.c measures. An origin is named by its key.
 */
#include "overlay/overlay.h"

enum {
    LASTING_MS = 250, /* a change that is on its way arrives sooner */
    SAMPLED_N = 8,    /* of all members' heartbeats in a round, this many compare at once */
};

static bool is_on_arc(const struct hs_core *c, uint64_t origin, uint16_t gate, uint64_t arc)
{
    return hs_wire_ring_distance(origin, c->mesh.entries[gate].key, 0) <= arc;
}

/* In a zone that is not known to be connected, every node is a gate. */
bool core_is_gate(const struct hs_core *c, uint64_t origin)
{
    return c->mesh.gate_arc == 0 || is_on_arc(c, origin, SELF, c->mesh.gate_arc);
}

/* Whether the neighbour gets the origin's news from its own zone. The origin itself is on every
 * arc, and so hears the acknowledgement of its leave. */
bool core_is_suppressed(const struct hs_core *c, const struct neighbour *n, uint64_t origin)
{
    return n->is_suppressed && !is_on_arc(c, origin, n->node, n->gate_arc);
}

/* Whether the change is neither a suspicion, nor a verdict, nor a refutation. */
static bool is_planned(const struct hs_core *c, uint16_t ix, enum hs_mesh_status status)
{
    if (status != HS_MESH_ALIVE)
        return core_record_fields(c, ix).life.has_left;
    return c->mesh.entries[ix].status == HS_MESH_ALIVE || past_of(c, ix)->has_left;
}

/* The origin and the gates of its own zone use all their links, so that a change nearly always
 * needs only one crossing. The first members that hear of an arrival may be in any zone. */
static bool is_near_origin(const struct hs_core *c, uint16_t ix)
{
    const struct entry *e = &c->mesh.entries[ix];
    bool arrives = e->version == 0 || past_of(c, ix)->has_left;

    return ix == SELF || (arrives && e->sender == ix) ||
           (core_is_gate(c, e->key) && core_shares_zone(c, ix));
}

/* Whether suppressed neighbours can do without the change. Call before the entry gets its new
 * version and `status`. */
bool core_change_uses_gates(const struct hs_core *c, uint16_t ix, enum hs_mesh_status status)
{
    return c->mesh.entries[ix].has_texts && is_planned(c, ix, status) && !is_near_origin(c, ix);
}

/* Whether the difference to a suppressed neighbour's hash is worth a summary. Each change makes
 * many links differ for a moment, so a difference has to last, unless hosts have just been lost.
 * Steady changes can hide a lasting difference, so a sample of constant size counts too. */
bool core_suspects_lost_change(struct hs_core *c, uint64_t diff)
{
    struct mesh *m = &c->mesh;

    if (diff != m->far_diff)
        m->far_diff_at = c->now.mono.ms;
    m->far_diff = diff;
    return diff != 0 &&
           (c->now.mono.ms - m->far_diff_at >= LASTING_MS || c->now.mono.ms < m->alarm_until ||
            hs_prng_below(&c->prng, c->members.n) < SAMPLED_N);
}
