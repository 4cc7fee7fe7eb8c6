/* json.c - collects a JSON value, and prints it as one line when its last bracket closes. */
#include "json.h"

#include "output.h"
#include "progress.h"

#include "hearsay/json.h"

#include <math.h>
#include <stdlib.h>

static struct hs_buffer out;
static int depth;
static bool is_captured;

void json_capture(void)
{
    is_captured = true;
}

char *json_captured(void)
{
    char *line = out.p;
    out = (struct hs_buffer){0};
    is_captured = false;
    return line;
}

void json_discard(void)
{
    hs_buffer_free(&out);
    depth = 0;
    is_captured = false;
}

/* Keys can be users' text too, which stays unchanged. */
static struct hs_buffer *after_key(const char *key)
{
    if (key != NULL) {
        hs_json_plain_text(&out, key, strlen(key));
        hs_buffer_puts(&out, ":");
    }
    return &out;
}

void json_open(const char *key, char bracket)
{
    hs_json_open(after_key(key), NULL, bracket);
    depth++;
}

void json_close(char bracket)
{
    hs_json_close(&out, bracket);
    if (--depth > 0)
        return;
    progress_clear();
    hs_buffer_puts(&out, "\n");
    if (out.failed) {
        fputs("hearsayctl: out of memory\n", stderr);
        exit(EXIT_CANNOT_ASK);
    }
    if (is_captured)
        return;
    fputs(out.p, stdout);
    json_discard();
}

void json_text(const char *key, const char *text, size_t n)
{
    hs_json_plain_text(after_key(key), text, n);
}

void json_string(const char *key, const char *text)
{
    if (text != NULL)
        json_text(key, text, strlen(text));
    else
        hs_json_string(after_key(key), NULL, NULL);
}

void json_value(const char *key, const char *line)
{
    hs_json_key(after_key(key), NULL);
    hs_buffer_put(&out, line, strcspn(line, "\n"));
}

void json_number(const char *key, int64_t value)
{
    hs_json_int(after_key(key), NULL, value);
}

void json_bool(const char *key, bool value)
{
    hs_json_bool(after_key(key), NULL, value);
}

void json_decimal(const char *key, double value)
{
    hs_json_key(after_key(key), NULL);
    hs_buffer_printf(&out, "%.10g", isfinite(value) ? value : 0);
}
