/* Nodes that must not become members, and servers that announce a host name. */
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

static void arrives(uint16_t type, const struct hs_hdr *h, bool is_monitor)
{
    struct hs_link l = solo_accept(&s);

    hs_wire_build_hdr(s.frame, h);
    s.frame[HS_OFF_MODE] = is_monitor;
    hs_wire_finish(s.frame, type, 0, 0, HS_HDR_LEN);
    solo_frame(&s, l, HS_HDR_LEN);
}

TEST(a_meet_is_taken_only_from_a_node_in_the_same_mode, .loops = 4)
{
    struct hs_hdr h = solo_hdr(5);
    bool ours = (_i & 1) != 0, theirs = (_i & 2) != 0;

    s.conf.is_monitor = ours;
    solo_start(&s, solo_topo(1));
    arrives(HS_MSG_MEET, &h, theirs);
    ck_assert_uint_eq(s.core->nodes_n, ours == theirs ? 2 : 1);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_PONG), ours == theirs);
}

TEST(an_anonymous_ping_learns_the_mode_and_is_no_stranger, .loops = 2)
{
    struct hs_hdr h = solo_hdr(5);

    memset(h.sender.hex, '0', HS_ID_LEN);
    s.conf.is_monitor = _i;
    solo_start(&s, solo_topo(1));
    arrives(HS_MSG_PING, &h, false);
    ck_assert_int_eq(solo_msg(&s, HS_MSG_PONG, 0).frame[HS_OFF_MODE],
                     _i ? HS_MODE_MONITOR : HS_MODE_HEARSAY);
    ck_assert_uint_eq(s.core->strangers_n, 0);
    arrives(HS_MSG_MEET, &h, !_i);
    ck_assert_uint_eq(s.core->nodes_n, 1);
}

TEST(a_node_gossiped_by_name_is_added_at_the_address_it_connects_from)
{
    struct hs_link member = solo_members(&s);
    struct hs_hdr h = solo_hdr(1), named = solo_hdr(9);
    struct hs_gossip g = {.id = solo_id(9), .ip = "redis-9.svc", .port = 7009, .cport = 17009};

    solo_ping(&s, member, HS_MSG_PING, &h, &g);
    arrives(HS_MSG_PING, &named, false);
    ck_assert_uint_eq(s.core->nodes_n, 4); /* neither gossip nor a PING is enough alone */
    g.ip = "";
    solo_ping(&s, member, HS_MSG_PING, &h, &g);
    g.ip = "redis-9.svc";
    g.cport = 0;
    solo_ping(&s, member, HS_MSG_PING, &h, &g);
    ck_assert_uint_eq(s.core->nodes_n, 4);
    g.cport = 17009;
    solo_ping(&s, member, HS_MSG_PING, &h, &g);
    uint16_t ix = core_index_find(s.core, g.id.hex);
    ck_assert_uint_ne(ix, NIL16);
    ck_assert_str_eq((const char *)cache_of(s.core, ix) + HS_G_IP, "127.0.0.9");
    ck_assert_uint_eq(hs_get16(cache_of(s.core, ix) + HS_G_CPORT), 17009);
}

/* How many nodes the PONG to node 1 names. */
static uint32_t named_to_first(void)
{
    struct hs_hdr h = solo_hdr(1);

    arrives(HS_MSG_PING, &h, false);
    return solo_msg(&s, HS_MSG_PONG, 0).gossip_n;
}

TEST(a_watch_only_member_gossips_only_about_nodes_that_link_to_it, .loops = 2)
{
    struct hs_topo *boot = solo_topo(3);
    struct hs_hdr h = solo_hdr(2);

    boot->owner[1] = 1;
    s.conf.watch_only = _i;
    solo_start(&s, boot);
    solo_connect(&s, 2);
    ck_assert_uint_eq(named_to_first(), _i ? 0 : 1);
    arrives(HS_MSG_PING, &h, false);
    ck_assert_uint_eq(named_to_first(), 1);
}

FIXTURE(.setup = setup, .teardown = teardown);
