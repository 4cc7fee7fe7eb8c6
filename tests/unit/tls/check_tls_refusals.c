/* With whom a handshake failed lately. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "tls_ends.h"

TEST(refusals_are_counted_in_a_row_and_the_oldest_gives_way)
{
    static struct hs_tls_refusal got[HS_TLS_REFUSALS_MAX];
    hs_mono at = {100000};
    char ip[32];
    hs_tls_refused(tls, "10.0.0.1", 17000, "one", at);
    at.ms += 10000;
    hs_tls_refused(tls, "10.0.0.1", 17000, "two", at);
    hs_tls_refused(tls, "10.0.0.1", 0, "from there", at);
    ck_assert_uint_eq(hs_tls_refusals(tls, got), 2);
    ck_assert_uint_eq(got[0].times, 2);
    ck_assert_str_eq(got[0].why, "two");
    ck_assert_uint_eq(got[1].times, 1);
    at.ms += 10001;
    hs_tls_refused(tls, "10.0.0.1", 17000, "three", at);
    hs_tls_refusals(tls, got);
    ck_assert_uint_eq(got[0].times, 1); /* a pause ends a row */
    for (int i = 2; i <= HS_TLS_REFUSALS_MAX; i++) {
        snprintf(ip, sizeof(ip), "10.0.1.%d", i);
        hs_tls_refused(tls, ip, 0, "x", at);
    }
    ck_assert_uint_eq(hs_tls_refusals(tls, got), HS_TLS_REFUSALS_MAX);
    ck_assert_str_eq(got[0].ip, "10.0.0.1");
    ck_assert_str_eq(got[1].ip, ip); /* in the place of the one longest ago */
}

FIXTURE(.setup = setup, .teardown = teardown, .timeout_s = 120);
