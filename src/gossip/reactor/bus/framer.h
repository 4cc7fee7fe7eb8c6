/* framer.h - reassembles one connection's byte stream into frames, without any I/O.
 *
 * No memory is allocated between frames. Bytes are stored inline until the frame's length is known.
 */
#ifndef REACTOR_FRAMER_H
#define REACTOR_FRAMER_H

#include "buffers/slab.h"

#include "hearsay/wire.h"

struct framer {
    struct hs_frame *frame; /* the frame being assembled, or NULL */
    uint32_t have, want;    /* bytes received; frame length, or 0 if not yet known */
    uint32_t skip_n;        /* bytes of an oversized message that are still to be discarded */
    uint8_t peek[HS_FRAME_PEEK];
};

enum framer_result {
    FRAMER_MORE,      /* all bytes consumed, no whole frame yet */
    FRAMER_WHOLE,     /* a frame is complete: call framer_take() */
    FRAMER_NO_MEMORY, /* the slab is full: retry later with the unconsumed bytes */
    FRAMER_SKIPS,     /* an oversized message begins and will be discarded: keep feeding */
    FRAMER_BAD,       /* the stream is corrupt; *err has the reason */
};

/* Consumes up to n bytes, stops at the end of a frame, and stores the count in *used. Until a
 * complete frame is taken, further calls return FRAMER_WHOLE and consume nothing. */
enum framer_result framer_feed(struct framer *f, struct slab *slab, uint32_t frame_max,
                               const uint8_t *p, size_t n, size_t *used, enum hs_wire_err *err);
/* Returns where to receive the next *n bytes without a copy: first the length prefix, then the
 * rest. Returns NULL if the frame is complete, is being skipped, or has no full-size block. */
uint8_t *framer_next(struct framer *f, uint32_t *n);
/* Records that n bytes were received at the address from framer_next(). */
void framer_came(struct framer *f, uint32_t frame_max, uint32_t n);
/* Detaches the complete frame. The caller must return it to the slab. */
struct hs_frame *framer_take(struct framer *f);
/* After FRAMER_NO_MEMORY: moves the frame to the slab's reserve. False if that is in use. */
bool framer_use_reserve(struct framer *f, struct slab *slab);
/* Discards an incomplete frame. */
void framer_reset(struct framer *f, struct slab *slab);

static inline bool framer_is_partial(const struct framer *f)
{
    return f->have > 0 || f->skip_n > 0;
}

#endif
