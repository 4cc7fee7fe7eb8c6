/* Of gossip that says no more than that nodes are healthy, no more is looked up than is needed. */
#include "core_solo.h"
#include "hs_test.h"

enum {
    TIMEOUT_MS = 5000,
    LONG = 100, /* entries of a section */
    /* Of the four nodes, each 256 times: what a node timeout has room for. */
    PER_TIMEOUT = 4 * 256,
};

static struct solo s;
static struct hs_link l;
static struct hs_hdr h;

static void setup(void)
{
    solo_init(&s);
    s.opts.nodes_max = 128;
    s.conf.node_timeout_ms = TIMEOUT_MS;
    s.conf.digest_nodes = 1;
    l = solo_members(&s);
    h = solo_hdr(1);
    solo_tick(&s, 1000); /* the nodes that it began with are not new any more */
    s.core->hot[2].ping_sent = s.core->hot[3].ping_sent = 0;
}

static void teardown(void)
{
    solo_fini(&s);
}

static struct hs_gossip healthy(uint32_t i)
{
    struct hs_gossip g = {
        .id = solo_id(i), .ip = "127.0.0.1", .port = 7000, .flags = HS_NODE_MASTER};

    g.cport = (uint16_t)(17000 + i);
    g.pong_received = (uint32_t)(s.now.wall.ms / 1000);
    return g;
}

/* So many long sections that say that node 2 is healthy. */
static void hear_of_2(uint32_t sections)
{
    struct hs_gossip g[LONG];

    for (uint32_t i = 0; i < LONG; i++)
        g[i] = healthy(2);
    while (sections-- > 0)
        solo_section(&s, l, &h, g, LONG);
}

/* Whether news of node 3 that stand at the end of a section are taken. */
static bool hears_of_3(void)
{
    struct hs_gossip g[2] = {healthy(2), healthy(3)};

    s.core->board.summaries[s.core->hot[3].board_pos].pong_s = 0;
    solo_section(&s, l, &h, g, 2);
    return s.core->board.summaries[s.core->hot[3].board_pos].pong_s != 0;
}

START_TEST(each_node_is_heard_of_so_often_in_a_node_timeout)
{
    hear_of_2(PER_TIMEOUT / LONG);
    ck_assert(hears_of_3());
    hear_of_2(1);
    ck_assert(!hears_of_3());
    solo_tick(&s, TICK_MS);
    ck_assert(hears_of_3());
    hear_of_2(1);
    ck_assert(!hears_of_3());
}
END_TEST

static const struct {
    uint32_t nodes_n, per_timeout;
} sizes[] = {{640, 640 * 256}, {1000, 640 * 256}, {2560, 640 * 256}, {3000, 3000 * 64}};

START_TEST(in_large_clusters_each_is_heard_of_less_often)
{
    solo_fini(&s);
    solo_init(&s);
    s.opts.nodes_max = sizes[_i].nodes_n;
    s.conf.node_timeout_ms = TIMEOUT_MS;
    struct hs_topo *boot = solo_voters(sizes[_i].nodes_n);
    for (uint32_t i = 1; i <= 3; i++)
        boot->nodes[i].id = solo_id(i);
    solo_start(&s, boot);
    l = solo_accept(&s);
    s.now.mono.ms += 1000;
    s.now.wall.ms += 1000;
    hear_of_2(sizes[_i].per_timeout / LONG - 1);
    ck_assert(hears_of_3());
    hear_of_2(2);
    ck_assert(!hears_of_3());
}
END_TEST

START_TEST(all_is_read_while_somebody_is_reported)
{
    struct hs_gossip g = healthy(2);

    hear_of_2(PER_TIMEOUT / LONG + 1);
    ck_assert(!hears_of_3());
    g.flags |= HS_NODE_PFAIL;
    solo_section(&s, l, &h, &g, 1);
    ck_assert_uint_eq(s.core->counters[COUNT_reports_added], 1);
    ck_assert(hears_of_3()); /* it takes the report of node 2 back, too */
    ck_assert_uint_eq(s.core->reports.suspects_n, 0);
    ck_assert(!hears_of_3());
}
END_TEST

START_TEST(a_section_with_a_suspect_is_read_whole)
{
    struct hs_gossip g[2] = {healthy(2), healthy(3)};

    hear_of_2(PER_TIMEOUT / LONG + 1);
    g[1].flags |= HS_NODE_FAIL;
    solo_section(&s, l, &h, g, 2);
    ck_assert_uint_eq(s.core->counters[COUNT_reports_added], 1);
}
END_TEST

START_TEST(all_is_read_while_nodes_are_new)
{
    struct hs_gossip g[2] = {healthy(5), healthy(6)};

    hear_of_2(PER_TIMEOUT / LONG + 1);
    solo_section(&s, l, &h, g, 2);
    ck_assert_uint_eq(s.core->nodes_n, 4); /* its turn comes with the next tick, */
    solo_tick(&s, TICK_MS);
    solo_section(&s, l, &h, g, 1);
    ck_assert_uint_eq(s.core->nodes_n, 5);
    hear_of_2(PER_TIMEOUT / LONG + 1); /* and then nothing is left out for a while */
    solo_section(&s, l, &h, g, 2);
    ck_assert_uint_eq(s.core->nodes_n, 6);
}
END_TEST

START_TEST(all_is_read_of_a_hearsayd_with_other_members)
{
    struct hs_gossip g = healthy(5);
    uint32_t len = HS_HDR_LEN + HS_GOSSIP_LEN;

    hear_of_2(PER_TIMEOUT / LONG + 1);
    solo_section(&s, l, &h, &g, 1);
    ck_assert_uint_eq(s.core->nodes_n, 4);
    hs_put64(s.frame + HS_OFF_MEMBERS, core_members_hash(s.core) + 1);
    solo_frame(&s, l, len);
    ck_assert_uint_eq(s.core->nodes_n, 5);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("core/gossip_calm");
    TCase *tc = tcase_create("gossip_calm");

    tcase_add_checked_fixture(tc, setup, teardown);
    tcase_add_test(tc, each_node_is_heard_of_so_often_in_a_node_timeout);
    tcase_add_loop_test(tc, in_large_clusters_each_is_heard_of_less_often, 0, 4);
    tcase_add_test(tc, all_is_read_while_somebody_is_reported);
    tcase_add_test(tc, a_section_with_a_suspect_is_read_whole);
    tcase_add_test(tc, all_is_read_while_nodes_are_new);
    tcase_add_test(tc, all_is_read_of_a_hearsayd_with_other_members);
    suite_add_tcase(suite, tc);
    return hs_test_main(suite);
}
