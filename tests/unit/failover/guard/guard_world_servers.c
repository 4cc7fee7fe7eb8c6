/* guard_world_servers.c - the simulated servers: they die, start, copy and elect. */
#include "guard_world_int.h"

#include <stdio.h>

enum {
    ELECTION_MS = 100,
    VIEW_MS = 50,
    SPREAD_MS = 3000, /* until the voters know whom the other replicas follow after a failover */
    MISSED_MS = 3000, /* servers replace a dead master by themselves so long before that, at most */
    COPY_MS = 5000,   /* a restarted master lets its replicas wait for so long */
};

int world_owner(const struct world *w, int master)
{
    int masters = 0;
    for (int i = 0; i < w->servers_n; i++)
        masters += w->servers[i].has_slots;
    for (int i = master; i < w->servers_n; i += masters)
        if (w->servers[i].has_slots)
            return i;
    return -1;
}

/* For whoever looks for the reason of a failed seed: GUARD_TRACE=1. */
static void trace_server(const struct world *w, const char *what, int server)
{
    const struct server *s = &w->servers[server];
    if (w->trace)
        fprintf(stderr, "%lld server %d %s: master %d keys %lld\n", (long long)w->now, server, what,
                s->master, (long long)s->keys);
}

static void close_lane(struct world *w, int guard, int server, bool idle, bool command)
{
    struct lane *l = &w->guards[guard].lanes[server];
    bool is_seen = !w->servers[server].unplugged;
    if (idle && l->stands && is_seen)
        world_hear(w, guard, server,
                   (struct hs_guard_event){.type = HS_GUARD_EV_ENDED,
                                           .ok = w->servers[server].closes_in_order},
                   1 + world_delay(w));
    if (command && l->asks && is_seen)
        world_hear(w, guard, server, (struct hs_guard_event){.type = HS_GUARD_EV_LOST},
                   1 + world_delay(w));
    *l = (struct lane){.asks = l->asks && !command, .is_orphaned = l->asks && !command};
}

/* An idle connection that the child holds is renewed before the child exits: no close is seen. */
void world_kill_saving(struct world *w, int server, int64_t child_ms, bool is_idle_younger)
{
    struct server *s = &w->servers[server];
    trace_server(w, "dies", server);
    s->lived = w->now - s->since;
    s->up = false;
    s->since = s->died = w->now;
    s->closing = hs_prng_below(&w->prng, 10);
    s->child_until = w->now + child_ms;
    for (int i = 0; i < w->guards_n; i++)
        close_lane(w, i, server, is_idle_younger, child_ms == 0);
    if (child_ms > 0)
        world_push(w, (struct occurrence){.what = CHILD_EXITS, .node = server}, child_ms);
    world_push(w, (struct occurrence){.what = MISSED, .node = server, .run = s->run},
               FAILED_MS - hs_prng_below(&w->prng, MISSED_MS));
}

void world_kill(struct world *w, int server)
{
    world_kill_saving(w, server, 0, true);
}

void world_kill_syncing(struct world *w, int replica)
{
    struct server *r = &w->servers[replica];
    r->is_flushed = true;
    r->keys = 0;
    world_kill(w, r->master);
}

void world_child_exits(struct world *w, int server)
{
    for (int i = 0; i < w->guards_n; i++)
        if (w->guards[i].lanes[server].is_orphaned)
            close_lane(w, i, server, false, true);
}

void world_start(struct world *w, int server, bool with_data)
{
    struct server *s = &w->servers[server];
    s->up = true;
    s->since = w->now;
    s->run++;
    s->stood = 0;
    s->synced = with_data || s->has_slots;
    s->keys = s->loaded = with_data ? s->keys : s->snapshot_keys;
    s->writes = 0;
    world_push(w, (struct occurrence){.what = COPY, .node = server, .run = s->run},
               (s->child_until > w->now ? s->child_until - w->now : 0) +
                   (with_data ? 0 : w->sync_delay_ms));
    trace_server(w, "is back", server);
    world_show(w, VIEW_MS);
}

void world_restart(struct world *w, int server, int64_t after_ms, bool with_data)
{
    world_kill(w, server);
    world_push(w, (struct occurrence){.what = START, .node = server, .with_data = with_data},
               after_ms);
}

