/* What an operator's command changes besides what it is for (epochs, saves, marks),
 * and what an election needs. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

enum { MASTER = 1, OTHER = 2, REPLICA = 3, NODES = 4 };

static struct solo s;

static void setup(void)
{
    solo_init(&s);
}

static void teardown(void)
{
    solo_fini(&s);
}

static void order(struct hs_cmd cmd)
{
    ck_assert_int_eq(solo_command(&s, cmd), HS_CMD_OK);
}

TEST(a_takeover_is_under_an_epoch_of_its_own)
{
    struct hs_topo *boot = solo_shards(OTHER);

    boot->nodes[0].flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    boot->nodes[0].master = MASTER;
    boot->nodes[MASTER].config_epoch = boot->current_epoch = 7;
    solo_start(&s, boot);
    order((struct hs_cmd){.type = HS_CMD_FAILOVER, .failover = HS_FAILOVER_TAKEOVER});
    ck_assert_uint_eq(s.core->slots.owner[1], SELF);
    ck_assert_uint_eq(cold_of(s.core, SELF)->config_epoch, 8);
    ck_assert_uint_eq(s.core->current_epoch, 8);
}

TEST(an_epoch_that_is_set_is_durable_before_it_is_told)
{
    solo_start(&s, solo_topo(1));
    solo_saved(&s);
    uint64_t before = s.core->saves.sync_seq;
    order((struct hs_cmd){.type = HS_CMD_SET_CONFIG_EPOCH, .epoch = 5});
    ck_assert_uint_eq(cold_of(s.core, SELF)->config_epoch, 5);
    ck_assert_uint_gt(s.core->saves.sync_seq, before);
}

TEST(a_hard_reset_ends_imports_and_begins_with_epoch_0)
{
    struct hs_cmd reset = {.type = HS_CMD_RESET, .reset.hard = true, .reset.id = solo_id(20)};
    struct hs_topo *boot = solo_shards(OTHER);

    boot->current_epoch = 7;
    solo_start(&s, boot);
    memcpy(reset.reset.shard_id, solo_id(21).hex, HS_ID_LEN);
    uint64_t saves_n = s.core->counters[COUNT_saves];
    order((struct hs_cmd){
        .type = HS_CMD_SETSLOT_IMPORTING, .setslot.slot = 2, .setslot.id = solo_id(OTHER)});
    ck_assert_uint_eq(s.core->counters[COUNT_saves], saves_n + 1);
    s.core->election.rival_epoch = 7; /* somebody asked for votes */
    order(reset);
    ck_assert_uint_eq(s.core->election.rival_epoch, 0);
    ck_assert_uint_eq(s.core->slots.importing_n, 0);
    ck_assert_uint_eq(s.core->slots.importing[2], 0);
    ck_assert_uint_eq(s.core->current_epoch, 0);
    ck_assert_uint_eq(s.core->sent_epoch, 0);
}

TEST(reports_are_kept_unless_the_node_timeout_changes)
{
    struct hs_core_conf conf;

    solo_start(&s, solo_shards(OTHER));
    conf = s.conf;
    s.core->out = &s.acts;
    core_report_add(s.core, OTHER, MASTER);
    conf.migration_barrier = 2;
    order((struct hs_cmd){.type = HS_CMD_CONF, .conf = &conf});
    ck_assert_uint_ne(s.core->hot[OTHER].row, NIL16);
    conf.node_timeout_ms = 2 * s.conf.node_timeout_ms;
    order((struct hs_cmd){.type = HS_CMD_CONF, .conf = &conf});
    ck_assert_uint_eq(s.core->hot[OTHER].row, NIL16);
}

TEST(a_verdict_that_is_heard_is_saved)
{
    struct hs_hdr h = solo_hdr(MASTER);
    struct hs_node_id id = solo_id(OTHER);
    struct hs_view v;

    solo_start(&s, solo_shards(OTHER));
    struct hs_link l = solo_accept(&s);
    solo_ping(&s, l, HS_MSG_PING, &h, NULL);
    solo_saved(&s);
    hs_wire_build_hdr(s.frame, &h);
    uint32_t len = hs_wire_build_fail(s.frame, &id);
    ck_assert_int_eq(hs_wire_check(s.frame, len, &v), HS_WIRE_OK);
    solo_step(&s, &(struct hs_event){.type = HS_EV_RECV, .recv.link = l, .recv.msg = &v});
    ck_assert(has_flag(s.core, OTHER, HS_NODE_FAIL));
    ck_assert_uint_eq(solo_count(&s, HS_ACT_SAVE), 1);
}

