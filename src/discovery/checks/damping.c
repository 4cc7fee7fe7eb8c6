/* damping.c - turns the results of single probes into the state that is announced.
 *
 *     passing -> failing   after a definite failure, after two other failures, or after `fall`
 *     failing -> passing   after one success, or after `rise`
 *     failing -> damped    after one success, if the service flaps and has no thresholds
 *     damped  -> passing   after up to 32 successes
 *     damped  -> failing   after one failure
 *
 * Consumers get a damped instance only as a reserve, so a flapping service rarely changes answers.
 */
#include "checks_int.h"

enum {
    DOUBTS_MAX = 2, /* one timeout or reset can be a stall of this host */
    FLAPS_FREE = 2, /* ordinary restarts; each further flap doubles the successes needed */
    DOUBLINGS_MAX = 5,
    STABLE_CHECKS = 60, /* a service that has passed for this long no longer counts as flapping */
    ERROR_CHECKS = 10,  /* between two announcements that change only the error */
};

bool damping_is_critical(uint16_t result)
{
    return result != HS_CHECK_PASSED && result != HS_CHECK_PENDING &&
           result != HS_CHECK_NO_RESOURCES && !hs_services_is_damped(result) &&
           !hs_services_is_warning(result);
}

static bool is_definite(uint16_t result)
{
    return result == HS_CHECK_REFUSED || result == HS_CHECK_NOT_SERVING ||
           result >= HS_CHECK_STATUS_MIN;
}

/* As in Consul, the first probe of a check decides alone. */
static uint16_t after_success(const struct damping *d, struct thresholds t)
{
    if (d->announced == HS_CHECK_PASSED || d->announced == HS_CHECK_PENDING)
        return HS_CHECK_PASSED;
    if (t.fall != 0 || t.rise != 0)
        return d->successes >= t.rise ? HS_CHECK_PASSED : d->announced;
    bool is_withheld = d->flaps > FLAPS_FREE && d->successes < 1U << (d->flaps - FLAPS_FREE);
    return is_withheld ? HS_CHECK_FLAPS : HS_CHECK_PASSED;
}

static uint16_t after_failure(const struct damping *d, struct thresholds t, uint16_t result)
{
    if (d->announced == HS_CHECK_PASSED || d->announced == HS_CHECK_WORSENS) {
        uint32_t fall = t.fall != 0 ? t.fall : is_definite(result) ? 1 : DOUBTS_MAX;
        if (d->failures >= fall)
            return result;
        return t.warn != 0 && d->failures >= t.warn ? HS_CHECK_WORSENS : d->announced;
    }
    bool is_news = d->announced == HS_CHECK_PENDING || hs_services_is_damped(d->announced);
    return is_news || d->age >= ERROR_CHECKS ? result : d->announced;
}

bool damping_step(struct damping *d, struct thresholds t, uint16_t result)
{
    HS_ASSERT(result <= HS_CHECK_STATUS_MAX);
    uint16_t before = d->announced;
    bool is_in_use =
        before == HS_CHECK_PASSED || before == HS_CHECK_WORSENS || hs_services_is_damped(before);
    if (result == HS_CHECK_NO_RESOURCES && is_in_use)
        return false; /* this says nothing about the service */
    d->age += d->age < STABLE_CHECKS;
    d->successes = result == HS_CHECK_PASSED ? d->successes + (d->successes < UINT32_MAX) : 0;
    d->failures = result != HS_CHECK_PASSED ? d->failures + (d->failures < UINT32_MAX) : 0;
    d->announced = result == HS_CHECK_PASSED ? after_success(d, t) : after_failure(d, t, result);
    if (d->announced == before)
        return false;
    if (before == HS_CHECK_PASSED) {
        d->flaps = d->age == STABLE_CHECKS ? 0 : d->flaps;
        d->flaps += d->flaps < FLAPS_FREE + DOUBLINGS_MAX;
    }
    d->age = 0;
    return true;
}
