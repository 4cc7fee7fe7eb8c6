/* line.c - formats a log line: as Redis does, as logfmt, or as JSON.
 *
 * Log texts quote peers: node names, addresses and channels. Whatever they contain, a line stays
 * one line, and a value of logfmt or JSON stays inside its quotes. A line that is too long loses
 * the end of its text, but stays well-formed.
 */
#include "base_int.h"

#include "hearsay/buffer.h"

#include <string.h>
#include <unistd.h>

enum { FIELD_MAX = 64 }; /* bytes of a field's value; the text has the rest */

/* Whole characters only, so that a cut never splits an escape or a character. JSON keeps what the
 * other formats replace with '?'. */
static void put_text(struct hs_buffer *o, const char *s, size_t n, enum hs_log_format format)
{
    char escaped[HS_JSON_CHAR_MAX];
    for (size_t i = 0, taken; i < n; i += taken) {
        if (s[i] >= ' ' && s[i] <= '~' && s[i] != '"' && s[i] != '\\' && o->n + 1 < o->max) {
            o->p[o->n] = s[i];
            hs_buffer_advance(o, 1);
            taken = 1;
            continue;
        }
        const char *shown = escaped;
        size_t len = hs_json_char(s + i, n - i, false, escaped, &taken);
        if (format != HS_LOG_JSON && hs_printable_len(s + i, n - i) == 0) {
            shown = "?";
            len = 1;
        } else if (format == HS_LOG_PLAIN) {
            shown = s + i;
            len = taken;
        }
        if (o->n + len >= o->max)
            return;
        hs_buffer_put(o, shown, len);
    }
}

static void put_pair(struct hs_buffer *o, bool json, const char *key, const char *value, size_t n)
{
    hs_buffer_printf(o, json ? ",\"%s\":\"" : " %s=\"", key);
    size_t max = o->max,
           end = o->n + (size_t)2 * FIELD_MAX + 1; /* escapes must not fill the line */
    o->max = end < max ? end : max;
    put_text(o, value, n, json ? HS_LOG_JSON : HS_LOG_LOGFMT);
    o->max = max;
    hs_buffer_printf(o, "\"");
}

const char BASE_MONTHS[12][4] = {"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                 "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};

static void put_prefix(struct hs_buffer *o, const struct base_line *l)
{
    hs_buffer_printf(o, "%d:%c %02d %s %d %02d:%02d:%02d.%03d %c ", (int)getpid(), l->role,
                     l->local.tm_mday, BASE_MONTHS[l->local.tm_mon], l->local.tm_year + 1900,
                     l->local.tm_hour, l->local.tm_min, l->local.tm_sec, l->ms, ".-*#"[l->level]);
}

static void put_machine(struct hs_buffer *o, const struct base_line *l, bool json)
{
    static const char *const levels[] = {"debug", "verbose", "notice", "warning"};
    size_t max = o->max;
    int east_min = (int)(l->east_s / 60), distance = east_min < 0 ? -east_min : east_min;
    hs_buffer_printf(o,
                     json ? "{\"time\":\"%04d-%02d-%02dT%02d:%02d:%02d.%03d%c%02d:%02d\""
                          : "time=%04d-%02d-%02dT%02d:%02d:%02d.%03d%c%02d:%02d",
                     l->local.tm_year + 1900, l->local.tm_mon + 1, l->local.tm_mday,
                     l->local.tm_hour, l->local.tm_min, l->local.tm_sec, l->ms,
                     east_min < 0 ? '-' : '+', distance / 60, distance % 60);
    hs_buffer_printf(
        o, json ? ",\"level\":\"%s\",\"pid\":%d,\"role\":\"%s\"" : " level=%s pid=%d role=%s",
        levels[l->level], (int)getpid(), l->role == 'S' ? "replica" : "master");
    for (uint32_t i = 0; i < l->fields_n; i++) {
        size_t n = strlen(l->fields[i].value);
        put_pair(o, json, l->fields[i].key, l->fields[i].value, n < FIELD_MAX ? n : FIELD_MAX);
    }
    hs_buffer_printf(o, json ? ",\"msg\":\"" : " msg=\"");
    o->max = max - 2; /* room for the closing quote and brace */
    put_text(o, l->text, l->text_n, json ? HS_LOG_JSON : HS_LOG_LOGFMT);
    o->max = max;
    hs_buffer_printf(o, json ? "\"}" : "\"");
}

size_t base_line(const struct base_line *l, enum hs_log_format format, char *buf, size_t n,
                 size_t *text_at)
{
    struct hs_buffer o = hs_buffer_fixed(buf, n);
    *text_at = 0;
    if (format == HS_LOG_PLAIN) {
        put_prefix(&o, l);
        *text_at = o.n;
        put_text(&o, l->text, l->text_n, format);
    } else {
        put_machine(&o, l, format == HS_LOG_JSON);
    }
    return o.n;
}
