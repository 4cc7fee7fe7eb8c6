/* divergence.c - a replica that has its master's offset, but not its data.
 *
 * A replica's offset advances even if it rejects a command, or if it loses keys by itself. A proof
 * of such damage lasts until repair.c has seen a full sync, so the proof must be certain.
 *
 * Master and replica are counted at different offsets, so only a gap that the stream between those
 * offsets cannot explain is evidence. Expiry and eviction are part of that stream. The keys of a
 * slot that has moved away are not: a server may delete those gradually, which narrows the gap.
 */
#include "guard_int.h"

#include <stdlib.h>

enum {
    STEADY_MS = 2000,       /* a gradual deletion would narrow a gap within this time */
    STEADY_SHED_MS = 60000, /* after a slot has moved, because CLIENT PAUSE halts that deletion */
    SHED_MS = 10000,   /* from the loss of a slot in the view to the first gap that it causes */
    UNSEEN_MS = 60000, /* under heavy writes, no count can refute an outdated gap */
};

/* By how many keys the counts miss that gap, beyond what writes to single keys explain. */
static int64_t unexplained(const struct count *m, const struct count *r, int64_t gap)
{
    int64_t slack = llabs(m->offset - r->offset) / GUARD_KEY_BYTES_MIN;
    bool is_same_stream = m->history != 0 && m->history == r->history;
    return is_same_stream ? hs_max(0, llabs(m->keys - r->keys - gap) - slack) : 0;
}

/* Whether the count with fewer keys is later, by enough bytes for a flush. */
static bool may_be_flush(const struct count *m, const struct count *r)
{
    return (m->keys > r->keys ? r->offset - m->offset : m->offset - r->offset) >=
           GUARD_FLUSH_BYTES_MIN;
}

static bool follows_lost_slot(const struct node *master, const struct gap *gap)
{
    return gap->began_at - master->master.shed_at < SHED_MS;
}

bool guard_has_other_keys(const struct node *master, const struct node *replica)
{
    const struct count *m = &master->report.count, *r = &replica->report.count;
    const struct gap *gap = &replica->replica.gap;
    bool is_narrowing = gap->least_at > gap->began_at && gap->seen_at - gap->least_at < STEADY_MS;
    if (gap->keys != 0)
        return gap->is_steady || !is_narrowing || !follows_lost_slot(master, gap);
    return unexplained(m, r, 0) > 0 &&
           !(replica->report.settings.only_master_deletes && may_be_flush(m, r));
}

/* A master that has stopped cannot narrow a gap any more. */
bool guard_has_diverged(const struct node *master, const struct node *replica)
{
    const struct replica_role *r = &replica->replica;
    return r->damage.kind > HS_GUARD_DOUBTED ||
           (is_suspect(master) && r->gap.keys > r->shed && !follows_lost_slot(master, &r->gap));
}

static void record_gap(struct hs_guard *g, struct node *master, struct node *replica, int64_t keys)
{
    struct gap *gap = &replica->replica.gap;
    int64_t width = llabs(master->report.count.keys - replica->report.count.keys);
    if (gap->keys == 0 || (gap->keys > 0) != (keys > 0))
        *gap = (struct gap){.began_at = g->now, .least = INT64_MAX};
    if (width < gap->least) {
        gap->least = width;
        gap->least_at = g->now;
    }
    gap->keys = keys;
    gap->seen_at = g->now;
    int64_t steady_ms = follows_lost_slot(master, gap) ? STEADY_SHED_MS : STEADY_MS;
    gap->is_steady |=
        hs_min(master->report.data_at, replica->report.data_at) - gap->least_at >= steady_ms;
    if (keys < 0 && follows_lost_slot(master, gap)) /* Redis 6.2 replicas keep that slot's keys */
        master->replica.shed = width + (width + keys); /* the upper bound */
    if (gap->is_steady && keys > replica->replica.shed &&
        replica->replica.damage.kind != HS_GUARD_LACKS_KEYS)
        guard_record_damage(g, replica, HS_GUARD_LACKS_KEYS);
}

static void compare(struct hs_guard *g, struct node *master, struct node *replica)
{
    const struct count *m = &master->report.count, *r = &replica->report.count;
    struct gap *gap = &replica->replica.gap;
    int64_t keys = unexplained(m, r, 0);
    if (keys > 0 && !may_be_flush(m, r))
        record_gap(g, master, replica, m->keys > r->keys ? keys : -keys);
    else if (keys == 0 && !is_suspect(master) &&
             (unexplained(m, r, gap->keys) > 0 || g->now - gap->seen_at > UNSEEN_MS))
        *gap = (struct gap){0};
    if (keys == 0 && unexplained(m, r, replica->replica.shed) > 0)
        replica->replica.shed = 0;
}

/* Counts from before the first report matter, because nothing proves that a full sync has followed
 * them. Such evictions are a master's, unless the node was a replica or may evict as a replica. */
static void record_counters(struct hs_guard *g, struct node *n)
{
    const struct hs_guard_info *i = &n->report.info;
    const struct hs_guard_rejections *r = &i->health.rejections;
    struct counters old = n->replica.counters;
    if (!i->is_replica && n->is.kind == HS_GUARD_REPLICA) /* it is starting, or has been promoted */
        return;
    if (old.run != i->run)
        old = (struct counters){.is_replica = old.is_replica || n->report.settings.replica_evicts};
    /* Only a master serves syncs. */
    int64_t syncs_n = hs_guard_sum(i->health.full_syncs_n, i->health.partial_syncs_n);
    n->replica.counters =
        (struct counters){i->run, i->is_replica, r->n, r->writes_n, i->health.evicted_n, syncs_n};
    if (!i->is_replica)
        return;
    if (r->writes_n > old.rejected_writes_n)
        guard_record_damage(g, n, HS_GUARD_REJECTED);
    else if (old.is_replica && syncs_n <= old.syncs_n && i->health.evicted_n > old.evicted_n)
        guard_record_damage(g, n, HS_GUARD_EVICTED);
    else if (r->n > old.rejected_n)
        guard_record_damage(g, n, HS_GUARD_DOUBTED);
}

void guard_record_count(struct hs_guard *g, struct node *n)
{
    const struct hs_guard_info *i = &n->report.info;
    /* A replica that has dropped its copy reports offset 1. */
    bool is_whole = !i->is_loading && !n->replica.was_syncing && i->offset > 1 && !i->is_hearsayd;
    n->report.count = (struct count){is_whole ? i->history : 0, i->offset, i->keys};
    record_counters(g, n);
    if (i->is_replica && n->is.kind == HS_GUARD_REPLICA && n->is.master != HS_NIL)
        compare(g, &g->nodes[n->is.master], n);
    for (hs_ix ix = n->replicas; ix != HS_NIL && !i->is_replica; ix = g->nodes[ix].replica.next)
        compare(g, n, &g->nodes[ix]);
}

struct hs_guard_divergence hs_guard_divergence(const struct hs_guard *g, hs_ix replica)
{
    HS_ASSERT(replica < g->nodes_n);
    const struct replica_role *r = &g->nodes[replica].replica;
    return (struct hs_guard_divergence){r->gap.is_steady ? r->gap.keys : 0, r->damage.kind};
}
