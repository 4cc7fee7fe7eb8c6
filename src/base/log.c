/* log.c - one line at a time, from any thread at any time, and none waits for another.
 *
 * A line for which there is no room where lines go (sink.c) is lost. It is counted, and told where
 * it is missing.
 */
#include "base_int.h"

#include "hearsay/base.h"

#include <errno.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

enum { QUARTER_S = 900 }; /* time zones change their offset at these only */

static struct {
    atomic_int level;
    atomic_int format;     /* enum hs_log_format */
    _Atomic char role;     /* 'M' or 'S' */
    _Atomic int64_t zone;  /* quarter of an hour << 32 | offset + 1 day, 0 at first */
    atomic_bool zone_busy; /* one thread looks the offset up */
    atomic_uint lost;      /* lines that are not told yet */
    _Atomic uint64_t lost_ever;
} state = {.level = HS_LOG_NOTICE, .role = 'M'};

static const int DAY_S = 86400;

void hs_log_set_level(enum hs_log_level level)
{
    atomic_store(&state.level, (int)level);
}

enum hs_log_level hs_log_get_level(void)
{
    return (enum hs_log_level)atomic_load_explicit(&state.level, memory_order_relaxed);
}

void hs_log_set_role(char role)
{
    atomic_store(&state.role, role);
}

/* Seconds east of Greenwich. localtime_r() takes a lock of libc's, so only one
 * thread at a time calls it, and only once per quarter of an hour; the others
 * go on with the last answer. */
static int64_t zone_offset_s(time_t now)
{
    int64_t zone = atomic_load_explicit(&state.zone, memory_order_relaxed);

    if (zone >> 32 != now / QUARTER_S && !atomic_exchange(&state.zone_busy, true)) {
        struct tm local;
        localtime_r(&now, &local);
        zone = (int64_t)(now / QUARTER_S) << 32 | (local.tm_gmtoff + DAY_S);
        atomic_store_explicit(&state.zone, zone, memory_order_relaxed);
        atomic_store(&state.zone_busy, false);
    }
    return zone == 0 ? 0 : (zone & UINT32_MAX) - DAY_S;
}

void hs_log_set_format(enum hs_log_format format)
{
    atomic_store(&state.format, (int)format);
}

enum route { QUEUED, RETRIED };

/* False: there was no room for it. Syslog lacks no lines, so it gets no retry. */
static bool put(const struct base_line *l, enum route route)
{
    char line[BASE_LINE_MAX];
    enum hs_log_format format =
        (enum hs_log_format)atomic_load_explicit(&state.format, memory_order_relaxed);
    int level_n =
        base_sink_is_journal() ? snprintf(line, sizeof(line), "<%d>", base_priority(l->level)) : 0;
    size_t text_at;
    size_t n = base_line(l, format, line + level_n, HS_LOG_LINE_MAX, &text_at);
    line[(size_t)level_n + n] = '\n';
    if (route == RETRIED)
        return base_sink_write(line, (size_t)level_n + n + 1);
    base_syslog_put(l->level, &l->local, line + level_n + text_at, n - text_at);
    return base_sink_put(line, (size_t)level_n + n + 1);
}

/* The text as it is, now. */
static struct base_line line_of(enum hs_log_level level, const char *text, int n, size_t max)
{
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    struct base_line l = {
        .level = level,
        .role = atomic_load_explicit(&state.role, memory_order_relaxed),
        .ms = (int)(now.tv_nsec / 1000000),
        .east_s = zone_offset_s(now.tv_sec),
        .text = text,
        .text_n = n < 0             ? 0
                  : (size_t)n < max ? (size_t)n
                                    : max - 1,
    };
    time_t shifted = now.tv_sec + (time_t)l.east_s;
    gmtime_r(&shifted, &l.local);
    return l;
}

/* As soon as there is room for it. After a failed write, only another write can show that. A quiet
 * node has none, so the log's thread retries with this line. */
static void tell_lost(enum route route)
{
    char text[128];
    unsigned lost = route == RETRIED || hs_log_error() == 0 ? atomic_exchange(&state.lost, 0) : 0;
    if (lost == 0)
        return;
    int n = snprintf(text, sizeof(text),
                     "%u log lines were dropped because the log could not be written.", lost);
    struct base_line l = line_of(HS_LOG_WARNING, text, n, sizeof(text));
    if (!put(&l, route))
        atomic_fetch_add(&state.lost, lost);
}

static void log_va(enum hs_log_level level, const struct hs_log_field *fields, uint32_t fields_n,
                   const char *fmt, va_list args)
{
    char text[HS_LOG_LINE_MAX];

    if (level < hs_log_get_level() || level >= HS_LOG_NOTHING)
        return;
    int saved_errno = errno;
    int n = vsnprintf(text, sizeof(text), fmt, args);
    tell_lost(QUEUED);
    struct base_line l = line_of(level, text, n, sizeof(text));
    l.fields = fields;
    l.fields_n = fields_n;
    if (!put(&l, QUEUED)) {
        atomic_fetch_add(&state.lost, 1);
        atomic_fetch_add(&state.lost_ever, 1);
    }
    errno = saved_errno;
}

void hs_log(enum hs_log_level level, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    log_va(level, NULL, 0, fmt, args);
    va_end(args);
}

void hs_log_with(enum hs_log_level level, const struct hs_log_field *fields, uint32_t fields_n,
                 const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    log_va(level, fields, fields_n, fmt, args);
    va_end(args);
}

uint64_t hs_log_lost(void)
{
    return atomic_load(&state.lost_ever);
}

static void *run(void *unused)
{
    (void)unused;
    pthread_setname_np(pthread_self(), "log");
    for (;;) {
        if (!base_sink_wait())
            tell_lost(RETRIED);
        unsigned lost_n = 0;
        int err = base_sink_turn(&lost_n);
        atomic_fetch_add(&state.lost, lost_n);
        atomic_fetch_add(&state.lost_ever, lost_n);
        if (err != 0)
            hs_log(HS_LOG_WARNING,
                   "The log file could not be reopened: %s. Logging continues in the old file.",
                   strerror(-err));
        tell_lost(QUEUED);
    }
    return NULL;
}

int hs_log_start(void)
{
    return base_sink_start(run);
}
