/* What hearsay-sim says of a run: lines for people, JSON for programs, a page
 * with curves for a look at the whole.
 */
#include "hearsay-sim.h"

#include "hearsay/json.h"

#include <stdlib.h>

static void moment(FILE *out, const char *what, int64_t ms, int64_t since_ms)
{
    if (ms >= 0)
        fprintf(out, "%-22s %.3f s\n", what, (double)(ms - since_ms) / 1000);
}

static double per_node_second(const struct tool *t, const struct hs_sim_result *r, uint64_t sum)
{
    return r->at_ms == 0 ? 0 : (double)sum * 1000 / (double)r->at_ms / t->sim.nodes;
}

static void print_spread(FILE *out, const char *what, struct hs_sim_spread s)
{
    if (s.records_n > 0)
        fprintf(out, "%-22s median %lld ms, p99 %lld ms, of %u records\n", what,
                (long long)s.median_ms, (long long)s.p99_ms, s.records_n);
}

static void print_broadcast(FILE *out, const struct hs_sim_broadcast *b)
{
    if (b->messages_n > 0) {
        fprintf(out, "%-22s median %.1f ms, p99 %.1f ms, at most %.1f ms, of %u messages\n",
                "messages everywhere", b->reach_p50_ms, b->reach_p99_ms, b->reach_max_ms,
                b->messages_n);
        fprintf(out, "%-22s %.2f on average and %u at most; shortest paths %.2f and %u\n", "hops",
                b->hops_mean, b->hops_max, b->shortest_hops_mean, b->shortest_hops_max);
        fprintf(out, "%-22s %.3f per member, %.2f into a zone\n", "copies", b->copies,
                b->zone_copies_max);
    }
    if (b->zone_bytes > 0)
        fprintf(out, "%-22s %llu\n", "bytes between zones", (unsigned long long)b->zone_bytes);
}

static void print_asks(FILE *out, const struct hs_sim_asks *a)
{
    if (a->n == 0)
        return;
    fprintf(out, "%-22s median %.1f ms, at most %.1f ms, of %u asks\n", "asks ended", a->p50_ms,
            a->max_ms, a->n);
    fprintf(out, "%-22s %.2f times its broadcast's time, and %u frames to the asker\n",
            "one ask at most", a->ratio_max, a->reports_max);
}

void print_result(FILE *out, const struct tool *t, const struct hs_sim_result *r, double wall_s)
{
    fprintf(out, "%-22s %u, seed %llu, %.3f s of cluster time\n", "nodes", t->sim.nodes,
            (unsigned long long)t->sim.seed, (double)r->at_ms / 1000);
    moment(out, "joined after", r->joined_ms, 0);
    moment(out, "first FAIL after", r->first_fail_ms, r->fault_ms);
    moment(out, "FAIL everywhere after", r->all_fail_ms, r->fault_ms);
    moment(out, "last election won after", r->last_won_ms, r->fault_ms < 0 ? 0 : r->fault_ms);
    moment(out, "converged after", r->all_ok_ms, r->fault_ms);
    print_spread(out, "changes everywhere", r->changes);
    print_spread(out, "joins everywhere", r->joins);
    print_broadcast(out, &r->broadcast);
    print_asks(out, &r->asks);
    fprintf(out, "%-22s %.2f messages, %.0f bytes\n", "per node and second",
            per_node_second(t, r, r->messages), per_node_second(t, r, r->bytes));
    fprintf(out, "%-22s %llu (", "messages", (unsigned long long)r->messages);
    for (uint16_t k = 0, n = 0; k < HS_MSG_TYPES; k++) {
        if (r->sent[k] > 0) {
            fprintf(out, "%s%s %llu", n++ == 0 ? "" : ", ", hs_wire_type_name(k),
                    (unsigned long long)r->sent[k]);
        }
    }
    fprintf(out, ")\n%-22s %u suspicions, %u FAIL marks, %u elections won\n", "marks",
            r->suspicions, r->verdicts, r->elections_won);
    fprintf(out, "%-22s %.1f on average and %u at most in the end, %u at the peak\n",
            "links per node", (double)r->links_n / t->sim.nodes, r->links_max, r->links_peak);
    fprintf(out, "%-22s %llu\n", "connections made", (unsigned long long)r->connections);
    fprintf(out, "%-22s %u\n", "false failures", r->false_fails);
    fprintf(out, "%-22s %.2f s, %llu events, %llu steps\n", "wall time", wall_s,
            (unsigned long long)r->events, (unsigned long long)r->steps);
    fprintf(out, "%-22s %016llx\n", "trace hash", (unsigned long long)r->hash);
}

static void put_decimal(struct hs_buffer *out, const char *key, int digits, double number)
{
    hs_json_key(out, key);
    hs_buffer_printf(out, "%.*f", digits, number);
}

