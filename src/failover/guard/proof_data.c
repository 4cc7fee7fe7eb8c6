/* proof_data.c - the proof that a replica holds a complete copy, and that no other copy is ahead.
 *
 * A write that WAIT 1 confirmed is on some replica. The candidate has that write if it has at least
 * the offset that each other replica reports, or that the master had when that replica stopped
 * confirming.
 */
#include "proofs.h"

enum {
    STEADY_MS = 5,      /* several turns of the replica's event loop, each of which would read */
    CATCH_UP_MS = 1000, /* clients of a Unix socket could keep a replica busy for ever */
};

/* ---- the replica's own copy ---- */

/* After a proof by an agent the link may stay up, so the offsets must show the end of the stream.
 * A master that only lost its agent still answers, and then no write need be lost. */
static bool is_receiving(const struct hs_guard *g, const struct node *master,
                         const struct node *replica)
{
    HS_ASSERT(is_proven_by_agent(master));
    const struct suspect *s = &master->suspect;
    int64_t fenced_ms = g->now - s->drain_at;
    if (s->state != SUSPECT_REVOKED)
        return !guard_is_steady(replica, STEADY_MS);
    if (s->fenced_offset >= 0)
        return fenced_ms < CATCH_UP_MS && replica->report.info.offset < master->report.info.offset;
    if (master->contact == CONTACT_UP && fenced_ms < GUARD_REPLY_MS)
        return true;
    return !guard_is_steady(replica, STEADY_MS);
}

/* The link stays up until the replica has read everything that its crashed master sent. */
static bool is_draining(const struct hs_guard *g, const struct node *master, const struct node *r)
{
    if (!r->report.info.link_up)
        return false;
    if (is_proven_by_agent(master))
        return is_receiving(g, master, r);
    /* The crash of a vanished master is proven although its links stay up. */
    return is_disconnected(master) && !(is_proven(master) && master->master.is_close_orderly &&
                                        guard_is_steady(r, GUARD_VANISHED_MS));
}

/* A hearsayd without a store, or whose store has not reported an offset yet. */
static bool stores_nothing(const struct node *n)
{
    return n->report.info.is_hearsayd && n->report.info.offset == 0;
}

/* A full sync can begin and fail between two polls. It leaves a replica that reports offset 1, and
 * no keys although the stream since the last count was too short to delete them. */
static bool was_emptied(const struct node *master, const struct node *r)
{
    const struct hs_guard_info *i = &r->report.info, *m = &master->report.info;
    if (i->link_up)
        return false;
    if (i->offset <= 1 && hs_max(m->offset, r->replica.keys_offset) > 1)
        return true;
    int64_t stream = hs_max(0, i->offset - r->replica.keys_offset);
    if (r->report.settings.only_master_deletes && stream >= GUARD_FLUSH_BYTES_MIN)
        return false;
    return i->keys == 0 && m->keys > 0 && r->replica.keys > stream / GUARD_KEY_BYTES_MIN;
}

static bool has_fresh_report(const struct node *master, const struct node *r)
{
    return r->report.info_at != NEVER &&
           r->report.info_at >= hs_max(master->suspect.began_at, r->returned_at);
}

static bool has_copied_other_node(const struct node *master, const struct node *r)
{
    const struct report *m = &master->report;
    return r->report.info.history != (m->listing_at != NEVER ? m->listed_history : m->info.history);
}

static bool has_no_copy(const struct node *master, const struct node *r)
{
    const struct hs_guard_info *i = &r->report.info;
    if ((is_predecessor(r) || is_reloaded(r)) && is_restarted(master))
        return !guard_has_lost_data(master, r);
    if (master->suspect.is_displaced && has_copied_other_node(master, r))
        return true;
    return (stores_nothing(r) && !stores_nothing(master)) ||
           (!i->link_up && (!i->was_synced || !r->replica.has_copy)) ||
           (!i->is_syncing && was_emptied(master, r));
}

