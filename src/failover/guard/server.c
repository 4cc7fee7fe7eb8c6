/* server.c - what servers report about themselves. */
#include "guard_int.h"

bool hs_guard_is_at(const struct hs_guard_node *n, const char *ip, uint16_t port)
{
    return port != 0 && (n->port == port || n->tls_port == port) && strcmp(n->ip, ip) == 0;
}

static bool names_its_master(const struct hs_guard *g, const struct node *replica)
{
    const struct hs_guard_info *i = &replica->report.info;
    return replica->is.master != HS_NIL &&
           hs_guard_is_at(&g->nodes[replica->is.master].is, i->master_ip, i->master_port);
}

bool guard_has_synced(const struct hs_guard *g, const struct node *replica)
{
    const struct hs_guard_info *i = &replica->report.info;
    if (replica->report.info_at == NEVER || !names_its_master(g, replica))
        return false;
    const struct node *m = &g->nodes[replica->is.master];
    bool has_id = i->history == m->report.info.history || i->history == m->master.last_history;
    return i->link_up || (i->was_synced && i->keys > 0 && i->history != 0 && has_id);
}

/* An unknown address may be the replica's own route to its master, as behind NAT. */
bool guard_has_moved(const struct hs_guard *g, const struct node *replica)
{
    const struct hs_guard_info *i = &replica->report.info;
    if (i->master_port == 0 || replica->is.master == HS_NIL || names_its_master(g, replica))
        return false;
    for (hs_ix ix = 0; ix < g->nodes_n; ix++)
        if (hs_guard_is_at(&g->nodes[ix].is, i->master_ip, i->master_port))
            return true;
    return false;
}

void guard_update_node_timeout(struct hs_guard *g)
{
    int64_t longest = 0;
    for (hs_ix ix = 0; ix < g->nodes_n; ix++)
        longest = hs_max(longest, g->nodes[ix].report.settings.node_timeout_ms);
    g->node_timeout_ms = longest != 0 ? longest : g->conf.node_timeout_ms;
}

static void record_settings(struct hs_guard *g, struct node *n, const struct hs_guard_settings *s)
{
    bool has_new_timeout = s->node_timeout_ms != n->report.settings.node_timeout_ms;
    n->report.settings = *s;
    n->report.settings_at = g->now;
    n->replica.no_failover = s->knows_no_failover ? s->no_failover : n->is.nofailover;
    if (s->node_timeout_ms != 0) /* a guard that had just started could only assume the timeout */
        n->barred_until =
            hs_min(n->barred_until, g->now + GUARD_RETRY_TIMEOUTS * (int64_t)s->node_timeout_ms);
    if (has_new_timeout)
        guard_update_node_timeout(g);
}

/* The offset starts again in a new process, and may fall after a spell as a replica. */
static void sample_offset(const struct hs_guard *g, struct master_role *m, int64_t offset,
                          bool is_new_process)
{
    if (offset < m->offset || is_new_process)
        m->offset = 0;
    else if (g->now - m->offset_at < GUARD_LAG_MS)
        return;
    m->due_offset = m->offset;
    m->due_at = m->offset_at;
    m->offset = offset;
    m->offset_at = g->now;
}

static void record_downs(const struct hs_guard *g, struct report *r, int64_t downs)
{
    if (r->downs >= 0 && downs > r->downs)
        r->refused_at = g->now;
    r->downs = downs >= 0 ? downs : r->downs;
}

/* A replica that turns to an address outside the view may follow a node that is new to the
 * cluster. Its data counts again only after its link has come up. */
static void record_link(const struct hs_guard *g, struct node *n, const struct hs_guard_info *old)
{
    const struct hs_guard_info *i = &n->report.info;
    bool is_redirected =
        old->master_port != 0 && i->master_port != 0 &&
        (old->master_port != i->master_port || strcmp(old->master_ip, i->master_ip) != 0);
    if (is_redirected && !names_its_master(g, n) && !guard_has_moved(g, n))
        n->replica.has_copy = false;
    n->replica.has_copy |= (i->link_up && !guard_has_moved(g, n)) || guard_has_synced(g, n);
    if (i->link_up || (i->was_synced && i->offset > old->offset)) /* it was linked meanwhile */
        n->replica.ceiling = -1;
    if (i->link_up && n->report.data_at == g->now) {
        n->replica.keys = i->keys;
        n->replica.keys_offset = i->offset;
    }
    n->replica.was_syncing = !i->link_up && (n->replica.was_syncing || i->is_syncing);
}

static bool is_following(const struct hs_guard *g, const struct node *replica)
{
    return replica->contact == CONTACT_UP && !replica->report.is_denied &&
           replica->report.info.link_up && !guard_has_moved(g, replica);
}

/* If the replicas that answer account for every acknowledgement that the master gets, the others
 * confirm no write from now on. A master may know its replicas by other addresses, so they are
 * counted and not matched. */
static void record_ceilings(struct hs_guard *g, struct node *master, bool is_new_process)
{
    const struct hs_guard_info *i = &master->report.info;
    uint32_t following_n = 0;
    for (hs_ix ix = master->replicas; ix != HS_NIL; ix = g->nodes[ix].replica.next)
        following_n += is_following(g, &g->nodes[ix]) && g->nodes[ix].report.info.offset > 0;
    master->master.is_accounted = !i->is_replica && i->confirming_n <= following_n;
    for (hs_ix ix = master->replicas; ix != HS_NIL; ix = g->nodes[ix].replica.next) {
        struct node *r = &g->nodes[ix];
        if (!master->master.is_accounted || is_following(g, r))
            r->replica.ceiling = -1;
        else if (r->replica.ceiling < 0 || is_new_process)
            r->replica.ceiling = i->offset;
    }
}

