/* deliveries.c - reads the delivery log (hearsay/delivery.h) in slices of time.
 *
 * A delivery only queues references. Subscribers are sent their queues in turn, so the busier the
 * reactor is, the more messages each socket call carries. Deliveries pause while the sends are
 * behind, or while the memory for output is short. The log then fills, and publishers wait.
 */
#include "clients/clients.h"

#include <string.h>

enum {
    SLICE_NS = 500000,
    STEPS_N = 512,            /* subscribers between two readings of the clock */
    SERIES_MAX = 256,         /* messages; a pattern's name is sent with each of them */
    SERIES_BYTES = 32 * 1024, /* a series ends with the message that reaches this size */
};

void deliveries_add(struct hs_reactor *r, const struct hs_out_deliver *out)
{
    struct deliveries *d = &r->deliveries;

    d->log = out->log;
    if (d->n == 0)
        d->next = out->first;
    HS_ASSERT(out->first == d->next + d->n);
    d->n += out->n;
    if (out->wakes_owner)
        d->awaited_n = d->n;
    if (out->reply != NULL) {
        HS_ASSERT(d->reply == NULL);
        d->reply = out->reply;
    }
}

static bool continues(const struct hs_delivery *first, const struct hs_delivery *next)
{
    return !next->starts_batch && next->channel_hash == first->channel_hash &&
           next->is_sharded == first->is_sharded && !first->is_question && !next->is_question &&
           !first->is_gap && !next->is_gap &&
           next->message.channel_len == first->message.channel_len &&
           memcmp(next->message.channel, first->message.channel, first->message.channel_len) == 0;
}

/* Returns the number of messages in the next series, and their size in *bytes. */
static uint32_t next_series(const struct deliveries *d, uint32_t *bytes)
{
    const struct hs_delivery *first = &d->log[d->next % HS_DELIVERIES_MAX];
    uint32_t n = 1;

    *bytes = hs_wire_body_len(&first->message);
    while (n < d->n && n < SERIES_MAX && *bytes < SERIES_BYTES &&
           continues(first, &d->log[(d->next + n) % HS_DELIVERIES_MAX]))
        *bytes += hs_wire_body_len(&first[n++].message);
    return n;
}

struct hs_log_positions hs_net_log_positions(const struct hs_net *n, uint32_t reactor)
{
    const struct hs_reactor *r = &n->reactors[reactor];
    uint32_t reached = atomic_load(&r->flow.skipped_n) + r->deliveries.delivered_n;

    return (struct hs_log_positions){.end = atomic_load(&n->log_end), .reached = reached};
}

static void settle(struct hs_reactor *r)
{
    const struct hs_client_ops *ops = &r->net->ops;

    if (ops->settle != NULL && !r->deliveries.is_amid)
        r->deliveries.settlement = ops->settle(ops->ctx, r->ix);
}

static bool has_series(const struct hs_reactor *r)
{
    return r->deliveries.n > 0 && r->deliveries.settlement != HS_SETTLE_AGAIN &&
           r->client_queues[QUEUE_PORTIONS].n == 0;
}

static bool may_deliver(const struct hs_reactor *r)
{
    return has_series(r) && !client_memory_lacks_output(r);
}

bool deliveries_may_run(const struct hs_reactor *r)
{
    return r->deliveries.settlement == HS_SETTLE_AGAIN || may_deliver(r);
}

bool deliveries_are_pending(const struct hs_reactor *r)
{
    return r->deliveries.n > 0 || r->deliveries.settlement != HS_SETTLED;
}

/* Encoding a kilobyte takes about as long as one step. */
static void take_steps(struct hs_reactor *r)
{
    struct deliveries *d = &r->deliveries;
    const struct hs_client_ops *ops = &r->net->ops;

    for (int32_t steps_n = STEPS_N; steps_n > 0 && has_series(r);) {
        uint32_t bytes, n = next_series(d, &bytes);
        d->is_amid =
            !ops->deliver(ops->ctx, r->ix, &d->log[d->next % HS_DELIVERIES_MAX], n, &steps_n);
        if (d->is_amid)
            return;
        steps_n -= (int32_t)(n + bytes / 1024);
        d->next += n;
        d->delivered_n += n;
        d->n -= n;
        settle(r);
    }
}

/* Returns the delegated reply once its messages are delivered. Otherwise `request` is NULL. */
static struct hs_out_reply take_reply(struct deliveries *d)
{
    const struct hs_delegated_reply *reply = d->reply;

    if (reply == NULL || !hs_position_has_reached(d->next, reply->first + reply->n))
        return (struct hs_out_reply){0};
    for (uint32_t i = 0; i < reply->n; i++)
        reply->receivers[i].n += atomic_load_explicit(
            &d->log[(reply->first + i) % HS_DELIVERIES_MAX].receivers_n, memory_order_relaxed);
    d->reply = NULL;
    return (struct hs_out_reply){
        .kind = HS_OUT_REPLY, .conn = reply->conn, .request = reply->request};
}

struct hs_out_reply deliveries_run(struct hs_reactor *r)
{
    struct deliveries *d = &r->deliveries;
    uint32_t first = d->next;

    settle(r);
    if (!may_deliver(r))
        return (struct hs_out_reply){0};
    int64_t until_ns = hs_clock_ns() + SLICE_NS;
    bool was_idle = r->client_queues[QUEUE_PUSHES].n == 0;

    do {
        take_steps(r);
        client_memory_report(r);
    } while (may_deliver(r) && hs_clock_ns() < until_ns);
    uint32_t n = d->next - first;
    struct hs_out_reply reply = take_reply(d);

    if (was_idle)
        coalescing_begin(r, n + d->n);
    /* Pairs with undelivered_n() in delivery_log.c. The owner may then free these messages. */
    atomic_store_explicit(&r->flow.delivered_n, d->delivered_n, memory_order_release);
    r->wake_owner = r->wake_owner || (n > 0 && d->awaited_n > 0);
    d->awaited_n -= n < d->awaited_n ? n : d->awaited_n;
    return reply;
}
