/* How news of members get around among nodes that have digests: who is asked in a second,
 * who is told a lot, and what is told first. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

#include <stdio.h>

enum { NODES = 60, FULL = NODES / 10, FEW = 3 };

static struct solo s;

static struct hs_node_id id_of(uint32_t i)
{
    char text[HS_ID_LEN + 1];
    struct hs_node_id id;

    snprintf(text, sizeof(text), "%040u", i);
    memcpy(id.hex, text, HS_ID_LEN);
    return id;
}

static void setup(void)
{
    solo_init(&s);
    s.opts.nodes_max = 2 * NODES;
    s.opts.links_max = 8 * NODES;
    s.opts.connects_max = 20 * NODES;
    s.conf.digest_nodes = 1;
    s.conf.node_timeout_ms = 15000;
}

static void teardown(void)
{
    solo_fini(&s);
}

/* Members 0 to NODES - 1, in that order, of which the core is one. */
static void start_as(uint32_t self)
{
    struct hs_topo *boot = solo_topo(NODES);

    for (uint16_t i = 0; i < NODES; i++)
        boot->nodes[i].id = id_of(i == 0 ? self : i == self ? 0 : i);
    solo_start(&s, boot);
}

static struct hs_hdr hdr_of(uint16_t ix)
{
    struct hs_hdr h = solo_hdr(0);

    h.sender = s.core->hot[ix].id;
    h.cport = (uint16_t)(17000 + ix);
    h.mflags = HS_MFLAG_EXT_DATA;
    return h;
}

/* A message that shows that number. */
static void arrives(struct hs_link l, uint16_t type, const struct hs_hdr *h, uint64_t shown)
{
    hs_wire_build_hdr(s.frame, h);
    hs_put64(s.frame + HS_OFF_MEMBERS, shown);
    solo_complete_marks(s.frame);
    hs_wire_finish(s.frame, type, 0, 0, HS_HDR_LEN);
    solo_digest_arrives(&s, l);
}

/* A PING with a digest. */
static void asks(struct hs_link l, const struct hs_hdr *h)
{
    solo_digest(&s, h, NULL);
    solo_digest_arrives(&s, l);
}

static void connect_all(void)
{
    for (uint16_t i = 1; i < NODES; i++) {
        struct hs_hdr h = hdr_of(i);
        arrives(solo_connect(&s, i), HS_MSG_PONG, &h, s.core->members.hash);
    }
}

/* Node 2 on a connection of its own, to a core that is connected to all. */
static struct hs_link node_2_calls(struct hs_hdr *h)
{
    start_as(0);
    connect_all();
    *h = hdr_of(2);
    return solo_accept(&s);
}

static bool has_digest(const struct hs_view *v)
{
    struct hs_ext ext;

    for (uint32_t off = v->ext_off; hs_wire_ext_next(v, &off, &ext);)
        if (ext.type == HS_EXT_DIGEST)
            return true;
    return false;
}

static bool names(const struct hs_view *v, const struct hs_node_id *id)
{
    for (uint32_t i = 0; i < v->gossip_n; i++)
        if (memcmp(hs_view_gossip(v, i), id->hex, HS_ID_LEN) == 0)
            return true;
    return false;
}

/* ---- how much ---- */

TEST(the_first_message_on_a_connection_and_its_answer_tell_of_a_few)
{
    start_as(0);
    connect_all();
    struct hs_hdr h = hdr_of(2);
    solo_step(
        &s, &(struct hs_event){.type = HS_EV_LINK_DOWN, .link_down = cold_of(s.core, 1)->outbound});
    solo_connect(&s, 1);
    ck_assert_uint_eq(solo_msg(&s, HS_MSG_PING, 0).gossip_n, FEW);
    struct hs_link from = solo_accept(&s);
    for (int k = 0; k < 2; k++) {
        asks(from, &h);
        struct hs_view v = solo_msg(&s, HS_MSG_PONG, 0);
        ck_assert_uint_eq(v.gossip_n, FEW);
        ck_assert_int_eq(has_digest(&v), k > 0);
        s.now.mono.ms++;
    }
}

TEST(who_asks_without_a_digest_is_answered_without_one)
{
    struct hs_hdr h;
    struct hs_link from = node_2_calls(&h);

    asks(from, &h);
    s.now.mono.ms += TICK_MS;
    arrives(from, HS_MSG_PING, &h, s.core->members.hash);
    struct hs_view v = solo_msg(&s, HS_MSG_PONG, 0);
    ck_assert(!has_digest(&v));
    ck_assert_uint_eq(v.gossip_n, FEW);
}

