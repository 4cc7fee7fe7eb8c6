/* candidate.c - which replica to promote: the best one for which every proof is given. */
#include "proofs.h"
#include "revocation.h"

enum { OTHER_HOST_MS = 500 }; /* how long a switchover waits for a replica on another host */

/* A switchover often precedes a shutdown of the master's host. */
static bool should_wait_for_other_host(const struct hs_guard *g, const struct node *master,
                                       const struct node *r)
{
    if (g->switchover.is_chosen || strcmp(r->is.ip, master->is.ip) != 0 ||
        g->now - g->switchover.began_at >= OTHER_HOST_MS)
        return false;
    hs_ix ix = master->replicas;
    while (ix != HS_NIL && strcmp(g->nodes[ix].is.ip, master->is.ip) == 0)
        ix = g->nodes[ix].replica.next;
    return ix != HS_NIL;
}

/* A switchover that no operator asked for needs the checks of a failover, on fresh facts. The
 * master may have begun a migration just before its port closed. */
static enum hs_guard_hold judge_for_handover(struct promotion p)
{
    if (p.master->report.settings_at < p.g->switchover.began_at)
        return HS_GUARD_SILENT;
    p.is_forecast = p.is_host_lost = true;
    return guard_prove(&p);
}

/* The master blocks its writers until the replica has caught up and won, so both must be quick.
 * The operator may want a replica of a newer version or with other modules. */
static enum hs_guard_hold judge_for_switchover(const struct promotion *p)
{
    const struct hs_guard *g = p->g;
    const struct node *r = p->replica;
    if (g->switchover.is_chosen && memcmp(&r->is.id, &g->switchover.replica, HS_ID_LEN) != 0)
        return HS_GUARD_NO_REPLICA; /* ranks below every other hold */
    enum hs_guard_hold why = r->replica.no_failover ? HS_GUARD_NO_FAILOVER : guard_prove_copy(p);
    if (why != HS_GUARD_FREE)
        return why;
    if (r->report.info_at < g->switchover.began_at)
        return HS_GUARD_NO_ANSWER;
    if (!r->report.info.link_up)
        return HS_GUARD_LINK_DOWN;
    why = guard_prove_standing(p);
    if (why != HS_GUARD_FREE)
        return why;
    if (guard_prove_same_data(p) != HS_GUARD_FREE)
        return HS_GUARD_DIVERGED;
    if (!guard_admits_clients(p))
        return HS_GUARD_NO_ROOM;
    if (!guard_has_memory(p))
        return HS_GUARD_NO_MEMORY;
    if (!guard_keeps_time(p))
        return HS_GUARD_CLOCK;
    if (!takes_writes(r) || guard_is_fenced_off(g, r, 0))
        return HS_GUARD_READ_ONLY;
    if (r->report.info.offset < g->switchover.offset || should_wait_for_other_host(g, p->master, r))
        return HS_GUARD_BEHIND;
    return g->switchover.is_unasked ? judge_for_handover(*p) : HS_GUARD_FREE;
}

/* In a rescue, replicas that would fail clients compete too. */
static int flaws(const struct promotion *p)
{
    return 4 * p->replica->replica.no_failover + 2 * (guard_prove_service(p) != HS_GUARD_FREE) +
           (guard_prove_identical(p) != HS_GUARD_FREE);
}

/* The servers' own ranking: data, cluster-replica-priority, node ID. */
static bool is_better(const struct promotion *p, const struct node *b)
{
    const struct node *a = p->replica;
    struct promotion other = *p;
    other.replica = b;
    if (saves_epoch(a) != saves_epoch(b))
        return saves_epoch(a);
    if (guard_copy_rank(p->master, a) != guard_copy_rank(p->master, b))
        return guard_copy_rank(p->master, a) > guard_copy_rank(p->master, b);
    if (flaws(p) != flaws(&other))
        return flaws(p) < flaws(&other);
    if (a->report.settings.priority != b->report.settings.priority)
        return a->report.settings.priority < b->report.settings.priority;
    return memcmp(&a->is.id, &b->is.id, sizeof(a->is.id)) < 0;
}

/* Lower is closer to a promotion. The grace applies to a replica that has passed every check. */
static int distance(const struct promotion *p, enum hs_guard_hold h)
{
    const struct hs_guard_reason *r = hs_guard_reason(h);
    if (h == HS_GUARD_FREE || h == HS_GUARD_GRACE)
        return 0;
    if (h == HS_GUARD_NO_REPLICA)
        return INT32_MAX;
    return ((int)r->outcome + (p->is_forecast ? (int)r->severity : 0)) * HS_GUARD_HOLDS - (int)h;
}

