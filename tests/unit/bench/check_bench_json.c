/* check_bench_json.c - saved results are read back, and each figure has its name and its unit. */
/* test: group=compute jobs=quick,asan */
#include "bench.h"
#include "hs_test.h"
#include "output/figures.h"

#include <math.h>
#include <string.h>

static const char *const malformed[] = {
    "",          "{",        "{]",
    "[1,]",      "[,1]",     "[1 2]",
    "{\"a\"}",   "{\"a\":}", "{\"a\":1,}",
    "{1:2}",     "{} {}",    "nan",
    "-",         "\"a",      "\"\\",
    "\"\\u12\"", "\"\n\"",   "[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]"};

TEST(malformed_text_has_no_value, .loops = ROWS(malformed))
{
    ck_assert_uint_eq(json_parse(malformed[_i]).n, 0);
}

static const char sample[] = " { \"in\" : {\"n\": 1, \"e\": { }}, \"list\": [[ ], \"]\"],\n"
                             "\"n\": -2.5e3, \"s\": \"a\\\"\\u003c\\u001b\\n\", \"no\": null } ";

TEST(members_are_found_only_at_their_own_level)
{
    struct json all = json_parse(sample), list = json_member(all, "list"), key, value;

    ck_assert_double_eq(json_number(all, "n"), -2500);
    ck_assert_double_eq(json_number(json_member(all, "in"), "n"), 1);
    ck_assert_str_eq(JSON_TEXT(json_member(all, "s")), "a\"<? ");
    ck_assert(isnan(json_number(all, "no")) && isnan(json_number(all, "e")));
    ck_assert(json_shift(&list, &key, &value) && !json_shift(&value, &key, &value));
    ck_assert(json_shift(&list, &key, &value) && !json_shift(&list, &key, &key));
    ck_assert_str_eq(JSON_TEXT(value), "]");
}

TEST(a_cut_text_has_no_value)
{
    for (size_t n = 0; n < strlen(sample) - 1; n++) {
        char *cut = strndup(sample, n);
        ck_assert_uint_eq(json_parse(cut).n, 0);
        free(cut);
    }
}

const char hs_build_version[] = "test";
static struct result result;
static struct hs_buffer text;

static struct histogram_copy always(uint64_t us)
{
    static struct histogram h;

    histogram_clear(&h);
    histogram_record(&h, us * 1000);
    return histogram_read(&h);
}

/* 2 s at a quarter of a core, with changes that take 27 ms and messages that take 13 ms. */
static struct json fleet_run_with(double rate)
{
    struct options o = {.mode = MODE_FLEET, .rate = rate};
    struct histogram_copy changes = always(27000);

    result =
        (struct result){.is_fleet = true, .measured_s = 2, .target_cpu_s = 0.5, .rss_kb = 2048};
    result.fleet.has_dns = true;
    result.counts[N_CHANGES] = 50;
    result.counts[N_MESSAGES] = (uint64_t)(2 * rate);
    result.counts[N_RX_BYTES] = 6000;
    result.counts[N_REPLY_BYTES] = 1000;
    result.counts[N_CLOSED] = 12345678901;
    result_set_latencies(&result, &changes);
    result.relay.latency = always(13000);
    result.relay.p99_us = rate > 0 ? 13000 : 0;
    report_json(&text, &o, &result);
    return json_parse(text.p);
}

static void teardown(void)
{
    hs_buffer_free(&text);
}

FIXTURE(.teardown = teardown);

TEST(the_latency_is_that_of_the_unit, .loops = 2)
{
    struct json run = fleet_run_with(500 * _i);

    ck_assert_str_eq(JSON_TEXT(json_member(run, "unit")), _i ? "messages" : "changes");
    ck_assert_str_eq(JSON_TEXT(json_member(run, "latency_name")), _i ? "relayed" : "change to DNS");
    ck_assert_double_eq_tol(json_number(run, "latency_p99_us"), _i ? 13000 : 27000, 400);
    ck_assert_double_eq_tol(json_number(run, "visible_p99_ms"), 27, 0.4);
}

TEST(a_change_is_not_charged_for_messages, .loops = 2)
{
    double us = json_number(fleet_run_with(500 * _i), "cpu_per_change_us");

    ck_assert(_i ? isnan(us) : us == 10000);
}

TEST(each_figure_has_the_unit_of_its_label)
{
    struct json run = fleet_run_with(500);

    ck_assert_double_eq(figure_value(FIGURE_RATE, run), 500);
    ck_assert_double_eq(figure_value(FIGURE_COST, run), 500);
    ck_assert_double_eq(figure_value(FIGURE_CPU, run), 25);
    ck_assert_double_eq(figure_value(FIGURE_MEMORY, run), 2);
    ck_assert_double_eq(figure_value(FIGURE_SENT, run), 3);
    ck_assert_double_eq(figure_value(FIGURE_RELAY_P99, run), 13000);
    ck_assert_double_eq_tol(figure_value(FIGURE_CHANGE_P99, run), 27000, 400);
    ck_assert_str_eq(FIGURE_LABEL(FIGURE_CHANGE_P99, run), "change to DNS p99 us");
    ck_assert(isnan(figure_value(FIGURE_P99, run)) && isnan(figure_value(FIGURE_WATCHER_P99, run)));
    ck_assert_double_eq(json_number(run, "links_closed"), 12345678901);
}
