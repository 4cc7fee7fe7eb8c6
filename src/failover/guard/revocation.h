/* revocation.h - what the files about an expired lease share. */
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

/* ---- proof_fence.c ---- */

/* Whether an expired lease keeps the server's ports closed for longer than that. */
bool guard_is_fenced_off(const struct hs_guard *g, const struct node *n, int64_t for_ms);

/* ---- handover.c ---- */

/* Whether the master answers, and its lease has expired while the fence lasts long enough. */
bool handover_is_possible(const struct hs_guard *g, hs_ix master);
/* Forgets the last test of the port, and gives the revocation and the other guards time. */
void handover_postpone(const struct hs_guard *g, struct revocation *v);
/* Tests the port, or starts a switchover. Takes room for two actions. */
void handover_step(struct hs_guard *g, struct revocation *v, hs_ix master);

#endif
