/* letters.c - compares text without regard to case, and without a locale, which a host may lack.
 *
 * It covers the Latin, Greek, Cyrillic and Armenian letters whose two forms have the same length in
 * UTF-8, so that a match is as long as the word.
 */
#include "view.h"

/* Every step-th code point from `first` to `last` is a capital, whose small form is `distance`
 * further. */
static const struct {
    uint16_t first, last;
    int16_t distance;
    uint8_t step;
} capitals[] = {
    {0x0041, 0x005a, 32, 1},  {0x00c0, 0x00d6, 32, 1},   {0x00d8, 0x00de, 32, 1},
    {0x0100, 0x012e, 1, 2},   {0x0132, 0x0136, 1, 2},    {0x0139, 0x0147, 1, 2},
    {0x014a, 0x0176, 1, 2},   {0x0178, 0x0178, -121, 1}, {0x0179, 0x017d, 1, 2},
    {0x018f, 0x018f, 202, 1}, {0x01a0, 0x01a4, 1, 2},    {0x01af, 0x01af, 1, 1},
    {0x01cd, 0x01db, 1, 2},   {0x01de, 0x01ee, 1, 2},    {0x01f8, 0x021e, 1, 2},
    {0x0222, 0x0232, 1, 2},   {0x0386, 0x0386, 38, 1},   {0x0388, 0x038a, 37, 1},
    {0x038c, 0x038c, 64, 1},  {0x038e, 0x038f, 63, 1},   {0x0391, 0x03ab, 32, 1},
    {0x03c2, 0x03c2, 1, 1},   {0x0400, 0x040f, 80, 1},   {0x0410, 0x042f, 32, 1},
    {0x0460, 0x0480, 1, 2},   {0x048a, 0x04be, 1, 2},    {0x04c1, 0x04cd, 1, 2},
    {0x04d0, 0x052e, 1, 2},   {0x0531, 0x0556, 48, 1},   {0x1e00, 0x1e94, 1, 2},
    {0x1ea0, 0x1efe, 1, 2},
};

/* Of a valid character of n bytes. */
static uint32_t small_form(const char *p, size_t n)
{
    uint32_t c = n == 1 ? (uint8_t)p[0] : (uint8_t)p[0] & (0x7fU >> n);

    for (size_t i = 1; i < n; i++)
        c = c << 6 | ((uint8_t)p[i] & 0x3fU);
    for (size_t i = 0; i < sizeof(capitals) / sizeof(capitals[0]) && c >= capitals[i].first; i++)
        if (c <= capitals[i].last && (c - capitals[i].first) % capitals[i].step == 0)
            return (uint32_t)((int32_t)c + capitals[i].distance);
    return c;
}

bool letters_are_equal(const char *a, const char *b, size_t n)
{
    for (size_t at = 0, len; at < n; at += len) {
        len = 1;
        if ((uint8_t)a[at] < 0x80 && a[at] == b[at])
            continue;
        len = hs_utf8_len(a + at, n - at);
        if (len == 0 && a[at] == b[at])
            len = 1;
        else if (len == 0 || len != hs_utf8_len(b + at, n - at) ||
                 small_form(a + at, len) != small_form(b + at, len))
            return false;
    }
    return true;
}
