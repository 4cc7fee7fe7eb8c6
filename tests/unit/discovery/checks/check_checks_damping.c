/* Which sequences of probe results change what is announced. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "checks_int.h"
#include "hs_test.h"

/* '+' passed, 'r' refused, 't' timed out, '5' HTTP status 503, 'n' no resources, 'd' damped,
 * 'w' worsens, '4' HTTP status 429. */
static const char letters[] = "+rt5ndw4";
static const uint16_t results[] = {
    HS_CHECK_PASSED,       HS_CHECK_REFUSED, HS_CHECK_TIMED_OUT, 503,
    HS_CHECK_NO_RESOURCES, HS_CHECK_FLAPS,   HS_CHECK_WORSENS,   429};
static const struct thresholds none;

static const struct {
    const char *probes, *announced;
    struct thresholds thresholds;
} cases[] = {
    {"t+r+5+", "t+r+5+", {0}},
    {"+t+t+tt+", "++++++t+", {0}},
    {"+r+r+r+r++r++++", "+r+r+rdrd+rddd+", {0}},
    {"+r+r+r+t+n+", "+r+r+rdtdd+", {0}},
    {"n+nnnn+r", "n++++++r", {0}},
    {"r5t5t5t5t5t5", "rrrrrrrrrrtt", {0}},
    {"+rr+r5t+", "++++++t+", {.fall = 3}},
    {"+t+r+r+r+r+", "+t+r+r+r+r+", {.fall = 1}},
    {"+r++r+++t+", "+rrrrrr+++", {.rise = 3}},
    {"+r+r+r+r+", "+r+r+r+r+", {.rise = 1}},
    {"r++rnr+", "rr+++rr", {.fall = 2, .rise = 2}},
    {"+rr+rrnr+", "++w++wwr+", {.fall = 3, .warn = 2}},
    {"+4r4n4tt4r+", "+4r4444t4rd", {0}},
    {"+r+r+r++r4+4+", "+r+r+rd+r4d4+", {0}},
    {"+4+4+4+4+4+", "+4+4+4+4+4+", {0}},
    {"+44r+4rrr", "+444+444r", {.fall = 3}},
    {"+4+r4+4", "+4+rrr4", {.rise = 3}},
};

static void play(struct damping *d, struct thresholds t, const char *probes, const char *announced)
{
    for (size_t i = 0; probes[i] != '\0'; i++) {
        uint16_t before = d->announced;
        bool changed = damping_step(d, t, results[strchr(letters, probes[i]) - letters]);
        ck_assert_msg(d->announced == results[strchr(letters, announced[i]) - letters], "probe %zu",
                      i);
        ck_assert(changed == (d->announced != before));
    }
}

TEST(results_are_damped, .loops = ROWS(cases))
{
    play(&(struct damping){.announced = HS_CHECK_PENDING}, cases[_i].thresholds, cases[_i].probes,
         cases[_i].announced);
}

TEST(the_first_probe_overrules_any_initial_status)
{
    const struct thresholds three = {.fall = 3, .rise = 3};
    play(&(struct damping){.announced = HS_CHECK_PASSED}, three, "nt++", "+ttt");
    play(&(struct damping){.announced = HS_CHECK_WARNED}, none, "t", "t");
    play(&(struct damping){.announced = HS_CHECK_REFUSED}, three, "+rr", "+++");
}

TEST(a_check_counts_while_its_probes_contradict_its_state)
{
    const char *probes = "+r+rr++", *announced = "++++rr+", *counts = "-c-c-c-";
    struct damping d = {.announced = HS_CHECK_PENDING};
    for (size_t i = 0; probes[i] != '\0'; i++) {
        play(&d, (struct thresholds){.fall = 2, .rise = 2}, (char[]){probes[i], '\0'},
             &announced[i]);
        ck_assert_int_eq(damping_is_counting(&d), counts[i] == 'c');
    }
}

TEST(the_penalty_is_bounded_and_ends_after_a_stable_period)
{
    struct damping d = {.announced = HS_CHECK_PASSED};
    int needed = 0;
    for (int flap = 0; flap < 100; flap++) {
        play(&d, none, "r", "r");
        for (needed = 0; d.announced != HS_CHECK_PASSED; needed++) {
            ck_assert(hs_services_is_damped(d.announced) == (needed > 0));
            damping_step(&d, none, HS_CHECK_PASSED);
        }
    }
    ck_assert_int_eq(needed, 32);
    for (int i = 0; i < 58; i++)
        play(&d, none, "+", "+");
    struct damping too_early = d;
    play(&too_early, none, "r+", "rd");
    play(&d, none, "+r+", "+r+");
}

TEST(a_warning_hides_no_failure_and_interrupts_no_stable_period)
{
    struct damping d = {.announced = HS_CHECK_PENDING};
    play(&d, none, "4tt+r+r++", "44t+r+rd+");
    for (int i = 0; i < 30; i++)
        play(&d, none, "4+", "4+");
    play(&d, none, "r+", "r+");
}

TEST(an_instance_is_damped_only_if_no_check_is_worse)
{
    const struct hs_definition d = {.checks_n = 2};
    const uint16_t by_severity[] = {HS_CHECK_PASSED, HS_CHECK_FLAPS, HS_CHECK_WARNED,
                                    HS_CHECK_PENDING};
    for (int a = 0; a < 4; a++)
        for (int b = 0; b < 4; b++)
            ck_assert_uint_eq(
                hs_definition_result(&d, (uint16_t[]){by_severity[a], by_severity[b]}),
                by_severity[a > b ? a : b]);
}
