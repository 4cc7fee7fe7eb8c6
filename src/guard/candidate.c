/* candidate.c - which replica would be told, and what stands in the way.
 *
 * CLUSTER FAILOVER FORCE checks nothing: an empty replica that is told wins as well as a
 * full one, and who cannot win keeps the others from standing for a minute.
 */
#include "guard_int.h"

static const struct {
    const char *name, *text;
} holds[HS_GUARD_HOLDS] = {
    [HS_GUARD_FREE] = {"none", "nothing stands in the way"},
    [HS_GUARD_UNSURE] = {"unsure", "not everything says that its process has ended"},
    [HS_GUARD_IS_ALIVE] = {"alive", "it gave a sign of life"},
    [HS_GUARD_PAUSED] = {"paused", "guards are paused (HEARSAY GUARD RESUME ends it)"},
    [HS_GUARD_BLOCKED] = {"blocked", "it lost its place a moment ago: voters would refuse"},
    [HS_GUARD_TOO_MANY] = {"too-many", "as many failovers in this minute as guard-max-failovers "
                                       "allows"},
    [HS_GUARD_SERVERS] = {"left-to-servers",
                          "the servers have marked it failed and elect by themselves"},
    [HS_GUARD_NO_REPLICA] = {"no-replica", "it has no replica"},
    [HS_GUARD_NO_ANSWER] = {"replica-silent", "no replica of it answers this guard"},
    [HS_GUARD_NO_FAILOVER] = {"replica-nofailover", "its replicas are told not to fail over "
                                                    "(cluster-replica-no-failover)"},
    [HS_GUARD_NO_DATA] = {"replica-empty", "no replica has had a whole copy yet"},
    [HS_GUARD_LINK_DOWN] = {"replica-link-down", "its replica had lost the link to it before, and "
                                                 "lacks what was written since"},
    [HS_GUARD_BEHIND] = {"replica-behind", "its replica is so slow that it lacks the writes of "
                                           "seconds"},
    [HS_GUARD_SYNCING] = {"replica-syncing", "its replica is copying or loading data"},
    [HS_GUARD_TOO_NEW] = {"replica-new", "its replica is so new that voters may refuse it"},
    [HS_GUARD_LATE] = {"replica-late", "a replica that may have more data is still busy"},
    [HS_GUARD_NO_RIGHTS] = {"no-rights", "its replicas give this guard no INFO: see "
                                         "guard-auth-user"},
    [HS_GUARD_NO_VOTERS] = {"no-voters", "too few masters answer to elect anybody"},
    [HS_GUARD_NO_GUARDS] = {"no-guards", "too few guards agree"},
    [HS_GUARD_REPLACED] = {"replaced", "a replica of it is master already"},
    [HS_GUARD_STALLED] = {"stalled", "this guard stood still and looks anew"},
    [HS_GUARD_OBSERVES] = {"observes", "this guard only observes (guard observe)"},
    [HS_GUARD_SILENT] = {"silent", "it does not answer this guard"},
    [HS_GUARD_DEAD] = {"dead", "its process has ended, and guards see to that by themselves"},
    [HS_GUARD_ELECTION] = {"election", "guards are replacing a dead master"},
    [HS_GUARD_NOT_TAKEN] = {"refused", "its replica did not take the order"},
    [HS_GUARD_BUSY] = {"busy", "the master accepts connections but does not answer"},
    [HS_GUARD_STALE] = {"replica-stale", "the replica's data is older than "
                                         "cluster-replica-validity-factor allows"},
    [HS_GUARD_NO_WRITES] = {"replica-min-replicas", "the promoted replica would refuse writes "
                                                    "because of min-replicas-to-write"},
    [HS_GUARD_TIMEOUT] = {"timeout", "its replica has not taken over within six seconds"},
};

const char *hs_guard_hold_name(enum hs_guard_hold h)
{
    return h < HS_GUARD_HOLDS ? holds[h].name : "?";
}

const char *hs_guard_hold_text(enum hs_guard_hold h)
{
    return h < HS_GUARD_HOLDS ? holds[h].text : "?";
}

/* When all voters know that it is a replica: only it can tell them, each by itself, and
 * Redis's tells one more in a second. */
