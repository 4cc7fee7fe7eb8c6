/* mesh_neighbours.c - the members that we exchange updates with, and their pending updates.
 *
 * A few bits per neighbour and member say that the member's status, record or tally has to be sent.
 * Any number of changes between two flushes therefore costs one item, and no queue can overflow.
 */
#include "overlay/overlay.h"

enum { BUSY_PAUSE_MS = 500, SLACK_PART = 4 };

uint32_t core_owed_stride(const struct hs_core_opts *opts)
{
    return opts->nodes_max / OWED_PER_BYTE + 8; /* the last byte can be read as a whole word */
}

uint8_t *core_owed_of(const struct hs_core *c, const struct neighbour *n)
{
    return c->mesh.owed + (size_t)(n - c->mesh.neighbours) * core_owed_stride(&c->opts);
}

/* NULL if the member is no neighbour. */
struct neighbour *core_neighbour_of(const struct hs_core *c, uint16_t ix)
{
    uint16_t place = c->mesh.entries[ix].neighbour;

    return place == 0 ? NULL : &c->mesh.neighbours[place - 1];
}

/* A child's link waits a little longer than the parent's, so that the parent's next batch usually
 * ends the pause. Otherwise each hop would add a timer and a delay. */
void core_pause_branch(const struct hs_core *c, struct neighbour *n)
{
    int64_t ms = core_mesh_batch_ms(c);
    bool follows_parent = c->mesh.parent != SELF && n->node != c->mesh.parent;

    n->branch_at = c->now.mono.ms + ms + (follows_parent ? ms / SLACK_PART : 0);
}

void core_schedule_branch(struct hs_core *c, const struct neighbour *n)
{
    int64_t at = later(n->branch_at, 1);

    c->mesh.branch_at = c->mesh.branch_at != 0 ? sooner(c->mesh.branch_at, at) : at;
}

static void schedule(struct hs_core *c, struct neighbour *n, enum route route)
{
    if (n->owed_n == 0 || route < n->pending_route)
        n->pending_route = (uint8_t)route;
    if (route == ROUTE_FLOOD)
        c->mesh.routine.is_due = true;
    else if (route == ROUTE_BRANCH)
        core_schedule_branch(c, n);
}

static void owe_by(struct hs_core *c, struct neighbour *n, uint16_t ix, uint32_t what,
                   enum route route)
{
    uint8_t *byte = core_owed_of(c, n) + ix / OWED_PER_BYTE;
    uint32_t shift = 4U * (ix % OWED_PER_BYTE);

    schedule(c, n, route);
    n->owed_n += (*byte >> shift & OWES_ANY) == 0;
    *byte = (uint8_t)(*byte | what << shift);
}

/* Queues an update for a neighbour, which may be NULL. A record includes its status. */
void core_owe(struct hs_core *c, struct neighbour *n, uint16_t ix, uint32_t what)
{
    if (n != NULL)
        owe_by(c, n, ix, what, ROUTE_FLOOD);
}

/* A link that is no longer spare delivers what it has held back. */
void core_set_route(struct hs_core *c, struct neighbour *n, enum route route)
{
    n->route = (uint8_t)route;
    if (n->owed_n > 0 && route < n->pending_route)
        schedule(c, n, route);
}

struct tree_place core_place_for(const struct hs_core *c, const struct neighbour *n)
{
    struct tree_place place = c->mesh.place;

    place.is_child = n->node == c->mesh.parent;
    return place;
}

void core_owe_place(struct hs_core *c, struct neighbour *n)
{
    n->owes_place = true;
    core_schedule_branch(c, n);
}

void core_owe_no_more(struct hs_core *c, struct neighbour *n, uint16_t ix, uint32_t what)
{
    if (n == NULL)
        return;
    uint8_t *byte = core_owed_of(c, n) + ix / OWED_PER_BYTE;
    uint32_t shift = 4U * (ix % OWED_PER_BYTE), had = *byte >> shift & OWES_ANY;

    n->owed_n -= had != 0 && (had & ~what) == 0;
    *byte = (uint8_t)(*byte & ~(what << shift));
}

void core_owe_all(struct hs_core *c, uint16_t ix, uint32_t what)
{
    for (uint32_t i = 0; i < c->mesh.neighbours_hi; i++)
        if (c->mesh.neighbours[i].node != SELF)
            core_owe(c, &c->mesh.neighbours[i], ix, what);
}

/* Queues a changed entry for the neighbours that need it from this node. */
void core_owe_change(struct hs_core *c, uint16_t ix, uint32_t what, bool uses_gates, bool uses_tree)
{
    const struct entry *e = &c->mesh.entries[ix];

    for (uint32_t i = 0; i < c->mesh.neighbours_hi; i++) {
        struct neighbour *n = &c->mesh.neighbours[i];
        enum route route = uses_tree ? (enum route)n->route : ROUTE_FLOOD;

        if (n->node == SELF || (uses_gates && core_is_suppressed(c, n, e->key)) ||
            (uses_tree && ix != SELF && n->node == e->sender))
            continue;
        if (uses_tree && ix != SELF && e->sender == c->mesh.parent)
            n->branch_at = 0; /* the parent has paused already */
        owe_by(c, n, ix, what, route);
        if (uses_tree && route == ROUTE_FLOOD)
            core_hurry(c, n);
    }
}

