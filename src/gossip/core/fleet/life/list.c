/* list.c - decides when a fleet member's list is complete.
 *
 * A consumer takes a short list for the truth, and removes working backends. If a reachable peer
 * has a list, only that list therefore completes this node's. Otherwise the node founds a list.
 */
#include "fleet/fleet_calls.h"

enum {
    FOUNDING_MS = 5000,   /* time for an existing fleet to find seeds that have lost their files */
    GROWTH_MS_MAX = 9000, /* a join burst adds this at most, so a member answers within 15 s */
    PEER_WAIT_MS_MIN =
        15000,       /* a peer gets this long to send its list, whatever service-hold-time is */
    TABLE_BEATS = 5, /* the end of a table is lost with its link */
};

/* The contacts that were alive when last seen, and of which nothing is known since. */
uint32_t fleet_awaited_n(const struct hs_core *c)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < c->contacts.n; i++)
        n += c->contacts.v[i].is_awaited && core_index_find(c, c->contacts.v[i].id.hex) == NIL16;
    return n;
}

/* The contacts go to disk at once, so that a node finds its peers after an early loss of power. */
static void complete(struct hs_core *c)
{
    c->list.complete_at = c->now.mono.ms;
    c->saves.members_n = 0;
    core_want_sync(c);
    core_changed(c);
}

/* Starts the wait: at start-up, and after this node has dropped its members. */
void core_fleet_list_reset(struct hs_core *c)
{
    c->list = (struct list_trust){.complete_at = NEVER};
    c->fleet.list = (struct list_wait){
        .started_at = c->now.mono.ms, .founds_at = NEVER, .awaited_n = fleet_awaited_n(c)};
    core_changed(c);
}

/* Call after the items of each frame. */
void core_fleet_list_compare(struct hs_core *c, struct neighbour *n, uint64_t hash)
{
    struct list_wait *l = &c->fleet.list;
    int64_t now = c->now.mono.ms;
    bool has_table = fleet_has_table(c, n, hash);

    if (has_table && l->table_at == 0) {
        l->table_at = now;
        c->fleet.size_at_beat = c->members.n;
        if (c->fleet.standing != HS_OWN_MEMBER && core_list_is_complete(c))
            fleet_review_soon(c); /* the standing has waited for this table */
    }
    if (has_table && (n->flags & HS_MESH_NO_LIST) == 0)
        fleet_end_catching_up(c);
    if (core_list_is_complete(c))
        return;
    if ((n->flags & HS_MESH_MISSES_MOST) != 0 && c->list.reach != REACHES_FEW)
        l->founds_at = NEVER; /* a new node remembers no members, so it waits with its neighbour */
    if ((n->flags & HS_MESH_NO_LIST) != 0)
        return;
    l->peer_until = later(l->peer_until, now + 2 * (int64_t)c->conf.node_timeout_ms);
    if (has_table) {
        complete(c);
    } else if (l->table_at != 0 && now - l->requested_at >= core_mesh_beat_ms(c)) {
        l->requested_at = now;
        n->owes_summary = true;
        core_hurry(c, n);
    }
}

/* The members that are present count against the members that this node remembers. */
static bool misses_most(const struct hs_core *c)
{
    uint32_t missed_n = fleet_awaited_n(c), present_n = fleet_trusted_n(c) - 1;

    return missed_n > present_n && 2 * missed_n > c->fleet.list.awaited_n;
}

/* Whether a missing member may be restarting too. The time for founding completes this wait. */
static bool awaits_rollout(struct hs_core *c)
{
    const struct list_wait *l = &c->fleet.list;

    return fleet_trusted_n(c) <= l->awaited_n &&
           !fleet_is_due(c, l->peers_restart_until - FOUNDING_MS);
}

/* A checkpoint's list lacks the changes of the downtime, so it waits for a neighbour's table. That
 * wait at most doubles the downtime, unless such a table is on its way. */
static int64_t checkpoint_serves_at(const struct hs_core *c)
{
    const struct list_wait *l = &c->fleet.list;
    int64_t resumed_at = c->fleet.restart.resumed_at;

    return sooner(later(resumed_at + (resumed_at - l->current_at), l->peer_until),
                  resumed_at + c->conf.node_timeout_ms);
}

void fleet_review_list(struct hs_core *c)
{
    struct fleet *f = &c->fleet;
    struct list_wait *l = &f->list;
    int64_t now = c->now.mono.ms;
    bool is_linked = c->own.life == HS_LIFE_MEMBER;

    if (l->table_at == 0 && is_linked && now - f->joined_at >= TABLE_BEATS * core_mesh_beat_ms(c))
        l->table_at = now;
    if (core_list_is_complete(c) || core_is_departing(c))
        return;
    if (l->current_at != 0) {
        if (fleet_is_due(c, checkpoint_serves_at(c)))
            complete(c);
        return;
    }
    c->list.reach = misses_most(c) || awaits_rollout(c) ? REACHES_FEW : REACHES_MOST;
    if (c->list.reach == REACHES_FEW ||
        !(is_linked || f->join.results.is_only_seed || !c->conf.has_seeds))
        l->founds_at = NEVER;
    else if (l->founds_at == NEVER)
        l->founds_at = now + FOUNDING_MS;
    /* A join burst is noticed up to a beat after its last join. */
    int64_t calm_at = f->join_burst_until - core_mesh_beat_ms(c);
    int64_t at = later(l->founds_at, sooner(calm_at, l->founds_at + GROWTH_MS_MAX));

    at = sooner(at, l->started_at + later(c->conf.keep_ms, FOUNDING_MS));
    at = sooner(later(at, l->peer_until), l->started_at + later(c->conf.keep_ms, PEER_WAIT_MS_MIN));
    if (fleet_is_due(c, at))
        complete(c);
}
