/* tree.c - encodes and decodes the frames of the broadcast trees: message batches (runs) and
 * progress announcements (docs/internals/protocol.md).
 */
#include "wire_int.h"

enum {
    RUN_KEY = 16,
    RUN_FIRST = 32,
    RUN_COUNT = 40,
    RUN_FLAGS = 42,
    RUN_MARKED = 1,
    RUN_LAG_SHIFT = 2, /* the upper flag bits hold the batch's end position minus `stable` */
    A_FLAGS = 0,
    A_KEY = 1,
    A_INCARNATION = 9,
    A_NEXT = 17,
    A_HELD = 25,
    A_AGE = 29,
    A_LOWS = 33,
    A_KEY_SUM = A_LOWS + 8 * HS_TREE_LOWS,
    PATH_LEN = 4,
    SHORT_NEXT = 9,
    SHORT_LEN = 17,
};

_Static_assert(A_KEY_SUM + 8 + PATH_LEN == HS_ANNOUNCEMENT_MAX, "the length with positions");
_Static_assert(HS_RUN_HDR_LEN + WIRE_PUBLISH_LENS + HS_PUBLISH_MAX <= HS_FRAME_FLOOR,
               "every message fits into a run");

bool wire_run_valid(const struct hs_view *v)
{
    uint64_t off = HS_RUN_HDR_LEN;
    struct hs_run run;

    if (v->len < HS_RUN_HDR_LEN || v->len > HS_FRAME_FLOOR)
        return false;
    hs_wire_run(v, &run);
    for (uint32_t i = 0; i < run.messages_n; i++) {
        if (off + WIRE_PUBLISH_LENS > v->len)
            return false;
        off +=
            (uint64_t)WIRE_PUBLISH_LENS + hs_get32(v->frame + off) + hs_get32(v->frame + off + 4);
    }
    return off == v->len && run.messages_n > 0 && run.first < HS_TREE_NUMBER_MAX - run.messages_n;
}

void hs_wire_run(const struct hs_view *v, struct hs_run *run)
{
    *run = (struct hs_run){.key = hs_get64(v->frame + RUN_KEY),
                           .incarnation = hs_get64(v->frame + HS_OFF_RUN_INCARNATION),
                           .first = hs_get64(v->frame + RUN_FIRST),
                           .messages_n = hs_get16(v->frame + RUN_COUNT),
                           .is_marked = (hs_get16(v->frame + RUN_FLAGS) & RUN_MARKED) != 0};
    uint64_t end = run->first + run->messages_n,
             lag = hs_get16(v->frame + RUN_FLAGS) >> RUN_LAG_SHIFT;

    run->stable = lag == 0 || lag > end ? 0 : end - lag;
}

uint32_t hs_wire_build_run(uint8_t *dst, const struct hs_run *run,
                           const struct hs_publish *messages)
{
    uint32_t len = HS_RUN_HDR_LEN;
    uint64_t lag = run->first + run->messages_n - run->stable;

    if (run->stable == 0 || lag > UINT16_MAX >> RUN_LAG_SHIFT)
        lag = 0;
    for (uint32_t i = 0; i < run->messages_n; i++) {
        wire_put_publish_body(dst + len, &messages[i]);
        len += hs_wire_body_len(&messages[i]);
    }
    wire_put_light(dst, HS_MSG_RUN, len);
    hs_put64(dst + RUN_KEY, run->key);
    hs_put64(dst + HS_OFF_RUN_INCARNATION, run->incarnation);
    hs_put64(dst + RUN_FIRST, run->first);
    hs_put16(dst + RUN_COUNT, run->messages_n);
    hs_put16(dst + RUN_FLAGS, (uint16_t)(lag << RUN_LAG_SHIFT | (run->is_marked ? RUN_MARKED : 0)));
    return len;
}

uint32_t hs_wire_bodies(const struct hs_view *v, uint32_t skipped_n, uint32_t *messages_n)
{
    uint32_t off = HS_RUN_HDR_LEN;
    struct hs_publish p;

    if (v->type != HS_MSG_RUN) {
        *messages_n = 1;
        return wire_body_off(v);
    }
    *messages_n = hs_get16(v->frame + RUN_COUNT) - skipped_n;
    for (uint32_t i = 0; i < skipped_n; i++)
        off += hs_wire_read_body(v->frame + off, &p);
    return off;
}

