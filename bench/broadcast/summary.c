/* summary.c - the results of a broadcast run as text, JSON and a plot. */
#include "broadcast.h"

#include <inttypes.h>
#include <math.h>

static void set_latencies(struct result *r, const struct histogram *h)
{
    struct histogram_copy copy = histogram_read(h);
    result_set_latencies(r, &copy);
}

static void write_asks(FILE *f, const struct totals *t)
{
    struct result confirmation = {0};
    set_latencies(&confirmation, &t->confirmation);
    report_latency(f, "confirmed", &confirmation);
    fprintf(f, "incomplete     %" PRIu64 "\n", t->incomplete);
    fprintf(f, "miscounted     %" PRIu64 "\n", t->miscounted);
}

static void write_asks_json(struct hs_buffer *out, const struct totals *t)
{
    struct histogram_copy confirmation = histogram_read(&t->confirmation);
    report_json_latency(out, "confirmed", &confirmation);
    report_json_number(out, "incomplete", (double)t->incomplete);
    report_json_number(out, "miscounted", (double)t->miscounted);
}

static void write_text(FILE *f, const struct broadcast *b, const struct result *reach_all)
{
    const struct options *o = b->o;
    const struct totals *t = &b->totals;
    const struct result *r = &b->result;
    fprintf(f, "broadcast, %u members, %u publishers, %u subscribers, %u bytes, window %u\n",
            b->members_n, b->publishers_n, b->subscribers_n, o->payload_len, o->window);
    fprintf(f, "published      %" PRIu64 " in %.1f s, %.0f/s\n", t->published, r->measured_s,
            (double)t->published / r->measured_s);
    report_unsent(f, r);
    fprintf(f, "delivered      %" PRIu64 ", %.0f/s\n", t->delivered, result_rate(o, r));
    report_latency(f, "to each", r);
    report_latency(f, "to the last", reach_all);
    if (o->has_asks)
        write_asks(f, t);
    fprintf(f, "generator CPU  %.0f %% of a core\n", 100 * r->own_cpu_s / r->measured_s);
    if (r->own_cpu_s > NEAR_LIMIT * r->measured_s)
        fputs("               The load generator is saturated. Use fewer --subscribers.\n", f);
    fprintf(f, "lost           %" PRIu64 "\n", t->lost);
    fprintf(f, "duplicated     %" PRIu64 "\n", t->duplicated);
    fprintf(f, "out of order   %" PRIu64 "\n", t->reordered);
    if (b->sessions_n[SESSION_CLOSED] > 0)
        fprintf(f, "failed clients %u, with %" PRIu64 " unacknowledged messages\n",
                b->sessions_n[SESSION_CLOSED], t->unacknowledged);
    if (b->unreachable_n > 0)
        fprintf(f, "unreachable    %u of the members\n", b->unreachable_n);
}

/* Prints a line for each way in which the run has missed --within. True if there is none. */
static bool write_verdict(FILE *f, const struct broadcast *b, const struct result *reach_all)
{
    struct histogram_copy confirmation = histogram_read(&b->totals.confirmation);
    double p99_us = fmax(reach_all->p99_us, histogram_quantile(&confirmation, 0.99) / 1000);
    uint64_t unsent_n = b->result.counts[N_UNSENT], due_n = unsent_n + b->totals.published;
    uint32_t absent_n = b->unreachable_n + b->failed_n;
    bool is_late = p99_us > b->o->within_ms * 1000.0, is_behind = 100 * unsent_n > due_n;
    if (is_late)
        fprintf(f, "FAIL: the p99 latency is %s, and --within is %s\n", TIME_TEXT(p99_us),
                TIME_TEXT(b->o->within_ms * 1000.0));
    if (is_behind)
        fprintf(f, "FAIL: %" PRIu64 " of %" PRIu64 " due messages stayed unsent\n", unsent_n,
                due_n);
    if (absent_n > 0)
        fprintf(f, "FAIL: %u member%s unreachable or failed\n", absent_n,
                absent_n == 1 ? " is" : "s are");
    return !is_late && !is_behind && absent_n == 0;
}

static bool write_json(const struct broadcast *b, const struct result *reach_all)
{
    const struct totals *t = &b->totals;
    const struct result *r = &b->result;
    const struct {
        const char *name;
        double value;
    } fields[] = {
        {"members", b->members_n},
        {"members_unreachable", b->unreachable_n},
        {"publishers", b->publishers_n},
        {"subscribers", b->subscribers_n},
        {"payload_bytes", b->o->payload_len},
        {"window", b->o->window},
        {"measured_s", r->measured_s},
        {"published", (double)t->published},
        {"published_per_s", (double)t->published / r->measured_s},
        {"unsent", (double)r->counts[N_UNSENT]},
        {"delivered", (double)t->delivered},
        {"rate_per_s", result_rate(b->o, r)},
        {"lost", (double)t->lost},
        {"duplicated", (double)t->duplicated},
        {"out_of_order", (double)t->reordered},
        {"unacknowledged", (double)t->unacknowledged},
        {"clients_failed", b->sessions_n[SESSION_CLOSED]},
        {"client_bytes", (double)b->client_bytes},
        {"own_cpu_s", r->own_cpu_s},
    };
    struct hs_buffer out = {0};
    report_json_begin(&out, b->o, r);
    for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++)
        report_json_number(&out, fields[i].name, fields[i].value);
    report_json_latency(&out, "latency", &r->latency);
    report_json_latency(&out, "reach_all", &reach_all->latency);
    if (b->o->has_asks)
        write_asks_json(&out, t);
    hs_json_close(&out, '}');
    return report_json_save(&out, b->o);
}

int summary_write(struct broadcast *b)
{
    const struct totals *t = &b->totals;
    struct options o = *b->o;
    struct result reach_all = {0};
    o.peers = b->members_n; /* for the plot's title */
    b->result.counts[N_PUBLISHED] = t->delivered;
    set_latencies(&b->result, &t->latency);
    set_latencies(&reach_all, &t->reach_all);
    write_text(report_stream(&o), b, &reach_all);
    bool has_missed = options_has(&o, "within") && !write_verdict(report_stream(&o), b, &reach_all);
    if ((o.json != NULL && !write_json(b, &reach_all)) ||
        (o.plot != NULL && !report_svg(&o, &b->result, b->samples)))
        return 2;
    return has_missed || t->lost + t->duplicated + t->reordered + t->incomplete + t->miscounted +
                                 b->sessions_n[SESSION_CLOSED] >
                             0;
}
