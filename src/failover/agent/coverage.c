/* coverage.c - compares what a server reports with the sockets of this network namespace. */
#include "coverage.h"

#include "process.h"
#include "sockets.h"

enum {
    BINDS_MS = 1000,        /* CONFIG SET can add an address, which is not fenced until then */
    SEARCH_MS = 2000,       /* while a replica's connection is unknown */
    SEARCH_IDLE_MS = 60000, /* otherwise, so that a new permission takes effect */
};

/* A proxy on the server's port also has a socket here, but with other addresses than the server
 * reports. */
static bool ask_for_place(struct coverage *c, struct session *s)
{
    struct hs_reply r;
    struct connections own;
    if (!SESSION_CALL(s, &r, "CLIENT", "INFO"))
        return false;
    if (replies_clients(&r, &own) && own.n == 1)
        c->place = own.v[0].peer_port == hs_transport_source_port(&s->conn.transport) &&
                           sockets_has(&own.v[0])
                       ? PLACE_HERE
                       : PLACE_ELSEWHERE;
    return true;
}

bool coverage_begin(struct coverage *c, struct session *s, pid_t pid)
{
    bool is_shared = false;
    c->place = PLACE_UNKNOWN;
    c->search_at = c->binds_at = 0;
    if (pid == 0 || !process_compare_network(pid, &is_shared))
        return ask_for_place(c, s);
    c->place = is_shared ? PLACE_HERE : PLACE_ELSEWHERE;
    return true;
}

/* Without CLIENT LIST, only a replica's address is known. The connections from that address are
 * the replicas' if there are no more of them than replicas. */
static void infer_replicas(struct coverage *c, struct session *s, const struct info *info,
                           struct facts *f)
{
    uint32_t exempt_n = 0;
    for (uint32_t i = 0; i < info->replicas.n; i++) {
        const struct in6_addr *address = &info->replicas.v[i];
        struct connections found;
        uint32_t n =
            sockets_from(&f->ports, address, hs_transport_source_port(&s->conn.transport), &found);
        /* Packets for a published port are forwarded, and reach no socket here. */
        if (n > 0 && c->place == PLACE_UNKNOWN && !ip_is_local(address))
            c->place = PLACE_HERE;
        for (uint32_t k = 0; n == info->replicas_at[i] && k < found.n; k++)
            connections_add(&f->replication, &found.v[k]);
        if (n == info->replicas_at[i])
            exempt_n += info->replicas_at[i];
    }
    c->are_replicas_exempt = exempt_n == info->replicas_n;
}

static bool search_replicas(struct coverage *c, struct session *s, const struct info *info,
                            struct facts *f)
{
    struct hs_reply r;
    f->replication = (struct connections){0};
    c->are_replicas_exempt = true;
    if (c->place == PLACE_UNKNOWN && !ask_for_place(c, s))
        return false;
    if (info->replicas_n > 0) {
        if (!SESSION_CALL(s, &r, "CLIENT", "LIST", "TYPE", "replica"))
            return false;
        if (!replies_clients(&r, &f->replication))
            infer_replicas(c, s, info, f);
        else if (c->place == PLACE_UNKNOWN && f->replication.n > 0 &&
                 sockets_has(&f->replication.v[0]))
            c->place = PLACE_HERE;
    }
    bool is_complete = c->place != PLACE_UNKNOWN && f->replication.n == info->replicas_n;
    c->replicas_n = info->replicas_n;
    c->search_at = hs_clock().mono.ms + (is_complete ? SEARCH_IDLE_MS : SEARCH_MS);
    return true;
}

/* A replica can reconnect between two INFO replies. */
static bool are_established(const struct connections *all)
{
    for (uint32_t i = 0; i < all->n; i++)
        if (!sockets_has(&all->v[i]))
            return false;
    return true;
}

/* Connections outlive their listener, so an address stays for as long as the process runs. */
static bool read_binds(struct coverage *c, struct session *s, struct facts *f)
{
    struct binds *binds = &f->binds;
    struct hs_reply r;
    int64_t now = hs_clock().mono.ms;
    if (c->run != f->state.run)
        *binds = (struct binds){.is_narrow = {true, true}};
    if (now < c->binds_at || (!binds->is_narrow[0] && !binds->is_narrow[1]))
        return true;
    if (!SESSION_CALL(s, &r, "CONFIG", "GET", "bind"))
        return false;
    replies_binds(&r, binds);
    c->run = f->state.run;
    c->binds_at = now + BINDS_MS;
    return true;
}

bool coverage_update(struct coverage *c, struct session *s, const struct info *replication,
                     struct facts *f)
{
    bool is_due = hs_clock().mono.ms >= c->search_at || replication->replicas_n != c->replicas_n ||
                  !are_established(&f->replication);
    if (!read_binds(c, s, f) ||
        (c->place != PLACE_ELSEWHERE && is_due && !search_replicas(c, s, replication, f)))
        return false;
    if (c->place != PLACE_HERE)
        f->state.flaw =
            c->place == PLACE_UNKNOWN ? HS_LEASE_FLAW_UNLOCATED : HS_LEASE_FLAW_ELSEWHERE;
    else if (s->listener.is_multipath) /* a reset ends one path, and the held replies survive */
        f->state.flaw = HS_LEASE_FLAW_MPTCP;
    else
        f->state.flaw = c->are_replicas_exempt ? HS_LEASE_FLAW_NONE : HS_LEASE_FLAW_REPLICA;
    return true;
}

struct sweep {
    struct session *session;
    const struct facts *facts;
};

static bool is_guard_connection(struct server *s, const struct connection *c)
{
    bool is_found = false;
    hs_lock_take(s->agent->lock);
    for (const struct connection *g = s->guards.v; g < s->guards.v + s->guards.n; g++)
        is_found |= g->peer_port == c->peer_port && IN6_ARE_ADDR_EQUAL(&g->peer, &c->peer);
    hs_lock_release(s->agent->lock);
    return is_found;
}

static bool passes_fence(const struct connection *c, void *sweep)
{
    const struct sweep *w = sweep;
    const struct binds *binds = &w->facts->binds;
    bool is_narrow = binds->is_narrow[IN6_IS_ADDR_V4MAPPED(&c->local) ? 0 : 1];
    return (is_narrow && addresses_find(&binds->addresses, &c->local) == HS_NIL) ||
           is_guard_connection(w->session->server, c) ||
           (c->peer_port == hs_transport_source_port(&w->session->conn.transport) &&
            IN6_ARE_ADDR_EQUAL(&c->peer, &c->local));
}

void coverage_reset_waiting(struct session *s, const struct facts *f)
{
    uint32_t n = sockets_reset_waiting(&f->ports, passes_fence, &(struct sweep){s, f});
    if (n > 0)
        hs_log(HS_LOG_NOTICE,
               "Agent: reset %u connections to port %u, whose replies the fence had held back.", n,
               s->server->port);
}
