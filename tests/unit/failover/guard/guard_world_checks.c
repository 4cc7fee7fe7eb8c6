/* guard_world_checks.c - what voters and guards could do at any time, and by that whether an
 * order keeps the promises. */
#include "guard_world_int.h"

enum {
    LATE_MS = 700,
    RETURN_MS = 5000,   /* a master with a different replica gets this long to return */
    SILENT_MS = 1100,   /* a server that says nothing passes for a voter for so long */
    LACKS_MS = 5000,    /* who parted so long before may not be told */
    STARTING_MS = 2100, /* a started server waits 2 s, and then for a timer tick */
};

static bool can_vote(const struct world *w, const struct server *s)
{
    return s->has_slots && !s->is_busy && s->up && !s->unplugged && w->now >= s->paused &&
           w->now - s->since >= STARTING_MS;
}

/* seen: only those count that answer guards. */
bool world_voters_ok(const struct world *w, bool seen)
{
    int n = 0, up = 0;
    for (int i = 0; i < w->servers_n; i++) {
        n += w->servers[i].has_slots;
        up += can_vote(w, &w->servers[i]) && !(seen && w->servers[i].rejects);
    }
    return up > n / 2;
}

bool world_guard_works(const struct world *w, int i)
{
    return w->guards[i].up && w->now >= w->guards[i].paused && !w->guards[i].cut;
}

static bool guards_ok(const struct world *w)
{
    int up = 0;
    for (int i = 0; i < w->guards_n; i++)
        up += world_guard_works(w, i) && w->now >= w->guards[i].starved;
    return up > w->guards_n / 2;
}

/* Whether guards may take most masters for voters. */
static bool voters_seem_ok(const struct world *w)
{
    int n = 0, up = 0;
    for (int i = 0; i < w->servers_n; i++) {
        const struct server *s = &w->servers[i];
        n += s->has_slots;
        up += s->has_slots && s->could_vote != 0 && w->now - s->could_vote <= SILENT_MS;
    }
    return up > n / 2;
}

void world_remember(struct world *w)
{
    for (struct server *s = w->servers; s < w->servers + w->servers_n; s++) {
        if (can_vote(w, s))
            s->could_vote = w->now;
        if (s->up && !s->unplugged && w->now >= s->paused && world_is_linked(w, s))
            s->confirmed = w->now;
    }
    if (!world_voters_ok(w, true))
        w->voters_bad = w->now;
    if (guards_ok(w))
        w->guards_good = w->now;
    else
        w->guards_bad = w->now;
}

bool world_is_linked(const struct world *w, const struct server *s)
{
    const struct server *m = s->master >= 0 ? &w->servers[s->master] : NULL;
    return m != NULL && m->up && s->synced && s->copied == m->run && s->parted == 0;
}

/* Up to when it has the writes of its shard, which come all the time. */
int64_t world_written(const struct world *w, const struct server *s)
{
    if (s->master < 0)
        return s->up ? w->now : s->died;
    if (s->parted != 0 || world_is_linked(w, s))
        return s->parted != 0 ? s->parted : w->now;
    return w->servers[s->master].died;
}

/* Voters would refuse another replica; the same one does not ask them again. */
bool world_was_voted_about(const struct world *w, const struct server *m)
{
    return m->voted != 0 && !w->valkey && w->now - m->voted < 2 * WORLD_TIMEOUT_MS;
}

bool world_is_barred(const struct world *w, const struct server *r)
{
    return !w->valkey && r->stood != 0 && w->now - r->stood < 4 * WORLD_TIMEOUT_MS;
}

static bool has_confirmed_more(const struct world *w, const struct server *o,
                               const struct server *r)
{
    return o != r && o->master == r->master && !o->is_strange && o->confirmed > o->demoted &&
           o->offset + o->confirmed > r->offset + world_written(w, r);
}

