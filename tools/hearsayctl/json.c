/* json.c - streams JSON to standard output. Control characters, including those of the C1 set,
 * are escaped, and invalid UTF-8 becomes U+FFFD. */
#include "output.h"

#include "hearsay/base.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

static int depth;
static bool needs_comma;

static void put_quoted(const char *s, size_t n)
{
    putchar('"');
    for (size_t i = 0, len; i < n; i += len) {
        len = printable_len(s + i, n - i);
        if (len > 0) {
            if (s[i] == '"' || s[i] == '\\')
                putchar('\\');
            fwrite(s + i, 1, len, stdout);
            continue;
        }
        len = hs_utf8_len(s + i, n - i); /* a control's code point equals its last byte */
        printf("\\u%04x", len > 0 ? (uint8_t)s[i + len - 1] : 0xfffdU);
        len += len == 0;
    }
    putchar('"');
}

static void begin_value(const char *key)
{
    progress_clear();
    if (needs_comma)
        putchar(',');
    needs_comma = true;
    if (key != NULL) {
        put_quoted(key, strlen(key));
        putchar(':');
    }
}

void json_open(const char *key, char bracket)
{
    begin_value(key);
    putchar(bracket);
    depth++;
    needs_comma = false;
}

void json_close(char bracket)
{
    putchar(bracket);
    needs_comma = --depth > 0;
    if (depth == 0)
        putchar('\n');
}

void json_text(const char *key, const char *text, size_t n)
{
    begin_value(key);
    put_quoted(text, n);
}

void json_string(const char *key, const char *text)
{
    begin_value(key);
    if (text != NULL)
        put_quoted(text, strlen(text));
    else
        fputs("null", stdout);
}

void json_number(const char *key, int64_t value)
{
    begin_value(key);
    printf("%" PRId64, value);
}

void json_bool(const char *key, bool value)
{
    begin_value(key);
    fputs(value ? "true" : "false", stdout);
}

void json_decimal(const char *key, double value)
{
    begin_value(key);
    printf("%.10g", isfinite(value) ? value : 0);
}
