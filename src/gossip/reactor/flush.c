/* flush.c - the sends of one loop iteration, in the order of their urgency.
 *
 * One published message goes to every link and every subscriber, which can take seconds of socket
 * calls. A heartbeat needs two iterations: one to reach the owner, and one for the reply. Only the
 * links with control messages are therefore served without a limit. All other connections wait in
 * queues, and each queue gets a slice of every iteration.
 */
#include "bus/bus.h"
#include "clients/clients.h"
#include "dispatch.h"
#include "tls/secure.h"

enum {
    BULK_BYTES = 512 * 1024, /* the slice of the links' pub/sub, about 0.2 ms */
    CALL_BYTES = 16 * 1024,  /* fixed cost of a socket call, expressed in bytes */
    QUEUE_NS = 1000000,      /* the slice of each queue of clients */
    PUSHES_NS = 400000, /* shorter, because a publisher without a pipeline waits for each slice */
};

static void flush(struct hs_reactor *r, struct conn *c)
{
    if (c->life == LIFE_DOOMED)
        client_end(r, c, END_DROPPED);
    else if (c->sending || c->kind == CONN_DIALING)
        return;
    else if (conn_has_session(c))
        client_flush(r, c);
    else if (c->secure != NULL)
        secure_flush(r, c);
    else
        bus_flush(r, c);
}

static void flush_first(struct hs_reactor *r, struct list *l)
{
    struct conn *c = list_first(r, l);

    list_remove(r, l, c);
    flush(r, c);
}

static void flush_control(struct hs_reactor *r)
{
    for (uint32_t n = r->flush.n; n > 0 && r->flush.n > 0; n--)
        flush_first(r, &r->flush);
}

static uint64_t cost_of(const struct conn *c)
{
    uint64_t bytes = c->pubsub_bytes < PUBSUB_FLIGHT ? c->pubsub_bytes : PUBSUB_FLIGHT;

    return c->sending || bytes == 0 ? 0 : CALL_BYTES + bytes;
}

static void flush_bulk(struct hs_reactor *r)
{
    uint64_t bytes = 0;

    for (uint32_t n = r->bulk.n; n > 0 && r->bulk.n > 0 && bytes < BULK_BYTES; n--) {
        bytes += cost_of(list_first(r, &r->bulk));
        flush_first(r, &r->bulk);
    }
}

static void flush_clients(struct hs_reactor *r, struct list *queue, int64_t ns)
{
    if (queue->n == 0)
        return;
    r->io->submit(r); /* the links' sends must not wait for the clients */
    int64_t until_ns = hs_clock_ns() + ns;

    do
        flush_first(r, queue);
    while (queue->n > 0 && hs_clock_ns() < until_ns);
}

void flush_all(struct hs_reactor *r)
{
    flush_control(r);
    flush_bulk(r);
    flush_control(r); /* handle sends that completed synchronously, which saves an iteration */
    coalescing_review(r);
    for (int q = 0; q < conn_queues_served(r); q++)
        flush_clients(r, &r->client_queues[q], q == QUEUE_PUSHES ? PUSHES_NS : QUEUE_NS);
}
