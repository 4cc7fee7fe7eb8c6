/* bus_output.c - batches the owner's output into sendmsg() calls, and enforces the send limits.
 *
 * A link is closed if it has too many control entries or bytes queued, if the reactor runs out of
 * queue nodes, or if a send stalls. As in Redis, the byte limit is checked ten times a second, so a
 * burst that the socket accepts at once does not count.
 *
 * Pub/sub beyond its own limit is dropped, and the link stays open. Pub/sub never takes the last
 * quarter of the queue nodes. Publishers are throttled long before that (backpressure.c).
 */
#include "bus/bus.h"

#include <errno.h>

bool bus_is_over_limit(const struct hs_reactor *r, const struct conn *c)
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

void send_queue_entry(struct hs_reactor *r, const struct hs_out_send *out)
{
    struct conn *c = conn_find(r, out->conn);

    if (c == NULL || c->life == LIFE_CLOSING || c->kind != CONN_BUS) {
        count_add(r->counts, COUNT_sends_stale, 1);
        to_owner_chunk(r, out->chunk, send_outline(out), out->control);
        return;
    }
    if (!out->control && is_dropped(r, c, out->len)) {
        count_add(r->counts, COUNT_pubsub_dropped, out->messages);
        to_owner_chunk(r, out->chunk, send_outline(out), out->control);
        return;
    }
    if (is_full(r, c)) {
        count_add(r->counts, COUNT_links_over_limit, 1);
        to_owner_chunk(r, out->chunk, send_outline(out), out->control);
        conn_close(r, c, ENOBUFS);
        return;
    }
    if (out->crosses_zones)
        zone_links_add(r, c, out);
    send_append(r, c, out);
    (out->control ? conn_want_flush : conn_want_bulk)(r, c);
}

void bus_flush(struct hs_reactor *r, struct conn *c)
{
    send_fill_flight(r, c);
    if (c->flight.head == HS_NIL) {
        if (conn_drains(c))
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

/* Only connections with a send in flight can have a lasting backlog. */
void send_look(struct hs_reactor *r)
{
    struct conn *next;

    if (r->now_ms < r->look_ms)
        return;
    r->look_ms = r->now_ms + SEND_LOOK_MS;
    for (struct conn *c = list_first(r, &r->sends); c != NULL; c = next) {
        next = list_next(r, &r->sends, c);
        backpressure_check(r, c);
        if (!bus_is_over_limit(r, c)) {
            c->over = false;
        } else if (!c->over) {
            c->over = true;
        } else {
            count_add(r->counts, COUNT_links_over_limit, 1);
            conn_close(r, c, ENOBUFS);
        }
    }
}

/* A queued entry pins its whole chunk, so a link can exhaust the pool far below its own limit. */
void bus_shed(struct hs_reactor *r)
{
    bool lacks_chunks = atomic_load_explicit(&r->flow.lacks_chunks, memory_order_relaxed);

    if (!lacks_chunks && r->nodes_free_n > r->nodes_n / 2)
        return;
    atomic_store_explicit(&r->flow.lacks_chunks, false, memory_order_relaxed);
    for (struct conn *c = list_first(r, &r->sends); c != NULL; c = list_next(r, &r->sends, c))
        if (backpressure_is_slow(r, c))
            send_drop_pubsub(r, c);
}
