/* agents.c - what agents report, and which masters the guard wants to hold a lease.
 *
 * A lease closes the master's port when its agent fails. The guard therefore asks for a lease only
 * while every proof for a promotion is given. Guards with the same view name the same terms.
 */
#include "revocation.h"

enum {
    AGENT_MS = 2500,          /* an agent reports every second */
    EXIT_FRESH_MS = 200,      /* an exit is reported every 50 ms until a new process listens */
    ORDER_LIFETIME_MS = 5000, /* the servers' default for a manual failover */
    SLACK_MS = 1000,          /* for the order's way to the replica, and the servers' timers */
    ORDER_WINDOW_MS = 3000,   /* from the expiry of a lease to the last possible order */
};

_Static_assert(HS_GUARDS_MAX + 1 <= HS_LEASE_GUARDS_MAX, "the terms name every guard");

int64_t guard_order_lifetime_ms(const struct node *replica)
{
    return hs_max(ORDER_LIFETIME_MS, replica->report.settings.manual_failover_ms) + SLACK_MS;
}

/* A master that is cut off refuses writes after 1.5 node timeouts; the rest allows for drift. */
int64_t guard_protect_ms(const struct hs_guard *g, const struct node *master)
{
    int64_t lifetime_ms = 0;
    for (hs_ix ix = master->replicas; ix != HS_NIL; ix = g->nodes[ix].replica.next)
        lifetime_ms = hs_max(lifetime_ms, guard_order_lifetime_ms(&g->nodes[ix]));
    return lifetime_ms + g->node_timeout_ms * 8 / 5;
}

static bool has_agent(const struct hs_guard *g, const struct node *n)
{
    return g->now - n->agent.heard_at <= AGENT_MS;
}

/* The run ID keeps a late report from hitting the server's next process. */
bool guard_has_exited(const struct hs_guard *g, const struct node *n)
{
    const struct agent *a = &n->agent;
    return a->state.process == HS_LEASE_EXITED && g->now - a->heard_at <= EXIT_FRESH_MS &&
           a->state.run != 0 && a->state.run == n->report.info.run;
}

static bool has_same_agent(const struct node *a, const struct node *b)
{
    return memcmp(&a->agent.id, &b->agent.id, sizeof(a->agent.id)) == 0;
}

/* Keeps the lowest `max` IDs, in order and without duplicates. */
static void insert_id(struct hs_node_id *ids, uint32_t *n, uint32_t max,
                      const struct hs_node_id *id)
{
    uint32_t i = 0;
    while (i < *n && memcmp(&ids[i], id, sizeof(*id)) < 0)
        i++;
    if (i == max || (i < *n && memcmp(&ids[i], id, sizeof(*id)) == 0))
        return;
    *n += *n < max;
    memmove(&ids[i + 1], &ids[i], (*n - 1 - i) * sizeof(*id));
    ids[i] = *id;
}

static bool guards_disagree(const struct hs_guard *g)
{
    for (uint32_t i = 0; i < g->peers_n; i++)
        if (g->peers[i].is.up && g->peers[i].is.guards_n != 1 + g->peers_n)
            return true;
    return false;
}

/* A new guard never learns of a guard that was lost earlier. The guards can then agree only on the
 * guards that answer. A failover still needs a quorum of all known guards. */
static void name_grantors(const struct hs_guard *g, const struct node *master,
                          struct hs_lease_terms *t)
{
    bool names_all = !guards_disagree(g);
    insert_id(t->grantors, &t->guards_n, HS_LEASE_GUARDS_MAX, &g->nodes[g->self].is.id);
    for (uint32_t i = 0; i < g->peers_n; i++)
        if (names_all || g->peers[i].is.up)
            insert_id(t->grantors, &t->guards_n, HS_LEASE_GUARDS_MAX,
                      &g->nodes[g->peers[i].is.node].is.id);
    for (hs_ix ix = master->replicas; ix != HS_NIL; ix = g->nodes[ix].replica.next) {
        const struct node *r = &g->nodes[ix];
        if (has_agent(g, r) && !r->agent.is_leaving && !has_same_agent(r, master))
            insert_id(t->grantors + t->guards_n, &t->witnesses_n, HS_LEASE_WITNESSES_MAX,
                      &r->agent.id);
    }
}

