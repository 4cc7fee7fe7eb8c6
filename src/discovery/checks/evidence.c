/* evidence.c - decides how long a check may rest on something other than a current probe.
 *
 * A probe proves nothing if it cannot be sent, or if it goes to addresses that the resolver no
 * longer confirms. Such a fault is usually short, so the last state or the last addresses stand in
 * for STAND_IN_MS. The check then fails, because some resolvers report a removed name as a
 * temporary error for ever, and another program may get the old address.
 */
#include "checks_int.h"

bool evidence_is_proof(uint16_t result, enum addresses addresses)
{
    return result != CHECK_UNSENT && result != HS_CHECK_NO_RESOURCES &&
           addresses == ADDRESSES_CURRENT;
}

uint16_t evidence_weigh(struct damping *d, uint16_t result, enum addresses addresses,
                        int64_t unproved_ms)
{
    bool is_over = unproved_ms >= STAND_IN_MS;
    if (evidence_is_proof(result, addresses))
        return result;
    if (is_over && damping_keeps(d))
        damping_lapse(d);
    if (result == HS_CHECK_NO_RESOURCES)
        return result;
    if (result == CHECK_UNSENT)
        return damping_keeps(d) ? HS_CHECK_NO_RESOURCES : HS_CHECK_UNRESOLVED;
    /* After a failure, whatever answers at a doubted address may be another program. */
    bool may_stand_in = !is_over && (damping_keeps(d) || addresses == ADDRESSES_REUSED);
    return may_stand_in ? result : HS_CHECK_UNRESOLVED;
}

/* A late service thus waits for at most half of its own delay. */
int64_t evidence_retry_ms(int64_t awaited_ms)
{
    return hs_max(awaited_ms / 2, RETRY_MIN_MS);
}
