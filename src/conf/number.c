/* number.c - numbers, amounts of memory and times as text. */
#include "conf_int.h"

#include <strings.h>

/* Digits of one base up to the first other character. False without digits or
 * beyond INT64_MAX. */
static bool digits(const char **text, int base, int64_t *out)
{
    const char *p = *text;
    int64_t v = 0;
    for (; *p >= '0' && *p < '0' + base; p++) {
        if (v > (INT64_MAX - (*p - '0')) / base)
            return false;
        v = v * base + (*p - '0');
    }
    bool some = p > *text;
    *text = p;
    *out = v;
    return some;
}

bool conf_whole(const char *text, int base, int64_t *out)
{
    bool negative = text[0] == '-';
    text += negative;
    if (!digits(&text, base, out) || *text != '\0')
        return false;
    if (negative)
        *out = -*out;
    return true;
}

/* Powers of 1000 without the b, of 1024 with it, as redis.conf says. */
bool conf_memory(const char *text, int64_t *out)
{
    static const struct {
        const char *unit;
        int64_t factor;
    } units[] = {
        {"", 1},        {"b", 1},        {"k", 1000},       {"kb", 1 << 10},
        {"m", 1000000}, {"mb", 1 << 20}, {"g", 1000000000}, {"gb", 1 << 30},
    };
    int64_t v;
    if (!digits(&text, 10, &v))
        return false;
    for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++) {
        if (strcasecmp(text, units[i].unit) == 0 && v <= INT64_MAX / units[i].factor) {
            *out = v * units[i].factor;
            return true;
        }
    }
    return false;
}

/* In microseconds; 0 if it is no unit of time. */
static int64_t time_unit(const char *name)
{
    static const struct {
        const char *name;
        int64_t us;
    } units[] = {
        {"us", 1},       {"ms", 1000},      {"s", 1000000},
        {"m", 60000000}, {"h", 3600000000}, {"d", 86400000000},
    };
    for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++)
        if (strcasecmp(name, units[i].name) == 0)
            return units[i].us;
    return 0;
}

bool conf_duration(const char *text, const char *unit, int64_t *out)
{
    enum { DECIMALS_MAX = 6 };
    int64_t whole, fraction = 0, scale = 1, to_us = time_unit(unit);
    HS_ASSERT(to_us > 0);
    if (conf_whole(text, 10, out))
        return true;
    if (!digits(&text, 10, &whole))
        return false;
    if (*text == '.') {
        const char *first = ++text;
        if (!digits(&text, 10, &fraction) || text - first > DECIMALS_MAX)
            return false;
        for (; first < text; first++)
            scale *= 10;
    }
    int64_t from_us = time_unit(text);
    if (from_us == 0 || whole >= INT64_MAX / from_us || fraction * from_us % scale != 0)
        return false;
    int64_t us = whole * from_us + fraction * from_us / scale;
    *out = us / to_us;
    return us % to_us == 0;
}
