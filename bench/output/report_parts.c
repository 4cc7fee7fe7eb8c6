/* report_parts.c - the lines and fields that the reports of all modes share. */
#include "bench.h"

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

void report_json_latency(FILE *f, const char *prefix, const struct result *r)
{
    static const char *const names[] = {"p50", "p90", "p99", "p999", "max"};
    const double us[] = {r->p50_us, r->p90_us, r->p99_us, r->p999_us, r->max_us};

    for (size_t i = 0; i < sizeof(us) / sizeof(us[0]); i++)
        fprintf(f, ",\n  \"%s_%s_us\": %.9g", prefix, names[i], us[i]);
}
