/* trust.c - decides which addresses may receive the servers' credentials.
 *
 * A monitored snapshot comes from authenticated servers, so its shards are trusted. A member
 * guard learns its view from the bus, where any host can claim any role. There, trust is granted
 * to one address of one node, and spreads from the operator's seeds:
 *
 *   - to a master that a trusted server lists with slots in CLUSTER NODES;
 *   - to a master that a trusted replica follows;
 *   - to a replica that is connected to its trusted master, which requires the password.
 *
 * Two cases leave only the bus view to go by: no seed is a server, or the servers refuse CLUSTER
 * NODES. Then the masters are trusted on first use, until the view has every slot.
 */
#include "guard_io_int.h"

#include <stdio.h>

enum {
    SEED_WAIT_MS = 2000, /* for a seed to appear in the view and to answer */
    LIST_FIRST_MS = 100, /* between requests for CLUSTER NODES; doubles while they do not help */
    LIST_MAX_MS = 10000,
};

void hs_guard_io_seed(struct hs_guard_io *p, const char *ip, uint16_t port)
{
    struct address a = {.port = port};
    struct trust *t = &p->trust;
    uint32_t i = 0;
    snprintf(a.ip, sizeof(a.ip), "%s", ip);
    hs_lock_take(p->lock);
    while (i < t->seeds_n && (t->seeds[i].port != port || strcmp(t->seeds[i].ip, a.ip) != 0))
        i++;
    if (i == GUARD_IO_SEEDS_MAX)
        memmove(t->seeds, t->seeds + 1, --t->seeds_n * sizeof(a));
    if (i >= t->seeds_n)
        t->seeds[t->seeds_n++] = a;
    hs_lock_release(p->lock);
}

static bool is_trusted(const struct hs_guard_io *p, hs_ix node)
{
    const struct hs_guard_node *n = hs_guard_node(p->guard, node);
    const struct lane *l = &p->lanes[node];
    return l->is_trusted && l->trusted.port == n->port && l->trusted.tls_port == n->tls_port &&
           strcmp(l->trusted.ip, n->ip) == 0;
}

static void grant(struct hs_guard_io *p, hs_ix node)
{
    struct lane *l = &p->lanes[node];
    l->is_trusted = true;
    l->trusted = *hs_guard_node(p->guard, node);
    p->trust.is_stale = true;
}

enum hs_guard_io_access guard_io_access(const struct hs_guard_io *p, hs_ix node)
{
    const struct hs_guard_node *n = hs_guard_node(p->guard, node);
    bool has_login =
        p->settings.guard_auth_user[0] != '\0' || p->settings.guard_auth_pass[0] != '\0';
    if (!guard_io_is_asked(n->kind) || !has_login)
        return HS_GUARD_IO_ACCESS_OK; /* nothing secret is sent */
    if (!hs_conf_guard_auth_allows(&p->settings, n->ip))
        return HS_GUARD_IO_ACCESS_OUTSIDE;
    return p->conf.monitored != NULL || is_trusted(p, node) ? HS_GUARD_IO_ACCESS_OK
                                                            : HS_GUARD_IO_ACCESS_UNLISTED;
}

/* ---- what trusted servers say ---- */

static bool is_numeric(const char *host)
{
    return strchr(host, ':') != NULL || host[strspn(host, "0123456789.")] == '\0';
}

void guard_io_trust_listing(struct hs_guard_io *p, hs_ix source, const struct hs_reply *r,
                            const struct hs_nodes_line *self)
{
    struct hs_nodes_reader nodes = {.rest = hs_text_lines(r)};
    struct hs_nodes_line line;
    /* Valkey can announce other addresses to clients than on the bus. Then only ids compare. */
    bool by_id = self->ip[0] != '\0' && is_numeric(self->ip) &&
                 !hs_guard_is_at(hs_guard_node(p->guard, source), self->ip, self->port);
    if (p->trust.unlisted_n == 0 || !is_trusted(p, source))
        return;
    p->trust.is_listing_refused = false;
    while (hs_nodes_next(&nodes, &line)) {
        hs_ix ix = line.slots_n > 0 && (line.flags & HS_NODE_MASTER) != 0
                       ? hs_guard_find(p->guard, &line.id)
                       : HS_NIL;
        if (ix == HS_NIL || p->lanes[ix].status.access != HS_GUARD_IO_ACCESS_UNLISTED)
            continue;
        const struct hs_guard_node *n = hs_guard_node(p->guard, ix);
        if (by_id || hs_guard_is_at(n, is_numeric(line.ip) ? line.ip : n->ip, line.port))
            grant(p, ix);
    }
}

/* Behind NAT a master sees other addresses than its replicas announce. Such replicas are trusted
 * only if the master has a connection for each of them. */
static void trust_replicas(struct hs_guard_io *p, hs_ix master, const struct info_extra *x)
{
    hs_ix unmatched[GUARD_IO_REPLICAS_MAX];
    uint32_t unmatched_n = 0, matched_n = 0;
    for (hs_ix ix = 0; ix < hs_guard_nodes(p->guard); ix++) {
        uint32_t i = 0;
        const struct hs_guard_node *n = hs_guard_node(p->guard, ix);
        if (n->kind != HS_GUARD_REPLICA || n->master != master)
            continue;
        while (i < x->replicas_n && !hs_guard_is_at(n, x->replicas[i].ip, x->replicas[i].port))
            i++;
        if (i < x->replicas_n) {
            matched_n++;
            grant(p, ix);
        } else if (!p->lanes[ix].is_failed && unmatched_n++ < GUARD_IO_REPLICAS_MAX) {
            unmatched[unmatched_n - 1] = ix;
        }
    }
    for (uint32_t i = 0; i < unmatched_n && matched_n + unmatched_n <= x->replicas_n; i++)
        grant(p, unmatched[i]);
}

