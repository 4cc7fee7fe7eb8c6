/* Which requests and positions count in manual failovers. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

static struct solo s;

static void setup(void)
{
    solo_init(&s);
}

static void teardown(void)
{
    solo_fini(&s);
}

/* Us a replica of master 1, as is 5. */
static struct hs_topo *replica(void)
{
    struct hs_topo *boot = solo_topo(6);

    boot->nodes[0].flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    boot->nodes[5].flags = HS_NODE_SLAVE;
    boot->nodes[0].master = boot->nodes[5].master = 1;
    boot->owner[1] = 1;
    boot->owner[2] = 2;
    return boot;
}

/* Us a master beside 1. */
static struct hs_topo *master(void)
{
    struct hs_topo *boot = replica();

    boot->nodes[0].flags = HS_NODE_MYSELF | HS_NODE_MASTER;
    boot->nodes[0].master = HS_TOPO_NONE;
    boot->owner[0] = 0;
    return boot;
}

TEST(only_a_replica_of_ours_may_ask_us_to_pause)
{
    struct hs_hdr h = solo_hdr(5);

    solo_start(&s, master());
    solo_plain(&s, solo_accept(&s), HS_MSG_MFSTART, &h); /* it follows 1 */
    ck_assert_int_eq(s.core->manual.end_at, 0);
}

TEST(a_replica_pauses_for_nobody)
{
    struct hs_hdr h = solo_hdr(5);

    solo_start(&s, replica());
    solo_plain(&s, solo_accept(&s), HS_MSG_MFSTART, &h);
    ck_assert_int_eq(s.core->manual.end_at, 0);
}

static void start_manual(void)
{
    solo_start(&s, replica());
    solo_connect(&s, 1);
    ck_assert_int_eq(solo_command(&s, (struct hs_cmd){.type = HS_CMD_OFFSET, .offset = 50}),
                     HS_CMD_OK);
    ck_assert_int_eq(solo_command(&s, (struct hs_cmd){.type = HS_CMD_FAILOVER}), HS_CMD_OK);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_MFSTART), 1);
}

TEST(only_the_position_of_a_paused_master_counts_and_the_highest_one)
{
    struct hs_hdr h = solo_hdr(1);
    uint8_t slots[HS_SLOTS_BYTES] = {2};

    start_manual();
    struct hs_link l = solo_accept(&s);
    h.slots = slots;
    h.offset = 60;
    solo_ping(&s, l, HS_MSG_PING, &h, NULL);
    ck_assert_int_eq(s.core->manual.offset, -1);
    h.mflags = HS_MFLAG_PAUSED;
    solo_ping(&s, l, HS_MSG_PING, &h, NULL);
    ck_assert_int_eq(s.core->manual.offset, 60);
    h.offset = 61;
    solo_ping(&s, l, HS_MSG_PING, &h, NULL);
    h.offset = 60;
    solo_ping(&s, l, HS_MSG_PING, &h, NULL);
    ck_assert_int_eq(s.core->manual.offset, 61);
    solo_command(&s, (struct hs_cmd){.type = HS_CMD_OFFSET, .offset = 60});
    ck_assert(!s.core->manual.can_start);
    solo_command(&s, (struct hs_cmd){.type = HS_CMD_OFFSET, .offset = 61});
    ck_assert(s.core->manual.can_start);
    solo_tick(&s, TICK_MS); /* and stays so, whatever comes */
    ck_assert(s.core->manual.can_start);
}

/* Without a store there is nothing to reach, and masters say so: their position is 0. */
TEST(a_store_that_reported_nothing_takes_no_place_of_one_with_data, .loops = 2)
{
    struct hs_hdr h = solo_hdr(1);
    uint8_t slots[HS_SLOTS_BYTES] = {2};

    solo_start(&s, replica());
    solo_connect(&s, 1);
    solo_command(&s, (struct hs_cmd){.type = HS_CMD_FAILOVER});
    h.slots = slots;
    h.offset = (uint64_t)_i;
    h.mflags = HS_MFLAG_PAUSED;
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL);
    ck_assert_int_eq(s.core->manual.offset, _i);
    ck_assert(s.core->manual.can_start == (_i == 0));
}

TEST(the_position_of_another_paused_master_is_none_of_ours)
{
    struct hs_hdr h = solo_hdr(2);
    uint8_t slots[HS_SLOTS_BYTES] = {4};

    start_manual();
    h.slots = slots;
    h.offset = 50;
    h.mflags = HS_MFLAG_PAUSED;
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL);
    ck_assert_int_eq(s.core->manual.offset, -1);
    ck_assert(!s.core->manual.can_start);
}