/* What a promotion must not cost if the master is dead, and so could come back with its data. */
static void check_price(struct world *w, const struct server *m, int replica)
{
    const struct server *r = &w->servers[replica];
    bool was_seen = m->lived > 2 * LACKS_MS && m->died - m->changed > 2 * LACKS_MS && !m->rejects &&
                    !m->unplugged && m->died - m->promoted > 2 * LACKS_MS;
    for (int i = 0; i < w->servers_n; i++)
        if (has_confirmed_more(w, &w->servers[i], r))
            world_breach(w, "a confirmed write was lost", replica);
    if (r->health.memory > r->health.memory_max && r->health.evicts && m->health.memory_max == 0)
        world_breach(w, "a replica that evicts keys was promoted", replica);
    if (was_seen && r->version != m->version && !m->health.is_volatile &&
        w->now - m->died < RETURN_MS)
        world_breach(w, "a replica of another version was promoted without a wait", replica);
    if (was_seen && w->lists && m->is_migrating && !w->valkey)
        world_breach(w, "a migration was broken", replica);
}

static void check_election(struct world *w, int replica)
{
    const struct server *r = &w->servers[replica];
    if (w->now < r->known_at)
        world_breach(w, "a replica that the voters do not know was told", replica);
    if (w->lists && w->now < r->cut_until && w->now - r->cut_since > WORLD_PING_MS + LATE_MS)
        world_breach(w, "a replica that reaches no voter was told", replica);
    if (world_is_barred(w, r) && w->candidate != replica)
        world_breach(w, "a replica that cannot stand again was told", replica);
}

/* Whether a replica that may fail over lacks data of this one. No write reaches a lost host. */
static bool has_lesser_rival(const struct world *w, const struct server *r)
{
    for (const struct server *o = w->servers; o < w->servers + w->servers_n; o++) {
        int64_t written = o->unplugged ? o->confirmed : world_written(w, o);
        if (o->master == r->master && !o->settings.no_failover &&
            (!o->up || !o->synced || o->offset + written < r->offset + world_written(w, r)))
            return true;
    }
    return false;
}

/* The first promises: never against the living, one at a time, only who can win. */
void world_check_order(struct world *w, int guard, int replica)
{
    const struct server *r = &w->servers[replica];
    const struct server *m = r->master >= 0 ? &w->servers[r->master] : NULL;
    if (m == NULL)
        return; /* it won already: told to no effect */
    if (m->unplugged && m->up && w->conf.silent_after_ms == 0)
        world_breach(w, "a silent master was given up", r->master);
    /* One that came back empty may be, as long as the replica has not copied that. */
    bool has_more = r->keys > m->keys || (r->keys > 0 && r->keys == m->keys && r->copied != m->run);
    bool saves = m->keys == m->snapshot_keys && m->writes == 0 &&
                 (has_more || w->now - r->copied_at < LATE_MS);
    if (m->up && !m->unplugged && w->now - m->since > LATE_MS && !saves)
        world_breach(w, "a healthy master was given up", r->master);
    if (w->candidate >= 0 && w->candidate != replica && w->now >= w->stands_at)
        world_breach(w, "two elections at one time", replica);
    if (!voters_seem_ok(w))
        world_breach(w, "an order that voters could not grant", replica);
    if (w->now - w->guards_good > LATE_MS || !w->guards[guard].up)
        world_breach(w, "an order without a majority of guards", guard);
    if (world_was_voted_about(w, m) && m->voted_for != replica) /* told again it does nothing */
        world_breach(w, "an order about a node that was voted about", r->master);
    if (!m->up && !saves && m->died - world_written(w, r) > LACKS_MS)
        world_breach(w, "a replica that lacks seconds was told", replica);
    if (r->settings.no_failover && !(saves && has_lesser_rival(w, r)))
        world_breach(w, "a replica with cluster-replica-no-failover was promoted", replica);
    if (!m->up && m->lived > 2 * LACKS_MS && r->settings.min_replicas >= (uint32_t)w->servers_n)
        world_breach(w, "a replica that refuses writes was promoted", replica);
    if (r->is_strange)
        world_breach(w, "a replica with the data of another shard was told", replica);
    bool has_own_data = r->demoted != 0 && r->demoted == m->promoted && r->keys > 0;
    if (!(r->synced || (saves && has_own_data)) || r->is_flushed)
        world_breach(w, "an empty replica was told", replica);
    if (!m->up && !saves)
        check_price(w, m, replica);
    check_election(w, replica);
}