/* Moves the neighbour's pending updates to the next urgent flush. `n` may be NULL. */
void core_hurry(struct hs_core *c, struct neighbour *n)
{
    if (n != NULL)
        n->is_urgent = c->mesh.urgent.is_due = true;
}

void core_hurry_all(struct hs_core *c)
{
    for (uint32_t i = 0; i < c->mesh.neighbours_hi; i++)
        core_hurry(c, &c->mesh.neighbours[i]);
}

/* The spare link that is the least likely to depend on this node's parent, or NULL. */
struct neighbour *core_best_spare(const struct hs_core *c)
{
    struct neighbour *best = NULL;

    for (uint32_t i = 0; i < c->mesh.neighbours_hi; i++) {
        struct neighbour *n = &c->mesh.neighbours[i];
        if (n->node != SELF && n->route == ROUTE_SPARE && c->hot[n->node].ping_sent == 0 &&
            (best == NULL || n->heard.depth < best->heard.depth))
            best = n;
    }
    return best;
}

/* A record's origin also uses one spare link, so that the record does not depend on its parent. */
void core_hurry_tree(struct hs_core *c)
{
    for (uint32_t i = 0; i < c->mesh.neighbours_hi; i++)
        if (c->mesh.neighbours[i].route != ROUTE_SPARE)
            core_hurry(c, &c->mesh.neighbours[i]);
    core_hurry(c, core_best_spare(c));
}

static struct neighbour *take_place(struct hs_core *c, uint16_t ix)
{
    struct mesh *m = &c->mesh;
    uint32_t i = 0;

    while (i < m->neighbours_hi && m->neighbours[i].node != SELF)
        i++;
    if (i == NEIGHBOURS_MAX) {
        COUNT(c, mesh_neighbours_full);
        return NULL;
    }
    m->neighbours_hi += i == m->neighbours_hi;
    m->neighbours[i] = (struct neighbour){.node = ix};
    m->entries[ix].neighbour = (uint16_t)(i + 1);
    return &m->neighbours[i];
}

static void free_place(struct hs_core *c, struct neighbour *n)
{
    struct mesh *m = &c->mesh;

    if (n->owed_n > 0)
        memset(core_owed_of(c, n), 0, c->nodes_hi / OWED_PER_BYTE + 1U);
    core_owe_no_bans(c, n);
    m->entries[n->node].neighbour = 0;
    *n = (struct neighbour){.node = SELF};
    while (m->neighbours_hi > 0 && m->neighbours[m->neighbours_hi - 1].node == SELF)
        m->neighbours_hi--;
}

static void use_link(struct hs_core *c, struct neighbour *n, struct hs_link l)
{
    const struct mesh *m = &c->mesh;

    n->link = l;
    n->heard = n->told = (struct tree_place){0};
    n->has_told = n->knows_places = false;
    n->route = ROUTE_FLOOD;
    n->members = 0; /* forces all tallies to be sent after the neighbour's next frame */
    /* During a flood of updates, skip the summary: most differences are already in flight. */
    bool is_busy = m->routine.pause_ms >= BUSY_PAUSE_MS &&
                   c->now.mono.ms < m->routine.at + m->routine.pause_ms;

    n->owes_summary = !is_busy || m->neighbours_hi == 1 || !core_mesh_is_alive(c, n->node);
    core_owe(c, n, SELF, OWES_RECORD);
    if (core_expires(c, n->node)) /* a member that returns has to hear its verdict first */
        core_owe(c, n, n->node, OWES_STATUS);
    core_hurry(c, n);
    core_tree_link(c, n);
}

/* Makes the link's peer a neighbour. If a neighbour has two links, the first carries our
 * updates. */
void core_mesh_accept(struct hs_core *c, struct hs_link l)
{
    struct link *link = &c->links[l.ix];

    if (c->mesh.entries[link->node].neighbour == 0) {
        struct neighbour *n = take_place(c, link->node);
        if (n == NULL)
            return;
        use_link(c, n, l);
    } else if (core_expires(c, link->node)) {
        struct neighbour *n = core_neighbour_of(c, link->node);
        if (c->links[n->link.ix].process != link->process)
            use_link(c, n, l); /* two processes with one node ID must learn of each other */
    }
    c->mesh.is_review_due = c->mesh.is_review_due || (link->outbound && !link->joins_neighbours);
    link->joins_neighbours = true;
}

/* Handles a closed link: moves the member's updates to its other link, or drops the neighbour. */
void core_mesh_relink(struct hs_core *c, uint16_t ix)
{
    if (!c->mesh.is_sparse)
        return;
    const struct cold *node = cold_of(c, ix);
    struct neighbour *n = core_neighbour_of(c, ix);

    if (n == NULL || c->links[n->link.ix].up)
        return;
    c->mesh.links_lost_n++;
    if (node->link_state == LINK_UP && c->links[node->outbound.ix].joins_neighbours)
        use_link(c, n, node->outbound);
    else if (node->has_inbound && c->links[node->inbound.ix].joins_neighbours)
        use_link(c, n, node->inbound);
    else
        free_place(c, n);
}
