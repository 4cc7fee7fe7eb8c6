/* zone_link.c - connects this node's availability zone, so that little has to cross between zones.
 *
 * A member links to the next member of its zone on the first ring. A broadcast then has to enter a
 * zone only once. A changed record crosses only on the first ring, which reaches every member. The
 * rings themselves ignore zones, because their links find the members of a lost zone.
 */
#include "fleet/fleet_calls.h"

enum {
    SPARING_PEERS = 7, /* records would travel too slowly among smaller zones */
    WANTED_BEATS = 2,
    SETTLED_BEATS = 5, /* a new member has all its links by then */
};

static bool is_zone_peer(const struct hs_core *c, uint16_t ix)
{
    return fleet_is_candidate(c, ix) && core_shares_zone(c, ix);
}

static uint16_t find_successor(const struct hs_core *c)
{
    uint64_t best = UINT64_MAX;
    uint16_t found = SELF;

    for (uint16_t i = 1; i < c->nodes_hi; i++) {
        if (fleet_distance(c, i, 0) < best && is_zone_peer(c, i)) {
            best = fleet_distance(c, i, 0);
            found = i;
        }
    }
    return found;
}

static bool is_zone_large(const struct hs_core *c)
{
    uint32_t n = 0;

    for (uint16_t i = 1; i < c->nodes_hi && n < SPARING_PEERS; i++)
        n += is_zone_peer(c, i);
    return n == SPARING_PEERS;
}

static void choose(struct hs_core *c)
{
    struct zone_link *z = &c->fleet.zone_link;

    if (c->mesh.changed_at < z->chosen_at && (z->node == SELF || fleet_is_candidate(c, z->node)))
        return;
    z->chosen_at = c->now.mono.ms;
    z->node = find_successor(c);
    z->is_large = z->node != SELF && is_zone_large(c);
}

static void spare_neighbours(struct hs_core *c)
{
    const struct fleet *f = &c->fleet;
    int64_t settled_at = c->now.mono.ms - SETTLED_BEATS * core_mesh_beat_ms(c);
    bool may_spare = f->zone_link.is_large && core_neighbour_of(c, f->zone_link.node) != NULL;

    for (uint32_t i = 0; i < c->mesh.neighbours_hi; i++) {
        struct neighbour *n = &c->mesh.neighbours[i];
        n->is_spared = may_spare && n->node != SELF && n->node != f->rings[0].node &&
                       fleet_is_trusted(c, n->node) &&
                       f->members[n->node].joined_at <= settled_at && !core_shares_zone(c, n->node);
    }
}

/* During a rush the next member keeps changing, and the rings need the handshakes more. */
void fleet_zone_link_beat(struct hs_core *c)
{
    struct zone_link *z = &c->fleet.zone_link;

    if (c->conf.zone[0] == '\0' || c->members.n <= SMALL_FLEET_MAX)
        *z = (struct zone_link){0};
    else if (c->fleet.list.table_at != 0 && !core_fleet_has_rush(c))
        choose(c);
    if (z->node != SELF && fleet_is_candidate(c, z->node))
        fleet_want(c, z->node, WANTED_BEATS * core_mesh_beat_ms(c));
    spare_neighbours(c);
}
