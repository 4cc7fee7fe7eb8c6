/* check_bench_ignored.c - each run knows the options for which it has no use. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "cli/options.h"
#include "hs_test.h"

static const struct {
    struct options run;
    const char *used, *ignored;
    enum target_kind target;
} cases[] = {
    {{.mode = MODE_STEADY}, "full-rate", "rate", TARGET_UNKNOWN},
    {{.mode = MODE_FLOOD}, "window", "kill", TARGET_UNKNOWN},
    {{.mode = MODE_STORM}, "silent", "churn", TARGET_UNKNOWN},
    {{.mode = MODE_PUBLISH}, "payload", "rate", TARGET_UNKNOWN},
    {{.mode = MODE_TOPOLOGY}, "command", "payload", TARGET_UNKNOWN},
    {{.mode = MODE_JOIN}, "links", "duration", TARGET_UNKNOWN},
    {{.mode = MODE_ECHO}, "reply", "threads", TARGET_UNKNOWN},
    {{.mode = MODE_BROADCAST}, "rate", "peers", TARGET_UNKNOWN},
    {{.mode = MODE_FLEET}, "rate", "payload", TARGET_UNKNOWN},
    {{.mode = MODE_FLEET, .rate = 1}, "payload", "queries", TARGET_UNKNOWN},
    {{.mode = MODE_FLEET, .services = 1}, "queries", "rounds", TARGET_UNKNOWN},
    {{.mode = MODE_FLEET, .compare = {"a", "b"}}, "within", "target", TARGET_UNKNOWN},
    {{.mode = MODE_ECHO}, "nodes", "pass", TARGET_UNKNOWN},
    {{.mode = MODE_FLEET, .compare = {"a", "b"}}, "rounds", "node-timeout", TARGET_UNKNOWN},
    {{.echo_port = 1}, "reply", "peers", TARGET_UNKNOWN},
    {{.mode = MODE_JOIN}, "services", "fragmented", TARGET_IN_FLEET},
    {{.mode = MODE_JOIN}, "links", "warmup", TARGET_IN_FLEET},
    {{.mode = MODE_JOIN}, "fragmented", "services", TARGET_IN_CLUSTER},
};

TEST(a_run_ignores_the_options_of_other_modes, .loops = ROWS(cases))
{
    ck_assert(!mode_ignores(&cases[_i].run, cases[_i].target, cases[_i].used));
    ck_assert(mode_ignores(&cases[_i].run, cases[_i].target, cases[_i].ignored));
}
