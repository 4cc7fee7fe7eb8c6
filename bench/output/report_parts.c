/* report_parts.c - the lines and fields that the reports of all modes share. */
#include "bench.h"

#include <errno.h>
#include <math.h>
#include <string.h>

FILE *report_stream(const struct options *o)
{
    return o->json != NULL && strcmp(o->json, "-") == 0 ? stderr : stdout;
}

void report_latency(FILE *f, const char *title, const struct result *r)
{
    fprintf(f, "%-14s p50 %s  p90 %s  p99 %s  p99.9 %s  max %s\n", title, TIME_TEXT(r->p50_us),
            TIME_TEXT(r->p90_us), TIME_TEXT(r->p99_us), TIME_TEXT(r->p999_us),
            TIME_TEXT(r->max_us));
}

void report_unsent(FILE *f, const struct result *r)
{
    if (r->counts[N_UNSENT] > 0) {
        fprintf(f, "not sent       %llu requests that were due. The latencies omit them.\n",
                (unsigned long long)r->counts[N_UNSENT]);
    }
}

void report_json_begin(struct hs_buffer *out, const struct options *o, const struct result *r)
{
    char text[256];

    hs_json_open(out, NULL, '{');
    hs_json_string(out, "mode",
                   r == NULL && o->tune != NULL ? "tune"
                   : r == NULL                  ? "compare"
                                                : mode_name(o->mode));
    hs_json_open(out, "command_line", '[');
    for (char *const *word = o->words; word != NULL && *word != NULL; word++)
        hs_json_string(out, NULL, *word);
    hs_json_close(out, ']');
    proc_machine(text, sizeof(text));
    hs_json_string(out, "machine", text);
    proc_cpu_model(text, sizeof(text));
    hs_json_string(out, "cpu_model", text);
    hs_json_string(out, "tool_version", hs_build_version);
    if (r == NULL)
        return;
    hs_json_string(out, "target_version", r->target_version);
    report_json_copy(out, "target_flags", r->target_flags, strlen(r->target_flags));
    hs_json_string(out, "unit", result_unit(o, r));
    hs_json_string(out, "latency_name", result_latency_name(o, r));
}

void report_json_number(struct hs_buffer *out, const char *key, double v)
{
    hs_json_key(out, key);
    if (isfinite(v)) /* a count keeps all its digits */
        hs_buffer_printf(out, "%.*g", v == floor(v) ? 17 : 9, v);
    else
        hs_buffer_puts(out, "null");
}

void report_json_spread(struct hs_buffer *out, const char *key, struct spread s)
{
    hs_json_open(out, key, '{');
    report_json_number(out, "median", s.median);
    report_json_number(out, "lowest", s.lowest);
    report_json_number(out, "highest", s.highest);
    hs_json_close(out, '}');
}

void report_json_copy(struct hs_buffer *out, const char *key, const char *text, size_t n)
{
    hs_json_key(out, key);
    if (n > 0)
        hs_buffer_put(out, text, n);
    else
        hs_buffer_puts(out, "null");
}

void report_json_histogram(struct hs_buffer *out, const char *prefix,
                           const struct histogram_copy *h)
{
    char key[64];

    snprintf(key, sizeof(key), "%s_histogram", prefix);
    hs_json_open(out, key, '[');
    for (uint32_t i = 0; i < HISTOGRAM_BUCKETS; i++) {
        if (h->bucket[i] == 0)
            continue;
        hs_json_open(out, NULL, '[');
        report_json_number(out, NULL, histogram_middle(i) / 1000);
        hs_json_uint(out, NULL, h->bucket[i]);
        hs_json_close(out, ']');
    }
    hs_json_close(out, ']');
}

void report_json_latency(struct hs_buffer *out, const char *prefix, const struct histogram_copy *h)
{
    static const char *const names[] = {"p50", "p90", "p99", "p999", "max"};
    static const double shares[] = {0.5, 0.9, 0.99, 0.999, 1};
    char key[64];

    for (size_t i = 0; i < sizeof(shares) / sizeof(shares[0]); i++) {
        snprintf(key, sizeof(key), "%s_%s_us", prefix, names[i]);
        report_json_number(out, key, histogram_quantile(h, shares[i]) / 1000);
    }
    report_json_histogram(out, prefix, h);
}

/* Scripts know three values, of which "tool" means that the target may be faster. */
void report_json_limit(struct hs_buffer *out, enum limit limit)
{
    hs_json_string(out, "limited_by",
                   limit == LIMIT_NONE     ? "none"
                   : limit == LIMIT_TARGET ? "target"
                                           : "tool");
    hs_json_uint(out, "machine_starved", limit == LIMIT_MACHINE);
}

void report_json_ramp(struct hs_buffer *out, const struct ramp_result *ramp)
{
    hs_json_uint(out, "highest_rate", ramp->highest_rate);
    report_json_limit(out, ramp->limited_by);
}

static bool write_file(const char *path, const struct hs_buffer *text)
{
    FILE *f = strcmp(path, "-") == 0 ? stdout : fopen(path, "w");

    if (f == NULL)
        return false;
    bool is_written = fwrite(text->p, 1, text->n, f) == text->n;

    return (f == stdout ? fflush(f) : fclose(f)) == 0 && is_written;
}

bool report_json_save(struct hs_buffer *out, const struct options *o)
{
    hs_buffer_puts(out, "\n");
    bool is_saved = !out->failed && write_file(o->json, out);

    if (!is_saved)
        (void)refuse("cannot write %s: %s", o->json, strerror(out->failed ? ENOMEM : errno));
    hs_buffer_free(out);
    return is_saved;
}
