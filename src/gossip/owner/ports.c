/* ports.c - the owner's non-blocking output to one reactor.
 *
 * Entries that do not fit into the `out` ring wait in a FIFO queue. Meanwhile, the owner takes no
 * input from that reactor. The reactor always consumes `out`, so the two cannot deadlock.
 *
 * The limits are OWNER_QUEUE_MAX queued entries and lent_max outstanding chunk references.
 * Publishing pauses at 5/8 of lent_max; link queues hold up to 3/8 of it (send.c). The rest is
 * for one step and for control messages. At a limit:
 * - A control SEND closes its link (dispatch.c). A pub/sub SEND is dropped.
 * - A DIAL fails at once, and an ADOPT closes the new connection.
 * - CLOSE and STOP use reserved room. One CLOSE per table entry suffices, because the owner
 *   learns of no new connection while the queue is in use. STOP is sent once.
 * - Replies wait in an intrusive list, and need no room.
 */
#include "owner_int.h"

void owner_port_init(struct owner_port *p, struct hs_port ends, uint32_t conns_max)
{
    uint32_t reserve = conns_max + 1;
    *p = (struct owner_port){
        .ends = ends,
        .queue = hs_reserve((OWNER_QUEUE_MAX + (size_t)reserve) * sizeof(struct hs_out)),
        .queue_max = OWNER_QUEUE_MAX + reserve,
        .reserve = reserve,
    };
    p->replies_end = &p->replies;
}

void owner_port_fini(struct owner_port *p)
{
    hs_free(p->queue);
}

/* Whether the entry holds a chunk reference, which returns through the `chunks` ring. */
static bool is_lent(const struct hs_out *out)
{
    return out->kind == HS_OUT_SEND || out->kind == HS_OUT_DIAL || out->kind == HS_OUT_COPY;
}

static bool push(struct owner_port *p, const struct hs_out *out)
{
    if (is_lent(out) && p->lent_n >= p->ends.lent_max)
        return false;
    if (p->queue_n == 0 && hs_out_ring_push(p->ends.out, out))
        return true;
    bool reserved = out->kind == HS_OUT_CLOSE || out->kind == HS_OUT_STOP;
    if (p->queue_n >= p->queue_max - (reserved ? 0 : p->reserve))
        return false;
    p->queue[(p->queue_at + p->queue_n) % p->queue_max] = *out;
    p->queue_n++;
    return true;
}

bool owner_port_push(struct owner_port *p, const struct hs_out *out)
{
    /* HS_OUT_COPY is not urgent: it wakes the reactor only if the reactor waits for frames. */
    p->gave_back = p->gave_back || out->kind == HS_OUT_COPY;
    p->dirty = p->dirty || out->kind != HS_OUT_COPY;
    bool pushed = push(p, out);
    if (pushed && hs_out_is_pubsub(out))
        p->pubsub_in += out->send.len;
    p->lent_n += pushed && is_lent(out);
    return pushed;
}

void owner_port_took_back(struct owner_port *p)
{
    HS_ASSERT(p->lent_n > 0);
    p->lent_n--;
}

/* Bytes of pub/sub that the reactor has not queued on a link yet. */
static uint64_t backlog(const struct owner_port *p)
{
    return p->pubsub_in - atomic_load_explicit(&p->ends.flow->taken, memory_order_relaxed);
}

bool owner_port_takes_pubsub(const struct owner_port *p)
{
    return p->queue_n == 0 && hs_out_ring_size(p->ends.out) < OWNER_PUBSUB_N &&
           backlog(p) < OWNER_PUBSUB_BYTES && p->lent_n < p->ends.lent_max / 8 * 5;
}

void owner_demand_chunks(struct hs_owner *o)
{
    for (uint32_t r = 0; r < o->ports_n && o->chunks.is_short; r++) {
        atomic_store_explicit(&o->ports[r].ends.flow->lacks_chunks, true, memory_order_relaxed);
        o->ports[r].dirty = true;
    }
    o->chunks.is_short = false;
}

static bool push_reply(struct owner_port *p, struct hs_request *req)
{
    struct hs_out out = {.reply = {.kind = HS_OUT_REPLY, .conn = req->conn, .request = req}};
    return hs_out_ring_push(p->ends.out, &out);
}

void owner_port_reply(struct owner_port *p, struct hs_request *req)
{
    p->dirty = true;
    req->next = NULL;
    if (p->replies == NULL && push_reply(p, req))
        return;
    *p->replies_end = req;
    p->replies_end = &req->next;
}

void owner_port_flush(struct owner_port *p)
{
    while (p->queue_n > 0 && hs_out_ring_push(p->ends.out, &p->queue[p->queue_at])) {
        p->queue_at = (p->queue_at + 1) % p->queue_max;
        p->queue_n--;
        p->dirty = true;
    }
    while (p->replies != NULL) {
        /* Read `next` first, because the session owns the request after the push. */
        struct hs_request *req = p->replies, *next = req->next;
        if (!push_reply(p, req))
            return;
        p->replies = next;
        p->dirty = true;
    }
    p->replies_end = &p->replies;
}

bool owner_port_is_blocked(const struct owner_port *p)
{
    return p->queue_n > 0 || p->replies != NULL;
}

/* A stale value is harmless, because a reactor that waits for frames also polls. */
static bool waits_for_frames(const struct owner_port *p)
{
    return atomic_load_explicit(p->ends.waits, memory_order_relaxed);
}

void owner_post_wakes(struct hs_owner *o)
{
    for (uint32_t r = 0; r < o->ports_n; r++) {
        struct owner_port *p = &o->ports[r];
        owner_port_flush(p);
        if (p->dirty || (p->gave_back && waits_for_frames(p)))
            hs_wake_post(p->ends.wake);
        p->dirty = p->gave_back = false;
    }
}
