/* advice.c - whether the guards want a lease, and on which terms.
 *
 * Advice decides only when a holder arms and disarms. Safety does not depend on it.
 */
#include "lease_int.h"

enum { ADVICE_MS = 3500 }; /* three reports in a row may go unanswered */

uint64_t lease_digest(const struct hs_lease_terms *t)
{
    size_t n = (t->guards_n + t->witnesses_n) * sizeof(t->grantors[0]);
    uint64_t numbers = (uint64_t)t->reopen_ms << 8 | t->guards_n;
    return (hs_hash(t->grantors, n) ^ numbers << 1) | 1;
}

/* A full table forgets the guard that was heard longest ago. */
static uint32_t entry_for(struct advice *a, const struct hs_node_id *guard)
{
    uint32_t oldest = 0;
    for (uint32_t i = 0; i < a->n; i++) {
        if (is_same_id(&a->v[i].guard, guard))
            return i;
        if (a->v[i].heard_at < a->v[oldest].heard_at)
            oldest = i;
    }
    return a->n < HS_LEASE_GUARDS_MAX ? a->n++ : oldest;
}

void lease_advice_record(struct advice *a, const struct hs_lease_reply *reply, int64_t now)
{
    uint32_t i = entry_for(a, &reply->from);
    a->v[i].guard = reply->from;
    a->v[i].digest = reply->word == HS_LEASE_YES ? lease_digest(&reply->terms) : 0;
    a->v[i].heard_at = now;
}

bool lease_is_advised(const struct advice *a, const struct hs_lease_terms *t, uint64_t digest,
                      int64_t now)
{
    uint32_t n = 0;
    for (uint32_t i = 0; i < a->n; i++)
        n += a->v[i].digest == digest && now - a->v[i].heard_at <= ADVICE_MS &&
             hs_lease_position(t, &a->v[i].guard, false) != HS_NIL;
    return n > t->guards_n / 2;
}
