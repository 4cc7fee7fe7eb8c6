/* slab.h - a fixed-size buddy allocator for one reactor's received frames.
 *
 * Any mix of frame sizes shares one limit. Metadata is stored outside the region, so unused pages
 * are never touched. Only the reactor's thread uses the slab; the owner returns frames through the
 * `frames` ring.
 */
#ifndef REACTOR_SLAB_H
#define REACTOR_SLAB_H

#include "hearsay/base.h"

enum {
    SLAB_PAGE = 4096, /* the smallest block */
    SLAB_NONE = 0xff,
    SLAB_LEVELS_MAX = 16 /* the largest block is SLAB_PAGE << 15 */
};

/* The header of a slab block, or of a receive buffer if `level` is SLAB_NONE. */
struct hs_frame {
    uint32_t len;  /* frame length, set once the frame is complete */
    uint32_t size; /* capacity of `bytes` */
    uint8_t level;
    uint16_t buf; /* index of the receive buffer */
    uint8_t pad[52];
    uint8_t bytes[];
};

struct slab_page {
    hs_ix prev, next; /* neighbours in a free list */
    uint8_t level;    /* the block that starts here has 1 << level pages */
    bool free;        /* a free block starts here */
};

struct slab {
    uint8_t *mem;
    struct slab_page *pages;
    uint32_t pages_n;
    uint32_t levels_n;
    hs_ix free[SLAB_LEVELS_MAX];
    uint64_t used; /* bytes in allocated blocks */
    bool is_reserve_out;
};

/* Memory counts as scarce once a quarter of the slab is allocated. */
enum { SLAB_AMPLE_PART = 4 };

/* Creates a slab for frames of up to frame_max bytes. bytes_max is rounded down to a multiple of
 * the largest block, with a minimum of two blocks. Returns 0 or a negative errno. */
int slab_init(struct slab *s, uint32_t bytes_max, uint32_t frame_max);
void slab_fini(struct slab *s);
/* Returns a block for at least `size` bytes, or NULL if none is free. */
struct hs_frame *slab_get(struct slab *s, uint32_t size);
/* Returns the single maximum-size reserve block, or NULL if it is in use. The reserve lets one
 * frame complete when incomplete frames occupy all other memory. */
struct hs_frame *slab_get_reserve(struct slab *s);
void slab_put(struct slab *s, struct hs_frame *f);

static inline bool slab_is_ample(const struct slab *s)
{
    return s->used < (uint64_t)s->pages_n * SLAB_PAGE / SLAB_AMPLE_PART;
}

#endif
