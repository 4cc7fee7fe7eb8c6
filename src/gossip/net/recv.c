/* recv.c - processes received buffers in order, with backpressure.
 *
 * A receive operation fills only a few buffers before it must be rearmed, so no connection can
 * drain the pool. While the `in` ring or the slab is full, a link is parked: it keeps its buffers
 * and is not rearmed, so TCP slows the peer. No data is dropped.
 */
#include "net_int.h"

#include <errno.h>

static bool begin(struct hs_reactor *r, struct conn *c)
{
    conn_set_run(r, c, RUN_NONE);
    HS_ASSERT(c->recv == RECV_IDLE);
    c->recv = RECV_ARMED;
    if (r->io->receive(r, c)) {
        count_add(r->counts, COUNT_rearmed, 1);
        return true;
    }
    c->recv = RECV_IDLE;
    conn_set_run(r, c, RUN_REARM);
    return false;
}

bool recv_lacks_buffers(const struct hs_reactor *r)
{
    return r->rearm[0].n > 0 && r->bufs[0].posted == 0;
}

/* Arms receives, oldest first, and at most one per free buffer. A receive without a buffer fails at
 * once, which would cause a busy loop. Returns true if more receives could be armed now. */
bool recv_arm_due(struct hs_reactor *r)
{
    bool more = false;

    for (int g = 0; g < 2; g++) {
        for (uint32_t n = r->bufs[g].posted; n > 0; n--) {
            struct conn *c = list_first(r, &r->rearm[g]);
            if (c == NULL || !begin(r, c))
                break;
        }
        more = more || (r->rearm[g].n > 0 && r->bufs[g].posted > 0);
    }
    return more;
}

struct recv_wanted recv_wanted(struct hs_reactor *r, struct conn *c)
{
    uint32_t size = recv_group(r, c)->size, next;
    struct recv_wanted w = {.len = size};
    uint32_t ration = c->kind == CONN_CLIENT ? client_input_ration(r, c) : 0;

    if (ration > 0)
        return (struct recv_wanted){.len = ration, .once = true};
    if (c->kind != CONN_BUS || c->secure != NULL)
        return w;
    uint32_t len = c->framer.want > 0 ? c->framer.want : c->frame_len;
    uint8_t *to = framer_next(&c->framer, &next);
    w.large = len > size;
    if (to != NULL && c->held_n == 0 && (w.large || c->framer.want > 0))
        return (struct recv_wanted){.to = to, .len = next, .once = true, .large = w.large};
    w.once = c->framer.want > 0 && next > 0 && next < size;
    if (w.once)
        w.len = next;
    else if (c->framer.want == 0 && len > 0 && len < size)
        w.len = size / len * len;
    return w;
}

static const uint8_t *input(struct hs_reactor *r, struct conn *c, size_t *n)
{
    return c->secure == NULL ? recv_held(r, c, n) : secure_input(r, c, n);
}

static void input_used(struct hs_reactor *r, struct conn *c, size_t n)
{
    if (c->secure == NULL)
        recv_used(r, c, n);
    else
        secure_used(c, n);
}

static bool has_input(const struct conn *c)
{
    return c->secure == NULL ? c->held_n > 0 : secure_has_input(c);
}

static void park(struct hs_reactor *r, struct conn *c)
{
    if (!c->stuck)
        count_add(r->counts, COUNT_parked, 1);
    c->stuck = true;
    conn_set_run(r, c, RUN_PARKED);
}

void recv_frame_done(struct hs_reactor *r, struct hs_frame *frame)
{
    if (frame->level != SLAB_NONE) {
        slab_put(&r->slab, frame);
        return;
    }
    HS_ASSERT(r->lent_n > 0);
    r->lent_n--;
    bufs_unref(&r->bufs[0], frame->buf);
}

static void hand_over(struct hs_reactor *r, struct conn *c, struct hs_frame *frame,
                      const uint8_t *bytes, uint32_t len)
{
    struct hs_in in = {.kind = HS_IN_FRAME, .conn = conn_id(r, c), .frame = frame};
    enum hs_wire_err err = hs_wire_check(bytes, len, &in.view);

    if (err != HS_WIRE_OK) {
        dropped(r, c, bytes, len, err, false);
        recv_frame_done(r, frame);
        return;
    }
    if (hs_view_ext_err(&in.view) != HS_WIRE_OK)
        count_add(r->verdicts, (enum net_counter)hs_view_ext_err(&in.view), 1);
    if (c->secure != NULL && !secure_is_sender(r, c, &in.view)) {
        recv_frame_done(r, frame);
        return;
    }
    if (list_has(c, LINK_SILENT))
        list_remove(r, &r->silent, c);
    /* Small tree frames alternate with large batches, so lower the expected length only slowly. */
    c->frame_len =
        in.view.type == HS_MSG_TREE && c->frame_len > BUS_BUF ? c->frame_len / 8 * 7 : len;
    c->has_tree = c->has_tree || in.view.type == HS_MSG_TREE;
    window_fit(c, &in.view);
    if (in.view.gossip_n > 0) {
        hs_prefilter_gossip(hs_snapshot_begin(r->net->tables, r->ix), &in.view, &in.parsed);
        hs_snapshot_end(r->net->tables, r->ix);
    }
    push_frame(r, &in);
}

