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

TEST(each_meet_has_its_own_connection)
{
    meet_partner_that_never_dials();
    for (uint32_t n = 2; n <= 4; n++) {
        RUN_UNTIL(peers[PEER].got[HS_MSG_MEET] == n);
        ck_assert_uint_eq(peers[PEER].dials_n, n);
    }
}

TEST(another_node_at_the_address_gets_no_meet)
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

FIXTURE(.setup = prepare_masters, .teardown = stop);
