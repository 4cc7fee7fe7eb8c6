/* damping.c - turns the results of single probes into the state that is announced.
 *
 *     passing -> failing   after a definite failure, after two other failures, or after `fall`
 *     failing -> passing   after one success, or after `rise`
 *     failing -> damped    after one success, if the service flaps and has no thresholds
 *     damped  -> passing   after up to 32 successes
 *     damped  -> failing   after one failure
 *
 * As in Consul, HTTP status 429 is a success. The check then announces a warning in place of
 * passing, and moves between those two at once.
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

static bool is_success(uint16_t result)
{
    return result == HS_CHECK_PASSED ||
           (hs_services_is_warning(result) && result != HS_CHECK_WORSENS);
}

/* As in Consul, the first probe of a check decides alone. */
static uint16_t after_success(const struct damping *d, struct thresholds t, uint16_t result)
{
    if (is_success(d->announced) || d->announced == HS_CHECK_PENDING)
        return result;
    if (t.fall != 0 || t.rise != 0)
        return d->successes >= t.rise ? result : d->announced;
    bool is_withheld = d->flaps > FLAPS_FREE && d->successes < 1U << (d->flaps - FLAPS_FREE);
    return is_withheld ? HS_CHECK_FLAPS : result;
}

static uint16_t after_failure(const struct damping *d, struct thresholds t, uint16_t result)
{
    if (is_success(d->announced) || d->announced == HS_CHECK_WORSENS) {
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
        is_success(before) || before == HS_CHECK_WORSENS || hs_services_is_damped(before);
    if (result == HS_CHECK_NO_RESOURCES && is_in_use)
        return false; /* this says nothing about the service */
    d->age += d->age < STABLE_CHECKS;
    d->successes = is_success(result) ? d->successes + (d->successes < UINT32_MAX) : 0;
    d->failures = !is_success(result) ? d->failures + (d->failures < UINT32_MAX) : 0;
    d->announced = is_success(result) ? after_success(d, t, result) : after_failure(d, t, result);
    if (d->announced == before || (is_success(before) && is_success(d->announced)))
        return d->announced != before;
    if (is_success(before)) {
        d->flaps = d->age == STABLE_CHECKS ? 0 : d->flaps;
        d->flaps += d->flaps < FLAPS_FREE + DOUBLINGS_MAX;
    }
    d->age = 0;
    return true;
}
