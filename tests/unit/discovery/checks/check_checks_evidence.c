/* What stands in for a probe, for how long, and when a check is probed early. */
/* test: group=compute jobs=quick,asan */
#include "checks_int.h"
#include "hs_test.h"

static const struct damping states[] = {
    {.announced = HS_CHECK_PASSED}, /* the Status of a registration */
    {.announced = HS_CHECK_PASSED, .successes = 9},
    {.announced = HS_CHECK_TOO_MANY_REQUESTS, .successes = 1},
    {.announced = HS_CHECK_WORSENS, .failures = 1},
    {.announced = HS_CHECK_FLAPS, .successes = 1, .flaps = 7, .is_damped = true},
    {.announced = HS_CHECK_PENDING},
    {.announced = HS_CHECK_REFUSED, .failures = 1},
};
static const uint16_t results[] = {HS_CHECK_PASSED, HS_CHECK_TOO_MANY_REQUESTS, HS_CHECK_REFUSED,
                                   HS_CHECK_NO_RESOURCES, CHECK_UNSENT};
enum {
    STATES = sizeof(states) / sizeof(states[0]),
    RESULTS = sizeof(results) / sizeof(results[0])
};

TEST(only_a_proof_keeps_a_check_up_after_the_limit_whatever_its_threshold,
     .loops = STATES * RESULTS)
{
    uint16_t result = results[_i % RESULTS];
    for (enum addresses a = ADDRESSES_CURRENT; a <= ADDRESSES_DOUBTED; a++) {
        struct damping d = states[_i / RESULTS];
        uint16_t weighed = evidence_weigh(&d, result, a, STAND_IN_MS);
        damping_step(&d, (struct thresholds){.fall = 1000}, weighed);
        if (a == ADDRESSES_CURRENT && result != CHECK_UNSENT && result != HS_CHECK_NO_RESOURCES) {
            ck_assert_uint_eq(weighed, result);
            continue;
        }
        ck_assert(!damping_keeps(&d));
        /* Only a critical result counts towards a deregistration. */
        ck_assert_int_eq(hs_services_is_critical(weighed), result != HS_CHECK_NO_RESOURCES);
    }
}

TEST(a_short_fault_withdraws_no_instance_and_revives_none, .loops = STATES)
{
    const uint16_t faults[] = {HS_CHECK_PASSED, HS_CHECK_NO_RESOURCES, CHECK_UNSENT};
    for (size_t i = 0; i < sizeof(faults) / sizeof(faults[0]); i++) {
        struct damping d = states[_i];
        damping_step(&d, (struct thresholds){0},
                     evidence_weigh(&d, faults[i], ADDRESSES_DOUBTED, STAND_IN_MS - 1));
        ck_assert_int_eq(damping_keeps(&d), damping_keeps(&states[_i]));
    }
}

TEST(early_probes_are_few_and_find_a_late_service_soon)
{
    int probes_n = 0;
    for (int64_t at = 0; at < 60000; at += evidence_retry_ms(at), probes_n++)
        ck_assert_int_le(evidence_retry_ms(at), hs_max(at / 2, 250));
    ck_assert_int_le(probes_n, 15);
}
