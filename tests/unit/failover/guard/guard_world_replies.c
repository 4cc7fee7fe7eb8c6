/* guard_world_replies.c - how the simulated servers answer the guards. */
#include "guard_world_int.h"

enum { TRY_MS = 300, LAG_MS = 3000 };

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
        .keys = data ? s->keys - s->unloaded : -1,
        .is_loading = s->unloaded > 0,
        .unloaded_bytes = s->unloaded * 5, /* the shortest keys */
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
        back.info.health.has_written = s->writes > 0;
        if (s->reloaded != 0 && back.info.is_replica && !back.info.link_up)
            report_reload(s, &back.info);
    }
    world_push(w, back, world_delay(w));
}
