/* voters.c - which masters can vote, and the polls that keep this current during an investigation.
 */
#include "guard_int.h"

enum {
    VOTER_SILENT_MS = 1000, /* during an investigation, an older reply does not count */
    VOTER_PING_MS = 300,
    LISTED_MEMBERS_MAX = 128, /* in a larger cluster, reading all listings would delay a failover */
};

/* A master that lost its data still votes, and so does one whose fence leaves its bus port open. */
static bool is_running(const struct node *n)
{
    return !is_suspect(n) || is_restarted(n) || n->suspect.state == SUSPECT_REVOKED;
}

/* Masters often die together, so only a sign of life since the latest crash counts. */
static bool is_recent(const struct hs_guard *g, int64_t at)
{
    return at >= g->last_close_at && g->now - at <= VOTER_SILENT_MS;
}

bool guard_is_serving(const struct hs_guard *g, const struct node *n)
{
    return n->contact == CONTACT_UP && !n->is_failed && !n->report.is_unfit &&
           g->now - n->returned_at >= GUARD_VOTER_START_MS;
}

bool guard_can_vote(const struct hs_guard *g, const struct node *n)
{
    /* The fence refuses a guard on the master's host, or behind its proxy, like any client. */
    if (n->suspect.state == SUSPECT_REVOKED && n->contact == CONTACT_DOWN)
        return !n->is_failed && is_recent(g, n->master.bus_at);
    return is_running(n) && guard_is_serving(g, n) &&
           (g->suspects_n == 0 || is_recent(g, n->answered_at));
}

uint32_t guard_voters(const struct hs_guard *g, uint32_t *up)
{
    uint32_t n = 0;
    *up = 0;
    for (hs_ix ix = 0; ix < g->nodes_n; ix++) {
        if (g->nodes[ix].is.kind != HS_GUARD_MASTER)
            continue;
        n++;
        *up += guard_can_vote(g, &g->nodes[ix]);
    }
    return n;
}

bool guard_has_voters(const struct hs_guard *g)
{
    uint32_t up, all = guard_voters(g, &up);
    return up > all / 2;
}

/* A replica of a healthy shard may have moved to a suspect's shard since the last view. */
bool guard_is_polled_bystander(const struct hs_guard *g, const struct node *n)
{
    return g->members_n <= LISTED_MEMBERS_MAX && n->is.kind == HS_GUARD_REPLICA &&
           n->contact == CONTACT_UP && !n->is_failed && !n->report.is_denied &&
           (n->is.master == HS_NIL || !is_suspect(&g->nodes[n->is.master]));
}

/* A large cluster takes several steps per round. */
void guard_ping_voters(struct hs_guard *g)
{
    if (g->suspects_n == 0)
        return;
    if (g->ping_cursor == HS_NIL && g->now >= g->next_ping_at) {
        g->next_ping_at = g->now + VOTER_PING_MS;
        g->ping_cursor = 0;
    }
    while (g->ping_cursor < g->nodes_n && has_room(g, GUARD_FAILOVER_ROOM + 1)) {
        hs_ix ix = g->ping_cursor++;
        const struct node *n = &g->nodes[ix];
        bool is_voter = n->is.kind == HS_GUARD_MASTER && is_running(n);
        bool is_small = g->members_n <= LISTED_MEMBERS_MAX;
        if ((is_spare(n) && !n->report.is_denied) || (is_voter && is_small))
            guard_act(g, HS_GUARD_ACT_DATA, ix)->with_listing = is_small;
        else if (is_voter)
            guard_act(g, HS_GUARD_ACT_PING, ix);
        else if (guard_is_polled_bystander(g, n))
            guard_act(g, HS_GUARD_ACT_INFO, ix);
    }
    if (g->ping_cursor >= g->nodes_n)
        g->ping_cursor = HS_NIL;
    wake_at(g, g->ping_cursor == HS_NIL ? g->next_ping_at : g->now);
}
