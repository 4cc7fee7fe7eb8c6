/* check_bench_tune.c - which flags --tune tries, and which it recommends. */
/* test: group=compute jobs=quick,asan */
#include "hs_test.h"
#include "tune/tune.h"

#include <math.h>

enum { WITHIN_US = 100000 };

#define FAST \
    { \
        1000, 900, 1100 \
    }
#define SLOW \
    { \
        200000, 150000, 300000 \
    }
#define BEHIND \
    { \
        INFINITY, INFINITY, INFINITY \
    }

static const struct {
    struct measured file, flag;
    enum finding finding;
    enum answer quiet, busy;
} pairs[] = {
    {{0, {20, 19, 21}, FAST, 0, false},
     {1, {10, 9, 11}, FAST, 0, false},
     FINDING_SAVES,
     ANSWER_ADD,
     ANSWER_ADD},
    {{0, {20, 19, 21}, FAST, 0, false},
     {1, {11, 10, 12}, FAST, 0, false},
     FINDING_SAVES,
     ANSWER_ADD,
     ANSWER_ADD},
    /* The gain is no larger than the spread of either side. */
    {{0, {20, 15, 25}, FAST, 0, false},
     {1, {10, 9, 11}, FAST, 0, false},
     FINDING_UNCLEAR,
     ANSWER_KEEP,
     ANSWER_TOO_BUSY},
    {{0, {20, 19, 21}, FAST, 0, false},
     {1, {10, 9, 19}, FAST, 0, false},
     FINDING_UNCLEAR,
     ANSWER_KEEP,
     ANSWER_TOO_BUSY},
    /* A sure gain, but below a hundredth of a core, or below a tenth of the whole. */
    {{0, {1, 1, 1}, FAST, 0, false},
     {1, {0.5, 0.5, 0.5}, FAST, 0, false},
     FINDING_NO_GAIN,
     ANSWER_KEEP,
     ANSWER_KEEP},
    {{0, {40, 40, 40}, FAST, 0, false},
     {1, {37, 37, 37}, FAST, 0, false},
     FINDING_NO_GAIN,
     ANSWER_KEEP,
     ANSWER_KEEP},
    {{0, {20, 19, 21}, FAST, 0, false},
     {1, {10, 9, 11}, SLOW, 0, false},
     FINDING_TOO_SLOW,
     ANSWER_KEEP,
     ANSWER_TOO_BUSY},
    {{0, {20, 19, 21}, FAST, 0, false},
     {1, {10, 9, 11}, BEHIND, 0, false},
     FINDING_TOO_SLOW,
     ANSWER_KEEP,
     ANSWER_TOO_BUSY},
    {{0, {20, 19, 21}, FAST, 0, false},
     {1, {10, 9, 11}, FAST, WITHIN_US, false},
     FINDING_WAITS,
     ANSWER_KEEP,
     ANSWER_KEEP},
    {{0, {90, 89, 91}, FAST, 0, false},
     {1, {60, 59, 61}, FAST, 0, true},
     FINDING_NO_ROOM,
     ANSWER_KEEP,
     ANSWER_KEEP},
    {{0, {10, 9, 11}, SLOW, 0, false},
     {1, {20, 19, 21}, FAST, 0, false},
     FINDING_RESCUES,
     ANSWER_ADD,
     ANSWER_TOO_BUSY},
    {{0, {20, 19, 21}, BEHIND, 0, false},
     {1, {10, 9, 11}, SLOW, 0, false},
     FINDING_TOO_SLOW,
     ANSWER_TOO_HIGH,
     ANSWER_TOO_BUSY},
    /* Without changes, queries and messages, there is no latency. */
    {{0, {1, 1, 1}, {NAN, NAN, NAN}, 0, false},
     {1, {1, 1, 1}, {NAN, NAN, NAN}, 0, false},
     FINDING_NO_GAIN,
     ANSWER_KEEP,
     ANSWER_KEEP},
};

TEST(a_flag_needs_a_clear_gain_within_the_limit, .loops = ROWS(pairs))
{
    const struct measured both[] = {pairs[_i].file, pairs[_i].flag};
    struct choice quiet = choice_make(both, 2, WITHIN_US, MACHINE_QUIET);
    struct choice starved = choice_make(both, 2, WITHIN_US, MACHINE_STARVED);

    ck_assert_int_eq(quiet.findings[1], pairs[_i].finding);
    ck_assert_int_eq(quiet.answer, pairs[_i].quiet);
    ck_assert_uint_eq(quiet.chosen, quiet.answer == ANSWER_ADD);
    ck_assert_int_eq(choice_make(both, 2, WITHIN_US, MACHINE_BUSY).answer, pairs[_i].busy);
    /* Only the first flag halves the CPU time, beyond the spread and within the limit. */
    ck_assert_int_eq(starved.answer, _i == 0 ? ANSWER_ADD : ANSWER_TOO_BUSY);
}

static const struct {
    double cpu[VARIANTS_MAX];
    uint32_t chosen;
} combinations[] = {
    {{40, 10, 30, 9.5}, 1}, {{40, 30, 10, 9.5}, 2}, {{40, 10, 30, 7}, 3}, {{40, 39, 39, 38}, 0}};

