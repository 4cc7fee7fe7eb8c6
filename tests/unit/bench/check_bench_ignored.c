/* check_bench_ignored.c - each run knows the options for which it has no use. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "cli/options.h"
#include "hs_test.h"

static const struct {
    struct options run;
    const char *used, *ignored;
} cases[] = {
    {{.mode = MODE_STEADY}, "full-rate", "rate"},
    {{.mode = MODE_FLOOD}, "window", "kill"},
    {{.mode = MODE_STORM}, "silent", "churn"},
    {{.mode = MODE_PUBLISH}, "payload", "rate"},
    {{.mode = MODE_TOPOLOGY}, "command", "payload"},
    {{.mode = MODE_JOIN}, "links", "duration"},
    {{.mode = MODE_ECHO}, "reply", "threads"},
    {{.mode = MODE_BROADCAST}, "rate", "peers"},
    {{.mode = MODE_FLEET}, "rate", "payload"},
    {{.mode = MODE_FLEET, .rate = 1}, "payload", "within"},
    {{.mode = MODE_FLEET, .ramp = RAMP_CHURN}, "within", "rounds"},
    {{.mode = MODE_FLEET, .compare = {"a", "b"}}, "rounds", "node-timeout"},
    {{.echo_port = 1}, "reply", "seed"},
};

START_TEST(a_run_ignores_the_options_of_other_modes)
{
    ck_assert(!mode_ignores(&cases[_i].run, "target"));
    ck_assert(!mode_ignores(&cases[_i].run, cases[_i].used));
    ck_assert(mode_ignores(&cases[_i].run, cases[_i].ignored));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("bench/ignored");
    TCase *tc = tcase_create("ignored");

    tcase_add_loop_test(tc, a_run_ignores_the_options_of_other_modes, 0,
                        sizeof(cases) / sizeof(cases[0]));
    suite_add_tcase(suite, tc);
    return hs_test_main(suite);
}
