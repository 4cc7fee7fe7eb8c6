/* candidate.c - which replica to promote, and what prevents a promotion.
 *
 * CLUSTER FAILOVER FORCE skips every check of an automatic failover, so the guard makes them
 * instead. An empty replica would win as easily as a full one, and a replica that loses its
 * election delays the servers' own failover by a minute.
 */
#include "guard_int.h"

enum {
    ROLE_SPREAD_MS = 1000, /* Redis announces a new role to one more member per second */
    ROLE_SPREAD_MAX_MS = 60000,
    OTHER_HOST_MS = 500,  /* how long a switchover waits for a replica on another host */
    STEADY_MS = 5,        /* several turns of the replica's event loop, each of which would read */
    CATCH_UP_MS = 1000,   /* clients that the fence exempts could keep a replica busy for ever */
    HEADROOM_SHARE = 10,  /* a master needs up to a tenth of its limit for its clients */
    DELETE_BYTES_MIN = 7, /* of one key in the replication stream */
    DEFAULT_VALIDITY_FACTOR = 10,
    DEFAULT_PING_PERIOD_S = 10,
};

/* Whether some voters may not know yet of a change of role or master at that time. */
static bool is_too_new(const struct hs_guard *g, const struct node *r, int64_t changed_at)
{
    int64_t spread_ms = g->node_timeout_ms / 2;
    if (!r->report.info.restarts_a_vote)
        spread_ms =
            later(spread_ms, sooner((int64_t)g->members_n * ROLE_SPREAD_MS, ROLE_SPREAD_MAX_MS));
    return g->now - changed_at < spread_ms;
}

/* After a proof by an agent the link may stay up, so the offsets must show the end of the stream.
 * A master that only lost its agent still answers, and then no write need be lost. */
static bool is_receiving(const struct hs_guard *g, const struct node *master,
                         const struct node *replica)
{
    const struct suspect *s = &master->suspect;
    int64_t fenced_ms = g->now - s->drain_at;
    if (s->state != SUSPECT_REVOKED)
        return !guard_is_steady(replica, STEADY_MS);
    if (s->fenced_offset >= 0)
        return fenced_ms < CATCH_UP_MS && replica->report.info.offset < master->report.info.offset;
    if (master->contact == CONTACT_UP && fenced_ms < GUARD_REPLY_MS)
        return true;
    return !guard_is_steady(replica, STEADY_MS);
}

/* The link stays up until the replica has read everything that its crashed master sent. */
static bool is_draining(const struct hs_guard *g, const struct node *master, const struct node *r)
{
    if (!r->report.info.link_up)
        return false;
    if (is_proven_by_agent(master))
        return is_receiving(g, master, r);
    /* The crash of a vanished master is proven although its links stay up. */
    return is_disconnected(master) && !(is_proven(master) && master->master.is_close_orderly &&
                                        guard_is_steady(r, GUARD_VANISHED_MS));
}

/* A hearsayd without a store, or whose store has not reported an offset yet. */
static bool stores_nothing(const struct node *n)
{
    return n->report.info.is_hearsayd && n->report.info.offset == 0;
}

/* The rule of the servers' automatic failover. */
static bool is_stale(const struct hs_guard *g, const struct report *r)
{
    const struct hs_guard_settings *s = &r->settings;
    int64_t factor = s->knows_validity ? s->validity_factor : DEFAULT_VALIDITY_FACTOR;
    int64_t ping_s = s->ping_period_s != 0 ? s->ping_period_s : DEFAULT_PING_PERIOD_S;
    int64_t timeout_ms = s->node_timeout_ms != 0 ? s->node_timeout_ms : g->node_timeout_ms;
    int64_t age_s = r->info.link_up ? r->info.heard_s : r->info.down_s;
    return factor != 0 && (age_s - ping_s) * 1000 > timeout_ms * sooner(factor + 1, INT32_MAX);
}

/* Whether the replica would have enough replicas of its own for min-replicas-to-write. If not,
 * writes resume only after the old master has returned and copied all data, which takes longer
 * than the old master's restart alone. */