/* A revocation needs one witness that this guard can ask, and that can save its promise. */
static bool has_working_witness(const struct hs_guard *g, const struct node *master,
                                const struct hs_lease_terms *t)
{
    for (hs_ix ix = master->replicas; ix != HS_NIL; ix = g->nodes[ix].replica.next) {
        const struct agent *a = &g->nodes[ix].agent;
        hs_ix node = hs_guard_find(g, &a->id);
        if (node != HS_NIL && (node == g->self || g->nodes[node].contact == CONTACT_UP) &&
            a->state.flaw != HS_LEASE_FLAW_DISK && a->state.flaw != HS_LEASE_FLAW_LOGIN &&
            hs_lease_position(t, &a->id, true) != HS_NIL)
            return true;
    }
    return false;
}

/* Masters that share a host fail together. If the others are no majority, a partition of that host
 * would close its ports, although no replica could be elected. */
static enum hs_lease_cover judge_voters(const struct hs_guard *g, const struct node *master,
                                        enum hs_guard_hold *hold)
{
    uint32_t all = 0, elsewhere = 0, up = 0;
    for (const struct node *n = g->nodes; n < g->nodes + g->nodes_n; n++) {
        if (n->is.kind != HS_GUARD_MASTER)
            continue;
        all++;
        if (has_same_agent(n, master) || strcmp(n->is.ip, master->is.ip) == 0)
            continue;
        elsewhere++;
        up += n->contact == CONTACT_UP && !n->is_failed;
    }
    if (elsewhere <= all / 2)
        return HS_LEASE_COVER_SHARED_HOST;
    if (up > all / 2)
        return HS_LEASE_COVER_ARMING;
    *hold = HS_GUARD_NO_VOTERS;
    return HS_LEASE_COVER_NO_FAILOVER;
}

/* Returns COVER_ARMING, with the terms, if this master should hold a lease. */
static enum hs_lease_cover advise(const struct hs_guard *g, hs_ix ix, struct hs_lease_terms *t,
                                  enum hs_guard_hold *hold)
{
    const struct node *m = &g->nodes[ix];
    hs_ix replica;
    if (!has_agent(g, m) || m->agent.is_leaving)
        return HS_LEASE_COVER_NO_AGENT;
    if (m->agent.state.fence != HS_LEASE_FENCE_READY)
        return m->agent.state.fence == HS_LEASE_FENCE_NO ? HS_LEASE_COVER_NO_FENCE
                                                         : HS_LEASE_COVER_BROKEN;
    *hold = g->conf.acts ? guard_hold(g, ix, true, &replica) : HS_GUARD_OBSERVES;
    if (*hold != HS_GUARD_FREE)
        return HS_LEASE_COVER_NO_FAILOVER;
    *t = (struct hs_lease_terms){
        .reopen_ms = (uint32_t)hs_min(guard_protect_ms(g, m) + ORDER_WINDOW_MS, INT32_MAX)};
    name_grantors(g, m, t);
    return has_working_witness(g, m, t) ? judge_voters(g, m, hold) : HS_LEASE_COVER_NO_WITNESS;
}

/* Whether each replica has failed, or has called itself a replica in the last `ms` (rule 15). */
static bool is_unreplaced(const struct hs_guard *g, const struct node *master, uint64_t ms)
{
    for (hs_ix ix = master->replicas; ix != HS_NIL; ix = g->nodes[ix].replica.next) {
        const struct node *r = &g->nodes[ix];
        if (!r->is_failed && (r->contact != CONTACT_UP || !r->report.info.is_replica ||
                              (uint64_t)(g->now - r->report.info_at) >= ms))
            return false;
    }
    return ms > 0 && !master->is_failed;
}

