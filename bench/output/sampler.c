/* sampler.c - the points of a plot, from a histogram and a counter that both only grow. */
#include "result.h"

#include <math.h>

static void add_usage(struct sampler *s, pid_t pid, int64_t now_ns)
{
    struct usage u;

    s->latest.cpu_percent = s->latest.memory_mib = NAN;
    if (pid == 0 || !proc_usage(pid, &u))
        return;
    if (s->cpu_ns != 0)
        s->latest.cpu_percent = (float)((u.cpu_s - s->cpu_s) * 1e11 / (double)(now_ns - s->cpu_ns));
    s->latest.memory_mib = (float)u.rss_kb / 1024;
    s->cpu_s = u.cpu_s;
    s->cpu_ns = now_ns;
}

void sampler_add(struct sampler *s, struct result *r, const struct histogram_copy *all, uint64_t n,
                 int64_t now_ns)
{
    struct histogram_copy recent = *all;

    histogram_subtract(&recent, &s->last);
    s->latest = (struct sample){
        .at_s = (float)(now_ns - s->began_ns) / 1e9f,
        .rate = (float)(n - s->last_n) * 1e9f / (float)(now_ns - s->last_ns),
        .p50_us = (float)histogram_quantile(&recent, 0.5) / 1000,
        .p99_us = (float)histogram_quantile(&recent, 0.99) / 1000,
    };
    add_usage(s, r->plotted_pid, now_ns);
    if (r->samples_n < SAMPLES_MAX)
        s->samples[r->samples_n++] = s->latest;
    s->last = *all;
    s->last_ns = now_ns;
    s->last_n = n;
}
