/* report_parts.c - the lines and fields that the reports of all modes share. */
#include "bench.h"

#include <inttypes.h>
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

void report_json_number(FILE *f, const char *name, double v)
{
    fprintf(f, ",\n  \"%s\": %.9g", name, v);
}

void report_json_text(FILE *f, const char *name, const char *text)
{
    fprintf(f, ",\n  \"%s\": ", name);
    hs_json_print(f, text, strlen(text));
}

void report_json_histogram(FILE *f, const char *prefix, const struct histogram_copy *h)
{
    const char *separator = "";

    fprintf(f, ",\n  \"%s_histogram\": [", prefix);
    for (uint32_t i = 0; i < HISTOGRAM_BUCKETS; i++) {
        if (h->bucket[i] == 0)
            continue;
        fprintf(f, "%s[%.9g, %" PRIu64 "]", separator, histogram_middle(i) / 1000, h->bucket[i]);
        separator = ", ";
    }
    fputs("]", f);
}

/* Scripts know three values, of which "tool" means that the target may be faster. */
void report_json_limit(FILE *f, enum limit limit)
{
    report_json_text(f, "limited_by",
                     limit == LIMIT_NONE     ? "none"
                     : limit == LIMIT_TARGET ? "target"
                                             : "tool");
    report_json_number(f, "machine_starved", limit == LIMIT_MACHINE);
}

void report_json_ramp(FILE *f, const struct ramp_result *ramp)
{
    report_json_number(f, "highest_rate", ramp->highest_rate);
    report_json_limit(f, ramp->limited_by);
}

void report_json_latency(FILE *f, const char *prefix, const struct result *r)
{
    static const char *const names[] = {"p50", "p90", "p99", "p999", "max"};
    const double us[] = {r->p50_us, r->p90_us, r->p99_us, r->p999_us, r->max_us};

    for (size_t i = 0; i < sizeof(us) / sizeof(us[0]); i++)
        fprintf(f, ",\n  \"%s_%s_us\": %.9g", prefix, names[i], us[i]);
    report_json_histogram(f, prefix, &r->latency);
}
