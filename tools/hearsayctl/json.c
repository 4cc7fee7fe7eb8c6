/* json.c - streams JSON to standard output. */
#include "json.h"

#include "progress.h"

#include "hearsay/base.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

static int depth;
static bool needs_comma;

static void begin_value(const char *key)
{
    progress_clear();
    if (needs_comma)
        putchar(',');
    needs_comma = true;
    if (key != NULL) {
        hs_json_print(stdout, key, strlen(key));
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
    hs_json_print(stdout, text, n);
}

void json_string(const char *key, const char *text)
{
    begin_value(key);
    if (text != NULL)
        hs_json_print(stdout, text, strlen(text));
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
