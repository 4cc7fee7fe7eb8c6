/* text.c - text that grows. */
#include "dashboard_int.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

enum { LINE_MAX_N = 512 };

static bool has_room(struct hs_dashboard_text *out, size_t n)
{
    if (!out->failed && n > out->max - out->n)
        out->failed = !hs_grow(&out->p, &out->max, out->n, out->n + n, out->quota);
    return !out->failed;
}

void hs_dashboard_put(struct hs_dashboard_text *out, const char *p, size_t n)
{
    if (n == 0 || !has_room(out, n))
        return;
    memcpy(out->p + out->n, p, n);
    out->n += n;
}

void hs_dashboard_printf(struct hs_dashboard_text *out, const char *fmt, ...)
{
    if (!has_room(out, LINE_MAX_N))
        return;
    va_list args;
    va_start(args, fmt);
    int n = vsnprintf(out->p + out->n, LINE_MAX_N, fmt, args);
    va_end(args);
    HS_ASSERT(n >= 0 && n < LINE_MAX_N);
    out->n += (size_t)n;
}

void hs_dashboard_text_free(struct hs_dashboard_text *out)
{
    hs_free(out->p);
    *out = (struct hs_dashboard_text){.p = NULL};
}
