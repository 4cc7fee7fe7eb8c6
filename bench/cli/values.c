/* values.c - parses the numbers and times of the command line. */
#include "values.h"
#include "options.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { LINGER_MS_MAX = 100 }; /* the limit of the directive */

bool values_number(const char *text, uint64_t *to)
{
    char *end;

    errno = 0;
    *to = strtoull(text, &end, 10);
    return errno == 0 && end != text && (*end == '\0' || strcmp(end, "%") == 0);
}

bool values_range(const char *text, uint32_t min, uint32_t max, uint32_t *to)
{
    uint64_t v;

    if (!values_number(text, &v) || v < min || v > max)
        return false;
    *to = (uint32_t)v;
    return true;
}

bool values_rate(const char *text, uint32_t max, double *to)
{
    char *end;

    *to = strtod(text, &end);
    return end != text && *end == '\0' && (*to == 0 || (*to >= RATE_MIN && *to <= max));
}

bool values_time(const char *text, int64_t bare_us, uint32_t min_ms, uint32_t *to)
{
    int64_t us;

    if (!hs_duration_parse(text, bare_us, &us) || us / HS_US_PER_MS < min_ms ||
        us / HS_US_PER_MS > DAY_MS)
        return false;
    *to = (uint32_t)(us / HS_US_PER_MS);
    return true;
}

/* A bare number means milliseconds, as in the directive. */
bool values_linger(const char *text, uint32_t *to)
{
    if (text[strspn(text, "0123456789")] == '\0')
        return values_range(text, 0, LINGER_MS_MAX, to);
    return values_time(text, HS_US_PER_MS, 0, to) && *to <= LINGER_MS_MAX;
}
