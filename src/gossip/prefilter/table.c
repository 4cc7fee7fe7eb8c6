/* table.c - builds the table that reactors compare gossip with. */
#include "table.h"

#include "hearsay/base.h"

#include <string.h>

enum {
    SLOTS_PER_NODE = 3, /* keeps the load low, because long probes mispredict branches */
    SPAN_S = TIME_MASK - TIME_NONE,
};
_Static_assert(SLOTS_PER_NODE *HS_PREFILTER_NODES_MAX <= TIME_MASK + 1, "16 bits choose the slot");

static uint32_t slots_for(uint32_t nodes_max)
{
    uint32_t n = 1;

    HS_ASSERT(nodes_max <= HS_PREFILTER_NODES_MAX);
    while (n < SLOTS_PER_NODE * nodes_max)
        n *= 2;
    return n;
}

size_t hs_prefilter_table_size(uint32_t nodes_max)
{
    return sizeof(struct hs_prefilter_table) + slots_for(nodes_max) * sizeof(uint64_t);
}

void hs_prefilter_table_init(struct hs_prefilter_table *t,
                             const struct hs_prefilter_table_opts *opts)
{
    HS_ASSERT(opts->generation != 0);

    memset(t, 0, hs_prefilter_table_size(opts->nodes_max));
    t->seed = opts->seed;
    t->generation = opts->generation;
    t->base_s = opts->latest_s > SPAN_S ? opts->latest_s - SPAN_S : 0;
    t->mask = slots_for(opts->nodes_max) - 1;
    t->room_n = opts->nodes_max;
}

void hs_prefilter_table_add(struct hs_prefilter_table *t, uint64_t id_hash, uint32_t pong_s)
{
    uint32_t after_s = pong_s > t->base_s ? pong_s - t->base_s : 0;
    uint32_t i = (uint32_t)id_hash & t->mask;

    HS_ASSERT(t->room_n > 0);
    t->room_n--;
    while (t->slots[i] != 0)
        i = (i + 1) & t->mask;
    t->slots[i] =
        (id_hash & ~(uint64_t)TIME_MASK) | (TIME_NONE + (after_s < SPAN_S ? after_s : SPAN_S));
}
