/* conn.c - the connection table, socket options, addresses and scheduling lists. */
#include "conn/conn.h"

#include "hearsay/link_facts.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>

uint32_t hs_net_reactor_of(const struct hs_net *n, struct hs_conn_id conn)
{
    uint32_t reactor = conn.ix / n->conf.conns_max;

    HS_ASSERT(reactor < n->conf.reactors);
    return reactor;
}

struct hs_conn_id conn_id(const struct hs_reactor *r, const struct conn *c)
{
    return (struct hs_conn_id){r->ix * r->net->conf.conns_max + c->ix, c->gen};
}

struct conn *conn_find(struct hs_reactor *r, struct hs_conn_id id)
{
    uint32_t max = r->net->conf.conns_max, ix = id.ix - r->ix * max;

    if (ix >= max)
        return NULL;
    struct conn *c = &r->conns[ix];
    return c->kind != CONN_FREE && c->gen == id.gen ? c : NULL;
}

static net_count *gauge(struct hs_reactor *r, const struct conn *c)
{
    return &r->counts[c->kind == CONN_CLIENT ? COUNT_clients_now : COUNT_buses_now];
}

static void gauge_add(struct hs_reactor *r, const struct conn *c, int n)
{
    net_count *g = gauge(r, c);

    atomic_store_explicit(g, atomic_load_explicit(g, memory_order_relaxed) + (uint64_t)(int64_t)n,
                          memory_order_relaxed);
}

/* Prefers a previously used entry, whose memory is already resident. */
static struct conn *take_place(struct hs_reactor *r)
{
    if (r->free_n > 0)
        return &r->conns[r->free_places[--r->free_n]];
    return r->places_n < r->net->conf.conns_max ? &r->conns[r->places_n++] : NULL;
}

struct conn *conn_open(struct hs_reactor *r, int fd, enum conn_kind kind)
{
    struct conn *c = take_place(r);
    if (c == NULL)
        return NULL;
    HS_ASSERT(c->kind == CONN_FREE);
    uint32_t gen = c->gen == GEN_MAX ? 1 : c->gen + 1;

    *c = (struct conn){
        .fd = fd,
        .ix = (hs_ix)(c - r->conns),
        .gen = gen,
        .kind = (uint8_t)kind,
        .input_head = BUF_NIL,
        .input_tail = BUF_NIL,
        .control = {HS_NIL, HS_NIL},
        .normal = {HS_NIL, HS_NIL},
        .flight = {HS_NIL, HS_NIL},
        .address = HS_NIL,
    };
    r->conns_n++;
    r->clients_n += kind == CONN_CLIENT;
    r->inbound_n += kind == CONN_BUS;
    gauge_add(r, c, 1);
    return c;
}

void conn_give_back(struct hs_reactor *r, struct conn *c)
{
    gauge_add(r, c, -1);
    r->conns_n--;
    r->clients_n -= c->kind == CONN_CLIENT;
    r->inbound_n -= c->kind != CONN_CLIENT && !c->outbound;
    c->kind = CONN_FREE;
    c->fd = -1;
    r->free_places[r->free_n++] = c->ix;
}

void conn_for_each(struct hs_reactor *r, void (*f)(struct hs_reactor *, struct conn *))
{
    for (uint32_t i = 0; i < r->net->conf.conns_max && r->conns_n > 0; i++)
        if (r->conns[i].kind != CONN_FREE)
            f(r, &r->conns[i]);
}

static uint32_t link_places(const struct hs_reactor *r)
{
    return r->net->conf.conns_max - r->net->conf.client_places;
}

bool conn_link_room(const struct hs_reactor *r)
{
    return r->conns_n - r->clients_n < link_places(r);
}

/* A quarter of the link quota is reserved for outbound links, so that a flood of inbound
 * connections cannot keep this node from reaching its peers. */
bool conn_inbound_room(const struct hs_reactor *r)
{
    return conn_link_room(r) && r->inbound_n < link_places(r) - link_places(r) / 4;
}

enum { KEEPIDLE_S_MAX = 32767 }; /* larger values fail, leaving the default of two hours */

void conn_tune(const struct hs_reactor *r, const struct conn *c)
{
    bool client = c->kind == CONN_CLIENT;
    uint32_t wanted_s = client ? NET_TUNE(r, tcp_keepalive_s) : NET_TUNE(r, link_keepalive_s);
    int idle_s = wanted_s < KEEPIDLE_S_MAX ? (int)wanted_s : KEEPIDLE_S_MAX;
    int fd = c->fd, on = 1;

    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    if (idle_s == 0)
        return;
    int interval_s = idle_s / 3 > 0 ? idle_s / 3 : 1;
    int probes_n = 3;
    int end_ms = (idle_s + probes_n * interval_s) * 1000;
    setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof(on));
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, sizeof(idle_s));
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &interval_s, sizeof(interval_s));
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &probes_n, sizeof(probes_n));
    /* Keepalive is inactive while data is unacknowledged, and by default the kernel retransmits for
     * about 15 minutes. */
    if (!client)
        setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &end_ms, sizeof(end_ms));
}