static int64_t known_after_ms(const struct hs_guard *g, const struct hs_guard_info *i)
{
    int64_t each = (int64_t)g->members_n * GUARD_KNOWN_MS;
    int64_t half = g->conf.node_timeout_ms / 2;
    return i->restarts_a_vote ? half : later(half, sooner(each, GUARD_KNOWN_MAX_MS));
}

/* Its link is up as long as there is something left that its dead master had sent. */
static bool still_reads(const struct node *master, const struct node *r)
{
    return r->info.link_up && master->look.ended != 0 && !master->look.is_empty;
}

/* A hearsayd that no store stands behind; or behind which one has told nothing yet. */
static bool keeps_nothing(const struct hs_guard_info *i)
{
    return i->is_hearsayd && i->offset == 0;
}

static enum hs_guard_hold judge(const struct hs_guard *g, const struct node *master,
                                const struct node *r)
{
    const struct hs_guard_info *i = &r->info;
    if (r->is.nofailover)
        return HS_GUARD_NO_FAILOVER;
    /* What it is sent while it stands still it follows later, when its master may be back. */
    if (r->answered == 0 || r->is_quiet || r->is_failed)
        return HS_GUARD_NO_ANSWER;
    if (r->denied) /* what it has is not known, and the living are not called failed */
        return master->look.is_empty ? HS_GUARD_NO_ANSWER : HS_GUARD_NO_RIGHTS;
    if (r->info_at == 0 || r->info_at < later(master->look.since, r->back))
        return HS_GUARD_NO_ANSWER;
    if (!i->is_replica)
        return HS_GUARD_REPLACED;
    if (still_reads(master, r))
        return HS_GUARD_LATE;
    if ((keeps_nothing(i) && !keeps_nothing(&master->info)) ||
        (!i->link_up && (!i->was_synced || !r->has_copy)))
        return HS_GUARD_NO_DATA;
    /* Who began a copy had lost the link while its master lived, if only for a moment. */
    if (!i->link_up && !i->is_syncing && !master->look.is_empty &&
        (r->was_copying || r->info_at - i->down_s * 1000 + GUARD_PARTED_MS < master->heard))
        return HS_GUARD_LINK_DOWN;
    if (master->suspect != HS_NIL && i->offset > 1 && i->offset < master->due_offset)
        return HS_GUARD_BEHIND;
    if (i->is_syncing || (master->look.is_empty && !guard_kept_data(master, r)))
        return HS_GUARD_SYNCING;
    if (r->replica_since != 0 && g->now - r->replica_since < known_after_ms(g, i))
        return HS_GUARD_TOO_NEW;
    return HS_GUARD_FREE;
}

static bool is_better(const struct node *a, const struct node *b)
{
    if (a->info.offset != b->info.offset)
        return a->info.offset > b->info.offset;
    return memcmp(&a->is.id, &b->is.id, sizeof(a->is.id)) < 0;
}

/* A command or a fork keeps it from answering, or from reading, and it may have what `best` has
 * not. */
static bool is_awaited(const struct hs_guard *g, const struct node *master, const struct node *r,
                       const struct node *best)
{
    int64_t most_ms = r->info.offset > best->info.offset ? GUARD_WIN_MS
                      : r->is_quiet                      ? 0
                                                         : GUARD_SLOW_MS;
    bool is_busy =
        r->info_at < master->look.since || (still_reads(master, r) && !guard_has_moved(g, r));
    return r->has_copy && r->answered != 0 && !r->denied && !r->is.nofailover && r->info_at != 0 &&
           is_busy && g->now - master->look.since < most_ms;
}

/* Often the master's host is to be taken down: who stands there would go with it. */
static bool is_too_near(const struct hs_guard *g, const struct node *master, const struct node *r)
{
    if (strcmp(r->is.ip, master->is.ip) != 0 || g->now - g->switchover.began >= GUARD_NEAR_MS)
        return false;
    hs_ix ix = master->replicas;
    while (ix != HS_NIL && strcmp(g->nodes[ix].is.ip, master->is.ip) == 0)
        ix = g->nodes[ix].next_replica;
    return ix != HS_NIL;
}

