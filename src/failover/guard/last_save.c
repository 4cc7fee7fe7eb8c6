/* last_save.c - what a master's last snapshot holds at least, and whether a restart loaded less.
 *
 * A crash leaves the last snapshot on the disk. A master that returns with an older one has been
 * restored. Servers report when they saved, but not at which offset, so the guard keeps lower
 * bounds. A bound that is too low undoes a restore, which the operator can repeat. A bound that is
 * too high would cancel a rescue, so every doubt lowers the bound.
 *
 * The bounds cover the offset and the keys, and come from the reports around the save. A save at
 * shutdown comes after the last report, so guards never see it.
 */
#include "guard_int.h"

/* What a stream can carry without changing any data, besides at most one PING per second. These
 * are mostly requests for acknowledgements, which WAIT causes. */
enum { IDLE_BYTES = 1024 };

enum { SAVED_KEY_BYTES_MIN = 5 }; /* in a snapshot: the type, two lengths and a short name */

static int64_t permanent_keys(const struct hs_guard_info *i)
{
    return i->keys - i->expiring;
}

/* A save holds everything that the master had before the save began. If no key has changed since,
 * the save also holds the later writes. */
static void take_save(struct save_watch *w, const struct hs_guard_info *i)
{
    const struct hs_guard_saves *s = &i->health.saves;
    w->holds.offset = w->idle_offset;
    if (i->writes == 0 && s->removed_n == w->idle_removed_n)
        w->holds.offset =
            hs_max(w->holds.offset, i->offset - IDLE_BYTES - GUARD_PING_BYTES * s->age_s);
    w->holds.keys = permanent_keys(i) - hs_min(hs_max(0, i->writes), i->keys);
}

/* A save that ended before the guard's first report may be older than a sync that bypassed the
 * disk. */
static bool has_saved(const struct save_watch *w, const struct report *r)
{
    const struct hs_guard_health *h = &r->info.health;
    switch (w->state) {
    case SAVES_UNWATCHED:
        return h->saves.is_own && r->settings.stores_syncs;
    case SAVES_STARTING: /* the snapshot that it has loaded */
        return !h->has_aof;
    default:
        return h->saves.ended_s != w->ended_s || r->info.writes < w->writes;
    }
}

void guard_watch_saves(struct node *n)
{
    struct save_watch *w = &n->master.saves;
    const struct hs_guard_info *i = &n->report.info;
    if (i->is_replica)
        *w = (struct save_watch){.state = SAVES_UNWATCHED};
    if (i->is_replica || i->is_loading || i->health.saves.ended_s == 0)
        return;
    if (w->state == SAVES_STARTING)
        w->idle_offset = i->former_offset;
    if (has_saved(w, &n->report))
        take_save(w, i);
    /* The next save can end between the guard's last report and a crash. */
    w->holds.keys = hs_min(w->holds.keys, permanent_keys(i));
    w->state = SAVES_WATCHED;
    w->ended_s = i->health.saves.ended_s;
    w->writes = i->writes;
    if (!i->health.saves.is_running) {
        w->idle_offset = i->offset;
        w->idle_removed_n = i->health.saves.removed_n;
    }
}

int64_t guard_loaded_keys_max(const struct hs_guard_info *m)
{
    if (m->health.has_aof || m->unloaded_bytes < 0)
        return INT64_MAX;
    return hs_guard_sum(m->keys, m->unloaded_bytes / SAVED_KEY_BYTES_MIN);
}

/* A master without keys has lost its file, and aof.c judges an AOF. Keys decide only where an
 * offset is missing, as on Redis 6.2. */
bool guard_is_restored(const struct node *master)
{
    const struct hs_guard_info *m = &master->report.info;
    const struct snapshot_bounds *last = &master->master.last_save;
    if (m->keys == 0 || m->health.has_aof)
        return false;
    if (m->is_loading)
        return guard_loaded_keys_max(m) < last->keys;
    if (m->former_offset > 0 && last->offset > 0)
        return m->former_offset < last->offset;
    return permanent_keys(m) < last->keys;
}
