/* answer_text.c - the report of --tune: the plan, the table, the findings and the answer. */
#include "tune.h"

#include <math.h>

enum { LABEL_WIDTH = 26, CELL_WIDTH = 17 };

static const struct {
    enum figure figure;
    const char *label;
    double factor;
} rows[] = {
    {FIGURE_CPU, "CPU, % of a core", 1},
    {FIGURE_MEMORY, "memory, MiB", 1},
    {FIGURE_PEAK, "peak memory, MiB", 1},
    {FIGURE_RECEIVED, "received, kB/s", 1},
    {FIGURE_SENT, "sent, kB/s", 1},
    {FIGURE_CHANGE_P99, "change to DNS p99, ms", 1e-3},
    {FIGURE_QUERY_P99, "query p99, ms", 1e-3},
    {FIGURE_WATCHER_P99, "watchers p99, ms", 1e-3},
    {FIGURE_RELAY_P99, "relayed p99, ms", 1e-3},
    {FIGURE_SUBSCRIBER_P99, "subscribers p99, ms", 1e-3},
};

static int letter(uint32_t ix)
{
    return 'A' + (int)ix;
}

static const char *latency_text(double us, char text[UNITS_TEXT_SIZE])
{
    return isinf(us) ? "a growing backlog" : units_time(us, text);
}
#define LATENCY_TEXT(us) latency_text(us, (char[UNITS_TEXT_SIZE]){0})

void answer_print_plan(FILE *f, const struct tune *t)
{
    const struct options *o = &t->o;
    char machine[256];

    proc_machine(machine, sizeof(machine));
    fprintf(f, "tune, %s, %s; %s\n", o->tune, o->key_file != NULL ? "TLS" : "no TLS", machine);
    fprintf(f, "fleet          %u members in %u zone%s, with %u instances each\n", o->peers,
            o->zones > 1 ? o->zones : 1, o->zones > 1 ? "s" : "", o->services + o->host_services);
    fprintf(f, "load           %.10g changes/s; %.10g queries/s and %u watchers on each member\n",
            o->churn, o->queries, o->watchers);
    if (o->rate > 0)
        fprintf(f,
                "               %.10g messages/s of %u bytes by %u publisher%s; %u subscribers "
                "on each member\n",
                o->rate, o->payload_len, o->publishers, o->publishers == 1 ? "" : "s",
                o->subscribers);
    if (t->has_dns && t->file.conf.dns_port == 0)
        fputs("added          dns-port, which the file lacks, for --queries\n", f);
    if (t->has_consul && t->file.conf.consul_port == 0)
        fputs("added          consul-port, which the file lacks, for --watchers\n", f);
    if (t->left_out[0] != '\0')
        fprintf(f, "not measured   %s\n", t->left_out);
    for (uint32_t i = 0; i < t->file.loaded.warnings_n; i++)
        fprintf(f, "warning        %s\n", t->file.loaded.warnings[i]);
    for (uint32_t i = 0; i < t->variants_n; i++)
        fprintf(f, "%-14c %s\n", letter(i), t->variants[i].name);
    (void)fflush(f);
}

static void print_row(FILE *f, const struct tune *t, const char *label, const struct spread *all,
                      double factor)
{
    if (isnan(all[0].median))
        return;
    fprintf(f, "%-*s", LABEL_WIDTH, label);
    for (const struct spread *s = all; s < all + t->variants_n; s++) {
        double median = s->median * factor;
        char cell[64];

        if (isfinite(median))
            snprintf(cell, sizeof(cell), "%.*f (%.*f)", units_decimals(median), median,
                     units_decimals(median), spread_width(*s) * factor);
        fprintf(f, " %*s", CELL_WIDTH, isnan(median) ? "-" : isinf(median) ? "behind" : cell);
    }
    fputs("\n", f);
}

static void print_table(FILE *f, const struct tune *t)
{
    struct spread all[VARIANTS_MAX] = {0};

    fprintf(f, "\nMedians of %u rounds, and in brackets the highest round minus the lowest:\n\n%*s",
            t->rounds_n, LABEL_WIDTH, "");
    for (uint32_t i = 0; i < t->variants_n; i++)
        fprintf(f, " %*c", CELL_WIDTH, letter(i));
    fputs("\n", f);
    for (size_t row = 0; row < sizeof(rows) / sizeof(rows[0]); row++) {
        for (uint32_t i = 0; i < t->variants_n; i++)
            all[i] = side_spread(&t->variants[i].side, rows[row].figure);
        print_row(f, t, rows[row].label, all, rows[row].factor);
    }
    for (uint32_t i = 0; i < t->variants_n; i++)
        all[i] = weigh_last_member_us(t, &t->variants[i]);
    print_row(f, t, "to the last member p99, ms", all, 1e-3);
    for (uint32_t i = 0; i < t->variants_n; i++)
        all[i] = t->measured[i].latency_us;
    print_row(f, t, "highest latency, ms", all, 1e-3);
    if (t->o.rate > 0)
        fprintf(f,
                "\nThe figures stand for the busiest relay, which sends each message to all its "
                "other\nneighbours. The mean member sends one copy, and costs less. The last "
                "member is %u hop%s\naway, and the network's delay is not included.\n",
                t->hops, t->hops == 1 ? "" : "s");
    else
        fputs("\nThe figures stand for the mean member, on a host of its own.\n", f);
}