/* A replica that began a full sync had lost its link while the master was running. */
static bool parted_early(const struct node *master, const struct node *r)
{
    const struct hs_guard_info *i = &r->report.info;
    int64_t parted_at = r->report.info_at - i->down_s * 1000;
    return !i->link_up && (r->replica.was_syncing || parted_at + GUARD_LAG_MS < master->alive_at);
}

/* While the master runs, only a report that came well after the sample can show lag. Keys that a
 * migration has brought since the sample may have been confirmed in another shard. */
static bool is_behind(const struct node *master, const struct node *r)
{
    const struct master_role *m = &master->master;
    if (!is_suspect(master) && r->report.info_at < m->due_at + GUARD_LAG_MS)
        return false;
    bool has_moves = master->report.listing.open_slots != 0 ||
                     hs_max(m->migrating_at, master->changed_at) >= m->due_at;
    int64_t due = is_suspect(master) && has_moves ? master->report.info.offset : m->due_offset;
    return r->report.info.offset < hs_max(due, master->suspect.fenced_offset);
}

enum hs_guard_hold guard_prove_copy(const struct promotion *p)
{
    const struct node *master = p->master, *r = p->replica;
    const struct hs_guard_info *i = &r->report.info;
    /* A stalled replica would run the command later, when its master may be back. */
    if (r->contact != CONTACT_UP || r->is_failed)
        return HS_GUARD_NO_ANSWER;
    if (r->report.is_denied && r->replica.no_failover)
        return HS_GUARD_NO_FAILOVER;
    if (r->report.is_denied) /* the FAIL fallback must not hit a running master */
        return is_restarted(master) ? HS_GUARD_NO_ANSWER : HS_GUARD_NO_RIGHTS;
    if (!has_fresh_report(master, r))
        return HS_GUARD_NO_ANSWER;
    if (!i->is_replica && !i->is_loading) /* a replica calls itself a master while it loads */
        return HS_GUARD_REPLACED;
    if (is_draining(p->g, master, r))
        return HS_GUARD_LATE;
    if (has_no_copy(master, r) || (guard_doubts(p->g, r, r) & HS_GUARD_DOUBT_ROLE) != 0)
        return HS_GUARD_NO_DATA;
    if (i->is_syncing || i->is_loading)
        return HS_GUARD_SYNCING;
    if (is_restarted(master) && is_proven(master) && !guard_has_lost_data(master, r))
        return HS_GUARD_SYNCING;
    if (!is_restarted(master) && parted_early(master, r))
        return HS_GUARD_LINK_DOWN;
    if (!is_restarted(master) && is_behind(master, r))
        return HS_GUARD_BEHIND;
    return guard_is_stale(p->g, r) ? HS_GUARD_STALE : HS_GUARD_FREE;
}

enum hs_guard_hold guard_prove_same_data(const struct promotion *p)
{
    return guard_has_diverged(p->master, p->replica) ? HS_GUARD_DIVERGED : HS_GUARD_FREE;
}

/* ---- the other copies ---- */

bool guard_has_true_offset(const struct node *master, const struct node *r)
{
    const struct hs_guard_info *i = &r->report.info;
    return i->link_up || (i->was_synced && r->replica.has_copy && !r->replica.was_syncing &&
                          !was_emptied(master, r));
}

/* The view can be seconds behind a CLUSTER REPLICATE. The replication ID shows at once that a
 * server follows the same master, or followed it until a reset, whatever its role in the view. */
static bool is_ahead_in_stream(const struct promotion *p, const struct node *other)
{
    const struct hs_guard_info *i = &other->report.info, *own = &p->replica->report.info;
    return is_suspect(p->master) && has_fresh_report(p->master, other) && own->history != 0 &&
           ((i->is_replica && i->history == own->history && i->offset > own->offset) ||
            (i->former_history == own->history && i->former_offset > own->offset));
}

