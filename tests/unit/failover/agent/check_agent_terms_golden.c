/* The lease file that release 1.2.1 wrote opens whole. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "hs_test.h"

#include "terms_file.h"

START_TEST(a_file_of_format_1_keeps_its_server_term_and_grantors)
{
    struct hs_lease_saved saved;
    ck_assert(
        terms_file_read(HS_SOURCE_DIR "/tests/golden/state-1.2.1/nodes.conf.lease-19000", &saved));
    ck_assert_mem_eq(saved.server.hex, "421e3356a33d1e398e61e3d2911dedfe74d985cc", HS_ID_LEN);
    ck_assert_uint_eq(saved.term, 1798316511207);
    ck_assert_uint_eq(saved.terms.lease_ms, 500);
    ck_assert_uint_eq(saved.terms.reopen_ms, 34000);
    ck_assert_uint_eq(saved.terms.guards_n, 3);
    ck_assert_uint_eq(saved.terms.witnesses_n, 1);
    ck_assert_mem_eq(saved.terms.grantors[0].hex, "07b6cc04707aa5629d6612c5ea17a724a7770294",
                     HS_ID_LEN);
    ck_assert_mem_eq(saved.terms.grantors[3].hex, "367c563ad3993c927754227f3a98f75842291099",
                     HS_ID_LEN);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("agent_terms_golden");
    TCase *t = tcase_create("terms");
    tcase_add_test(t, a_file_of_format_1_keeps_its_server_term_and_grantors);
    suite_add_tcase(s, t);
    return hs_test_main(s);
}
