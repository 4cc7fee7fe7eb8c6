/* random.h - what the generators of randomized scenarios share. */
#ifndef HEARSAY_SIM_RANDOM_H
#define HEARSAY_SIM_RANDOM_H

#include "sim_int.h"

#include "hearsay/buffer.h"

struct writer {
    struct hs_prng prng;
    struct hs_buffer text;
    uint32_t nodes;
    uint32_t at_ms, paused_ms; /* now; when the last stall ends */
    bool may_fail_falsely;     /* members of a full mesh were starved */
};

#define writer_put(w, ...) hs_buffer_printf(&(w)->text, __VA_ARGS__)

/* One statement must not draw twice: the order of evaluation depends on the compiler. */
static inline uint32_t writer_below(struct writer *w, uint32_t n)
{
    return hs_prng_below(&w->prng, n);
}

enum { DIFFERENTIAL_NODES_MAX = 80 }; /* a full mesh costs the square of its size */

static inline void compare_with_full_mesh(struct writer *w)
{
    if (w->nodes <= DIFFERENTIAL_NODES_MAX)
        writer_put(w, "differential\n");
}

void random_answers_scenario(struct writer *w, uint64_t seed);
void random_upgrades_scenario(struct writer *w, uint64_t seed);
void random_boots_scenario(struct writer *w, uint64_t seed);
void random_churn_scenario(struct writer *w, uint64_t seed);
void random_gray_scenario(struct writer *w, uint64_t seed);
void random_gaps_scenario(struct writer *w, uint64_t seed);
void random_hosts_scenario(struct writer *w, uint64_t seed);
void random_large_scenario(struct writer *w, uint64_t seed);
void random_maintenance_scenario(struct writer *w, uint64_t seed);
void random_operators_scenario(struct writer *w, uint64_t seed);
void random_broadcast_scenario(struct writer *w, uint64_t seed);
void random_seeds_scenario(struct writer *w, uint64_t seed);
void random_shortage_scenario(struct writer *w, uint64_t seed);
void random_streams_scenario(struct writer *w, uint64_t seed);
void random_tree_scenario(struct writer *w, uint64_t seed);
void random_asks_scenario(struct writer *w, uint64_t seed);
void random_publishers_scenario(struct writer *w, uint64_t seed);
void random_restarts_scenario(struct writer *w, uint64_t seed);
void random_zones_scenario(struct writer *w, uint64_t seed);

#endif
