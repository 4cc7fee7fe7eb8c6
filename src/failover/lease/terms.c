/* terms.c - the quorums. Every set that can grant shares a member with every set that can revoke.
 */
#include "lease_int.h"

static uint32_t guards(const struct hs_lease_terms *t)
{
    return (1u << t->guards_n) - 1;
}

uint32_t lease_everyone(const struct hs_lease_terms *t)
{
    return (1u << (t->guards_n + t->witnesses_n)) - 1;
}

static uint32_t witnesses(const struct hs_lease_terms *t)
{
    return lease_everyone(t) & ~guards(t);
}

/* A node that is guard and agent can have two positions. */
hs_ix hs_lease_position(const struct hs_lease_terms *t, const struct hs_node_id *id,
                        bool is_witness)
{
    uint32_t end = t->guards_n + (is_witness ? t->witnesses_n : 0);
    for (hs_ix ix = is_witness ? t->guards_n : 0; ix < end; ix++)
        if (is_same_id(&t->grantors[ix], id))
            return ix;
    return HS_NIL;
}

static bool has_most_guards(const struct hs_lease_terms *t, uint32_t set)
{
    return (uint32_t)__builtin_popcount(set & guards(t)) > t->guards_n / 2;
}

static bool has_all_witnesses(const struct hs_lease_terms *t, uint32_t set)
{
    return t->witnesses_n > 0 && (set & witnesses(t)) == witnesses(t);
}

bool lease_can_grant(const struct hs_lease_terms *t, uint32_t set)
{
    return has_most_guards(t, set) || has_all_witnesses(t, set);
}

bool lease_can_grant_both_ways(const struct hs_lease_terms *t, uint32_t set)
{
    return has_most_guards(t, set) && has_all_witnesses(t, set);
}

bool lease_can_revoke(const struct hs_lease_terms *t, uint32_t set)
{
    return has_most_guards(t, set) && (set & witnesses(t)) != 0;
}
