/* pubsub.c - messages of pub/sub on their way to clients of ours and to peers.
 *
 * A client's PUBLISH goes through the core, which sends it to the other nodes,
 * and then as one copy to every reactor that has subscribers. The copy is a
 * borrowed piece of a chunk like any other entry; with its return a reactor
 * says how many clients it reached, and the last return answers the request.
 * So nothing is counted by two threads.
 *
 * Delivery is best effort, as everywhere on the bus, but in order: what one
 * link or one client sent arrives in the order it was sent.
 *
 * Bounds: what a client publishes waits in its request, and the client with it,
 * while half of the chunks are out or a reactor has not taken what it was given
 * (OWNER_PUBSUB_N, OWNER_PUBSUB_BYTES), or the core says that the cluster is behind. So
 * publishers are slowed to what links and reactors take, and the cluster's own messages never wait
 * in a reactor's ring for more than that. A message of a peer has nowhere to wait and is lost,
 * counted.
 */
#include "owner_int.h"

#include <string.h>

/* The body of a PUBLISH frame: two lengths, channel, message. */
enum { LENGTHS = 8 };

static void put_body(uint8_t *dst, const struct hs_publish *p)
{
    hs_put32(dst, p->channel_len);
    hs_put32(dst + 4, p->message_len);
    memcpy(dst + LENGTHS, p->channel, p->channel_len);
    memcpy(dst + LENGTHS + p->channel_len, p->message, p->message_len);
}

static bool anybody_listens(const struct hs_owner *o)
{
    for (uint32_t r = 0; r < o->ports_n; r++)
        if (hs_net_has_subscribers(o->net, r))
            return true;
    return false;
}

/* The bodies of n messages at the chunk's end go to all reactors with subscribers. `to` is for one
 * message of a client, and NULL for those of a peer. */
static void deliver(struct hs_owner *o, struct hs_chunk *chunk, uint32_t len, uint32_t n,
                    bool sharded, struct hs_receivers *to)
{
    struct hs_out out = {
        .kind = HS_OUT_DELIVER,
        .chunk = chunk,
        .off = chunk->used,
        .len = len,
        .tag = to,
        .dial = sharded,
        .messages = (uint16_t)n,
    };
    for (uint32_t r = 0; r < o->ports_n; r++) {
        if (!hs_net_has_subscribers(o->net, r))
            continue;
        if (!owner_port_push(&o->ports[r], &out)) {
            o->counters[HS_OWNER_PUBLISHES_LOST] += n;
            continue;
        }
        chunk->refs++;
        if (to != NULL) {
            to->of->waits++;
            o->deliveries_n++;
        }
    }
    owner_chunks_filled(chunk, len);
}

static void answer_if_done(struct hs_owner *o, struct hs_request *req)
{
    if (req->cmd.publish_n == 0 && req->waits == 0)
        owner_answer(o, req);
}

void owner_delivered(struct hs_owner *o, struct hs_receivers *to, uint32_t n)
{
    HS_ASSERT(to->of->waits > 0);
    to->n += n;
    to->of->waits--;
    o->deliveries_n--;
    answer_if_done(o, to->of);
}

/* ---- what clients publish ---- */

/* Of a chunk, where what is filled in next may begin a little later. */
static uint32_t need_of(const struct hs_publish *p)
{
    return hs_core_publish_need(p) + hs_wire_body_len(p) + OWNER_CHUNK_ALIGN;
}

/* How many of its messages go with the next step: what a chunk can take, and what
 * makes about half of what may wait for a reactor, going by the step before. */
static uint32_t part_of(const struct hs_owner *o, const struct hs_request *req, uint32_t *need)
{
    const struct hs_publish *p = req->cmd.publish;
    uint32_t room = o->chunks.size - hs_core_bytes_need(o->core), n = 1;

    *need = need_of(p);
    while (n < req->cmd.publish_n && n < OWNER_PUBLISH_MAX) {
        uint32_t more = *need + need_of(&p[n]);
        if (more > room || (uint64_t)more * o->publish_sends > OWNER_PUBSUB_BYTES / 2)
            break;
        *need = more;
        n++;
    }
    return n;
}

/* Whether they have taken what they were given, and the links of most peers too. */
static bool reactors_take(const struct hs_owner *o)
{
    uint32_t links = 0, behind = 0;
    bool all = true;
    for (uint32_t r = 0; r < o->ports_n; r++) {
        const struct hs_pubsub_flow *flow = o->ports[r].ends.flow;
        all = all && owner_port_takes_pubsub(&o->ports[r]);
        links += atomic_load_explicit(&flow->links, memory_order_relaxed);
        behind += atomic_load_explicit(&flow->behind, memory_order_relaxed);
    }
    return all && behind <= links / 2;
}