/* A ceiling holds only while the replica stays away, so its absence must be a fresh fact too. */
static bool may_be_back(const struct promotion *p, const struct node *r)
{
    const struct replica_role *role = &r->replica;
    if (p->is_forecast || r->contact == CONTACT_UP)
        return false;
    return role->redialed_at < p->master->suspect.began_at ||
           (role->refused_at < role->redialed_at &&
            p->g->now - role->redialed_at < GUARD_SLOW_REPLY_MS);
}

static bool reports_behind_fence(const struct node *master)
{
    return master->suspect.state == SUSPECT_REVOKED && master->suspect.fenced_offset >= 0;
}

/* A replica that refuses the guard is not away. A new replica may have connected after the master's
 * last report, and a member guard does not log in to it before the next report. */
static bool has_ceiling(const struct node *master, const struct node *r)
{
    bool is_new = master->report.info_at - r->changed_at < GUARD_LAG_MS && r->crashed_at == NEVER;
    return r->replica.ceiling >= 0 && (r->contact == CONTACT_UP ? !r->report.is_denied : !is_new);
}

/* Whether another replica may have confirmed a write that the candidate lacks. Offsets can be
 * compared only after the master has stopped. */
static enum hs_guard_hold judge_other_copy(const struct promotion *p, const struct node *r)
{
    HS_ASSERT(r != p->replica);
    const struct node *master = p->master;
    int64_t offset = is_suspect(master) ? p->replica->report.info.offset : INT64_MAX;
    if (r->contact == CONTACT_UP && !r->report.is_denied) {
        if (!has_fresh_report(master, r) || is_draining(p->g, master, r))
            return HS_GUARD_LATE;
        if (is_ahead_in_stream(p, r))
            return HS_GUARD_AHEAD;
        if (guard_has_true_offset(master, r))
            return r->report.info.offset > offset ? HS_GUARD_AHEAD : HS_GUARD_FREE;
    }
    /* The candidate has reached the offset of a fenced master, so no copy has more. */
    if (reports_behind_fence(master))
        return HS_GUARD_FREE;
    if (!has_ceiling(master, r) || r->replica.ceiling > offset)
        return HS_GUARD_UNACCOUNTED;
    return may_be_back(p, r) && !is_restarted(master) ? HS_GUARD_LATE : HS_GUARD_FREE;
}

/* A master that lost its data is about to overwrite every copy, so rescue.c ranks those. */
static enum hs_guard_hold judge_other_copies(const struct promotion *p)
{
    const struct hs_guard *g = p->g;
    for (hs_ix ix = p->master->replicas; ix != HS_NIL; ix = g->nodes[ix].replica.next) {
        const struct node *r = &g->nodes[ix];
        if (r == p->replica || guard_has_moved(g, r))
            continue;
        enum hs_guard_hold why = judge_other_copy(p, r);
        bool is_awaited =
            why == HS_GUARD_LATE && g->now - p->master->suspect.began_at < GUARD_SLOW_REPLY_MS;
        if (is_restarted(p->master) ? is_awaited : why != HS_GUARD_FREE)
            return why;
    }
    return HS_GUARD_FREE;
}

/* A master without slots may just have become a replica, or begun to import a slot. Its report is
 * awaited for both reasons, unless it is silent or refuses this guard. Another shard's replica may
 * just have moved too. It often shares the master's host, so it gets less time. */
static enum hs_guard_hold judge_outsiders(const struct promotion *p)
{
    const struct hs_guard *g = p->g;
    int64_t began_at = p->master->suspect.began_at;
    for (const struct node *n = g->nodes; is_suspect(p->master) && n < g->nodes + g->nodes_n; n++) {
        bool may_be_spare = n->is.kind == (g->is_monitoring ? HS_GUARD_SPARE : HS_GUARD_OTHER);
        if (may_be_spare && n->answered_at == NEVER && g->now - n->changed_at < GUARD_SLOW_REPLY_MS)
            return HS_GUARD_LATE; /* the view has just gained this node */
        if (n->report.is_denied || !(is_spare(n) || guard_is_polled_bystander(g, n)))
            continue;
        if ((is_spare(n) ? n->report.data_at : n->report.info_at) < began_at &&
            g->now - began_at < (is_spare(n) ? GUARD_SLOW_REPLY_MS : GUARD_REPLY_MS))
            return HS_GUARD_LATE;
        if (!is_restarted(p->master) && is_ahead_in_stream(p, n))
            return HS_GUARD_AHEAD;
    }
    return HS_GUARD_FREE;
}

