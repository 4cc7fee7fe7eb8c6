/* iteration.c - one iteration of the owner's loop.
 *
 * An iteration samples the clocks once, and runs a bounded batch of events from each reactor
 * through the core. Actions are dispatched immediately. Saves, the snapshot, replies and wake-ups
 * follow once per batch.
 */
#include "owner_int.h"

#include <string.h>
#include <time.h>

void owner_look_at_clocks(struct hs_owner *o)
{
    struct timespec ts;
    clock_gettime(CLOCK_REALTIME, &ts);
    o->now_ns = hs_clock_ns();
    o->now.mono.ms = o->now_ns / OWNER_NS_PER_MS;
    o->now.wall.ms = (int64_t)ts.tv_sec * 1000 + ts.tv_nsec / OWNER_NS_PER_MS;
}

static struct hs_link link_of(struct hs_conn_id conn)
{
    return (struct hs_link){conn.ix, conn.gen};
}

static struct hs_dial dial_of(uint32_t dial)
{
    return (struct hs_dial){.node = (uint16_t)dial, .gen = (uint16_t)(dial >> 16)};
}

static void take_up(struct hs_owner *o, const struct hs_in *in)
{
    struct hs_link_up up = {
        .outbound = in->up.about->outbound,
        .dial = dial_of(in->up.about->dial),
    };
    memcpy(up.peer_ip, in->up.about->peer_ip, sizeof(up.peer_ip));
    memcpy(up.local_ip, in->up.about->local_ip, sizeof(up.local_ip));
    hs_free(in->up.about);
    struct hs_event ev = {
        .type = HS_EV_LINK_UP,
        .link_up.link = link_of(in->up.conn),
        .link_up.up = &up,
    };
    owner_step(o, &ev);
    owner_review_link(o, in->up.conn.ix); /* bus-allow may have changed during the handshake */
}

void owner_give_back_frame(struct owner_port *p, struct hs_frame *frame)
{
    /* The return ring has a slot for every outstanding frame. */
    struct hs_frame_ref ref = {.frame = frame};
    bool pushed = hs_frame_ring_push(p->ends.frames, &ref);
    HS_ASSERT(pushed);
    p->gave_back = true;
}

static void take_frame(struct hs_owner *o, struct owner_port *p, const struct hs_in *in)
{
    int32_t waited_ms = (int32_t)((uint32_t)o->now.mono.ms - in->frame.received_ms);
    struct hs_event ev = {
        .type = HS_EV_RECV,
        .recv.waited_ms =
            waited_ms > 0 ? (uint32_t)waited_ms : 0, /* the frame may postdate o->now */
        .recv.link = link_of(in->frame.conn),
        .recv.msg = &in->frame.view,
        .recv.parsed = &in->frame.parsed,
        .recv.caller_stores = true,
        .recv.cannot_deliver = in->frame.view.type == HS_MSG_RUN && !owner_can_deliver(o),
    };
    struct step_result result = owner_step_unrelayed(o, &ev);
    bool is_kept = owner_keep_frame(o, in, &ev, &result);

    /* Only a relay can be repeated if room runs out, and the fetcher runs further steps. */
    owner_relay(o, &result);
    if (result.has_definitions &&
        hs_fetcher_receive(o->fetcher, o->now.mono, ev.recv.link, &in->frame.view))
        owner_snapshot_soon(o);
    if (!is_kept)
        owner_give_back_frame(p, in->frame.memory);
}

static void take_down(struct hs_owner *o, const struct hs_in_down *down)
{
    struct hs_event ev = {.type = HS_EV_LINK_DOWN, .link_down = link_of(down->conn)};

    owner_troubles_link_ended(o, &ev, down->err);
    owner_step(o, &ev);
}

static void take_failed_dial(struct hs_owner *o, const struct hs_in_dial_failed *failure)
{
    struct hs_event ev = {.type = HS_EV_DIAL_FAILED,
                          .dial_failed = {dial_of(failure->id), failure->outcome}};

    owner_meet_failed(o, ev.dial_failed.dial.node, failure);
    owner_troubles_link_ended(o, &ev, failure->err);
    owner_step(o, &ev);
}