static void put_messages(struct hs_buffer *out, const struct hs_sim_broadcast *b,
                         const struct hs_sim_asks *a)
{
    put_decimal(out, "hops_mean", 3, b->hops_mean);
    hs_json_uint(out, "hops_max", b->hops_max);
    put_decimal(out, "shortest_hops_mean", 3, b->shortest_hops_mean);
    hs_json_uint(out, "shortest_hops_max", b->shortest_hops_max);
    put_decimal(out, "reach_p50_ms", 3, b->reach_p50_ms);
    put_decimal(out, "reach_p99_ms", 3, b->reach_p99_ms);
    put_decimal(out, "reach_max_ms", 3, b->reach_max_ms);
    put_decimal(out, "copies", 4, b->copies);
    put_decimal(out, "zone_copies_max", 3, b->zone_copies_max);
    hs_json_uint(out, "zone_bytes", b->zone_bytes);
    hs_json_uint(out, "asks", a->n);
    put_decimal(out, "ask_p50_ms", 3, a->p50_ms);
    put_decimal(out, "ask_max_ms", 3, a->max_ms);
    put_decimal(out, "ask_ratio_max", 3, a->ratio_max);
    hs_json_uint(out, "ask_reports_max", a->reports_max);
}

static void put_samples(struct hs_buffer *out, const struct hs_sim_result *r)
{
    hs_json_open(out, "samples", '[');
    for (const struct hs_sim_sample *p = r->samples; p < r->samples + r->samples_n; p++) {
        const uint64_t row[] = {(uint64_t)p->at_ms, p->messages, p->bytes, p->running,
                                p->suspicions,      p->verdicts, p->ok,    p->agree};

        hs_json_open(out, NULL, '[');
        for (size_t k = 0; k < sizeof(row) / sizeof(row[0]); k++)
            hs_json_uint(out, NULL, row[k]);
        hs_json_close(out, ']');
    }
    hs_json_close(out, ']');
}

static void put_result(struct hs_buffer *out, const struct tool *t, const struct hs_sim_result *r,
                       double wall_s)
{
    char hash[17];

    snprintf(hash, sizeof(hash), "%016llx", (unsigned long long)r->hash);
    hs_json_open(out, NULL, '{');
    hs_json_uint(out, "nodes", t->sim.nodes);
    hs_json_uint(out, "seed", t->sim.seed);
    hs_json_uint(out, "node_timeout_ms", t->sim.node_timeout_ms);
    hs_json_int(out, "cluster_ms", r->at_ms);
    hs_json_int(out, "joined_ms", r->joined_ms);
    hs_json_int(out, "fault_ms", r->fault_ms);
    hs_json_int(out, "first_fail_ms", r->first_fail_ms);
    hs_json_int(out, "all_fail_ms", r->all_fail_ms);
    hs_json_int(out, "last_won_ms", r->last_won_ms);
    hs_json_int(out, "all_ok_ms", r->all_ok_ms);
    hs_json_int(out, "last_news_ms", r->last_news_ms);
    hs_json_uint(out, "false_fails", r->false_fails);
    hs_json_uint(out, "suspicions", r->suspicions);
    hs_json_uint(out, "verdicts", r->verdicts);
    hs_json_uint(out, "elections_won", r->elections_won);
    hs_json_uint(out, "messages", r->messages);
    hs_json_uint(out, "bytes", r->bytes);
    put_decimal(out, "messages_per_node_s", 3, per_node_second(t, r, r->messages));
    put_decimal(out, "bytes_per_node_s", 1, per_node_second(t, r, r->bytes));
    hs_json_uint(out, "events", r->events);
    put_decimal(out, "wall_s", 3, wall_s);
    hs_json_int(out, "changes_p99_ms", r->changes.p99_ms);
    hs_json_int(out, "joins_p99_ms", r->joins.p99_ms);
    put_decimal(out, "links_per_node", 1, (double)r->links_n / t->sim.nodes);
    hs_json_uint(out, "links_max", r->links_max);
    hs_json_uint(out, "links_peak", r->links_peak);
    hs_json_uint(out, "connections", r->connections);
    hs_json_string(out, "hash", hash);
    put_messages(out, &r->broadcast, &r->asks);
    put_samples(out, r);
    hs_json_close(out, '}');
}

void print_json(FILE *out, const struct tool *t, const struct hs_sim_result *r, double wall_s)
{
    struct hs_buffer text = {0};

    put_result(&text, t, r, wall_s);
    HS_ASSERT(!text.failed); /* as everywhere in the simulator, a lack of memory is fatal */
    fprintf(out, "%s\n", text.p);
    hs_buffer_free(&text);
}

/* ---- the page ---- */

