/* sampler.c - the points of a plot, from a histogram and a counter that both only grow. */
#include "result.h"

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
    if (r->samples_n < SAMPLES_MAX)
        s->samples[r->samples_n++] = s->latest;
    s->last = *all;
    s->last_ns = now_ns;
    s->last_n = n;
}
