/* pubsub.c - routes published messages to local subscribers and to peers.
 *
 * The core sends a client's PUBLISH to the other nodes. All reactors with subscribers then share
 * one copy in a chunk. Each reactor returns its reference with a receiver count, so only the owner
 * adds up counts. The last return triggers the reply. Messages from one link or client stay in
 * order.
 *
 * A PUBLISH blocks its client while half of the chunk pool is in use, a reactor has a backlog
 * (OWNER_PUBSUB_N, OWNER_PUBSUB_BYTES), or the core reports that the cluster is behind. This also
 * bounds the delay of control messages in the ring. If there is no room for a peer's messages, a
 * run (a batch from hearsayd) is fetched again later, but a Redis PUBLISH is lost and reported.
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

static void lose(struct hs_owner *o, uint32_t n, struct handover *h)
{
    if (h != NULL)
        h->is_lost = true;
    o->counters[HS_OWNER_PUBLISHES_LOST] += n;
    o->undelivered_n += n;
}

/* Hands an HS_OUT_DELIVER to all reactors with subscribers. `h` is NULL except for an ask. */
static void deliver(struct hs_owner *o, struct hs_out *out, struct handover *h)
{
    struct hs_receivers *to = h != NULL ? &h->receivers : out->tag; /* or NULL, from a peer */

    out->tag = to;
    for (uint32_t r = 0; r < o->ports_n; r++) {
        if (!hs_net_has_subscribers(o->net, r))
            continue;
        if (!owner_port_push(&o->ports[r], out)) {
            lose(o, out->messages, h);
            continue;
        }
        out->chunk->refs++;
        if (to != NULL) {
            ++*(h != NULL ? &h->waits : &to->of->waits);
            o->deliveries_n++;
        }
    }
}

static void answer_if_done(struct hs_owner *o, struct hs_request *req)
{
    if (req->cmd.publish_n == 0 && req->waits == 0)
        owner_answer(o, req);
}

void owner_delivered(struct hs_owner *o, struct hs_receivers *to, uint32_t n)
{
    to->n += n;
    o->deliveries_n--;
    if (to->of == NULL) {
        owner_handover_end(o, (struct handover *)to);
        return;
    }
    HS_ASSERT(to->of->waits > 0);
    to->of->waits--;
    answer_if_done(o, to->of);
}

static bool is_ask(const struct hs_request *req)
{
    return req->cmd.ask.timeout_ms != 0;
}

/* The chunk space that a message needs, including alignment padding. */
static uint32_t need_of(const struct hs_owner *o, const struct hs_publish *p)
{
    return hs_core_publish_need(o->core, p) + hs_wire_body_len(p) + OWNER_CHUNK_ALIGN;
}

/* Returns how many of the request's messages the next step publishes. They must fit into a chunk
 * and the publish window. At the previous step's fan-out, they may fill half of
 * OWNER_PUBSUB_BYTES. */
static uint32_t part_of(const struct hs_owner *o, const struct hs_request *req, uint32_t *need)
{
    const struct hs_publish *p = req->cmd.publish;
    uint32_t room = o->chunks.size - hs_core_bytes_need(o->core), n = 1;
    uint32_t window = hs_core_publish_window(o->core), len = hs_wire_body_len(p);

    *need = need_of(o, p);
    while (n < req->cmd.publish_n && n < OWNER_PUBLISH_MAX && !is_ask(req)) {
        uint32_t more = *need + need_of(o, &p[n]);
        len += hs_wire_body_len(&p[n]);
        if (more > room || len > window ||
            (uint64_t)more * o->publish_sends > OWNER_PUBSUB_BYTES / 2)
            break;
        *need = more;
        n++;
    }
    return n;
}

static bool has_backlog_at(const struct hs_owner *o, uint32_t r, uint64_t bytes)
{
    return hs_net_has_subscribers(o->net, r) && owner_port_backlog(&o->ports[r]) > bytes;
}

/* Whether all reactors, and at least half of the links, keep up with pub/sub. */
static bool reactors_take(const struct hs_owner *o)
{
    uint32_t links = 0, behind = 0;
    bool all = true;
    for (uint32_t r = 0; r < o->ports_n; r++) {
        const struct hs_pubsub_flow *flow = o->ports[r].ends.flow;
        all = all && owner_port_takes_pubsub(&o->ports[r]);
        /* Local publishers must not sustain a backlog, which would starve remote publishers. */
        all = all && !has_backlog_at(o, r, OWNER_BACKLOG_BYTES) && !o->has_backlog;
        links += atomic_load_explicit(&flow->links, memory_order_relaxed);
        behind += atomic_load_explicit(&flow->behind, memory_order_relaxed);
    }
    return all && behind <= links / 2;
}