/* While the master lives nothing may be missing, or its writers would wait for it. A voter that
 * takes the replica for that of another master, which lost its place a moment ago, refuses. */
static enum hs_guard_hold judge_level(const struct hs_guard *g, const struct switchover *s,
                                      const struct node *master, const struct node *r)
{
    if (r->info_at < s->began)
        return HS_GUARD_NO_ANSWER;
    if (!r->info.link_up)
        return r->info.is_syncing ? HS_GUARD_SYNCING : HS_GUARD_LINK_DOWN;
    if (r->follows_since != 0 && g->now - r->follows_since < known_after_ms(g, &r->info))
        return HS_GUARD_TOO_NEW;
    return r->info.offset < s->offset || is_too_near(g, master, r) ? HS_GUARD_BEHIND
                                                                   : HS_GUARD_FREE;
}

/* With a switchover, who could change places with the living master. */
static enum hs_guard_hold find_replica(const struct hs_guard *g, hs_ix master,
                                       const struct switchover *s, hs_ix *best)
{
    const struct node *m = &g->nodes[master];
    enum hs_guard_hold why = HS_GUARD_NO_REPLICA;
    *best = HS_NIL;
    for (hs_ix ix = m->replicas; ix != HS_NIL; ix = g->nodes[ix].next_replica) {
        if (guard_has_moved(g, &g->nodes[ix]))
            continue;
        enum hs_guard_hold h = judge(g, m, &g->nodes[ix]);
        if (h == HS_GUARD_FREE && s != NULL)
            h = judge_level(g, s, m, &g->nodes[ix]);
        if (h == HS_GUARD_REPLACED)
            return h;
        if (h == HS_GUARD_FREE &&
            (why != HS_GUARD_FREE || is_better(&g->nodes[ix], &g->nodes[*best])))
            *best = ix;
        else if (h == HS_GUARD_NO_RIGHTS && *best == HS_NIL)
            *best = ix;
        if (h == HS_GUARD_FREE || (why != HS_GUARD_FREE && h > why))
            why = h;
    }
    for (hs_ix ix = m->replicas; why == HS_GUARD_FREE && ix != HS_NIL;
         ix = g->nodes[ix].next_replica)
        if (is_awaited(g, m, &g->nodes[ix], &g->nodes[*best]))
            why = HS_GUARD_LATE;
    return why;
}

enum hs_guard_hold guard_hold(const struct hs_guard *g, hs_ix master, hs_ix *replica)
{
    const struct node *m = &g->nodes[master];
    uint32_t up, guards = 1;
    enum hs_guard_hold why = find_replica(g, master, NULL, replica);
    for (uint32_t i = 0; i < g->peers_n; i++)
        guards += g->peers[i].up;
    if (g->now < g->stalled)
        return HS_GUARD_STALLED;
    if (guard_is_paused(g))
        return HS_GUARD_PAUSED;
    if (m->is_failed)
        return HS_GUARD_SERVERS;
    if (g->now < m->blocked)
        return HS_GUARD_BLOCKED;
    if (guard_acted_n(g) >= g->conf.failovers_max)
        return HS_GUARD_TOO_MANY;
    if (why != HS_GUARD_FREE && why != HS_GUARD_NO_RIGHTS)
        return why;
    if (guard_voters(g, &up) / 2 >= up)
        return HS_GUARD_NO_VOTERS;
    return guards < guard_quorum(g) ? HS_GUARD_NO_GUARDS : why;
}

enum hs_guard_hold guard_hold_switch(const struct hs_guard *g, hs_ix master, hs_ix *replica)
{
    return find_replica(g, master, &g->switchover, replica);
}

hs_ix hs_guard_candidate(const struct hs_guard *g, hs_ix master, enum hs_guard_hold *why)
{
    hs_ix replica;
    *why = find_replica(g, master, NULL, &replica);
    if (*why == HS_GUARD_FREE && g->nodes[master].is_failed)
        *why = HS_GUARD_SERVERS;
    else if (*why == HS_GUARD_FREE && g->now < g->nodes[master].blocked)
        *why = HS_GUARD_BLOCKED;
    return *why == HS_GUARD_FREE ? replica : HS_NIL;
}