static bool would_accept_writes(const struct hs_guard *g, const struct node *master,
                                const struct node *r)
{
    uint32_t needed = r->report.settings.min_replicas, others = 0;
    if (needed == 0)
        needed = r->report.info.needs_replicas;
    for (hs_ix ix = master->replicas; ix != HS_NIL; ix = g->nodes[ix].replica.next) {
        const struct node *other = &g->nodes[ix];
        others += other != r && other->contact == CONTACT_UP && other->replica.has_copy &&
                  !other->report.info.is_syncing && !guard_has_moved(g, other);
    }
    return others >= needed;
}

/* A full sync can begin and fail between two polls. It leaves a replica that reports offset 1, and
 * no keys although the stream since the last count was too short to delete them one by one. */
static bool was_emptied(const struct node *master, const struct node *r)
{
    const struct hs_guard_info *i = &r->report.info, *m = &master->report.info;
    if (i->link_up)
        return false;
    if (i->offset <= 1 && later(m->offset, r->replica.keys_offset) > 1)
        return true;
    return i->keys == 0 && m->keys > 0 &&
           r->replica.keys > later(0, i->offset - r->replica.keys_offset) / DELETE_BYTES_MIN;
}

/* Whether the replica has the master's data. */
static enum hs_guard_hold judge_data(const struct hs_guard *g, const struct node *master,
                                     const struct node *r)
{
    const struct hs_guard_info *i = &r->report.info;
    int64_t parted_at = r->report.info_at - i->down_s * 1000;
    if (is_draining(g, master, r))
        return HS_GUARD_LATE;
    if ((stores_nothing(r) && !stores_nothing(master)) ||
        (!i->link_up && (!i->was_synced || !r->replica.has_copy)) ||
        (!i->is_syncing && was_emptied(master, r)))
        return HS_GUARD_NO_DATA;
    /* A replica that began a full sync had lost its link while the master was running. */
    if (!i->link_up && !i->is_syncing && !is_restarted(master) &&
        (r->replica.was_syncing || parted_at + GUARD_LAG_MS < master->alive_at))
        return HS_GUARD_LINK_DOWN;
    if (is_suspect(master) && !is_restarted(master) && !i->is_syncing &&
        i->offset < later(master->master.due_offset, master->suspect.fenced_offset))
        return HS_GUARD_BEHIND;
    if (i->is_syncing || i->is_loading ||
        (is_proven(master) && is_restarted(master) && !guard_has_lost_data(master, r)))
        return HS_GUARD_SYNCING;
    return is_stale(g, &r->report) ? HS_GUARD_STALE : HS_GUARD_FREE;
}

static enum hs_guard_hold judge(const struct hs_guard *g, const struct node *master,
                                const struct node *r)
{
    if (r->replica.no_failover)
        return HS_GUARD_NO_FAILOVER;
    /* A stalled replica would run the command later, when its master may be back. */
    if (r->contact != CONTACT_UP || r->is_failed)
        return HS_GUARD_NO_ANSWER;
    if (r->report.is_denied) /* the FAIL fallback must not hit a running master */
        return is_restarted(master) ? HS_GUARD_NO_ANSWER : HS_GUARD_NO_RIGHTS;
    if (r->report.info_at == NEVER ||
        r->report.info_at < later(master->suspect.began_at, r->returned_at))
        return HS_GUARD_NO_ANSWER;
    if (!r->report.info.is_replica)
        return HS_GUARD_REPLACED;
    enum hs_guard_hold why = judge_data(g, master, r);
    if (why == HS_GUARD_FREE && is_too_new(g, r, r->replica.demoted_at))
        return HS_GUARD_TOO_NEW;
    return why;
}

/* A replica ignores maxmemory until it is promoted. Near its limit, it must behave as its master
 * did. */
