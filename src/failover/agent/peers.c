/* peers.c - the members that the agent talks to: every guard, and the witnesses of its masters.
 *
 * Gossip does not say who is a guard, so the agent asks. A member is a guard if it answers a
 * report. The candidates are the addresses in `join`, the guards that a reply names, and then all
 * other members in turn. That scan is slow, because a thousand agents may be doing it.
 *
 * Guards forget an agent after about four node timeouts of silence. That agent rejoins within
 * cluster-blacklist-ttl.
 */
#include "guard_source.h"
#include "link.h"

#include "hearsay/published.h"
#include "hearsay/retry.h"

enum {
    VIEW_MS = 250,        /* between two looks at the membership */
    SCAN_MS = 500,        /* between two members, until all were asked after a change */
    SCAN_IDLE_MS = 30000, /* afterwards: a member may restart as a guard */
    UNUSED_MS = 5000,     /* then the link to a witness or a silent candidate is closed */
    LOCAL_MAX = 64,       /* replies of this process; further ones are dropped */
};

enum standing { NO_GUARD, CANDIDATE, GUARD };

struct unsent { /* the latest request that found its link down */
    int64_t at;
    struct hs_lease_request request;
};

struct peer {
    enum standing standing;
    struct guard_source source;
    bool is_readable, has_complained;
    int64_t used_at;
    struct link link;
    struct unsent unsent[HS_AGENT_FOR_MAX][2]; /* by server; for the guard and for the witness */
};

struct peers {
    struct hs_agent *agent;
    struct link_settings settings;
    struct peer *v[PEERS_MAX];
    uint32_t n;
    struct hs_lease_request reports[HS_AGENT_FOR_MAX]; /* the latest, for new links */
    int64_t reported_at[HS_AGENT_FOR_MAX];
    struct guard_source own_source; /* of the guard in this process */
    int64_t view_at, scan_at;
    uint64_t topo_version, conf_n;
    bool is_stale; /* a peer has no address yet */
    uint32_t members_n, scan_ix, unscanned_n;
    uint32_t local_n, local_taken_n;
    struct hs_lease_reply local[LOCAL_MAX];
};

struct peers *peers_create(struct hs_agent *a)
{
    struct peers *all = hs_reserve(sizeof(*all));
    if (all == NULL)
        return NULL;
    all->agent = a;
    all->settings = (struct link_settings){.self = a->conf.self,
                                           .lease_ms = a->conf.conf->agent_lease_ms,
                                           .source_ip = a->conf.conf->bind_source_addr,
                                           .tls = a->conf.tls};
    memcpy(all->settings.key, a->conf.conf->requirepass, sizeof(all->settings.key));
    return all;
}

static void drop(struct peers *all, uint32_t i)
{
    link_close(&all->v[i]->link, 0);
    hs_free(all->v[i]);
    all->v[i] = all->v[--all->n];
}

void peers_destroy(struct peers *all)
{
    while (all != NULL && all->n > 0)
        drop(all, 0);
    hs_free(all);
}

/* NULL for this node, and if there is no room. */
static struct peer *find_or_add(struct peers *all, const struct hs_node_id *id, int64_t now)
{
    struct peer *p = NULL;
    for (uint32_t i = 0; i < all->n && p == NULL; i++)
        if (agent_is_same(&all->v[i]->link.peer, id))
            p = all->v[i];
    if (p == NULL && all->n < PEERS_MAX && !agent_is_same(id, &all->settings.self) &&
        (p = hs_reserve(sizeof(*p))) != NULL) {
        link_init(&p->link, &all->settings, id);
        all->v[all->n++] = p;
        all->is_stale = true;
        all->view_at = now;
    }
    if (p != NULL)
        p->used_at = now;
    return p;
}

/* ---- sending ---- */

static void note_source(struct peers *all, struct guard_source *source,
                        const struct hs_lease_reply *r)
{
    for (uint32_t i = 0; i < all->agent->servers_n && !r->is_from_witness; i++)
        if (agent_is_same(&all->reports[i].server, &r->server) && guard_source_note(source, i, r))
            all->view_at = 0;
}

static void ask_self(struct peers *all, const struct hs_lease_request *q)
{
    const struct hs_agent_conf *c = &all->agent->conf;
    struct hs_lease_reply *r = &all->local[all->local_n];
    if (all->local_n == LOCAL_MAX)
        AGENT_COUNT(all->agent, UNSENT);
    else if (hs_agent_answer(all->agent, q, r) || c->ask_guard(c->ask_guard_ctx, q, r))
        note_source(all, &all->own_source, &all->local[all->local_n++]);
}

void peers_send(struct peers *all, uint32_t server, const struct hs_node_id *to,
                const struct hs_lease_request *q)
{
    int64_t now = hs_clock().mono.ms;
    struct peer *p = find_or_add(all, to, now);
    if (agent_is_same(to, &all->settings.self)) {
        ask_self(all, q);
    } else if (p == NULL || !link_send(&p->link, q, now)) {
        AGENT_COUNT(all->agent, UNSENT);
        if (p != NULL)
            p->unsent[server][q->is_for_witness] = (struct unsent){now, *q};
    }
}