/* While buffers are scarce, a few small frames must not occupy a whole buffer. Copying a buffer
 * that is at least half full would only move the backlog from the sockets into the slab. */
static bool may_lend(struct hs_reactor *r, const struct conn *c)
{
    const struct buf_group *g = recv_group(r, c);

    return r->lent_n < LENT_MAX &&
           (g->posted >= g->n / LENT_PART || g->len[c->held_head] >= g->size / 2);
}

/* Returns the length of a complete frame at p that the owner may read in place, or else 0. */
static uint32_t whole_in_place(struct hs_reactor *r, const struct conn *c, const uint8_t *p,
                               size_t n)
{
    uint32_t len;

    if (c->secure != NULL || n == 0 || framer_is_partial(&c->framer) || !may_lend(r, c))
        return 0;
    bool whole = hs_wire_frame_len(p, n, r->net->conf.frame_max, &len) == HS_WIRE_OK && len <= n;
    return whole ? len : 0;
}

static void lend(struct hs_reactor *r, struct conn *c, const uint8_t *p, uint32_t len)
{
    struct buf_group *g = recv_group(r, c);

    r->lent_n++;
    hand_over(r, c, bufs_lend(g, c->held_head), p, len);
    recv_used(r, c, len);
}

/* Handles a full slab. If the owner holds no frame, incomplete frames hold all memory, and complete
 * one at a time in the reserve. After RESERVE_MS, the link with the oldest incomplete frame is
 * closed, which may be c. */
static void await_memory(struct hs_reactor *r, struct conn *c)
{
    struct conn *oldest = list_first(r, &r->partial);

    if (framer_use_reserve(&c->framer, &r->slab)) {
        r->reserve_ms = r->now_ms;
        conn_set_run(r, c, RUN_READY);
        return;
    }
    park(r, c);
    if (r->frames_out > 0 || oldest == NULL || r->now_ms - r->reserve_ms < RESERVE_MS)
        return;
    count_add(r->counts, COUNT_links_evicted, 1);
    conn_close(r, oldest, ENOMEM);
}

/* Starts or stops the timeout for an incomplete frame. */
static void keep_clock(struct hs_reactor *r, struct conn *c)
{
    bool unfinished = framer_is_partial(&c->framer) && c->framer.have != c->framer.want;

    if (list_has(c, LINK_CLOCK) && !unfinished) {
        list_remove(r, &r->partial, c);
    } else if (!list_has(c, LINK_CLOCK) && unfinished) {
        c->clock_ms = r->now_ms;
        list_append(r, &r->partial, c);
    }
}

/* After all input is processed: closes the connection at EOF, or else rearms its receive. */
static void rest(struct hs_reactor *r, struct conn *c)
{
    if (c->eof)
        conn_close(r, c, 0);
    else if (c->recv == RECV_IDLE && r->slab.is_reserve_out && recv_wanted(r, c).to != NULL)
        begin(r, c); /* needs no pooled buffer, so do not wait for paused links to free one */
    else if (c->recv == RECV_IDLE)
        conn_set_run(r, c, RUN_REARM);
}

/* Whether c may pass a frame to the owner now. If not, schedules c to resume later. */
static bool may_hand_over(struct hs_reactor *r, struct conn *c, int *budget)
{
    if (!push_room(r)) {
        park(r, c);
        return false;
    }
    if ((*budget)-- == 0) {
        conn_set_run(r, c, RUN_READY);
        return false;
    }
    c->stuck = false;
    return true;
}

/* While memory is scarce, delays the body of a large frame until the owner returns some memory. The
 * body can then be received into a full-size block without a copy. */
static bool waits_for_block(struct hs_reactor *r, const struct conn *c)
{
    return c->framer.want > recv_group(r, c)->size && c->framer.frame == NULL &&
           c->secure == NULL && c->held_n == 0 && !slab_is_ample(&r->slab) && r->frames_out > 0 &&
           r->now_ms - c->clock_ms < BLOCK_WAIT_MS;
}

