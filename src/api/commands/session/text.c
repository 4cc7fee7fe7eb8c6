/* text.c - text that grows: rendered replies, INFO, lists.
 *
 * Running out of memory sets a flag and keeps what is there, so that the many
 * places that add a line need no check; the one that uses the text looks. */
#include "commands_int.h"

#include <stdarg.h>
#include <stdlib.h>

/* Room for n bytes and one more, so that an empty text has an address too. */
static bool reserve(struct text *t, size_t n)
{
    if (!t->failed && t->cap <= t->n + n)
        t->failed = !hs_grow(&t->p, &t->cap, t->n, t->n + n + 1, t->quota);
    return !t->failed;
}

void commands_text_put(struct text *t, const void *p, size_t n)
{
    if (!reserve(t, n))
        return;
    if (n > 0)
        memcpy(t->p + t->n, p, n);
    t->n += n;
}

void commands_text_vprintf(struct text *t, const char *fmt, va_list ap)
{
    va_list again;
    va_copy(again, ap);
    int n = reserve(t, 0) ? vsnprintf(t->p + t->n, t->cap - t->n, fmt, ap) : -1;
    if (n > 0 && (size_t)n >= t->cap - t->n)
        n = reserve(t, (size_t)n) ? vsnprintf(t->p + t->n, t->cap - t->n, fmt, again) : -1;
    if (n > 0)
        t->n += (size_t)n;
    va_end(again);
}

void commands_text_printf(struct text *t, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    commands_text_vprintf(t, fmt, ap);
    va_end(ap);
}

void commands_text_free(struct text *t)
{
    hs_free(t->p);
    *t = (struct text){0};
}

static void sink_put(void *ctx, const void *p, size_t n)
{
    commands_text_put(ctx, p, n);
}

struct hs_resp_sink commands_text_sink(struct text *t, int proto)
{
    return (struct hs_resp_sink){.put = sink_put, .ctx = t, .proto = proto};
}

void commands_upper(const char *name, char *buf, size_t n)
{
    size_t i = 0;
    for (; name[i] != '\0' && i < n - 1; i++) {
        buf[i] = name[i];
        if (buf[i] >= 'a' && buf[i] <= 'z')
            buf[i] = (char)(buf[i] - 'a' + 'A');
    }
    buf[i] = '\0';
}

int64_t commands_now_ms(void)
{
    return hs_clock().wall.ms;
}
