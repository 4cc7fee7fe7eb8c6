/* outbuf.h - a client's output buffer. */
#ifndef REACTOR_OUTBUF_H
#define REACTOR_OUTBUF_H

#include "hearsay/reactor.h"

#include <sys/uio.h>

/* A contiguous range of output. */
struct piece {
    struct hs_shared *shared; /* NULL if the range is in hs_outbuf.bytes */
    uint32_t off, len;        /* the unsent part */
};

struct hs_outbuf {
    uint8_t *bytes; /* storage for copied output */
    uint32_t used, cap;
    uint32_t expected; /* the copied bytes of the previous send; outlasts outbuf_release() */
    struct piece *pieces;
    uint32_t first, pieces_n, pieces_cap; /* `first` is the first unsent piece */
    uint32_t len;                         /* total unsent bytes */
    uint32_t exempt_n; /* the part of len in shared bytes that have their own limit */
    uint32_t max;      /* limit on the rest of len; an overflow sets `over` and drops output */
    uint32_t charged;  /* bytes added to *meter for `bytes` and `pieces` */
    uint64_t *meter;   /* the reactor's memory counter, or NULL; shared bytes count once */
    bool over;
};

/* Describes up to bytes_max unsent bytes in up to `max` iovecs, and returns the iovec count. */
uint32_t outbuf_iov(const struct hs_outbuf *b, struct iovec *iov, uint32_t max, size_t bytes_max);
void outbuf_advance(struct hs_outbuf *b, uint32_t sent);
bool outbuf_holds(const struct hs_outbuf *b, const struct hs_shared *s);
/* Returns the buffer's own memory plus its proportional share of each shared block. */
size_t outbuf_share_of_memory(const struct hs_outbuf *b);
/* Discards unsent output and frees the buffer's memory. */
void outbuf_release(struct hs_outbuf *b);

#endif
