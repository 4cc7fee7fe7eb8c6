/* table.h - the layout of the published table.
 *
 * The table uses open addressing with linear probing. A slot is 64 bits wide, so a look-up touches
 * one cache line. The low 16 bits of an ID's hash choose the first slot to probe. A slot holds the
 * other 48 bits, and a PONG time in its low 16 bits.
 */
#ifndef PREFILTER_TABLE_H
#define PREFILTER_TABLE_H

#include "hearsay/prefilter.h"

enum {
    TIME_MASK = 0xffff,
    TIME_NONE = 1, /* the PONG is not after base_s; 0 is left to mean a free slot */
};

struct hs_prefilter_table {
    uint64_t seed;
    uint32_t generation;
    uint32_t base_s; /* a slot's PONG time is base_s plus its low bits, minus TIME_NONE */
    uint32_t mask;
    uint32_t room_n; /* nodes that may still be added */
    uint64_t slots[];
};

/* The slot of a node, or 0 if the table does not have the node. */
static inline uint64_t table_find(const struct hs_prefilter_table *t, uint64_t hash)
{
    uint32_t i = (uint32_t)hash & t->mask;
    uint64_t first = t->slots[i] ^ hash, second = t->slots[(i + 1) & t->mask] ^ hash;
    uint64_t nearest = first < second ? first : second;

    if (__builtin_expect(nearest <= TIME_MASK, true)) /* one predictable branch for both probes */
        return nearest ^ hash;
    while ((t->slots[i] ^ hash) > TIME_MASK && t->slots[i] != 0)
        i = (i + 1) & t->mask;
    return t->slots[i];
}

/* Decodes a slot's PONG time. Clamping can make the time earlier, but never later. */
static inline uint32_t table_pong_s(const struct hs_prefilter_table *t, uint64_t slot)
{
    uint32_t time = (uint32_t)slot & TIME_MASK;

    return time == TIME_NONE ? 0 : t->base_s + time - TIME_NONE;
}

#endif
