/* clock.c - the two clocks, read together. */
#include "hearsay/base.h"

#include <stdio.h>
#include <time.h>

static int64_t read_ns(clockid_t clock)
{
    struct timespec t;

    clock_gettime(clock, &t);
    return (int64_t)t.tv_sec * 1000000000 + t.tv_nsec;
}

struct hs_now hs_clock(void)
{
    return (struct hs_now){.mono = {read_ns(CLOCK_MONOTONIC) / 1000000},
                           .wall = {read_ns(CLOCK_REALTIME) / 1000000}};
}

int64_t hs_clock_ns(void)
{
    return read_ns(CLOCK_MONOTONIC);
}

int64_t hs_clock_cpu_ns(void)
{
    return read_ns(CLOCK_THREAD_CPUTIME_ID);
}

void hs_wall_text(hs_wall at, char text[HS_WALL_TEXT_LEN])
{
    struct tm tm;
    time_t seconds = (time_t)(at.ms / 1000);
    size_t n = strftime(text, HS_WALL_TEXT_LEN, "%Y-%m-%dT%H:%M:%S", gmtime_r(&seconds, &tm));
    snprintf(text + n, HS_WALL_TEXT_LEN - n, ".%03dZ", (int)(at.ms % 1000));
}