/* If no replica passes, returns the hold of the one that came closest. */
static enum hs_guard_hold
choose(struct promotion p, enum hs_guard_hold (*judge)(const struct promotion *p), hs_ix *best)
{
    const struct hs_guard *g = p.g;
    enum hs_guard_hold why = HS_GUARD_NO_REPLICA;
    *best = HS_NIL;
    for (hs_ix ix = p.master->replicas; ix != HS_NIL; ix = g->nodes[ix].replica.next) {
        p.replica = &g->nodes[ix];
        if (guard_has_moved(g, p.replica))
            continue;
        enum hs_guard_hold h = judge(&p);
        if (h == HS_GUARD_REPLACED)
            return h;
        int gain = distance(&p, why) - distance(&p, h);
        if (*best == HS_NIL || gain > 0 || (gain == 0 && is_better(&p, &g->nodes[*best]))) {
            *best = ix;
            why = h;
        }
    }
    return why;
}

/* Without permissions a member can still send FAIL on the bus. A monitoring guard cannot. */
bool guard_may_proceed(const struct hs_guard *g, enum hs_guard_hold why)
{
    return why == HS_GUARD_FREE || (why == HS_GUARD_NO_RIGHTS && !g->is_monitoring);
}

enum hs_guard_hold guard_policy_hold(const struct hs_guard *g, const struct node *master)
{
    if (is_stalled(g))
        return HS_GUARD_STALLED;
    if (guard_is_paused(g))
        return HS_GUARD_PAUSED;
    enum hs_guard_hold why = guard_election_hold(g, master);
    return why == HS_GUARD_FREE && guard_is_rate_limited(g) ? HS_GUARD_TOO_MANY : why;
}

enum hs_guard_hold guard_hold(const struct hs_guard *g, hs_ix master, bool is_forecast,
                              hs_ix *replica)
{
    const struct promotion p = {.g = g,
                                .master = &g->nodes[master],
                                .is_forecast = is_forecast,
                                .is_host_lost = is_forecast};
    enum hs_guard_hold why = choose(p, guard_prove, replica);
    if (why == HS_GUARD_REPLACED)
        return why;
    enum hs_guard_hold policy = guard_policy_hold(g, p.master);
    if (policy != HS_GUARD_FREE)
        return policy;
    if (!guard_may_proceed(g, why))
        return why;
    if (why == HS_GUARD_NO_RIGHTS && !guard_has_voters(g))
        return HS_GUARD_NO_VOTERS;
    return guard_guards_up(g) < guard_quorum(g) ? HS_GUARD_NO_GUARDS : why;
}

enum hs_guard_hold guard_switchover_hold(const struct hs_guard *g, hs_ix master, hs_ix *replica)
{
    return choose((struct promotion){.g = g, .master = &g->nodes[master]}, judge_for_switchover,
                  replica);
}

hs_ix hs_guard_candidate(const struct hs_guard *g, hs_ix master, enum hs_guard_hold *why)
{
    HS_ASSERT(master < g->nodes_n);
    const struct promotion p = {
        .g = g, .master = &g->nodes[master], .is_forecast = true, .is_host_lost = true};
    hs_ix replica;
    *why = choose(p, guard_prove, &replica);
    return *why == HS_GUARD_FREE ? replica : HS_NIL;
}

struct hs_guard_forecast hs_guard_forecast(const struct hs_guard *g, hs_ix master)
{
    HS_ASSERT(master < g->nodes_n);
    struct promotion p = {.g = g, .master = &g->nodes[master], .is_forecast = true};
    struct hs_guard_forecast f = {.difference = ""};
    f.hold = choose(p, guard_prove, &f.replica);
    f.wait_ms = hs_max(g->conf.restart_grace_ms, f.hold == HS_GUARD_GRACE ? 0 : HS_GUARD_WAIT_MS);
    if (f.hold == HS_GUARD_DIFFERS) {
        p.replica = &g->nodes[f.replica];
        f.difference = guard_difference(&p);
    }
    if (hs_guard_reason(f.hold)->outcome == HS_GUARD_LEAVE)
        f.replica = HS_NIL;
    return f;
}
