/* Addresses that a PING, PONG or MEET tells, of its sender and of us. */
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

TEST(an_announced_address_that_is_none_gives_way_to_where_it_came_from)
{
    struct hs_hdr h = solo_hdr(1);

    solo_start(&s, solo_topo(2));
    h.myip = "not an address";
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL);
    solo_ticks(&s, 6); /* nobody answers where it was: it has moved */
    ck_assert(core_node_address_is(s.core, 1, "127.0.0.9", 7000, 0, 17001));
}

TEST(without_a_bus_port_an_address_is_no_news)
{
    struct hs_hdr h = solo_hdr(1);

    solo_start(&s, solo_topo(2));
    h.cport = 0;
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL);
    ck_assert(core_node_address_is(s.core, 1, "127.0.0.1", 7000, 0, 17001));
}

TEST(a_second_port_is_part_of_the_address)
{
    struct hs_hdr h = solo_hdr(1);

    solo_start(&s, solo_topo(2));
    h.myip = "127.0.0.1";
    h.pport = 7443;
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL);
    ck_assert(core_node_address_is(s.core, 1, "127.0.0.1", 7000, 7443, 17001));
}

TEST(ipv6_addresses_are_the_same_in_either_case)
{
    struct hs_topo *boot = solo_topo(2);

    strcpy(boot->nodes[1].ip, "FE80::AbCd:1");
    solo_start(&s, boot);
    ck_assert(core_node_address_is(s.core, 1, "fe80::abcd:1", 7000, 0, 17001));
    ck_assert(core_node_address_is(s.core, 1, "FE80::ABCD:1", 7000, 0, 17001));
    ck_assert(!core_node_address_is(s.core, 1, "fe80::abcd:2", 7000, 0, 17001));
    ck_assert(!core_node_address_is(s.core, 1, "ge80::abcd:1", 7000, 0, 17001));
}

TEST(the_longest_address_there_can_be_is_kept_whole)
{
    struct hs_topo *boot = solo_topo(2);
    char longest[HS_IP_LEN];

    memset(longest, 'a', sizeof(longest) - 1);
    longest[sizeof(longest) - 1] = '\0';
    memcpy(boot->nodes[1].ip, longest, sizeof(longest));
    solo_start(&s, boot);
    ck_assert(core_node_address_is(s.core, 1, longest, 7000, 0, 17001));
}

TEST(our_own_address_is_not_learned_from_where_nothing_is_known)
{
    struct hs_topo *boot = solo_topo(2);
    struct hs_hdr h = solo_hdr(1);
    struct hs_link_up up = {.peer_ip = "127.0.0.9"};
    struct hs_link l = {40, 1};

    boot->nodes[0].ip[0] = '\0';
    solo_start(&s, boot);
    solo_ping(&s, solo_connect(&s, 1), HS_MSG_PING, &h, NULL); /* our own connection */
    ck_assert(core_node_address_is(s.core, SELF, "", 7000, 0, 17000));
    solo_step(&s, &(struct hs_event){.type = HS_EV_LINK_UP, .link_up.link = l, .link_up.up = &up});
    solo_ping(&s, l, HS_MSG_MEET, &h, NULL); /* its near end has no address */
    ck_assert(core_node_address_is(s.core, SELF, "", 7000, 0, 17000));
}

TEST(whoever_takes_the_address_of_a_quiet_node_starts_its_clock)
{
    struct hs_hdr h = solo_hdr(1);

    solo_start(&s, solo_topo(2));
    struct hs_link l = solo_connect(&s, 1);
    solo_ping(&s, l, HS_MSG_PONG, &h, NULL);
    ck_assert_int_eq(s.core->hot[1].ping_sent, 0);
    h = solo_hdr(9);
    solo_ping(&s, l, HS_MSG_PONG, &h, NULL);
    ck_assert_int_eq(s.core->hot[1].ping_sent, s.now.mono.ms);
    ck_assert(has_flag(s.core, 1, HS_NODE_NOADDR));
}

TEST(an_own_address_learned_under_tls_leaves_the_ports_as_they_are)
{
    struct hs_topo *boot = solo_topo(1);
    uint8_t *mine;
    struct hs_hdr h = solo_hdr(1);

    boot->nodes[0].ip[0] = '\0';
    s.conf.tls_cluster = true;
    s.conf.tls_port = 7443;
    solo_start(&s, boot);
    solo_ping(&s, solo_accept(&s), HS_MSG_MEET, &h, NULL);
    mine = cache_of(s.core, SELF);
    ck_assert_str_eq((char *)mine + HS_G_IP, "127.0.0.1");
    ck_assert_uint_eq(hs_get16(mine + HS_G_PORT), 7443);
    ck_assert_uint_eq(hs_get16(mine + HS_G_PPORT), 7000);
}

TEST(an_address_where_somebody_else_answers_is_forgotten)
{
    struct hs_hdr h = solo_hdr(9);

    solo_start(&s, solo_topo(2));
    solo_ping(&s, solo_connect(&s, 1), HS_MSG_PONG, &h, NULL);
    ck_assert(core_node_address_is(s.core, 1, "", 0, 0, 0));
}

FIXTURE(.setup = setup, .teardown = teardown);
