/* reports_text.c - the text of the file of reports (docs/reference/consul.md). Pure.
 *
 * The file is apart from the registrations because it changes with every heartbeat, and because
 * older versions can then ignore it. The reader skips what it does not understand: a check
 * without a line has then expired, so damage can make no dead instance pass.
 */
#include "registry_int.h"

#include <inttypes.h>

#define FIRST_LINE "hearsay-reports 1\n"
#define DRAIN "drain="

enum {
    AHEAD_MAX_MS = 1000, /* a time further ahead shows that the clock was set back */
    TIME_DIGITS_MAX = 15,
};

size_t reports_text_write(const struct hs_beats *all, const char *drain_reason, struct hs_now now,
                          char text[REPORTS_TEXT_SIZE])
{
    char *p = stpcpy(text, FIRST_LINE);
    if (drain_reason[0] != '\0')
        p = stpcpy(stpcpy(stpcpy(p, DRAIN), drain_reason), "\n");
    for (const struct hs_beat *b = all->v; b < all->v + all->n; b++)
        if (b->ttl_ms != 0)
            p += snprintf(p, REPORTS_LINE_SIZE, "%" PRIu64 " %03u %" PRId64 "\n", b->target,
                          b->result, hs_max(now.wall.ms - (now.mono.ms - b->at), 0));
    return (size_t)(p - text);
}

/* Reads up to `digits_max` digits and the character after them, and advances. */
static bool read_number(const char **p, size_t digits_max, char after, uint64_t *value)
{
    size_t n = strspn(*p, "0123456789");
    if (n == 0 || n > digits_max || (*p)[n] != after)
        return false;
    for (*value = 0; n > 0; n--)
        if (__builtin_mul_overflow(*value, 10, value) ||
            __builtin_add_overflow(*value, *(*p)++ - '0', value))
            return false;
    (*p)++;
    return true;
}

static bool read_report(const char *line, struct hs_now now, struct hs_beat *b)
{
    uint64_t target, result, wall_ms;
    if (!read_number(&line, SIZE_MAX, ' ', &target) ||
        !read_number(&line, HS_RESULT_DIGITS, ' ', &result) ||
        !read_number(&line, TIME_DIGITS_MAX, '\n', &wall_ms))
        return false;
    int64_t age_ms = now.wall.ms - (int64_t)wall_ms;
    *b = (struct hs_beat){.target = target,
                          .result = age_ms < -AHEAD_MAX_MS ? HS_CHECK_EXPIRED : (uint16_t)result,
                          .at = now.mono.ms - hs_max(age_ms, 0)};
    return true;
}

bool reports_text_read(const char *text, struct hs_now now, struct hs_beats *all,
                       char drain_reason[HS_DRAIN_REASON_SIZE])
{
    bool is_whole = true;
    all->n = 0;
    drain_reason[0] = '\0';
    if (strncmp(text, FIRST_LINE, strlen(FIRST_LINE)) != 0)
        return false;
    for (const char *line = text + strlen(FIRST_LINE); *line != '\0';) {
        size_t n = strcspn(line, "\n");
        if (strncmp(line, DRAIN, strlen(DRAIN)) == 0)
            snprintf(drain_reason, HS_DRAIN_REASON_SIZE, "%.*s", (int)(n - strlen(DRAIN)),
                     line + strlen(DRAIN));
        else if (all->n < HS_CHECKS_MAX && read_report(line, now, &all->v[all->n]))
            all->n++;
        else
            is_whole = false;
        line += n + (line[n] == '\n');
    }
    hs_make_printable(drain_reason);
    return is_whole;
}
