/* bus_input.c - turns a link's received bytes into validated frames for the owner.
 *
 * While the `in` ring or the slab is full, a link is parked: it keeps its buffers and is not
 * rearmed, so TCP slows the peer. No data is dropped.
 */
#include "bus/bus.h"
#include "tls/secure.h"

#include <errno.h>

struct recv_plan bus_recv_wanted(struct hs_reactor *r, struct conn *c)
{
    uint32_t size = recv_group(r, c)->size, next;
    struct recv_plan w = {.len = size};

    if (c->secure != NULL)
        return w;
    uint32_t len = c->framer.want > 0 ? c->framer.want : c->frame_len;
    uint8_t *to = framer_next(&c->framer, &next);
    w.large = len > size;
    if (to != NULL && c->input_n == 0 && (w.large || c->framer.want > 0))
        return (struct recv_plan){.to = to, .len = next, .once = true, .large = w.large};
    w.once = c->framer.want > 0 && next > 0 && next < size;
    if (w.once)
        w.len = next;
    else if (c->framer.want == 0 && len > 0 && len < size)
        w.len = size / len * len;
    return w;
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

static void pass_frame(struct hs_reactor *r, struct conn *c, struct hs_frame *frame,
                       const uint8_t *bytes, uint32_t len)
{
    struct hs_in in = {.kind = HS_IN_FRAME, .frame.conn = conn_id(r, c), .frame.memory = frame};
    enum hs_wire_err err = hs_wire_check(bytes, len, &in.frame.view);

    if (err != HS_WIRE_OK) {
        bad_frame_report(r, c, bytes, len, err, false);
        recv_frame_done(r, frame);
        return;
    }
    if (hs_view_ext_err(&in.frame.view) != HS_WIRE_OK)
        count_add(r->verdicts, (enum net_counter)hs_view_ext_err(&in.frame.view), 1);
    if (c->secure != NULL && !secure_is_sender(r, c, &in.frame.view)) {
        recv_frame_done(r, frame);
        return;
    }
    if (list_has(c, LINK_SILENT))
        list_remove(r, &r->silent, c);
    /* Small tree frames alternate with large batches, so lower the expected length only slowly. */
    c->frame_len =
        in.frame.view.type == HS_MSG_TREE && c->frame_len > BUS_BUF ? c->frame_len / 8 * 7 : len;
    c->has_tree = c->has_tree || in.frame.view.type == HS_MSG_TREE;
    window_fit(c, &in.frame.view);
    if (in.frame.view.type == HS_MSG_RUN)
        read_pause_add(r, c);
    if (in.frame.view.gossip_n > 0) {
        hs_prefilter_gossip(hs_snapshot_begin(r->net->tables, r->ix), &in.frame.view,
                            &in.frame.parsed);
        hs_snapshot_end(r->net->tables, r->ix);
    }
    to_owner_frame(r, &in);
}

/* While buffers are scarce, a few small frames must not occupy a whole buffer. Copying a buffer
 * that is at least half full would only move the backlog from the sockets into the slab. */
static bool may_lend(struct hs_reactor *r, const struct conn *c)
{
    const struct buf_group *g = recv_group(r, c);

    return r->lent_n < LENT_MAX &&
           (g->posted >= g->n / LENT_PART || g->len[c->input_head] >= g->size / 2);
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
    pass_frame(r, c, bufs_lend(g, c->input_head), p, len);
    input_consume(r, c, len);
}

/* Handles a full slab. If the owner has no frame, incomplete frames occupy all memory, and complete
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
    else if (c->recv == RECV_IDLE && r->slab.is_reserve_out && bus_recv_wanted(r, c).to != NULL)
        recv_begin(r, c); /* needs no pooled buffer, so do not wait for paused links to free one */
    else if (c->recv == RECV_IDLE)
        conn_set_run(r, c, RUN_REARM);
}

/* Whether c may pass a frame to the owner now. If not, schedules c to resume later. */
static bool may_pass_frame(struct hs_reactor *r, struct conn *c, int *budget)
{
    if (!to_owner_has_room(r)) {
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
           c->secure == NULL && c->input_n == 0 && !slab_is_ample(&r->slab) && r->frames_out > 0 &&
           r->now_ms - c->clock_ms < BLOCK_WAIT_MS;
}

void bus_process_input(struct hs_reactor *r, struct conn *c)
{
    keep_clock(r, c);
    if (waits_for_block(r, c)) {
        park(r, c);
        return;
    }
    for (int budget = FRAMES_PER_TURN;;) {
        enum hs_wire_err err;
        size_t n, used;
        const uint8_t *p = recv_plain(r, c, &n);
        if (c->life == LIFE_CLOSING)
            return;
        uint32_t len = whole_in_place(r, c, p, n);
        if (len > 0) {
            if (!may_pass_frame(r, c, &budget))
                return;
            lend(r, c, p, len);
            continue;
        }
        enum framer_result result =
            framer_feed(&c->framer, &r->slab, r->net->conf.frame_max, p, n, &used, &err);
        recv_plain_used(r, c, used);
        count_add(r->counts, COUNT_bytes_copied, used);
        keep_clock(r, c);
        switch (result) {
        case FRAMER_MORE:
            if (recv_has_plain(c))
                continue;
            rest(r, c);
            return;
        case FRAMER_WHOLE:
            if (!may_pass_frame(r, c, &budget))
                return;
            struct hs_frame *frame = framer_take(&c->framer);
            pass_frame(r, c, frame, frame->bytes, frame->len);
            if (c->life == LIFE_CLOSING)
                return;
            continue;
        case FRAMER_NO_MEMORY:
            await_memory(r, c);
            return;
        case FRAMER_SKIPS:
            bad_frame_report(r, c, NULL, 0, err, false);
            continue;
        case FRAMER_BAD:
            bad_frame_report(r, c, NULL, 0, err, true);
            conn_close(r, c, EPROTO);
            return;
        }
    }
}