static bool has_memory(const struct hs_guard_health *m, const struct hs_guard_health *r)
{
    if (r->memory_max == 0 || r->memory < r->memory_max - r->memory_max / HEADROOM_SHARE)
        return true;
    if (m->memory_max == 0 || r->memory_max < m->memory_max || r->policy != m->policy)
        return false;
    return r->evicts || r->memory <= r->memory_max || m->memory > m->memory_max;
}

/* Saving the data of an empty master matters more than a longer outage. */
static enum hs_guard_hold judge_for_failover(const struct hs_guard *g, const struct node *master,
                                             const struct node *r)
{
    enum hs_guard_hold why = judge(g, master, r);
    const struct hs_guard_health *h = &r->report.info.health;
    if (why != HS_GUARD_FREE)
        return why;
    if (!has_memory(&master->report.info.health, h) &&
        (!is_restarted(master) || (h->evicts && master->report.info.keys > 0)))
        return HS_GUARD_NO_MEMORY;
    if (is_restarted(master))
        return HS_GUARD_FREE;
    if (h->refuses_writes)
        return HS_GUARD_READ_ONLY;
    return would_accept_writes(g, master, r) ? HS_GUARD_FREE : HS_GUARD_NO_WRITES;
}

/* A switchover often precedes a shutdown of the master's host. */
static bool should_wait_for_other_host(const struct hs_guard *g, const struct node *master,
                                       const struct node *r)
{
    if (strcmp(r->is.ip, master->is.ip) != 0 || g->now - g->switchover.began_at >= OTHER_HOST_MS)
        return false;
    hs_ix ix = master->replicas;
    while (ix != HS_NIL && strcmp(g->nodes[ix].is.ip, master->is.ip) == 0)
        ix = g->nodes[ix].replica.next;
    return ix != HS_NIL;
}

/* The master blocks its writers until the replica has caught up and won, so both must be quick. */
static enum hs_guard_hold judge_for_switchover(const struct hs_guard *g, const struct node *master,
                                               const struct node *r)
{
    const struct hs_guard_info *i = &r->report.info;
    enum hs_guard_hold why = judge(g, master, r);
    if (why != HS_GUARD_FREE)
        return why;
    if (r->report.info_at < g->switchover.began_at)
        return HS_GUARD_NO_ANSWER;
    if (!i->link_up)
        return HS_GUARD_LINK_DOWN;
    if (is_too_new(g, r, r->replica.moved_at))
        return HS_GUARD_TOO_NEW;
    if (i->offset < g->switchover.offset || should_wait_for_other_host(g, master, r))
        return HS_GUARD_BEHIND;
    return HS_GUARD_FREE;
}

/* The servers' own ranking: offset, cluster-replica-priority, node ID. */
static bool is_better(const struct node *a, const struct node *b)
{
    if (a->report.info.offset != b->report.info.offset)
        return a->report.info.offset > b->report.info.offset;
    if (a->report.settings.priority != b->report.settings.priority)
        return a->report.settings.priority < b->report.settings.priority;
    return memcmp(&a->is.id, &b->is.id, sizeof(a->is.id)) < 0;
}

/* Whether the replica's offset shows everything that it has ever confirmed. */
static bool has_true_offset(const struct node *master, const struct node *r)
{
    const struct hs_guard_info *i = &r->report.info;
    return i->link_up || (i->was_synced && r->replica.has_copy && !r->replica.was_syncing &&
                          !was_emptied(master, r));
}

/* Whether another replica may have confirmed a write that the candidate lacks. Offsets can be
 * compared only after the master has stopped. */
static enum hs_guard_hold judge_other_copy(const struct hs_guard *g, const struct node *master,
                                           const struct node *candidate, const struct node *r)
{
    int64_t offset = is_suspect(master) ? candidate->report.info.offset : INT64_MAX;
    if (r->contact == CONTACT_UP && !r->report.is_denied) {
        if (r->report.info_at == NEVER ||
            r->report.info_at < later(master->suspect.began_at, r->returned_at) ||
            is_draining(g, master, r))
            return HS_GUARD_LATE;
        if (has_true_offset(master, r))
            return r->report.info.offset > offset ? HS_GUARD_AHEAD : HS_GUARD_FREE;
    }
    bool is_bounded = r->replica.ceiling >= 0 && r->replica.ceiling <= offset;
    return is_bounded ? HS_GUARD_FREE : HS_GUARD_UNACCOUNTED;
}

