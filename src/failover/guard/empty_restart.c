/* empty_restart.c - a master that restarted without its data.
 *
 * A supervisor often restarts a crashed master before any failover. If the master comes back empty
 * or with an old snapshot or an incomplete AOF (aof.c), its replicas discard their data and copy
 * from it, by default five seconds later. Until then a promotion saves the data.
 *
 * A changed run ID proves the crash. The master must not have taken a client's write
 * since it started, and the replica must have followed the old process to its end. A master that
 * has been restored from a backup (last_save.c) keeps its role.
 *
 * A master that was promoted a moment ago may have no such replica yet. Its predecessor counts
 * instead, if the new process has fallen back to before that promotion.
 *
 * Guards compare the data when the master has loaded it. A new process may have lost the delay of
 * its full syncs, as after CONFIG SET without CONFIG REWRITE. The rescue then races with the
 * replica's next connection attempt, and can lose. If the old process had unsaved writes and no
 * AOF, guards therefore stop waiting once the snapshot must have fewer keys than the replica. They
 * count one key for every 5 unread bytes, so a backup with more keys is kept. That limit gains time
 * only if the snapshot lacks many keys. A loading server reports no offset, so a backup with fewer
 * keys then counts as an old snapshot, unless it must also have fewer keys than the last save.
 *
 * Expiry advances the master's offset, so guards take the snapshot's position from
 * second_repl_offset. guard_io/info.c tells a server's own changes from a client's writes.
 */
#include "guard_int.h"

enum {
    /* A close can be seen late by GUARD_INVESTIGATE_MS, and INFO counts whole seconds. */
    PARTED_MS = GUARD_INVESTIGATE_MS + 1000,
    LOADING_PROBE_MS = 50,
    LOADING_ROUND_MS = 2 * GUARD_REPLY_MS, /* time for the replies of all replicas */
    GIVE_UP_MS = 60000,                    /* after this long a master may stay empty */
};

void guard_suspect_restart(struct hs_guard *g, hs_ix ix)
{
    struct node *n = guard_node(g, ix, HS_GUARD_MASTER);
    if (n == NULL || !n->master.is_restart_pending || n->report.data_at == NEVER || is_restarted(n))
        return;
    bool saw_close = g->now - n->master.closed_at < GUARD_INVESTIGATE_MS;
    guard_dismiss(g, ix);
    guard_suspect_enter(g, ix, SUSPECT_RESTARTED);
    n->master.is_idle_closed = false; /* the restart explains the close */
    if (saw_close)
        n->suspect.began_at = n->suspect.outage_at = n->master.closed_at;
}

/* A full or partial sync gives the replica the replication ID of the new process. */
static bool has_other_history(const struct hs_guard_info *m, const struct hs_guard_info *r)
{
    return m->history != 0 && r->history != 0 && m->history != r->history;
}

/* Each expiry adds a deletion to the master's stream, which then no longer ends at the snapshot. */
int64_t guard_loaded_offset(const struct node *master)
{
    const struct hs_guard_info *m = &master->report.info;
    return m->former_offset > 0 ? hs_min(m->former_offset, m->offset) : m->offset;
}

/* Guards have let this master return because a rescue could follow. The new process has lost the
 * delay of its full syncs, so a rescue after its load would race with the first sync. The wait ends
 * only when the rest of the snapshot is too short to make it a backup with more keys. */
static bool cannot_await_load(const struct node *master)
{
    const struct hs_guard_info *m = &master->report.info;
    return m->is_loading && m->health.syncs_at_once && master->master.relied_on_rescue &&
           master->master.last_writes > 0 && guard_loaded_keys_max(m) < master->master.last_keys;
}

/* A snapshot with more keys than the replica has lacks confirmed deletions, or is a backup. A crash
 * leaves only a snapshot that the old process has saved, loaded or received. Without a sync delay a
 * rescue can lose its race, so only a master that was awaited for a doubt is then worth the try. */
static bool may_lack_deletions(const struct node *master, const struct hs_guard_info *r)
{
    const struct hs_guard_info *m = &master->report.info;
    const struct master_role *old = &master->master;
    bool is_own = m->former_offset > 0 && (m->former_history == old->last_history ||
                                           m->former_history == old->last_former_history);
    return (is_own && !m->health.syncs_at_once) ||
           (old->awaited_at >= old->exited_at && r->keys > old->last_keys / 2);
}

