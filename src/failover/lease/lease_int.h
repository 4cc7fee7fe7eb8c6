/* lease_int.h - what the files of the lease module share. Rule numbers in their comments refer to
 * docs/internals/lease.md.
 */
#ifndef HEARSAY_LEASE_INT_H
#define HEARSAY_LEASE_INT_H

#include "hearsay/lease.h"

#include <string.h>

/* Every `_at` and `_until` field is a monotonic time in ms. NEVER is so far in the past that age
 * comparisons need no special case. */
#define NEVER (INT64_MIN / 4)

_Static_assert(HS_LEASE_GRANTORS_MAX < 32, "a set of grantors is a uint32_t");

static inline bool is_same_id(const struct hs_node_id *a, const struct hs_node_id *b)
{
    return memcmp(a->hex, b->hex, HS_ID_LEN) == 0;
}

/* ---- terms.c: a set of grantors has one bit for each position in the terms ---- */
uint32_t lease_everyone(const struct hs_lease_terms *t);
bool lease_can_grant(const struct hs_lease_terms *t, uint32_t set);
bool lease_can_grant_both_ways(const struct hs_lease_terms *t, uint32_t set);
bool lease_can_revoke(const struct hs_lease_terms *t, uint32_t set);

/* ---- advice.c: the terms that each guard last asked for ---- */
struct advice {
    struct {
        struct hs_node_id guard;
        uint64_t digest; /* of its terms; 0: it wants no lease */
        int64_t heard_at;
    } v[HS_LEASE_GUARDS_MAX];
    uint32_t n;
};

/* Never 0. */
uint64_t lease_digest(const struct hs_lease_terms *t);
void lease_advice_record(struct advice *a, const struct hs_lease_reply *reply, int64_t now);
/* Whether a majority of the guards in `t` has recently asked for the terms with that digest. */
bool lease_is_advised(const struct advice *a, const struct hs_lease_terms *t, uint64_t digest,
                      int64_t now);

#endif
