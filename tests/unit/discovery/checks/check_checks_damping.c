/* Which sequences of check results change what is announced. */
#include "checks_int.h"
#include "hs_test.h"

/* '+' passed, 'r' refused, 't' timed out, '5' HTTP status 503, 'n' no resources. */
static const char letters[] = "+rt5n";
static const uint16_t results[] = {HS_CHECK_PASSED, HS_CHECK_REFUSED, HS_CHECK_TIMED_OUT, 503,
                                   HS_CHECK_NO_RESOURCES};

static const struct {
    const char *checks, *announced;
} cases[] = {
    {"t+r+5+", "t+r+5+"},
    {"+t+t+tt+", "++++++t+"},
    {"+r+r+r+r++r++++", "+r+r+rrrr+rrrr+"},
    {"n+nnnn+r", "n++++++r"},
    {"r5t5t5t5t5t5", "rrrrrrrrrrtt"},
};

static void play(struct damping *d, const char *checks, const char *announced)
{
    for (size_t i = 0; checks[i] != '\0'; i++) {
        uint16_t before = d->announced;
        bool changed = damping_step(d, results[strchr(letters, checks[i]) - letters]);
        ck_assert_msg(d->announced == results[strchr(letters, announced[i]) - letters], "check %zu",
                      i);
        ck_assert(changed == (d->announced != before));
    }
}

START_TEST(results_are_damped)
{
    play(&(struct damping){.announced = HS_CHECK_PENDING}, cases[_i].checks, cases[_i].announced);
}
END_TEST

START_TEST(the_penalty_is_bounded_and_ends_after_a_stable_period)
{
    struct damping d = {.announced = HS_CHECK_PASSED};
    int needed = 0;
    for (int flap = 0; flap < 100; flap++) {
        play(&d, "r", "r");
        for (needed = 0; d.announced != HS_CHECK_PASSED; needed++) {
            ck_assert_uint_eq(d.announced, needed < 10 ? HS_CHECK_REFUSED : HS_CHECK_FLAPS);
            damping_step(&d, HS_CHECK_PASSED);
        }
    }
    ck_assert_int_eq(needed, 32);
    for (int i = 0; i < 60; i++)
        play(&d, "+", "+");
    play(&d, "r+", "r+");
}
END_TEST

int main(void)
{
    Suite *s = suite_create("damping");
    TCase *t = tcase_create("all");
    tcase_add_loop_test(t, results_are_damped, 0, sizeof(cases) / sizeof(cases[0]));
    tcase_add_test(t, the_penalty_is_bounded_and_ends_after_a_stable_period);
    suite_add_tcase(s, t);
    return hs_test_main(s);
}
