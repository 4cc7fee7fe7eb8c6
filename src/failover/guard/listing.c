/* listing.c - how each server sees the others, from its CLUSTER NODES.
 *
 * A listing is kept as the few nodes on which it differs from the guard's view. It says nothing
 * about a node that has changed in the view since.
 */
#include "guard_int.h"

static struct hs_guard_doubt find(const struct hs_guard_listing *l, hs_ix node)
{
    for (uint32_t i = 0; i < l->doubts_n; i++)
        if (l->doubts[i].node == node)
            return l->doubts[i];
    return (struct hs_guard_doubt){0};
}

/* A PING that is pending in two listings shows a broken link long before the server drops it. */
void guard_record_listing(struct hs_guard *g, struct node *n, const struct hs_guard_listing *l)
{
    struct hs_guard_listing old = n->report.listing;
    n->report.listing = *l;
    n->report.listing_at = g->now;
    n->report.listed_history = n->report.info.history;
    bool is_moving = l->open_slots != old.open_slots && !n->report.info.is_replica;
    if (is_moving)
        n->master.migrating_at = g->now;
    for (uint32_t i = 0; i < l->doubts_n; i++) {
        struct hs_guard_doubt *d = &n->report.listing.doubts[i];
        if ((d->flags & find(&old, d->node).flags & HS_GUARD_DOUBT_PING) != 0)
            d->flags |= HS_GUARD_DOUBT_LINK;
        if (is_moving && (d->flags & HS_GUARD_DOUBT_MIGRATION) != 0)
            g->nodes[d->node].master.migrating_at = g->now;
    }
}

bool guard_has_migration_peer(const struct hs_guard *g, const struct node *master)
{
    for (const struct node *n = g->nodes; n < g->nodes + g->nodes_n; n++)
        if (!n->report.info.is_replica &&
            (find(&n->report.listing, (hs_ix)(master - g->nodes)).flags &
             HS_GUARD_DOUBT_MIGRATION) != 0)
            return true;
    return false;
}

/* If the other end of a migration has not listed it since, the master's own listing stands. */
uint64_t guard_expected_open_slots(const struct hs_guard *g, const struct node *master)
{
    uint64_t sum = 0;
    for (const struct node *n = g->nodes; n < g->nodes + g->nodes_n; n++) {
        unsigned flags = find(&master->report.listing, (hs_ix)(n - g->nodes)).flags;
        if ((flags & HS_GUARD_DOUBT_MIGRATION) != 0 &&
            n->report.listing_at < master->report.listing_at)
            return master->report.listing.open_slots;
        if (!n->report.info.is_replica)
            sum += find(&n->report.listing, (hs_ix)(master - g->nodes)).open_slots;
    }
    return sum;
}

bool guard_has_listed(const struct node *server, const struct node *about)
{
    return server->report.listing_at > about->changed_at;
}

unsigned guard_doubts(const struct hs_guard *g, const struct node *server, const struct node *about)
{
    if (!guard_has_listed(server, about))
        return 0;
    return find(&server->report.listing, (hs_ix)(about - g->nodes)).flags;
}
