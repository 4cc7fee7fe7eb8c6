/* What changes is saved, shows in the next view, and leaves nothing behind; and
 * what our own headers say. */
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

/* We and two others own a third of the slots each; everybody is connected to us,
 * from the address we know. */
static void start(void)
{
    struct hs_topo *boot = solo_topo(NODES);

    for (uint32_t i = 1; i < NODES; i++)
        memcpy(boot->nodes[i].ip, "127.0.0.9", 10);
    for (uint32_t slot = 0; slot < HS_SLOTS; slot++)
        boot->owner[slot] = (uint16_t)(slot % 3);
    solo_start(&s, boot);
    for (uint32_t i = 1; i < NODES; i++)
        from[i] = solo_accept(&s);
    s.core->out = &s.acts;
}

/* Its header, claims included. */
static struct hs_hdr header_of(uint16_t ix, uint8_t *slots)
{
    struct hs_hdr h = solo_hdr(ix);

    core_slots_bitmap(s.core, ix, false, slots);
    h.slots = slots;
    return h;
}

static void ping_from(uint16_t ix, const struct hs_hdr *h)
{
    solo_ping(&s, from[ix], HS_MSG_PING, h, NULL);
}

/* The second time nothing is new. */
static void say_hello(void)
{
    uint8_t slots[HS_SLOTS_BYTES];

    for (uint16_t ix = 1; ix < NODES; ix++) {
        struct hs_hdr h = header_of(ix, slots);
        ping_from(ix, &h);
        ping_from(ix, &h);
        ck_assert_uint_eq(solo_count(&s, HS_ACT_SAVE), 0);
    }
}

TEST(our_own_address_is_saved_when_it_is_learned)
{
    uint8_t slots[HS_SLOTS_BYTES];

    start();
    say_hello();
    core_node_address(s.core, SELF, "10.9.9.9", 7000, 0, 17000);
    struct hs_hdr h = header_of(VOTER, slots);
    solo_ping(&s, from[VOTER], HS_MSG_MEET, &h, NULL);
    ck_assert_str_eq((char *)cache_of(s.core, SELF) + HS_G_IP, "127.0.0.1");
    ck_assert_uint_eq(solo_count(&s, HS_ACT_SAVE), 1);
}

TEST(the_role_of_another_is_saved)
{
    struct hs_hdr h = solo_hdr(REPLICA);
    struct hs_node_id master = solo_id(20); /* whom we do not know */

    start();
    say_hello();
    h.slaveof = &master;
    h.flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    ping_from(REPLICA, &h);
    ck_assert_uint_eq(solo_count(&s, HS_ACT_SAVE), 1);
    ck_assert(has_flag(s.core, REPLICA, HS_NODE_SLAVE));
}

TEST(a_slot_that_moves_is_saved)
{
    uint8_t slots[HS_SLOTS_BYTES];

    start();
    say_hello();
    struct hs_hdr h = header_of(VOTER, slots);
    h.config_epoch = h.current_epoch = 9;
    ping_from(VOTER, &h); /* the epoch */
    hs_slot_set(slots, 2);
    ping_from(VOTER, &h);
    ck_assert_uint_eq(s.core->slots.owner[2], VOTER);
    ck_assert_uint_eq(solo_count(&s, HS_ACT_SAVE), 1);
}

TEST(a_lost_connection_and_a_flag_show_in_the_next_view)
{
    start();
    struct hs_link to = solo_connect(&s, VOTER);
    uint64_t version = hs_core_version(s.core);
    solo_step(&s, &(struct hs_event){.type = HS_EV_LINK_DOWN, .link_down = to});
    ck_assert_uint_ne(hs_core_version(s.core), version);
    version = hs_core_version(s.core);
    core_node_flags(s.core, OTHER, HS_NODE_NOFAILOVER, 0);
    ck_assert_uint_ne(hs_core_version(s.core), version);
}

static void is_open_to(const struct hs_topo *t, struct hs_topo_open o, uint16_t slot, uint16_t ix)
{
    ck_assert_uint_eq(o.slot, slot);
    ck_assert_mem_eq(t->nodes[o.node].id.hex, solo_id(ix).hex, HS_ID_LEN);
}

TEST(an_open_slot_shows_its_other_end)
{
    start();
    core_set_importing(s.core, 2, OTHER);
    struct hs_topo *t = solo_view(&s);
    ck_assert_uint_eq(t->importing_n, 1);
    ck_assert_uint_eq(t->migrating_n, 0);
    is_open_to(t, t->importing[0], 2, OTHER);
    hs_topo_destroy(t);
    core_set_importing(s.core, 2, NIL16);
    core_set_migrating(s.core, 3, OTHER);
    t = solo_view(&s);
    ck_assert_uint_eq(t->importing_n, 0);
    ck_assert_uint_eq(t->migrating_n, 1);
    is_open_to(t, t->migrating[0], 3, OTHER);
    hs_topo_destroy(t);
}

