/* change_tree.c - the spanning tree over which a zone's members spread routine records.
 *
 * Each member tells its neighbours in the zone its place: the lowest ID that it can reach, which is
 * the root, and its distance to that root. A member's parent is a neighbour that is one step
 * nearer. The tree follows from distances alone, so concurrent changes cannot damage it, as they do
 * a tree that is pruned on duplicates.
 *
 * A link between a parent and a child is a branch. Another link is spare if both ends have the same
 * root, because the branches then connect them. Every other link floods: between zones, between
 * different roots, to a member without a place, and to a release that knows no tree. A spare link
 * still carries each record with its next heartbeat, so a silent parent loses nothing. When a
 * steady flow of records stops, a member sends such a heartbeat early, because its parent may be
 * lost.
 *
 * A root that is suspected or has left is dropped at once, because every member has its entry. If
 * a running root is merely out of reach, the distances count up to DEPTH_MAX.
 */
#include "fleet/fleet_calls.h"

enum { DEPTH_MAX = 64 }; /* a member beyond it roots a further tree; a large zone needs about 15 */

/* In a join burst, the links change too often for a tree. */
static bool takes_a_place(const struct hs_core *c)
{
    return !c->fleet.health.is_unhealthy && !core_fleet_has_join_burst(c) && !core_is_departing(c);
}

static bool is_in_tree(const struct hs_core *c, const struct neighbour *n)
{
    return n->node != SELF && n->heard.depth != PLACE_NONE && fleet_is_trusted(c, n->node) &&
           core_shares_zone(c, n->node);
}

static bool may_be_parent(struct hs_core *c, const struct neighbour *n)
{
    if (!is_in_tree(c, n) || n->heard.is_child || n->heard.depth >= DEPTH_MAX)
        return false;
    uint16_t root = core_index_find(c, n->heard.root.hex);

    return root != NIL16 && root != SELF && fleet_is_trusted(c, root) && core_shares_zone(c, root);
}

/* The parent stays while no neighbour is better. */
static void choose_place(struct hs_core *c)
{
    struct mesh *m = &c->mesh;
    struct tree_place best = {c->hot[SELF].id, takes_a_place(c) ? PLACE_ROOT : PLACE_NONE, false};
    uint16_t parent = SELF;

    for (uint32_t i = 0; best.depth != PLACE_NONE && i < m->neighbours_hi; i++) {
        const struct neighbour *n = &m->neighbours[i];
        if (!may_be_parent(c, n))
            continue;
        int order = memcmp(n->heard.root.hex, best.root.hex, HS_ID_LEN);

        order = order != 0 ? order : n->heard.depth + 1 - best.depth;
        if (order < 0 || (order == 0 && n->node == m->parent)) {
            best = (struct tree_place){n->heard.root, (uint8_t)(n->heard.depth + 1), false};
            parent = n->node;
        }
    }
    m->place = best;
    m->parent = parent;
}

static bool has_same_root(const struct tree_place *a, const struct tree_place *b)
{
    return a->depth != PLACE_NONE && b->depth != PLACE_NONE &&
           memcmp(a->root.hex, b->root.hex, HS_ID_LEN) == 0;
}

static enum route route_of(const struct hs_core *c, const struct neighbour *n)
{
    if (!is_in_tree(c, n) || !has_same_root(&n->heard, &c->mesh.place))
        return ROUTE_FLOOD;
    return n->node == c->mesh.parent || n->heard.is_child ? ROUTE_BRANCH : ROUTE_SPARE;
}

/* A neighbour that overestimates this node's distance only misses a shorter path, so that news
 * waits for another frame. An underestimate can close a loop. */
static bool must_hear_place(const struct hs_core *c, const struct neighbour *n)
{
    struct tree_place own = core_place_for(c, n);

    if (!n->knows_places || (own.depth == PLACE_NONE && n->told.depth == PLACE_NONE))
        return false;
    return core_shares_zone(c, n->node) &&
           (!has_same_root(&own, &n->told) || own.is_child != n->told.is_child ||
            own.depth > n->told.depth);
}

void fleet_review_change_tree(struct hs_core *c)
{
    choose_place(c);
    for (uint32_t i = 0; i < c->mesh.neighbours_hi; i++) {
        struct neighbour *n = &c->mesh.neighbours[i];
        if (n->node == SELF)
            continue;
        core_set_route(c, n, route_of(c, n));
        if (must_hear_place(c, n))
            core_owe_place(c, n);
    }
}

void core_fleet_read_place(struct hs_core *c, struct neighbour *n, const struct hs_item *item)
{
    if (n == NULL)
        return;
    n->knows_places = true;
    n->heard.depth = (uint8_t)(item->number > DEPTH_MAX ? DEPTH_MAX : item->number);
    n->heard.is_child = item->small != 0;
    memcpy(n->heard.root.hex, item->id, HS_ID_LEN);
    fleet_review_change_tree(c);
}

/* Call for each routine record. Only two records within half a beat are a flow, so a single change
 * costs no poll. */
void core_fleet_tree_carried(struct hs_core *c)
{
    struct fleet *f = &c->fleet;
    int64_t now = c->now.mono.ms, gap_ms = core_mesh_beat_ms(c) / 2;

    f->poll_at = f->carried_at != 0 && now - f->carried_at < gap_ms ? now + gap_ms : 0;
    f->carried_at = now;
}

void fleet_poll_spare_link(struct hs_core *c)
{
    const struct neighbour *spare = core_best_spare(c);

    c->fleet.poll_at = 0;
    if (spare != NULL)
        fleet_send_heartbeat(c, spare->node);
}
