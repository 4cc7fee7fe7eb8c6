/* histogram.h - a latency histogram with logarithmic buckets that are 3 % wide.
 *
 * One thread records while others read. The difference of two copies covers the time between
 * them.
 */
#ifndef HEARSAY_BENCH_HISTOGRAM_H
#define HEARSAY_BENCH_HISTOGRAM_H

#include <stdatomic.h>
#include <stdint.h>

enum {
    HISTOGRAM_SUB = 32,     /* buckets per doubling */
    HISTOGRAM_OCTAVES = 36, /* values are clamped to 2^40 ns, 18 minutes */
    HISTOGRAM_BUCKETS = HISTOGRAM_SUB * (HISTOGRAM_OCTAVES + 1),
};

struct histogram {
    _Atomic uint64_t bucket[HISTOGRAM_BUCKETS];
};

struct histogram_copy {
    uint64_t bucket[HISTOGRAM_BUCKETS];
    uint64_t total;
};

void histogram_record(struct histogram *h, uint64_t ns);
void histogram_clear(struct histogram *h);
/* Adds what h holds now. */
void histogram_add(struct histogram_copy *to, const struct histogram *h);
struct histogram_copy histogram_read(const struct histogram *h);
void histogram_subtract(struct histogram_copy *to, const struct histogram_copy *what);
/* The value that stands for all values of a bucket. */
double histogram_middle(uint32_t bucket);
/* The lowest value that the share q (0..1) of all values does not exceed, or 0 without values. */
double histogram_quantile(const struct histogram_copy *h, double q);

#endif
