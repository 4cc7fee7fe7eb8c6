/* digits.c - decimal and hexadecimal numbers in text. */
#include "hearsay/base.h"

#include <sys/random.h>

bool hs_number_parse(const char *s, size_t n, uint64_t max, uint64_t *out)
{
    uint64_t v = 0;
    for (size_t i = 0; i < n; i++)
        if (s[i] < '0' || s[i] > '9' || __builtin_mul_overflow(v, 10, &v) ||
            __builtin_add_overflow(v, s[i] - '0', &v) || v > max)
            return false;
    *out = v;
    return n > 0;
}

bool hs_number_shift(const char **text, int64_t max, int64_t *out)
{
    uint64_t v = 0;
    size_t n = 0;
    while ((*text)[n] >= '0' && (*text)[n] <= '9')
        n++;
    bool ok = hs_number_parse(*text, n, (uint64_t)max, &v);
    *out = (int64_t)v;
    *text += n;
    return ok;
}

void hs_hex_encode(const uint8_t *bytes, size_t n, char *out)
{
    for (size_t i = 0; i < 2 * n; i++)
        out[i] = "0123456789abcdef"[bytes[i / 2] >> (i % 2 == 0 ? 4 : 0) & 15];
}

bool hs_hex_random(char *out, size_t n)
{
    if (getrandom(out, n, 0) != (ssize_t)n)
        return false;
    for (size_t i = 0; i < n; i++)
        out[i] = "0123456789abcdef"[out[i] & 15];
    return true;
}
