/* proof_election.c - the proof that the replica will win its election.
 *
 * A lost election is the most expensive mistake: a Redis replica does not start another for four
 * node timeouts. A vote counts only if the master can vote, knows the replica in its role, and has
 * a working link to it in both directions. Each server's CLUSTER NODES shows its side. Without that
 * reply, the time since the replica's last change of role is the evidence.
 */
#include "proofs.h"

enum {
    ROLE_SPREAD_MS = 1000, /* Redis announces a new role to one more member per second */
    ROLE_SPREAD_MAX_MS = 60000,
};

/* Whether some voters may not have heard of the replica's last change of role or master. */
static bool is_too_new(const struct promotion *p)
{
    const struct hs_guard *g = p->g;
    const struct node *r = p->replica;
    int64_t spread_ms = g->node_timeout_ms / 2;
    if (!r->report.info.restarts_a_vote)
        spread_ms =
            hs_max(spread_ms, hs_min((int64_t)g->members_n * ROLE_SPREAD_MS, ROLE_SPREAD_MAX_MS));
    return g->now - hs_max(r->replica.demoted_at, r->replica.moved_at) < spread_ms;
}

/* After a lost election, only another order makes a Valkey replica stand again soon. */
enum hs_guard_hold guard_election_hold(const struct hs_guard *g, const struct node *master)
{
    if (master->is_failed && !master->master.awaits_retry)
        return HS_GUARD_SERVERS;
    return g->now < master->unblocked_at ? HS_GUARD_BLOCKED : HS_GUARD_FREE;
}

/* A forecast concerns a later crash, so it does not wait for a fresh reply. */
static bool is_voter(const struct promotion *p, const struct node *v)
{
    if (v == p->master && p->is_forecast)
        return false;
    return is_suspect(p->master) ? guard_can_vote(p->g, v) : guard_is_serving(p->g, v);
}

static bool knows_replica(const struct promotion *p, const struct node *v)
{
    HS_ASSERT(v->is.kind == HS_GUARD_MASTER);
    if (!guard_has_listed(v, p->replica) || v->report.listing.is_partial)
        return !is_too_new(p);
    return (guard_doubts(p->g, v, p->replica) & HS_GUARD_DOUBT_ROLE) == 0 &&
           (guard_doubts(p->g, v, p->master) & HS_GUARD_DOUBT_SLOTS) == 0;
}

/* Before an order, even one pending PING is reason to look again. */
static bool is_linked(const struct promotion *p, const struct node *v)
{
    unsigned broken = HS_GUARD_DOUBT_LINK | (p->is_forecast ? 0 : HS_GUARD_DOUBT_PING);
    return (guard_doubts(p->g, p->replica, v) & broken) == 0 &&
           (guard_doubts(p->g, v, p->replica) & HS_GUARD_DOUBT_LINK) == 0;
}

enum hs_guard_hold guard_prove_votes(const struct promotion *p)
{
    const struct hs_guard *g = p->g;
    const struct hs_guard_listing *own = &p->replica->report.listing;
    uint32_t all = 0, able = 0, informed = 0, linked = 0;
    for (const struct node *v = g->nodes; v < g->nodes + g->nodes_n; v++) {
        if (v->is.kind != HS_GUARD_MASTER)
            continue;
        all++;
        if (!is_voter(p, v))
            continue;
        able++;
        if (!knows_replica(p, v))
            continue;
        informed++;
        linked += is_linked(p, v);
    }
    if (able <= all / 2)
        return HS_GUARD_NO_VOTERS;
    if (informed <= all / 2)
        return HS_GUARD_TOO_NEW;
    if (linked <= all / 2 || (own->is_partial && own->linked_n <= all / 2))
        return HS_GUARD_NO_ROUTE;
    return HS_GUARD_FREE;
}

enum hs_guard_hold guard_prove_standing(const struct promotion *p)
{
    const struct hs_guard *g = p->g;
    const struct node *r = p->replica;
    uint32_t all = 0, informed = 0;
    if (g->now < r->barred_until && !r->report.info.restarts_a_vote)
        return HS_GUARD_BARRED;
    for (const struct node *v = g->nodes; v < g->nodes + g->nodes_n; v++) {
        all += v->is.kind == HS_GUARD_MASTER;
        informed += v->is.kind == HS_GUARD_MASTER && knows_replica(p, v);
    }
    /* Voters also refuse a replica that claims slots with an outdated epoch. */
    if (informed <= all / 2 || (guard_doubts(g, r, p->master) & HS_GUARD_DOUBT_SLOTS) != 0)
        return HS_GUARD_TOO_NEW;
    return HS_GUARD_FREE;
}

enum hs_guard_hold guard_prove_election(const struct promotion *p)
{
    enum hs_guard_hold why = guard_election_hold(p->g, p->master);
    return why != HS_GUARD_FREE ? why : guard_prove_standing(p);
}

/* A server exits if it cannot save its vote. A failed save may also be a killed child. */
enum hs_guard_hold guard_prove_voter_disks(const struct promotion *p)
{
    for (const struct node *v = p->g->nodes; v < p->g->nodes + p->g->nodes_n; v++)
        if (v != p->master && v->is.kind == HS_GUARD_MASTER && v->contact == CONTACT_UP &&
            v->report.info.health.has_disk_error)
            return HS_GUARD_VOTER_DISK;
    return HS_GUARD_FREE;
}
