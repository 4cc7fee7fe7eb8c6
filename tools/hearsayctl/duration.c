/* duration.c - durations as people type and read them. */
#include "ctl.h"

#include <inttypes.h>
#include <stdio.h>

#define DURATION_MAX_MS (INT64_C(3650) * 86400000)

int64_t duration_parse(const char *text)
{
    int64_t us;
    bool is_valid = hs_duration_parse(text, HS_US_PER_S, &us);
    return is_valid && us / HS_US_PER_MS <= DURATION_MAX_MS ? us / HS_US_PER_MS : -1;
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
