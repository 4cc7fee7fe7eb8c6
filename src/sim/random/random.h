/* random.h - what the generators of randomized scenarios share. */
#ifndef HEARSAY_SIM_RANDOM_H
#define HEARSAY_SIM_RANDOM_H

#include "sim_int.h"

#include <stdarg.h>

struct writer {
    struct hs_prng prng;
    char *out;
    size_t n, at;
    uint32_t nodes;
    uint32_t at_ms, paused_ms; /* now; when the last stall ends */
    bool may_fail_falsely;     /* members of a full mesh were starved */
};

/* Appends text, as far as it fits. */
__attribute__((format(printf, 2, 3))) static inline void writer_put(struct writer *w,
                                                                    const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    int len = vsnprintf(w->out + w->at, w->n - w->at, fmt, ap);
    va_end(ap);
    w->at += (size_t)len < w->n - w->at ? (size_t)len : w->n - w->at - 1;
}

/* One statement must not draw twice: the order of evaluation depends on the compiler. */
static inline uint32_t writer_below(struct writer *w, uint32_t n)
{
    return hs_prng_below(&w->prng, n);
}

void random_answers_scenario(struct writer *w, uint64_t seed);
void random_upgrades_scenario(struct writer *w, uint64_t seed);
void random_boots_scenario(struct writer *w, uint64_t seed);
void random_churn_scenario(struct writer *w, uint64_t seed);
void random_gray_scenario(struct writer *w, uint64_t seed);
void random_hosts_scenario(struct writer *w, uint64_t seed);
void random_large_scenario(struct writer *w, uint64_t seed);
void random_maintenance_scenario(struct writer *w, uint64_t seed);
void random_operators_scenario(struct writer *w, uint64_t seed);
void random_broadcast_scenario(struct writer *w, uint64_t seed);
void random_shortage_scenario(struct writer *w, uint64_t seed);
void random_streams_scenario(struct writer *w, uint64_t seed);

#endif
