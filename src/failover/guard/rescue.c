/* rescue.c - what a promotion saves after the master has lost its data, and which copy to save.
 *
 * The restarted master is about to overwrite every copy. A rescue therefore ranks the copies by
 * their data alone. It waits for the best copy until that copy is as good as lost.
 */
#include "proofs.h"

enum {
    RESCUE_SHARE = 100,  /* saving this share of the keys is worth an outage */
    WRITE_BYTES = 30,    /* a short SET in the replication stream, and more than two PINGs */
    WRITABLE_MS = 1400,  /* a master takes writes 2 s after its start, which a probe may see late */
    SYNC_LEAD_MS = 1700, /* a full sync can start 1 s before its delay ends; the same probe */
    PATIENCE_MS = 10000, /* the voters learn a replica's role within half a node timeout */
    REJECTION_BYTES = 1024,       /* this much of the stream usually holds more than one write */
    ABSENT_MS = 2 * GUARD_LAG_MS, /* a replica that left earlier lacks the last writes */
};

/* How many writes the master's snapshot lacks. Offsets alone would count an idle master's PINGs. */
static int64_t unsaved_writes(const struct promotion *p)
{
    const struct master_role *old = &p->master->master;
    int64_t loaded = guard_loaded_offset(p->master), offset = p->replica->report.info.offset;
    int64_t unpolled = hs_max(0, offset - old->last_offset) / WRITE_BYTES;
    return loaded > 0 ? hs_min(hs_guard_sum(old->last_writes, unpolled),
                               (offset - loaded) / GUARD_KEY_BYTES_MIN)
                      : 0;
}

/* Many writes may concern one key, so they count only if the promotion loses no key. */
bool guard_is_rescue(const struct promotion *p)
{
    if (!is_restarted(p->master) || p->master->report.info.is_loading) /* it may load everything */
        return false;
    const struct hs_guard_info *r = &p->replica->report.info;
    double kept = (double)r->keys;
    if (r->health.evicts && r->health.memory_max > 0 && r->health.memory > r->health.memory_max)
        kept *= (double)r->health.memory_max / (double)r->health.memory;
    if (!guard_keeps_time(p))
        kept *= 1 - (double)r->expiring / (double)hs_max(1, r->keys);
    bool keeps_all = guard_has_memory(p) && guard_prove_same_data(p) == HS_GUARD_FREE &&
                     guard_prove_no_migration(p) == HS_GUARD_FREE && guard_keeps_time(p);
    return (double)p->master->report.info.keys < kept - kept / RESCUE_SHARE ||
           (keeps_all && unsaved_writes(p) > r->keys / RESCUE_SHARE);
}

/* cluster-replica-no-failover means that other replicas are to take over. It does not make guards
 * prefer their older data. A shard without such other replicas is never failed over. */
enum hs_guard_hold guard_prove_eligible(const struct promotion *p)
{
    if (!p->replica->replica.no_failover)
        return HS_GUARD_FREE;
    bool has_other = false;
    for (hs_ix ix = p->master->replicas; ix != HS_NIL; ix = p->g->nodes[ix].replica.next)
        has_other |= !p->g->nodes[ix].replica.no_failover;
    return has_other && is_restarted(p->master) ? HS_GUARD_FREE : HS_GUARD_NO_FAILOVER;
}

/* Whether a wait still leaves time for a rescue with another copy. Clients that the master has
 * refused with CLUSTERDOWN will write as soon as they can. */
static bool can_wait(const struct hs_guard *g, const struct node *master)
{
    const struct report *m = &master->report;
    int64_t delay_s = m->info.health.sync_delay_s;
    int64_t ms = hs_min(delay_s * 1000 - SYNC_LEAD_MS, PATIENCE_MS);
    if (delay_s == 0 || (m->downs > 0 && ms > WRITABLE_MS))
        ms = WRITABLE_MS;
    return !m->info.health.syncs_at_once && !m->info.health.has_written &&
           g->now - master->suspect.proven_at < ms;
}

/* A candidate that cannot save its epoch exits after it has used up the votes. A failed save may
 * have another cause, so an untested replica remains the last resort. */
enum hs_guard_hold guard_prove_disk(const struct promotion *p)
{
    bool is_last_resort =
        p->replica->report.info.health.disk == HS_GUARD_DISK_UNTESTED && !can_wait(p->g, p->master);
    return saves_epoch(p->replica) || is_last_resort ? HS_GUARD_FREE : HS_GUARD_READ_ONLY;
}

/* The offset of a predecessor may include writes that never reached the shard. Of all damage, only
 * rejected commands can be counted. */
int64_t guard_copy_rank(const struct node *master, const struct node *r)
{
    const struct hs_guard_health *h = &r->report.info.health;
    int64_t offset = guard_copy_offset(master, r);
    if (is_predecessor(r))
        return INT64_MIN;
    if (!guard_has_diverged(master, r))
        return offset;
    bool is_counted = r->replica.damage.kind == HS_GUARD_REJECTED && h->rejections.writes_n > 0 &&
                      h->evicted_n == 0 && r->replica.gap.keys <= 0;
    return offset -
           (is_counted ? hs_min(h->rejections.writes_n, INT32_MAX) * REJECTION_BYTES : INT64_MAX);
}

/* The view may not list the copy under this master yet. A stalled replica's last report counts.
 * A replica that is restarting may return with any write. */
static int64_t awaited_rank(const struct hs_guard *g, const struct node *master,
                            const struct node *r)
{
    const struct hs_guard_info *i = &r->report.info;
    bool follows = r->is.kind == HS_GUARD_REPLICA && r->is.master == (hs_ix)(master - g->nodes) &&
                   !guard_has_moved(g, r);
    if (!(follows || (i->is_replica && i->history == master->master.last_history)) ||
        r->replica.was_syncing || i->health.disk == HS_GUARD_DISK_FAILS)
        return INT64_MIN;
    if (r->contact == CONTACT_DOWN || i->is_loading) {
        bool may_return = r->replica.has_copy && !i->health.is_volatile &&
                          master->master.exited_at - r->answered_at < ABSENT_MS;
        return may_return ? INT64_MAX : INT64_MIN;
    }
    bool has_writes = r->report.data_at < master->suspect.began_at
                          ? guard_has_true_offset(master, r)
                          : guard_has_lost_data(master, r);
    return has_writes ? guard_copy_rank(master, r) : INT64_MIN;
}

/* The latest copy that a rescue can still wait for, or NULL. */
static const struct node *best_copy(const struct hs_guard *g, const struct node *master)
{
    const struct node *best = NULL;
    if (master->suspect.state != SUSPECT_EMPTY || !can_wait(g, master))
        return NULL;
    for (const struct node *r = g->nodes; r < g->nodes + g->nodes_n; r++)
        if (awaited_rank(g, master, r) > (best != NULL ? awaited_rank(g, master, best) : INT64_MIN))
            best = r;
    return best;
}

enum hs_guard_hold guard_prove_best_copy(const struct promotion *p)
{
    const struct node *best = best_copy(p->g, p->master);
    bool is_worse = best != NULL &&
                    guard_copy_rank(p->master, p->replica) < awaited_rank(p->g, p->master, best);
    return is_worse ? HS_GUARD_AHEAD : HS_GUARD_FREE;
}

void guard_defer_rescue(struct hs_guard *g, hs_ix master)
{
    const struct node *best = best_copy(g, &g->nodes[master]);
    if (best == NULL)
        return;
    g->nodes[master].suspect.deferred_at = g->now;
    g->nodes[master].suspect.better = (hs_ix)(best - g->nodes);
}