/* After a pause of the network, the next renewal could be too late. */
static void repeat_unsent(struct peers *all, struct peer *p, int64_t now)
{
    for (uint32_t i = 0; i < all->agent->servers_n; i++)
        for (const struct unsent *u = p->unsent[i]; u < p->unsent[i] + 2; u++)
            if (u->at != 0 && now - u->at <= all->settings.lease_ms / 4)
                link_send(&p->link, &u->request, now);
}

void peers_report(struct peers *all, uint32_t server, const struct hs_lease_request *q)
{
    int64_t now = hs_clock().mono.ms;
    all->reports[server] = *q;
    all->reported_at[server] = now;
    for (uint32_t i = 0; i < all->n; i++) {
        struct peer *p = all->v[i];
        if (p->standing != NO_GUARD && !link_send(&p->link, q, now) && p->standing == GUARD)
            AGENT_COUNT(all->agent, UNSENT);
    }
    ask_self(all, q);
}

static void repeat_reports(struct peers *all, struct peer *p, int64_t now)
{
    for (uint32_t i = 0; i < all->agent->servers_n && p->standing != NO_GUARD; i++)
        if (all->reported_at[i] != 0 && now - all->reported_at[i] < UNUSED_MS)
            link_send(&p->link, &all->reports[i], now);
}

static void nominate(struct peers *all, const struct hs_node_id *id, int64_t now)
{
    struct peer *p = find_or_add(all, id, now);
    if (p == NULL || p->standing != NO_GUARD)
        return;
    p->standing = CANDIDATE;
    repeat_reports(all, p, now);
}

/* ---- the membership ---- */

static void locate(struct peers *all, struct peer *p, const struct hs_published *view, int64_t now)
{
    const struct hs_topo *t = view->topo;
    struct link *l = &p->link;
    struct in6_addr address;
    uint16_t ix = hs_topo_find(t, &l->peer);
    if (ix == HS_TOPO_NONE) {
        p->standing = NO_GUARD; /* but a lease that names it may still need the link */
        return;
    }
    const struct hs_topo_node *n = &t->nodes[ix];
    bool uses_tls =
        all->settings.tls != NULL && n->tls_port != 0 && (n->port == 0 || view->conf.tls_cluster);
    uint16_t port = uses_tls ? n->tls_port : n->port;
    if (!ip_parse(n->ip, strlen(n->ip), &address))
        return;
    p->source.address = address;
    if (strcmp(l->ip, n->ip) == 0 && l->port == port && l->uses_tls == uses_tls)
        return;
    link_close(l, now);
    memcpy(l->ip, n->ip, sizeof(l->ip));
    l->port = port;
    l->uses_tls = uses_tls;
    l->dial_at = now;
}

/* A seed stays listed until it is a member. */
static void take_seeds(struct peers *all, const struct hs_topo *t, int64_t now)
{
    struct hs_agent *a = all->agent;
    struct hs_node_id ids[SEEDS_MAX];
    uint32_t ids_n = 0;
    hs_lock_take(a->lock);
    for (uint32_t i = 0; i < t->nodes_n && a->seeds_n > 0; i++) {
        const struct hs_topo_node *n = &t->nodes[i];
        for (struct seed *s = a->seeds; s < a->seeds + a->seeds_n; s++) {
            if ((n->flags & HS_NODE_HANDSHAKE) != 0 || strcmp(n->ip, s->ip) != 0 ||
                (n->port != s->port && n->tls_port != s->port))
                continue;
            ids[ids_n++] = n->id;
            *s = a->seeds[--a->seeds_n];
            break;
        }
    }
    hs_lock_release(a->lock);
    for (uint32_t i = 0; i < ids_n; i++)
        nominate(all, &ids[i], now);
}

static void scan(struct peers *all, const struct hs_topo *t, int64_t now)
{
    if (t->nodes_n > all->members_n) {
        all->unscanned_n = t->nodes_n;
        all->scan_at = hs_min(all->scan_at, now + SCAN_MS);
    }
    all->members_n = t->nodes_n;
    if (now < all->scan_at)
        return;
    all->scan_ix = (all->scan_ix + 1) % t->nodes_n;
    all->unscanned_n -= all->unscanned_n > 0;
    all->scan_at = now + (all->unscanned_n > 0 ? SCAN_MS : SCAN_IDLE_MS);
    if ((t->nodes[all->scan_ix].flags & HS_NODE_HANDSHAKE) == 0)
        nominate(all, &t->nodes[all->scan_ix].id, now);
}

