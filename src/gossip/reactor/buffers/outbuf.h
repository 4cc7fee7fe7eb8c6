/* outbuf.h - a client's output queue. */
#ifndef REACTOR_OUTBUF_H
#define REACTOR_OUTBUF_H

#include "hearsay/reactor.h"

#include <sys/uio.h>

/* A growing array whose bytes from `head` to `tail` are in use. */
struct fifo {
    uint8_t *bytes;
    uint32_t head, tail, cap;
};

struct hs_outbuf {
    struct fifo refs;    /* of struct ref */
    struct fifo copies;  /* the bytes between those references */
    uint32_t trailing_n; /* copied bytes behind the last reference */
    uint32_t len;        /* total unsent bytes */
    uint32_t exempt_n;   /* the part of len in shared bytes that have their own limit */
    uint32_t max;        /* limit on the rest of len; an overflow sets `over` and drops output */
    int64_t *meter;      /* counts the capacity of both arrays */
    bool over;
};

/* The arguments of one send. The caller sets the fields up to `left_n`, and zeroes the others. */
struct gather {
    struct iovec *iov;
    uint32_t iov_max;
    uint8_t *scratch; /* short pieces are joined here */
    size_t scratch_n;
    size_t left_n; /* bytes that may still be added */
    size_t len;
    uint32_t iov_n;
    bool ends_in_scratch;
};

/* Describes the first unsent bytes. The result is valid until the queue changes. */
void outbuf_gather(const struct hs_outbuf *b, struct gather *g);
void outbuf_advance(struct hs_outbuf *b, uint32_t sent);
/* Moves all output of `from`, of which nothing was sent, to the end of `to`. */
void outbuf_move(struct hs_outbuf *to, struct hs_outbuf *from);
bool outbuf_references(const struct hs_outbuf *b, const struct hs_shared *s);
/* Discards unsent output and frees the queue's memory. */
void outbuf_release(struct hs_outbuf *b);

#endif
