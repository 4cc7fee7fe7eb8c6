/* explain_sheet.c - writes the figures of --explain as text or as JSON. */
#include "explain.h"

#include "hearsay/json.h"

#include <math.h>
#include <stdio.h>

enum { WARNING_SIZE = 4096, SECONDS_PER_MONTH = 30 * 24 * 60 * 60 };

static void enter(struct hs_sheet *s, enum hs_sheet_place place, const char *key)
{
    HS_ASSERT(s->place != HS_SHEET_WARNINGS);
    if (s->is_json && s->place == HS_SHEET_START)
        hs_json_open(&s->out, NULL, '{');
    else if (s->is_json)
        hs_json_close(&s->out, '}');
    if (s->is_json)
        hs_json_open(&s->out, key, place == HS_SHEET_SECTION ? '{' : '[');
    s->place = place;
}

void hs_sheet_section(struct hs_sheet *s, const char *key)
{
    enter(s, HS_SHEET_SECTION, key);
}

void hs_sheet_number(struct hs_sheet *s, const char *key, double value)
{
    if (!s->is_json)
        return;
    hs_json_key(&s->out, key);
    if (isfinite(value))
        hs_buffer_printf(&s->out, "%.10g", value);
    else
        hs_buffer_puts(&s->out, "null");
}

void hs_sheet_string(struct hs_sheet *s, const char *key, const char *value)
{
    if (s->is_json)
        hs_json_string(&s->out, key, value);
}

void hs_sheet_prose(struct hs_sheet *s, const char *fmt, ...)
{
    va_list args;

    va_start(args, fmt);
    if (!s->is_json)
        hs_buffer_vprintf(&s->out, fmt, args);
    va_end(args);
}

void hs_sheet_figure(struct hs_sheet *s, const char *key, double value, const char *label,
                     const char *fmt, ...)
{
    va_list args;

    hs_sheet_number(s, key, value);
    hs_sheet_prose(s, "  %-28s ", label);
    va_start(args, fmt);
    if (!s->is_json)
        hs_buffer_vprintf(&s->out, fmt, args);
    va_end(args);
    hs_sheet_prose(s, "\n");
}

void hs_sheet_warn(struct hs_sheet *s, const char *fmt, ...)
{
    char text[WARNING_SIZE];
    va_list args;

    va_start(args, fmt);
    vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    if (s->place != HS_SHEET_WARNINGS)
        enter(s, HS_SHEET_WARNINGS, "warnings");
    hs_sheet_prose(s, "\n%s\n", text);
    for (char *at = text; (at = strchr(at, '\n')) != NULL;)
        *at = ' ';
    hs_sheet_string(s, NULL, text);
}

bool hs_sheet_print(struct hs_sheet *s)
{
    if (s->place != HS_SHEET_WARNINGS)
        enter(s, HS_SHEET_WARNINGS, "warnings");
    if (s->is_json)
        hs_buffer_puts(&s->out, "]}\n");
    bool is_whole = !s->out.failed;

    if (is_whole)
        fputs(s->out.p, stdout);
    hs_buffer_free(&s->out);
    return is_whole;
}

const char *conf_bytes_text(double bytes, char text[BYTES_TEXT_SIZE])
{
    static const char *const units[] = {"B", "kB", "MB", "GB", "TB", "PB"};
    size_t i = 0;

    for (; bytes >= 999.5 && i + 1 < sizeof(units) / sizeof(units[0]); i++)
        bytes /= 1000;
    snprintf(text, BYTES_TEXT_SIZE, "%.*f %s", bytes < 9.95 && i > 0, bytes, units[i]);
    return text;
}

void conf_explain_volume(struct hs_sheet *s, double bytes_per_s)
{
    hs_sheet_prose(s, "%31s(%s/s, or %s per month)\n", "", BYTES_TEXT(bytes_per_s),
                   BYTES_TEXT(bytes_per_s * SECONDS_PER_MONTH));
}