void guard_io_trust_info(struct hs_guard_io *p, hs_ix source, const struct info_extra *x)
{
    const struct hs_guard_node *n = hs_guard_node(p->guard, source);
    struct lane *l = &p->lanes[source];
    if (p->trust.unlisted_n == 0 || !is_trusted(p, source))
        return;
    if (n->kind == HS_GUARD_MASTER && !l->info.is_replica)
        trust_replicas(p, source, x);
    else if (n->kind == HS_GUARD_REPLICA && n->master != HS_NIL && l->info.link_up &&
             hs_guard_is_at(hs_guard_node(p->guard, n->master), l->info.master_ip,
                            l->info.master_port))
        grant(p, n->master);
}

/* ---- the first trusted servers ---- */

static bool is_seed(const struct hs_guard_io *p, const struct hs_guard_node *n)
{
    bool found = false;
    for (uint32_t i = 0; i < p->settings.join_n; i++)
        found |= hs_guard_is_at(n, p->settings.join[i].name, p->settings.join[i].port);
    hs_lock_take(p->lock);
    for (uint32_t i = 0; i < p->trust.seeds_n; i++)
        found |= hs_guard_is_at(n, p->trust.seeds[i].ip, p->trust.seeds[i].port);
    hs_lock_release(p->lock);
    return found;
}

/* A new guard whose seeds have not answered must not trust a host that has met it meanwhile. */
static bool allows_first_use(const struct hs_guard_io *p)
{
    const struct trust *t = &p->trust;
    bool has_networks = !p->settings.guard_auth_networks.automatic;
    if (t->is_listing_refused)
        return !t->is_settled || has_networks;
    if (t->has_reply)
        return false;
    hs_lock_take(p->lock);
    bool has_seed = t->seeds_n > 0;
    hs_lock_release(p->lock);
    return p->settings.join_n == 0 || ((has_seed || t->was_member || has_networks) &&
                                       p->now - t->waiting_since >= SEED_WAIT_MS);
}

static void request_listing(struct hs_guard_io *p)
{
    struct trust *t = &p->trust;
    uint32_t nodes_n = hs_guard_nodes(p->guard);
    for (uint32_t i = 0; i < nodes_n && p->now >= t->list_at; i++) {
        t->source = (t->source + 1) % nodes_n;
        struct conn *c = guard_io_command_conn(p, t->source);
        if (c == NULL || !guard_io_is_server(p->lanes[t->source].kind) ||
            !p->lanes[t->source].may_log_in || !is_trusted(p, t->source) ||
            !guard_io_listing_request(p, c))
            continue;
        t->list_at = p->now + t->list_ms;
        t->list_ms = 2 * t->list_ms < LIST_MAX_MS ? 2 * t->list_ms : LIST_MAX_MS;
        guard_io_push(p, c);
    }
}

/* Updates every lane's access. Returns the number of masters that are not listed. */
static uint32_t assess(struct hs_guard_io *p)
{
    struct trust *t = &p->trust;
    uint32_t masters = 0, trusted = 0, outside = 0;
    bool is_first_use = t->waiting_since != 0 && allows_first_use(p);
    t->unlisted_n = 0;
    for (hs_ix ix = 0; ix < hs_guard_nodes(p->guard); ix++) {
        const struct hs_guard_node *n = hs_guard_node(p->guard, ix);
        struct lane *l = &p->lanes[ix];
        enum hs_guard_io_access access = guard_io_access(p, ix);
        bool is_master = n->kind == HS_GUARD_MASTER;
        if (access == HS_GUARD_IO_ACCESS_UNLISTED &&
            ((is_master && is_first_use) || is_seed(p, n))) {
            grant(p, ix);
            access = HS_GUARD_IO_ACCESS_OK;
        }
        if (access != l->status.access) {
            l->status.access = access;
            l->withheld_at = p->now;
            l->ask_at = l->ask == NULL ? p->now : l->ask_at;
            t->list_at = t->list_at < p->now + LIST_FIRST_MS ? t->list_at : p->now + LIST_FIRST_MS;
            t->list_ms = LIST_FIRST_MS;
            guard_io_publish(p, ix);
        }
        trusted += guard_io_is_server(n->kind) && is_trusted(p, ix);
        outside +=
            guard_io_is_server(n->kind) && access == HS_GUARD_IO_ACCESS_OUTSIDE && n->ip[0] != '\0';
        t->unlisted_n += access == HS_GUARD_IO_ACCESS_UNLISTED;
        masters += access == HS_GUARD_IO_ACCESS_UNLISTED && is_master;
    }
    atomic_store_explicit(&p->outside, outside, memory_order_relaxed);
    if (trusted == 0) /* every server has moved, or none was known yet */
        t->is_settled = t->has_reply = t->is_listing_refused = false;
    else if (masters == 0 && t->has_all_slots)
        t->is_settled = true;
    return masters;
}

void guard_io_trust_update(struct hs_guard_io *p)
{
    struct trust *t = &p->trust;
    if (!t->is_stale && t->waiting_since == 0)
        return;
    t->is_stale = false;
    if (assess(p) == 0) {
        t->waiting_since = 0;
        return;
    }
    t->waiting_since = t->waiting_since != 0 ? t->waiting_since : p->now;
    request_listing(p);
}
