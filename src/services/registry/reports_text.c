/* reports_text.c - the text of the file of reports (docs/reference/consul.md). Pure.
 *
 * The file is apart from the registrations because it changes with every heartbeat. The reader
 * skips what it does not understand: a check without a line has then expired, so damage can make no
 * dead instance pass.
 *
 * The times are those of the wall clock. Two last lines tie that clock to the boot's clock, so that
 * a start within the same boot is immune to steps. Release 1.10.0 expects these lines in the form
 * of reports, with results that no TTL check has.
 */
#include "registry_int.h"

#include <inttypes.h>

#define FIRST_LINE "hearsay-reports 1\n"
#define DRAIN "drain="
#define WALL_MAX_MS UINT64_C(1000000000000000) /* TIME_DIGITS_MAX */

enum {
    AHEAD_MAX_MS = 1000, /* a time further ahead shows that the clock was set back */
    TIME_DIGITS_MAX = 15,
    RESULT_BOOT_ID = 998,
    RESULT_BOOTED_AT = 999, /* the wall clock minus the uptime, modulo 2^64 */
};

size_t reports_text_write(const struct hs_beats *all, const char *drain_reason, hs_mono now,
                          struct hs_boot_time boot, char text[REPORTS_TEXT_SIZE])
{
    char *p = stpcpy(text, FIRST_LINE);
    uint32_t lines_n = 0;
    if (drain_reason[0] != '\0')
        p = stpcpy(stpcpy(stpcpy(p, DRAIN), drain_reason), "\n");
    for (const struct hs_beat *b = all->v; b < all->v + all->n; b++)
        if (b->ttl_ms != 0) /* a clock in 1970 must not give a negative time */
            boot.wall_ms = hs_max(boot.wall_ms, now.ms - b->at);
    for (const struct hs_beat *b = all->v; b < all->v + all->n; b++) {
        if (b->ttl_ms == 0)
            continue;
        p += snprintf(p, REPORTS_LINE_SIZE, "%" PRIu64 " %03u %" PRId64 "\n", b->target, b->result,
                      boot.wall_ms - (now.ms - b->at));
        lines_n++;
    }
    if (lines_n > 0)
        p += snprintf(p, REPORTS_LINE_SIZE, "%" PRIu64 " %d 0\n%" PRIu64 " %d 0\n", boot.boot_id,
                      RESULT_BOOT_ID, (uint64_t)(boot.wall_ms - boot.uptime_ms), RESULT_BOOTED_AT);
    return (size_t)(p - text);
}

/* Reads up to `digits_max` digits and the character after them, and advances. */
static bool read_number(const char **p, size_t digits_max, char after, uint64_t *value)
{
    size_t n = strspn(*p, "0123456789");
    if (n > digits_max || (*p)[n] != after || !hs_number_parse(*p, n, UINT64_MAX, value))
        return false;
    *p += n + 1;
    return true;
}

/* Reads the target and the result, and advances. */
static bool read_head(const char **line, uint64_t *target, uint64_t *result)
{
    return read_number(line, SIZE_MAX, ' ', target) &&
           read_number(line, HS_RESULT_DIGITS, ' ', result);
}

static bool is_boot_line(const char *line)
{
    uint64_t target, result;
    return read_head(&line, &target, &result) && result >= RESULT_BOOT_ID;
}

/* The present time by the clock of the text's writer. */
static int64_t writers_wall_ms(const char *text, struct hs_boot_time boot)
{
    bool is_same_boot = false;
    for (const char *end = strchr(text, '\n'); end != NULL; end = strchr(end + 1, '\n')) {
        const char *line = end + 1;
        uint64_t value, result;
        if (!read_head(&line, &value, &result))
            continue;
        uint64_t wall_ms = value + (uint64_t)boot.uptime_ms;
        if (result == RESULT_BOOTED_AT && is_same_boot && wall_ms < WALL_MAX_MS)
            return (int64_t)wall_ms;
        is_same_boot = result == RESULT_BOOT_ID && value == boot.boot_id && value != 0;
    }
    return boot.wall_ms;
}

static bool read_report(const char *line, struct hs_now now, struct hs_beat *b)
{
    uint64_t target, result, wall_ms;
    if (!read_head(&line, &target, &result) || !read_number(&line, TIME_DIGITS_MAX, '\n', &wall_ms))
        return false;
    int64_t age_ms = now.wall.ms - (int64_t)wall_ms;
    *b = (struct hs_beat){.target = target,
                          .result = age_ms < -AHEAD_MAX_MS ? HS_CHECK_EXPIRED : (uint16_t)result,
                          .at = now.mono.ms - hs_max(age_ms, 0)};
    return true;
}

bool reports_text_read(const char *text, hs_mono mono, struct hs_boot_time boot,
                       struct hs_beats *all, char drain_reason[HS_DRAIN_REASON_SIZE])
{
    struct hs_now now = {mono, {writers_wall_ms(text, boot)}};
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
        else if (!is_boot_line(line) && all->n < HS_CHECKS_MAX &&
                 read_report(line, now, &all->v[all->n]))
            all->n++;
        else
            is_whole &= is_boot_line(line);
        line += n + (line[n] == '\n');
    }
    hs_make_printable(drain_reason);
    return is_whole;
}
