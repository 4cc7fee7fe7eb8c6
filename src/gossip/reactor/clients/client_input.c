/* client_input.c - passes the clients' bytes to their sessions.
 *
 * Clients must not delay the bus. Each client gets a time slice of CLIENT_NS, and all clients share
 * CLIENTS_NS per iteration. Clients with work left join a queue, which has a second such budget. A
 * queued client buffers at most the input of one receive operation.
 *
 * The input of queued and waiting clients is copied to their sessions. Otherwise one client could
 * exhaust the receive buffers, because each packet takes a buffer.
 */
#include "clients/clients.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/un.h>

/* Formats the peer or local address as ip:port or [ip]:port. Returns true for IPv6. */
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
    c->client->out = c->client->deferred = (struct hs_outbuf){
        .max = r->net->conf.client_outbuf_max, .meter = &r->unreported[MEMORY_OUTPUT]};
    c->clock_ms = r->now_ms;
    list_append(r, &r->idle, c);
    if (kind == HS_LISTEN_UNIX) {
        describe_unix(c->fd, &info);
    } else {
        info.ipv6 = describe(c->fd, true, info.peer, sizeof(info.peer), &info.loopback);
        describe(c->fd, false, info.local, sizeof(info.local), &local_is_loopback);
    }
    hs_socket_limit_client(c->fd);
    c->client->session = r->net->ops.open(r->net->ops.ctx, &info, &c->client->out);
    if (c->client->session == NULL)
        client_end(r, c, END_REFUSED);
    else if (c->recv == RECV_IDLE) /* a TLS handshake may have left a receive armed */
        conn_set_run(r, c, RUN_REARM);
    conn_want_flush(r, c);
    return true;
}

/* Further replies must wait if memory is short, and this reactor has replies left to send. */
static bool awaits_sends(const struct hs_reactor *r)
{
    return r->client_queues[QUEUE_REPLIES].n > 0 && client_memory_lacks_output(r);
}

/* Feeds the session within the time budget. A queued client only buffers the input, which frees the
 * receive buffer for other clients. */
static enum hs_client_verdict feed_in_time(struct hs_reactor *r, struct conn *c, const uint8_t *p,
                                           size_t n, void **request)
{
    struct client *cl = c->client;
    /* After a full buffer, more input usually follows; wait for it to form a larger batch. */
    bool now =
        c->run != RUN_QUEUED && n < CLIENT_BUF && r->clients_ns < CLIENTS_NS && !awaits_sends(r);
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
            count_add(r->counts, COUNT_clients_queued, n < CLIENT_BUF);
            conn_set_run(r, c, RUN_QUEUED);
        }
    } else if (verdict == HS_CLIENT_WAIT) {
        cl->waiting = true;
        if (request != NULL)
            client_queue_request(r, c, request);
    } else if (verdict == HS_CLIENT_BEHIND) {
        cl->waiting = true;
        client_let_pushes_overtake(r, c);
    } else if (verdict == HS_CLIENT_CLOSE) {
        client_end(r, c, END_QUIT);
    }
    if (client_is_slow(r, cl, &r->net->tune.reply, &cl->reply_soft_ms, 0))
        client_end(r, c, END_SLOW);
    client_let_pushes_go(r, c);
    throttle_account(r, c, n);
    client_want_send(r, c, QUEUE_REPLIES);
}

static void client_keep(struct hs_reactor *r, struct conn *c, const uint8_t *p, size_t n)
{
    struct client *cl = c->client;
    void *none = NULL;

    cl->kept_n += (uint32_t)n;
    if (r->net->ops.feed(cl->session, p, n, 0, &cl->out, &none) != HS_CLIENT_CLOSE) {
        throttle_account(r, c, n);
        return;
    }
    client_end(r, c, END_KILLED);
}

/* Lets a waiting session notice that its client has gone. */
static void watch_input(struct hs_reactor *r, struct conn *c)
{
    const struct client *cl = c->client;
    enum hs_client_presence presence = c->life == LIFE_BROKEN ? HS_CLIENT_GONE
                                       : c->eof               ? HS_CLIENT_HALF_CLOSED
                                                              : HS_CLIENT_PRESENT;
    bool is_watched =
        r->net->ops.watch_input != NULL && r->net->ops.watch_input(cl->session, presence);

    if (is_watched ? cl->session_bytes >= WATCHED_MAX || !throttle_admits(r, c)
                   : cl->kept_n >= KEPT_MAX)
        recv_stop(r, c); /* older kernels do not limit a multishot receive */
    else if (is_watched && c->recv == RECV_IDLE && c->run == RUN_NONE)
        conn_set_run(r, c, RUN_REARM);
}

/* A client that is about to close can still have a backlog. Unread input would turn the close into
 * a reset, which drops that backlog, so the receives continue. */
static void ignore_input(struct hs_reactor *r, struct conn *c)
{
    input_discard(r, c);
    if (conn_is_live(c) && !c->eof && c->recv == RECV_IDLE && c->run == RUN_NONE)
        conn_set_run(r, c, RUN_REARM);
}

/* For a client that has run all its input. */
static void await_input(struct hs_reactor *r, struct conn *c)
{
    if (c->eof || dismissal_is_due(r, c)) {
        client_end(r, c, c->eof ? END_EOF : END_DISMISSED);
        ignore_input(r, c);
    } else if (!throttle_admits(r, c)) {
        conn_set_run(r, c, RUN_THROTTLED);
        recv_stop(r, c);
    } else if (c->recv == RECV_IDLE) {
        conn_set_run(r, c, RUN_REARM);
    }
}

void client_process_input(struct hs_reactor *r, struct conn *c)
{
    size_t n;

    for (const uint8_t *p; conn_takes_input(c) && (p = recv_plain(r, c, &n)) != NULL;) {
        (c->client->waiting ? client_keep : client_feed)(r, c, p, n);
        recv_plain_used(r, c, n);
    }
    if (c->life == LIFE_CLOSING)
        return;
    if (!conn_takes_input(c))
        ignore_input(r, c);
    else if (c->client->waiting)
        watch_input(r, c);         /* client_reply() continues this client later */
    else if (c->run != RUN_QUEUED) /* clients_resume() continues a queued client */
        await_input(r, c);
}
