/* outbuf.c - a client's output buffer: a sequence of copied and shared pieces.
 *
 * Small replies are copied. Large data for many clients is sent by reference.
 *
 * `max` limits the unsent bytes of both kinds together. A slow client therefore pins no more memory
 * than copies would take, apart from one partly sent block.
 */
#include "buffers/outbuf.h"

#include <string.h>

enum {
    BYTES_FIRST = 4096, /* initial capacity */
    PIECES_FIRST = 8,
    SLACK_MAX = 512 * 1024, /* most spare capacity that is charged; the rest is not resident */
    SHARED_MIN = 2048,      /* fewer bytes are cheaper to copy than to send as an iovec */
};

void hs_shared_hold(struct hs_shared *s)
{
    HS_ASSERT(s->refs > 0);
    s->refs++;
}

void hs_shared_release(struct hs_shared *s)
{
    HS_ASSERT(s->refs > 0);
    if (--s->refs == 0)
        s->last(s);
}

static void meter_add(struct hs_outbuf *b, int64_t bytes)
{
    if (b->meter != NULL)
        *b->meter += (uint64_t)bytes;
}

static void charge(struct hs_outbuf *b)
{
    uint32_t bytes = b->cap < b->used + SLACK_MAX ? b->cap : b->used + SLACK_MAX;

    bytes += b->pieces_cap * (uint32_t)sizeof(b->pieces[0]);
    if (bytes > b->charged) {
        meter_add(b, bytes - b->charged);
        b->charged = bytes;
    }
}

static void drop_shared(struct hs_outbuf *b, struct hs_shared *s)
{
    if (--s->queued_n == 0 && !s->has_own_limit)
        meter_add(b, -(int64_t)s->len);
    hs_shared_release(s);
}

size_t outbuf_share_of_memory(const struct hs_outbuf *b)
{
    size_t bytes = b->charged;

    for (uint32_t i = b->first; i < b->pieces_n; i++)
        if (b->pieces[i].shared != NULL && !b->pieces[i].shared->has_own_limit)
            bytes += b->pieces[i].shared->len / b->pieces[i].shared->queued_n;
    return bytes;
}

/* Reallocates to `cap` bytes and preserves the first n. On failure, returns NULL and keeps
 * `old`. */
static void *grown(void *old, size_t n, size_t cap)
{
    void *larger = hs_alloc_raw(cap);

    if (larger == NULL)
        return NULL;
    if (n > 0)
        memcpy(larger, old, n);
    hs_free(old);
    return larger;
}

static bool room_for_bytes(struct hs_outbuf *b, size_t n)
{
    size_t cap = b->cap == 0 ? BYTES_FIRST : b->cap;

    if (b->used + n <= b->cap)
        return true;
    /* A stream would otherwise be copied through all smaller sizes before each send. */
    while (cap < b->used + n || (cap > BYTES_FIRST && cap < b->expected))
        cap *= 2;
    uint8_t *bytes = grown(b->bytes, b->used, cap);
    if (bytes == NULL)
        return false;
    b->bytes = bytes;
    b->cap = (uint32_t)cap;
    return true;
}

static bool room_for_piece(struct hs_outbuf *b)
{
    uint32_t cap = b->pieces_cap == 0 ? PIECES_FIRST : b->pieces_cap * 2;

    if (b->pieces_n < b->pieces_cap)
        return true;
    struct piece *pieces =
        grown(b->pieces, b->pieces_n * sizeof(b->pieces[0]), cap * sizeof(b->pieces[0]));
    if (pieces == NULL)
        return false;
    b->pieces = pieces;
    b->pieces_cap = cap;
    return true;
}

/* After an overflow, all further output is dropped, because a gap would corrupt the reply
 * stream. */
static bool has_room(struct hs_outbuf *b, size_t n)
{
    b->over = b->over || n > b->max - (b->len - b->exempt_n);
    return !b->over && n > 0;
}

void hs_outbuf_put(struct hs_outbuf *b, const void *p, size_t n)
{
    if (!has_room(b, n))
        return;
    bool follows = b->pieces_n > 0 && b->pieces[b->pieces_n - 1].shared == NULL;
    if (!room_for_bytes(b, n) || (!follows && !room_for_piece(b))) {
        b->over = true;
        return;
    }
    if (!follows)
        b->pieces[b->pieces_n++] = (struct piece){.off = b->used};
    memcpy(b->bytes + b->used, p, n);
    b->pieces[b->pieces_n - 1].len += (uint32_t)n;
    b->used += (uint32_t)n;
    b->len += (uint32_t)n;
    charge(b);
}

void hs_outbuf_share(struct hs_outbuf *b, struct hs_shared *s)
{
    if (s->len < SHARED_MIN) {
        hs_outbuf_put(b, s->bytes, s->len);
        return;
    }
    if (s->has_own_limit ? b->over : !has_room(b, s->len))
        return;
    if (!room_for_piece(b)) {
        b->over = true;
        return;
    }
    hs_shared_hold(s);
    b->pieces[b->pieces_n++] = (struct piece){.shared = s, .len = s->len};
    b->len += s->len;
    b->exempt_n += s->has_own_limit ? s->len : 0;
    if (s->queued_n++ == 0 && !s->has_own_limit)
        meter_add(b, s->len);
    charge(b);
}

static const uint8_t *start_of(const struct hs_outbuf *b, const struct piece *p)
{
    return (p->shared != NULL ? (const uint8_t *)p->shared->bytes : b->bytes) + p->off;
}

uint32_t outbuf_iov(const struct hs_outbuf *b, struct iovec *iov, uint32_t max, size_t bytes_max)
{
    uint32_t n = 0;
    size_t bytes = 0;

    for (uint32_t i = b->first; i < b->pieces_n && n < max && bytes < bytes_max; i++) {
        const struct piece *p = &b->pieces[i];
        size_t len = p->len < bytes_max - bytes ? p->len : bytes_max - bytes;
        iov[n++] = (struct iovec){(void *)(uintptr_t)start_of(b, p), len};
        bytes += len;
    }
    return n;
}

void outbuf_advance(struct hs_outbuf *b, uint32_t sent)
{
    HS_ASSERT(sent <= b->len);
    b->len -= sent;
    while (sent > 0) {
        struct piece *p = &b->pieces[b->first];
        uint32_t n = sent < p->len ? sent : p->len;
        p->off += n;
        p->len -= n;
        sent -= n;
        b->exempt_n -= p->shared != NULL && p->shared->has_own_limit ? n : 0;
        if (p->len > 0)
            return;
        b->first++;
        if (p->shared != NULL)
            drop_shared(b, p->shared);
    }
    if (b->len == 0)
        b->first = b->pieces_n = b->used = 0;
}

bool outbuf_holds(const struct hs_outbuf *b, const struct hs_shared *s)
{
    for (uint32_t i = b->first; i < b->pieces_n; i++)
        if (b->pieces[i].shared == s)
            return true;
    return false;
}

void outbuf_release(struct hs_outbuf *b)
{
    for (uint32_t i = b->first; i < b->pieces_n; i++)
        if (b->pieces[i].shared != NULL)
            drop_shared(b, b->pieces[i].shared);
    hs_free(b->pieces);
    hs_free(b->bytes);
    meter_add(b, -(int64_t)b->charged);
    *b = (struct hs_outbuf){
        .expected = b->expected, .max = b->max, .meter = b->meter, .over = b->over};
}
