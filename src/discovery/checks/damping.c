/* damping.c - turns the results of single probes into the state that is announced.
 *
 *     passing -> failing   after a definite failure, after two other failures, or after `fall`
 *     failing -> passing   after one success, or after `rise`
 *     failing -> damped    after one success, if the service flaps and has no thresholds
 *     damped  -> passing   after up to 32 successes
 *     damped  -> failing   after one failure
 *
 * As in Consul, the first probe decides alone, and HTTP status 429 is a success. A passing or
 * damped check then announces a warning, and moves to and from that warning at once.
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

static bool is_definite(uint16_t result)
{
    return result == HS_CHECK_REFUSED || result == HS_CHECK_NOT_SERVING ||
           result == HS_CHECK_GRPC_429 || result >= HS_CHECK_STATUS_MIN;
}

static bool is_success(uint16_t result)
{
    return result == HS_CHECK_PASSED ||
           (hs_services_is_warning(result) && result != HS_CHECK_WORSENS);
}

static uint16_t after_success(const struct damping *d, struct thresholds t, uint16_t result)
{
    if (is_success(d->announced))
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
    return d->is_damped || d->age >= ERROR_CHECKS ? result : d->announced;
}

bool damping_is_valid(const struct damping *d)
{
    return d->announced <= HS_CHECK_STATUS_MAX && d->age <= STABLE_CHECKS &&
           d->flaps <= FLAPS_FREE + DOUBLINGS_MAX && (d->successes == 0 || d->failures == 0);
}

bool damping_is_counting(const struct damping *d)
{
    return d->is_damped || (hs_services_is_critical(d->announced) ? d->successes : d->failures) > 0;
}

bool damping_keeps(const struct damping *d)
{
    return is_success(d->announced) || d->announced == HS_CHECK_WORSENS || d->is_damped;
}

void damping_lapse(struct damping *d)
{
    *d = (struct damping){.announced = HS_CHECK_PENDING, .flaps = d->flaps};
}

bool damping_step(struct damping *d, struct thresholds t, uint16_t result)
{
    HS_ASSERT(result <= HS_CHECK_STATUS_MAX);
    uint16_t shown = d->announced, before = d->is_damped ? HS_CHECK_FLAPS : shown;
    bool is_first = d->successes == 0 && d->failures == 0;
    if (result == HS_CHECK_NO_RESOURCES && damping_keeps(d))
        return false; /* this says nothing about the service */
    d->age += d->age < STABLE_CHECKS;
    d->successes = is_success(result) ? d->successes + (d->successes < UINT32_MAX) : 0;
    d->failures = !is_success(result) ? d->failures + (d->failures < UINT32_MAX) : 0;
    d->announced = before;
    uint16_t after = is_first             ? result
                     : is_success(result) ? after_success(d, t, result)
                                          : after_failure(d, t, result);
    d->is_damped = hs_services_is_damped(after);
    d->announced = d->is_damped && result != HS_CHECK_PASSED ? result : after;
    if (after == before || (is_success(before) && is_success(after)))
        return d->announced != shown;
    if (is_success(before) && !is_first) {
        d->flaps = d->age == STABLE_CHECKS ? 0 : d->flaps;
        d->flaps += d->flaps < FLAPS_FREE + DOUBLINGS_MAX;
    }
    d->age = 0;
    return d->announced != shown;
}