static void read_view(struct peers *all, const struct hs_published *view, int64_t now)
{
    if (strcmp(all->settings.key, view->conf.requirepass) != 0) {
        memcpy(all->settings.key, view->conf.requirepass, sizeof(all->settings.key));
        for (uint32_t i = 0; i < all->n; i++)
            link_close(&all->v[i]->link, 0);
    }
    take_seeds(all, view->topo, now);
    scan(all, view->topo, now);
    if (!all->is_stale && all->topo_version == view->topo->version && all->conf_n == view->conf_n)
        return;
    all->is_stale = false;
    all->topo_version = view->topo->version;
    all->conf_n = view->conf_n;
    const char *own_ip = view->topo->nodes[0].ip;
    ip_parse(own_ip, strlen(own_ip), &all->own_source.address);
    for (uint32_t i = 0; i < all->n; i++)
        locate(all, all->v[i], view, now);
}

static void publish_guards(struct peers *all)
{
    struct hs_agent *a = all->agent;
    const struct guard_source *guards[PEERS_MAX + 1] = {&all->own_source};
    uint32_t n = a->conf.conf->guard != HS_GUARD_NO, up = n;
    for (uint32_t i = 0; i < all->n; i++) {
        const struct peer *p = all->v[i];
        if (p->standing != GUARD)
            continue;
        up += p->link.is_ready;
        guards[n++] = &p->source;
    }
    atomic_store(&a->guards_up, up);
    guard_sources_publish(a, guards, n);
}

int64_t peers_advance(struct peers *all, bool has_news)
{
    const struct hs_agent_conf *c = &all->agent->conf;
    int64_t now = hs_clock().mono.ms;
    if (has_news || now >= all->view_at) {
        const struct hs_published *view = hs_snapshot_begin(c->snapshot, c->reader);
        if (view != NULL)
            read_view(all, view, now);
        hs_snapshot_end(c->snapshot, c->reader);
        publish_guards(all);
        all->view_at = now + VIEW_MS;
    }
    int64_t due = all->view_at + VIEW_MS; /* a renewal usually wakes the thread earlier */
    for (uint32_t i = all->n; i-- > 0;)
        if (all->v[i]->standing != GUARD && now - all->v[i]->used_at > UNUSED_MS)
            drop(all, i);
        else
            due = hs_min(due, link_advance(&all->v[i]->link, now));
    return due;
}

/* ---- receiving ---- */

void peers_wait(struct peers *all, struct hs_wake *wake, int64_t until, bool is_eager)
{
    struct pollfd fds[PEERS_MAX + 1];
    int64_t now = hs_clock().mono.ms;
    for (uint32_t i = 0; i < all->n; i++) {
        struct hs_transport *t = &all->v[i]->link.transport;
        link_flush(&all->v[i]->link, now);
        fds[i] = (struct pollfd){t->fd, hs_transport_events(t), 0};
    }
    fds[all->n] = (struct pollfd){wake->fd, POLLIN, 0};
    int64_t left = all->local_n > 0 ? 0 : until - hs_clock().mono.ms;
    if (!is_eager && left > 0)
        hs_retry_poll(&fds[all->n], 1, (int)left);
    hs_retry_poll(fds, all->n + 1, is_eager && left > 0 ? (int)left : 0);
    if (fds[all->n].revents != 0)
        hs_wake_clear(wake);
    for (uint32_t i = 0; i < all->n; i++)
        all->v[i]->is_readable = fds[i].revents != 0;
}

static void complain(struct peer *p)
{
    if (!p->has_complained)
        hs_log(HS_LOG_WARNING,
               "Agent: the node at %s port %u refuses this agent's messages. Give all guards and "
               "agents the same requirepass.",
               p->link.ip, p->link.port);
    p->has_complained = true;
}

static bool receive(struct peers *all, struct peer *p, struct hs_lease_reply *out, int64_t now)
{
    while (p->is_readable) {
        enum link_event event = link_receive(&p->link, out, now);
        p->is_readable = event != LINK_NOTHING;
        if (event == LINK_READY) {
            repeat_unsent(all, p, now);
            repeat_reports(all, p, now);
        } else if (event == LINK_NO_GUARD) {
            p->standing = NO_GUARD;
        } else if (event == LINK_REFUSED) {
            complain(p);
        } else if (event == LINK_REPLY) {
            p->has_complained = false;
            note_source(all, &p->source, out);
            if (out->verb == HS_LEASE_REPORT && !out->is_from_witness && p->standing != GUARD) {
                p->standing = GUARD;
                all->view_at = now;
            }
            return true;
        }
    }
    return false;
}

bool peers_next(struct peers *all, struct hs_lease_reply *out)
{
    int64_t now = hs_clock().mono.ms;
    bool found = all->local_taken_n < all->local_n;
    if (found)
        *out = all->local[all->local_taken_n++];
    else
        all->local_n = all->local_taken_n = 0;
    for (uint32_t i = 0; i < all->n && !found; i++)
        found = receive(all, all->v[i], out, now);
    for (uint32_t i = 0; found && i < out->terms.guards_n; i++)
        nominate(all, &out->terms.grantors[i], now);
    return found;
}
