/* number.c - numbers, shares, amounts of memory and times as text. */
#include "conf_int.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

bool conf_whole(const char *text, int base, int64_t *out)
{
    bool negative = text[0] == '-';
    text += negative;
    if (*text == '\0' || text[strspn(text, base == 8 ? "01234567" : "0123456789")] != '\0')
        return false;
    uint64_t v = strtoull(text, NULL, base); /* saturates */
    *out = (int64_t)(negative ? -v : v);
    return v <= INT64_MAX;
}

bool conf_share(const char *text, int64_t max, struct hs_conf_share *out)
{
    int64_t whole, hundredths = 0;
    if (!hs_number_shift(&text, max, &whole))
        return false;
    if (*text == '\0') {
        *out = (struct hs_conf_share){.n = (uint32_t)whole};
        return true;
    }
    if (*text == '.') {
        const char *decimals = ++text;
        if (!hs_number_shift(&text, INT64_MAX, &hundredths) || text - decimals > 2)
            return false;
        hundredths *= text - decimals == 1 ? 10 : 1;
    }
    hundredths += 100 * whole;
    if (strcmp(text, "%") != 0 || hundredths > 10000)
        return false;
    *out = (struct hs_conf_share){.n = (uint32_t)hundredths, .is_percentage = true};
    return true;
}

void conf_share_text(const struct hs_conf_share *share, char *buf, size_t n)
{
    if (share->is_percentage)
        snprintf(buf, n, "%g%%", share->n / 100.0);
    else
        snprintf(buf, n, "%u", share->n);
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
    if (!hs_number_shift(&text, INT64_MAX, &v))
        return false;
    for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++) {
        if (strcasecmp(text, units[i].unit) == 0 && v <= INT64_MAX / units[i].factor) {
            *out = v * units[i].factor;
            return true;
        }
    }
    return false;
}

bool conf_duration(const char *text, const char *unit, int64_t *out)
{
    int64_t us, unit_us = strcmp(unit, "s") == 0    ? HS_US_PER_S
                          : strcmp(unit, "ms") == 0 ? HS_US_PER_MS
                                                    : 1;
    if (conf_whole(text, 10, out)) /* also negative, as the stock server reads it */
        return true;
    if (!hs_duration_parse(text, 0, &us))
        return false;
    *out = us / unit_us;
    return us % unit_us == 0;
}
