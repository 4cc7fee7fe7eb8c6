/* slow_clients.c - closes the clients that fall behind with their output.
 *
 * A client is closed at its own client-output-buffer-limit. Otherwise only its lag counts: the time
 * for which its unsent output has waited for the client, and not for this node (client_state.c).
 * While the memory for output is short, deliveries pause, so a prompt client catches up. The
 * clients with the longest lag are closed once that lag reaches LAG_MS.
 *
 * A pause delays every subscriber and publisher, so no message waits for longer than PAUSE_MS. The
 * node is then strict, and allows only STRICT_LAG_MS. Each eviction keeps the node strict, so a
 * stalled client gains no new pause by reconnecting.
 *
 * The node stays strict for STRICT_MS after the last such pause or eviction.
 */
#include "clients/clients.h"

enum {
    LAG_MS = 1000,       /* half the time after which other nodes stop waiting for this node */
    PAUSE_MS = 200,      /* as long as one lost packet delays a message */
    STRICT_LAG_MS = 150, /* below PAUSE_MS, so the client that causes a pause has this lag */
    STRICT_MS = 10000,   /* longer than the usual back-off of a client library */
};

bool client_is_slow(const struct hs_reactor *r, const struct client *cl,
                    const struct net_limit *limit, int64_t *since_ms, size_t more)
{
    uint64_t hard = atomic_load_explicit(&limit->hard, memory_order_relaxed);
    uint64_t soft = atomic_load_explicit(&limit->soft, memory_order_relaxed);
    uint64_t unread = (uint64_t)cl->out.len + cl->deferred.len + more;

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

/* The soft limits apply without new output too. */
static void check_soft_limits(struct hs_reactor *r, struct conn *c)
{
    struct client *cl = c->client;
    const struct net_tune *t = &r->net->tune;

    if ((cl->reply_soft_ms != 0 && client_is_slow(r, cl, &t->reply, &cl->reply_soft_ms, 0)) ||
        (cl->push_soft_ms != 0 && client_is_slow(r, cl, &t->push, &cl->push_soft_ms, 0)))
        client_end(r, c, END_SLOW);
}

/* Returns -1 if closing the client would free nothing. */
static int64_t lag_of(const struct hs_reactor *r, const struct client *cl)
{
    return cl->out.len + cl->deferred.len > cl->out.exempt_n
               ? cl->lag_ms + r->now_ms - cl->stalled_ms
               : -1;
}

/* Also wakes the reactor that has this lag. */
static int64_t worst_lag_of_node(const struct hs_reactor *r)
{
    int64_t worst_ms = 0;
    uint32_t worst = r->ix;

    for (uint32_t i = 0; i < r->net->conf.reactors; i++) {
        int64_t ms = atomic_load_explicit(&r->net->reactors[i].worst_lag_ms, memory_order_relaxed);
        worst = ms > worst_ms ? i : worst;
        worst_ms = hs_max(ms, worst_ms);
    }
    if (worst != r->ix)
        hs_wake_post(&r->net->reactors[worst].wake);
    return worst_ms;
}

/* A pause stops neither replies nor the messages of Redis peers. */
static bool can_wait(const struct hs_reactor *r)
{
    return !client_memory_is_overdrawn(r) &&
           !atomic_load_explicit(&r->flow.is_log_filling, memory_order_relaxed);
}

static void become_strict(struct hs_reactor *r)
{
    atomic_store_explicit(&r->net->strict_until_ms, r->now_ms + STRICT_MS, memory_order_relaxed);
}

/* A reactor that has output left to send waits for itself, and not for its clients. */
void slow_clients_time_pause(struct hs_reactor *r)
{
    const struct deliveries *d = &r->deliveries;
    struct pause *p = &r->pause;

    if (hs_position_has_reached(d->delivered_n, p->until_n))
        *p = (struct pause){.until_n = d->delivered_n + d->n};
    if (p->since_ms != 0)
        p->total_ms += r->now_ms - p->since_ms;
    bool waits = d->n > 0 && conn_queued_clients(r) == 0 && client_memory_lacks_output(r);

    p->since_ms = waits ? r->now_ms : 0;
    if (waits && p->total_ms >= PAUSE_MS)
        become_strict(r);
}

static int64_t allowed_lag_ms(const struct hs_reactor *r)
{
    if (!can_wait(r))
        return 0;
    return r->now_ms < atomic_load_explicit(&r->net->strict_until_ms, memory_order_relaxed)
               ? STRICT_LAG_MS
               : LAG_MS;
}

static void evict_laggards(struct hs_reactor *r)
{
    int64_t from_ms = worst_lag_of_node(r) * 3 / 4;

    for (struct conn *c = list_first(r, &r->stalled); c != NULL && client_memory_lacks_output(r);
         c = list_next(r, &r->stalled, c)) {
        if (lag_of(r, c->client) < hs_max(from_ms, allowed_lag_ms(r)))
            continue;
        become_strict(r);
        if (conn_is_live(c))
            client_evict(r, c, "it does not keep up with its output, and clients exceed");
        outbuf_release(&c->client->out);
        outbuf_release(&c->client->deferred);
    }
}

int64_t slow_clients_interval_ms(const struct hs_reactor *r)
{
    if (!client_memory_lacks_output(r))
        return SEND_LOOK_MS;
    return can_wait(r) ? LOOK_AGAIN_MS : 1;
}

void slow_clients_review(struct hs_reactor *r)
{
    int64_t worst_ms = 0;

    if (r->stalled.n == 0 || r->now_ms - r->reviewed_ms < slow_clients_interval_ms(r))
        return;
    r->reviewed_ms = r->now_ms;
    for (struct conn *next, *c = list_first(r, &r->stalled); c != NULL; c = next) {
        next = list_next(r, &r->stalled, c);
        if (conn_is_live(c))
            check_soft_limits(r, c);
        if (conn_is_live(c) && r->now_ms - c->client->stalled_ms >= SEND_LOOK_MS)
            client_let_pushes_overtake(r, c);
        if (list_has(c, LINK_STALLED))
            worst_ms = hs_max(worst_ms, lag_of(r, c->client));
    }
    atomic_store_explicit(&r->worst_lag_ms, worst_ms, memory_order_relaxed);
    if (client_memory_lacks_output(r))
        evict_laggards(r);
}

static uint32_t cut_listed(struct hs_reactor *r, const struct list *l, const struct hs_shared *s)
{
    uint32_t n = 0;

    for (struct conn *next, *c = list_first(r, l); c != NULL; c = next) {
        next = list_next(r, l, c);
        if (conn_is_live(c) && c->client != NULL && outbuf_references(&c->client->out, s)) {
            client_end(r, c, END_SLOW);
            n++;
        }
    }
    return n;
}

uint32_t hs_client_cut(struct hs_net *n, uint32_t reactor, const struct hs_shared *s)
{
    HS_ASSERT(reactor < n->conf.reactors);
    struct hs_reactor *r = &n->reactors[reactor];
    uint32_t cut_n = cut_listed(r, &r->stalled, s);

    for (int q = QUEUE_PORTIONS; q < QUEUES_N; q++)
        cut_n += cut_listed(r, &r->client_queues[q], s);
    return cut_n;
}
