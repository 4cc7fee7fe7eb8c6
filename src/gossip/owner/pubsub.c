/* pubsub.c - publishes the messages of local clients, or makes the clients wait.
 *
 * The core sends a client's PUBLISH to the other nodes, and the delivery log takes it to the local
 * subscribers. The reply follows that delivery. The messages of one client stay in order.
 *
 * A PUBLISH blocks its client while half of the chunk pool is in use, a reactor or the delivery log
 * has a backlog, or the core reports that the cluster is behind. This also bounds the delay of
 * control messages in the ring. It also blocks while a fleet member is starting.
 */
#include "owner_int.h"

static void answer_if_done(struct hs_owner *o, struct hs_request *req)
{
    if (req->cmd.publish.n == 0 && req->waits == 0)
        owner_answer(o, req);
}

static bool is_ask(const struct hs_request *req)
{
    return req->cmd.publish.ask.timeout_ms != 0;
}

/* The chunk space that a message needs, including alignment padding. */
static uint32_t need_of(const struct hs_publish *p)
{
    return hs_core_publish_need(p) + OWNER_CHUNK_ALIGN;
}

/* Returns how many of the request's messages the next step publishes. They must fit into a chunk
 * and the publish window. At the previous step's fan-out, they may fill half of
 * OWNER_PUBSUB_BYTES. */
static uint32_t part_of(const struct hs_owner *o, const struct hs_request *req, uint32_t *need)
{
    const struct hs_publish *p = req->cmd.publish.v;
    uint32_t room = o->chunks.size - hs_core_bytes_need(o->core), n = 1;
    uint32_t window = hs_core_publish_window(o->core), len = hs_wire_body_len(p);

    *need = need_of(p);
    while (n < req->cmd.publish.n && n < OWNER_PUBLISH_MAX && !is_ask(req)) {
        uint32_t more = *need + need_of(&p[n]);
        len += hs_wire_body_len(&p[n]);
        if (more > room || len > window ||
            (uint64_t)more * o->publish_sends > OWNER_PUBSUB_BYTES / 2)
            break;
        *need = more;
        n++;
    }
    return n;
}

bool owner_links_are_behind(const struct hs_owner *o)
{
    uint32_t links = 0, behind = 0;
    for (uint32_t r = 0; r < o->ports_n; r++) {
        const struct hs_pubsub_flow *flow = o->ports[r].ends.flow;
        links += atomic_load_explicit(&flow->links, memory_order_relaxed);
        behind += atomic_load_explicit(&flow->behind, memory_order_relaxed);
    }
    return behind > links / 2;
}

/* Whether all reactors, and at least half of the links, keep up with pub/sub. */
static bool reactors_take(const struct hs_owner *o)
{
    /* Local publishers must not sustain a backlog, which would starve remote publishers. */
    bool all = !owner_deliveries_have_backlog(o) && !o->has_backlog;
    for (uint32_t r = 0; r < o->ports_n; r++)
        all = all && owner_port_takes_pubsub(&o->ports[r]);
    return all && !owner_links_are_behind(o);
}

static bool is_starting(const struct hs_owner *o)
{
    return hs_core_standing(o->core) == HS_OWN_STARTING;
}

static bool awaits_cluster(const struct hs_owner *o, const struct hs_request *req)
{
    return is_starting(o) || (!req->cmd.publish.sharded &&
                              !hs_core_may_publish(o->core, hs_wire_body_len(req->cmd.publish.v)));
}

/* Publishes the request's next batch of messages. Returns false if the batch must wait. */
static bool publish_part(struct hs_owner *o, struct hs_request *req)
{
    uint32_t need, left = req->cmd.publish.n, n = part_of(o, req, &need);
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
    req->cmd.publish.n = n;
    if (is_ask(req))
        req->cmd.publish.ask.timeout_ms = (uint16_t)(req->expires_ms - o->now.mono.ms);
    struct step_result result = owner_step_into(o, chunk, &ev);
    o->publish_sends = o->acts.n - result.relays_n;
    if (is_ask(req)) {
        struct ask_delivery *h = owner_ask_start(o, req);
        owner_deliver_ask(o, *req->cmd.publish.v, h);
        owner_ask_delivery_end(o, h);
    } else {
        owner_deliver_local(o, req, n);
    }
    owner_chunks_unused(&o->chunks, chunk);
    owner_relay(o, &result);
    req->cmd.publish.v += n;
    req->receivers += n;
    req->cmd.publish.n = left - n;
    return true;
}

static bool refuses_ask(struct hs_owner *o, struct hs_request *req)
{
    return is_ask(req) && owner_ask_refuse(o, req);
}

/* Fails the request's remaining messages if they cannot be published. */
static bool refuses(struct hs_owner *o, struct hs_request *req)
{
    enum hs_own_standing standing = hs_core_standing(o->core);

    if (is_ask(req) || hs_rights_of(standing).publishes || is_starting(o))
        return refuses_ask(o, req);
    owner_request_refuse(req);
    req->err = standing == HS_OWN_LEFT ? HS_CMD_ERR_LEFT : HS_CMD_ERR_UNJOINED;
    return true;
}