void conn_address(int fd, bool peer, char *ip, size_t n, uint16_t *port)
{
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    } a = {.any = {.sa_family = AF_UNSPEC}};
    socklen_t len = sizeof(a);

    ip[0] = '\0';
    *port = 0;
    int rc = peer ? getpeername(fd, &a.any, &len) : getsockname(fd, &a.any, &len);
    if (rc != 0)
        return; /* already disconnected; the next receive reports that */
    if (a.any.sa_family == AF_INET) {
        inet_ntop(AF_INET, &a.v4.sin_addr, ip, (socklen_t)n);
        *port = ntohs(a.v4.sin_port);
    } else if (a.any.sa_family == AF_INET6) {
        /* A dual-stack listener reports IPv4-mapped addresses. Convert them to plain IPv4. */
        if (IN6_IS_ADDR_V4MAPPED(&a.v6.sin6_addr))
            inet_ntop(AF_INET, &a.v6.sin6_addr.s6_addr[12], ip, (socklen_t)n);
        else
            inet_ntop(AF_INET6, &a.v6.sin6_addr, ip, (socklen_t)n);
        *port = ntohs(a.v6.sin6_port);
    }
}

static struct list *run_list(struct hs_reactor *r, const struct conn *c, enum run_state run)
{
    switch (run) {
    case RUN_REARM:
        return &r->rearm[c->kind == CONN_CLIENT];
    case RUN_READY:
        return &r->ready;
    case RUN_PARKED:
        return &r->parked;
    case RUN_THROTTLED:
        return &r->throttled;
    case RUN_QUEUED:
        return &r->queued_clients;
    case RUN_NONE:
        break;
    }
    return NULL;
}

void conn_set_setup(struct conn *c, enum setup_state from, enum setup_state to)
{
    HS_ASSERT(c->setup == from);
    HS_ASSERT((from == SETUP_NONE) != (to == SETUP_NONE));
    c->setup = to;
}

void conn_forget_io(struct conn *c)
{
    c->recv = RECV_IDLE;
    c->sending = false;
    if (c->setup == SETUP_CONNECTING)
        c->setup = SETUP_NONE;
}

void conn_set_run(struct hs_reactor *r, struct conn *c, enum run_state run)
{
    if (c->run != RUN_NONE)
        list_remove(r, run_list(r, c, (enum run_state)c->run), c);
    c->run = (uint8_t)run;
    if (run != RUN_NONE)
        list_append(r, run_list(r, c, run), c);
}

void conn_enqueue(struct hs_reactor *r, struct conn *c, enum client_queue queue)
{
    if (list_has(c, LINK_FLUSH) && c->queue <= queue)
        return;
    if (list_has(c, LINK_FLUSH))
        list_remove(r, &r->client_queues[c->queue], c);
    c->queue = queue;
    list_append(r, &r->client_queues[queue], c);
}

uint32_t conn_queued_clients(const struct hs_reactor *r)
{
    uint32_t n = 0;

    for (int q = 0; q < conn_queues_served(r); q++)
        n += r->client_queues[q].n;
    return n;
}

void conn_want_flush(struct hs_reactor *r, struct conn *c)
{
    if (c->kind == CONN_CLIENT)
        conn_enqueue(r, c, QUEUE_REPLIES);
    else if (!list_has(c, LINK_FLUSH))
        list_append(r, &r->flush, c);
}

void conn_want_bulk(struct hs_reactor *r, struct conn *c)
{
    if (!list_has(c, LINK_BULK) && !c->sending) /* send_done() reschedules a busy connection */
        list_append(r, &r->bulk, c);
}

bool conn_has_unread(const struct conn *c)
{
    int n = 0;

    return ioctl(c->fd, FIONREAD, &n) == 0 && n > 0;
}

void send_begin(struct hs_reactor *r, struct conn *c, struct scratch *s, uint32_t n)
{
    if (c->moved_ms / HS_LINK_PERIOD_MS != r->now_ms / HS_LINK_PERIOD_MS && c->kind == CONN_BUS)
        hs_links_begin_period(r->net->conf.links, conn_id(r, c).ix);
    c->sending = true;
    c->moved_ms = r->now_ms;
    list_append(r, &r->sends, c);
    r->io->send(r, c, s, n);
}