static bool awaits_cluster(const struct hs_owner *o, const struct hs_request *req)
{
    return !req->cmd.sharded && !hs_core_may_publish(o->core);
}

/* A part of what is left of a request; false if it has to wait. */
static bool publish_part(struct hs_owner *o, struct hs_request *req)
{
    uint32_t need, left = req->cmd.publish_n, n = part_of(o, req, &need);
    uint32_t step = hs_core_bytes_need(o->core) + need;
    o->publishes_starved = false;
    if (awaits_cluster(o, req) || !reactors_take(o))
        return false;
    struct hs_chunk *chunk = owner_chunks_take_for_publish(&o->chunks, step);
    o->publishes_starved = chunk == NULL;
    if (chunk == NULL)
        return false;

    struct hs_event ev = {.type = HS_EV_COMMAND, .cmd = &req->cmd};
    req->cmd.token = 0; /* answered when all reactors have told */
    req->cmd.publish_n = n;
    owner_step_into(o, chunk, &ev);
    o->publish_sends = o->acts.n;
    for (uint32_t i = 0; i < n && anybody_listens(o); i++) {
        const struct hs_publish *p = &req->cmd.publish[i];
        put_body(chunk->bytes + chunk->used, p);
        deliver(o, chunk, hs_wire_body_len(p), 1, req->cmd.sharded, &req->receivers[i]);
    }
    owner_chunks_unused(&o->chunks, chunk);
    owner_relay(o);
    req->cmd.publish += n;
    req->receivers += n;
    req->cmd.publish_n = left - n;
    return true;
}

/* False if some of it has to wait. */
static bool publish(struct hs_owner *o, struct hs_request *req)
{
    while (req->cmd.publish_n > 0)
        if (!publish_part(o, req))
            return false;
    answer_if_done(o, req);
    return true;
}

void owner_publish(struct hs_owner *o, struct hs_request *req)
{
    if (o->publishes == NULL && publish(o, req))
        return;
    o->counters[HS_OWNER_PUBLISHES_HELD] += req->cmd.publish_n;
    req->next = NULL;
    *o->publishes_end = req;
    o->publishes_end = &req->next;
}

bool owner_publishes_await_cluster(const struct hs_owner *o)
{
    return o->publishes != NULL && awaits_cluster(o, o->publishes);
}

bool owner_publishes_ready(const struct hs_owner *o)
{
    return o->publishes != NULL && !o->publishes_starved && !awaits_cluster(o, o->publishes) &&
           reactors_take(o);
}

void owner_publishes_resume(struct hs_owner *o)
{
    while (o->publishes != NULL) {
        struct hs_request *req = o->publishes, *next = req->next;
        if (!publish(o, req))
            return;
        o->publishes = next;
    }
    o->publishes_end = &o->publishes;
}

void owner_publishes_abandon(struct hs_owner *o)
{
    while (o->publishes != NULL) {
        struct hs_request *req = o->publishes;
        o->publishes = req->next;
        owner_request_refuse(req);
        answer_if_done(o, req);
    }
    o->publishes_end = &o->publishes;
}

/* ---- what peers publish ---- */

void owner_deliver_frame(struct hs_owner *o, const struct hs_view *v)
{
    o->deliver = false;
    if (!anybody_listens(o))
        return;
    uint32_t n, off = hs_wire_bodies(v, o->deliver_skipped_n, &n), len = v->len - off;
    struct hs_chunk *chunk = owner_chunks_take_for_publish(&o->chunks, len);
    if (chunk == NULL) {
        o->counters[HS_OWNER_PUBLISHES_LOST] += n;
        return;
    }
    memcpy(chunk->bytes + chunk->used, v->frame + off, len);
    deliver(o, chunk, len, n, o->deliver_sharded, NULL);
    owner_chunks_unused(&o->chunks, chunk);
}

void owner_tell_changed(struct hs_owner *o)
{
    /* One that finds no room is made up for by the next publication. */
    struct hs_out out = {.kind = HS_OUT_CHANGED};
    for (uint32_t r = 0; r < o->ports_n; r++)
        if (hs_net_has_subscribers(o->net, r))
            owner_port_push(&o->ports[r], &out);
}
