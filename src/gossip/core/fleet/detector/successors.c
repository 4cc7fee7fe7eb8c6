/* successors.c - chooses the members that this node dials (rules 1, 5 and 7).
 *
 * The successor on ring 0 is always the nearest reachable member. That ring therefore connects the
 * fleet, and gives every member a watcher. The other rings keep a link for as long as it works.
 */
#include "fleet/fleet_calls.h"

enum {
    WIDTH = 8,            /* dials per ring in a wide search */
    UNSHUN_TIMEOUTS = 2,  /* bounds the suspicions that steady losses cause on a broken path */
    REBALANCE_MS = 60000, /* on average between two replacements of a working link */
};

/* A lost member may have been the last watcher of a member that this node shuns. */
static void end_shunning(struct hs_core *c)
{
    struct fleet *f = &c->fleet;

    f->has_loss = false;
    f->rings[0].is_due = true; /* also for a member whose shunning has expired */
    for (uint16_t i = 1; i < c->nodes_hi; i++) {
        if (fleet_is_trusted(c, i) && fleet_is_shunned(c, i)) {
            edit_past(c, i)->shunned_until = 0;
            f->unshuns_at = c->now.mono.ms + UNSHUN_TIMEOUTS * (int64_t)c->conf.node_timeout_ms;
        }
    }
}

/* The nearest candidate behind `after` on the ring, or SELF. */
static uint16_t find_next(const struct hs_core *c, uint32_t ring, uint16_t after)
{
    uint64_t from = fleet_distance(c, after, ring), best = UINT64_MAX;
    uint16_t found = SELF;

    for (uint16_t i = 1; i < c->nodes_hi; i++) {
        uint64_t distance = fleet_distance(c, i, ring);
        if (distance > from && distance < best && fleet_is_candidate(c, i)) {
            best = distance;
            found = i;
        }
    }
    return found;
}

/* A suspect stays a successor while its link lasts, so that a slow member costs few handshakes. */
static bool is_usable(const struct hs_core *c, uint32_t ring, uint16_t ix)
{
    enum member_state state = c->fleet.members[ix].state;

    if (state == MEMBER_UNKNOWN || member_is_settled(state))
        return false;
    if (core_neighbour_of(c, ix) == NULL)
        return fleet_is_candidate(c, ix);
    const struct watch *w = fleet_watch_of(c, ix);

    return (ring != 0 && !fleet_search_is_wide(c)) || fleet_is_trusted(c, ix) ||
           (w != NULL && !w->has_missed);
}

static void replace(struct hs_core *c, uint32_t ring, bool has_failed)
{
    struct successor *s = &c->fleet.rings[ring];
    uint32_t width = has_failed && fleet_search_is_wide(c) ? WIDTH : 1;
    uint16_t next = find_next(c, ring, SELF);

    if (!has_failed && s->node != SELF && next != s->node)
        fleet_linger(c, s->node);
    s->node = next != SELF && fleet_watch(c, next) != NULL ? next : SELF;
    s->is_due = false;
    if (ring == 0 && core_neighbour_of(c, next) != NULL)
        fleet_zone_link_suppress(c, core_neighbour_of(c, next));
    for (uint32_t k = 1; next != SELF && k < width; k++)
        if ((next = find_next(c, ring, next)) != SELF)
            fleet_want(c, next, core_mesh_timeout_ms(c));
}

/* Successors that are chosen from a short table would soon have to be replaced. */
static bool is_table_ready(struct hs_core *c)
{
    const struct fleet *f = &c->fleet;

    return !fleet_has_working_link(c) ||
           (f->list.table_at != 0 && fleet_is_due(c, f->list.table_at + core_mesh_beat_ms(c)));
}

/* Returns whether every ring has its successor, with a link that works. */
bool fleet_review_successors(struct hs_core *c)
{
    bool are_linked = true;

    for (uint32_t k = 0; k < RINGS; k++) {
        struct successor *s = &c->fleet.rings[k];
        bool has_failed = s->node != SELF && !is_usable(c, k, s->node);

        if (has_failed || (s->is_due && !fleet_is_opening_link(c) && is_table_ready(c)))
            replace(c, k, has_failed);
        bool is_linked = s->node != SELF && core_neighbour_of(c, s->node) != NULL;

        are_linked = are_linked && is_linked && !s->is_due;
    }
    return are_linked;
}

/* A replaced link costs a handshake, so a working link stays while CPU time is short. */
static void rebalance(struct hs_core *c)
{
    struct fleet *f = &c->fleet;

    f->rebalance_at = c->now.mono.ms + REBALANCE_MS / 2 + hs_prng_below(&c->prng, REBALANCE_MS);
    f->rings[0].is_due = true; /* a member may no longer be shunned */
    if (!core_fleet_has_join_burst(c) && c->delay.ms == 0)
        f->rings[1 + hs_prng_below(&c->prng, RINGS - 1)].is_due = true;
}

void fleet_successors_beat(struct hs_core *c)
{
    struct fleet *f = &c->fleet;

    if (f->health.score == 0 && !fleet_is_opening_link(c))
        f->search = (struct search){0};
    if (f->has_loss && c->now.mono.ms >= f->unshuns_at)
        end_shunning(c);
    if (c->now.mono.ms >= f->rebalance_at)
        rebalance(c);
    for (uint32_t k = 0; k < RINGS; k++) /* a young or small fleet has too few links otherwise */
        if (f->rings[k].node == SELF || (c->members.n <= SMALL_FLEET_MAX && k != 0))
            f->rings[k].is_due = true;
    fleet_send_heartbeat(c, f->rings[c->mesh.beats_n % RINGS].node);
}