static bool awaits_cluster(const struct hs_owner *o, const struct hs_request *req)
{
    return !req->cmd.sharded && !hs_core_may_publish(o->core, hs_wire_body_len(req->cmd.publish));
}

/* Publishes the request's next batch of messages. Returns false if the batch must wait. */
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
    req->cmd.token = 0; /* the reply comes from answer_if_done(), not from the core */
    req->cmd.publish_n = n;
    if (is_ask(req))
        req->cmd.ask.timeout_ms = (uint16_t)(req->expires_ms - o->now.mono.ms);
    owner_step_into(o, chunk, &ev);
    o->publish_sends = o->acts.n - o->relays_n;
    struct handover *h = is_ask(req) ? owner_ask_start(o, req) : NULL;

    for (uint32_t i = 0; i < n && anybody_listens(o); i++) {
        const struct hs_publish *p = &req->cmd.publish[i];
        put_body(chunk->bytes + chunk->used, p);
        struct hs_out out = {.kind = HS_OUT_DELIVER,
                             .chunk = chunk,
                             .off = chunk->used,
                             .len = hs_wire_body_len(p),
                             .tag = &req->receivers[i],
                             .dial = req->cmd.sharded,
                             .messages = 1};
        deliver(o, &out, h);
        owner_chunks_filled(chunk, out.len);
    }
    owner_handover_end(o, h);
    owner_chunks_unused(&o->chunks, chunk);
    owner_relay(o);
    req->cmd.publish += n;
    req->receivers += n;
    req->cmd.publish_n = left - n;
    return true;
}

static bool refuses_ask(struct hs_owner *o, struct hs_request *req)
{
    return is_ask(req) && owner_ask_refuse(o, req);
}

/* Other members might not get a further message. The client waits until the process ends, because
 * a client that was closed earlier would reconnect to this process. */
static bool is_ending(const struct hs_owner *o)
{
    return o->is_flushing || hs_core_is_leaving(o->core);
}

/* Returns false if some of the request's messages must wait in the queue of publishers. */
static bool publish(struct hs_owner *o, struct hs_request *req)
{
    while (req->cmd.publish_n > 0 && !refuses_ask(o, req)) {
        if (is_ask(req) && owner_ask_park(o, req))
            return true;
        if (is_ending(o) || !publish_part(o, req))
            return false;
    }
    answer_if_done(o, req);
    return true;
}

static void note_expiry(struct hs_owner *o, const struct hs_request *req)
{
    if (is_ask(req) && (o->expires_ms == 0 || req->expires_ms < o->expires_ms))
        o->expires_ms = req->expires_ms;
}

/* Refuses the delayed asks that have reached their timeout. */
static void expire(struct hs_owner *o)
{
    o->expires_ms = 0;
    for (o->publishes_end = &o->publishes; *o->publishes_end != NULL;) {
        struct hs_request *req = *o->publishes_end;
        if (refuses_ask(o, req)) {
            *o->publishes_end = req->next;
            answer_if_done(o, req);
        } else {
            note_expiry(o, req);
            o->publishes_end = &req->next;
        }
    }
}

static void submit(struct hs_owner *o, struct hs_request *req)
{
    if (o->publishes == NULL && publish(o, req))
        return;
    o->counters[HS_OWNER_PUBLISHES_HELD] += req->cmd.publish_n;
    note_expiry(o, req);
    req->next = NULL;
    *o->publishes_end = req;
    o->publishes_end = &req->next;
}

void owner_publish(struct hs_owner *o, struct hs_request *req)
{
    req->arrived_ms = o->now.mono.ms;
    req->expires_ms = o->now.mono.ms + req->cmd.ask.timeout_ms;
    submit(o, req);
}

bool owner_publishes_await_cluster(const struct hs_owner *o)
{
    return o->publishes != NULL && !is_ending(o) && awaits_cluster(o, o->publishes);
}

bool owner_publishes_ready(const struct hs_owner *o)
{
    if (is_ending(o))
        return false;
    return o->publishes != NULL && !o->publishes_starved && !awaits_cluster(o, o->publishes) &&
           reactors_take(o);
}

