/* What changes in the core shows: in our next header, in the next view, on disk. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

enum { VOTER = 1, OTHER = 2, REPLICA = 3, NODES = 4 };

static struct solo s;
static struct hs_link from[NODES];

static void setup(void)
{
    solo_init(&s);
}

static void teardown(void)
{
    solo_fini(&s);
}

static void start(struct hs_topo *boot)
{
    solo_start(&s, boot);
    for (uint32_t i = 1; i < NODES; i++)
        from[i] = solo_accept(&s);
}

/* Before a function of the core is called by name: what it asks for is what
 * follows in s.acts. */
static void step_into(void)
{
    s.acts.n = s.acts.bytes_n = 0;
    s.core->out = &s.acts;
}

/* We own slot 0. */
static void start_as_master(void)
{
    struct hs_topo *boot = solo_shards(VOTER);

    boot->owner[0] = 0;
    start(boot);
}

/* Our header, in the answer to OTHER's PING. */
static const uint8_t *header(void)
{
    struct hs_hdr h = solo_hdr(OTHER);
    uint8_t slots[HS_SLOTS_BYTES] = {4};

    h.slots = slots;
    solo_ping(&s, from[OTHER], HS_MSG_PING, &h, NULL);
    return solo_msg(&s, HS_MSG_PONG, 0).frame;
}

TEST(a_slot_we_give_up_leaves_our_header)
{
    struct hs_slot_range range = {0, 0};
    struct hs_cmd cmd = {.type = HS_CMD_DELSLOTS, .slots.ranges = &range, .slots.ranges_n = 1};

    start_as_master();
    ck_assert_uint_eq(header()[HS_OFF_SLOTS], 1);
    ck_assert_int_eq(solo_command(&s, cmd), HS_CMD_OK);
    solo_saved(&s);
    ck_assert_uint_eq(header()[HS_OFF_SLOTS], 0);
}

TEST(our_masters_epoch_is_in_our_header)
{
    struct hs_topo *boot = solo_shards(VOTER);
    struct hs_hdr h = solo_hdr(VOTER);
    uint8_t slots[HS_SLOTS_BYTES] = {2};

    boot->nodes[0].flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    boot->nodes[0].master = VOTER;
    start(boot);
    ck_assert_uint_eq(hs_get64(header() + HS_OFF_CONFIG_EPOCH), 0);
    h.slots = slots;
    h.config_epoch = h.current_epoch = 9;
    solo_ping(&s, from[VOTER], HS_MSG_PING, &h, NULL);
    solo_saved(&s);
    ck_assert_uint_eq(hs_get64(header() + HS_OFF_CONFIG_EPOCH), 9);
}

TEST(a_reset_leaves_no_mark_and_is_durable_before_it_is_over)
{
    struct hs_cmd cmd = {.type = HS_CMD_RESET, .reset.hard = true, .reset.id = solo_id(20)};

    start_as_master();
    solo_saved(&s);
    core_node_flags(s.core, SELF, HS_NODE_MIGRATE_TO, 0);
    uint64_t before = s.core->saves.sync_seq;
    memcpy(cmd.reset.shard_id, solo_id(21).hex, HS_ID_LEN);
    ck_assert_int_eq(solo_command(&s, cmd), HS_CMD_OK);
    ck_assert_uint_eq(hs_get16(s.core->hdr + HS_OFF_FLAGS) & HS_NODE_MIGRATE_TO, 0);
    ck_assert_uint_gt(s.core->saves.sync_seq, before);
    ck_assert_uint_eq(s.core->saves.sync_seq, s.core->saves.seq);
}

/* True if a view made now would differ from one made at that version. */
static bool is_newer(uint64_t version)
{
    return hs_core_version(s.core) != version;
}

TEST(an_epoch_that_was_heard_shows_in_the_next_view)
{
    struct hs_hdr h = solo_hdr(OTHER);

    start_as_master();
    header();
    uint64_t version = hs_core_version(s.core);
    header();
    ck_assert(!is_newer(version));
    h.current_epoch = 9;
    solo_ping(&s, from[OTHER], HS_MSG_PONG, &h, NULL);
    ck_assert(is_newer(version));
    struct hs_topo *t = solo_view(&s);
    ck_assert_uint_eq(t->current_epoch, 9);
    hs_topo_destroy(t);
}