static void take(struct hs_owner *o, struct owner_port *p, const struct hs_in *in)
{
    switch ((enum hs_in_kind)in->kind) {
    case HS_IN_FRAME:
        take_frame(o, p, in);
        break;
    case HS_IN_UP:
        take_up(o, in);
        break;
    case HS_IN_DOWN:
        take_down(o, &in->down);
        break;
    case HS_IN_RECEIVING:
        owner_step(o, &(struct hs_event){HS_EV_RECEIVING, .receiving = link_of(in->receiving)});
        break;
    case HS_IN_DIAL_FAILED:
        take_failed_dial(o, &in->dial_failed);
        break;
    case HS_IN_SECURING:
        owner_step(o, &(struct hs_event){HS_EV_SECURING, .securing = dial_of(in->securing)});
        break;
    case HS_IN_REQUEST:
        owner_request(o, in->request.ptr);
        break;
    case HS_IN_ACCEPTED:
        owner_adopt(o, in);
        break;
    }
}

void owner_take_back_chunks(struct hs_owner *o)
{
    struct hs_chunk_ref ref;
    for (uint32_t r = 0; r < o->ports_n; r++)
        while (hs_chunk_ring_pop(o->ports[r].ends.chunks, &ref)) {
            owner_port_took_back(&o->ports[r]);
            owner_chunks_done(&o->chunks, ref.chunk);
            if (ref.lender != NULL)
                owner_chunks_done(&o->chunks, ref.lender);
        }
    owner_deliveries_retire(o);
    owner_runs_take_back(o);
}

/* Guesses that the replies of this step and the next step are as long as the last reply. */
static void prefetch_reply(const struct hs_owner *o)
{
    const struct hs_chunk *c = o->chunks.current;
    uint32_t len = o->acts.bytes_n;

    if (len < HS_HDR_LEN || len > 2 * HS_HDR_LEN || c->used + 3 * len > c->size)
        return;
    for (uint32_t off = HS_OFF_SLAVEOF; off < len + 2 * HS_CACHE_LINE; off += HS_CACHE_LINE)
        __builtin_prefetch(c->bytes + c->used + len + off, 1);
}

/* Prefetches the next frame's header, which the reactor read a batch ago, perhaps on another CPU.
 */
static void prefetch_step(const struct hs_owner *o, const struct hs_in *in,
                          const struct hs_in *next)
{
    if (next == NULL || next->kind != HS_IN_FRAME || next->frame.view.len < HS_HDR_LEN)
        return;
    const uint8_t *frame = next->frame.view.frame;
    __builtin_prefetch(frame);
    __builtin_prefetch(frame + HS_OFF_SLOTS - 1);
    for (uint32_t off = HS_OFF_SLAVEOF; off < HS_HDR_LEN; off += HS_CACHE_LINE)
        __builtin_prefetch(frame + off);
    __builtin_prefetch(frame + HS_HDR_LEN - 1);
    __builtin_prefetch(frame + next->frame.view.ext_off);
    __builtin_prefetch(frame + next->frame.view.len - 1);
    __builtin_prefetch(next + 1); /* the ring has the following entry there, unless it wraps */
    __builtin_prefetch((const char *)(next + 1) + HS_CACHE_LINE);
    prefetch_reply(o);
    if (next->frame.conn.ix != in->frame.conn.ix)
        hs_core_expect(o->core, link_of(next->frame.conn), NULL, 0, 0);
}

static void drain(struct hs_owner *o, struct owner_port *p)
{
    uint32_t depth = hs_in_ring_size(p->ends.in);
    hs_histogram_add(&o->histograms[HS_OWNER_IN_DEPTH], depth);
    if (depth > o->counters[HS_OWNER_IN_DEPTH_MAX])
        o->counters[HS_OWNER_IN_DEPTH_MAX] = depth;
    struct hs_in in;
    for (uint32_t i = 0; i < OWNER_BATCH; i++) {
        if (owner_port_is_blocked(p) || !owner_may_step(o) || !hs_in_ring_pop(p->ends.in, &in))
            break;
        prefetch_step(o, &in, hs_in_ring_peek(p->ends.in));
        o->in_frames = o->in_frames && in.kind == HS_IN_FRAME;
        take(o, p, &in);
        o->in_frames = in.kind == HS_IN_FRAME;
    }
    o->in_frames = false;
}

static void take_saved(struct hs_owner *o)
{
    uint64_t seq = hs_store_saved(o->store);
    if (seq == o->saved_seq || !owner_may_step(o))
        return;
    o->published_stale |= owner_drain_is_unsaved(o);
    o->saved_seq = seq;
    struct hs_event ev = {.type = HS_EV_SAVED, .saved_seq = seq};
    owner_step(o, &ev);
}