void owner_publishes_resume(struct hs_owner *o)
{
    for (struct hs_request *req; (req = owner_ask_unpark(o)) != NULL;)
        submit(o, req);
    if (o->expires_ms != 0 && o->now.mono.ms >= o->expires_ms)
        expire(o);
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
    *o->publishes_end = o->admission.first;
    o->admission.first = NULL;
    while (o->publishes != NULL) {
        struct hs_request *req = o->publishes;
        o->publishes = req->next;
        owner_request_refuse(req);
        answer_if_done(o, req);
    }
    o->publishes_end = &o->publishes;
}

static void tell_core(struct hs_owner *o, const struct hs_cmd *cmd)
{
    owner_step(o, &(struct hs_event){.type = HS_EV_COMMAND, .cmd = cmd});
}

void owner_pubsub_report(struct hs_owner *o)
{
    bool has_backlog = false;

    hs_net_set_tree_stalls(o->net, hs_core_publish_stalls(o->core));
    for (uint32_t r = 0; r < o->ports_n; r++)
        has_backlog |= has_backlog_at(o, r, OWNER_BACKLOG_BYTES);
    if (has_backlog != o->has_backlog && owner_may_step(o)) {
        o->has_backlog = has_backlog;
        tell_core(o, &(struct hs_cmd){.type = HS_CMD_BACKLOG, .hard = has_backlog});
    }
    if (owner_publishes_await_cluster(o) && owner_may_step(o))
        tell_core(o, &(struct hs_cmd){.type = HS_CMD_PUBLISH_WAITS,
                                      .epoch = hs_wire_body_len(o->publishes->cmd.publish)});
    if (o->undelivered_n > 0 && o->now.mono.ms - o->undelivered_ms >= OWNER_RETRY_MS) {
        owner_missed(o, &(struct hs_node_id){{0}}, o->undelivered_n);
        o->undelivered_n = 0;
        o->undelivered_ms = o->now.mono.ms;
    }
}

bool owner_can_deliver(struct hs_owner *o, uint32_t len)
{
    for (uint32_t r = 0; r < o->ports_n; r++) {
        const struct owner_port *p = &o->ports[r];
        if (hs_net_has_subscribers(o->net, r) &&
            (p->queue_n > OWNER_QUEUE_MAX / 2 || p->lent_n > p->ends.lent_max / 4 * 3 ||
             !owner_chunks_have_room(&o->chunks, len + hs_core_bytes_need(o->core))))
            return false;
    }
    return true;
}

/* Returns the handover if the last step has delivered an ask. */
static struct handover *receive_ask(struct hs_owner *o, const struct hs_event *ev)
{
    const struct hs_action *action = o->ask_action;
    struct hs_ask_id id;

    o->ask_action = NULL;
    if (action == NULL || !hs_asks_receive(o->asks, o->now.mono, ev, action, &id))
        return NULL;
    return owner_handover_begin(&id);
}

bool owner_keep_frame(struct hs_owner *o, const struct hs_in *in, const struct hs_event *ev)
{
    struct handover *h = receive_ask(o, ev); /* first, because storing can release the frame */
    bool is_wanted = o->deliver && anybody_listens(o), is_stored = o->runs.is_store_due;
    uint32_t n = 0, off = is_wanted ? hs_wire_bodies(&in->view, o->deliver_skipped_n, &n) : 0;
    bool is_returned = is_stored && owner_runs_store(o, in);

    o->deliver = false;
    if (!is_wanted) {
        owner_handover_end(o, h);
        return is_returned;
    }
    struct hs_out out = {.kind = HS_OUT_DELIVER,
                         .len = in->view.len - off,
                         .dial = o->deliver_sharded,
                         .messages = (uint16_t)n};

    if (is_stored ? owner_runs_borrow(o, o->runs.store_off + off, &out)
                  : owner_chunks_copy(&o->chunks, in->view.frame + off, &out)) {
        deliver(o, &out, h);
        owner_chunks_unused(&o->chunks, out.chunk);
    } else {
        lose(o, n, h);
    }
    owner_handover_end(o, h);
    return is_returned;
}

void owner_tell_changed(struct hs_owner *o)
{
    /* A failed push is harmless, because the next snapshot sends another notification. */
    struct hs_out out = {.kind = HS_OUT_CHANGED};
    for (uint32_t r = 0; r < o->ports_n; r++)
        if (hs_net_has_subscribers(o->net, r))
            owner_port_push(&o->ports[r], &out);
}
