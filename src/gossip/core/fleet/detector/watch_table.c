/* watch_table.c - adds members to the table of watches, and counts their working links. */
#include "fleet/fleet_calls.h"

/* Returns NULL if the table is full. */
struct watch *fleet_watch(struct hs_core *c, uint16_t ix)
{
    struct fleet *f = &c->fleet;
    struct member *m = &f->members[ix];

    if (m->watch == 0) {
        if (f->watches_n == WATCHES_MAX) {
            COUNT(c, pings_delayed);
            return NULL;
        }
        edit_cold(c, ix); /* a review keeps pointers to the `cold` of watched members */
        f->watches[f->watches_n++] = (struct watch){.node = ix};
        m->watch = (uint16_t)f->watches_n;
        fleet_review_soon(c);
    }
    return &f->watches[m->watch - 1];
}

/* Keeps a link to the member for at least `ms`, and dials the member if necessary. */
struct watch *fleet_want(struct hs_core *c, uint16_t ix, int64_t ms)
{
    struct watch *w = fleet_watch(c, ix);

    if (w != NULL)
        w->wanted_until = later(w->wanted_until, c->now.mono.ms + ms);
    return w;
}

/* Counts the links without a missed reply whose peers have none of these flags. */
static uint32_t count_links(const struct hs_core *c, uint8_t flags)
{
    const struct fleet *f = &c->fleet;
    uint32_t links_n = 0;

    for (const struct watch *w = f->watches; w < f->watches + f->watches_n; w++) {
        const struct neighbour *n = w->has_missed ? NULL : core_neighbour_of(c, w->node);
        links_n += n != NULL && (n->flags & flags) == 0;
    }
    return links_n;
}

uint32_t fleet_working_links_n(const struct hs_core *c)
{
    return count_links(c, 0);
}

bool fleet_has_working_link(const struct hs_core *c)
{
    return count_links(c, 0) > 0;
}

bool fleet_has_healthy_neighbour(const struct hs_core *c)
{
    return count_links(c, HS_MESH_UNHEALTHY) > 0;
}

/* Whether some neighbour has answered within the last beat, and owes no earlier reply. */
bool fleet_has_prompt_link(const struct hs_core *c)
{
    const struct fleet *f = &c->fleet;
    int64_t now = c->now.mono.ms;

    for (const struct watch *w = f->watches; w < f->watches + f->watches_n; w++) {
        int64_t requested_at = c->hot[w->node].ping_sent;
        if (core_neighbour_of(c, w->node) != NULL && (requested_at == 0 || requested_at == now) &&
            now - c->hot[w->node].pong_received <= core_mesh_beat_ms(c) + TICK_MS)
            return true;
    }
    return false;
}
