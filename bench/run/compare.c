/* compare.c - --compare: the figures of two servers, or of two saved results, and their ratios. */
#include "side.h"

#include "bench.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

/* Each ratio is that of one round, whose two runs have met nearly the same machine. */
static struct spread ratio_of(const struct side sides[2], enum figure f)
{
    double ratios[ROUNDS_MAX];

    for (uint32_t i = 0; i < sides[0].runs_n; i++)
        ratios[i] = figure_value(f, sides[0].runs[i]) / figure_value(f, sides[1].runs[i]);
    return spread_of(ratios, sides[0].runs_n);
}

static bool is_measured(const struct side sides[2], enum figure f)
{
    return !isnan(side_spread(&sides[0], f).median) || !isnan(side_spread(&sides[1], f).median);
}

static void print_row(FILE *to, const struct side sides[2], enum figure f)
{
    struct spread ratio = ratio_of(sides, f);

    fprintf(to, "%-24s", FIGURE_LABEL(f, sides[0].runs[0]));
    for (uint32_t which = 0; which < 2; which++) {
        double median = side_spread(&sides[which], f).median;
        if (isnan(median))
            fprintf(to, " %12s", "-");
        else
            fprintf(to, " %12.*f", units_decimals(median), median);
    }
    if (!isnan(ratio.median))
        fprintf(to, "   %8.3f (%.3f to %.3f)", ratio.median, ratio.lowest, ratio.highest);
    fputs("\n", to);
}

static void print_table(FILE *to, const struct side sides[2])
{
    fprintf(to, "%-24s %12s %12s   %8s\n", "", "A", "B", "A/B");
    for (enum figure f = 0; f < FIGURES; f++)
        if (is_measured(sides, f))
            print_row(to, sides, f);
    fprintf(to, "\"rate/s\" and \"each\" count %s.\n",
            JSON_TEXT(json_member(sides[0].runs[0], "unit")));
}

static bool save_json(const struct options *o, const struct side sides[2], bool is_valid)
{
    struct hs_buffer out = {0};

    report_json_begin(&out, o, NULL);
    hs_json_uint(&out, "rounds", sides[0].runs_n);
    hs_json_bool(&out, "valid", is_valid);
    hs_json_open(&out, "figures", '{');
    for (enum figure f = 0; f < FIGURES; f++) {
        if (!is_measured(sides, f))
            continue;
        hs_json_open(&out, figure_key(f), '{');
        report_json_spread(&out, "a", side_spread(&sides[0], f));
        report_json_spread(&out, "b", side_spread(&sides[1], f));
        report_json_spread(&out, "ratio", ratio_of(sides, f));
        hs_json_close(&out, '}');
    }
    hs_json_close(&out, '}');
    for (const struct side *s = sides; s < sides + 2; s++) {
        hs_json_open(&out, s == sides ? "a" : "b", '{');
        side_json(&out, s);
        hs_json_open(&out, "runs", '[');
        for (uint32_t i = 0; i < s->runs_n; i++)
            report_json_copy(&out, NULL, s->runs[i].p, s->runs[i].n);
        hs_json_close(&out, ']');
        hs_json_close(&out, '}');
    }
    hs_json_close(&out, '}');
    return report_json_save(&out, o);
}

static int measure_servers(const struct options *o, struct side sides[2])
{
    int status = 0;

    for (uint32_t which = 0; which < 2; which++) {
        const char *words[] = {"/bin/sh", "-c", "eval \"exec $1\"", "sh", o->compare[which]};
        memcpy(sides[which].words, words, sizeof(words));
        sides[which].options = *o;
    }
    for (uint32_t i = 0; i < 2 * o->rounds && status != 2; i++) {
        fprintf(report_stream(o), "--- %c, run %u: %s\n", "AB"[i % 2], i / 2 + 1,
                o->compare[i % 2]);
        status = (int)hs_max(status, side_run(&sides[i % 2], INT64_MAX));
    }
    if (status != 2)
        fprintf(report_stream(o), "--- medians of %u rounds\n", o->rounds);
    return status;
}

static void print_origin(FILE *to, char letter, const char *path, struct json run)
{
    struct json words = json_member(run, "command_line");

    fprintf(to, "--- %c: %s\n", letter, path);
    if (words.n > 0) {
        fputs("command       ", to);
        for (struct json key, word; json_shift(&words, &key, &word);)
            fprintf(to, " %s", JSON_TEXT(word));
        fputs("\n", to);
    }
    fprintf(to, "target         %s\nmachine        %s; %s\n",
            JSON_TEXT(json_member(run, "target_version")), JSON_TEXT(json_member(run, "machine")),
            JSON_TEXT(json_member(run, "cpu_model")));
}

static void print_own_flags(FILE *to, struct json run, struct json other_run)
{
    struct json flags = json_member(run, "target_flags");
    struct json others = json_member(other_run, "target_flags");

    for (struct json key, value; json_shift(&flags, &key, &value);)
        if (!json_equals(value, json_member(others, JSON_TEXT(key))))
            fprintf(to, "flag           %s %s\n", JSON_TEXT(key), JSON_TEXT(value));
}

static bool has_failed(struct json run)
{
    static const char *const faults[] = {"wrong_answers", "overdue",      "lost",
                                         "duplicated",    "out_of_order", "clients_failed",
                                         "incomplete",    "miscounted"};

    for (size_t i = 0; i < sizeof(faults) / sizeof(faults[0]); i++)
        if (json_number(run, faults[i]) > 0)
            return true;
    return 100 * json_number(run, "unanswered") > json_number(run, "queries") ||
           strcmp(JSON_TEXT(json_member(run, "verdict")), "FAIL") == 0;
}

static int load_results(const struct options *o, struct side sides[2])
{
    static const char *const keys[] = {"mode", "unit"};
    FILE *to = report_stream(o);

    if (side_load(&sides[0], o->compare[0]) != 0 || side_load(&sides[1], o->compare[1]) != 0)
        return 2;
    const struct json runs[] = {sides[0].runs[0], sides[1].runs[0]};

    for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
        struct json a = json_member(runs[0], keys[i]), b = json_member(runs[1], keys[i]);
        if (!json_equals(a, b))
            return refuse("%s has the %s '%s', and %s has '%s', so they cannot be compared",
                          o->compare[0], keys[i], JSON_TEXT(a), o->compare[1], JSON_TEXT(b));
    }
    for (uint32_t which = 0; which < 2; which++) {
        print_origin(to, "AB"[which], o -> compare[which], runs[which]);
        print_own_flags(to, runs[which], runs[1 - which]);
    }
    fputs("--- one run each, so the spread is unknown\n", to);
    return has_failed(runs[0]) || has_failed(runs[1]);
}

int compare_run(const struct options *o)
{
    struct side *sides = calloc(2, sizeof(*sides));

    if (sides == NULL)
        return refuse("not enough memory");
    int status = options_compare_files(o) ? load_results(o, sides) : measure_servers(o, sides);

    if (status != 2)
        print_table(report_stream(o), sides);
    if (status == 1)
        fputs("Warning: a run has failed, so these ratios are not valid.\n", report_stream(o));
    if (status != 2 && o->json != NULL && !save_json(o, sides, status == 0))
        status = 2;
    side_free(&sides[0]);
    side_free(&sides[1]);
    free(sides);
    return status;
}
