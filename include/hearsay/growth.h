/* growth.h - buffers that grow without a second copy of their contents, within a quota.
 *
 * Threads: any; a buffer belongs to one thread.
 * Memory:  free a buffer with hs_free().
 */
#ifndef HEARSAY_GROWTH_H
#define HEARSAY_GROWTH_H

#include "hearsay/base.h"

/* A capacity doubles up to this size, and is a multiple of this size from there on. */
enum { HS_GROWTH_STEP = 4 << 20 };

struct hs_quota {
    bool (*take)(struct hs_quota *q, size_t bytes); /* may block; false refuses the growth */
};

/* Raises *max, the capacity of *p, to at least `needed`, and keeps the first `used` bytes. *p and
 * quota may be NULL. False if the quota or the memory is exhausted; the buffer then is unchanged.
 */
bool hs_grow(char **p, size_t *max, size_t used, size_t needed, struct hs_quota *quota);

#endif