/* A master that lost its data is about to overwrite every copy, so any copy is worth saving. */
static enum hs_guard_hold judge_other_copies(const struct hs_guard *g, const struct node *master,
                                             const struct node *candidate)
{
    for (hs_ix ix = master->replicas; ix != HS_NIL; ix = g->nodes[ix].replica.next) {
        const struct node *r = &g->nodes[ix];
        if (r == candidate || guard_has_moved(g, r))
            continue;
        enum hs_guard_hold why = judge_other_copy(g, master, candidate, r);
        bool is_awaited =
            why == HS_GUARD_LATE && g->now - master->suspect.began_at < GUARD_SLOW_REPLY_MS;
        if (is_restarted(master) ? is_awaited : why != HS_GUARD_FREE)
            return why;
    }
    return HS_GUARD_FREE;
}

/* If no replica is eligible, returns the hold of the one that is closest to it. */
static enum hs_guard_hold choose(const struct hs_guard *g, hs_ix master, bool is_switchover,
                                 hs_ix *best)
{
    const struct node *m = &g->nodes[master];
    enum hs_guard_hold why = HS_GUARD_NO_REPLICA;
    *best = HS_NIL;
    for (hs_ix ix = m->replicas; ix != HS_NIL; ix = g->nodes[ix].replica.next) {
        const struct node *r = &g->nodes[ix];
        if (guard_has_moved(g, r))
            continue;
        enum hs_guard_hold h =
            is_switchover ? judge_for_switchover(g, m, r) : judge_for_failover(g, m, r);
        if (h == HS_GUARD_REPLACED)
            return h;
        if (h == HS_GUARD_FREE ? why != HS_GUARD_FREE || is_better(r, &g->nodes[*best])
                               : h == HS_GUARD_NO_RIGHTS && *best == HS_NIL)
            *best = ix;
        if (h == HS_GUARD_FREE || (why != HS_GUARD_FREE && h > why))
            why = h;
    }
    if (why == HS_GUARD_FREE && !is_switchover)
        why = judge_other_copies(g, m, &g->nodes[*best]);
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
    if (master->is_failed)
        return HS_GUARD_SERVERS;
    if (g->now < master->unblocked_at)
        return HS_GUARD_BLOCKED;
    return guard_is_rate_limited(g) ? HS_GUARD_TOO_MANY : HS_GUARD_FREE;
}

enum hs_guard_hold guard_hold(const struct hs_guard *g, hs_ix master, hs_ix *replica)
{
    const struct node *m = &g->nodes[master];
    enum hs_guard_hold why = choose(g, master, false, replica);
    if (why == HS_GUARD_REPLACED)
        return why;
    enum hs_guard_hold policy = guard_policy_hold(g, m);
    if (policy != HS_GUARD_FREE)
        return policy;
    if (!guard_may_proceed(g, why))
        return why;
    if (!guard_has_voters(g))
        return HS_GUARD_NO_VOTERS;
    return guard_guards_up(g) < guard_quorum(g) ? HS_GUARD_NO_GUARDS : why;
}

enum hs_guard_hold guard_switchover_hold(const struct hs_guard *g, hs_ix master, hs_ix *replica)
{
    return choose(g, master, true, replica);
}

hs_ix hs_guard_candidate(const struct hs_guard *g, hs_ix master, enum hs_guard_hold *why)
{
    HS_ASSERT(master < g->nodes_n);
    hs_ix replica;
    *why = choose(g, master, false, &replica);
    if (*why == HS_GUARD_FREE && g->nodes[master].is_failed)
        *why = HS_GUARD_SERVERS;
    else if (*why == HS_GUARD_FREE && g->now < g->nodes[master].unblocked_at)
        *why = HS_GUARD_BLOCKED;
    return *why == HS_GUARD_FREE ? replica : HS_NIL;
}
