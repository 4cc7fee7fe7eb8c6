/* outbuf.c - a client's output queue: references to shared bytes, and copied bytes between them.
 *
 * The kernel never reads the queue outside a system call, so its arrays can move at any time. An
 * empty queue has no memory.
 */
#include "buffers/outbuf.h"

#include <string.h>

enum {
    CAP_MIN = 128,       /* eight references, or a few short replies */
    LARGE = 256 * 1024,  /* larger arrays get less spare capacity, and can shrink */
    IN_PLACE_MIN = 1024, /* fewer bytes are cheaper to join than to send as an iovec */
    PARTS_N = 64,        /* parts of scattered bytes per call */
};

struct ref {
    struct hs_shared *shared;
    uint32_t off;      /* the shared bytes that were sent */
    uint32_t before_n; /* unsent copied bytes in front of the reference */
};

void hs_shared_retain(struct hs_shared *s)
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

/* After an overflow, all further output is dropped, because a gap would corrupt the reply
 * stream. */
static bool has_room(struct hs_outbuf *b, size_t n)
{
    b->over = b->over || n > b->max - (b->len - b->exempt_n);
    return !b->over && n > 0;
}

/* Moves the contents to an array with room for n more bytes. Returns false if out of memory. */
static bool fifo_resize(struct fifo *f, uint32_t n, int64_t *meter)
{
    uint32_t used = f->tail - f->head;
    uint32_t cap = (uint32_t)hs_max(CAP_MIN, used + n + (used < LARGE ? used : used / 4));
    uint8_t *bytes = hs_alloc_plain(cap);

    if (bytes == NULL)
        return false;
    if (used > 0)
        memcpy(bytes, f->bytes + f->head, used);
    hs_free_plain(f->bytes);
    *meter += (int64_t)cap - f->cap;
    *f = (struct fifo){.bytes = bytes, .tail = used, .cap = cap};
    return true;
}

static bool fifo_append(struct fifo *f, const void *p, uint32_t n, int64_t *meter)
{
    if (n > f->cap - f->tail && !fifo_resize(f, n, meter))
        return false;
    memcpy(f->bytes + f->tail, p, n);
    f->tail += n;
    return true;
}

static void fifo_trim(struct fifo *f, int64_t *meter)
{
    if (f->head == f->tail) {
        hs_free_plain(f->bytes);
        *meter -= f->cap;
        *f = (struct fifo){0};
    } else if (f->cap > LARGE && f->tail - f->head < f->cap / 4) {
        fifo_resize(f, 0, meter); /* without memory, the larger array stays */
    }
}

static struct ref *ref_at(const struct hs_outbuf *b, uint32_t off)
{
    return (struct ref *)(void *)(b->refs.bytes + off);
}

void hs_outbuf_put(struct hs_outbuf *b, const void *p, size_t n)
{
    if (!has_room(b, n))
        return;
    if (!fifo_append(&b->copies, p, (uint32_t)n, b->meter)) {
        b->over = true;
        return;
    }
    b->trailing_n += (uint32_t)n;
    b->len += (uint32_t)n;
}

void hs_outbuf_share(struct hs_outbuf *b, struct hs_shared *s)
{
    struct ref ref = {.shared = s, .before_n = b->trailing_n};

    if (s->has_own_limit ? b->over || s->len == 0 : !has_room(b, s->len))
        return;
    if (!fifo_append(&b->refs, &ref, sizeof(ref), b->meter)) {
        b->over = true;
        return;
    }
    hs_shared_retain(s);
    b->trailing_n = 0;
    b->len += s->len;
    b->exempt_n += s->has_own_limit ? s->len : 0;
}

