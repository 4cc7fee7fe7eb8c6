/* buffer.h - text that is built piece by piece, in growing or in fixed memory.
 *
 * A zeroed buffer is empty, and grows. Once anything has been put, a NUL follows the text.
 *
 * Threads: any; a buffer belongs to one thread. A fixed buffer never allocates.
 * Memory:  release a growing buffer with hs_buffer_free(), or keep its `p` for hs_free().
 * Errors:  a lack of room sets `failed`, and all later pieces are dropped, so only the reader of
 *          the text needs a check. A fixed buffer keeps the bytes that fit, as snprintf() does.
 */
#ifndef HEARSAY_BUFFER_H
#define HEARSAY_BUFFER_H

#include "hearsay/growth.h"

#include <stdarg.h>
#include <string.h>

struct hs_buffer {
    char *p;
    size_t n, max;          /* the text's length, and the capacity including the NUL */
    struct hs_quota *quota; /* limits the growth; may be NULL */
    bool is_fixed, failed;
};

/* An empty buffer in the caller's memory; size > 0. */
struct hs_buffer hs_buffer_fixed(char *p, size_t size);
/* Leaves a zeroed buffer. */
void hs_buffer_free(struct hs_buffer *b);

/* Makes room for n more bytes and the NUL, or sets `failed` and returns false. The caller may write
 * those bytes at p + n, and then calls hs_buffer_advance(). */
bool hs_buffer_reserve(struct hs_buffer *b, size_t n);

static inline void hs_buffer_advance(struct hs_buffer *b, size_t n)
{
    b->n += n;
    b->p[b->n] = '\0';
}

/* The rare cases of hs_buffer_put(). */
void hs_buffer_put_slowly(struct hs_buffer *b, const void *p, size_t n);

/* p may be NULL if n is 0. Inline, because most pieces have a short, constant length. */
static inline void hs_buffer_put(struct hs_buffer *b, const void *p, size_t n)
{
    if (n == 0 || n >= b->max - b->n || b->failed) {
        hs_buffer_put_slowly(b, p, n);
        return;
    }
    memcpy(b->p + b->n, p, n);
    hs_buffer_advance(b, n);
}

static inline void hs_buffer_puts(struct hs_buffer *b, const char *text)
{
    hs_buffer_put(b, text, strlen(text));
}

/* Decimal numbers, several times faster than with hs_buffer_printf(). */
void hs_buffer_put_uint(struct hs_buffer *b, uint64_t number);
void hs_buffer_put_int(struct hs_buffer *b, int64_t number);

void hs_buffer_printf(struct hs_buffer *b, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
void hs_buffer_vprintf(struct hs_buffer *b, const char *fmt, va_list args)
    __attribute__((format(printf, 2, 0)));

#endif
