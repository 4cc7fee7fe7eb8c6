/* Which connection belongs to which node. */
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

TEST(a_frame_on_an_earlier_connection_of_the_same_place_is_late)
{
    struct hs_hdr h = solo_hdr(1);

    solo_start(&s, solo_topo(2));
    struct hs_link l = solo_accept(&s);
    l.gen++;
    solo_ping(&s, l, HS_MSG_PING, &h, NULL);
    ck_assert_uint_eq(s.acts.n, 0);
}

TEST(one_dial_makes_one_connection)
{
    solo_start(&s, solo_topo(2));
    solo_connect(&s, 1);
    solo_connected(&s, (struct hs_dial){1, s.core->details[1].dial_gen});
    ck_assert_uint_eq(solo_count(&s, HS_ACT_CLOSE), 1);
    ck_assert_uint_eq(cold_of(s.core, 1)->outbound.ix, 0);
}

TEST(a_connection_to_a_former_address_is_not_taken)
{
    struct hs_hdr h = solo_hdr(1);

    solo_start(&s, solo_topo(2));
    solo_tick(&s, TICK_MS);
    struct hs_dial old = solo_dial(&s);
    h.cport = 17009;
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL); /* it has moved */
    for (int i = 0; i < 10 && solo_count(&s, HS_ACT_CONNECT) == 0; i++)
        solo_tick(&s, TICK_MS);
    struct hs_dial new = solo_dial(&s);
    solo_connected(&s, old);
    ck_assert_uint_eq(solo_count(&s, HS_ACT_CLOSE), 1);
    ck_assert_int_eq(cold_of(s.core, 1)->link_state, LINK_CONNECTING);
    solo_connected(&s, new);
    ck_assert_int_eq(cold_of(s.core, 1)->link_state, LINK_UP);
}

TEST(a_connection_made_before_its_node_was_known_is_found_with_its_answer)
{
    struct hs_hdr h = solo_hdr(3), other = solo_hdr(1);
    struct hs_gossip g = {
        .id = solo_id(3), .ip = "127.0.0.1", .port = 7000, .cport = 17000, .flags = HS_NODE_MASTER};

    solo_start(&s, solo_topo(2));
    h.myip = other.myip = "127.0.0.1";
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL); /* from nobody we know */
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &other, &g);
    uint16_t ix = core_index_find(s.core, g.id.hex);
    ck_assert_uint_ne(ix, NIL16);
    struct hs_link l = solo_connect(&s, ix);
    solo_ping(&s, l, HS_MSG_PONG, &h, NULL);
    ck_assert(cold_of(s.core, ix)->has_inbound);
    ck_assert_uint_eq(s.core->links[cold_of(s.core, ix)->inbound.ix].node, ix);
}

/* It wrote on the last place of all connections before it was known. */
TEST(the_connection_of_one_who_was_a_stranger_is_found_when_he_answers)
{
    struct hs_link l = solo_members(&s);
    struct hs_gossip g = {
        .id = solo_id(9), .ip = "127.0.0.9", .port = 1, .cport = 2, .flags = HS_NODE_MASTER};
    struct hs_hdr h = solo_hdr(9), told_by = solo_hdr(1);
    uint32_t place = s.links_n++;
    struct hs_link early = solo_accept(&s), ours;
    uint16_t nine;

    solo_ping(&s, early, HS_MSG_PING, &h, NULL);
    solo_ping(&s, l, HS_MSG_PING, &told_by, &g);
    nine = core_index_find(s.core, g.id.hex);
    ck_assert_uint_ne(nine, NIL16);
    s.links_n = place;
    ours = solo_connect(&s, nine);
    ck_assert(!cold_of(s.core, nine)->has_inbound);
    solo_ping(&s, ours, HS_MSG_PONG, &h, NULL);
    ck_assert(cold_of(s.core, nine)->has_inbound);
    ck_assert_uint_eq(cold_of(s.core, nine)->inbound.ix, early.ix);
}

TEST(a_first_inbound_link_makes_us_test_our_own_idle_link, .loops = 2)
{
    struct hs_hdr h = solo_hdr(1);

    solo_start(&s, solo_topo(2));
    solo_ping(&s, solo_connect(&s, 1), HS_MSG_PONG, &h, NULL);
    s.core->ping_queue.n = 0;
    s.now.mono.ms += _i == 0 ? 999 : 1000;
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL);
    ck_assert_int_eq(s.core->ping_queue.n, _i);
}

FIXTURE(.setup = setup, .teardown = teardown);