/* The flags of the announcement at `off`, and which optional fields it has. */
static struct hs_announcement form_at(const struct hs_view *v, uint32_t off)
{
    struct hs_announcement a = {.flags = v->frame[off + A_FLAGS],
                                .has_path = (v->frame[HS_OFF_TREE_FLAGS] & HS_TREE_PATHS) != 0};

    a.has_key_sum = (a.flags & HS_TREE_PARENT) != 0 && !hs_announcement_is_short(&a) &&
                    (v->frame[HS_OFF_TREE_FLAGS] & HS_TREE_KEY_SUMS) != 0;
    return a;
}

static uint32_t announcement_len(const struct hs_announcement *a)
{
    uint32_t len = (a->flags & HS_TREE_PARENT) == 0 ? A_LOWS : A_KEY_SUM + (a->has_key_sum ? 8 : 0);

    return hs_announcement_is_short(a) ? SHORT_LEN : len + (a->has_path ? PATH_LEN : 0);
}

bool wire_tree_valid(const struct hs_view *v)
{
    uint32_t off = HS_TREE_HDR_LEN;

    while (off < v->len) {
        struct hs_announcement a = form_at(v, off);
        if (announcement_len(&a) > v->len - off || !hs_wire_announcement_next(v, &off, &a))
            return false;
        if (a.incarnation >= HS_TREE_NUMBER_MAX || a.next >= HS_TREE_NUMBER_MAX ||
            a.held_n > a.next)
            return false;
    }
    return off == v->len;
}

bool hs_wire_announcement_next(const struct hs_view *v, uint32_t *off, struct hs_announcement *a)
{
    if (*off >= v->len)
        return false;
    const uint8_t *p = v->frame + *off;

    *a = form_at(v, *off);
    *off += announcement_len(a);
    a->key = hs_get64(p + A_KEY);
    a->next = hs_get64(p + (hs_announcement_is_short(a) ? SHORT_NEXT : A_NEXT));
    if (hs_announcement_is_short(a))
        return true;
    a->incarnation = hs_get64(p + A_INCARNATION);
    a->age_ms = hs_get32(p + A_AGE);
    *((a->flags & HS_TREE_IDLE) != 0 ? &a->idle_ms : &a->held_n) = hs_get32(p + A_HELD);
    for (size_t k = 0; (a->flags & HS_TREE_PARENT) != 0 && k < HS_TREE_LOWS; k++)
        a->lows[k] = hs_get64(p + A_LOWS + 8 * k);
    a->key_sum = a->has_key_sum ? hs_get64(p + A_KEY_SUM) : 0;
    a->path = a->has_path ? hs_get32(v->frame + *off - PATH_LEN) : HS_PATH_UNKNOWN;
    return true;
}

uint32_t hs_wire_put_announcement(uint8_t *dst, const struct hs_announcement *a)
{
    uint32_t len = announcement_len(a);

    dst[A_FLAGS] = a->flags;
    hs_put64(dst + A_KEY, a->key);
    if (hs_announcement_is_short(a)) {
        hs_put64(dst + SHORT_NEXT, a->next);
        return len;
    }
    hs_put64(dst + A_INCARNATION, a->incarnation);
    hs_put64(dst + A_NEXT, a->next);
    hs_put32(dst + A_HELD, (a->flags & HS_TREE_IDLE) != 0 ? a->idle_ms : a->held_n);
    hs_put32(dst + A_AGE, a->age_ms);
    for (size_t k = 0; (a->flags & HS_TREE_PARENT) != 0 && k < HS_TREE_LOWS; k++)
        hs_put64(dst + A_LOWS + 8 * k, a->lows[k]);
    if (a->has_key_sum)
        hs_put64(dst + A_KEY_SUM, a->key_sum);
    if (a->has_path)
        hs_put32(dst + len - PATH_LEN, a->path);
    return len;
}

void hs_wire_finish_tree(uint8_t *dst, uint32_t received, uint8_t flags, uint32_t totlen)
{
    wire_put_light(dst, HS_MSG_TREE, totlen);
    hs_put32(dst + HS_OFF_TREE_RECEIVED, received);
    dst[HS_OFF_TREE_FLAGS] = flags;
}
