/* A node that only watches: no way leads to slots or to a master. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

enum { OWNER = 1, HEIR = 2, SLOT = 7 };

static struct solo s;

/* Node 1 owns SLOT; node 2 is its replica, and so were we. */
static struct hs_topo *as_replica(void)
{
    struct hs_topo *boot = solo_topo(3);

    boot->owner[SLOT] = OWNER;
    for (uint32_t i = 0; i < 3; i += 2) {
        boot->nodes[i].flags = (uint16_t)((boot->nodes[i].flags & ~HS_NODE_MASTER) | HS_NODE_SLAVE);
        boot->nodes[i].master = OWNER;
        memcpy(boot->nodes[i].shard_id, boot->nodes[OWNER].shard_id, HS_ID_LEN);
    }
    return boot;
}

static void setup(void)
{
    struct hs_topo *boot = solo_topo(3);

    boot->owner[SLOT] = OWNER;
    solo_init(&s);
    s.conf.watch_only = true;
    solo_start(&s, boot);
}

static void teardown(void)
{
    solo_fini(&s);
}

TEST(no_command_gives_it_slots_or_a_master)
{
    static const struct hs_slot_range range = {1, 1};
    const struct hs_cmd refused[] = {
        {.type = HS_CMD_ADDSLOTS, .slots.ranges = &range, .slots.ranges_n = 1},
        {.type = HS_CMD_SETSLOT_IMPORTING, .setslot.slot = SLOT, .setslot.id = solo_id(OWNER)},
        {.type = HS_CMD_SETSLOT_NODE, .setslot.slot = SLOT, .setslot.id = solo_id(0)},
        {.type = HS_CMD_REPLICATE, .id = solo_id(OWNER)},
    };

    for (uint32_t i = 0; i < sizeof(refused) / sizeof(refused[0]); i++) {
        ck_assert_int_eq(solo_command(&s, refused[i]), HS_CMD_ERR_WATCH_ONLY);
        ck_assert_uint_eq(cold_of(s.core, SELF)->slots_n + s.core->slots.importing_n, 0);
        ck_assert(i_am_master(s.core));
    }
    /* It may still settle what others own. */
    struct hs_cmd of_others = {
        .type = HS_CMD_SETSLOT_NODE, .setslot.slot = SLOT, .setslot.id = solo_id(HEIR)};
    ck_assert_int_eq(solo_command(&s, of_others), HS_CMD_OK);
}

TEST(who_was_a_replica_starts_as_a_master_in_a_shard_of_its_own)
{
    teardown();
    solo_start(&s, as_replica());
    ck_assert(i_am_master(s.core));
    ck_assert_uint_eq(cold_of(s.core, SELF)->slots_n, 0);
    ck_assert(!core_same_shard(s.core, SELF, OWNER));
}

/* As a Valkey does that fails over in a shard without slots. */
TEST(it_follows_nobody_who_takes_its_place)
{
    struct hs_hdr h = solo_hdr(HEIR);

    core_set_shard(s.core, SELF, s.core->shards[HEIR].hex);
    h.flags |= HS_NODE_LIGHT;
    h.config_epoch = h.current_epoch = 9;
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL);
    ck_assert(i_am_master(s.core));
}

/* A replica that asks for votes with an epoch that a guard has just outdated gets none. */
TEST(it_takes_no_new_epoch_unless_it_has_slots)
{
    struct hs_link l = solo_connect(&s, HEIR);
    struct hs_hdr h = solo_hdr(HEIR);
    uint64_t before = s.core->current_epoch;

    h.config_epoch = cold_of(s.core, SELF)->config_epoch;
    solo_ping(&s, l, HS_MSG_PING, &h, NULL);
    ck_assert_uint_eq(s.core->current_epoch, before);
    core_slot_set(s.core, 1, SELF);
    solo_ping(&s, l, HS_MSG_PING, &h, NULL);
    ck_assert_uint_eq(s.core->current_epoch, before + 1);
}

TEST(it_keeps_its_suspicions_from_peers_that_might_count_them)
{
    struct hs_link l = solo_connect(&s, HEIR);
    struct hs_hdr h = solo_hdr(HEIR);

    core_node_flags(s.core, OWNER, HS_NODE_PFAIL, 0);
    solo_ping(&s, l, HS_MSG_PING, &h, NULL);
    ck_assert_uint_eq(solo_msg(&s, HS_MSG_PONG, 0).gossip_n, 0);
    core_slot_set(s.core, 1, SELF); /* as a voter it is to be heard */
    solo_plain(&s, l, HS_MSG_PING, &h);
    ck_assert_uint_eq(solo_msg(&s, HS_MSG_PONG, 0).gossip_n, 1);
}

/* Cut off from OWNER alone, it heard the verdict and cannot see that it is over. */
TEST(a_verdict_that_the_voters_took_back_is_a_suspicion_of_its_own)
{
    struct hs_hdr h = solo_hdr(HEIR);
    struct hs_gossip well = {.id = solo_id(OWNER),
                             .ip = "127.0.0.1",
                             .port = 7000,
                             .cport = 17001,
                             .flags = HS_NODE_MASTER};
    struct hs_gossip failed = well;
    int64_t undo_ms = 2 * (int64_t)s.conf.node_timeout_ms;

    failed.flags |= HS_NODE_FAIL;
    core_slot_set(s.core, SLOT + 1, HEIR);
    struct hs_link l = solo_connect(&s, HEIR);
    s.core->out = &s.acts;
    core_mark_fail(s.core, OWNER, HEIR, 0);
    solo_ping(&s, l, HS_MSG_PING, &h, &well); /* it may not have heard yet */
    ck_assert(has_flag(s.core, OWNER, HS_NODE_FAIL));
    ck_assert_uint_eq(solo_msg(&s, HS_MSG_PONG, 0).gossip_n, 1);

    s.now.mono.ms += undo_ms + 1;
    s.now.wall.ms += undo_ms + 1;
    solo_ping(&s, l, HS_MSG_PING, &h, &failed);
    ck_assert(has_flag(s.core, OWNER, HS_NODE_FAIL));
    solo_ping(&s, l, HS_MSG_PING, &h, &well);
    ck_assert(!has_flag(s.core, OWNER, HS_NODE_FAIL));
    ck_assert(has_flag(s.core, OWNER, HS_NODE_PFAIL));
    solo_ping(&s, l, HS_MSG_PING, &h, &well);
    ck_assert_uint_eq(solo_msg(&s, HS_MSG_PONG, 0).gossip_n, 0);
}

FIXTURE(.setup = setup, .teardown = teardown);