/* A replica that came and went between two reports shows only in the counts of syncs. If the only
 * replica was a known one, it has whatever was confirmed. */
static void record_departures(struct node *n, const struct hs_guard_info *old, bool is_new_process)
{
    const struct hs_guard_info *i = &n->report.info;
    bool has_left =
        i->attached_n < old->attached_n && (old->attached_n > 1 || !n->master.is_accounted);
    if (is_new_process || i->is_replica)
        n->master.departed_offset = 0;
    else if (has_left || i->health.full_syncs_n != old->health.full_syncs_n ||
             i->health.partial_syncs_n != old->health.partial_syncs_n)
        n->master.departed_offset = i->offset;
}

/* The read offset also moves while a large command arrives. */
static void record_stream(const struct hs_guard *g, struct node *n, const struct hs_guard_info *old)
{
    const struct hs_guard_info *i = &n->report.info;
    if (n->replica.steady_at == NEVER || i->offset != old->offset ||
        i->read_offset != old->read_offset)
        n->replica.steady_at = g->now;
}

void guard_watch_streams(struct hs_guard *g, const struct node *master)
{
    for (hs_ix ix = master->replicas; ix != HS_NIL; ix = g->nodes[ix].replica.next)
        g->nodes[ix].replica.steady_at = NEVER;
}

bool guard_is_steady(const struct node *replica, int64_t ms)
{
    return replica->replica.steady_at != NEVER &&
           replica->report.info_at - replica->replica.steady_at >= ms;
}

void guard_record_info(struct hs_guard *g, hs_ix ix, const struct hs_guard_info *info)
{
    struct node *n = &g->nodes[ix];
    struct report *r = &n->report;
    struct hs_guard_info old = r->info;
    bool is_new_process = old.run != 0 && info->run != 0 && info->run != old.run;
    /* After a restart that is not judged yet, the replicas still have the earlier stream. */
    if (is_new_process && !n->master.is_restart_pending)
        n->master.last_aof = n->master.aof;
    if (is_new_process) {
        n->master.is_restart_pending = true;
        n->master.exited_at = hs_max(r->info_at, n->master.closed_at);
        n->master.last_offset = old.offset;
        n->master.last_keys = old.keys;
        n->master.last_writes = old.writes;
        n->master.relied_on_rescue = !old.health.has_aof && !old.health.syncs_at_once;
        n->master.last_due_offset = n->master.due_offset;
        n->master.last_history = old.history;
        n->master.last_former_history = old.former_history;
        n->master.last_save = n->master.saves.holds;
        n->master.saves = (struct save_watch){.state = SAVES_STARTING};
        n->master.started_at = n->returned_at = g->now;
        r->data_at = n->barred_until = NEVER;
        n->master.awaits_retry = false;
        g->memory_version++;
    }
    /* A replica that has served partial syncs may have stood for election before guards ran. */
    bool is_new = old.run == 0 && g->recalled.epoch == 0;
    if (is_new && info->is_replica && info->health.partial_syncs_n > 0)
        guard_bar(g, n);
    if ((info->up_s - 1) * 1000 >= GUARD_VOTER_START_MS) /* the uptime may be 1 s too high */
        n->returned_at = NEVER;
    r->info = *info;
    r->info_at = g->now;
    r->is_denied = false;
    bool has_data = info->keys >= 0 && info->changes >= 0;
    if (has_data) {
        r->data_at = g->now;
    } else {
        r->info.keys = old.keys;
        r->info.expiring = old.expiring;
        r->info.changes = old.changes;
        r->info.writes = old.writes;
        r->info.is_loading = old.is_loading;
        r->info.unloaded_bytes = old.unloaded_bytes;
        r->info.health = old.health;
    }
    if (info->has_settings)
        record_settings(g, n, &info->settings);
    if (info->has_listing)
        guard_record_listing(g, n, &info->listing);
    r->is_unfit = r->info.is_loading;
    record_downs(g, r, info->downs);
    bool has_served = r->info.health.full_syncs_n > old.health.full_syncs_n;
    guard_review_repair(g, n,
                        info->is_replica ? n->replica.was_syncing && !is_new_process : has_served);
    record_link(g, n, &old);
    if (has_data) {
        guard_record_count(g, n);
        guard_watch_saves(n);
        guard_watch_aof(g, n);
    }
    if (n->suspect.state == SUSPECT_REVOKED && n->suspect.fenced_offset < 0)
        n->suspect.fenced_offset = info->offset;
    record_stream(g, n, &old);
    record_departures(n, &old, is_new_process);
    record_ceilings(g, n, is_new_process);
    sample_offset(g, &n->master, info->offset, is_new_process);
}

int64_t hs_guard_refused_ms(const struct hs_guard *g, hs_ix ix)
{
    HS_ASSERT(ix < g->nodes_n);
    return g->now - g->nodes[ix].report.refused_at;
}

hs_ix hs_guard_last_agent(const struct hs_guard *g, hs_ix ix)
{
    HS_ASSERT(ix < g->nodes_n);
    const struct hs_node_id *id = &g->nodes[ix].agent.id;
    return id->hex[0] != '\0' ? hs_guard_find(g, id) : HS_NIL;
}

bool hs_guard_answers(const struct hs_guard *g, hs_ix ix)
{
    HS_ASSERT(ix < g->nodes_n);
    return g->nodes[ix].contact == CONTACT_UP;
}
