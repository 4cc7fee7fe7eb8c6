/* divergence.c - a replica that has its master's offset, but not its data.
 *
 * A replica's offset advances even if it rejects a command, or if a client deletes its keys.
 * Master and replica are counted at different offsets, so only a difference that the stream between
 * those offsets cannot explain is evidence. Expiry and eviction are part of that stream.
 */
#include "guard_int.h"

enum { PROOF_MS = 60000 }; /* under heavy writes, no count can refute an outdated proof */

static bool are_comparable(const struct count *m, const struct count *r)
{
    return m->history != 0 && m->history == r->history;
}

static int64_t magnitude(int64_t n)
{
    return hs_max(n, -n);
}

/* By how many keys the counts miss that gap, beyond what writes to single keys explain. */
static int64_t unexplained(const struct count *m, const struct count *r, int64_t gap)
{
    int64_t slack = magnitude(m->offset - r->offset) / GUARD_KEY_BYTES_MIN;
    return are_comparable(m, r) ? hs_max(0, magnitude(m->keys - r->keys - gap) - slack) : 0;
}

/* Whether the count with fewer keys is later, by enough bytes for a flush. */
static bool may_be_flush(const struct count *m, const struct count *r)
{
    return (m->keys > r->keys ? r->offset - m->offset : m->offset - r->offset) >=
           GUARD_FLUSH_BYTES_MIN;
}

bool guard_has_other_keys(const struct node *master, const struct node *replica)
{
    const struct count *m = &master->report.count, *r = &replica->report.count;
    return replica->replica.divergence.missing_n != 0 ||
           (unexplained(m, r, 0) > 0 &&
            !(replica->report.settings.only_master_deletes && may_be_flush(m, r)));
}

static void compare(const struct hs_guard *g, const struct node *master, struct node *replica)
{
    const struct count *m = &master->report.count, *r = &replica->report.count;
    int64_t *missing_n = &replica->replica.divergence.missing_n;
    int64_t keys = unexplained(m, r, 0), sign = m->keys > r->keys ? 1 : -1;
    if (keys > 0 && !may_be_flush(m, r)) {
        *missing_n = sign * keys;
        replica->replica.diverged_at = g->now;
    } else if (keys == 0 && !is_suspect(master) &&
               (unexplained(m, r, *missing_n) > 0 ||
                g->now - replica->replica.diverged_at > PROOF_MS)) {
        *missing_n = 0;
    }
}

void guard_record_count(struct hs_guard *g, struct node *n, const struct hs_guard_info *old)
{
    const struct hs_guard_info *i = &n->report.info;
    struct hs_guard_divergence *d = &n->replica.divergence;
    /* A replica that has dropped its copy reports offset 1. */
    bool is_whole = !i->is_loading && !n->replica.was_syncing && i->offset > 1 && !i->is_hearsayd;
    n->report.count = (struct count){is_whole ? i->history : 0, i->offset, i->keys};
    d->has_rejected = i->health.rejected_n > (d->has_rejected ? 0 : old->health.rejected_n);
    if (!i->is_replica || i->run != old->run)
        *d = (struct hs_guard_divergence){0};
    if (i->is_replica && n->is.kind == HS_GUARD_REPLICA && n->is.master != HS_NIL)
        compare(g, &g->nodes[n->is.master], n);
    for (hs_ix ix = n->replicas; ix != HS_NIL && !i->is_replica; ix = g->nodes[ix].replica.next)
        compare(g, n, &g->nodes[ix]);
}

struct hs_guard_divergence hs_guard_divergence(const struct hs_guard *g, hs_ix replica)
{
    HS_ASSERT(replica < g->nodes_n);
    return g->nodes[replica].replica.divergence;
}
