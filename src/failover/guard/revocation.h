/* revocation.h - finds the revocation of a master's lease. */
#ifndef HEARSAY_GUARD_REVOCATION_H
#define HEARSAY_GUARD_REVOCATION_H

#include "guard_int.h"

/* An index may have been given to another node since, so a revocation is found by the ID. Returns
 * revocations_n if there is none. */
static inline uint32_t revocation_position(const struct hs_guard *g,
                                           const struct hs_node_id *master)
{
    uint32_t i = 0;
    while (i < g->revocations_n &&
           memcmp(&g->revocations[i].revoker.server, master, sizeof(*master)) != 0)
        i++;
    return i;
}

#endif