static void on_report(struct hs_guard *g, const struct hs_lease_request *q,
                      struct hs_lease_reply *reply)
{
    hs_ix ix = hs_guard_find(g, &q->server);
    hs_lease_grantor_report(g->grantor, &q->server, q->term);
    if (ix == HS_NIL || !g->is_monitoring)
        return;
    struct node *n = &g->nodes[ix];
    bool is_news = n->agent.state.process != q->state.process;
    n->agent = (struct agent){
        .id = q->from, .state = q->state, .heard_at = g->now, .is_leaving = q->is_leaving};
    if (n->is.kind != HS_GUARD_MASTER)
        return;
    reply->is_unreplaced = is_unreplaced(g, n, q->number);
    if (guard_has_exited(g, n))
        guard_suspect(g, ix);
    if (is_news)
        wake_at(g, g->now);
    struct hs_lease_terms terms;
    enum hs_guard_hold hold;
    if (advise(g, ix, &terms, &hold) == HS_LEASE_COVER_ARMING) {
        reply->word = HS_LEASE_YES;
        reply->terms = terms;
    } else if (q->term == 0 && reply->term == 0) { /* a witness may still know the lost terms */
        name_grantors(g, n, &reply->terms);
    }
}

/* A failover after a crash leaves no promise behind (rule 14). */
static bool is_replaced(const struct hs_guard *g, hs_ix server)
{
    for (hs_ix ix = g->nodes[server].replicas; ix != HS_NIL; ix = g->nodes[ix].replica.next)
        if (g->nodes[ix].contact == CONTACT_UP && !g->nodes[ix].report.info.is_replica)
            return true;
    return g->nodes[server].is.kind != HS_GUARD_MASTER;
}

/* Before its first view the guard does not know its own ID, so its reply would count for nobody. */
void guard_lease_asked(struct hs_guard *g, const struct hs_guard_event *e)
{
    if (g->self == HS_NIL) {
        *e->reply = (struct hs_lease_reply){.verb = e->request->verb, .word = HS_LEASE_WAIT};
        return;
    }
    hs_lease_grantor_ask(g->grantor, &g->nodes[g->self].is.id, e->request, (hs_mono){g->now},
                         e->reply);
    e->reply->is_leaving = guard_is_paused(g); /* maintenance follows sooner than the next report */
    if (e->request->verb == HS_LEASE_REPORT)
        on_report(g, e->request, e->reply);
    hs_ix ix = e->request->verb == HS_LEASE_DISARM ? hs_guard_find(g, &e->request->server) : HS_NIL;
    if (ix != HS_NIL && e->reply->word == HS_LEASE_YES && e->request->has_restarted &&
        is_replaced(g, ix))
        e->reply->word = HS_LEASE_WAIT;
}

void hs_guard_cover(const struct hs_guard *g, hs_ix ix, struct hs_guard_cover *out)
{
    HS_ASSERT(ix < g->nodes_n);
    const struct node *n = &g->nodes[ix];
    struct hs_lease_terms terms;
    struct hs_lease_armed lease;
    *out = (struct hs_guard_cover){.agent = HS_NIL, .cover = HS_LEASE_COVER_NO_AGENT};
    if (has_agent(g, n)) {
        out->agent = hs_guard_find(g, &n->agent.id);
        out->state = n->agent.state;
    }
    bool is_closed_replica = n->is.kind == HS_GUARD_REPLICA && guard_is_fenced_off(g, n, 0);
    if ((n->is.kind != HS_GUARD_MASTER && !is_closed_replica) || g->self == HS_NIL)
        return;
    if (!is_closed_replica)
        out->cover = advise(g, ix, &terms, &out->hold);
    if (!hs_lease_grantor_armed(g->grantor, hs_lease_grantor_find(g->grantor, &n->is.id), &lease))
        return;
    if (g->now >= lease.expires_at) {
        out->cover = HS_LEASE_COVER_EXPIRED;
        out->closed_ms = g->now - lease.expires_at;
        out->opens_in_ms = lease.fenced_until - g->now;
    } else if (out->cover == HS_LEASE_COVER_ARMING) {
        out->cover = HS_LEASE_COVER_LEASED;
        out->lease_ms = lease.terms->lease_ms;
        out->reopen_ms = lease.terms->reopen_ms;
    }
}
