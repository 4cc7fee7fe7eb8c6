/* How long a voter says yes to nobody else of a shard, so that not one replica after
 * another wins: as stock servers, or shorter where the candidate is of our own kind. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

static struct solo s;

/* We are a voter. Master 1 failed; 5 and 6 are its replicas. */
static void start(uint32_t digest_nodes)
{
    struct hs_topo *boot = solo_topo(7);

    boot->nodes[1].flags |= HS_NODE_FAIL;
    boot->nodes[5].flags = boot->nodes[6].flags = HS_NODE_SLAVE;
    boot->nodes[5].master = boot->nodes[6].master = 1;
    boot->owner[0] = 0;
    boot->owner[1] = 1;
    solo_init(&s);
    s.conf.digest_nodes = digest_nodes;
    solo_start(&s, boot);
}

static void teardown(void)
{
    solo_fini(&s);
}

/* Replica i asks for our vote, and shows its members if ours would. */
static void asks(uint32_t i, uint64_t epoch)
{
    struct hs_hdr h = solo_hdr(i);
    struct hs_node_id master = solo_id(1);
    struct hs_link l = solo_accept(&s);

    h.flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    h.slaveof = &master;
    h.current_epoch = epoch;
    hs_wire_build_hdr(s.frame, &h);
    hs_put64(s.frame + HS_OFF_MEMBERS, core_members_hash(s.core));
    hs_wire_build_plain(s.frame, HS_MSG_AUTH_REQUEST);
    solo_digest_arrives(&s, l);
}

TEST(a_voter_of_stock_servers_is_bound_to_a_shard_for_two_timeouts)
{
    start(0);
    asks(5, 9);
    solo_saved(&s);
    asks(5, 10);
    asks(6, 11);
    solo_tick(&s, 2 * (int64_t)s.conf.node_timeout_ms - 1);
    asks(6, 12);
    ck_assert_uint_eq(s.core->vote.pending_n, 0);
    solo_tick(&s, 1);
    asks(6, 13);
    ck_assert_uint_eq(s.core->vote.pending_n, 1);
}

TEST(a_voter_of_our_kind_is_bound_to_one_replica_for_a_shorter_time)
{
    start(2);
    asks(5, 9);
    solo_saved(&s);
    asks(6, 10);
    ck_assert_uint_eq(s.core->vote.pending_n, 0);
    asks(5, 11); /* it was in somebody's way, and may try again */
    ck_assert_uint_eq(s.core->vote.pending_n, 1);
    solo_saved(&s);
    solo_tick(&s, core_shard_wait_ms(s.core) - 1);
    asks(6, 12);
    ck_assert_uint_eq(s.core->vote.pending_n, 0);
    solo_tick(&s, 1);
    asks(6, 13);
    ck_assert_uint_eq(s.core->vote.pending_n, 1);
}

TEST(whoever_has_the_place_of_the_one_voted_for_is_another)
{
    start(2);
    asks(5, 9);
    ck_assert_uint_eq(past_of(s.core, 1)->voted_for, 5 + 1);
    solo_command(&s, (struct hs_cmd){.type = HS_CMD_FORGET, .id = solo_id(5)});
    ck_assert_uint_eq(past_of(s.core, 1)->voted_for, 0);
}

FIXTURE(.teardown = teardown);