/* A server that guards cannot read may have joined the shard since the master's last report. The
 * bus shows its role during the wait. The servers would elect that server, so the wait does not
 * depend on the master's return. */
enum hs_guard_hold guard_prove_known_roles(const struct promotion *p)
{
    const struct hs_guard *g = p->g;
    const struct node *m = p->master;
    if (is_restarted(m) || m->suspect.is_displaced ||
        (p->is_forecast ? p->is_host_lost : g->now - m->suspect.outage_at >= HS_GUARD_WAIT_MS))
        return HS_GUARD_FREE;
    /* A new server confirms nothing before its full sync, which starts at most 1 s early. */
    const struct hs_guard_health *h = &m->report.info.health;
    bool may_sync =
        h->syncs_at_once || g->now - m->report.info_at >= 1000 * (h->sync_delay_s - 1LL);
    for (const struct node *n = g->nodes; n < g->nodes + g->nodes_n; n++)
        if ((is_spare(n) && n->report.is_denied) ||
            (!p->is_forecast && n->report.listing_at >= m->suspect.began_at &&
             ((guard_doubts(g, n, m) & HS_GUARD_DOUBT_REPLICAS) != 0 ||
              (may_sync && (guard_doubts(g, n, n) & HS_GUARD_DOUBT_NEWCOMER) != 0))))
            return HS_GUARD_UNREAD;
    return HS_GUARD_FREE;
}

/* The master's count of acknowledgements may be newer than the view, or than a replica's report.
 * Every server that has followed its stream to the end accounts for one acknowledgement. Only the
 * reports after a crash are recent enough for that count. */
static bool has_unknown_replica(const struct promotion *p)
{
    const struct hs_guard_info *m = &p->master->report.info;
    uint32_t known_n = 0, members_n = 0;
    for (const struct node *n = p->g->nodes; n < p->g->nodes + p->g->nodes_n; n++) {
        const struct hs_guard_info *i = &n->report.info;
        bool follows = i->is_replica && i->history == m->history;
        members_n +=
            follows || (n->is.kind == HS_GUARD_REPLICA && n->is.master == p->replica->is.master);
        known_n += n->contact == CONTACT_UP && follows && i->offset > 0 &&
                   guard_has_true_offset(p->master, n) && !parted_early(p->master, n);
    }
    return m->attached_n > members_n || (!p->is_forecast && m->confirming_n > known_n);
}

/* An unknown replica may have confirmed any write, also after the master's last report. No wait
 * ends that doubt, unless the master has lost those writes or reports from behind its fence. */
enum hs_guard_hold guard_prove_known_replicas(const struct promotion *p)
{
    const struct node *m = p->master;
    bool is_unknown = has_unknown_replica(p);
    if (is_unknown && guard_may_have_data(p) && !reports_behind_fence(m))
        return HS_GUARD_UNKNOWN;
    int64_t confirmed = is_unknown ? m->report.info.offset : m->master.departed_offset;
    bool is_behind = !p->is_forecast && p->replica->report.info.offset < confirmed;
    return is_behind ? HS_GUARD_UNACCOUNTED : HS_GUARD_FREE;
}

enum hs_guard_hold guard_prove_data(const struct promotion *p)
{
    enum hs_guard_hold why = guard_prove_copy(p);
    if (why == HS_GUARD_FREE)
        why = judge_outsiders(p);
    return why != HS_GUARD_FREE ? why : judge_other_copies(p);
}
