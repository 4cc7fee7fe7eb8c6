/* output.c - sanitised text, errors and the progress line. */
#include "output.h"

#include "hearsay/base.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { TEXT_MAX = 2048, REDRAW_MS = 100, LOG_MS = 5000 };

static bool is_json, has_colour, is_live, has_progress;

static bool is_terminal(int fd)
{
    const char *term = getenv("TERM");
    return isatty(fd) && (term == NULL || strcmp(term, "dumb") != 0);
}

void output_init(bool json)
{
    const char *no_colour = getenv("NO_COLOR");
    is_json = json;
    has_colour = is_terminal(STDOUT_FILENO) && (no_colour == NULL || no_colour[0] == '\0');
    is_live = is_terminal(STDERR_FILENO);
}

bool output_is_json(void)
{
    return is_json;
}

size_t printable_len(const char *s, size_t n)
{
    size_t len = hs_utf8_len(s, n);
    uint8_t first = (uint8_t)s[0];
    bool is_c1 = len == 2 && first == 0xc2 && (uint8_t)s[1] < 0xa0;
    return first < ' ' || first == 0x7f || is_c1 ? 0 : len;
}

static void format(char text[TEXT_MAX], const char *fmt, va_list ap)
    __attribute__((format(printf, 2, 0)));

static void format(char text[TEXT_MAX], const char *fmt, va_list ap)
{
    vsnprintf(text, TEXT_MAX, fmt, ap);
    for (size_t i = 0, n = strlen(text); i < n;) {
        size_t len = printable_len(text + i, n - i);
        if (len == 0)
            text[i++] = '?';
        i += len;
    }
}

static void put(enum colour colour, const char *text)
{
    static const char *const codes[] = {
        [BOLD] = "1", [GREEN] = "32", [YELLOW] = "33", [RED] = "31"};
    progress_clear();
    if (has_colour && colour != PLAIN)
        printf("\033[%sm%s\033[0m", codes[colour], text);
    else
        fputs(text, stdout);
}

void say(enum colour colour, const char *fmt, ...)
{
    char text[TEXT_MAX];
    va_list ap;
    va_start(ap, fmt);
    format(text, fmt, ap);
    va_end(ap);
    put(colour, text);
}

void say_line(enum colour colour, const char *fmt, ...)
{
    char text[TEXT_MAX];
    va_list ap;
    va_start(ap, fmt);
    format(text, fmt, ap);
    va_end(ap);
    put(colour, text);
    say_end();
}

void say_end(void)
{
    putchar('\n');
}

void die(enum exit_status status, const char *fmt, ...)
{
    char text[TEXT_MAX];
    va_list ap;
    va_start(ap, fmt);
    format(text, fmt, ap);
    va_end(ap);
    progress_clear();
    if (is_json) {
        json_open(NULL, '{');
        json_bool("ok", false);
        json_string("error", text);
        json_close('}');
    }
    fflush(stdout);
    fprintf(stderr, "hearsayctl: %s\n", text);
    _exit((int)status); /* callers do not unwind, so a leak check here would mean nothing */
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
    format(text, fmt, ap);
    va_end(ap);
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

void *allocate(size_t count, size_t size)
{
    void *p = calloc(count > 0 ? count : 1, size);
    if (p == NULL)
        die(EXIT_CANNOT_ASK, "out of memory");
    return p;
}

const char *plural(size_t n)
{
    return n == 1 ? "" : "s";
}
