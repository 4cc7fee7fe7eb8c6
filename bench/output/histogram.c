/* histogram.c - see histogram.h. The bucket of a value is its highest bit and
 * the five bits below it.
 */
#include "histogram.h"

#include <math.h>

static uint32_t bucket_of(uint64_t ns)
{
    uint32_t shift;

    if (ns < HISTOGRAM_SUB)
        return (uint32_t)ns;
    shift = (uint32_t)(63 - __builtin_clzll(ns)) - 5;
    if (shift >= HISTOGRAM_OCTAVES)
        return HISTOGRAM_BUCKETS - 1;
    return shift * HISTOGRAM_SUB + (uint32_t)(ns >> shift);
}

double histogram_middle(uint32_t bucket)
{
    uint32_t shift;

    if (bucket < HISTOGRAM_SUB)
        return bucket;
    shift = bucket / HISTOGRAM_SUB - 1;
    return ((double)(bucket % HISTOGRAM_SUB + HISTOGRAM_SUB) + 0.5) * (double)(1ull << shift);
}

void histogram_record(struct histogram *h, uint64_t ns)
{
    _Atomic uint64_t *b = &h->bucket[bucket_of(ns)];

    atomic_store_explicit(b, atomic_load_explicit(b, memory_order_relaxed) + 1,
                          memory_order_relaxed);
}

void histogram_clear(struct histogram *h)
{
    for (uint32_t i = 0; i < HISTOGRAM_BUCKETS; i++)
        atomic_store_explicit(&h->bucket[i], 0, memory_order_relaxed);
}

void histogram_add(struct histogram_copy *to, const struct histogram *h)
{
    for (uint32_t i = 0; i < HISTOGRAM_BUCKETS; i++) {
        uint64_t n = atomic_load_explicit(&h->bucket[i], memory_order_relaxed);
        to->bucket[i] += n;
        to->total += n;
    }
}

struct histogram_copy histogram_read(const struct histogram *h)
{
    struct histogram_copy copy = {0};

    histogram_add(&copy, h);
    return copy;
}

void histogram_subtract(struct histogram_copy *to, const struct histogram_copy *what)
{
    for (uint32_t i = 0; i < HISTOGRAM_BUCKETS; i++)
        to->bucket[i] -= what->bucket[i];
    to->total -= what->total;
}

double histogram_quantile(const struct histogram_copy *h, double q)
{
    uint64_t seen = 0;
    /* A product that should be a whole number can be slightly above it. */
    uint64_t rank = (uint64_t)fmax(ceil(q * (double)h->total * (1 - 1e-12)), 1);

    for (uint32_t i = 0; i < HISTOGRAM_BUCKETS; i++) {
        seen += h->bucket[i];
        if (seen >= rank)
            return histogram_middle(i);
    }
    return 0;
}
