/* The grammar of durations. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "hs_test.h"

#include "hearsay/base.h"

#define S INT64_C(1000000)

static const struct {
    const char *text;
    int64_t us; /* -1: invalid */
} cases[] = {
    {"0", 0},
    {"15", 15 * S},
    {" 15 ", 15 * S},
    {"7us", 7},
    {"500ms", S / 2},
    {"15s", 15 * S},
    {"15 S", 15 * S},
    {".5s", S / 2},
    {"2m", 120 * S},
    {"2min", 120 * S},
    {"2 minutes", 120 * S},
    {"1.5h", 5400 * S},
    {"1h30m", 5400 * S},
    {"1 h 30 min", 5400 * S},
    {"7d", 604800 * S},
    {"0.000001s", 1},
    {"9223372036854775807us", INT64_MAX},
    {"", -1},
    {"s", -1},
    {".s", -1},
    {"1.s", -1},
    {"-1s", -1},
    {"15.000", -1},
    {"1,5s", -1},
    {"5 000", -1},
    {"1h30", -1},
    {"1e3ms", -1},
    {"1mb", -1},
    {"0.5us", -1},
    {"0.0000001s", -1},
    {"9223372036855", -1},
    {"9223372036854775808us", -1},
    {"9223372036854775807us1us", -1},
    {"999999999999d", -1},
};

TEST(a_text_has_its_exact_length_or_is_invalid, .loops = ROWS(cases))
{
    int64_t us;
    bool is_valid = hs_duration_parse(cases[_i].text, S, &us);
    ck_assert_int_eq(is_valid ? us : -1, cases[_i].us);
}

TEST(a_bare_number_counts_in_the_callers_unit)
{
    int64_t us;
    ck_assert(hs_duration_parse("15", HS_US_PER_MS, &us));
    ck_assert_int_eq(us, 15000);
    ck_assert(!hs_duration_parse("15", 0, &us));
}
