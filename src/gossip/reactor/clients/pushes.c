/* pushes.c - pushes pub/sub and other unsolicited messages to clients.
 *
 * A slow client delays no other client, and is closed at its output limit.
 *
 * One message may have thousands of subscribers, so messages are queued and delivered in time
 * slices (bulk.c). The queue cannot overflow: it has a slot for every possible chunk reference.
 */
#include "clients/clients.h"

/* A portion ends with the entry that reaches this size. Further entries would push a subscriber's
 * buffer out of the CPU's cache, and a split entry would cost a second send. */
enum { PORTION_BYTES = 100 * 1024 };

void deliver_later(struct hs_reactor *r, const struct hs_out *out)
{
    HS_ASSERT(r->deliveries_n < r->chunk_slots);
    r->deliveries[(r->deliveries_at + r->deliveries_n++) % r->chunk_slots] = *out;
}

/* Delivers the first message of the oldest entry, and returns the message's length. */
static uint32_t deliver_next(struct hs_reactor *r)
{
    struct hs_out *out = &r->deliveries[r->deliveries_at];
    struct hs_publish msg;
    uint32_t len = hs_wire_read_body(out->chunk->bytes + out->off, &msg), n = 0;

    if (r->net->ops.deliver != NULL)
        n = r->net->ops.deliver(r->net->ops.ctx, r->ix, &msg, out->dial != 0);
    out->off += len;
    out->len -= len;
    if (out->len == 0) {
        to_owner_delivered(r, out, n);
        r->deliveries_at = (r->deliveries_at + 1) % r->chunk_slots;
        r->deliveries_n--;
    }
    return len;
}

bool deliver_some(struct hs_reactor *r, int64_t ns)
{
    uint64_t taken = 0;
    bool is_full = false;

    if (r->deliveries_n == 0)
        return false;
    int64_t until_ns = hs_clock_ns() + ns;

    while (r->deliveries_n > 0 && !is_full && hs_clock_ns() < until_ns) {
        uint32_t entries_n = r->deliveries_n;
        taken += deliver_next(r);
        is_full = taken >= PORTION_BYTES && r->deliveries_n < entries_n;
    }
    if (r->deliveries_n == 0)
        r->deliveries_at = 0; /* reuse pages that are already resident */
    atomic_fetch_add_explicit(&r->flow.taken, taken, memory_order_relaxed);
    return is_full;
}

void hs_net_set_subscribers(struct hs_net *n, uint32_t reactor, bool any)
{
    atomic_store_explicit(&n->reactors[reactor].has_subscribers, any, memory_order_relaxed);
}

bool client_is_slow(const struct hs_reactor *r, const struct client *cl,
                    const struct net_limit *limit, int64_t *since_ms, size_t more)
{
    uint64_t hard = atomic_load_explicit(&limit->hard, memory_order_relaxed);
    uint64_t soft = atomic_load_explicit(&limit->soft, memory_order_relaxed);
    uint64_t unread = (uint64_t)cl->out.len + cl->held.len + cl->fly.len + more;

    if (hard > 0 && unread > hard)
        return true;
    if (soft == 0 || unread <= soft) {
        *since_ms = 0;
        return false;
    }
    if (*since_ms == 0)
        *since_ms = r->now_ms;
    int64_t most_ms = (int64_t)atomic_load_explicit(&limit->soft_s, memory_order_relaxed) * 1000;
    return r->now_ms - *since_ms >= most_ms;
}

void client_look(struct hs_reactor *r, struct conn *c)
{
    struct client *cl = c->client;
    const struct net_tune *t = &r->net->tune;

    if (cl == NULL || c->life == LIFE_DOOMED ||
        !((cl->reply_soft_ms != 0 && client_is_slow(r, cl, &t->reply, &cl->reply_soft_ms, 0)) ||
          (cl->push_soft_ms != 0 && client_is_slow(r, cl, &t->push, &cl->push_soft_ms, 0))))
        return;
    count_add(r->counts, COUNT_clients_slow, 1);
    conn_doom(c);
    conn_want_flush(r, c);
}

static struct conn *find_client(struct hs_net *n, struct hs_conn_id id)
{
    struct hs_reactor *r = &n->reactors[hs_net_reactor_of(n, id)];
    struct conn *c = conn_find(r, id);

    return c == NULL || c->life == LIFE_CLOSING || c->kind != CONN_CLIENT ? NULL : c;
}

/* If `shared` is not NULL, it holds the same bytes as p. */
static bool push(struct hs_net *n, struct hs_conn_id id, const void *p, size_t len,
                 struct hs_shared *shared)
{
    struct hs_reactor *r = &n->reactors[hs_net_reactor_of(n, id)];
    struct conn *c = find_client(n, id);

    if (c == NULL || c->life == LIFE_DOOMED || c->ending)
        return false;
    if (client_is_slow(r, c->client, &n->tune.push, &c->client->push_soft_ms, len)) {
        /* Close without flushing, because the client is not reading. */
        count_add(r->counts, COUNT_clients_slow, 1);
        conn_doom(c);
    } else {
        bool hold = c->client->waiting || c->client->amid;
        if (shared != NULL && !hold)
            hs_outbuf_share(&c->client->out, shared);
        else
            hs_outbuf_put(hold ? &c->client->held : &c->client->out, p, len);
        client_memory_enforce(r);
    }
    (c->life == LIFE_DOOMED ? conn_want_flush : conn_want_bulk)(r, c);
    return true;
}

bool hs_client_push(struct hs_net *n, struct hs_conn_id id, const void *p, size_t len)
{
    return push(n, id, p, len, NULL);
}

bool hs_client_push_shared(struct hs_net *n, struct hs_conn_id id, struct hs_shared *s)
{
    return push(n, id, s->bytes, s->len, s);
}

/* The close is deferred, because the caller may be inside this client's feed(). */
bool hs_client_kill(struct hs_net *n, struct hs_conn_id id)
{
    struct conn *c = find_client(n, id);

    if (c == NULL)
        return false;
    conn_doom(c);
    conn_want_flush(&n->reactors[hs_net_reactor_of(n, id)], c);
    return true;
}

/* Whether c's unsent output references s. c->client is NULL during a TLS handshake. */
static bool is_sent(const struct conn *c, const struct hs_shared *s)
{
    const struct client *cl = c->kind == CONN_CLIENT ? c->client : NULL;

    return cl != NULL && (outbuf_holds(&cl->fly, s) || outbuf_holds(&cl->out, s));
}

static uint32_t cut_listed(struct hs_reactor *r, const struct list *l, const struct hs_shared *s)
{
    uint32_t n = 0;

    for (hs_ix ix = l->head; ix != HS_NIL; ix = r->conns[ix].link[l->kind].next) {
        struct conn *c = &r->conns[ix];
        if (c->life == LIFE_DOOMED || !is_sent(c, s))
            continue;
        count_add(r->counts, COUNT_clients_slow, 1);
        conn_doom(c);
        conn_want_flush(r, c);
        n++;
    }
    return n;
}

uint32_t hs_client_cut(struct hs_net *n, uint32_t reactor, const struct hs_shared *s)
{
    struct hs_reactor *r = &n->reactors[reactor];

    HS_ASSERT(reactor < n->conf.reactors);
    /* Every client with unsent output is on one of these lists. */
    return cut_listed(r, &r->flush, s) + cut_listed(r, &r->bulk[1], s) +
           cut_listed(r, &r->sends, s);
}

void hs_net_wake(struct hs_net *n, uint32_t reactor)
{
    HS_ASSERT(reactor < n->conf.reactors);
    hs_wake_force(&n->reactors[reactor].wake);
}
