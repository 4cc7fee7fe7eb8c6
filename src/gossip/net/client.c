/* client.c - client connections: bytes in, bytes out, the meaning is elsewhere.
 *
 * Bus links are read between two turns, so clients may not make one long: each has
 * CLIENT_NS when it is fed, all together have CLIENTS_NS, and whoever is not done then
 * waits in a queue that has as much time again. What they sent waits in their sessions,
 * which is no more than one arming of a receive brings. So does what comes while one waits for
 * the owner: in receive buffers, one for each packet, it would soon have those of all.
 */
#include "net_int.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/un.h>

enum { ALONE_MAX = 2 << 20 }; /* bytes in one send, if nobody else has something to send */

/* ---- a client's life ---- */

/* An address of a connection as ip:port; IPv6, for which it returns true, in brackets. */
static bool describe(int fd, bool peer, char *text, size_t n, bool *loopback)
{
    char ip[HS_IP_LEN];
    uint16_t port;

    conn_address(fd, peer, ip, sizeof(ip), &port);
    bool ipv6 = strchr(ip, ':') != NULL;
    *loopback = strncmp(ip, "127.", 4) == 0 || strcmp(ip, "::1") == 0;
    snprintf(text, n, ipv6 ? "[%s]:%u" : "%s:%u", ip, (unsigned)port);
    return ipv6;
}

static void describe_unix(int fd, struct hs_client_info *info)
{
    struct sockaddr_un a = {0};
    socklen_t len = sizeof(a) - 1;

    getsockname(fd, (struct sockaddr *)&a, &len);
    snprintf(info->peer, sizeof(info->peer), "%.*s:0", (int)sizeof(info->peer) - 3, a.sun_path);
    snprintf(info->local, sizeof(info->local), "%.*s:0", (int)sizeof(info->local) - 3, a.sun_path);
    info->unix_socket = info->loopback = true;
}

bool client_open(struct hs_reactor *r, struct conn *c, enum hs_listen kind)
{
    struct hs_client_info info = {
        .conn = conn_id(r, c), .reactor = r->ix, .tls = kind == HS_LISTEN_CLIENT_TLS};
    bool local_is_loopback;

    c->client = hs_alloc(sizeof(*c->client));
    if (c->client == NULL) {
        conn_close(r, c, ENOMEM);
        return false;
    }
    c->client->out.max = c->client->fly.max = r->net->conf.client_outbuf_max;
    c->client->held.max = r->net->conf.client_outbuf_max;
    c->client->out.meter = c->client->fly.meter = c->client->held.meter = &r->memory.used;
    c->clock_ms = r->now_ms;
    list_append(r, &r->idle, c);
    if (kind == HS_LISTEN_UNIX) {
        describe_unix(c->fd, &info);
    } else {
        info.ipv6 = describe(c->fd, true, info.peer, sizeof(info.peer), &info.loopback);
        describe(c->fd, false, info.local, sizeof(info.local), &local_is_loopback);
    }
    c->client->session = r->net->ops.open(r->net->ops.ctx, &info, &c->client->out);
    if (c->client->session == NULL)
        c->ending = true;
    else if (!c->armed) /* it is, if there was a handshake before */
        conn_set_run(r, c, RUN_REARM);
    conn_want_flush(r, c);
    return true;
}

/* Who is queued has its time when it is first; what comes meanwhile is kept, so that its
 * receive buffers are free for others. */
static enum hs_client_verdict feed_in_time(struct hs_reactor *r, struct conn *c, const uint8_t *p,
                                           size_t n, void **request)
{
    struct client *cl = c->client;
    bool now = c->run != RUN_QUEUED && r->clients_ns < CLIENTS_NS;
    int64_t began_ns = hs_clock_ns();
    enum hs_client_verdict verdict =
        r->net->ops.feed(cl->session, p, n, now ? CLIENT_NS : 0, &cl->out, request);

    r->clients_ns += hs_clock_ns() - began_ns;
    return verdict;
}

void client_feed(struct hs_reactor *r, struct conn *c, const uint8_t *p, size_t n)
{
    struct client *cl = c->client;
    void *request = NULL;

    client_touch(r, c);
    enum hs_client_verdict verdict = feed_in_time(r, c, p, n, &request);
    cl->amid = verdict == HS_CLIENT_AMID;
    if (verdict == HS_CLIENT_MORE || verdict == HS_CLIENT_AMID) {
        if (c->run != RUN_QUEUED) {
            count_add(r->counts, COUNT_clients_queued, 1);
            conn_set_run(r, c, RUN_QUEUED);
        }
    } else if (verdict == HS_CLIENT_WAIT) {
        struct hs_in in = {.kind = HS_IN_REQUEST, .conn = conn_id(r, c), .ptr = request};
        cl->waiting = true;
        if (request != NULL) {
            client_memory_request(r, request, true);
            push_in(r, &in);
        }
    } else if (verdict == HS_CLIENT_CLOSE) {
        c->ending = true;
    }
    if (client_is_slow(r, cl, &r->net->tune.reply, &cl->reply_soft_ms, 0)) {
        count_add(r->counts, COUNT_clients_slow, 1);
        c->doomed = true;
    }
    client_let_pushes_go(cl);
    client_memory_update(r, cl);
    conn_want_flush(r, c);
}

void client_keep(struct hs_reactor *r, struct conn *c, const uint8_t *p, size_t n)
{
    struct client *cl = c->client;
    void *none = NULL;

    cl->kept_n += (uint32_t)n;
    if (r->net->ops.feed(cl->session, p, n, 0, &cl->out, &none) != HS_CLIENT_CLOSE) {
        client_memory_update(r, cl);
        return;
    }
    c->doomed = true; /* no memory for it, or it was killed */
    conn_want_flush(r, c);
}

/* For us: subscribers do as long as nothing is published, and stock servers let them. */
static bool is_waiting(const struct hs_reactor *r, const struct conn *c)
{
    const struct client *cl = c->client;

    return cl->waiting || c->run == RUN_QUEUED || c->run == RUN_PARKED ||
           (r->net->ops.listens != NULL && cl->session != NULL && r->net->ops.listens(cl->session));
}

void client_expire(struct hs_reactor *r)
{
    int64_t limit_ms = (int64_t)NET_TUNE(r, client_timeout_s) * 1000;
    struct conn *c;

    if (limit_ms == 0)
        return;
    while ((c = list_first(r, &r->idle)) != NULL && r->now_ms - c->clock_ms >= limit_ms) {
        if (is_waiting(r, c)) {
            client_touch(r, c);
            continue;
        }
        count_add(r->counts, COUNT_clients_idle, 1);
        conn_close(r, c, ETIMEDOUT);
    }
}

/* ---- replies ---- */

/* A long reply in pieces costs up to half as much again as in one send. While others wait for
 * their turn, each has a share. */
static size_t flight_max(const struct hs_reactor *r)
{
    size_t share = ALONE_MAX / (r->flush.n + r->bulk[1].n + 1);

    return share > FLIGHT_MAX ? share : FLIGHT_MAX;
}

void client_flush(struct hs_reactor *r, struct conn *c)
{
    if (!client_unsent(c)) {
        if (c->ending)
            conn_close(r, c, 0);
        return;
    }
    struct scratch *s = r->io->scratch(r);
    if (s == NULL)
        conn_want_flush(r, c); /* next turn */
    else
        send_begin(r, c, s, outbuf_iov(&c->client->fly, s->iov, IOV_MAX_N, flight_max(r)));
}
