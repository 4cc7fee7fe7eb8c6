/* bufs.h - memory that is received into.
 *
 * A group of equal buffers. One is taken when bytes have come, so that an idle
 * connection needs none: by the kernel from an io_uring's buffer ring, by
 * bufs_take() without one. Whoever reads what is in it counts, and the last
 * one's end posts it again. Belongs to the reactor's thread.
 *
 * An io_uring uses the buffers of its ring in turn: with all of them there, each message would
 * be copied into memory that no cache has any more. So its ring has only as many as turns have
 * needed lately, and gets the one first that was used last.
 */
#ifndef NET_BUFS_H
#define NET_BUFS_H

#include "slab.h"

#include <liburing.h>

enum { BUF_NIL = 0xffff };

/* Provided buffers, each behind a struct hs_frame that stands for all frames in it. */
struct buf_group {
    struct io_uring_buf_ring *ring; /* NULL without an io_uring */
    uint8_t *mem;
    uint32_t n;      /* a power of two */
    uint32_t size;   /* of one */
    uint32_t posted; /* free to be received into, */
    uint32_t given;  /* so many of them in the ring, */
    uint32_t fresh;  /* and those from here on have no memory yet */
    uint32_t depth;  /* how many the ring is to have */
    uint32_t wanted; /* by receives, since it was filled */
    bool withheld;   /* there were more then */
    uint16_t id, free;
    uint16_t *next; /* of a held buffer, and of a free one that is not in the ring */
    uint16_t *refs; /* its connection's, and one for each frame in it that is lent */
    uint32_t *len;
};

/* n buffers of size bytes; n is a power of two. ring may be NULL. 0 or a negative errno,
 * and then bufs_close() frees what there is. */
int bufs_open(struct io_uring *ring, struct buf_group *g, uint16_t id, uint32_t n, uint32_t size);
/* After the ring, which knows them. */
void bufs_close(struct buf_group *g);
struct hs_frame *bufs_frame(const struct buf_group *g, uint16_t buf);
void bufs_post(struct buf_group *g, uint16_t buf);
/* BUF_NIL if there is none. */
uint16_t bufs_take(struct buf_group *g);
/* The kernel has taken one from the ring. */
void bufs_taken(struct buf_group *g);
/* It found none there. False if it had been given all that were free. */
bool bufs_missed(struct buf_group *g);
/* Before the kernel is entered. */
void bufs_fill(struct buf_group *g);
/* One more frame that lies in it is lent. */
struct hs_frame *bufs_lend(struct buf_group *g, uint16_t buf);
/* One of those who need it does so no longer. */
void bufs_unref(struct buf_group *g, uint16_t buf);

#endif
