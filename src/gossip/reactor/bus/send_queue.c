/* send_queue.c - a link's send queues.
 *
 * Only one send per connection is in flight, which keeps the bytes in order. Each entry contains
 * whole frames, so control entries can overtake pub/sub entries that are not yet in flight. Each
 * entry's chunk reference is returned exactly once, even if the link closes.
 */
#include "bus/bus.h"

static void append(struct hs_reactor *r, struct send_queue *q, hs_ix ix)
{
    r->nodes[ix].next = HS_NIL;
    *(q->head == HS_NIL ? &q->head : &r->nodes[q->tail].next) = ix;
    q->tail = ix;
}

static hs_ix take(struct hs_reactor *r, struct send_queue *q)
{
    hs_ix ix = q->head;

    if (ix != HS_NIL)
        q->head = r->nodes[ix].next;
    return ix;
}

/* The generation and the byte count share one atomic word, so readers can detect a reused entry. */
enum { SHOWN_BITS = 40 };

static void add_queued(struct hs_reactor *r, struct conn *c, int64_t bytes)
{
    uint64_t all = atomic_load_explicit(&r->counts[COUNT_unsent_now], memory_order_relaxed);

    c->queued_bytes += (uint64_t)bytes;
    count_set(r->counts, COUNT_unsent_now, all + (uint64_t)bytes);
    atomic_store_explicit(&r->queued[c->ix], (uint64_t)c->gen << SHOWN_BITS | c->queued_bytes,
                          memory_order_relaxed);
}

uint64_t hs_net_unsent(const struct hs_net *n, struct hs_conn_id id)
{
    uint32_t max = n->conf.conns_max;
    if (id.ix / max >= n->conf.reactors)
        return 0;
    uint64_t shown =
        atomic_load_explicit(&n->reactors[id.ix / max].queued[id.ix % max], memory_order_relaxed);
    return shown >> SHOWN_BITS == id.gen ? shown & (((uint64_t)1 << SHOWN_BITS) - 1) : 0;
}

/* Removes sent or discarded bytes from the front of an entry. */
static void take_off(struct hs_reactor *r, struct conn *c, struct send_node *n, uint32_t bytes)
{
    n->off += bytes;
    n->len -= bytes;
    add_queued(r, c, -(int64_t)bytes);
    if (!n->control)
        backpressure_remove(r, c, bytes);
}

static void finish(struct hs_reactor *r, struct conn *c, hs_ix ix)
{
    struct send_node *n = &r->nodes[ix];

    to_owner_chunk(r, n->chunk, n->outline, n->control);
    *(n->control ? &c->queued_n : &c->pubsub_n) -= 1;
    take_off(r, c, n, n->len);
    n->next = r->nodes_free;
    r->nodes_free = ix;
    r->nodes_free_n++;
}

static void drop(struct hs_reactor *r, struct conn *c, struct send_queue *q)
{
    for (hs_ix ix; (ix = take(r, q)) != HS_NIL;)
        finish(r, c, ix);
}

void send_drop_pubsub(struct hs_reactor *r, struct conn *c)
{
    for (hs_ix ix; (ix = take(r, &c->normal)) != HS_NIL; finish(r, c, ix))
        count_add(r->counts, COUNT_pubsub_dropped, r->nodes[ix].messages);
}

void send_drop_all(struct hs_reactor *r, struct conn *c)
{
    drop(r, c, &c->control);
    drop(r, c, &c->normal);
    if (!c->sending) /* the kernel still reads the entries of a pending send */
        drop(r, c, &c->flight);
}

/* Prefers a previously used node, whose memory is already resident. */
static hs_ix take_node(struct hs_reactor *r)
{
    hs_ix ix = r->nodes_free;

    HS_ASSERT(r->nodes_free_n > 0);
    r->nodes_free_n--;
    if (ix == HS_NIL)
        return r->nodes_touched++;
    r->nodes_free = r->nodes[ix].next;
    return ix;
}

const struct hs_outline *send_outline(const struct hs_out_send *out)
{
    return out->is_outlined ? (const void *)(out->chunk->bytes + out->off) : NULL;
}

void send_append(struct hs_reactor *r, struct conn *c, const struct hs_out_send *out)
{
    hs_ix ix = take_node(r);
    r->nodes[ix] = (struct send_node){.chunk = out->chunk,
                                      .outline = send_outline(out),
                                      .off = out->is_outlined ? 0 : out->off,
                                      .len = out->len,
                                      .messages = out->messages,
                                      .control = out->control};
    append(r, out->control ? &c->control : &c->normal, ix);
    *(out->control ? &c->queued_n : &c->pubsub_n) += 1;
    if (!out->control)
        backpressure_add(r, c, out);
    add_queued(r, c, out->len);
}

/* The order is: the remainder of a short send, control entries, pub/sub entries. */
uint64_t send_fill_flight(struct hs_reactor *r, struct conn *c)
{
    uint32_t n = 0;
    uint64_t bytes = 0;
    hs_ix ix;

    for (ix = c->flight.head; ix != HS_NIL; ix = r->nodes[ix].next) {
        n++;
        bytes += r->nodes[ix].len;
    }
    while (n < IOV_MAX_N && bytes < FLIGHT_MAX) {
        bool control = c->control.head != HS_NIL;
        bool wait = !control && bytes >= PUBSUB_FLIGHT;
        ix = wait ? HS_NIL : take(r, control ? &c->control : &c->normal);
        if (ix == HS_NIL)
            break;
        append(r, &c->flight, ix);
        n++;
        bytes += r->nodes[ix].len;
    }
    return bytes;
}

uint32_t send_pieces(const struct hs_reactor *r, const struct conn *c, struct iovec *iov)
{
    uint32_t n = 0;

    for (hs_ix ix = c->flight.head; ix != HS_NIL; ix = r->nodes[ix].next) {
        const struct send_node *node = &r->nodes[ix];
        if (n + (node->outline == NULL ? 1 : node->outline->pieces_n) > IOV_MAX_N)
            break;
        if (node->outline == NULL)
            iov[n++] = (struct iovec){node->chunk->bytes + node->off, node->len};
        else
            n += hs_prefilter_gather(node->outline, node->off, iov + n);
    }
    return n;
}

struct iovec send_gather(struct hs_reactor *r, struct conn *c, uint8_t *to, size_t max)
{
    struct iovec iov[IOV_MAX_N];

    send_fill_flight(r, c);
    uint32_t n = send_pieces(r, c, iov);

    if (n == 1 || (n > 1 && iov[0].iov_len >= max))
        return (struct iovec){iov[0].iov_base, iov[0].iov_len < max ? iov[0].iov_len : max};
    return (struct iovec){to, hs_prefilter_assemble(iov, n, to, max)};
}

void send_advance(struct hs_reactor *r, struct conn *c, uint32_t sent)
{
    while (sent > 0) {
        HS_ASSERT(c->flight.head != HS_NIL);
        struct send_node *node = &r->nodes[c->flight.head];
        if (sent < node->len) {
            take_off(r, c, node, sent);
            return;
        }
        sent -= node->len;
        finish(r, c, take(r, &c->flight));
    }
}
