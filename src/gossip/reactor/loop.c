/* loop.c - the reactor's event loop.
 *
 * Each iteration does a bounded amount of each kind of work. Work that frees resources runs before
 * work that needs them. Sends, the owner's wake-up and the submission to the kernel are batched at
 * the end. An inline reactor has no loop of its own: the owner calls both halves of an iteration.
 */
#include "bus/bus.h"
#include "clients/clients.h"
#include "dispatch.h"
#include "tls/secure.h"

#include <errno.h>
#include <sched.h>
#include <string.h>
#include <unistd.h>

static void take_frames(struct hs_reactor *r)
{
    struct hs_frame_ref ref;

    while (hs_frame_ring_pop(&r->frames, &ref)) {
        HS_ASSERT(r->frames_out > 0);
        r->frames_out--;
        recv_frame_done(r, ref.frame);
    }
}

static void take_reply(struct hs_reactor *r, const struct hs_out_reply *reply)
{
    client_memory_request(r, reply->request, false);
    coalescing_count(r, reply->request, false);
    client_reply(r, reply);
}

static void take_copy(struct hs_reactor *r, const struct hs_out_copy *copy)
{
    memcpy(copy->chunk->bytes + copy->chunk_off, (const uint8_t *)copy->frame + copy->frame_off,
           copy->len);
    r->frames_out--;
    recv_frame_done(r, copy->frame);
    to_owner_chunk(r, copy->chunk, NULL, true);
}

static void take_entry(struct hs_reactor *r, const struct hs_out *out)
{
    struct conn *c;

    switch ((enum hs_out_kind)out->kind) {
    case HS_OUT_SEND:
        send_queue_entry(r, &out->send);
        break;
    case HS_OUT_CLOSE:
        c = conn_find(r, out->close.conn);
        if (c != NULL)
            conn_close(r, c, ECONNABORTED);
        break;
    case HS_OUT_DIAL:
        dial_start(r, &out->dial);
        break;
    case HS_OUT_REPLY:
        take_reply(r, &out->reply);
        break;
    case HS_OUT_ADOPT:
        accept_adopt(r, out->adopt.fd, out->adopt.listener);
        break;
    case HS_OUT_DELIVER:
        deliveries_add(r, &out->deliver);
        break;
    case HS_OUT_COPY:
        take_copy(r, &out->copy);
        break;
    case HS_OUT_CHANGED:
        if (r->net->ops.changed != NULL)
            r->net->ops.changed(r->net->ops.ctx, r->ix);
        break;
    case HS_OUT_STOP:
        phase_order(r, PHASE_FLUSHING);
        break;
    }
}

static void take_out(struct hs_reactor *r)
{
    struct hs_out out;
    uint64_t pubsub = 0;

    for (int n = OUT_PER_TURN; n > 0 && hs_out_ring_pop(&r->out, &out); n--) {
        pubsub += hs_out_is_pubsub(&out) ? out.send.len : 0;
        take_entry(r, &out);
    }
    if (pubsub > 0)
        atomic_fetch_add_explicit(&r->flow.taken, pubsub, memory_order_relaxed);
    if (atomic_load_explicit(&r->offered_n, memory_order_relaxed) > 0 &&
        hs_out_ring_size(&r->out) == 0)
        atomic_store_explicit(&r->offered_n, 0, memory_order_relaxed);
}

static void deliver(struct hs_reactor *r)
{
    struct hs_out_reply reply = deliveries_run(r);

    if (reply.request != NULL)
        take_reply(r, &reply);
}

/* Waking the owner thread costs as much as processing many heartbeats. While heartbeats keep
 * arriving in bursts and memory for frames is plentiful, the reactor collects a batch first. It
 * does not sleep meanwhile. */
