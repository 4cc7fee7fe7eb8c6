/* An operator's MEET is repeated while the partner does not list this node. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_cluster.h"

/* The partner answers on the core's link, but never connects to the core. */
static void meet_partner_that_never_dials(void)
{
    struct hs_topo *boot = solo_topo(1);

    boot->current_epoch = 1;
    start_cluster(boot);
    peers[PEER].host = HOST_ANSWERS;
    meet(PEER, false);
    RUN_UNTIL(peers[PEER].got[HS_MSG_MEET] == 1);
}

START_TEST(each_meet_has_its_own_connection)
{
    meet_partner_that_never_dials();
    for (uint32_t n = 2; n <= 4; n++) {
        RUN_UNTIL(peers[PEER].got[HS_MSG_MEET] == n);
        ck_assert_uint_eq(peers[PEER].dials_n, n);
    }
}
END_TEST

START_TEST(another_node_at_the_address_gets_no_meet)
{
    meet_partner_that_never_dials();
    peers[PEER].host = HOST_SILENT;
    RUN_UNTIL(peers[PEER].dials_n == 2);
    peers[PEER].id = solo_id(PEER + 1);
    hello(accepts(PEER), HS_MSG_PONG);
    run(3L * T);
    ck_assert_uint_eq(COUNTER(id_mismatch), 1);
    ck_assert_uint_eq(peers[PEER].got[HS_MSG_MEET], 1);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("core_meeting");
    TCase *tc = tcase_create("meeting");

    tcase_add_checked_fixture(tc, prepare_masters, stop);
    tcase_add_test(tc, each_meet_has_its_own_connection);
    tcase_add_test(tc, another_node_at_the_address_gets_no_meet);
    suite_add_tcase(suite, tc);
    return hs_test_main(suite);
}