/* Reports a failed or hanging save to the core. Runs before new commands, so that they do not fail
 * too. */
static void take_save_failure(struct hs_owner *o)
{
    uint64_t failures = hs_store_failures(o->store);
    bool hangs = o->asked != NULL && hs_store_hangs(o->store);
    if ((failures == o->failures_told && !hangs) || !owner_may_step(o))
        return;
    o->published_stale |= failures != o->failures_told && owner_drain_is_unsaved(o);
    o->failures_told = failures;
    if (o->asked == NULL)
        return;
    o->published_stale = true; /* the error reply points to INFO, which must be current */
    struct hs_cmd cmd = {.type = HS_CMD_SAVE_FAILED};
    owner_step(o, &(struct hs_event){.type = HS_EV_COMMAND, .cmd = &cmd});
}

/* A tick may send many messages to every node, so it waits until the reactors have taken earlier
 * output. The wait is bounded, so that a hung reactor cannot stop the other reactors'
 * heartbeats. */
static bool tick_must_wait(const struct hs_owner *o)
{
    bool blocked = false;
    for (uint32_t r = 0; r < o->ports_n; r++)
        blocked = blocked || owner_port_is_blocked(&o->ports[r]);
    return blocked && hs_mono_since(o->now.mono, o->ticked_at) < OWNER_TICK_WAIT_MS;
}

/* The longest time since any reactor began an iteration. Time before the last reconfiguration does
 * not count, because an idle reactor's sleep depended on the old node timeout. */
static int64_t deaf_ms(const struct hs_owner *o)
{
    int64_t longest_ms = 0, at_most_ms = o->now.mono.ms - o->tuned_ms;
    for (uint32_t r = 0; r < o->ports_n; r++) {
        int64_t turned_ms = atomic_load_explicit(o->ports[r].ends.turned_ms, memory_order_relaxed);
        int64_t ms = o->now.mono.ms - turned_ms;
        longest_ms = ms > longest_ms ? ms : longest_ms;
    }
    return longest_ms < at_most_ms ? longest_ms : at_most_ms;
}

static void tick(struct hs_owner *o)
{
    if (hs_mono_since(o->now.mono, hs_core_next_tick(o->core)) < 0 || tick_must_wait(o) ||
        !owner_may_step(o))
        return;
    owner_post_wakes(o); /* relays do not wait for the tick */
    o->ticked_at = o->now.mono;
    atomic_store(&o->beat_ms, o->ticked_at.ms);
    struct hs_event ev = {.type = HS_EV_TICK, .tick.deaf_ms = deaf_ms(o)};
    owner_step(o, &ev);
}

static void forget_unused(struct hs_owner *o)
{
    if (o->now.mono.ms - o->forgot_ms < OWNER_FORGET_MS)
        return;
    o->forgot_ms = o->now.mono.ms;
    owner_chunks_forget(&o->chunks);
    owner_deliveries_forget(&o->log);
    hs_forget_freed();
    for (uint32_t r = 0; r < o->ports_n; r++) {
        hs_out_ring_forget(o->ports[r].ends.out);
        hs_frame_ring_forget(o->ports[r].ends.frames);
    }
}

void owner_turn(struct hs_owner *o)
{
    o->counters[HS_OWNER_BATCHES]++;
    owner_look_at_clocks(o);
    owner_take_back_chunks(o);
    owner_troubles_review(o);
    owner_counts_resume(o);
    owner_publishes_resume(o);
    owner_cache_renew(o);
    take_save_failure(o);
    for (uint32_t r = 0; r < o->ports_n; r++)
        drain(o, &o->ports[r]);
    owner_deliveries_announce(o);
    owner_demand_chunks(o);
    owner_table_renew(o);
    take_saved(o);
    if (owner_order_waits(o) && owner_may_step(o))
        owner_order_take(o);
    owner_rewrites_take(o);
    tick(o);
    owner_load_log(&o->load_log, hs_core_load_state(o->core), o->now.mono.ms);
    owner_pubsub_report(o);
    owner_asks_advance(o);
    owner_save_if_due(o);
    if (hs_fetcher_advance(o->fetcher, o->now.mono))
        o->published_stale = true;
    owner_snapshot_if_due(o);
    owner_order_finish(o);
    owner_answers_flush(o);
    owner_post_wakes(o);
    forget_unused(o);
    owner_measure(o);
}
