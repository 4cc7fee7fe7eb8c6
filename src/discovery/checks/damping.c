/* damping.c - turns the results of single checks into the state that is announced.
 *
 *     failing -> passing   after one success; after up to 32 successes if the service flaps
 *     passing -> failing   after a refused connection or an HTTP error, or after two other failures
 *
 * Every announcement reaches all members, so a flapping service must not cause many of them.
 */
#include "checks_int.h"

enum {
    DOUBTS_MAX = 2, /* one timeout or reset can be a stall of this host */
    FLAPS_FREE = 2, /* ordinary restarts; each further flap doubles the successes needed */
    DOUBLINGS_MAX = 5,
    STABLE_CHECKS = 60, /* a service that has passed for this long no longer counts as flapping */
    ERROR_CHECKS = 10,  /* between two announcements that change only the error */
};

static bool is_definite(uint16_t result)
{
    return result == HS_CHECK_REFUSED || result >= HS_CHECK_STATUS_MIN;
}

static bool changes_from_passing(struct damping *d, uint16_t result)
{
    if (result == HS_CHECK_NO_RESOURCES)
        return false; /* this says nothing about the service */
    d->streak = result == HS_CHECK_PASSED ? 0 : d->streak + 1;
    if (!is_definite(result) && d->streak < DOUBTS_MAX)
        return false;
    if (d->age == STABLE_CHECKS)
        d->flaps = 0;
    d->flaps += d->flaps < FLAPS_FREE + DOUBLINGS_MAX;
    return true;
}

static bool changes_from_failing(struct damping *d, uint16_t result)
{
    d->streak = result == HS_CHECK_PASSED ? d->streak + 1 : 0;
    if (result == HS_CHECK_PASSED)
        return d->flaps <= FLAPS_FREE || d->streak >= 1U << (d->flaps - FLAPS_FREE);
    return result != d->announced && (d->announced == HS_CHECK_PENDING || d->age >= ERROR_CHECKS);
}

bool damping_step(struct damping *d, uint16_t result)
{
    HS_ASSERT(result <= HS_CHECK_STATUS_MAX);
    uint16_t before = d->announced;
    d->age += d->age < STABLE_CHECKS;
    bool changes = d->announced == HS_CHECK_PASSED ? changes_from_passing(d, result)
                                                   : changes_from_failing(d, result);
    if (changes)
        *d = (struct damping){.announced = result, .flaps = d->flaps};
    else if (result == HS_CHECK_PASSED && d->streak == ERROR_CHECKS)
        d->announced = HS_CHECK_FLAPS; /* the old error no longer explains the state */
    return d->announced != before;
}
