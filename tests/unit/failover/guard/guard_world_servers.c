/* guard_world_servers.c - the simulated servers: they die, start, copy, elect, and answer. */
#include "guard_world_int.h"

#include <stdio.h>

enum {
    ELECTION_MS = 100,
    TRY_MS = 300,
    VIEW_MS = 50,
    SPREAD_MS = 3000, /* until the voters know whom the other replicas follow after a failover */
    LAG_MS = 3000,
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

/* A master sees the lag of a replica that has stopped grow. */
static uint32_t count_confirming(const struct world *w, const struct server *m, int64_t lag_ms)
{
    uint32_t n = m->outside_n;
    for (const struct server *r = w->servers; r < w->servers + w->servers_n; r++)
        n += r->master == m - w->servers && !r->is_hearsayd && world_is_linked(w, r) && r->up &&
             w->now - r->confirmed < lag_ms;
    return n;
}

static void doubt(const struct world *w, int guard, struct hs_guard_listing *l, int about,
                  unsigned flags)
{
    hs_ix ix = world_place(w, guard, about);
    l->is_partial |= l->doubts_n == HS_GUARD_DOUBTS_MAX;
    if (ix != HS_NIL && !l->is_partial)
        l->doubts[l->doubts_n++] =
            (struct hs_guard_doubt){ix, flags, flags == HS_GUARD_DOUBT_MIGRATION};
}

/* A broken link shows as a pending PING, as soon as the replica has sent one. */
static struct hs_guard_listing listing_of(const struct world *w, const struct server *s, int guard)
{
    const struct server *m = s->master >= 0 ? &w->servers[s->master] : s;
    bool exports = m->is_migrating && (m == s || (w->valkey && !m->is_redis && !s->missed_setslot));
    struct hs_guard_listing l = {
        .open_slots = s->imports ? 2 : exports, .owners = s->owners, .is_exporting = exports};
    if (s->imports)
        doubt(w, guard, &l, 0, HS_GUARD_DOUBT_MIGRATION);
    if (s->lists_newcomer)
        doubt(w, guard, &l, (int)(s - w->servers), HS_GUARD_DOUBT_NEWCOMER);
    bool shows_cut = w->now < s->cut_until && w->now - s->cut_since >= WORLD_PING_MS;
    for (int i = 0; i < w->servers_n; i++) {
        const struct server *other = &w->servers[i];
        if (s->has_slots && other->master >= 0 && w->now < other->known_at)
            doubt(w, guard, &l, i, HS_GUARD_DOUBT_ROLE);
        if (!s->has_slots && other->has_slots && shows_cut)
            doubt(w, guard, &l, i, HS_GUARD_DOUBT_PING);
        if (other->master >= 0 && other->up && w->now >= other->known_at &&
            !world_is_in_view(w, guard, i))
            doubt(w, guard, &l, other->master, HS_GUARD_DOUBT_REPLICAS);
    }
    return l;
}

static struct hs_guard_info info_of(const struct world *w, const struct server *s,
                                    const struct occurrence *o)
{
    const struct server *m = s->master >= 0 ? &w->servers[s->master] : NULL;
    bool data = o->action == HS_GUARD_ACT_DATA || o->with_settings;
    bool is_linked = world_is_linked(w, s) || (m != NULL && w->now < m->child_until && s->synced &&
                                               s->parted == 0 && s->since < m->died);
    bool has_snapshot = m == NULL && s->snapshot_keys != 0 && s->loaded == s->snapshot_keys;
    int64_t parted = m == NULL || is_linked ? 0 : s->parted != 0 ? s->parted : m->child_until;
    return (struct hs_guard_info){
        .is_replica = m != NULL,
        .link_up = is_linked,
        .is_syncing = m != NULL && s->parted != 0 && s->copies && m->up,
        .run = s->run,
        .history = m != NULL ? s->copied : s->run, /* stands for the replication ID */
        .former_history = s->former_run,
        .former_offset = s->former_offset,
        .keys = data ? s->keys : -1,
        .changes = data ? s->loaded + s->writes : -1,
        .writes = s->writes,
        .down_s = parted != 0 && s->synced ? (w->now - parted) / 1000 : -1,
        .heard_s = m != NULL && m->unplugged ? 60 : 1,
        .was_synced = s->synced,
        .is_hearsayd = s->is_hearsayd,
        .offset = s->is_hearsayd                     ? 0
                  : s->is_flushed && !s->hides_flush ? 1
                  : has_snapshot                     ? s->offset
                                                     : s->offset + world_written(w, s),
        .up_s = (w->now - s->since) / 1000,
        .restarts_a_vote = w->valkey,
        .master_ip = WORLD_IP,
        .master_port = (uint16_t)(m != NULL ? FIRST_PORT + s->master : 0),
        .needs_replicas = s->settings.min_replicas > 0,
        .health = s->health,
        .version = s->version,
        .knows_migrations = w->valkey && !s->is_redis,
        .keeps_acl_order = w->valkey,
        .has_listing = w->lists && (o->with_settings || o->with_listing),
        .listing = listing_of(w, s, o->guard),
        .confirming_n = count_confirming(w, s, LAG_MS),
        .attached_n = count_confirming(w, s, INT64_MAX),
        .has_settings = o->with_settings,
        .settings = s->settings,
    };
}

/* A snapshot restores the position in the stream, and an AOF does not. */
static void report_reload(const struct server *s, struct hs_guard_info *i)
{
    i->is_replica = !s->is_loading;
    i->is_loading = s->is_loading;
    i->was_synced = false;
    i->down_s = -1;
    i->offset = s->health.has_aof || s->is_loading ? 1 : s->reloaded;
    i->history = i->offset > 1 ? i->history : UINT64_MAX;
}

static bool is_closed(const struct world *w, const struct server *s)
{
    return s->rejects || (!s->up && w->now - s->since >= s->closing);
}

static void try_ports(struct world *w, const struct occurrence *o)
{
    const struct server *s = &w->servers[o->node];
    struct lane *l = &w->guards[o->guard].lanes[o->node];
    struct hs_guard_event e = {.type = HS_GUARD_EV_TRIED, .tried = HS_GUARD_ACCEPTED};
    if (s->unplugged) {
        if (w->now < l->trying)
            return;
        l->trying = w->now + TRY_MS;
        e.tried = HS_GUARD_UNANSWERED;
    } else if (s->is_displaced) {
        e.tried = HS_GUARD_DISPLACED;
    } else if (is_closed(w, s)) {
        e.tried = s->has_proxy ? HS_GUARD_CLOSED : HS_GUARD_REFUSED;
    }
    for (int port = 0; port < 2; port++, e.bus = true)
        world_hear(w, o->guard, o->node, e, s->unplugged ? TRY_MS : world_delay(w));
}

/* What a guard sent has come to the server. */
void world_arrives(struct world *w, struct occurrence *o)
{
    struct server *s = &w->servers[o->node];
    struct lane *l = &w->guards[o->guard].lanes[o->node];
    struct occurrence back = {.what = HEARD, .guard = o->guard, .node = o->node};
    if (o->action == HS_GUARD_ACT_TRY) {
        try_ports(w, o);
        return;
    }
    if (o->reconnect && s->master >= 0 && !s->up && !s->unplugged && !s->has_proxy)
        world_hear(w, o->guard, o->node,
                   (struct hs_guard_event){.type = HS_GUARD_EV_TRIED, .tried = HS_GUARD_REFUSED},
                   world_delay(w));
    if (s->unplugged || s->rejects || !s->up)
        return;
    if (o->reconnect)
        *l = (struct lane){.stands = l->stands, .asks = true};
    if (!l->asks || l->is_orphaned)
        return;
    if (w->now < s->paused) {
        l->waits_since = l->waits_since != 0 ? l->waits_since : w->now;
        world_push(w, *o, s->paused - w->now);
        return;
    }
    l->waits_since = 0;
    back.event.type = HS_GUARD_EV_ALIVE;
    if (o->action == HS_GUARD_ACT_ORDER) {
        back.event = (struct hs_guard_event){.type = HS_GUARD_EV_ORDERED, .ok = !s->refuses_orders};
        if (!s->refuses_orders)
            world_order(w, o->guard, o->node);
    } else if (s->is_busy) {
        back.event.type = HS_GUARD_EV_UNFIT;
    } else if (o->action == HS_GUARD_ACT_INFO || o->action == HS_GUARD_ACT_DATA) {
        back.event.type = s->denies ? HS_GUARD_EV_DENIED : HS_GUARD_EV_INFO;
        back.info = info_of(w, s, o);
        if (s->reloaded != 0 && back.info.is_replica && !back.info.link_up)
            report_reload(s, &back.info);
    }
    world_push(w, back, world_delay(w));
}