/* An AOF with less than half of the old process's keys is outdated, whatever appendfsync says. */
static bool has_loaded_its_log(const struct node *master)
{
    const struct hs_guard_info *m = &master->report.info;
    int64_t loaded = hs_max(m->keys, m->changes);
    return m->health.has_aof && loaded > 0 && loaded >= master->master.last_keys / 2;
}

/* Redis 7 and Valkey restore the offset from a snapshot. */
static bool has_more_data(const struct node *master, const struct node *replica)
{
    const struct hs_guard_info *m = &master->report.info, *r = &replica->report.info;
    if (cannot_await_load(master))
        return r->keys > guard_loaded_keys_max(m);
    if (m->keys == 0 && m->changes == 0)
        return r->keys > 0;
    if (!has_other_history(m, r))
        return false;
    if (has_loaded_its_log(master) && !is_predecessor(replica))
        return guard_is_ahead_of_aof(master, r);
    if (m->offset > 0)
        return r->offset > guard_loaded_offset(master) &&
               (r->keys >= m->keys || may_lack_deletions(master, r));
    if (m->health.hides_snapshot_age) /* it does not count keys that expired on load */
        return r->keys - r->expiring > m->keys - m->expiring;
    return r->keys > hs_max(m->keys, m->changes); /* `changes` includes keys that expired on load */
}

/* A snapshot restores its position. An AOF does not, but has every write of the last count. */
int64_t guard_copy_offset(const struct node *master, const struct node *replica)
{
    const struct hs_guard_info *i = &replica->report.info;
    if (!is_reloaded(replica) || i->history == master->master.last_history)
        return i->offset;
    return i->health.has_aof && i->keys >= replica->replica.keys ? replica->replica.keys_offset : 0;
}

/* A replica that lost its link earlier may have missed a FLUSHALL. A link that is still up ends
 * at the child of the old process. */
static bool followed_to_the_end(const struct node *master, const struct node *replica)
{
    const struct hs_guard_info *i = &replica->report.info;
    int64_t parted_at = replica->report.info_at - i->down_s * 1000;
    if (i->link_up)
        return has_other_history(&master->report.info, i);
    if (is_reloaded(replica))
        return master->master.last_due_offset > 1 &&
               guard_copy_offset(master, replica) >= master->master.last_due_offset;
    return i->down_s >= 0 && parted_at >= master->master.exited_at - PARTED_MS &&
           parted_at <= master->master.started_at + GUARD_INVESTIGATE_MS;
}

/* A predecessor knows nothing of later deletions, so the master's own reports must show a loss. */
static bool has_fallen_back(const struct node *master)
{
    const struct hs_guard_info *m = &master->report.info;
    return m->offset > 0 ? guard_loaded_offset(master) < master->master.last_offset
                         : hs_max(m->keys, m->changes) < master->master.last_keys / 2;
}

/* Whether a later copy of the same stream has no more data than the master. */
static bool is_outdated(const struct hs_guard *g, const struct node *master,
                        const struct node *copy)
{
    uint64_t history = is_reloaded(copy) ? master->master.last_history : copy->report.info.history;
    for (hs_ix ix = master->replicas; ix != HS_NIL; ix = g->nodes[ix].replica.next) {
        const struct node *other = &g->nodes[ix];
        const struct hs_guard_info *i = &other->report.info;
        if (other->report.data_at >= master->suspect.began_at && !other->replica.was_syncing &&
            i->history == history && i->offset > guard_copy_offset(master, copy) &&
            !has_more_data(master, other))
            return true;
    }
    return false;
}

bool guard_has_lost_data(const struct node *master, const struct node *replica)
{
    const struct report *r = &replica->report;
    if (r->data_at < master->suspect.began_at || r->info.is_syncing ||
        !has_more_data(master, replica))
        return false;
    if (is_predecessor(replica))
        return has_fallen_back(master);
    return replica->replica.has_copy && followed_to_the_end(master, replica);
}