TEST(a_second_line_must_earn_its_place, .loops = ROWS(combinations))
{
    struct measured all[VARIANTS_MAX];

    for (uint32_t i = 0; i < VARIANTS_MAX; i++) {
        double cpu = combinations[_i].cpu[i];
        all[i] = (struct measured){(i + 1) / 2, {cpu, cpu - 0.2, cpu + 0.2}, FAST, 0, false};
    }
    ck_assert_uint_eq(choice_make(all, VARIANTS_MAX, WITHIN_US, MACHINE_QUIET).chosen,
                      combinations[_i].chosen);
}

static const struct {
    struct options load;
    uint32_t linger_ms, reactors, cores;
    bool is_inline;
    const char *tried;
} loads[] = {
    {{.queries = 5000, .within_ms = 250}, 0, 1, 2, false, ""},
    {{.churn = 10, .rate = 100, .within_ms = 250}, 0, 1, 2, false, "inline-reactor yes;"},
    {{.rate = 5000, .within_ms = 250}, 0, 1, 2, false, "broadcast-linger 5;inline-reactor yes;"},
    {{.rate = 5000, .within_ms = 50}, 0, 4, 2, false, "broadcast-linger 5;reactors 1;"},
    {{.rate = 5000, .within_ms = 50, .publishers = 9},
     0,
     4,
     2,
     false,
     "broadcast-linger 2;reactors 1;"},
    {{.rate = 5000, .within_ms = 250}, 5, 1, 2, true, "inline-reactor no;"},
    {{.rate = 5000, .within_ms = 4}, 5, 1, 2, true, "broadcast-linger 0;inline-reactor no;"},
    {{.rate = 100, .subscribers = 1000, .within_ms = 250}, 0, 1, 8, false, "reactors 4;"},
    {{.rate = 100, .subscribers = 1000, .within_ms = 250}, 0, 1, 2, false, "inline-reactor yes;"},
};

TEST(only_the_flags_that_matter_for_the_load_are_tried, .loops = ROWS(loads))
{
    static struct hs_conf c;
    const struct flag *flags[FLAGS_MAX];
    char text[128];
    struct hs_buffer tried = hs_buffer_fixed(text, sizeof(text));

    c.linger_ms = loads[_i].linger_ms;
    c.reactors = loads[_i].reactors;
    c.inline_reactor = loads[_i].is_inline;
    uint32_t n = flags_for(&c, &loads[_i].load, 8, loads[_i].cores, flags);

    for (uint32_t i = 0; i < n; i++)
        hs_buffer_printf(&tried, "%s %s;", flag_name(flags[i]), flags[i]->value);
    ck_assert_str_eq(text, loads[_i].tried);
}

static struct tune tune;

static void add_run(const char *fields)
{
    struct side *s = &tune.variants[0].side;

    tune.variants_n = 1;
    hs_buffer_printf(&s->texts[s->runs_n], "{\"mode\":\"fleet\",\"measured_s\":1,%s}", fields);
    s->runs[s->runs_n] = json_parse(s->texts[s->runs_n].p);
    ck_assert_uint_gt(s->runs[s->runs_n++].n, 0);
}

static const struct {
    uint32_t publishers;
    const char *run;
    double highest_us;
} latencies[] = {
    {1, "\"relay_p99_us\":1000", 5000 + 8 * 1000},
    {1, "\"relay_p99_us\":1000,\"subscriber_p99_us\":3000", 5000 + 7 * 1000 + 3000},
    {1, "\"relay_p99_us\":1000,\"visible_p99_ms\":20", 20000},
    {9, "\"relay_p99_us\":1000,\"visible_p99_ms\":20", 20000 + 7 * 5000},
    {1, "\"relay_p99_us\":1000,\"watcher_lag_p99_ms\":30", 30000},
    {1, "\"relay_p99_us\":1000,\"reply_p99_us\":40000", 40000},
    {1, "\"relay_p99_us\":1000,\"changes\":0,\"queries\":0,\"published\":99,\"unsent\":1",
     INFINITY},
    {1, "\"relay_p99_us\":1000,\"overdue\":1", INFINITY},
};

TEST(the_latency_of_a_hop_counts_for_the_depth_of_the_fleet, .loops = ROWS(latencies))
{
    tune.hops = 8;
    tune.variants[0].side.options = (struct options){
        .publishers = latencies[_i].publishers, .linger_ms = 5, .queries = 100, .within_ms = 250};
    add_run(latencies[_i].run);
    weigh_variants(&tune);
    ck_assert_double_eq(tune.measured[0].latency_us.median, latencies[_i].highest_us);
}

TEST(the_machine_is_as_bad_as_in_half_of_the_runs)
{
    add_run("\"others_cpu_cores\":0,\"waiting_threads\":0.9");
    weigh_machine(&tune);
    ck_assert_int_eq(tune.machine, MACHINE_QUIET);
    add_run(
        "\"others_cpu_cores\":0.3,\"waiting_threads\":0.2,\"own_cpu_s\":0,\"target_cpu_s\":0.1");
    weigh_machine(&tune);
    ck_assert_int_eq(tune.machine, MACHINE_BUSY);
    add_run("\"others_cpu_cores\":0.3,\"waiting_threads\":0.9");
    add_run("\"stalls\":1");
    weigh_machine(&tune);
    ck_assert_int_eq(tune.machine, MACHINE_STARVED);
}
