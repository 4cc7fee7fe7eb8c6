/* Who becomes a replica or a master by what a header says, and what goes along: slots, epoch,
 * shard. */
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

TEST(a_master_that_follows_another_shard_leaves_its_slots_to_nobody)
{
    struct hs_link l = solo_members(&s);
    struct hs_hdr h = solo_hdr(1);
    struct hs_node_id master = solo_id(2);

    h.slaveof = &master;
    solo_ping(&s, l, HS_MSG_PING, &h, NULL);
    ck_assert_uint_eq(s.core->slots.owner[1], NIL16);
    ck_assert_uint_eq(cold_of(s.core, 1)->master, 2);
    ck_assert_mem_eq(s.core->shards[1].hex, s.core->shards[2].hex, HS_ID_LEN);
}

TEST(a_master_that_follows_its_successor_hands_it_the_slots)
{
    struct hs_hdr h = solo_hdr(2);
    struct hs_node_id master = solo_id(3);

    solo_members(&s);
    h.slaveof = &master;
    h.config_epoch = h.current_epoch = 8;
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL);
    ck_assert_uint_eq(s.core->slots.owner[2], 3);
    ck_assert(has_flag(s.core, 3, HS_NODE_MASTER));
    ck_assert_uint_eq(cold_of(s.core, 3)->config_epoch, 8);
    ck_assert_uint_eq(cold_of(s.core, 2)->master, 3);
}

/* 0: the header confirms the slot. 1: it does not. 2: the successor has claimed other slots. */
TEST(an_update_names_no_slot_that_the_successor_may_never_have_had, .loops = 3)
{
    uint8_t slots[HS_SLOTS_BYTES] = {0};
    struct hs_hdr h = solo_hdr(2);
    struct hs_node_id master = solo_id(3);

    solo_members(&s);
    if (_i == 2) {
        core_node_become_master(s.core, 3);
        core_slot_set(s.core, 9, 3);
    }
    hs_slot_set(slots, _i == 1 ? 9 : 2);
    h.slots = slots;
    h.slaveof = &master;
    h.config_epoch = h.current_epoch = 8;
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL);
    ck_assert_uint_eq(s.core->slots.owner[2], 3);
    core_slots_bitmap(s.core, 3, true, slots);
    ck_assert_int_eq(hs_slot_test(slots, 2), _i == 0);
}

TEST(an_old_story_of_who_follows_whom_moves_no_slots)
{
    struct hs_hdr h = solo_hdr(2);
    struct hs_node_id master = solo_id(3);

    solo_members(&s);
    h.slaveof = &master;
    h.config_epoch = 1; /* node 2's own is 2 */
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL);
    ck_assert_uint_eq(s.core->slots.owner[2], 2);
    ck_assert(has_flag(s.core, 2, HS_NODE_SLAVE));
}

TEST(nobody_replicates_itself_and_an_unknown_master_is_none)
{
    struct hs_link l = solo_members(&s);
    struct hs_hdr h = solo_hdr(1);
    struct hs_node_id master = solo_id(1);

    h.slaveof = &master;
    solo_ping(&s, l, HS_MSG_PING, &h, NULL);
    ck_assert(has_flag(s.core, 1, HS_NODE_MASTER));
    master = solo_id(9);
    solo_ping(&s, l, HS_MSG_PING, &h, NULL);
    ck_assert(has_flag(s.core, 1, HS_NODE_SLAVE));
    ck_assert_uint_eq(cold_of(s.core, 1)->master, NIL16);
    h.slaveof = NULL;
    solo_ping(&s, l, HS_MSG_PING, &h, NULL);
    ck_assert(has_flag(s.core, 1, HS_NODE_MASTER));
}

/* Our master becomes a replica: of node 2, or of us, which is no chain. */
TEST(a_replica_of_one_who_became_a_replica_follows_upwards, .loops = 2)
{
    struct hs_topo *boot = solo_topo(4);
    struct hs_hdr h = solo_hdr(1);
    struct hs_node_id above = solo_id(_i == 0 ? 2 : 0);

    boot->nodes[0].flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    boot->nodes[0].master = 1;
    solo_start(&s, boot);
    h.flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    h.slaveof = &above;
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL);
    ck_assert_uint_eq(cold_of(s.core, SELF)->master, _i == 0 ? 2 : 1);
}

