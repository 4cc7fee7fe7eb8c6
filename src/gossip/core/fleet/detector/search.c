/* search.c - decides how many members a node tries, and when it need not try the others (rule 5).
 *
 * A search begins with a miss, and ends when the node has its links and no score. The trusted
 * members that the node dials meanwhile are its sample of the fleet.
 */
#include "fleet/fleet_calls.h"

enum {
    SAMPLE = 20,            /* silent members that prove a mass loss, */
    SILENT_PER_REACHED = 9, /* if there are this many for each successful dial */
    SEARCH_TIMEOUTS = 2,    /* the observers of a deaf group finish first */
};

/* A member that was suspected before the request says nothing about the untried members. */
void fleet_search_missed(struct hs_core *c, uint16_t ix)
{
    struct search *s = &c->fleet.search;

    if (s->silent_n == 0)
        s->started_at = c->now.mono.ms;
    s->silent_n += fleet_is_trusted(c, ix) || c->hot[ix].ping_sent < past_of(c, ix)->suspect_at;
}

/* Whether so many members are silent that the node tries several at once. */
bool fleet_search_is_wide(const struct hs_core *c)
{
    return c->fleet.search.silent_n >= RINGS + c->fleet.search.reached_n;
}

/* A healthy neighbour reaches most members, which shows that only this node's dials fail. */
static bool is_on_small_side(struct hs_core *c)
{
    const struct search *s = &c->fleet.search;
    int64_t timeouts_n = fleet_trusted_n(c) > MASS_MIN ? MASS_TIMEOUTS : SEARCH_TIMEOUTS;

    return s->silent_n >= later(SAMPLE, SILENT_PER_REACHED * (int64_t)s->reached_n) &&
           fleet_is_due(c, s->started_at + timeouts_n * c->conf.node_timeout_ms) &&
           !fleet_has_healthy_neighbour(c);
}

/* The living members of this side refute. Without a working link, nobody could refute, and the
 * silent links are sample enough. The search stays wide, in case the doubts end too soon. */
void fleet_review_search(struct hs_core *c)
{
    bool is_alone = !fleet_has_working_link(c);

    if (c->fleet.search.silent_n == 0 || !(is_alone || is_on_small_side(c)))
        return;
    c->fleet.search = (struct search){.started_at = c->now.mono.ms, .silent_n = RINGS};
    if (is_alone && fleet_trusted_n(c) == 1)
        return;
    for (uint16_t i = 1; i < c->nodes_hi; i++) {
        if (core_neighbour_of(c, i) != NULL || cold_of(c, i)->link_state == LINK_UP)
            continue;
        if (fleet_may_be_restarting(c, i) && fleet_is_trusted(c, i) &&
            (fleet_is_shunned(c, i) || c->fleet.restart.is_catching_up))
            continue; /* its host has refused a dial, or this process has had no time to dial */
        fleet_doubt(c, i);
        if (!is_alone && fleet_is_doubted(c, i))
            core_mesh_raise(c, i, HS_MESH_SUSPECT);
    }
}