static void wake_owner(struct hs_reactor *r)
{
    uint32_t burst_n = r->heartbeats_n;
    bool has_room = r->bufs[0].posted >= BUS_BUFS / 2 && slab_is_ample(&r->slab);

    if (r->has_news && has_room && hs_in_ring_size(&r->in) < NEWS_MAX)
        hs_wake_post_unless_batching(r->net->owner_wake);
    else if (r->has_news)
        r->wake_owner = true;
    r->has_news = false;
    r->heartbeats_n = 0;
    r->unannounced_n += burst_n;
    if (!r->wake_owner && burst_n >= BURST_MIN && r->unannounced_n < BATCH_MAX && has_room)
        return;
    if (r->wake_owner || r->unannounced_n > 0)
        hs_wake_post(r->net->owner_wake);
    r->wake_owner = false;
    r->unannounced_n = 0;
}

/* Frees a connection after the I/O back end has closed, when no completion can arrive. */
static void abandon(struct hs_reactor *r, struct conn *c)
{
    conn_forget_io(c);
    if (c->life == LIFE_CLOSING) {
        send_drop_all(r, c);
        conn_settle(r, c);
    } else {
        conn_close(r, c, ECONNABORTED);
    }
}

static void earlier(struct hs_reactor *r, const struct list *l, int64_t after_ms, int64_t *wait_ms)
{
    struct conn *c = list_first(r, l);

    if (c == NULL)
        return;
    int64_t since_ms = l->kind == LINK_SEND ? c->moved_ms : c->clock_ms;
    int64_t left_ms = since_ms + after_ms - r->now_ms;
    if (left_ms < *wait_ms)
        *wait_ms = left_ms < 1 ? 1 : left_ms;
}

/* The sleep time of a reactor that has no deadline. */
static int64_t rest_ms(const struct hs_reactor *r)
{
    int64_t ms = NET_TUNE(r, dial_timeout_ms) / WAIT_TIMEOUT_PART;

    return ms < WAIT_MIN_MS || accept_waits(r) ? WAIT_MIN_MS : ms;
}

static bool waits_for_frames(const struct hs_reactor *r)
{
    return r->parked.n > 0 || recv_lacks_buffers(r);
}

/* The time until the next deadline. The owner does not always wake the reactor after freeing space,
 * so a reactor that waits for space polls. */
static int64_t idle_ms(struct hs_reactor *r)
{
    int64_t stall_ms = NET_TUNE(r, stall_timeout_ms);
    int64_t client_ms = (int64_t)NET_TUNE(r, client_timeout_s) * 1000;
    int64_t wait_ms = rest_ms(r);

    if (waits_for_frames(r) || r->pending_n + r->requesting.n > 0 || r->phase >= PHASE_FLUSHING ||
        deliveries_are_pending(r) || r->throttled.n > 0 || r->throttle.uploader != NULL)
        wait_ms = LOOK_AGAIN_MS;
    if (r->is_coalescing)
        wait_ms = hs_min(wait_ms, r->coalescing_until_ms - r->now_ms);
    if (r->stalled.n > 0)
        wait_ms = hs_min(wait_ms, slow_clients_interval_ms(r));
    earlier(r, &r->dialing, NET_TUNE(r, dial_timeout_ms), &wait_ms);
    wait_ms = hs_min(wait_ms, handshakes_idle_ms(r));
    wait_ms = hs_min(wait_ms, read_pause_idle_ms(r));
    if (r->partial.n > 0 && wait_ms > PROGRESS_MS)
        wait_ms = PROGRESS_MS;
    earlier(r, &r->sends, stall_ms, &wait_ms);
    if (r->sends.n > 0 && wait_ms > SEND_LOOK_MS &&
        (NET_TUNE(r, sendbuf_limit) > 0 ||
         atomic_load_explicit(&r->flow.behind, memory_order_relaxed) > 0))
        wait_ms = SEND_LOOK_MS;
    if (r->revocation.left_n > 0 && wait_ms > REVOKE_PAUSE_MS)
        wait_ms = REVOKE_PAUSE_MS;
    if (client_ms > 0)
        earlier(r, &r->idle, client_ms, &wait_ms);
    return wait_ms;
}

static void forget_unused(struct hs_reactor *r)
{
    if (r->now_ms - r->forgot_ms < FORGET_MS)
        return;
    r->forgot_ms = r->now_ms;
    hs_in_ring_forget(&r->in);
    hs_chunk_ring_forget(&r->chunks);
    hs_forget_freed();
}