/* Node 2 owned slot 2 with epoch 5 and now says that it follows 1, both of one shard. */
static void demote(struct hs_topo *boot, const struct hs_node_id *master, uint64_t epoch)
{
    struct hs_hdr h = solo_hdr(2);

    boot->owner[2] = 2;
    boot->nodes[2].config_epoch = boot->current_epoch = 5;
    solo_start(&s, boot);
    h.flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    h.slaveof = master;
    h.current_epoch = h.config_epoch = epoch;
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL);
}

TEST(an_epoch_that_would_wrap_is_given_to_no_master_either)
{
    struct hs_topo *boot = solo_topo(3);
    struct hs_node_id master = solo_id(1);

    memcpy(boot->nodes[1].shard_id, boot->nodes[2].shard_id, HS_ID_LEN);
    demote(boot, &master, UINT64_MAX);
    ck_assert_uint_eq(cold_of(s.core, 1)->config_epoch, 0);
    ck_assert_uint_eq(s.core->current_epoch, 5);
    ck_assert_uint_eq(s.core->slots.owner[2], 2);
}

TEST(we_do_not_become_a_master_because_another_says_it_follows_us)
{
    struct hs_topo *boot = solo_topo(3);
    struct hs_node_id us = solo_id(0);

    boot->nodes[0].flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    boot->nodes[0].master = 2;
    memcpy(boot->nodes[0].shard_id, boot->nodes[2].shard_id, HS_ID_LEN);
    demote(boot, &us, 6);
    ck_assert(has_flag(s.core, SELF, HS_NODE_SLAVE));
}

TEST(a_replica_that_its_old_master_follows_is_a_master_with_its_slots)
{
    struct hs_topo *boot = solo_topo(3);
    struct hs_node_id master = solo_id(1);

    boot->nodes[1].flags = HS_NODE_SLAVE;
    boot->nodes[1].master = 2;
    memcpy(boot->nodes[1].shard_id, boot->nodes[2].shard_id, HS_ID_LEN);
    demote(boot, &master, 6);
    ck_assert(has_flag(s.core, 1, HS_NODE_MASTER));
    ck_assert_uint_eq(s.core->slots.owner[2], 1);
    ck_assert_uint_eq(cold_of(s.core, 1)->config_epoch, 6);
}

TEST(a_replica_that_owns_slots_gives_them_up_when_it_follows_another)
{
    struct hs_topo *boot = solo_topo(3);
    struct hs_slot_range r = {0, 10};

    boot->nodes[0].flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    boot->nodes[0].master = 1;
    solo_start(&s, boot);
    ck_assert_int_eq(
        solo_command(
            &s, (struct hs_cmd){.type = HS_CMD_ADDSLOTS, .slots.ranges = &r, .slots.ranges_n = 1}),
        HS_CMD_OK); /* as stock servers let it */
    ck_assert_int_eq(solo_command(&s, (struct hs_cmd){.type = HS_CMD_REPLICATE, .id = solo_id(2)}),
                     HS_CMD_OK);
    ck_assert_uint_eq(cold_of(s.core, SELF)->slots_n, 0);
    ck_assert_uint_eq(cold_of(s.core, SELF)->master, 2);
}

TEST(a_shard_is_not_derived_from_a_master_that_has_none)
{
    struct hs_topo *boot = solo_topo(3);
    struct hs_hdr h = solo_hdr(1);
    struct hs_node_id master = solo_id(2);

    memset(boot->nodes[2].shard_id, 0, HS_ID_LEN);
    boot->nodes[1].flags = HS_NODE_SLAVE;
    boot->nodes[1].master = 2;
    solo_start(&s, boot);
    h.slaveof = &master;
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL);
    ck_assert_int_eq(s.core->shards[1].hex[0], 'b');
}

FIXTURE(.setup = setup, .teardown = teardown);