TEST(a_connection_of_theirs_that_ends_shows_in_the_next_view)
{
    start_as_master();
    header();
    uint64_t version = hs_core_version(s.core);
    solo_step(&s, &(struct hs_event){.type = HS_EV_LINK_DOWN, .link_down = from[OTHER]});
    ck_assert(is_newer(version));
    from[OTHER] = solo_accept(&s);
    header();
    version = hs_core_version(s.core);
    step_into();
    core_close_inbound(s.core, OTHER);
    ck_assert(is_newer(version));
}

/* Thousands of peers write for the first time, one after the other. */
TEST(a_new_connection_of_theirs_is_in_the_next_view_and_asks_for_none)
{
    start_as_master();
    header();
    solo_step(&s, &(struct hs_event){.type = HS_EV_LINK_DOWN, .link_down = from[OTHER]});
    from[OTHER] = solo_accept(&s);
    uint64_t version = hs_core_version(s.core);
    header();
    ck_assert(!is_newer(version));
    struct hs_topo *t = solo_view(&s);
    ck_assert_int_ne(t->nodes[OTHER].link_from_ms, 0);
    hs_topo_destroy(t);
}

TEST(messages_are_counted_in_views_until_they_are_reset)
{
    start_as_master();
    header();
    header();
    struct hs_topo *t = solo_view(&s);
    ck_assert_uint_eq(t->sent[HS_MSG_PONG], 2);
    ck_assert_uint_eq(t->received[HS_MSG_PING], 2);
    hs_topo_destroy(t);
    uint64_t version = hs_core_version(s.core);
    solo_command(&s, (struct hs_cmd){.type = HS_CMD_RESETSTAT});
    ck_assert(is_newer(version));
    t = solo_view(&s);
    ck_assert_uint_eq(t->sent[HS_MSG_PONG], 0);
    ck_assert_uint_eq(t->received[HS_MSG_PING], 0);
    hs_topo_destroy(t);
}

TEST(a_verdict_that_ends_is_saved)
{
    struct hs_hdr h = solo_hdr(REPLICA);
    struct hs_node_id master = solo_id(VOTER);

    start_as_master();
    struct hs_link to = solo_connect(&s, REPLICA);
    h.flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    h.slaveof = &master;
    solo_ping(&s, to, HS_MSG_PONG, &h, NULL);
    solo_saved(&s);
    core_node_flags(s.core, REPLICA, HS_NODE_FAIL, 0);
    solo_ping(&s, to, HS_MSG_PONG, &h, NULL);
    ck_assert(!has_flag(s.core, REPLICA, HS_NODE_FAIL));
    ck_assert_uint_eq(solo_count(&s, HS_ACT_SAVE), 1);
}

TEST(a_shorter_node_timeout_holds_for_pings_that_wait)
{
    start_as_master();
    solo_connect(&s, OTHER);
    struct hs_core_conf conf = s.conf;
    conf.node_timeout_ms = 60000;
    ck_assert_int_eq(solo_command(&s, (struct hs_cmd){.type = HS_CMD_CONF, .conf = &conf}),
                     HS_CMD_OK);
    uint16_t slot = s.core->wheel.places[OTHER].slot;
    conf.node_timeout_ms = 200;
    ck_assert_int_eq(solo_command(&s, (struct hs_cmd){.type = HS_CMD_CONF, .conf = &conf}),
                     HS_CMD_OK);
    ck_assert_uint_ne(s.core->wheel.places[OTHER].slot, slot);
}

/* What we would say of ourselves may be taken back by a crash until it is saved. */
TEST(while_something_is_saved_updates_are_about_others)
{
    start_as_master();
    solo_connect(&s, REPLICA);
    step_into();
    core_want_sync(s.core);
    core_send_update(s.core, REPLICA, SELF);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_UPDATE), 0);
    core_send_update(s.core, REPLICA, OTHER);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_UPDATE), 1);
    solo_tick(&s, 1);
    solo_saved(&s);
    step_into();
    core_send_update(s.core, REPLICA, SELF);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_UPDATE), 1);
}

/* By place, so that a slot's mark is not taken for another's. */
TEST(a_slot_that_is_claimed_again_is_no_longer_abandoned_and_others_are)
{
    start_as_master();
    for (uint32_t slot = 70; slot < 90; slot++) {
        core_slot_set(s.core, slot, OTHER);
        hs_slot_set(s.core->slots.abandoned, slot);
    }
    core_slot_set(s.core, 77, VOTER);
    for (uint32_t slot = 70; slot < 90; slot++)
        ck_assert_int_eq(hs_slot_test(s.core->slots.abandoned, slot), slot != 77);
}

FIXTURE(.setup = setup, .teardown = teardown);