TEST(a_stock_servers_ping_is_answered_as_the_protocol_has_it)
{
    struct hs_hdr h;
    struct hs_link from = node_2_calls(&h);

    for (int k = 0; k < 10; k++) {
        arrives(from, HS_MSG_PING, &h, 0);
        ck_assert_uint_eq(solo_msg(&s, HS_MSG_PONG, 0).gossip_n, FULL);
    }
}

TEST(so_many_messages_in_a_tick_tell_a_lot)
{
    struct hs_hdr h;
    struct hs_link from = node_2_calls(&h);

    s.now.mono.ms = (s.now.mono.ms / TICK_MS + 2) * TICK_MS;
    asks(from, &h); /* the first one */
    for (uint32_t tick = 0; tick < 2; tick++) {
        uint32_t told = 0;
        for (int k = 1; k <= 20; k++) {
            s.now.mono.ms++;
            asks(from, &h);
            struct hs_view v = solo_msg(&s, HS_MSG_PONG, 0);
            told += has_digest(&v);
        }
        ck_assert_uint_eq(told, 4);
        ck_assert_uint_eq(s.core->counters[COUNT_pings_short], 16 * (tick + 1));
        s.now.mono.ms = (s.now.mono.ms / TICK_MS + 1) * TICK_MS;
    }
}

TEST(a_stranger_that_knows_all_of_us_needs_to_hear_of_few)
{
    start_as(0);
    connect_all();
    struct hs_hdr h = solo_hdr(0);
    h.sender = id_of(NODES);
    uint64_t us_and_it = s.core->members.hash + hs_wire_id_hash(0, h.sender.hex);
    arrives(solo_accept(&s), HS_MSG_PING, &h, us_and_it);
    ck_assert_uint_eq(solo_msg(&s, HS_MSG_PONG, 0).gossip_n, FEW);
    /* Nor does it get a digest, whatever it shows. */
    for (int k = 0; k < 20; k++) {
        arrives(solo_accept(&s), HS_MSG_PING, &h,
                k % 2 == 0 ? s.core->members.hash : us_and_it + 1);
        struct hs_view v = solo_msg(&s, HS_MSG_PONG, 0);
        ck_assert_uint_eq(v.gossip_n, FULL);
        ck_assert(!has_digest(&v));
    }
    ck_assert_uint_eq(s.core->counters[COUNT_pings_short], 0); /* members lose nothing by it */
}

/* ---- what ---- */

TEST(who_knows_others_hears_of_who_came_last)
{
    struct hs_hdr h;
    struct hs_link from = node_2_calls(&h);

    struct hs_gossip g = {.id = id_of(NODES),
                          .ip = "10.0.0.9",
                          .port = 7000,
                          .cport = 17000,
                          .flags = HS_NODE_MASTER};
    solo_ping(&s, from, HS_MSG_PING, &h, &g);
    ck_assert_uint_eq(s.core->members.n, NODES + 1);
    for (int k = 0; k < 20; k++) {
        s.now.mono.ms += TICK_MS;
        arrives(from, HS_MSG_PING, &h, s.core->members.hash - hs_wire_id_hash(0, g.id.hex));
        struct hs_view v = solo_msg(&s, HS_MSG_PONG, 0);
        ck_assert(names(&v, &g.id));
        ck_assert_uint_eq(v.gossip_n, FULL);
    }
    solo_command(&s, (struct hs_cmd){.type = HS_CMD_FORGET, .id = g.id});
    s.now.mono.ms += TICK_MS;
    arrives(from, HS_MSG_PING, &h, s.core->members.hash + 1);
    struct hs_view v = solo_msg(&s, HS_MSG_PONG, 0);
    ck_assert(!names(&v, &g.id));
}

/* ---- who is asked ---- */

static uint32_t rank_asked(void)
{
    uint32_t asked = 0, rank = 0;

    for (uint16_t i = 1; i < NODES; i++) {
        if (solo_pings_to(&s, i) > 0) {
            rank = core_member_rank(s.core, i);
            asked++;
        }
    }
    ck_assert_uint_eq(asked, 1);
    return rank;
}

