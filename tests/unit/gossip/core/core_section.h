/* core_section.h - reads a gossip section that is partly lent from a frozen copy. */
#ifndef CORE_SECTION_H
#define CORE_SECTION_H

#include "core_int.h"

static inline const uint8_t *section_entry(const struct section *s, const uint8_t *copied,
                                           const uint8_t *frozen, uint32_t i)
{
    uint32_t range = 0;

    if (i < s->copied_n)
        return copied + (size_t)i * HS_GOSSIP_LEN;
    for (i -= s->copied_n; i >= s->ranges[range].n; range++)
        i -= s->ranges[range].n;
    return frozen + HS_SLOTS_BYTES + (size_t)(s->ranges[range].pos + i) * HS_GOSSIP_LEN;
}

#endif
