/* The answer that ends a handshake: who it is, and what else it says. */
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

static struct hs_link meet_somebody(void)
{
    struct hs_cmd cmd = {
        .type = HS_CMD_MEET, .meet.ip = "127.0.0.1", .meet.port = 7001, .meet.cport = 17050};

    ck_assert_int_eq(solo_command(&s, cmd), HS_CMD_OK);
    for (int i = 0; i < 20 && solo_count(&s, HS_ACT_CONNECT) == 0; i++)
        solo_tick(&s, TICK_MS);
    return solo_connected(&s, solo_dial(&s));
}

TEST(a_handshake_answered_without_a_valid_id_is_over)
{
    struct hs_hdr h = solo_hdr(1);

    solo_start(&s, solo_topo(1));
    struct hs_link l = meet_somebody();
    ck_assert_uint_eq(s.core->nodes_n, 2);
    memset(h.sender.hex, 'Z', HS_ID_LEN);
    solo_ping(&s, l, HS_MSG_PONG, &h, NULL);
    ck_assert_uint_eq(s.core->nodes_n, 1);
}

TEST(a_handshake_with_a_known_node_tells_its_address_and_leaves_no_twin)
{
    struct hs_hdr h = solo_hdr(1);

    solo_start(&s, solo_topo(2));
    struct hs_link l = meet_somebody();
    ck_assert_uint_eq(s.core->nodes_n, 3);
    h.cport = 17050;
    h.myip = "127.0.0.1";
    solo_ping(&s, l, HS_MSG_PONG, &h, NULL);
    ck_assert_uint_eq(s.core->nodes_n, 2);
    solo_ticks(&s, 6); /* nobody answers where it was: it has moved */
    ck_assert(core_node_address_is(s.core, 1, "127.0.0.1", 7000, 0, 17050));
}

TEST(a_handshake_ends_with_one_role)
{
    struct hs_hdr h = solo_hdr(1);

    solo_start(&s, solo_topo(1));
    solo_command(&s, (struct hs_cmd){.type = HS_CMD_MEET,
                                     .meet.ip = "127.0.0.8",
                                     .meet.port = 7000,
                                     .meet.cport = 17001});
    struct hs_link l = solo_connect(&s, 1);
    h.flags |= HS_NODE_SLAVE;
    solo_ping(&s, l, HS_MSG_PONG, &h, NULL);
    ck_assert_uint_eq(core_index_find(s.core, h.sender.hex), 1);
    ck_assert_uint_eq(s.core->hot[1].flags, HS_NODE_MASTER);
}

/* Or its slots would be unknown here until the next message between the two,
 * which gossip makes rare. */
TEST(the_answer_that_ends_a_handshake_is_read_to_its_end)
{
    struct hs_hdr h = solo_hdr(1);
    struct hs_gossip g = {.id = solo_id(3), .ip = "127.0.0.3", .port = 7000, .cport = 17003};
    uint8_t slots[HS_SLOTS_BYTES] = {0};

    solo_start(&s, solo_topo(1));
    solo_command(&s, (struct hs_cmd){.type = HS_CMD_MEET,
                                     .meet.ip = "127.0.0.8",
                                     .meet.port = 7000,
                                     .meet.cport = 17001});
    struct hs_link l = solo_connect(&s, 1);
    hs_slot_set(slots, 77);
    h.slots = slots;
    h.config_epoch = h.current_epoch = 5;
    g.flags = HS_NODE_MASTER;
    solo_ping(&s, l, HS_MSG_PONG, &h, &g);
    ck_assert_uint_eq(s.core->slots.owner[77], 1);
    ck_assert_uint_eq(cold_of(s.core, 1)->config_epoch, 5);
    ck_assert_uint_eq(s.core->current_epoch, 5);
    ck_assert_uint_ne(core_index_find(s.core, g.id.hex), NIL16);
    ck_assert_int_eq(s.core->hot[1].ping_sent, 0);
}

TEST(a_meet_tells_where_a_known_node_is_now)
{
    struct hs_topo *boot = solo_topo(2);
    struct hs_hdr h = solo_hdr(1);

    boot->nodes[1].flags |= HS_NODE_NOADDR;
    solo_start(&s, boot);
    solo_command(&s, (struct hs_cmd){.type = HS_CMD_MEET,
                                     .meet.ip = "127.0.0.8",
                                     .meet.port = 7000,
                                     .meet.cport = 17009});
    struct hs_link l = solo_connect(&s, 2);
    h.cport = 17009;
    solo_ping(&s, l, HS_MSG_PONG, &h, NULL);
    ck_assert_uint_eq(s.core->nodes_n, 2);
    ck_assert(!has_flag(s.core, 1, HS_NODE_NOADDR));
    ck_assert(core_node_address_is(s.core, 1, "127.0.0.8", 7000, 0, 17009));
}

FIXTURE(.setup = setup, .teardown = teardown);