/* All answer at once, whomever they are asked by. */
static void all_answer(void)
{
    for (uint16_t i = 1; i < NODES; i++) {
        struct hs_hdr h = hdr_of(i);
        arrives(cold_of(s.core, i)->outbound, HS_MSG_PONG, &h, s.core->members.hash);
    }
}

/* Whom members 7 and 50 ask in a second is as many places behind them. */
TEST(everybody_is_asked_by_one_in_every_second)
{
    static const uint32_t selves[] = {7, 50};
    uint32_t places[2][10], others = 0;

    for (int who = 0; who < 2; who++) {
        start_as(selves[who]);
        connect_all();
        s.now.wall.ms = INT64_C(1700000000000);
        all_answer();
        s.core->tick.random_ping_at = s.now.mono.ms + 1000;
        for (int k = 0; k < 10; k++) {
            solo_tick(&s, 1000);
            places[who][k] = (rank_asked() + NODES - selves[who]) % NODES;
            all_answer();
        }
        solo_fini(&s);
        setup();
    }
    for (int k = 0; k < 10; k++) {
        ck_assert_uint_eq(places[0][k], places[1][k]);
        others += k > 0 && places[0][k] != places[0][k - 1];
    }
    ck_assert_uint_ge(others, 8);
    solo_start(&s, solo_topo(1));
}

TEST(who_shows_other_members_is_a_reason_to_ask_somebody)
{
    start_as(0);
    connect_all();
    all_answer();
    solo_tick(&s, TICK_MS);
    s.core->tick.random_ping_at = s.now.mono.ms + 2000;
    for (int odd = 0; odd < 2; odd++) {
        uint32_t asked = 0;
        for (int k = 0; k < 5; k++) {
            struct hs_hdr h = hdr_of(2);
            for (int often = 0; often < 9; often++)
                arrives(cold_of(s.core, 2)->outbound, HS_MSG_PONG, &h,
                        s.core->members.hash + (odd ? 1 : 0));
            solo_tick(&s, TICK_MS);
            ck_assert_uint_le(solo_sent(&s, HS_MSG_PING), 1);
            asked += solo_sent(&s, HS_MSG_PING);
            all_answer();
        }
        ck_assert(odd ? asked >= 3 : asked == 0);
    }
}

/* Somebody knows a node for good that nobody else knows: 128 times, and then only as often
 * as a second has passed. */
TEST(whom_we_miss_is_not_asked_for_forever)
{
    uint32_t asked = 0;

    start_as(0);
    connect_all();
    for (int k = 0; k < 400; k++) {
        struct hs_hdr h = hdr_of(2);
        all_answer();
        s.core->tick.random_ping_at = s.now.mono.ms + 1000;
        arrives(cold_of(s.core, 2)->outbound, HS_MSG_PONG, &h, s.core->members.hash + 1);
        solo_tick(&s, TICK_MS);
        asked += solo_sent(&s, HS_MSG_PING);
    }
    ck_assert_uint_ge(asked, 100);
    ck_assert_uint_le(asked, 128);
}

/* Node 2 says that node 3 answered so long ago, and has changed; we have heard from that
 * one 5 s ago. */
static const struct {
    uint16_t age_s;
    bool changed, asked;
} changes[] = {{1, true, true},
               {1, false, false},
               {3, true, false}, /* a quarter of a node timeout has to lie between the two */
               {9, true, false},
               {0xffff, true, false}};

TEST(who_is_said_to_have_changed_since_we_heard_from_it_is_asked, .loops = ROWS(changes))
{
    start_as(0);
    connect_all();
    all_answer();
    s.core->tick.random_ping_at = s.now.mono.ms + 10000;
    solo_tick(&s, 5000);
    uint16_t said = s.core->cache.summaries[s.core->hot[3].cache_pos].header_fingerprint;
    struct hs_hdr h = hdr_of(2);
    uint8_t *entry = solo_digest(&s, &h, NULL) + 3 * HS_DIGEST_ENTRY_LEN;
    hs_put16(entry, changes[_i].age_s);
    hs_put16(entry + 2, (uint16_t)(said + (changes[_i].changed ? 1 : 0)));
    hs_put16(s.frame + HS_OFF_TYPE, HS_MSG_PONG);
    solo_digest_arrives(&s, cold_of(s.core, 2)->outbound);
    solo_tick(&s, TICK_MS);
    ck_assert_uint_eq(solo_pings_to(&s, 3), changes[_i].asked);
}

FIXTURE(.setup = setup, .teardown = teardown);