/* Its replicas have now what it has. */
void world_copy(struct world *w, int master, uint64_t run)
{
    struct server *m = &w->servers[master];
    for (int i = 0; i < w->servers_n && m->up && m->run == run; i++) {
        struct server *r = &w->servers[i];
        if (r->master != master || r->copied == run)
            continue;
        if (r->up && r->keys > m->keys)
            w->emptied = master;
        r->copied = run;
        r->copied_at = w->now;
        r->keys = m->keys;
        r->is_flushed = false;
        if (r->is_strange) {
            r->is_strange = false;
            r->parted = 0;
            r->changed = w->now;
        }
    }
}

void world_move(struct world *w, int replica, int master, uint32_t seen_ms)
{
    struct server *r = &w->servers[replica];
    trace_server(w, "moves", replica);
    r->master = master;
    r->copied = 0;
    r->is_strange = true;
    r->parted = w->now;
    world_push(w, (struct occurrence){.what = COPY, .node = master, .run = w->servers[master].run},
               COPY_MS);
    world_show(w, seen_ms);
}

void world_order(struct world *w, int guard, int replica)
{
    world_check_order(w, guard, replica);
    w->orders++;
    if (w->servers[replica].master < 0 || w->candidate >= 0 ||
        world_was_voted_about(w, &w->servers[w->servers[replica].master]))
        return;
    int64_t dead = w->now - w->servers[w->servers[replica].master].died;
    w->slowest = dead > w->slowest ? dead : w->slowest;
    w->candidate = replica;
    w->stands_at = w->now;
    world_push(w, (struct occurrence){.what = ELECTED, .node = replica},
               5 + hs_prng_below(&w->prng, ELECTION_MS));
}

/* It is master now, and the old one follows it. Guards see that after up to so long. */
static void take_over(struct world *w, int replica, uint32_t seen_ms)
{
    struct server *r = &w->servers[replica];
    int old = r->master;
    trace_server(w, "takes over", replica);
    for (int i = 0; i < w->servers_n; i++)
        if (w->servers[i].master == old) {
            w->servers[i].master = replica;
            w->servers[i].known_at = w->now + SPREAD_MS;
            if (w->servers[i].offset > r->offset)
                w->servers[i].offset = r->offset;
            w->servers[i].copied = w->servers[i].is_strange ? 0 : r->run;
        }
    world_push(w, (struct occurrence){.what = COPY, .node = replica, .run = r->run}, COPY_MS);
    w->servers[old].demoted = r->stood = w->now;
    w->servers[old].known_at = w->now + SPREAD_MS;
    w->servers[old].is_migrating = false;
    w->servers[old].offset = r->offset;
    w->servers[old].has_slots = false;
    w->servers[old].master = replica;
    w->servers[old].synced = w->servers[old].up;
    w->servers[old].copied = r->run;
    w->servers[old].keys = r->keys;
    r->master = -1;
    r->has_slots = true;
    r->promoted = w->now;
    world_show(w, seen_ms);
}

void world_elected(struct world *w, int replica)
{
    struct server *r = &w->servers[replica];
    w->candidate = -1;
    if (r->master >= 0) {
        w->servers[r->master].voted = w->now;
        w->servers[r->master].voted_for = replica;
    }
    if (!world_voters_ok(w, false) || w->now < r->cut_until || !r->up || r->unplugged ||
        r->master < 0) {
        w->lost++;
        return;
    }
    w->replaced++;
    take_over(w, replica, VIEW_MS);
}

/* The node timeout has passed. */
void world_missed(struct world *w, int master, uint64_t run)
{
    struct server *m = &w->servers[master];
    if (m->up || m->run != run || !m->has_slots || !world_voters_ok(w, false) ||
        world_was_voted_about(w, m))
        return;
    for (int i = 0; i < w->servers_n; i++) {
        const struct server *r = &w->servers[i];
        if (r->master != master || !r->up || r->unplugged || !r->synced || r->is_strange)
            continue;
        m->voted = w->now;
        m->voted_for = i;
        take_over(w, i, 2 * MISSED_MS);
        return;
    }
}

void world_fail_over(struct world *w, int replica, uint32_t seen_ms)
{
    struct server *m = &w->servers[w->servers[replica].master];
    m->voted = w->now;
    m->voted_for = replica;
    take_over(w, replica, seen_ms);
}
