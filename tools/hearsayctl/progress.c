/* progress.c - the progress line, limited in rate so that callers can report every step. */
#include "progress.h"

#include "hearsay/base.h"

#include <stdarg.h>

enum { TEXT_MAX = 1024, REDRAW_MS = 100, LOG_MS = 5000 };

static bool is_live, has_progress;

void progress_init(bool is_terminal)
{
    is_live = is_terminal;
}

void progress(const char *fmt, ...)
{
    static int64_t shown_at;
    char text[TEXT_MAX];
    int64_t now = hs_clock().mono.ms;
    if (shown_at == 0 && !is_live)
        shown_at = now;
    if (now - shown_at < (is_live ? REDRAW_MS : LOG_MS))
        return;
    shown_at = now;
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    hs_make_printable(text);
    fflush(stdout);
    if (is_live)
        fprintf(stderr, "\r%.79s\033[K", text);
    else
        fprintf(stderr, "%s\n", text);
    has_progress = is_live;
}

void progress_clear(void)
{
    if (has_progress)
        fputs("\r\033[K", stderr);
    has_progress = false;
}
