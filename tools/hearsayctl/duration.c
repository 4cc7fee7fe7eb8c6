/* duration.c - durations as people type and read them. */
#include "ctl.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DURATION_MAX_MS (INT64_C(3650) * 86400000)

int64_t duration_parse(const char *text)
{
    static const struct {
        const char *name;
        int64_t ms;
    } units[] = {{"ms", 1},    {"s", 1000},    {"min", 60000},
                 {"m", 60000}, {"h", 3600000}, {"d", 86400000}};
    const size_t units_n = sizeof(units) / sizeof(units[0]);
    int64_t total = 0;
    const char *p = text;
    do {
        char *end;
        size_t i = 0;
        long long n = strtoll(p, &end, 10);
        if (*p < '0' || *p > '9' || n > INT32_MAX)
            return -1;
        if (p == text && *end == '\0')
            return n * 1000;
        while (i < units_n && strncmp(end, units[i].name, strlen(units[i].name)) != 0)
            i++;
        if (i == units_n)
            return -1;
        total += n * units[i].ms;
        p = end + strlen(units[i].name);
    } while (*p != '\0' && total <= DURATION_MAX_MS);
    return total <= DURATION_MAX_MS ? total : -1;
}

const char *duration_text(int64_t ms)
{
    static char text[64];
    int64_t s = ms / 1000;
    if (ms < 1000)
        snprintf(text, sizeof(text), "%" PRId64 " ms", ms);
    else if (s < 120)
        snprintf(text, sizeof(text), "%g s", (double)(ms - ms % 100) / 1000);
    else if (s < 3600)
        snprintf(text, sizeof(text), "%" PRId64 " min", s / 60);
    else if (s % 3600 < 60)
        snprintf(text, sizeof(text), "%" PRId64 " h", s / 3600);
    else
        snprintf(text, sizeof(text), "%" PRId64 " h %" PRId64 " min", s / 3600, s % 3600 / 60);
    return text;
}
