/* send.c - batches the owner's output into sendmsg() calls, and enforces the send limits.
 *
 * A link is closed if it has too many control entries or bytes queued, if the reactor runs out of
 * queue nodes, or if a send stalls. As in Redis, the byte limit is checked ten times a second, so a
 * burst that the socket accepts at once does not count.
 *
 * Pub/sub beyond its own limit is dropped, and the link stays open. Pub/sub never takes the last
 * quarter of the queue nodes. Publishers are throttled long before that (pace.c).
 */
#include "net_int.h"

#include <errno.h>
#include <linux/tcp.h>

static bool is_over_limit(const struct hs_reactor *r, const struct conn *c)
{
    uint64_t limit = NET_TUNE(r, sendbuf_limit);

    return limit > 0 && c->queued_bytes > limit;
}

static bool is_full(const struct hs_reactor *r, const struct conn *c)
{
    return c->queued_n >= r->net->conf.send_pending_max || r->nodes_free_n == 0;
}

static bool is_dropped(const struct hs_reactor *r, const struct conn *c, uint32_t len)
{
    const struct hs_net_conf *conf = &r->net->conf;

    return c->pubsub_n >= conf->pubsub_pending_max ||
           c->pubsub_bytes + len > conf->pubsub_bytes_max || r->nodes_free_n <= r->nodes_n / 4;
}

void send_queue_entry(struct hs_reactor *r, const struct hs_out *out)
{
    struct conn *c = conn_find(r, out->conn);

    if (c == NULL || c->life == LIFE_CLOSING || c->kind != CONN_BUS) {
        count_add(r->counts, COUNT_sends_stale, 1);
        push_chunk(r, out->chunk, send_outline(out), out->control);
        return;
    }
    if (!out->control && is_dropped(r, c, out->len)) {
        count_add(r->counts, COUNT_pubsub_dropped, out->messages);
        push_chunk(r, out->chunk, send_outline(out), out->control);
        return;
    }
    if (is_full(r, c)) {
        count_add(r->counts, COUNT_links_over_limit, 1);
        push_chunk(r, out->chunk, send_outline(out), out->control);
        conn_close(r, c, ENOBUFS);
        return;
    }
    send_append(r, c, out);
    (out->control ? conn_want_flush : conn_want_bulk)(r, c);
}

static void flush_bus(struct hs_reactor *r, struct conn *c)
{
    send_fill_flight(r, c);
    if (c->flight.head == HS_NIL) {
        if (c->ending)
            conn_close(r, c, 0);
        return;
    }
    struct scratch *s = r->io->scratch(r);
    if (s == NULL) {
        conn_want_flush(r, c); /* retry in the next iteration */
        return;
    }
    send_begin(r, c, s, send_pieces(r, c, s->iov));
}

void send_flush(struct hs_reactor *r, struct conn *c)
{
    if (c->kind == CONN_CLIENT && c->life != LIFE_DOOMED)
        client_end_if_over(r, c);
    if (c->life == LIFE_DOOMED)
        conn_close(r, c, ECONNABORTED);
    else if (c->sending || c->kind == CONN_DIALING)
        return;
    else if (c->secure != NULL)
        secure_flush(r, c);
    else if (c->kind == CONN_CLIENT)
        client_flush(r, c);
    else
        flush_bus(r, c);
}

/* Whether nothing but pub/sub waits for the connection. */
static bool is_bulk(const struct conn *c)
{
    if (c->ending || c->life == LIFE_DOOMED)
        return false;
    return c->kind == CONN_CLIENT ? c->bulk : c->queued_n == 0 && c->pubsub_n > 0;
}

void send_done(struct hs_reactor *r, struct conn *c, int res)
{
    c->sending = false;
    if (list_has(c, LINK_SEND))
        list_remove(r, &r->sends, c);
    if (res > 0)
        count_add(r->counts, COUNT_bytes_out, (uint64_t)res);
    if (c->life == LIFE_CLOSING) {
        send_drop_all(r, c);
        conn_settle(r, c);
    } else if (res < 0) {
        conn_close(r, c, -res);
    } else {
        if (c->secure != NULL)
            secure_sent(r, c, (uint32_t)res);
        else if (c->kind == CONN_CLIENT)
            client_sent(r, c, res);
        else
            send_advance(r, c, (uint32_t)res);
        c->over = c->over && is_over_limit(r, c);
        pace_look(r, c);
        (is_bulk(c) ? conn_want_bulk : conn_want_flush)(r, c);
    }
}

/* Returns the bytes that TCP has acknowledged, or 0 for other sockets. A send completes only as a
 * whole, so this is the only sign that a slow send makes progress. */
static uint64_t acknowledged(const struct conn *c)
{
    struct tcp_info info = {0};
    socklen_t len = sizeof(info);

    return getsockopt(c->fd, IPPROTO_TCP, TCP_INFO, &info, &len) == 0 ? info.tcpi_bytes_acked : 0;
}

/* Clients have output limits instead of a stall timeout, except during a TLS handshake and the
 * final flush. */
static bool may_stall(const struct conn *c)
{
    return c->kind == CONN_CLIENT && !c->ending && c->setup != SETUP_HANDSHAKE;
}

/* Closes stalled connections. That takes one to two timeouts, because the first check may only
 * record the baseline of acknowledged bytes. */
void send_expire(struct hs_reactor *r)
{
    struct conn *c;

    while ((c = list_first(r, &r->sends)) != NULL &&
           r->now_ms - c->moved_ms >= NET_TUNE(r, stall_timeout_ms)) {
        uint64_t acked = acknowledged(c);
        if (acked == c->acked && !may_stall(c)) {
            count_add(r->counts, COUNT_links_stalled, 1);
            conn_close(r, c, ETIMEDOUT);
            continue;
        }
        list_remove(r, &r->sends, c);
        c->acked = acked;
        c->moved_ms = r->now_ms;
        list_append(r, &r->sends, c);
    }
}

/* Only connections with a send in flight can have a lasting backlog. */
void send_look(struct hs_reactor *r)
{
    struct conn *next;

    if (r->now_ms < r->look_ms)
        return;
    r->look_ms = r->now_ms + SEND_LOOK_MS;
    for (struct conn *c = list_first(r, &r->sends); c != NULL; c = next) {
        next = list_next(r, &r->sends, c);
        if (c->kind == CONN_CLIENT)
            client_look(r, c);
        pace_look(r, c);
        if (!is_over_limit(r, c)) {
            c->over = false;
        } else if (!c->over) {
            c->over = true;
        } else {
            count_add(r->counts, COUNT_links_over_limit, 1);
            conn_close(r, c, ENOBUFS);
        }
    }
}