/* Other members might not get a further message. The client waits until the process ends, because
 * a client that was closed earlier would reconnect to this process. */
static bool is_ending(const struct hs_owner *o)
{
    return o->is_flushing || hs_core_is_leaving(o->core);
}

bool owner_takes_count(const struct hs_owner *o)
{
    return !is_ending(o) && reactors_take(o);
}

bool owner_publish_count(struct hs_owner *o, const struct hs_cmd *cmd, struct count *count)
{
    uint32_t need = hs_core_bytes_need(o->core) + need_of(cmd->publish.v);
    struct hs_chunk *chunk = owner_chunks_take_for_publish(&o->chunks, need);

    if (chunk == NULL)
        return false;
    struct step_result result =
        owner_step_into(o, chunk, &(struct hs_event){.type = HS_EV_COMMAND, .cmd = cmd});
    struct hs_ask_id id = hs_asks_start(o->asks, o->now.mono, cmd, count);
    struct ask_delivery *h = owner_ask_delivery_begin(&id, cmd->publish.ask);

    owner_deliver_ask(o, *cmd->publish.v, h);
    owner_ask_delivery_end(o, h);
    owner_chunks_unused(&o->chunks, chunk);
    owner_relay(o, &result);
    return true;
}

/* Returns false if some of the request's messages must wait in the queue of publishers. */
static bool publish(struct hs_owner *o, struct hs_request *req)
{
    while (req->cmd.publish.n > 0 && !refuses(o, req)) {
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
    o->counters[HS_OWNER_PUBLISHES_HELD] += req->cmd.publish.n;
    note_expiry(o, req);
    req->next = NULL;
    *o->publishes_end = req;
    o->publishes_end = &req->next;
}

void owner_publish(struct hs_owner *o, struct hs_request *req)
{
    req->arrived_ms = o->now.mono.ms;
    req->expires_ms = o->now.mono.ms + req->cmd.publish.ask.timeout_ms;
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

/* A reactor looks at the time when it next reads a run, so it needs no wake-up. */
static void tell_busy_time(struct hs_owner *o)
{
    int64_t until_ms = hs_core_busy_until(o->core).ms;

    if (until_ms == o->busy_until_ms)
        return;
    o->busy_until_ms = until_ms;
    for (uint32_t r = 0; r < o->ports_n; r++)
        atomic_store_explicit(&o->ports[r].ends.flow->busy_until_ms, until_ms,
                              memory_order_relaxed);
}

void owner_pubsub_report(struct hs_owner *o)
{
    bool has_backlog = owner_deliveries_have_backlog(o);

    hs_net_set_tree_stalls(o->net, hs_core_publish_stalls(o->core));
    tell_busy_time(o);
    if (has_backlog != o->has_backlog && owner_may_step(o)) {
        o->has_backlog = has_backlog;
        tell_core(o, &(struct hs_cmd){.type = HS_CMD_BACKLOG, .has_backlog = has_backlog});
    }
    if (owner_publishes_await_cluster(o) && !is_starting(o) && owner_may_step(o))
        tell_core(o,
                  &(struct hs_cmd){.type = HS_CMD_PUBLISH_WAITS,
                                   .waiting_bytes = hs_wire_body_len(o->publishes->cmd.publish.v)});
    if (o->undelivered_n > 0 && o->now.mono.ms - o->undelivered_ms >= OWNER_RETRY_MS) {
        owner_missed(o, &(struct hs_node_id){{0}}, o->undelivered_n);
        o->undelivered_n = 0;
        o->undelivered_ms = o->now.mono.ms;
    }
}

/* Returns the delivery if the last step has delivered an ask. */
static struct ask_delivery *receive_ask(struct hs_owner *o, const struct hs_event *ev,
                                        const struct hs_action *action)
{
    struct hs_ask_id id;

    if (action == NULL || !hs_asks_receive(o->asks, o->now.mono, ev, action, &id))
        return NULL;
    return owner_ask_delivery_begin(&id, hs_wire_ask_mark(ev->recv.msg->frame));
}

/* Storing comes last, because it can release the frame. */
bool owner_keep_frame(struct hs_owner *o, const struct hs_in *in, const struct hs_event *ev,
                      const struct step_result *r)
{
    struct ask_delivery *h = receive_ask(o, ev, r->ask);

    if (r->deliver != NULL)
        owner_deliver_frame(o, &in->frame.view, r, h);
    owner_ask_delivery_end(o, h);
    return r->store != NULL && owner_runs_store(o, in, r->store->store_off);
}

void owner_tell_changed(struct hs_owner *o)
{
    /* A failed push is harmless, because the next snapshot sends another notification. */
    struct hs_out out = {.kind = HS_OUT_CHANGED};
    for (uint32_t r = 0; r < o->ports_n; r++)
        if (hs_net_has_subscribers(o->net, r))
            owner_port_push(&o->ports[r], &out);
}