enum comparison {
    DATA_PENDING,  /* replies are missing */
    DATA_INTACT,   /* no replica has more than the master */
    DATA_UNUSABLE, /* a replica has more, but cannot be trusted or is already syncing */
    DATA_LOST,     /* a replica has what the master lost */
};

static enum comparison compare(const struct hs_guard *g, const struct node *master)
{
    int64_t round_at = master->suspect.round_at;
    bool is_missing = false, is_lost = false, has_more = false;
    bool is_loading = master->report.info.is_loading;
    if (master->report.data_at < round_at || (is_loading && !cannot_await_load(master)))
        return DATA_PENDING;
    for (hs_ix ix = master->replicas; ix != HS_NIL; ix = g->nodes[ix].replica.next) {
        const struct node *r = &g->nodes[ix];
        if (guard_has_moved(g, r))
            continue;
        if (r->report.data_at < round_at || (is_reloaded(r) && r->report.info.is_loading)) {
            is_missing = true;
            continue;
        }
        if (!is_predecessor(r) && is_outdated(g, master, r))
            continue;
        is_lost |= guard_has_lost_data(master, r);
        has_more |= has_more_data(master, r);
    }
    if (is_lost && (!is_missing || g->now - round_at >= GUARD_REPLY_MS))
        return DATA_LOST;
    if (is_missing || is_loading)
        return DATA_PENDING;
    return has_more ? DATA_UNUSABLE : DATA_INTACT;
}

/* The master keeps its slots. `why` is reported unless it is HS_GUARD_FREE. */
static void accept_restart(struct hs_guard *g, hs_ix ix, enum hs_guard_hold why)
{
    if (why != HS_GUARD_FREE)
        guard_report_hold(g, ix, why);
    g->nodes[ix].master.is_restart_pending = false;
    guard_acquit(g, ix);
}

static bool is_overdue(const struct hs_guard *g, const struct node *n)
{
    if (n->suspect.confirmed_at == NEVER)
        return g->now - n->suspect.round_at > GUARD_INVESTIGATE_MS;
    return !n->report.info.is_loading && g->now - n->master.started_at > GIVE_UP_MS;
}

void guard_investigate_restart(struct hs_guard *g, hs_ix ix)
{
    struct node *n = &g->nodes[ix];
    struct suspect *s = &n->suspect;
    const struct hs_guard_info *m = &n->report.info;
    if (g->failover.state == FAILOVER_PROMOTING && g->failover.master == ix)
        return;
    /* The comparison starts after the load, unless a round during the load finds a replica. */
    if (m->is_loading &&
        n->report.data_at > s->round_at + (cannot_await_load(n) ? LOADING_ROUND_MS : 0)) {
        s->round_at = n->report.data_at;
        s->next_probe_at = g->now + LOADING_PROBE_MS;
    }
    enum comparison data = compare(g, n);
    if (m->is_replica) { /* another guard was faster */
        accept_restart(g, ix, HS_GUARD_FREE);
    } else if (m->health.has_written && g->now - s->deferred_at > GUARD_SLOW_REPLY_MS) {
        /* A rescue that has waited gets time for its order. No replica can confirm such a write. */
        accept_restart(g, ix, HS_GUARD_IS_ALIVE);
    } else if (data == DATA_INTACT) {
        accept_restart(g, ix, is_proven(n) ? HS_GUARD_SYNCING : HS_GUARD_FREE);
    } else if (guard_is_paused(g) && m->keys > 0) { /* a restore must outlast the pause */
        accept_restart(g, ix, HS_GUARD_PAUSED);
    } else if (guard_is_restored(n)) {
        accept_restart(g, ix, HS_GUARD_RESTORED);
    } else if (is_overdue(g, n)) {
        accept_restart(g, ix, data == DATA_PENDING ? HS_GUARD_NO_ANSWER : HS_GUARD_SYNCING);
    } else {
        if (data == DATA_LOST && s->confirmed_at == NEVER && !is_stalled(g))
            guard_confirm(g, ix);
        if (g->now >= s->next_probe_at && has_room(g, 1)) {
            guard_act(g, HS_GUARD_ACT_DATA, ix);
            guard_poll_replicas(g, ix, HS_GUARD_ACT_DATA);
        }
        wake_at(g, s->next_probe_at);
    }
}