static void print_finding(FILE *f, const struct tune *t, uint32_t ix)
{
    uint32_t rival_ix = t->choice.rivals[ix];
    const struct measured *m = &t->measured[ix], *rival = &t->measured[rival_ix];
    double gain = rival->cpu.median - m->cpu.median, spread = choice_spread(rival, m);
    enum finding finding = t->choice.findings[ix];

    fprintf(f, "%c uses %.2f %% of a core %s than %c, with a spread of %.2f", letter(ix),
            fabs(gain), gain >= 0 ? "less" : "more", letter(rival_ix), spread);
    if (finding == FINDING_RESCUES)
        fputs(", and keeps --within", f);
    else if (finding == FINDING_SURPASSED)
        fprintf(f, ", but %c is better", letter(t->choice.chosen));
    else if (finding == FINDING_NO_GAIN)
        fputs(": no gain that is worth a line", f);
    else if (finding == FINDING_UNCLEAR && gain > spread && t->machine == MACHINE_STARVED)
        fputs(", but the busy machine can explain that", f);
    else if (finding == FINDING_UNCLEAR)
        fputs(": no clear gain", f);
    else if (finding == FINDING_WAITS)
        fputs(", but its wait alone uses up --within", f);
    else if (finding == FINDING_TOO_SLOW)
        fprintf(f, ", but misses --within with %s", LATENCY_TEXT(m->latency_us.median));
    else if (finding == FINDING_NO_ROOM)
        fputs(", but leaves too little room for a burst", f);
    fputs(".\n", f);
}

static void print_lines(FILE *f, const struct tune *t)
{
    const struct variant *v = &t->variants[t->choice.chosen];
    const struct measured *before = &t->measured[0], *after = &t->measured[t->choice.chosen];

    fprintf(f, "add %s to the end of %s.\n\n", v->flags_n == 1 ? "this line" : "these lines",
            t->o.tune);
    for (uint32_t k = 0; k < v->flags_n; k++)
        fprintf(f, "    %s %s\n", flag_name(v->flags[k]), v->flags[k]->value);
    fprintf(f, "\n  %-14s %.*f %% of a core instead of %.*f %%\n", "CPU",
            units_decimals(after->cpu.median), after->cpu.median,
            units_decimals(before->cpu.median), before->cpu.median);
    if (!isnan(after->latency_us.median))
        fprintf(f, "  %-14s %s instead of %s; --within is %s\n", "latency",
                LATENCY_TEXT(after->latency_us.median), LATENCY_TEXT(before->latency_us.median),
                TIME_TEXT(t->o.within_ms * 1000.0));
    for (uint32_t k = 0; k < v->flags_n; k++)
        fprintf(f, "  %-14s %s\n", k == 0 ? "price" : "", v->flags[k]->price);
}

static void print_answer(FILE *f, const struct tune *t)
{
    fputs("\nAnswer: ", f);
    switch (t->choice.answer) {
    case ANSWER_ADD:
        print_lines(f, t);
        break;
    case ANSWER_KEEP:
        fprintf(f, "keep the defaults, and leave %s as it is. No flag has shown a clear gain.\n",
                t->o.tune);
        break;
    case ANSWER_TOO_HIGH:
        fprintf(f,
                "this load is too high for --within %s, and no flag has clearly helped.\nThe file "
                "as it is has %s. Lower the load, or raise --within.\n",
                TIME_TEXT(t->o.within_ms * 1000.0), LATENCY_TEXT(t->measured[0].latency_us.median));
        break;
    case ANSWER_TOO_BUSY:
        fputs("this machine is too busy to tell. Repeat the run on an idle machine, which\nhas "
              "cores for both the member and this tool.\n",
              f);
        break;
    }
}

static void print_provision(FILE *f, const struct tune *t)
{
    struct provision p = weigh_provision(t);
    struct json warnings = json_member(t->estimate, "warnings");

    fputs("\nProvision this for each member:\n\n", f);
    if (isnan(p.millicores))
        fputs("  CPU            unknown, because the member did not get all the time that it "
              "needed\n",
              f);
    else
        fprintf(f,
                "  CPU            %.0f millicores, plus the member's own checks\n"
                "  CPU limit      none, or else at least %.0f millicores, plus those checks\n",
                p.millicores, p.limit_millicores);
    fprintf(f, "  memory         %.0f MiB\n  open files     %.0f\n", p.memory_mib, p.open_files);
    for (struct json key, warning; json_shift(&warnings, &key, &warning);)
        fprintf(f, "\n%s\n", JSON_TEXT(warning));
}

void answer_print(FILE *f, const struct tune *t)
{
    print_table(f, t);
    if (t->machine != MACHINE_QUIET)
        fprintf(f,
                "Warning: the machine was busy. Other processes used %.1f cores, and on average "
                "%.2f threads\nof the member and this tool waited for a core.\n",
                t->others_cores, t->waiting_threads);
    if (t->variants_n > 1)
        fputs("\n", f);
    for (uint32_t i = 1; i < t->variants_n; i++)
        print_finding(f, t, i);
    print_answer(f, t);
    print_provision(f, t);
}