/* Of six voters four: half of them, or a third and one, are not enough. */
TEST(an_election_needs_more_than_half_of_the_voters)
{
    enum { VOTERS = 6 };
    struct hs_topo *boot = solo_topo(VOTERS + 1);

    boot->nodes[0].flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    boot->nodes[0].master = MASTER;
    boot->nodes[MASTER].flags |= HS_NODE_FAIL;
    for (uint16_t i = 1; i <= VOTERS; i++)
        boot->owner[i] = i;
    solo_start(&s, boot);
    for (int i = 0; i < 80 && s.core->election.phase < ELECTION_SAVING; i++)
        solo_tick(&s, TICK_MS);
    solo_saved(&s);
    for (uint32_t i = 2; i <= 5; i++) {
        struct hs_hdr h = solo_hdr(i);
        uint8_t slots[HS_SLOTS_BYTES] = {(uint8_t)(1U << i)};
        h.slots = slots;
        h.current_epoch = s.core->election.epoch;
        ck_assert(has_flag(s.core, SELF, HS_NODE_SLAVE));
        solo_plain(&s, solo_accept(&s), HS_MSG_AUTH_ACK, &h);
    }
    ck_assert(has_flag(s.core, SELF, HS_NODE_MASTER));
}

TEST(a_slot_that_is_lost_is_given_to_nobody_any_more)
{
    struct hs_topo *boot = solo_shards(OTHER);
    struct hs_hdr h = solo_hdr(OTHER);
    uint8_t slots[HS_SLOTS_BYTES] = {5}; /* slots 0 and 2 */

    boot->owner[0] = boot->owner[9] = 0;
    solo_start(&s, boot);
    order((struct hs_cmd){
        .type = HS_CMD_SETSLOT_MIGRATING, .setslot.slot = 0, .setslot.id = solo_id(MASTER)});
    ck_assert_uint_eq(s.core->slots.migrating_n, 1);
    h.slots = slots;
    h.config_epoch = h.current_epoch = 9;
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL);
    ck_assert_uint_eq(s.core->slots.owner[0], OTHER);
    ck_assert_uint_eq(s.core->slots.migrating_n, 0);
    ck_assert_uint_eq(s.core->slots.migrating[0], 0);
}

/* A stock server leaves it out too: somebody else may have it already. */
TEST(an_update_leaves_out_what_its_owner_gave_up)
{
    struct hs_topo *boot = solo_shards(OTHER);

    boot->owner[3] = OTHER;
    solo_start(&s, boot);
    solo_connect(&s, MASTER);
    hs_slot_set(s.core->slots.abandoned, 3);
    s.acts.n = s.acts.bytes_n = 0;
    s.core->out = &s.acts;
    core_send_update(s.core, MASTER, OTHER);
    struct hs_view v = solo_msg(&s, HS_MSG_UPDATE, 0);
    ck_assert_uint_eq(v.frame[HS_OFF_UPDATE_SLOTS], 4);
}

/* Our paused PINGs stop with what they were about. */
TEST(a_reset_ends_a_manual_failover)
{
    struct hs_topo *boot = solo_topo(2);
    struct hs_hdr h = solo_hdr(1);
    struct hs_node_id us = solo_id(0);

    boot->nodes[1].flags = HS_NODE_SLAVE;
    boot->nodes[1].master = 0;
    solo_start(&s, boot);
    struct hs_link l = solo_accept(&s);
    h.slaveof = &us;
    h.flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    solo_plain(&s, l, HS_MSG_MFSTART, &h);
    ck_assert(solo_msg(&s, HS_MSG_PING, 0).frame[HS_OFF_MFLAGS] & HS_MFLAG_PAUSED);
    solo_command(&s, (struct hs_cmd){.type = HS_CMD_RESET});
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL);
    ck_assert(!(solo_msg(&s, HS_MSG_PONG, 0).frame[HS_OFF_MFLAGS] & HS_MFLAG_PAUSED));
}

TEST(a_hard_reset_closes_every_connection_there_can_be)
{
    struct hs_cmd reset = {.type = HS_CMD_RESET, .reset.hard = true, .reset.id = solo_id(20)};

    memset(reset.reset.shard_id, 'z', HS_ID_LEN);
    s.opts.links_max = 3000;
    solo_start(&s, solo_topo(1));
    for (uint32_t i = 0; i < s.opts.links_max; i++)
        solo_accept(&s);
    solo_command(&s, reset);
    ck_assert_uint_eq(solo_count(&s, HS_ACT_CLOSE), s.opts.links_max);
}

TEST(every_reset_leaves_the_shard, .loops = 2)
{
    struct hs_cmd cmd = {.type = HS_CMD_RESET, .reset.hard = _i == 1, .reset.id = solo_id(20)};

    memcpy(cmd.reset.shard_id, solo_id(21).hex, HS_ID_LEN);
    solo_start(&s, solo_topo(1));
    ck_assert_int_eq(solo_command(&s, cmd), HS_CMD_OK);
    ck_assert_int_eq(memcmp(s.core->hot[SELF].id.hex, solo_id(20).hex, HS_ID_LEN) == 0,
                     cmd.reset.hard);
    ck_assert_mem_eq(s.core->shards[SELF].hex, solo_id(21).hex, HS_ID_LEN);
}

FIXTURE(.setup = setup, .teardown = teardown);
