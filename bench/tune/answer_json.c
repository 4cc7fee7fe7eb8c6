/* answer_json.c - the result of --tune as JSON. */
#include "tune.h"

#include <math.h>

static const char *const answers[] = {[ANSWER_ADD] = "add",
                                      [ANSWER_KEEP] = "keep",
                                      [ANSWER_TOO_HIGH] = "too-high",
                                      [ANSWER_TOO_BUSY] = "too-busy"};
static const char *const machines[] = {
    [MACHINE_QUIET] = "quiet", [MACHINE_BUSY] = "busy", [MACHINE_STARVED] = "starved"};
static const char *const findings[] = {
    [FINDING_UNJUDGED] = NULL,     [FINDING_SAVES] = "saves",
    [FINDING_RESCUES] = "rescues", [FINDING_SURPASSED] = "surpassed",
    [FINDING_NO_GAIN] = "no-gain", [FINDING_UNCLEAR] = "unclear",
    [FINDING_WAITS] = "waits",     [FINDING_TOO_SLOW] = "too-slow",
    [FINDING_NO_ROOM] = "no-room"};

static void put_lines(struct hs_buffer *out, const struct variant *v)
{
    char line[VARIANT_NAME_SIZE];

    hs_json_open(out, "lines", '[');
    for (uint32_t k = 0; k < v->flags_n; k++) {
        snprintf(line, sizeof(line), "%s %s", flag_name(v->flags[k]), v->flags[k]->value);
        hs_json_string(out, NULL, line);
    }
    hs_json_close(out, ']');
}

static void put_variant(struct hs_buffer *out, const struct tune *t, uint32_t ix)
{
    const struct variant *v = &t->variants[ix];

    hs_json_open(out, NULL, '{');
    put_lines(out, v);
    hs_json_string(out, "finding", findings[t->choice.findings[ix]]);
    side_json(out, &v->side);
    for (enum figure f = FIGURE_CPU; f < FIGURES; f++)
        if (!isnan(side_spread(&v->side, f).median))
            report_json_spread(out, figure_key(f), side_spread(&v->side, f));
    if (t->o.rate > 0)
        report_json_spread(out, "last_member_p99_us", weigh_last_member_us(t, v));
    report_json_spread(out, "highest_p99_us", t->measured[ix].latency_us);
    hs_json_close(out, '}');
}

bool answer_save(const struct tune *t)
{
    struct provision p = weigh_provision(t);
    struct hs_buffer out = {0};

    report_json_begin(&out, &t->o, NULL);
    side_json(&out, &t->variants[0].side);
    hs_json_string(&out, "answer", answers[t->choice.answer]);
    put_lines(&out, &t->variants[t->choice.chosen]);
    hs_json_open(&out, "provision", '{');
    report_json_number(&out, "millicores", p.millicores);
    report_json_number(&out, "limit_millicores", p.limit_millicores);
    report_json_number(&out, "memory_mib", p.memory_mib);
    report_json_number(&out, "open_files", p.open_files);
    hs_json_close(&out, '}');
    hs_json_string(&out, "stands_for", t->o.rate > 0 ? "busiest relay" : "mean member");
    hs_json_string(&out, "not_measured", t->left_out);
    hs_json_uint(&out, "rounds", t->rounds_n);
    hs_json_uint(&out, "within_ms", t->o.within_ms);
    hs_json_string(&out, "machine_state", machines[t->machine]);
    report_json_number(&out, "others_cpu_cores", t->others_cores);
    report_json_number(&out, "waiting_threads", t->waiting_threads);
    hs_json_open(&out, "variants", '[');
    for (uint32_t i = 0; i < t->variants_n; i++)
        put_variant(&out, t, i);
    hs_json_close(&out, ']');
    report_json_copy(&out, "estimate", t->estimate.p, t->estimate.n);
    hs_json_close(&out, '}');
    return report_json_save(&out, &t->o);
}