enum curve { MESSAGES, BYTES, SUSPICIONS, VERDICTS, OK, AGREE, CURVES };

static const char *const curve_names[CURVES] = {
    "messages per node and second", "bytes per node and second", "suspicions (PFAIL) per second",
    "FAIL marks per second",        "nodes in state ok",         "equal views (1) or not (0)",
};

static double value_of(const struct hs_sim_result *r, uint32_t k, enum curve c)
{
    const struct hs_sim_sample *p = &r->samples[k];
    int64_t span = p->at_ms - (k == 0 ? 0 : r->samples[k - 1].at_ms);
    double per_s = span <= 0 ? 0 : 1000.0 / (double)span;
    double per_node_s = p->running == 0 ? 0 : per_s / p->running;

    switch (c) {
    case MESSAGES:
        return (double)p->messages * per_node_s;
    case BYTES:
        return (double)p->bytes * per_node_s;
    case SUSPICIONS:
        return p->suspicions * per_s;
    case VERDICTS:
        return p->verdicts * per_s;
    case OK:
        return p->ok;
    default:
        return p->agree;
    }
}

static void print_curve(FILE *out, const struct hs_sim_result *r, enum curve c)
{
    const int width = 900, height = 160, left = 80;
    double max = 0, end_ms = r->at_ms > 0 ? (double)r->at_ms : 1;

    for (uint32_t k = 0; k < r->samples_n; k++) {
        double v = value_of(r, k, c);
        max = v > max ? v : max;
    }
    fprintf(out, "<h2>%s</h2>\n<svg viewBox=\"0 0 %d %d\" role=\"img\" aria-label=\"%s\">",
            curve_names[c], width + left + 10, height + 30, curve_names[c]);
    fprintf(out, "<path class=\"axis\" d=\"M%d 5V%dH%d\"/>", left, height, left + width);
    fprintf(out, "<text x=\"%d\" y=\"15\" text-anchor=\"end\">%.6g</text>", left - 6, max);
    fprintf(out, "<text x=\"%d\" y=\"%d\" text-anchor=\"end\">0</text>", left - 6, height);
    fprintf(out, "<text x=\"%d\" y=\"%d\" text-anchor=\"end\">%.0f s</text>", left + width,
            height + 20, end_ms / 1000);
    if (r->fault_ms >= 0) {
        double x = left + width * (double)r->fault_ms / end_ms;
        fprintf(out, "<path class=\"fault\" d=\"M%.1f 5V%d\"/>", x, height);
    }
    fprintf(out, "<polyline points=\"");
    for (uint32_t k = 0; k < r->samples_n; k++) {
        fprintf(out, "%.1f,%.1f ", left + width * (double)r->samples[k].at_ms / end_ms,
                height - (max > 0 ? (height - 10) * value_of(r, k, c) / max : 0));
    }
    fprintf(out, "\"/></svg>\n");
}

static void print_escaped(FILE *out, const char *text)
{
    for (; *text != '\0'; text++)
        if (*text == '<' || *text == '&')
            fputs(*text == '<' ? "&lt;" : "&amp;", out);
        else
            fputc(*text, out);
}

/* The curves below the page of one node's view. */
static void print_curves(FILE *out, const struct tool *t, const struct hs_sim_result *r,
                         double wall_s)
{
    fprintf(out, "<style>.curves{max-width:1000px;margin:2em 20px}.curves svg{width:100%%}"
                 ".curves polyline{fill:none;stroke:var(--new)}.curves .axis{fill:none;"
                 "stroke:var(--soft)}.curves .fault{stroke:var(--bad);stroke-dasharray:4}"
                 ".curves text{font-size:11px;fill:var(--soft)}</style>\n"
                 "<section class=\"curves\">\n<h2>All nodes</h2><pre>");
    print_result(out, t, r, wall_s);
    fprintf(out, "</pre>\n");
    for (enum curve c = MESSAGES; c < CURVES; c++)
        print_curve(out, r, c);
    fprintf(out, "<h2>story</h2><pre>");
    print_escaped(out, t->story);
    fprintf(out, "</pre></section>\n");
}

void print_report(FILE *out, const struct tool *t, const struct hs_sim_result *r, double wall_s)
{
    struct hs_buffer page = {.p = NULL};
    char *curves = NULL;
    size_t curves_n = 0;
    FILE *to = open_memstream(&curves, &curves_n);

    if (to != NULL) {
        print_curves(to, t, r, wall_s);
        fclose(to);
        hs_dashboard_put_recording(&page, t->film, curves, curves_n);
    }
    if (to == NULL || page.failed || fwrite(page.p, 1, page.n, out) != page.n)
        fprintf(stderr, "hearsay-sim: not enough memory or disk space for the report\n");
    hs_buffer_free(&page);
    free(curves);
}
