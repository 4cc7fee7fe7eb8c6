/* zone_link.c - connects this node's availability zone, so that little has to cross between zones.
 *
 * A member links to the next member of its zone on the first ring. Broadcasts and changes then have
 * to enter a zone only at its gates (overlay/zone_gates.c). The rings themselves ignore zones,
 * because their links find the members of a lost zone.
 */
#include "fleet/fleet_calls.h"

enum {
    SPARING_PEERS = 7, /* records would travel too slowly among smaller zones */
    WANTED_BEATS = 2,
    GAP_BEATS = 3,     /* the link to a new adjacent member is up sooner */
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

/* How far back on the first ring the origins lie for which the member is a gate. A zone has two
 * gates for each origin, so that one lost host delays nothing. A member without a zone has no link
 * within a zone, and so is a gate for all origins. */
static uint64_t measure_arc(const struct hs_core *c, uint16_t gate)
{
    const char *zone = core_zone_of(c, gate);
    uint64_t nearest = UINT64_MAX, second = UINT64_MAX;

    for (uint16_t i = 0; zone[0] != '\0' && i < c->nodes_hi; i++) {
        uint64_t distance =
            hs_wire_ring_distance(c->mesh.entries[i].key, c->mesh.entries[gate].key, 0);
        if (distance >= second || i == gate || (i != SELF && !fleet_is_trusted(c, i)) ||
            strcmp(core_zone_of(c, i), zone) != 0)
            continue;
        second = distance < nearest ? nearest : distance;
        nearest = distance < nearest ? distance : nearest;
    }
    return second;
}

/* Keeps the nearest member ahead in pair[0], and the nearest member behind in pair[1]. */
static void keep_adjacent(const struct hs_core *c, uint16_t pair[2], uint16_t ix)
{
    if (pair[0] == SELF || fleet_distance(c, ix, 0) < fleet_distance(c, pair[0], 0))
        pair[0] = ix;
    if (pair[1] == SELF || fleet_distance(c, ix, 0) > fleet_distance(c, pair[1], 0))
        pair[1] = ix;
}

static void find_adjacent(struct hs_core *c)
{
    struct zone_link *z = &c->fleet.zone_link;

    memset(z->adjacent, 0, sizeof(z->adjacent));
    for (uint16_t i = 1; i < c->nodes_hi; i++) {
        if (!fleet_is_trusted(c, i))
            continue;
        keep_adjacent(c, z->adjacent, i);
        if (core_shares_zone(c, i))
            keep_adjacent(c, z->adjacent + 2, i);
    }
}

/* Gates and zone rings reach every member only if adjacent members have links. */
static void review_gap(struct hs_core *c)
{
    struct zone_link *z = &c->fleet.zone_link;
    bool is_linked = true;

    for (size_t k = 0; k < sizeof(z->adjacent) / sizeof(z->adjacent[0]); k++)
        is_linked &= z->adjacent[k] == SELF || core_neighbour_of(c, z->adjacent[k]) != NULL;
    z->unlinked_n = is_linked ? 0 : (uint8_t)sooner(z->unlinked_n + 1, GAP_BEATS);
    c->mesh.has_ring_gap = z->unlinked_n == GAP_BEATS;
}

static void choose(struct hs_core *c)
{
    struct zone_link *z = &c->fleet.zone_link;

    if (c->mesh.changed_at < z->chosen_at && (z->node == SELF || fleet_is_candidate(c, z->node)))
        return;
    z->chosen_at = c->now.mono.ms;
    z->node = find_successor(c);
    z->is_large = z->node != SELF && is_zone_large(c);
    find_adjacent(c);
}

/* An arc is measured again only after a recent change of the table. */
static uint64_t renew_arc(const struct hs_core *c, uint16_t gate, uint64_t arc)
{
    bool has_changed = c->now.mono.ms - c->mesh.changed_at <= 2 * core_mesh_beat_ms(c);

    return arc == 0 || has_changed ? measure_arc(c, gate) : arc;
}

/* Decides which changes the neighbour gets. Call for a new neighbour or successor, and at each
 * beat. */
void fleet_zone_link_suppress(struct hs_core *c, struct neighbour *n)
{
    const struct fleet *f = &c->fleet;
    int64_t settled_at = c->now.mono.ms - SETTLED_BEATS * core_mesh_beat_ms(c);
    bool is_remote = f->zone_link.node != SELF && !core_shares_zone(c, n->node);

    n->gate_arc = is_remote && n->node == f->rings[0].node ? renew_arc(c, n->node, n->gate_arc) : 0;
    n->is_suppressed = is_remote && f->zone_link.is_large &&
                       core_neighbour_of(c, f->zone_link.node) != NULL &&
                       fleet_is_trusted(c, n->node) && f->members[n->node].joined_at <= settled_at;
}

/* During a join burst the next member keeps changing, and the rings need the handshakes more. */
void fleet_zone_link_beat(struct hs_core *c)
{
    struct zone_link *z = &c->fleet.zone_link;

    if (c->conf.zone[0] == '\0')
        *z = (struct zone_link){0};
    else if (c->fleet.list.table_at != 0 && !core_fleet_has_join_burst(c))
        choose(c);
    if (z->node != SELF && fleet_is_candidate(c, z->node))
        fleet_want(c, z->node, WANTED_BEATS * core_mesh_beat_ms(c));
    review_gap(c);
    c->mesh.gate_arc = z->node != SELF ? renew_arc(c, SELF, c->mesh.gate_arc) : 0;
    for (uint32_t i = 0; i < c->mesh.neighbours_hi; i++)
        fleet_zone_link_suppress(c, &c->mesh.neighbours[i]);
}

/* The ring of a zone survives one lost host, but two lost hosts can split the zone. */
void fleet_review_zone_losses(struct hs_core *c)
{
    uint32_t lost_n = 0;

    for (uint32_t k = 0; k < c->fleet.suspects_n && lost_n < 2; k++)
        lost_n += core_shares_zone(c, c->fleet.suspects[k]);
    c->mesh.may_zone_split = lost_n == 2;
}
