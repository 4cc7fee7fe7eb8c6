/* Gossip entries that are odd, late, or about somebody who is known otherwise. */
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

static uint64_t counter(enum counter which)
{
    return s.core->counters[which];
}

TEST(gossip_about_ourselves_or_the_sender_is_no_news)
{
    struct hs_link l = solo_members(&s);
    struct hs_hdr h = solo_hdr(1);
    struct hs_gossip g = {.ip = "127.0.0.7", .port = 1, .cport = 2, .flags = HS_NODE_FAIL};

    for (uint32_t i = 0; i < 2; i++) {
        g.id = solo_id(i);
        solo_ping(&s, l, HS_MSG_PING, &h, &g);
    }
    ck_assert_uint_eq(counter(COUNT_reports_added), 0);
}

TEST(a_section_with_an_invalid_id_is_skipped)
{
    struct hs_link l = solo_members(&s);
    struct hs_hdr h = solo_hdr(1);
    struct hs_gossip g = {.id = solo_id(9), .ip = "127.0.0.7", .port = 1, .cport = 2};

    g.id.hex[7] = '!';
    solo_ping(&s, l, HS_MSG_PING, &h, &g);
    ck_assert_uint_eq(counter(COUNT_gossip_skipped), 1);
    ck_assert_uint_eq(s.core->nodes_n, 4);
}

TEST(what_stands_before_an_invalid_id_is_skipped_with_it)
{
    struct hs_link l = solo_members(&s);
    struct hs_hdr h = solo_hdr(1);
    struct hs_gossip g[] = {
        {.id = solo_id(2), .ip = "127.0.0.2", .port = 1, .cport = 2, .flags = HS_NODE_FAIL},
        {.id = solo_id(9), .ip = "127.0.0.9", .port = 1, .cport = 2, .flags = HS_NODE_MASTER},
        {.id = solo_id(8), .ip = "127.0.0.8", .port = 1, .cport = 2, .flags = HS_NODE_MASTER},
    };

    g[2].id.hex[39] = 'G';
    solo_section(&s, l, &h, g, 3);
    ck_assert_uint_eq(counter(COUNT_gossip_skipped), 1);
    ck_assert_uint_eq(counter(COUNT_reports_added), 0);
    ck_assert_uint_eq(s.core->nodes_n, 4);
    g[2].id.hex[39] = '0';
    solo_section(&s, l, &h, g, 3);
    ck_assert_uint_eq(counter(COUNT_gossip_skipped), 1);
    ck_assert_uint_eq(counter(COUNT_reports_added), 1);
    ck_assert_uint_eq(s.core->nodes_n, 6);
}

TEST(a_stranger_named_twice_in_a_section_is_added_once)
{
    struct hs_link l = solo_members(&s);
    struct hs_hdr h = solo_hdr(1);
    struct hs_gossip g[2] = {
        {.id = solo_id(9), .ip = "127.0.0.9", .port = 1, .cport = 2, .flags = HS_NODE_MASTER}};

    g[1] = g[0];
    solo_section(&s, l, &h, g, 2);
    ck_assert_uint_eq(s.core->nodes_n, 5);
}

TEST(an_answer_from_the_future_is_not_believed)
{
    struct hs_link l = solo_members(&s);
    struct hs_hdr h = solo_hdr(1);
    uint32_t now_s = (uint32_t)(s.now.wall.ms / 1000);
    struct hs_gossip g = {.id = solo_id(2), .ip = "127.0.0.1", .port = 7000, .cport = 17002};

    s.core->hot[2].ping_sent = 0;
    g.flags = HS_NODE_MASTER;
    g.pong_received = now_s + 1;
    solo_ping(&s, l, HS_MSG_PING, &h, &g);
    ck_assert_int_lt(pong_at(s.core, 2), s.now.mono.ms);
    g.pong_received = now_s;
    solo_ping(&s, l, HS_MSG_PING, &h, &g);
    ck_assert_int_eq(pong_at(s.core, 2), s.now.mono.ms - s.now.wall.ms % 1000);
}

