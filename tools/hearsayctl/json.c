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
static FILE *redirected;

void json_redirect(FILE *to)
{
    redirected = to;
}

static FILE *stream(void)
{
    return redirected != NULL ? redirected : stdout;
}

static void begin_value(const char *key)
{
    progress_clear();
    if (needs_comma)
        fputc(',', stream());
    needs_comma = true;
    if (key != NULL) {
        hs_json_print(stream(), key, strlen(key));
        fputc(':', stream());
    }
}

void json_open(const char *key, char bracket)
{
    begin_value(key);
    fputc(bracket, stream());
    depth++;
    needs_comma = false;
}

void json_close(char bracket)
{
    fputc(bracket, stream());
    needs_comma = --depth > 0;
    if (depth == 0)
        fputc('\n', stream());
}

void json_text(const char *key, const char *text, size_t n)
{
    begin_value(key);
    hs_json_print(stream(), text, n);
}

void json_string(const char *key, const char *text)
{
    begin_value(key);
    if (text != NULL)
        hs_json_print(stream(), text, strlen(text));
    else
        fputs("null", stream());
}

void json_number(const char *key, int64_t value)
{
    begin_value(key);
    fprintf(stream(), "%" PRId64, value);
}

void json_bool(const char *key, bool value)
{
    begin_value(key);
    fputs(value ? "true" : "false", stream());
}

void json_decimal(const char *key, double value)
{
    begin_value(key);
    fprintf(stream(), "%.10g", isfinite(value) ? value : 0);
}
