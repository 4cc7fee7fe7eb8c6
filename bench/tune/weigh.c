/* weigh.c - turns the runs of --tune into the inputs of the choice, and into what to provision. */
#include "tune.h"

#include <math.h>
#include <unistd.h>

enum { STEP_MIB = 32, BURST_FACTOR = 2 }; /* as in hearsayd --explain */

/* The sum of the hops' p99 is an upper bound, because a message is rarely late at every hop. */
static double last_member_us(const struct tune *t, const struct variant *v, struct json run)
{
    double hop_us = figure_value(FIGURE_RELAY_P99, run);
    double delivery_us = figure_value(FIGURE_SUBSCRIBER_P99, run);

    return v->side.options.linger_ms * 1000.0 + t->hops * hop_us + fmax(delivery_us - hop_us, 0);
}

static bool has_fallen_behind(struct json run)
{
    double queries_n = json_number(run, "queries");
    double sent_n = json_number(run, "changes") + queries_n + json_number(run, "published");

    return 100 * json_number(run, "unsent") > sent_n ||
           100 * json_number(run, "unanswered") > queries_n || json_number(run, "overdue") > 0;
}

/* A relay that pauses its links delays the changes on them too. fmax() skips what is absent. */
static double highest_us(const struct tune *t, const struct variant *v, struct json run)
{
    const struct options *o = &v->side.options;
    double pauses_us = (t->hops - 1.0) * flags_relay_wait_ms(o, o->linger_ms) * 1000;
    double change_us = mode_times_changes(o) ? figure_value(FIGURE_CHANGE_P99, run) : (double)NAN;

    if (has_fallen_behind(run))
        return INFINITY;
    change_us = fmax(change_us, figure_value(FIGURE_WATCHER_P99, run)) + fmax(pauses_us, 0);
    return fmax(fmax(change_us, figure_value(FIGURE_QUERY_P99, run)), last_member_us(t, v, run));
}

static struct spread over_rounds(const struct tune *t, const struct variant *v,
                                 double (*figure)(const struct tune *, const struct variant *,
                                                  struct json))
{
    double values[ROUNDS_MAX];

    for (uint32_t i = 0; i < v->side.runs_n; i++)
        values[i] = figure(t, v, v->side.runs[i]);
    return spread_of(values, v->side.runs_n);
}

struct spread weigh_last_member_us(const struct tune *t, const struct variant *v)
{
    return over_rounds(t, v, last_member_us);
}

static enum machine machine_of(struct json run)
{
    double others = json_number(run, "others_cpu_cores");
    double waiting = json_number(run, "waiting_threads");
    double used = (json_number(run, "own_cpu_s") + json_number(run, "target_cpu_s")) /
                  json_number(run, "measured_s");
    bool is_tool_late = strcmp(JSON_TEXT(json_member(run, "limited_by")), "tool") == 0;

    if (cores_are_starved(others, waiting) || json_number(run, "stalls") > 0)
        return MACHINE_STARVED;
    if (is_tool_late || (others >= OTHER_CORES_MIN && waiting >= used) ||
        2 * others >= (double)sysconf(_SC_NPROCESSORS_ONLN))
        return MACHINE_BUSY;
    return MACHINE_QUIET;
}

/* The machine is as bad as it was in half of the runs. */
void weigh_machine(struct tune *t)
{
    double states[VARIANTS_MAX * ROUNDS_MAX], others[VARIANTS_MAX * ROUNDS_MAX];
    double waiting[VARIANTS_MAX * ROUNDS_MAX];
    uint32_t n = 0;

    for (const struct variant *v = t->variants; v < t->variants + t->variants_n; v++) {
        for (uint32_t i = 0; i < v->side.runs_n; i++, n++) {
            states[n] = machine_of(v->side.runs[i]);
            others[n] = json_number(v->side.runs[i], "others_cpu_cores");
            waiting[n] = json_number(v->side.runs[i], "waiting_threads");
        }
    }
    t->machine = n > 0 ? (enum machine)lround(spread_of(states, n).median) : MACHINE_QUIET;
    t->others_cores = spread_of(others, n).median;
    t->waiting_threads = spread_of(waiting, n).median;
}

void weigh_variants(struct tune *t)
{
    for (uint32_t i = 0; i < t->variants_n; i++) {
        const struct variant *v = &t->variants[i];
        struct measured *m = &t->measured[i];

        *m = (struct measured){.lines_n = v->flags_n,
                               .cpu = side_spread(&v->side, FIGURE_CPU),
                               .latency_us = over_rounds(t, v, highest_us)};
        for (uint32_t k = 0; k < v->flags_n; k++) {
            m->has_fewer_threads |= v->flags[k]->has_fewer_threads;
            m->wait_us += v->flags[k]->linger_ms != UNSET ? v->flags[k]->linger_ms * 1000.0 : 0;
        }
    }
    t->choice = choice_make(t->measured, t->variants_n, t->o.within_ms * 1000.0, t->machine);
}

struct provision weigh_provision(const struct tune *t)
{
    const struct side *s = &t->variants[t->choice.chosen].side;
    struct json figures = json_member(t->estimate, "provision");
    double millicores = ceil(10 * side_spread(s, FIGURE_CPU).highest);
    double burst_mib = BURST_FACTOR * side_spread(s, FIGURE_PEAK).highest;

    if (t->machine == MACHINE_STARVED || isinf(t->measured[t->choice.chosen].latency_us.median))
        millicores = NAN; /* the member would have used more */
    return (struct provision){
        .millicores = millicores,
        .limit_millicores = BURST_FACTOR * millicores + json_number(figures, "spare_millicores"),
        .memory_mib =
            fmax(json_number(figures, "memory_mib"), ceil(burst_mib / STEP_MIB) * STEP_MIB),
        .open_files = json_number(figures, "open_files")};
}
