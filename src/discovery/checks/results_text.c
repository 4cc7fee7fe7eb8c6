/* results_text.c - the text of the file of results (docs/reference/files.md). Pure.
 *
 * The file is a cache. A check without a valid line waits for its first probe.
 */
#include "checks_int.h"

#include <inttypes.h>
#include <stdlib.h>

#define FIRST_WORDS "hearsay-results 1 "
#define FAILED_WORD "failed "

static bool has_result(const struct check *c)
{
    return c->ttl_ms == 0 && c->damping.announced != HS_CHECK_PENDING;
}

size_t results_text_write(struct check *const *all, uint32_t n, struct results_date date,
                          char text[RESULTS_TEXT_SIZE])
{
    char *lines =
        text + snprintf(text, RESULTS_LINE_SIZE,
                        FIRST_WORDS "%" PRIu64 " %" PRId64 " %" PRId64 " %" PRId64 " \n",
                        date.at.boot_id, date.at.uptime_ms, date.at.wall_ms, date.unsaved_ms);
    char *p = lines;
    for (uint32_t i = 0; i < n; i++) {
        const struct damping *d = &all[i]->damping;
        if (has_result(all[i]))
            p += snprintf(p, RESULTS_LINE_SIZE, "%" PRIu64 " %u %u %u %u %u %d %s\n",
                          all[i]->target, d->announced, d->age, d->successes, d->failures, d->flaps,
                          d->is_damped, all[i]->own_ip);
        if (all[i]->failed_ms > 0)
            p += snprintf(p, RESULTS_LINE_SIZE, FAILED_WORD "%" PRIu64 " %" PRId64 " \n",
                          all[i]->target, all[i]->failed_ms);
    }
    return p > lines ? (size_t)(p - text) : 0;
}

/* Reads n numbers, each with a space after it, and advances. */
static bool read_numbers(const char **p, uint64_t *numbers, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        size_t digits_n = strspn(*p, "0123456789");
        if (digits_n == 0 || (*p)[digits_n] != ' ')
            return false;
        numbers[i] = strtoull(*p, NULL, 10);
        *p += digits_n + 1;
    }
    return true;
}

static bool read_date(const char *p, struct results_date *date)
{
    enum { BOOT_ID, UPTIME, WALL, NUMBERS };
    uint64_t v[NUMBERS], unsaved_ms = 0;
    if (!read_numbers(&p, v, NUMBERS))
        return false;
    read_numbers(&p, &unsaved_ms, 1); /* older versions omit it, and saved every 5 s */
    *date = (struct results_date){{v[BOOT_ID], (int64_t)v[UPTIME], (int64_t)v[WALL]},
                                  (int64_t)(unsaved_ms % INT32_MAX)};
    return true;
}

static void read_failure(const char *p, struct check *const *all, uint32_t n)
{
    enum { TARGET, MS, NUMBERS };
    uint64_t v[NUMBERS];
    if (!read_numbers(&p, v, NUMBERS) || v[MS] > INT64_MAX)
        return;
    for (uint32_t i = 0; i < n; i++)
        if (all[i]->target == v[TARGET])
            all[i]->failed_ms = (int64_t)v[MS];
}

static void read_result(const char *p, struct check *const *all, uint32_t n)
{
    enum { TARGET, RESULT, AGE, SUCCESSES, FAILURES, FLAPS, IS_DAMPED, NUMBERS };
    uint64_t v[NUMBERS];
    if (!read_numbers(&p, v, NUMBERS) || v[RESULT] > HS_CHECK_STATUS_MAX)
        return;
    size_t ip_n = strcspn(p, "\n");
    struct damping saved = {.announced = (uint16_t)v[RESULT],
                            .age = (uint32_t)v[AGE],
                            .successes = (uint32_t)v[SUCCESSES],
                            .failures = (uint32_t)v[FAILURES],
                            .flaps = (uint32_t)v[FLAPS],
                            .is_damped = v[IS_DAMPED] != 0};
    if (p[ip_n] != '\n' || ip_n >= HS_IP_LEN || !damping_is_valid(&saved))
        return;
    for (uint32_t i = 0; i < n; i++) {
        if (all[i]->target != v[TARGET] || all[i]->ttl_ms != 0)
            continue;
        all[i]->damping = saved;
        all[i]->is_inherited = true;
        snprintf(all[i]->own_ip, HS_IP_LEN, "%.*s", (int)ip_n, p);
    }
}

/* The downtime may have been long, so the first probe decides alone, as for a new check. */
static void doubt(struct check *const *all, uint32_t n)
{
    for (uint32_t i = 0; i < n; i++)
        if (all[i]->is_inherited && !all[i]->damping.is_damped)
            all[i]->damping.successes = all[i]->damping.failures = 0;
}

struct results_date results_text_read(const char *text, struct hs_boot_time now, int64_t pause_ms,
                                      struct check *const *all, uint32_t n)
{
    struct results_date written;
    if (strncmp(text, FIRST_WORDS, strlen(FIRST_WORDS)) != 0 ||
        !read_date(text + strlen(FIRST_WORDS), &written))
        return (struct results_date){0};
    int64_t age_ms = hs_boot_age_ms(written.at, now);
    if (age_ms < 0 || age_ms > written.unsaved_ms + pause_ms)
        return (struct results_date){0};
    for (const char *end = strchr(text, '\n'); end != NULL; end = strchr(end + 1, '\n'))
        if (strncmp(end + 1, FAILED_WORD, strlen(FAILED_WORD)) == 0)
            read_failure(end + 1 + strlen(FAILED_WORD), all, n);
        else
            read_result(end + 1, all, n);
    if (age_ms > pause_ms)
        doubt(all, n);
    return written;
}
