/* duration.c - the grammar of durations that all programs share. The arithmetic is exact. */
#include "hearsay/base.h"

#include <string.h>
#include <strings.h>

enum { DECIMALS_MAX = 6, NAMES_MAX = 5 };

static const char BLANKS[] = " \t";
static const char LETTERS[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";

static const struct {
    int64_t us;
    const char *names[NAMES_MAX];
} units[] = {
    {1, {"us", "usec"}},
    {HS_US_PER_MS, {"ms", "msec", "millisecond", "milliseconds"}},
    {HS_US_PER_S, {"s", "sec", "secs", "second", "seconds"}},
    {INT64_C(60) * HS_US_PER_S, {"m", "min", "mins", "minute", "minutes"}},
    {INT64_C(3600) * HS_US_PER_S, {"h", "hr", "hrs", "hour", "hours"}},
    {INT64_C(86400) * HS_US_PER_S, {"d", "day", "days"}},
};

/* Removes the leading word, and returns its length in microseconds; 0 if it is not a unit. */
static int64_t shift_unit(const char **text)
{
    const char *word = *text + strspn(*text, BLANKS);
    size_t n = strspn(word, LETTERS);
    *text = word + n;
    for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++)
        for (size_t k = 0; k < NAMES_MAX && units[i].names[k] != NULL; k++)
            if (strlen(units[i].names[k]) == n && strncasecmp(word, units[i].names[k], n) == 0)
                return units[i].us;
    return 0;
}

/* Removes one number with its unit. */
static bool shift_term(const char **text, int64_t *us)
{
    int64_t whole = 0, fraction = 0, scale = 1;
    if (**text != '.' && !hs_number_shift(text, INT64_MAX, &whole))
        return false;
    if (**text == '.') {
        const char *first = ++*text;
        if (!hs_number_shift(text, INT64_MAX, &fraction) || *text - first > DECIMALS_MAX)
            return false;
        for (const char *p = first; p < *text; p++)
            scale *= 10;
    }
    int64_t unit = shift_unit(text);
    return unit != 0 && fraction * unit % scale == 0 && !__builtin_mul_overflow(whole, unit, us) &&
           !__builtin_add_overflow(*us, fraction * unit / scale, us);
}

bool hs_duration_parse(const char *text, int64_t bare_us, int64_t *us)
{
    int64_t total = 0, term;
    text += strspn(text, BLANKS);
    const char *end = text;
    /* A bare number has no fraction: 15.000 may have been written for fifteen thousand. */
    if (hs_number_shift(&end, INT64_MAX, &term) && end[strspn(end, BLANKS)] == '\0')
        return bare_us > 0 && !__builtin_mul_overflow(term, bare_us, us);
    do {
        if (!shift_term(&text, &term) || __builtin_add_overflow(total, term, &total))
            return false;
        text += strspn(text, BLANKS);
    } while (*text != '\0');
    *us = total;
    return true;
}