TEST(slots_of_suspected_and_of_failed_masters_are_told_apart)
{
    start();
    core_node_flags(s.core, VOTER, HS_NODE_PFAIL, 0);
    core_node_flags(s.core, OTHER, HS_NODE_FAIL, 0);
    struct hs_topo *t = solo_view(&s);
    ck_assert_uint_eq(t->slots_pfail, cold_of(s.core, VOTER)->slots_n);
    ck_assert_uint_eq(t->slots_fail, cold_of(s.core, OTHER)->slots_n);
    ck_assert_uint_eq(t->slots_ok, cold_of(s.core, SELF)->slots_n);
    hs_topo_destroy(t);
}

/* Nothing settles that before their epochs differ, so the next view tells of it. */
TEST(two_owners_of_a_slot_with_one_epoch_show_in_the_next_view)
{
    uint8_t slots[HS_SLOTS_BYTES];

    start();
    say_hello();
    uint64_t version = hs_core_version(s.core);
    struct hs_hdr h = header_of(VOTER, slots);
    hs_slot_set(slots, 2);
    h.config_epoch = cold_of(s.core, OTHER)->config_epoch;
    ping_from(VOTER, &h);
    ck_assert_uint_eq(s.core->slots.owner[2], OTHER);
    ck_assert_uint_ne(hs_core_version(s.core), version);
}

TEST(what_was_reported_of_a_node_goes_with_it)
{
    start();
    core_report_add(s.core, OTHER, VOTER);
    uint16_t row = s.core->hot[OTHER].row;
    ck_assert_uint_ne(row, NIL16);
    struct hs_cmd forget = {.type = HS_CMD_FORGET, .id = solo_id(OTHER)};
    ck_assert_int_eq(solo_command(&s, forget), HS_CMD_OK);
    core_report_add(s.core, REPLICA, VOTER);
    ck_assert_uint_eq(s.core->hot[REPLICA].row, row); /* it was free again */
}

TEST(gossip_tells_since_when_a_ping_waits)
{
    uint8_t slots[HS_SLOTS_BYTES];

    start();
    struct hs_link to = solo_connect(&s, VOTER);
    struct hs_hdr h = header_of(VOTER, slots);
    solo_ping(&s, to, HS_MSG_PONG, &h, NULL);
    ck_assert_uint_eq(hs_get32(cache_of(s.core, VOTER) + HS_G_PING_SENT), 0);
    solo_tick(&s, s.conf.node_timeout_ms / 2 + TICK_MS);
    ck_assert_int_ne(s.core->hot[VOTER].ping_sent, 0);
    int64_t sent_ms = s.core->hot[VOTER].ping_sent + s.now.wall.ms - s.now.mono.ms;
    ck_assert_int_eq(hs_get32(cache_of(s.core, VOTER) + HS_G_PING_SENT), sent_ms / 1000);
}

TEST(a_header_says_whether_the_cluster_is_ok_and_no_more_than_it_should)
{
    const struct hs_publish p = {.channel = (const uint8_t *)"c",
                                 .message = (const uint8_t *)"m",
                                 .channel_len = 1,
                                 .message_len = 1};

    start();
    for (int i = 0; i < 30 && !s.core->state.ok; i++) { /* a master waits until it is fit for use */
        say_hello();
        solo_tick(&s, TICK_MS);
    }
    solo_connect(&s, VOTER);
    say_hello();
    ck_assert(s.core->state.ok);
    ck_assert_uint_eq(solo_msg(&s, HS_MSG_PONG, 0).frame[HS_OFF_STATE], 0);
    struct hs_cmd cmd = {.type = HS_CMD_PUBLISH, .publish.v = &p, .publish.n = 1};
    solo_command(&s, cmd);
    ck_assert_uint_eq(solo_msg(&s, HS_MSG_PUBLISH, 0).frame[HS_OFF_MFLAGS], 0);
    s.core->state.ok = false;
    solo_command(&s, cmd);
    ck_assert_uint_eq(solo_msg(&s, HS_MSG_PUBLISH, 0).frame[HS_OFF_STATE], 1);
}

TEST(a_replica_of_nobody_gets_no_vote)
{
    struct hs_hdr h = solo_hdr(REPLICA);

    start();
    say_hello();
    core_node_flags(s.core, REPLICA, HS_NODE_SLAVE, HS_NODE_MASTER); /* its master is unknown */
    h.current_epoch = 9;
    h.mflags = HS_MFLAG_FORCEACK; /* or it would wait for a verdict */
    solo_plain(&s, from[REPLICA], HS_MSG_AUTH_REQUEST, &h);
    ck_assert_uint_eq(s.core->vote.pending_n, 0);
    ck_assert_uint_eq(s.core->vote.last_epoch, 0);
}

FIXTURE(.setup = setup, .teardown = teardown);
