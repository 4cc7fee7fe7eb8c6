/* bulk.c - sends of pub/sub, in portions that keep a loop iteration short.
 *
 * One published message goes to every link and every subscriber, which can take many milliseconds
 * of socket calls. A heartbeat needs two iterations: one to reach the owner, and one for the reply.
 * Connections that have only pub/sub to send therefore wait in a queue, and each iteration serves
 * TURN_BYTES of it after all other sends.
 *
 * Subscribers alternate between two phases. Messages are first copied to their buffers, in slices,
 * for up to DELIVER_NS. Then every buffer is sent. Shorter phases would cost more socket calls.
 * With few subscribers, one slice fills a whole portion, and that ends the phase too.
 */
#include "clients/clients.h"
#include "dispatch.h"

enum {
    TURN_BYTES = 512 * 1024, /* budget per iteration (0.2 ms), for links and subscribers each */
    CALL_BYTES = 16 * 1024,  /* fixed cost of a socket call, expressed in bytes */
    DELIVER_NS = 10000000,
    SLICE_NS = 500000,
};

static uint64_t cost_of(const struct conn *c)
{
    uint64_t bytes = c->pubsub_bytes < PUBSUB_FLIGHT ? c->pubsub_bytes : PUBSUB_FLIGHT;

    if (c->kind == CONN_CLIENT)
        bytes = (uint64_t)c->client->out.len + c->client->fly.len;
    return c->sending || bytes == 0 ? 0 : CALL_BYTES + bytes;
}

static void send_some(struct hs_reactor *r, struct list *l)
{
    uint64_t bytes = 0;

    for (uint32_t n = l->n; n > 0 && l->n > 0 && bytes < TURN_BYTES; n--) {
        struct conn *c = list_first(r, l);
        list_remove(r, l, c);
        bytes += cost_of(c);
        c->bulk = c->bulk || !c->sending;
        send_flush(r, c);
    }
}

void bulk_deliver(struct hs_reactor *r)
{
    if (r->deliveries_n == 0 || r->delivered_ns >= DELIVER_NS)
        return;
    r->delivered_ns = deliver_some(r, SLICE_NS) ? DELIVER_NS : r->delivered_ns + SLICE_NS;
    /* Start sending early, or unsent copies could get fast subscribers evicted for memory use. */
    if (NET_TUNE(r, clients_memory_max) > 0 &&
        r->memory.used > NET_TUNE(r, clients_memory_max) / 4 / r->net->conf.reactors)
        r->delivered_ns = DELIVER_NS;
}

void bulk_send(struct hs_reactor *r)
{
    send_some(r, &r->bulk[0]);
    if (r->deliveries_n == 0 || r->delivered_ns >= DELIVER_NS)
        send_some(r, &r->bulk[1]);
    if (r->bulk[1].n == 0)
        r->delivered_ns = 0;
}
