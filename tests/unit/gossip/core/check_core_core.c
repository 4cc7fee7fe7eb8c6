/* What a core takes from nodes.conf; and that nobody is accused of what was not heard while we, or
 * part of us, stood still. */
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

/* What waited is read before the next tick, which was due long ago. */
TEST(a_pause_is_noticed_once)
{
    struct hs_hdr h = solo_hdr(2);

    solo_start(&s, solo_topo(3));
    struct hs_link l = solo_accept(&s);
    s.now.mono.ms += 5000;
    for (int i = 0; i < 3; i++) {
        solo_ping(&s, l, HS_MSG_PING, &h, NULL);
        s.now.mono.ms += 1;
    }
    solo_tick(&s, 0);
    ck_assert_uint_eq(s.core->counters[COUNT_resumed], 1);
    s.now.mono.ms += 5000;
    solo_tick(&s, 0);
    ck_assert_uint_eq(s.core->counters[COUNT_resumed], 2);
}

/* What was suspected before the pause, and said of it in what waited to be read. */
TEST(after_a_pause_no_verdict_follows_from_what_was_thought_before)
{
    struct hs_topo *boot = solo_topo(4);
    struct hs_gossip g = {
        .id = solo_id(3), .ip = "127.0.0.1", .port = 7003, .cport = 17003, .flags = HS_NODE_PFAIL};
    int64_t timeout_ms = s.conf.node_timeout_ms;

    for (uint16_t i = 0; i < 4; i++)
        boot->owner[i] = i;
    solo_start(&s, boot);
    struct hs_link from[3] = {{0}, solo_accept(&s), solo_accept(&s)};
    s.core->out = &s.acts;
    core_mark_pfail(s.core, 3);
    s.now.mono.ms += 5 * timeout_ms;
    for (uint32_t i = 1; i < 3; i++) {
        struct hs_hdr h = solo_hdr(i);
        solo_ping(&s, from[i], HS_MSG_PING, &h, &g);
    }
    ck_assert_uint_eq(core_report_count(s.core, 3), 2);
    ck_assert_int_eq(has_flag(s.core, 3, HS_NODE_FAIL), false);
    s.now.mono.ms += timeout_ms / 2;
    struct hs_hdr h = solo_hdr(1);
    solo_ping(&s, from[1], HS_MSG_PING, &h, &g);
    ck_assert_int_eq(has_flag(s.core, 3, HS_NODE_FAIL), true);
}

static void deaf_tick(int64_t later_ms, int64_t deaf_ms)
{
    s.now.mono.ms += later_ms;
    s.now.wall.ms += later_ms;
    solo_step(&s, &(struct hs_event){.type = HS_EV_TICK, .tick.deaf_ms = deaf_ms});
}

static bool suspects(uint16_t ix)
{
    return has_flag(s.core, ix, HS_NODE_PFAIL);
}

TEST(nobody_is_accused_before_those_who_read_for_us_have_gone_on)
{
    int64_t timeout_ms = s.conf.node_timeout_ms, deaf_ms = 0;

    solo_start(&s, solo_topo(2));
    solo_connect(&s, 1); /* and asks */
    for (; deaf_ms < 5 * timeout_ms; deaf_ms += 100) {
        deaf_tick(100, deaf_ms);
        ck_assert(!suspects(1));
    }
    ck_assert_uint_eq(s.core->counters[COUNT_resumed], 1);
    /* It may have ended a moment before: what came is not here yet. */
    for (int64_t ms = 0; ms < timeout_ms / 2; ms += 100) {
        deaf_tick(100, 0);
        ck_assert(!suspects(1));
    }
    deaf_tick(200, 0);
    ck_assert(suspects(1));
    ck_assert_uint_eq(s.core->counters[COUNT_resumed], 1);
}

TEST(reading_that_stood_still_with_us_is_no_other_pause)
{
    int64_t timeout_ms = s.conf.node_timeout_ms;

    solo_start(&s, solo_topo(2));
    deaf_tick(2 * timeout_ms, 2 * timeout_ms);
    deaf_tick(100, 0);
    ck_assert_uint_eq(s.core->counters[COUNT_resumed], 1);
    for (int64_t ms = 100; ms <= timeout_ms; ms += 100) /* but one that goes on is */
        deaf_tick(100, 2 * timeout_ms + ms);
    ck_assert_uint_eq(s.core->counters[COUNT_resumed], 2);
}

TEST(names_and_ports_of_the_file_are_in_the_view_also_under_tls)
{
    struct hs_topo *boot = solo_topo(3), *t;
    char longest[HS_HOSTNAME_MAX + 40];
    uint32_t nodes, open, strings;

    memset(longest, 'n', sizeof(longest) - 1);
    longest[sizeof(longest) - 1] = '\0';
    boot->nodes[1].hostname = "h.example";
    boot->nodes[1].nodename = longest; /* as long as a file may have them, and longer */
    boot->nodes[1].client_ipv4 = "1.2.3.4";
    boot->nodes[1].tls_port = 7443;
    boot->nodes[2].cport = 0;
    s.conf.tls_cluster = true;
    solo_start(&s, boot);
    hs_core_topo_need(s.core, &nodes, &open, &strings);
    t = hs_topo_create(nodes, open, strings);
    hs_core_topology(s.core, s.now, t);
    ck_assert_str_eq(t->nodes[1].hostname, "h.example");
    ck_assert_uint_eq(strlen(t->nodes[1].nodename), HS_HOSTNAME_MAX);
    ck_assert_str_eq(t->nodes[1].client_ipv4, "1.2.3.4");
    ck_assert_uint_eq(t->nodes[1].port, 7000);
    ck_assert_uint_eq(t->nodes[1].tls_port, 7443);
    ck_assert((t->nodes[2].flags & HS_NODE_NOADDR) != 0);
    hs_topo_destroy(t);
}

TEST(a_suspicion_of_another_life_is_forgotten_and_a_verdict_is_not)
{
    struct hs_topo *boot = solo_topo(4);

    boot->nodes[2].flags |= HS_NODE_PFAIL;
    boot->nodes[3].flags |= HS_NODE_FAIL;
    solo_start(&s, boot);
    ck_assert(!has_flag(s.core, 2, HS_NODE_PFAIL));
    ck_assert(has_flag(s.core, 3, HS_NODE_FAIL));
    for (int64_t ms = 0; ms < s.conf.node_timeout_ms + 3 * TICK_MS; ms += TICK_MS)
        solo_tick(&s, TICK_MS);
    ck_assert(has_flag(s.core, 2, HS_NODE_PFAIL)); /* nobody answered us either */
}

TEST(a_node_loaded_without_a_shard_gets_one_of_its_own)
{
    struct hs_topo *boot = solo_topo(2);
    struct hs_hdr h = solo_hdr(1);

    memset(boot->nodes[0].shard_id, 0, HS_ID_LEN);
    memcpy(s.conf.hostname, "host.example", 13);
    solo_start(&s, boot);
    ck_assert(hs_wire_id_valid((const uint8_t *)s.core->shards[SELF].hex));
    h.mflags = HS_MFLAG_EXT_DATA;
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL);
    ck_assert_uint_eq(solo_msg(&s, HS_MSG_PONG, 0).ext_n, 2); /* host name, shard */
}

FIXTURE(.setup = setup, .teardown = teardown);
