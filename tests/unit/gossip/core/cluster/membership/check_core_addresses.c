/* A node that is heard from another address than the one we have: moved, or there twice. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

#include <string.h>

static struct solo s;
static struct hs_link at_first; /* our connection to node 1, where it is first */

static bool is_at(const char *ip)
{
    return core_node_address_is(s.core, 1, ip, 7000, 0, 17001);
}

/* As who has node 1's id writes from that address, on a connection of its own. */
static void hear_from(const char *ip)
{
    struct hs_hdr h = solo_hdr(1);

    h.myip = ip;
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL);
}

static void answer_from(const char *ip)
{
    struct hs_hdr h = solo_hdr(1);

    h.myip = ip;
    solo_ping(&s, at_first, HS_MSG_PONG, &h, NULL);
}

static void setup(void)
{
    solo_init(&s);
    s.conf.node_timeout_ms = 4000;
    solo_start(&s, solo_topo(2));
    at_first = solo_connect(&s, 1);
    answer_from("127.0.0.1");
    hear_from("127.0.0.1");
}

static void teardown(void)
{
    solo_fini(&s);
}

static void pass(int64_t ms)
{
    for (; ms > 0; ms -= TICK_MS)
        solo_tick(&s, TICK_MS);
}

TEST(who_is_silent_where_it_was_has_moved)
{
    hear_from("127.0.0.5");
    ck_assert_uint_eq(solo_pings_to(&s, 1), 1);
    ck_assert(is_at("127.0.0.1"));
    pass(1100);
    ck_assert(is_at("127.0.0.5"));
}

TEST(who_is_refused_where_it_was_has_moved_at_once)
{
    hear_from("127.0.0.5");
    solo_step(&s, &(struct hs_event){.type = HS_EV_LINK_DOWN, .link_down = at_first});
    for (int i = 0; i < 5 && solo_count(&s, HS_ACT_CONNECT) == 0; i++)
        solo_tick(&s, TICK_MS);
    struct hs_dial d = solo_dial(&s);
    ck_assert(is_at("127.0.0.1"));
    solo_step(&s, &(struct hs_event){.type = HS_EV_DIAL_FAILED, .dial_failed.dial = d});
    solo_tick(&s, TICK_MS);
    ck_assert(is_at("127.0.0.5"));
}

/* Each of two processes connects again when the other's connection took its place. */
TEST(the_first_address_stays_while_its_process_is_there)
{
    for (int i = 0; i < 20; i++) {
        hear_from("127.0.0.5");
        answer_from("127.0.0.1");
        pass(TICK_MS);
        hear_from("127.0.0.1");
        pass(300);
        ck_assert(is_at("127.0.0.1"));
    }
    struct hs_topo *t = solo_view(&s);
    ck_assert_uint_eq(t->second_n, 1);
    ck_assert_uint_eq(t->second[0].node, 1);
    ck_assert_str_eq(t->second[0].ip, "127.0.0.5");
    ck_assert_uint_eq(t->second[0].port, 7000);
    ck_assert_uint_eq(t->second[0].cport, 17001);
    hs_topo_destroy(t);
    pass(2 * s.conf.node_timeout_ms + 1000);
    t = solo_view(&s);
    ck_assert_uint_eq(t->second_n, 0); /* it was not heard from any more */
    hs_topo_destroy(t);
}

TEST(a_known_twin_takes_over_a_second_after_the_first_process_falls_silent)
{
    hear_from("127.0.0.5");
    hear_from("127.0.0.1");
    for (int i = 0; i < 3; i++) {
        hear_from("127.0.0.5");
        answer_from("127.0.0.1");
        pass(1100);
        ck_assert(is_at("127.0.0.1"));
    }
    hear_from("127.0.0.5");
    pass(1100);
    ck_assert(is_at("127.0.0.5"));
}

/* The second process was there for a moment, and ended before the first one starts again. */
TEST(who_starts_again_is_not_sought_where_a_second_process_was)
{
    hear_from("127.0.0.5");
    answer_from("127.0.0.1");
    hear_from("127.0.0.1");
    pass(1000);
    solo_step(&s, &(struct hs_event){.type = HS_EV_LINK_DOWN, .link_down = at_first});
    for (int i = 0; i < 5 && solo_count(&s, HS_ACT_CONNECT) == 0; i++)
        solo_tick(&s, TICK_MS);
    solo_step(&s, &(struct hs_event){.type = HS_EV_DIAL_FAILED, .dial_failed.dial = solo_dial(&s)});
    solo_tick(&s, TICK_MS);
    ck_assert(is_at("127.0.0.1"));
    hear_from("127.0.0.5"); /* it is there after all */
    ck_assert(is_at("127.0.0.5"));
}

TEST(who_announces_another_address_is_followed_with_its_next_answer)
{
    hear_from("127.0.0.5");
    answer_from("127.0.0.5");
    ck_assert(is_at("127.0.0.5"));
}

/* It was met at one address of its host, and connects from another one. */
TEST(one_process_with_two_addresses_is_followed_after_half_a_node_timeout)
{
    hear_from("127.0.0.5");
    answer_from("127.0.0.1");
    pass(s.conf.node_timeout_ms / 2 - 200);
    ck_assert(is_at("127.0.0.1"));
    pass(300);
    ck_assert(is_at("127.0.0.5"));
}

TEST(who_is_replaced_by_another_node_where_it_was_has_moved)
{
    struct hs_hdr other = solo_hdr(7);

    hear_from("127.0.0.5");
    solo_ping(&s, at_first, HS_MSG_PONG, &other, NULL);
    ck_assert(is_at("127.0.0.5"));
    ck_assert(!has_flag(s.core, 1, HS_NODE_NOADDR));
}

TEST(another_client_port_is_no_other_place)
{
    struct hs_hdr h = solo_hdr(1);

    h.myip = "127.0.0.1";
    h.port = 7100;
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL);
    ck_assert(core_node_address_is(s.core, 1, "127.0.0.1", 7100, 0, 17001));
}

TEST(who_is_forgotten_has_no_second_address_left)
{
    hear_from("127.0.0.5");
    ck_assert_int_eq(solo_command(&s, (struct hs_cmd){.type = HS_CMD_FORGET, .id = solo_id(1)}),
                     HS_CMD_OK);
    ck_assert_uint_eq(s.core->second_addresses_n, 0);
}

FIXTURE(.setup = setup, .teardown = teardown);
