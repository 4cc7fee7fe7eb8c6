/* framer.h - from a stream of bytes to whole frames, for one connection.
 *
 * Bytes only: no socket, no clock, no ring. Nothing is held between frames;
 * the few bytes before a length is known live in the connection itself.
 */
#ifndef NET_FRAMER_H
#define NET_FRAMER_H

#include "slab.h"

#include "hearsay/wire.h"

struct framer {
    struct hs_frame *frame; /* what is being assembled, or NULL */
    uint32_t have, want;    /* bytes in hand; length of the frame, 0 unknown */
    uint32_t skip_n;        /* bytes of an oversized message that are still to be discarded */
    uint8_t peek[HS_FRAME_PEEK];
};

enum framer_result {
    FRAMER_MORE,      /* all bytes consumed, no whole frame yet */
    FRAMER_WHOLE,     /* framer_take() it, then go on */
    FRAMER_NO_MEMORY, /* the slab is full: again later, with the bytes not used */
    FRAMER_SKIPS,     /* an oversized message begins, and will be discarded: go on */
    FRAMER_BAD,       /* the stream is lost: *err says why */
};

/* Consumes at most n bytes, *used of them, and stops at the end of a frame. A
 * whole frame that was not taken yet is reported again, with nothing used. */
enum framer_result framer_feed(struct framer *f, struct slab *slab, uint32_t frame_max,
                               const uint8_t *p, size_t n, size_t *used, enum hs_wire_err *err);
/* Where the next *n bytes may be received without a copy: what tells a frame's length, and then
 * its rest. NULL while there is no block for all of it, or it is whole. */
uint8_t *framer_next(struct framer *f, uint32_t *n);
/* n of them are there. */
void framer_came(struct framer *f, uint32_t frame_max, uint32_t n);
/* The whole frame; the caller gives it back to the slab. */
struct hs_frame *framer_take(struct framer *f);
/* After FRAMER_NO_MEMORY: moves the frame to the slab's reserve. False if that is in use. */
bool framer_use_reserve(struct framer *f, struct slab *slab);
/* Forgets an unfinished frame. */
void framer_reset(struct framer *f, struct slab *slab);

static inline bool framer_is_partial(const struct framer *f)
{
    return f->have > 0 || f->skip_n > 0;
}

#endif