static bool has_arrivals(struct hs_reactor *r)
{
    return hs_out_ring_size(&r->out) > 0 || hs_frame_ring_size(&r->frames) > 0 ||
           arrival_ring_size(&r->arrivals) > 0;
}

static void sleep_or_go_on(struct hs_reactor *r, int64_t max_ms)
{
    bool work_left =
        r->may_receive || r->unannounced_n > 0 || deliveries_may_run(r) ||
        r->ready.n + r->queued_clients.n + r->flush.n + r->bulk.n + conn_queued_clients(r) > 0;
    int64_t wait_ms = work_left ? 0 : hs_min(idle_ms(r), max_ms);

    /* The kernel's time slices are longer than ours, and the other reactors have heartbeats too. */
    if (r->net->shares_cores && conn_queued_clients(r) + r->queued_clients.n > 0)
        sched_yield();
    atomic_store_explicit(&r->waits, waits_for_frames(r), memory_order_relaxed);
    hs_doze_begin(&r->wake.doze);
    if (has_arrivals(r))
        wait_ms = 0;
    r->io->wait(r, wait_ms);
    hs_doze_end(&r->wake.doze);
}

static void look_at_clock(struct hs_reactor *r)
{
    r->now_ms = hs_clock().mono.ms;
    atomic_store_explicit(&r->turned_ms, r->now_ms, memory_order_relaxed);
}

/* Returns false once the reactor has stopped. */
static bool work(struct hs_reactor *r)
{
    look_at_clock(r);
    r->io->take(r);
    take_frames(r);
    to_owner_flush(r);
    take_out(r);
    accept_arrivals(r);
    recv_resume(r);
    read_pause_review(r);
    dial_expire(r);
    handshakes_serve(r);
    revoke_links(r);
    slow_frames_expire(r);
    slow_frames_report(r);
    send_expire(r);
    send_look(r);
    zone_links_review(r);
    client_expire(r);
    bus_shed(r);
    slow_clients_review(r);
    throttle_review(r);
    if (r->net->ops.turn != NULL)
        r->net->ops.turn(r->net->ops.ctx, r->ix);
    bool goes_on = phase_review(r);
    accept_arm_due(r);
    deliver(r);
    client_pass_requests(r);
    r->may_receive = recv_arm_due(r);
    flush_all(r);
    client_memory_report(r);
    slow_clients_time_pause(r);
    count_set(r->counts, COUNT_frame_bytes_now, r->slab.used);
    wake_owner(r);
    forget_unused(r);
    return goes_on;
}

int hs_net_await_open(struct hs_net *n)
{
    for (uint32_t i = 0; i < n->conf.reactors; i++)
        while (sem_wait(&n->opened) != 0)
            ; /* interrupted by a signal */
    return atomic_load(&n->open_error);
}

bool hs_reactor_open(struct hs_net *n, uint32_t reactor)
{
    HS_ASSERT(reactor < n->conf.reactors);
    struct hs_reactor *r = &n->reactors[reactor];
    int rc = io_open(r);

    r->tid = gettid();
    if (rc < 0) {
        r->io->close(r);
        atomic_store(&n->open_error, rc);
    }
    look_at_clock(r);
    sem_post(&n->opened);
    return rc >= 0;
}

void hs_reactor_finish(struct hs_net *n, uint32_t reactor)
{
    struct hs_reactor *r = &n->reactors[reactor];

    while (work(r))
        sleep_or_go_on(r, INT64_MAX);
    r->io->close(r);
    conn_for_each(r, abandon);
    take_out(r);
    hs_wake_post(n->owner_wake);
}

void hs_reactor_run(struct hs_net *n, uint32_t reactor)
{
    if (hs_reactor_open(n, reactor))
        hs_reactor_finish(n, reactor);
}

void hs_inline_work(struct hs_net *n)
{
    HS_ASSERT(n->conf.reactors == 1);
    work(n->reactors);
}

void hs_inline_wait(struct hs_net *n, int64_t max_ms)
{
    HS_ASSERT(n->conf.reactors == 1);
    sleep_or_go_on(n->reactors, max_ms);
}