static void work_bus(struct hs_reactor *r, struct conn *c)
{
    keep_clock(r, c);
    if (waits_for_block(r, c)) {
        park(r, c);
        return;
    }
    for (int budget = FRAMES_PER_TURN;;) {
        enum hs_wire_err err;
        size_t n, used;
        const uint8_t *p = input(r, c, &n);
        if (c->life == LIFE_CLOSING)
            return;
        uint32_t len = whole_in_place(r, c, p, n);
        if (len > 0) {
            if (!may_hand_over(r, c, &budget))
                return;
            lend(r, c, p, len);
            continue;
        }
        enum framer_result result =
            framer_feed(&c->framer, &r->slab, r->net->conf.frame_max, p, n, &used, &err);
        input_used(r, c, used);
        count_add(r->counts, COUNT_bytes_copied, used);
        keep_clock(r, c);
        switch (result) {
        case FRAMER_MORE:
            if (has_input(c))
                continue;
            rest(r, c);
            return;
        case FRAMER_WHOLE:
            if (!may_hand_over(r, c, &budget))
                return;
            struct hs_frame *frame = framer_take(&c->framer);
            hand_over(r, c, frame, frame->bytes, frame->len);
            if (c->life == LIFE_CLOSING)
                return;
            continue;
        case FRAMER_NO_MEMORY:
            await_memory(r, c);
            return;
        case FRAMER_SKIPS:
            dropped(r, c, NULL, 0, err, false);
            continue;
        case FRAMER_BAD:
            dropped(r, c, NULL, 0, err, true);
            conn_close(r, c, EPROTO);
            return;
        }
    }
}

static void stop(struct hs_reactor *r, struct conn *c)
{
    if (c->recv != RECV_ARMED)
        return;
    c->recv = RECV_CANCELLING;
    r->io->stop_receive(r, c);
}

void recv_stop_clients(struct hs_reactor *r)
{
    for (struct conn *next, *c = list_first(r, &r->idle); c != NULL; c = next) {
        next = list_next(r, &r->idle, c);
        stop(r, c);
    }
}

static void work_client(struct hs_reactor *r, struct conn *c)
{
    size_t n;

    for (const uint8_t *p; !c->ending && c->life != LIFE_DOOMED && (p = input(r, c, &n)) != NULL;) {
        (c->client->waiting ? client_keep : client_feed)(r, c, p, n);
        input_used(r, c, n);
    }
    if (c->life == LIFE_CLOSING)
        return;
    if (c->ending || c->life == LIFE_DOOMED)
        recv_drop_held(r, c); /* the client is about to close */
    else if (c->client->waiting && c->client->kept_n >= KEPT_MAX)
        stop(r, c); /* older kernels do not limit a multishot receive */
    else if (c->client->waiting || c->run == RUN_QUEUED)
        return; /* resume.c continues this client later */
    else if (c->eof && client_has_output(c)) {
        c->ending = true;
        conn_want_flush(r, c);
    } else if (!c->eof && !client_input_admits(r, c)) {
        stop(r, c);
        conn_set_run(r, c, RUN_PARKED);
    } else
        rest(r, c);
}

void recv_work(struct hs_reactor *r, struct conn *c)
{
    if (c->setup == SETUP_HANDSHAKE)
        shakes_input(r, c);
    if (c->setup == SETUP_HANDSHAKE || c->life == LIFE_CLOSING)
        return;
    if (c->kind == CONN_CLIENT)
        work_client(r, c);
    else
        work_bus(r, c);
    if (c->secure != NULL && c->life != LIFE_CLOSING)
        secure_keep(r, c);
}

static void failed(struct hs_reactor *r, struct conn *c, int err)
{
    if (err == ENOBUFS) {
        count_add(r->counts, COUNT_enobufs, 1);
    } else if (err != ECANCELED && err != EAGAIN) {
        conn_close(r, c, err);
        return;
    }
    if (c->run == RUN_NONE && c->held_n == 0)
        recv_work(r, c);
}

/* Stops receiving on a paused connection. An unlimited multishot receive would otherwise drain the
 * buffer pool or keep growing the session's input. */
static void stop_if_waiting(struct hs_reactor *r, struct conn *c)
{
    if (c->held_n >= HELD_MAX || c->run == RUN_QUEUED)
        stop(r, c);
}

void recv_done(struct hs_reactor *r, struct conn *c, int res, uint16_t buf, bool more)
{
    HS_ASSERT(c->recv != RECV_IDLE);
    if (!more)
        c->recv = RECV_IDLE;
    if (buf != BUF_NIL && (c->life == LIFE_CLOSING || c->ending || res <= 0))
        bufs_post(recv_group(r, c), buf);
    else if (buf != BUF_NIL)
        recv_hold(r, c, buf, (uint32_t)res);
    else if (res > 0 && c->life != LIFE_CLOSING && !c->ending)
        framer_came(&c->framer, r->net->conf.frame_max, (uint32_t)res);
    if (res > 0)
        count_add(r->counts, COUNT_bytes_in, (uint64_t)res);
    if (c->life == LIFE_CLOSING) {
        conn_settle(r, c);
        return;
    }
    if (res < 0) {
        failed(r, c, -res);
        return;
    }
    c->eof = c->eof || res == 0;
    if (c->run == RUN_NONE || c->run == RUN_REARM) {
        conn_set_run(r, c, RUN_NONE);
        recv_work(r, c);
    } else {
        if (c->run == RUN_QUEUED)
            recv_work(r, c); /* only copies the input to the session */
        stop_if_waiting(r, c);
    }
}