static void gather_bytes(struct gather *g, const uint8_t *p, size_t n)
{
    n = n < g->left_n ? n : g->left_n;
    bool is_copied = n < IN_PLACE_MIN && n <= g->scratch_n;
    bool extends = is_copied && g->ends_in_scratch;

    if (n == 0 || (!extends && g->iov_n == g->iov_max)) {
        g->left_n = 0;
        return;
    }
    if (is_copied) {
        p = memcpy(g->scratch, p, n);
        g->scratch += n;
        g->scratch_n -= n;
    }
    if (extends)
        g->iov[g->iov_n - 1].iov_len += n;
    else
        g->iov[g->iov_n++] = (struct iovec){(void *)(uintptr_t)p, n};
    g->ends_in_scratch = is_copied;
    g->left_n -= n;
    g->len += n;
}

static void gather_shared(struct gather *g, const struct hs_shared *s, uint32_t off)
{
    struct iovec parts[PARTS_N];

    if (s->bytes != NULL) {
        gather_bytes(g, (const uint8_t *)s->bytes + off, s->len - off);
        return;
    }
    while (off < s->len && g->left_n > 0)
        for (uint32_t i = 0, n = s->parts(s, off, parts, PARTS_N); i < n; i++) {
            gather_bytes(g, parts[i].iov_base, parts[i].iov_len);
            off += (uint32_t)parts[i].iov_len;
        }
}

void outbuf_gather(const struct hs_outbuf *b, struct gather *g)
{
    uint32_t copied = b->copies.head;

    for (uint32_t at = b->refs.head; at < b->refs.tail && g->left_n > 0; at += sizeof(struct ref)) {
        const struct ref *ref = ref_at(b, at);
        if (ref->before_n > 0)
            gather_bytes(g, b->copies.bytes + copied, ref->before_n);
        copied += ref->before_n;
        gather_shared(g, ref->shared, ref->off);
    }
    if (b->trailing_n > 0)
        gather_bytes(g, b->copies.bytes + copied, b->trailing_n);
}

/* Takes up to `max` from *sent, and returns the amount. */
static uint32_t take(uint32_t *sent, uint32_t max)
{
    uint32_t n = *sent < max ? *sent : max;

    *sent -= n;
    return n;
}

void outbuf_advance(struct hs_outbuf *b, uint32_t sent)
{
    HS_ASSERT(sent <= b->len);
    b->len -= sent;
    while (sent > 0 && b->refs.head < b->refs.tail) {
        struct ref *ref = ref_at(b, b->refs.head);
        uint32_t copied_n = take(&sent, ref->before_n);
        uint32_t shared_n = take(&sent, ref->shared->len - ref->off);

        ref->before_n -= copied_n;
        b->copies.head += copied_n;
        ref->off += shared_n;
        b->exempt_n -= ref->shared->has_own_limit ? shared_n : 0;
        if (ref->off == ref->shared->len) {
            b->refs.head += sizeof(*ref);
            hs_shared_release(ref->shared);
        }
    }
    b->trailing_n -= sent;
    b->copies.head += sent;
    fifo_trim(&b->refs, b->meter);
    fifo_trim(&b->copies, b->meter);
}

void outbuf_release(struct hs_outbuf *b)
{
    outbuf_advance(b, b->len);
}

void outbuf_move(struct hs_outbuf *to, struct hs_outbuf *from)
{
    uint32_t copied = from->copies.head;

    for (uint32_t at = from->refs.head; at < from->refs.tail; at += sizeof(struct ref)) {
        const struct ref *ref = ref_at(from, at);
        HS_ASSERT(ref->off == 0);
        if (ref->before_n > 0)
            hs_outbuf_put(to, from->copies.bytes + copied, ref->before_n);
        copied += ref->before_n;
        hs_outbuf_share(to, ref->shared);
    }
    if (from->trailing_n > 0)
        hs_outbuf_put(to, from->copies.bytes + copied, from->trailing_n);
    to->over = to->over || from->over;
    outbuf_release(from);
}

bool outbuf_references(const struct hs_outbuf *b, const struct hs_shared *s)
{
    for (uint32_t at = b->refs.head; at < b->refs.tail; at += sizeof(struct ref))
        if (ref_at(b, at)->shared == s)
            return true;
    return false;
}
