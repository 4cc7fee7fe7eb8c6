/* buffer.c - appends to a text buffer. */
#include "hearsay/buffer.h"

struct hs_buffer hs_buffer_fixed(char *p, size_t size)
{
    HS_ASSERT(size > 0);
    p[0] = '\0';
    return (struct hs_buffer){.p = p, .max = size, .is_fixed = true};
}

void hs_buffer_free(struct hs_buffer *b)
{
    HS_ASSERT(!b->is_fixed);
    hs_free(b->p);
    *b = (struct hs_buffer){0};
}

bool hs_buffer_reserve(struct hs_buffer *b, size_t n)
{
    if (b->failed || n < b->max - b->n)
        return !b->failed;
    b->failed = b->is_fixed || !hs_grow(&b->p, &b->max, b->n, b->n + n + 1, b->quota);
    if (b->p != NULL)
        b->p[b->n] = '\0';
    return !b->failed;
}

void hs_buffer_put_slowly(struct hs_buffer *b, const void *p, size_t n)
{
    if (b->failed || (!hs_buffer_reserve(b, n) && !b->is_fixed))
        return;
    n = b->failed ? b->max - b->n - 1 : n;
    if (n > 0)
        memcpy(b->p + b->n, p, n);
    hs_buffer_advance(b, n);
}

void hs_buffer_put_uint(struct hs_buffer *b, uint64_t number)
{
    char digits[sizeof("18446744073709551615")];
    size_t off = sizeof(digits);
    do {
        digits[--off] = (char)('0' + number % 10);
        number /= 10;
    } while (number > 0);
    hs_buffer_put(b, digits + off, sizeof(digits) - off);
}

void hs_buffer_put_int(struct hs_buffer *b, int64_t number)
{
    if (number < 0)
        hs_buffer_put(b, "-", 1);
    hs_buffer_put_uint(b, number < 0 ? -(uint64_t)number : (uint64_t)number);
}

void hs_buffer_vprintf(struct hs_buffer *b, const char *fmt, va_list args)
{
    if (!hs_buffer_reserve(b, 0))
        return;
    va_list again;
    va_copy(again, args);
    size_t room = b->max - b->n;
    int n = vsnprintf(b->p + b->n, room, fmt, args);
    HS_ASSERT(n >= 0);
    if ((size_t)n < room) {
        b->n += (size_t)n;
    } else if (b->is_fixed) {
        b->n += room - 1;
        b->failed = true;
    } else if (hs_buffer_reserve(b, (size_t)n)) {
        b->n += (size_t)vsnprintf(b->p + b->n, b->max - b->n, fmt, again);
    }
    va_end(again);
}

void hs_buffer_printf(struct hs_buffer *b, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    hs_buffer_vprintf(b, fmt, args);
    va_end(args);
}

bool hs_refuse(char *why, size_t why_n, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    vsnprintf(why, why_n, fmt, args);
    va_end(args);
    return false;
}