TEST(a_master_without_a_way_to_its_replica_waits_for_one)
{
    struct hs_topo *boot = master();
    struct hs_hdr h = solo_hdr(5);
    struct hs_node_id us = solo_id(0);

    boot->nodes[5].master = 0;
    solo_start(&s, boot);
    h.flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    h.slaveof = &us;
    solo_plain(&s, solo_accept(&s), HS_MSG_MFSTART, &h);
    ck_assert_int_ne(s.core->manual.end_at, 0);
    solo_tick(&s, 1);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_PING), 0);
    solo_connect(&s, 5);
    solo_tick(&s, TICK_MS);
    ck_assert_uint_ge(solo_sent(&s, HS_MSG_PING), 1);
    solo_command(&s, (struct hs_cmd){.type = HS_CMD_FORGET, .id = solo_id(5)});
    solo_tick(&s, TICK_MS);
    ck_assert_int_eq(s.core->manual.replica, NIL16);
}

/* ---- elections before and after one that was ordered ---- */

static int64_t until_epoch_taken(void)
{
    int64_t from = s.now.mono.ms;

    while (s.core->election.phase != ELECTION_SAVING && s.now.mono.ms - from < 100000)
        solo_tick(&s, TICK_MS);
    return s.now.mono.ms - from;
}

static void force(void)
{
    ck_assert_int_eq(
        solo_command(&s, (struct hs_cmd){.type = HS_CMD_FAILOVER, .failover = HS_FAILOVER_FORCE}),
        HS_CMD_OK);
}

/* Nobody votes, for longer than an order lasts. */
static void no_votes_come(void)
{
    solo_saved(&s);
    for (int k = 0; k < 60; k++)
        solo_tick(&s, TICK_MS);
    ck_assert_int_eq(s.core->manual.end_at, 0);
}

/* With the usual node timeout, which a lost election binds for a minute. */
static void start_slow(void)
{
    s.conf.node_timeout_ms = 15000;
    solo_start(&s, replica());
}

/* Another master says so. */
static void master_fails(void)
{
    struct hs_hdr h = solo_hdr(2);
    uint8_t slots[HS_SLOTS_BYTES] = {4};
    struct hs_node_id about = solo_id(1);
    struct hs_link l = solo_accept(&s);

    h.slots = slots;
    solo_ping(&s, l, HS_MSG_PING, &h, NULL);
    hs_wire_build_hdr(s.frame, &h);
    solo_frame(&s, l, hs_wire_build_fail(s.frame, &about));
    ck_assert(has_flag(s.core, 1, HS_NODE_FAIL));
}

TEST(a_second_order_asks_at_once_after_one_without_votes)
{
    start_slow();
    force();
    ck_assert_int_eq(s.core->election.phase, ELECTION_SAVING);
    no_votes_come();
    force();
    ck_assert_int_eq(s.core->election.phase, ELECTION_SAVING);
}

TEST(an_order_does_not_wait_for_the_end_of_a_lost_election)
{
    start_slow();
    master_fails();
    ck_assert_int_le(until_epoch_taken(), 2000);
    no_votes_come();
    force();
    ck_assert_int_eq(s.core->election.phase, ELECTION_SAVING);
}

TEST(a_master_that_fails_after_an_order_without_votes_is_replaced_as_ever)
{
    start_slow();
    force();
    no_votes_come();
    master_fails();
    ck_assert_int_le(until_epoch_taken(), 2000);
}

static void vote(uint32_t from, uint64_t epoch)
{
    struct hs_hdr h = solo_hdr(from);
    uint8_t slots[HS_SLOTS_BYTES] = {(uint8_t)(1U << from)};

    h.slots = slots;
    h.current_epoch = epoch;
    solo_plain(&s, solo_accept(&s), HS_MSG_AUTH_ACK, &h);
}

/* Who has given one gives no other for two node timeouts. */
TEST(votes_outlive_the_order_they_were_given_for)
{
    struct hs_topo *boot = replica();

    boot->owner[4] = 4;
    s.conf.node_timeout_ms = 15000;
    solo_start(&s, boot);
    force();
    solo_saved(&s);
    uint64_t epoch = s.core->election.epoch;
    vote(2, epoch);
    for (int k = 0; k < 70; k++)
        solo_tick(&s, TICK_MS);
    ck_assert_int_eq(s.core->manual.end_at, 0);
    vote(4, epoch); /* its voter stood still */
    ck_assert_uint_eq(s.core->election.votes_n, 2);
    master_fails();
    for (int k = 0; k < 10; k++)
        solo_tick(&s, TICK_MS);
    ck_assert(i_am_master(s.core));
}

FIXTURE(.setup = setup, .teardown = teardown);
