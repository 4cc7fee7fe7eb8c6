/* Decimal and hexadecimal numbers in text. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "hs_test.h"

#include "hearsay/base.h"

#include <string.h>

static bool parse(const char *text, uint64_t max, uint64_t *v)
{
    return hs_number_parse(text, strlen(text), max, v);
}

TEST(a_number_is_only_digits_up_to_its_maximum)
{
    uint64_t v;
    ck_assert(parse("007", 7, &v) && v == 7);
    ck_assert(parse("18446744073709551615", UINT64_MAX, &v) && v == UINT64_MAX);
    ck_assert(!parse("18446744073709551616", UINT64_MAX, &v));
    ck_assert(!parse("184467440737095516150", UINT64_MAX, &v));
    ck_assert(!parse("8", 7, &v));
    ck_assert(!parse("", 7, &v) && !parse("+1", 7, &v) && !parse("1 ", 99, &v));
}

TEST(a_shift_stops_after_the_digits)
{
    const char *text = "12-9223372036854775808";
    int64_t v;
    ck_assert(hs_number_shift(&text, 12, &v) && v == 12 && *text == '-');
    ck_assert(!hs_number_shift(&text, 12, &v) && v == 0 && *text++ == '-');
    ck_assert(!hs_number_shift(&text, INT64_MAX, &v) && v == 0);
}

TEST(hexadecimal_digits_are_lower_case_and_unterminated)
{
    char text[] = "........";
    hs_hex_encode((const uint8_t *)"\x0f\xa1", 2, text);
    ck_assert_str_eq(text, "0fa1....");
    ck_assert(hs_hex_random(text, 7));
    ck_assert_str_eq(text + strspn(text, "0123456789abcdef"), ".");
}
