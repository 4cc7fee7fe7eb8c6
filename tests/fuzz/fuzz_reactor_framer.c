/* fuzz_reactor_framer.c - frames out of a stream that comes in pieces, with little memory.
 *
 * However the stream is cut, and whoever has the blocks meanwhile, what comes out is
 * what lies in it: the same frames, or the same error after the same frame. A piece
 * is a copy of exact size, so that a read past it is seen.
 */
#include "bus/framer.h"

#include <stdlib.h>
#include <string.h>

enum { FRAME_MAX = 12000, SLAB_BYTES = 32768, TAKEN_MAX = 8 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct run {
    const uint8_t *stream; /* from the first frame on that has not come out */
    size_t n;
    struct slab slab;
    struct framer framer;
    struct hs_frame *taken[TAKEN_MAX]; /* blocks that others have */
    uint32_t taken_n;
    bool over;
};

static void expect_frame(struct run *r)
{
    struct hs_frame *frame = framer_take(&r->framer);
    uint32_t len = 0;

    HS_ASSERT(hs_wire_frame_len(r->stream, r->n, FRAME_MAX, &len) == HS_WIRE_OK);
    HS_ASSERT(frame->len == len && len <= r->n && memcmp(frame->bytes, r->stream, len) == 0);
    r->stream += len;
    r->n -= len;
    slab_put(&r->slab, frame);
}

static void feed(struct run *r, const uint8_t *p, size_t n)
{
    uint8_t *piece = malloc(n);
    enum hs_wire_err err;
    uint32_t len;

    HS_ASSERT(piece != NULL);
    memcpy(piece, p, n);
    for (size_t at = 0, used;; at += used) {
        bool was_skipping = r->framer.skip_n > 0;
        enum framer_result result =
            framer_feed(&r->framer, &r->slab, FRAME_MAX, piece + at, n - at, &used, &err);
        HS_ASSERT(used <= n - at);
        if (result == FRAMER_WHOLE) {
            expect_frame(r);
        } else if (result == FRAMER_SKIPS) {
            len = hs_get32(r->stream + HS_OFF_TOTLEN);
            HS_ASSERT(len > FRAME_MAX && hs_wire_has_payload(r->stream));
            len = len < r->n ? len : (uint32_t)r->n;
            r->stream += len;
            r->n -= len;
        } else if (was_skipping) {
            HS_ASSERT(result == FRAMER_MORE);
            if (used == n - at)
                break;
        } else if (result == FRAMER_NO_MEMORY) {
            HS_ASSERT(r->taken_n > 0);
            slab_put(&r->slab, r->taken[--r->taken_n]);
        } else {
            r->over = result == FRAMER_BAD;
            HS_ASSERT(r->over ? err == hs_wire_frame_len(r->stream, r->n, FRAME_MAX, &len)
                              : used == n - at);
            break;
        }
    }
    free(piece);
}

/* The next bytes as a socket would write them where the framer wants them; how many of n. */
static size_t receive(struct run *r, const uint8_t *p, size_t n)
{
    uint32_t wanted;
    uint8_t *to = framer_next(&r->framer, &wanted);

    if (to == NULL)
        return 0;
    wanted = wanted < n ? wanted : (uint32_t)n;
    memcpy(to, p, wanted);
    framer_came(&r->framer, FRAME_MAX, wanted);
    feed(r, p, 0);
    return wanted;
}

/* Nothing is left that should have come out. */
static void finish(struct run *r)
{
    uint32_t len;
    enum hs_wire_err err = hs_wire_frame_len(r->stream, r->n, FRAME_MAX, &len);

    HS_ASSERT(r->over || err == HS_WIRE_MORE || (err == HS_WIRE_OK && len > r->n) ||
              (err == HS_WIRE_TOO_LONG && r->n < HS_FRAME_PEEK));
    framer_reset(&r->framer, &r->slab);
    while (r->taken_n > 0)
        slab_put(&r->slab, r->taken[--r->taken_n]);
    HS_ASSERT(r->slab.used == 0);
    slab_fini(&r->slab);
}

/* The input: how many blocks are taken, and from 128 on that every other piece begins to come
 * straight into the framer; how many sizes of pieces follow, those, and the
 * stream. The sizes come again and again; without any it comes in one piece. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    size_t sizes_n = size < 2 ? 0 : data[1];

    if (size < 2 + sizes_n)
        return 0;
    struct run r = {.stream = data + 2 + sizes_n, .n = size - 2 - sizes_n};
    const uint8_t *p = r.stream, *end = data + size;

    HS_ASSERT(slab_init(&r.slab, SLAB_BYTES, FRAME_MAX) == 0);
    while (r.taken_n < data[0] % (TAKEN_MAX + 1U))
        r.taken[r.taken_n++] = slab_get(&r.slab, 1);
    for (size_t i = 0, n; p < end && !r.over; p += n, i++) {
        size_t left = (size_t)(end - p), x = sizes_n == 0 ? left : data[2 + i % sizes_n];
        n = sizes_n == 0 ? left : 1 + x * x / 16; /* small ones mostly, and up to 4,064 */
        n = n < left ? n : left;
        size_t straight = i % 2 == 1 && data[0] >= 128 ? receive(&r, p, n) : 0;
        if (!r.over)
            feed(&r, p + straight, n - straight);
    }
    finish(&r);
    return 0;
}
