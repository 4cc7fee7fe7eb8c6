/* event.c - an event's line of key=value pairs as an object. */
#include "dashboard_int.h"

#include <string.h>

enum { VALUE_MAX = 1024 }; /* no line is as long */

static void put_value(struct hs_dashboard_text *out, const char *s, size_t n)
{
    char plain[VALUE_MAX];
    json_text(out, plain, hs_percent_decode(s, n, plain, sizeof(plain)));
}

void hs_dashboard_put_event(struct hs_dashboard_text *out, const char *name, int64_t at_ms,
                            const char *line)
{
    json_open(out, '{');
    json_key(out, "event");
    json_str(out, name);
    json_key(out, "at_ms");
    json_int(out, at_ms);
    for (const char *p = line; *p != '\0';) {
        size_t key = strcspn(p, "= "), n = strcspn(p, " ");
        if (key < n) {
            json_text(out, p, key);
            hs_dashboard_put(out, ":", 1);
            bool is_none = n - key == 2 && p[key + 1] == '-';
            put_value(out, p + key + 1, is_none ? 0 : n - key - 1);
        }
        p += n + (p[n] == ' ');
    }
    json_close(out, '}');
}
