/* Slots that headers claim, compared with our view; and who is told of a newer owner. */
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

/* Node 2 owns one slot, and its replica tells of one: node 1's. */
TEST(a_claim_of_as_many_slots_as_we_know_may_be_of_others)
{
    struct hs_link l = solo_members(&s);
    struct hs_link replicas = solo_accept(&s);
    uint8_t slots[HS_SLOTS_BYTES] = {1U << 1};
    struct hs_node_id master = solo_id(2);
    struct hs_hdr h = solo_hdr(3), owners = solo_hdr(1);

    owners.slots = h.slots = slots;
    owners.config_epoch = owners.current_epoch = 1;
    solo_ping(&s, l, HS_MSG_PING, &owners, NULL);
    h.flags = HS_NODE_SLAVE;
    h.slaveof = &master;
    solo_ping(&s, solo_connect(&s, 3), HS_MSG_PONG, &h, NULL);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_UPDATE), 1);
    slots[0] = 1U << 2;
    solo_ping(&s, replicas, HS_MSG_PING, &h, NULL);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_UPDATE), 0);
}

TEST(an_update_names_the_slots_their_owner_still_claims)
{
    struct hs_topo *boot = solo_topo(3);
    struct hs_hdr h = solo_hdr(2);
    uint8_t slots[HS_SLOTS_BYTES] = {2};

    boot->owner[1] = boot->owner[5] = 1;
    boot->nodes[1].config_epoch = 9;
    solo_start(&s, boot);
    solo_connect(&s, 2);
    h.myip = "127.0.0.1";
    h.slots = slots;
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL);
    struct hs_view v = solo_msg(&s, HS_MSG_UPDATE, 0);
    ck_assert_uint_eq(v.frame[HS_OFF_UPDATE_SLOTS], 0x22);
    ck_assert_uint_eq(hs_get64(v.frame + HS_OFF_UPDATE_EPOCH), 9);
}

/* Slots are looked at 64 at a time. */
TEST(who_claims_the_first_slot_of_a_word_only_is_told_of_its_owner)
{
    struct hs_topo *boot = solo_topo(3);
    struct hs_hdr h = solo_hdr(2);
    uint8_t slots[HS_SLOTS_BYTES] = {0};

    boot->owner[64] = 1;
    boot->nodes[1].config_epoch = 9;
    solo_start(&s, boot);
    solo_connect(&s, 2);
    hs_slot_set(slots, 64);
    h.myip = "127.0.0.1";
    h.slots = slots;
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_UPDATE), 1);
}

static void claim(uint32_t i, uint64_t epoch, const uint8_t slots[HS_SLOTS_BYTES])
{
    struct hs_hdr h = solo_hdr(i);

    h.slots = slots;
    h.current_epoch = h.config_epoch = epoch;
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL);
}

TEST(open_slots_come_back_from_the_file_and_a_newer_owner_ends_ours)
{
    struct hs_topo *boot = hs_topo_create(3, 4, 0);
    struct hs_topo *plain = solo_topo(3);
    uint8_t slots[HS_SLOTS_BYTES] = {0x02};

    memcpy(boot->nodes, plain->nodes, 3 * sizeof(plain->nodes[0]));
    memcpy(boot->owner, plain->owner, sizeof(plain->owner));
    hs_topo_destroy(plain);
    boot->nodes_n = 3;
    boot->owner[1] = 0;
    boot->owner[9] = 2;
    boot->migrating[boot->migrating_n++] = (struct hs_topo_open){.slot = 1, .node = 1};
    boot->importing[boot->importing_n++] = (struct hs_topo_open){.slot = 9, .node = 2};
    solo_start(&s, boot);
    ck_assert_uint_eq(s.core->slots.migrating[1], 1 + 1);
    ck_assert_uint_eq(s.core->slots.importing[9], 2 + 1);
    claim(1, 5, slots);
    ck_assert_uint_eq(s.core->slots.owner[1], 1);
    ck_assert_uint_eq(s.core->slots.migrating[1], 0);
}

TEST(a_replica_whose_file_has_a_chain_follows_upwards_when_slots_move)
{
    struct hs_topo *boot = solo_topo(4);
    uint8_t slots[HS_SLOTS_BYTES] = {0x04};

    boot->nodes[0].flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    boot->nodes[0].master = 1;
    boot->nodes[1].flags = HS_NODE_SLAVE;
    boot->nodes[1].master = 2;
    solo_start(&s, boot);
    claim(2, 5, slots);
    ck_assert_uint_eq(cold_of(s.core, SELF)->master, 2);
}

TEST(a_claim_of_what_nobody_has_or_its_owner_let_go_needs_no_update)
{
    struct hs_topo *boot = solo_topo(3);
    struct hs_hdr h = solo_hdr(2);
    struct hs_node_id master = solo_id(1);
    uint8_t slots[HS_SLOTS_BYTES] = {0x30}; /* slots 4 and 5 */

    boot->owner[4] = 1;
    boot->nodes[1].config_epoch = boot->current_epoch = 9;
    boot->nodes[2].flags = HS_NODE_SLAVE;
    boot->nodes[2].master = 1;
    solo_start(&s, boot);
    hs_slot_set(s.core->slots.abandoned, 4);
    solo_connect(&s, 2);
    h.flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    h.slaveof = &master;
    h.slots = slots;
    h.myip = "127.0.0.1";
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_UPDATE), 0);
}

FIXTURE(.setup = setup, .teardown = teardown);
