/* text.c - text that grows by doubling. */
#include "dashboard_int.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

enum { FIRST = 4096, LINE_MAX_N = 512 };

static bool has_room(struct hs_dashboard_text *out, size_t n)
{
    if (out->failed || n <= out->max - out->n)
        return !out->failed;
    size_t max = out->max == 0 ? FIRST : out->max;
    while (max - out->n < n)
        max *= 2;
    char *p = hs_alloc(max);
    if (p == NULL) {
        out->failed = true;
        return false;
    }
    if (out->n > 0)
        memcpy(p, out->p, out->n);
    hs_free(out->p);
    out->p = p;
    out->max = max;
    return true;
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
