/* reply.c - buffers RESP2 replies and returns them as views into the buffer.
 *
 * The scanner has validated every byte before decode() sees it, so decoding checks only for a
 * reply that was cut short. */
#include "hearsay/resp.h"

#include <stdlib.h>
#include <string.h>

enum {
    LIMIT_MIN = 64,   /* holds the longest header */
    BUF_FIRST = 8192, /* most connections never need more */
};

void hs_reply_init(struct hs_reply_reader *r, size_t max)
{
    *r = (struct hs_reply_reader){.max = max < LIMIT_MIN ? LIMIT_MIN : max};
}

void hs_reply_fini(struct hs_reply_reader *r)
{
    free(r->buf);
    hs_reply_init(r, r->max);
}

char *hs_reply_room(struct hs_reply_reader *r, size_t *n)
{
    if (r->start > 0) {
        memmove(r->buf, r->buf + r->start, r->len - r->start);
        r->len -= r->start;
        r->scanned -= r->start;
        r->start = 0;
    }
    if (r->len == r->cap) {
        size_t cap = r->cap == 0 ? BUF_FIRST : r->cap * 2;
        cap = cap < r->max ? cap : r->max;
        char *buf = realloc(r->buf, cap);
        if (buf == NULL)
            return NULL;
        r->buf = buf;
        r->cap = cap;
    }
    *n = r->cap - r->len;
    return r->buf + r->len;
}

void hs_reply_add(struct hs_reply_reader *r, size_t n)
{
    r->len += n;
}

static struct hs_reply decode(const char *p, size_t n, bool is_cut)
{
    size_t line = 0;
    while (line < n && p[line] != '\r')
        line++;
    struct hs_reply v = {
        .type = (enum hs_reply_type)p[0], .text = p + 1, .n = line - 1, .is_cut = is_cut};
    if (v.type == HS_REPLY_SIMPLE || v.type == HS_REPLY_ERROR)
        return v;
    bool is_negative = v.n > 0 && v.text[0] == '-';
    uint64_t number = 0;
    for (size_t i = is_negative; i < v.n; i++)
        number = 10 * number + (uint64_t)(v.text[i] - '0');
    v.number = (int64_t)(is_negative ? 0 - number : number);
    if (v.type == HS_REPLY_INTEGER)
        return v;
    v.text = p + line + 2;
    v.n = n - line - 2;
    if (v.number < 0)
        v.type = HS_REPLY_NIL;
    else if (v.type == HS_REPLY_BULK && v.n > (size_t)v.number)
        v.n = (size_t)v.number;
    return v;
}

static enum hs_reply_status scan_buffered(struct hs_reply_reader *r)
{
    size_t used;
    enum hs_reply_status status =
        hs_reply_scan(&r->scan, r->buf + r->scanned, r->len - r->scanned, &used);
    r->scanned += used;
    return status;
}

enum hs_reply_status hs_reply_next(struct hs_reply_reader *r, struct hs_reply *out)
{
    if (r->buf == NULL)
        return HS_REPLY_MORE;
    enum hs_reply_status status = scan_buffered(r);
    if (r->is_skipping) {
        r->start = r->scanned;
        if (status != HS_REPLY_OK)
            return status;
        r->is_skipping = false;
        status = scan_buffered(r);
    }
    size_t n = r->scanned - r->start;
    if (status == HS_REPLY_INVALID || (status == HS_REPLY_MORE && n < r->max))
        return status;
    r->is_skipping = status == HS_REPLY_MORE;
    *out = decode(r->buf + r->start, n, r->is_skipping);
    r->start = r->scanned;
    return HS_REPLY_OK;
}

bool hs_reply_shift(struct hs_reply *array, struct hs_reply *element)
{
    struct hs_reply_scan scan = {0};
    size_t used;
    if (array->type != HS_REPLY_ARRAY ||
        hs_reply_scan(&scan, array->text, array->n, &used) != HS_REPLY_OK)
        return false;
    *element = decode(array->text, used, false);
    array->text += used;
    array->n -= used;
    array->number--;
    return true;
}

bool hs_reply_starts(const struct hs_reply *r, const char *prefix)
{
    size_t n = strlen(prefix);
    return r->n >= n && memcmp(r->text, prefix, n) == 0;
}

bool hs_reply_equals(const struct hs_reply *r, const char *text)
{
    return r->n == strlen(text) && hs_reply_starts(r, text);
}
