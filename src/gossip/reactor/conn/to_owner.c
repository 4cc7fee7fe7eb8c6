/* to_owner.c - passes entries to the owner, and handles a full `in` ring.
 *
 * While the ring is full, frames stay with their parked connection. Other entries wait in order in
 * `pending`, and no frame overtakes them. `pending` is bounded because:
 * - New connections are refused once PENDING_GATE entries wait.
 * - A connection adds at most three entries: securing or request, up, and down.
 * - An `out` entry adds at most three, and the owner stops reading `in` while `out` is full.
 *
 * The reactor consumes `out` even while `in` is full. Otherwise the two threads would deadlock.
 */
#include "conn/conn.h"

static bool push(struct hs_reactor *r, const struct hs_in *in)
{
    if (!hs_in_ring_push(&r->in, in))
        return false;
    r->wake_owner = true;
    return true;
}

void to_owner(struct hs_reactor *r, const struct hs_in *in)
{
    HS_ASSERT(in->kind != HS_IN_FRAME);
    if (r->pending_n == 0 && push(r, in))
        return;
    HS_ASSERT(r->pending_n < r->pending_max);
    memcpy(r->pending[(r->pending_head + r->pending_n) % r->pending_max].in, in, HS_IN_SHORT_SIZE);
    r->pending_n++;
}

void to_owner_flush(struct hs_reactor *r)
{
    while (r->pending_n > 0) {
        struct hs_in in = {0};
        memcpy(&in, r->pending[r->pending_head].in, HS_IN_SHORT_SIZE);
        if (!push(r, &in))
            return;
        r->pending_head = (r->pending_head + 1) % r->pending_max;
        r->pending_n--;
    }
}

/* Only this thread pushes, so free space cannot disappear after the check. */
bool to_owner_has_room(struct hs_reactor *r)
{
    return r->pending_n == 0 && hs_in_ring_size(&r->in) < r->in_slots - 1;
}

/* Wakes the owner only if a publisher may be waiting for space. Otherwise the owner collects chunks
 * when it next runs, and polls if it is short of them. Nothing waits for blocks of the repair
 * buffer. */
void to_owner_chunk(struct hs_reactor *r, struct hs_chunk *chunk, const struct hs_outline *outline,
                    bool control)
{
    struct hs_chunk_ref ref = {.chunk = chunk, .lender = outline == NULL ? NULL : outline->lender};

    r->wake_owner = r->wake_owner || (!control && !chunk->cache);
    bool pushed = hs_chunk_ring_push(&r->chunks, &ref);

    HS_ASSERT(pushed); /* the ring has a slot for every outstanding reference */
}

void to_owner_dial_failed(struct hs_reactor *r, uint32_t dial, enum hs_dial_outcome outcome,
                          int err)
{
    struct hs_in in = {.kind = HS_IN_DIAL_FAILED, .dial_failed = {dial, outcome, err}};

    count_add(r->counts, COUNT_dial_failed, 1);
    to_owner(r, &in);
}

/* Hands a frame to the owner, and records how soon the owner must be woken. */
void to_owner_frame(struct hs_reactor *r, struct hs_in *in)
{
    count_add(r->counts, COUNT_frames, 1);
    r->frames_out++;
    in->frame.received_ms = (uint32_t)r->now_ms;
    bool pushed = hs_in_ring_push(&r->in, in);
    HS_ASSERT(pushed); /* the caller checked to_owner_has_room() */
    if (hs_view_is_news(&in->frame.view)) {
        r->has_news = true;
        return;
    }
    r->heartbeats_n++;
    r->wake_owner = r->wake_owner || in->frame.view.type > HS_MSG_PONG;
}
