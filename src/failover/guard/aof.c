/* aof.c - whether the AOF that a restarted master has loaded may lack writes of a replica.
 *
 * Only `appendfsync always` makes an AOF complete. With `everysec`, a server keeps new writes in
 * its memory while a sync runs, and a power loss drops whatever was not synced. Replicas confirm
 * those writes meanwhile. An AOF restores no position in the replication stream, and key counts
 * miss overwritten values, so the replica is preferred unless it is seen to have nothing more.
 *
 * Two observations show that. They spare a quiet master a failover, and keep the unconfirmed writes
 * that a lagging replica lacks:
 *   1. The replica has not passed an offset that the old process was seen to have in its file.
 *   2. The file has grown by as much as the replica's stream since the last report, or by far more.
 *      Redis 7 and Valkey write the same bytes to both, apart from a few short commands.
 *
 * The exit of a process does not shorten its file, so an operator has restored a file that is much
 * shorter. Every doubt favours the replica, because only a restore can be repeated.
 */
#include "guard_int.h"

/* A bound on what only the file gets between two reports: SELECT and timestamps. */
enum { ANNOTATION_BYTES = 1024 };

/* A server writes its whole buffer at once, so any growth covers the previous report's offset. */
static int64_t written_offset(const struct aof_watch *w, const struct hs_guard_info *i)
{
    const struct hs_guard_aof *file = &i->health.aof;
    if (file->buffered_bytes == 0)
        return i->offset;
    bool has_grown = file->base_bytes == w->file.base_bytes &&
                     file->bytes >= w->file.bytes + w->file.buffered_bytes;
    return has_grown ? w->offset : w->written_offset;
}

void guard_watch_aof(const struct hs_guard *g, struct node *n)
{
    struct aof_watch *w = &n->master.aof;
    const struct hs_guard_info *i = &n->report.info;
    if (i->is_loading)
        return;
    if (w->history != i->history || w->has_aof != i->health.has_aof)
        *w = (struct aof_watch){
            .history = i->history, .has_aof = i->health.has_aof, .sampled_at = NEVER};
    if (g->now - w->sampled_at >= GUARD_LAG_MS) {
        w->settled_bytes = w->sampled_bytes;
        w->sampled_bytes = i->health.aof.bytes;
        w->sampled_at = g->now;
    }
    w->written_offset = written_offset(w, i);
    w->syncs_always = n->report.settings.syncs_always;
    w->file = i->health.aof;
    w->offset = i->offset;
    w->reported_at = g->now;
}

/* A rewrite changes the size, and so do the deletions that the new process appends. Redis 6.2
 * counts all that it has loaded as the base. */
static bool is_comparable(const struct aof_restart *a)
{
    return !a->has_removed_keys && !a->old->file.is_rewriting &&
           a->loaded.base_bytes <= a->old->file.base_bytes;
}

/* A power loss can drop what was written. */
static bool was_seen_written(const struct aof_restart *a)
{
    return a->has_exited && a->replica_offset <= a->old->written_offset + GUARD_PING_BYTES;
}

/* The requests for acknowledgements that WAIT and SHUTDOWN send are as long as a write, so they
 * count as writes that the file lacks. */
static bool has_grown_enough(const struct aof_restart *a, int64_t stream)
{
    int64_t growth = a->loaded.bytes - a->old->file.bytes - a->old->file.buffered_bytes;
    if (!is_comparable(a) || growth < 0)
        return false;
    return stream == 0 || stream == growth || stream == growth + GUARD_PING_BYTES ||
           stream < growth - ANNOTATION_BYTES;
}

/* A rewrite since the last report shortens the file too, but only later writes follow its base. */
static bool is_restored(const struct aof_restart *a, int64_t stream)
{
    return a->has_exited && !a->has_removed_keys && !a->old->file.is_rewriting &&
           a->loaded.bytes < hs_min(a->old->settled_bytes, a->old->file.bytes) &&
           a->loaded.bytes - a->loaded.base_bytes - a->old->file.buffered_bytes - ANNOTATION_BYTES >
               stream;
}

bool guard_aof_may_lack_writes(const struct aof_restart *a)
{
    if (!a->old->has_aof) /* the file dates from an earlier configuration */
        return true;
    int64_t stream = hs_max(0, a->replica_offset - a->old->offset);
    return !a->old->syncs_always && !was_seen_written(a) && !has_grown_enough(a, stream) &&
           !is_restored(a, stream);
}

bool guard_is_ahead_of_aof(const struct node *master, const struct hs_guard_info *replica)
{
    const struct master_role *m = &master->master;
    const struct hs_guard_health *h = &master->report.info.health;
    const struct aof_restart restart = {
        .old = &m->last_aof,
        .loaded = h->aof,
        .has_removed_keys = h->saves.removed_n > 0,
        /* The last reply may be read after the close. A host that lost power sends no FIN. */
        .has_exited =
            m->is_close_orderly && m->closed_at >= m->last_aof.reported_at - GUARD_SLOW_REPLY_MS,
        .replica_offset = replica->offset,
    };
    if (m->last_aof.history == 0) /* it has not reported since its promotion */
        return true;
    return replica->history == m->last_aof.history && guard_aof_may_lack_writes(&restart);
}
