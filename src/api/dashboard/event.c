/* event.c - an event's line of key=value pairs as an object. */
#include "dashboard_int.h"

#include <string.h>

enum { VALUE_MAX = 1024 }; /* no line is as long */

static void put_value(struct hs_buffer *out, const char *s, size_t n)
{
    char plain[VALUE_MAX];
    hs_json_text(out, NULL, plain, hs_percent_decode(s, n, plain, sizeof(plain)));
}

void hs_dashboard_put_event(struct hs_buffer *out, const char *name, int64_t at_ms,
                            const char *line)
{
    hs_json_open(out, NULL, '{');
    hs_json_string(out, "event", name);
    hs_json_int(out, "at_ms", at_ms);
    for (const char *p = line; *p != '\0';) {
        size_t key = strcspn(p, "= "), n = strcspn(p, " ");
        if (key < n) {
            hs_json_text(out, NULL, p, key);
            hs_buffer_put(out, ":", 1);
            bool is_none = n - key == 2 && p[key + 1] == '-';
            put_value(out, p + key + 1, is_none ? 0 : n - key - 1);
        }
        p += n + (p[n] == ' ');
    }
    hs_json_close(out, '}');
}
