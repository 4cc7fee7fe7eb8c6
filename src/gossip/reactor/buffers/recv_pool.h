/* recv_pool.h - a reactor's pool of equal-sized, reference-counted receive buffers. Not
 * thread-safe.
 *
 * A buffer is taken only when data arrives, so idle connections use none. With io_uring, the
 * kernel takes it from a buffer ring; with epoll, bufs_take() does.
 *
 * The kernel cycles through the whole ring, so a full ring would always yield cache-cold memory.
 * The ring therefore gets only as many buffers as were recently needed, most recently used first.
 */
#ifndef REACTOR_RECV_POOL_H
#define REACTOR_RECV_POOL_H

#include "buffers/slab.h"

#include <liburing.h>

enum { BUF_NIL = 0xffff };

/* Each buffer starts with a struct hs_frame, which all frames in that buffer share. */
struct buf_group {
    struct io_uring_buf_ring *ring; /* NULL without an io_uring */
    uint8_t *mem;
    uint32_t n;      /* number of buffers; a power of two */
    uint32_t size;   /* bytes per buffer */
    uint32_t posted; /* free buffers, including those in the ring */
    uint32_t given;  /* free buffers in the kernel's ring */
    uint32_t fresh;  /* index of the first buffer that was never used */
    uint32_t depth;  /* target number of buffers in the ring */
    uint32_t wanted; /* demand for buffers since the last bufs_fill() */
    bool withheld;   /* the last bufs_fill() kept free buffers out of the ring */
    uint16_t id, free;
    uint16_t *next; /* per buffer: link in a connection's queue or the free list */
    uint16_t *refs; /* per buffer: 1 for the connection, plus 1 per frame in use */
    uint32_t *len;
};

/* Allocates n buffers of `size` bytes; n must be a power of two. `ring` may be NULL. Returns 0 or a
 * negative errno. Call bufs_close() even after a failure. */
int bufs_open(struct io_uring *ring, struct buf_group *g, uint16_t id, uint32_t n, uint32_t size);
/* Close the io_uring first, because it references the buffers. */
void bufs_close(struct buf_group *g);
struct hs_frame *bufs_frame(const struct buf_group *g, uint16_t buf);
void bufs_post(struct buf_group *g, uint16_t buf);
/* Returns BUF_NIL if no buffer is free. */
uint16_t bufs_take(struct buf_group *g);
/* Records that the kernel took a buffer from the ring. */
void bufs_taken(struct buf_group *g);
/* Records that the kernel found the ring empty. Returns true if free buffers had been withheld. */
bool bufs_missed(struct buf_group *g);
/* Refills the ring. Call before io_uring_enter(). */
void bufs_fill(struct buf_group *g);
/* Adds a reference for a frame that the owner will read in place. */
struct hs_frame *bufs_lend(struct buf_group *g, uint16_t buf);
void bufs_unref(struct buf_group *g, uint16_t buf);

#endif
