/* framer.c - frame reassembly that slow senders cannot use to exhaust memory.
 *
 * A peer may announce a large frame and then send it very slowly. A frame therefore gets a
 * full-size block at once only while most of the slab is free and such a block exists. Otherwise
 * the block doubles as data arrives, which at most doubles the bytes copied.
 */
#include "bus/framer.h"

#include <string.h>

enum { SKIP_MAX = (1 << 30) + (1 << 20) }; /* Redis accepts commands of 1 GiB by default */

static uint32_t min_u32(size_t a, size_t b)
{
    return (uint32_t)(a < b ? a : b);
}

/* Reads the length prefix. Returns false if the prefix is incomplete or invalid. */
static bool learn_length(struct framer *f, uint32_t frame_max, const uint8_t *p, size_t n,
                         size_t *used, enum hs_wire_err *err)
{
    *err = f->have == 0 ? HS_WIRE_MORE : hs_wire_frame_len(f->peek, f->have, frame_max, &f->want);
    while (*err == HS_WIRE_MORE && *used < n && f->have < HS_FRAME_PEEK) {
        f->peek[f->have++] = p[(*used)++];
        *err = hs_wire_frame_len(f->peek, f->have, frame_max, &f->want);
    }
    if (*err != HS_WIRE_OK)
        f->want = 0;
    /* HS_FRAME_PEEK bytes always suffice to determine the length. */
    HS_ASSERT(*err != HS_WIRE_MORE || f->have < HS_FRAME_PEEK);
    return *err == HS_WIRE_OK;
}

static void move_to(struct framer *f, struct slab *slab, struct hs_frame *larger)
{
    if (f->frame != NULL) {
        memcpy(larger->bytes, f->frame->bytes, f->have);
        slab_put(slab, f->frame);
    } else {
        memcpy(larger->bytes, f->peek, f->have);
    }
    f->frame = larger;
}

bool framer_use_reserve(struct framer *f, struct slab *slab)
{
    struct hs_frame *reserve = slab_get_reserve(slab);

    if (reserve != NULL)
        move_to(f, slab, reserve);
    return reserve != NULL;
}

/* Starts to discard an oversized frame. Redis and Valkey relay pub/sub and module messages of any
 * size; an oversized frame of another type means that the stream is corrupt. */
static enum framer_result begin_skip(struct framer *f, const uint8_t *p, size_t n, size_t *used)
{
    uint32_t len = hs_get32(f->peek + HS_OFF_TOTLEN);

    if (len > SKIP_MAX)
        return FRAMER_BAD;
    while (*used < n && f->have < HS_FRAME_PEEK)
        f->peek[f->have++] = p[(*used)++];
    if (f->have < HS_FRAME_PEEK)
        return FRAMER_MORE;
    if (!hs_wire_has_payload(f->peek))
        return FRAMER_BAD;
    *f = (struct framer){.skip_n = len - HS_FRAME_PEEK};
    return FRAMER_SKIPS;
}

/* Grows the block to fit n more bytes, or the whole frame if memory is plentiful. */
static bool make_room(struct framer *f, struct slab *slab, size_t n)
{
    uint32_t least = min_u32((size_t)f->have + n, f->want);
    uint32_t best = slab_is_ample(slab) ? f->want : least;
    uint32_t size = f->frame != NULL ? f->frame->size : 0;

    if (size >= best)
        return true;
    struct hs_frame *larger = slab_get(slab, best);
    if (larger == NULL && size >= least)
        return true;
    if (larger == NULL) /* the slab may be fragmented */
        larger = slab_get(slab, least);
    if (larger == NULL)
        return false;
    move_to(f, slab, larger);
    return true;
}

enum framer_result framer_feed(struct framer *f, struct slab *slab, uint32_t frame_max,
                               const uint8_t *p, size_t n, size_t *used, enum hs_wire_err *err)
{
    *used = 0;
    *err = HS_WIRE_OK;
    if (f->skip_n > 0) {
        *used = min_u32(n, f->skip_n);
        f->skip_n -= (uint32_t)*used;
        return FRAMER_MORE;
    }
    if (f->want == 0 && !learn_length(f, frame_max, p, n, used, err)) {
        if (*err == HS_WIRE_TOO_LONG)
            return begin_skip(f, p, n, used);
        return *err == HS_WIRE_MORE ? FRAMER_MORE : FRAMER_BAD;
    }
    HS_ASSERT(f->have <= f->want && f->want <= frame_max);
    if (!make_room(f, slab, n - *used))
        return FRAMER_NO_MEMORY;
    HS_ASSERT(f->frame != NULL);

    uint32_t take = min_u32(n - *used, f->want - f->have);
    if (take > 0)
        memcpy(f->frame->bytes + f->have, p + *used, take);
    f->have += take;
    *used += take;
    if (f->have < f->want)
        return FRAMER_MORE;
    f->frame->len = f->want;
    return FRAMER_WHOLE;
}

uint8_t *framer_next(struct framer *f, uint32_t *n)
{
    uint8_t *to = f->peek;

    if (f->want == 0) { /* the signature and the length field usually suffice */
        *n = (f->have < HS_OFF_VER ? HS_OFF_VER : HS_FRAME_PEEK) - f->have;
    } else {
        bool has_room = f->frame != NULL && f->frame->size >= f->want;
        *n = f->want - f->have;
        to = has_room ? f->frame->bytes : NULL;
    }
    return to != NULL && *n > 0 && f->skip_n == 0 ? to + f->have : NULL;
}

void framer_came(struct framer *f, uint32_t frame_max, uint32_t n)
{
    f->have += n;
    HS_ASSERT(f->have <= (f->want == 0 ? HS_FRAME_PEEK : f->want));
    if (f->want == 0 && hs_wire_frame_len(f->peek, f->have, frame_max, &f->want) != HS_WIRE_OK)
        f->want = 0; /* the next framer_feed() reports any error */
}

struct hs_frame *framer_take(struct framer *f)
{
    struct hs_frame *frame = f->frame;

    HS_ASSERT(frame != NULL && f->have == f->want);
    *f = (struct framer){0};
    return frame;
}

void framer_reset(struct framer *f, struct slab *slab)
{
    if (f->frame != NULL)
        slab_put(slab, f->frame);
    *f = (struct framer){0};
}