TEST(a_section_longer_than_the_table_is_cut_and_counted)
{
    static uint8_t frame[16384];
    struct hs_hdr h = solo_hdr(1);
    struct hs_gossip g = {.id = solo_id(2), .ip = "127.0.0.1", .port = 7000, .cport = 17002};
    uint32_t n = s.opts.nodes_max + 8;
    const uint64_t *values;
    struct hs_view v;

    solo_start(&s, solo_topo(3));
    hs_wire_build_hdr(frame, &h);
    for (uint32_t i = 0; i < n; i++)
        hs_wire_put_gossip(frame + HS_HDR_LEN + i * HS_GOSSIP_LEN, &g);
    uint32_t len = HS_HDR_LEN + n * HS_GOSSIP_LEN;
    hs_wire_finish(frame, HS_MSG_PING, (uint16_t)n, 0, len);
    ck_assert_int_eq(hs_wire_check(frame, len, &v), HS_WIRE_OK);
    struct hs_link l = solo_accept(&s);
    solo_step(&s, &(struct hs_event){.type = HS_EV_RECV, .recv.link = l, .recv.msg = &v});
    uint32_t counters_n = hs_core_counters(s.core, &values);
    for (uint32_t i = 0; i < counters_n; i++)
        if (strcmp(hs_core_counter_name(i), "gossip_cut") == 0)
            ck_assert_uint_eq(values[i], 8);
}

static struct hs_gossip entry(uint32_t i, uint16_t flags)
{
    struct hs_gossip g = {
        .id = solo_id(i), .ip = "127.0.0.1", .port = 7000, .cport = 17000, .flags = flags};

    g.cport = (uint16_t)(17000 + i);
    return g;
}

static void suspect(uint16_t ix)
{
    s.core->out = &s.acts;
    core_node_flags(s.core, ix, HS_NODE_PFAIL, 0);
}

TEST(gossip_without_an_address_moves_nobody)
{
    struct hs_topo *boot = solo_topo(3);
    struct hs_hdr h = solo_hdr(1);
    struct hs_gossip g = entry(2, HS_NODE_MASTER | HS_NODE_NOADDR);

    solo_start(&s, boot);
    suspect(2);
    struct hs_link l = solo_accept(&s);
    g.cport = 18000;
    solo_ping(&s, l, HS_MSG_PING, &h, &g);
    ck_assert(core_node_address_is(s.core, 2, "127.0.0.1", 7000, 0, 17002));
    g.flags = HS_NODE_MASTER;
    g.ip = "not an ip";
    solo_ping(&s, l, HS_MSG_PING, &h, &g);
    ck_assert(core_node_address_is(s.core, 2, "127.0.0.1", 7000, 0, 17002));
    g.ip = "127.0.0.1";
    solo_ping(&s, l, HS_MSG_PING, &h, &g);
    ck_assert(core_node_address_is(s.core, 2, "127.0.0.1", 7000, 0, 18000));
}

TEST(reports_after_the_verdict_change_nothing)
{
    struct hs_topo *boot = solo_topo(4);
    struct hs_hdr h = solo_hdr(1);
    struct hs_gossip g = entry(3, HS_NODE_MASTER | HS_NODE_PFAIL);

    boot->owner[0] = 0;
    boot->owner[1] = 1;
    boot->owner[2] = 2;
    boot->nodes[3].flags |= HS_NODE_FAIL;
    solo_start(&s, boot);
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, &g);
    ck_assert(has_flag(s.core, 3, HS_NODE_FAIL));
    ck_assert(!has_flag(s.core, 3, HS_NODE_PFAIL));
    ck_assert_uint_eq(s.core->fails.queue_n, 0);
}

TEST(a_node_called_master_and_replica_at_once_is_taken_for_a_master)
{
    struct hs_hdr h = solo_hdr(1);
    struct hs_gossip g = {.id = solo_id(2), .ip = "127.0.0.1", .port = 7000, .cport = 17002};

    solo_start(&s, solo_topo(2));
    g.flags = HS_NODE_MASTER | HS_NODE_SLAVE;
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, &g);
    uint16_t ix = core_index_find(s.core, g.id.hex);
    ck_assert_uint_ne(ix, NIL16);
    ck_assert_uint_eq(s.core->hot[ix].flags, HS_NODE_MASTER);
}

FIXTURE(.setup = setup, .teardown = teardown);
