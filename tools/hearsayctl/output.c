/* output.c - sanitised text and errors. */
#include "output.h"

#include "hearsay/base.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

enum { TEXT_MAX = 2048 };

static bool is_json, has_colour;

/* The text since say_new_screen(). */
static struct {
    size_t rows, columns; /* of the terminal; 0 if the text may scroll */
    size_t row, line_n;   /* where the present line began, and its bytes */
    size_t hidden_n;      /* lines */
    bool is_full;
} screen;

static bool is_terminal(int fd)
{
    const char *term = getenv("TERM");
    return isatty(fd) && (term == NULL || strcmp(term, "dumb") != 0);
}

void output_init(bool json)
{
    const char *no_colour = getenv("NO_COLOR");
    static char buffer[1 << 16]; /* what a pipe holds */
    if (!isatty(STDOUT_FILENO))
        setvbuf(stdout, buffer, _IOFBF, sizeof(buffer));
    is_json = json;
    has_colour = is_terminal(STDOUT_FILENO) && (no_colour == NULL || no_colour[0] == '\0');
    progress_init(is_terminal(STDERR_FILENO));
}

bool output_is_json(void)
{
    return is_json;
}

static void format(char text[TEXT_MAX], const char *fmt, va_list ap)
    __attribute__((format(printf, 2, 0)));

static void format(char text[TEXT_MAX], const char *fmt, va_list ap)
{
    vsnprintf(text, TEXT_MAX, fmt, ap);
    hs_make_printable(text);
}

/* The last row is kept for a notice. */
static bool fits_screen(size_t n)
{
    if (screen.rows == 0 || screen.is_full)
        return !screen.is_full;
    size_t wraps_n = screen.line_n + n > 0 ? (screen.line_n + n - 1) / screen.columns : 0;
    screen.is_full = screen.row + wraps_n + 1 >= screen.rows;
    if (screen.is_full && screen.line_n > 0)
        putchar('\n');
    screen.line_n += n;
    return !screen.is_full;
}

static void end_screen(void)
{
    if (screen.hidden_n > 0)
        printf("... %zu more line%s", screen.hidden_n, plural(screen.hidden_n));
}

void say_as_is(enum colour colour, const char *text)
{
    static const char *const codes[] = {
        [BOLD] = "1", [GREEN] = "32", [YELLOW] = "33", [RED] = "31"};
    progress_clear();
    size_t n = strlen(text);
    if (!fits_screen(n))
        return;
    if (has_colour && colour != PLAIN)
        printf("\033[%sm%s\033[0m", codes[colour], text);
    else
        fwrite_unlocked(text, 1, n, stdout);
}

void say(enum colour colour, const char *fmt, ...)
{
    char text[TEXT_MAX];
    va_list ap;
    va_start(ap, fmt);
    format(text, fmt, ap);
    va_end(ap);
    say_as_is(colour, text);
}

void say_line(enum colour colour, const char *fmt, ...)
{
    char text[TEXT_MAX];
    va_list ap;
    va_start(ap, fmt);
    format(text, fmt, ap);
    va_end(ap);
    say_as_is(colour, text);
    say_end();
}

void say_end(void)
{
    if (!fits_screen(0)) {
        screen.hidden_n++;
        return;
    }
    putchar('\n');
    screen.row += screen.line_n > 0 ? (screen.line_n - 1) / screen.columns + 1 : 1;
    screen.line_n = 0;
}

void say_new_screen(void)
{
    struct winsize size;
    if (is_terminal(STDOUT_FILENO) && ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 &&
        size.ws_col > 0 && atexit(end_screen) == 0) {
        screen.rows = size.ws_row;
        screen.columns = size.ws_col;
    }
    fputs(is_terminal(STDOUT_FILENO) ? "\033[H\033[2J" : "\n", stdout);
}

enum exit_status say_outcome(bool ok, const char *message)
{
    if (is_json) {
        json_open(NULL, '{');
        json_bool("ok", ok);
        json_string("message", message);
        json_close('}');
    } else {
        say_line(ok ? PLAIN : YELLOW, "%s", message);
    }
    return ok ? EXIT_OK : EXIT_REFUSED;
}

void warn(const char *fmt, ...)
{
    char text[TEXT_MAX];
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    hs_make_printable(text);
    fflush(stdout);
    fprintf(stderr, "hearsayctl: warning: %s\n", text);
}

void die(enum exit_status status, const char *fmt, ...)
{
    char raw[TEXT_MAX], text[TEXT_MAX];
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(raw, sizeof(raw), fmt, ap);
    va_end(ap);
    hs_redact(raw, text, sizeof(text)); /* any quoted argument may be a URL with a password */
    progress_clear();
    if (is_json) {
        json_discard();
        json_open(NULL, '{');
        json_bool("ok", false);
        json_string("error", text);
        json_close('}');
    }
    fflush(stdout);
    hs_make_printable(text);
    fprintf(stderr, "hearsayctl: %s\n", text);
    _exit((int)status); /* callers do not unwind, so a leak check here would mean nothing */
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

const char *quoted(const char *value)
{
    static char text[TEXT_MAX] = "\"";
    size_t n = 1;
    if (strpbrk(value, " \"") == NULL)
        return value;
    for (; *value != '\0' && n + 4 <= sizeof(text); value++) {
        if (*value == '"' || *value == '\\')
            text[n++] = '\\';
        text[n++] = *value;
    }
    memcpy(text + n, "\"", 2);
    return text;
}
