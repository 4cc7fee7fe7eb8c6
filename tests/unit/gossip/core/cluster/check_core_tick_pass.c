/* When those who are well are asked: the pass over them, and what a jump of the wall
 * clock changes in it. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

enum { PEERS = 31 };

static struct solo s;
static struct hs_link to[PEERS + 1];
static int64_t heard_ms[PEERS + 1]; /* when it last answered, or others said so */

static void setup(void)
{
    solo_init(&s);
}

static void teardown(void)
{
    solo_fini(&s);
}

static void answer(uint16_t ix)
{
    struct hs_hdr h = solo_hdr(ix);

    solo_ping(&s, to[ix], HS_MSG_PONG, &h, NULL);
    heard_ms[ix] = s.now.mono.ms;
}

/* That many peers, connected to; all answered in this moment. */
static void start(uint16_t peers)
{
    solo_start(&s, solo_topo(peers + 1));
    for (uint16_t ix = 1; ix <= peers; ix++)
        to[ix] = solo_connect(&s, ix);
    for (uint16_t ix = 1; ix <= peers; ix++)
        answer(ix);
    s.core->tick.random_ping_at = s.now.mono.ms + 100000;
}

/* To the next moment the core asks for, and no random PING then. */
static void go_on(void)
{
    s.core->tick.random_ping_at = s.now.mono.ms + 100000;
    solo_tick(&s, hs_core_next_tick(s.core).ms - s.now.mono.ms);
}

static bool is_asked(uint16_t ix)
{
    return s.core->hot[ix].ping_sent != 0;
}

static int64_t half_timeout_ms(void)
{
    return (int64_t)s.conf.node_timeout_ms / 2;
}

/* ---- the pass ---- */

TEST(who_is_not_heard_of_for_half_a_timeout_is_pinged_within_a_pause)
{
    uint32_t asked_n = 0;

    start(PEERS);
    for (int64_t end = s.now.mono.ms + 20000; s.now.mono.ms < end;) {
        bool before[PEERS + 1], is_reply_due = false;
        for (uint16_t ix = 1; ix <= PEERS; ix++) {
            before[ix] = is_asked(ix);
            is_reply_due = is_reply_due || before[ix];
        }
        if (is_reply_due)
            solo_tick(&s, sooner(hs_core_next_tick(s.core).ms - s.now.mono.ms, TICK_MS));
        else
            go_on();
        for (uint16_t ix = 1; ix <= PEERS; ix++) {
            int64_t silent_ms = s.now.mono.ms - heard_ms[ix];
            ck_assert(before[ix] || !is_asked(ix) || silent_ms > half_timeout_ms());
            /* A tick for the pause, one for the bound of PINGs in a tick. */
            ck_assert(is_asked(ix) || silent_ms <= half_timeout_ms() + 2 * TICK_MS);
            asked_n += !before[ix] && is_asked(ix);
            if (before[ix] && s.now.mono.ms % 7 == ix % 7)
                answer(ix); /* sooner or later, so that they drift apart */
        }
    }
    ck_assert_uint_gt(asked_n, PEERS * 15);
}

/* Those at the gossip cache's first places are not due yet when the pass comes by; then it
 * meets its bounds, twice in this tick. */
TEST(who_was_passed_before_a_bound_was_met_is_not_forgotten)
{
    uint16_t first[4];

    start(PEERS);
    for (uint32_t i = 0; i < 4; i++)
        first[i] = s.core->cache.nodes[i];
    solo_tick(&s, TICK_MS);
    for (uint32_t i = 0; i < 4; i++)
        answer(first[i]);
    int64_t due = s.now.mono.ms + half_timeout_ms();
    while (s.now.mono.ms < due + 2 * TICK_MS)
        go_on();
    for (uint16_t ix = 1; ix <= PEERS; ix++)
        ck_assert(is_asked(ix));
}

/* A PING carries a section, and the first one after a while puts the gossip cache in order. */
TEST(nobody_slips_past_the_pass_while_the_cache_is_put_in_order)
{
    enum { FEW = 6 };

    start(FEW);
    s.core->out = &s.acts;
    core_node_flags(s.core, s.core->cache.nodes[0], HS_NODE_PFAIL, 0);
    core_node_flags(s.core, s.core->cache.nodes[s.core->cache.healthy_n], 0, HS_NODE_PFAIL);
    ck_assert_uint_gt(s.core->order.unsorted_n, 0);
    s.core->order.sorted_at = s.now.mono.ms - 800;
    int64_t due = s.now.mono.ms + half_timeout_ms();
    while (s.now.mono.ms <= due)
        go_on();
    ck_assert_uint_eq(s.core->order.unsorted_n, 0);
    for (uint16_t ix = 1; ix <= FEW; ix++)
        ck_assert(is_asked(ix));
}

/* Each wake-up of an idle node costs more than what it does then. */
TEST(who_has_answered_is_not_looked_at_again)
{
    start(1);
    while (!is_asked(1))
        go_on();
    ck_assert_uint_ne(s.core->wheel.places[1].slot, NIL16);
    answer(1);
    ck_assert_uint_eq(s.core->wheel.places[1].slot, NIL16);
}

/* ---- the wall clock ---- */

static const int64_t jumps_ms[] = {3600000, -3600000, 150, -150, 1500, -1500, 0};
enum { JUMPS = sizeof(jumps_ms) / sizeof(jumps_ms[0]) };

TEST(what_is_told_of_answers_follows_the_wall_clock, .loops = JUMPS)
{
    struct hs_hdr h = solo_hdr(3);

    start(3);
    solo_tick(&s, 1234);
    s.now.wall.ms += jumps_ms[_i];
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL);
    struct hs_view v = solo_msg(&s, HS_MSG_PONG, 0);
    ck_assert_uint_eq(v.gossip_n, 2);
    for (uint16_t i = 0; i < v.gossip_n; i++) {
        const uint8_t *g = hs_view_gossip(&v, i);
        uint16_t ix = core_index_find(s.core, g + HS_G_ID);
        int64_t wall_ms = heard_ms[ix] + s.now.wall.ms - s.now.mono.ms;
        ck_assert_int_eq(hs_get32(g + HS_G_PONG_RECEIVED), wall_ms / 1000);
    }
}

/* A host without a battery starts there. Nobody answered before, or in a future. */
TEST(a_clock_put_back_to_1970_makes_no_answers_up)
{
    struct hs_hdr h = solo_hdr(3);

    start(3);
    solo_tick(&s, 5000);
    s.now.wall.ms = 1000;
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL);
    ck_assert_int_eq(pong_at(s.core, SELF), 0);
    for (uint16_t ix = 1; ix <= 2; ix++)
        ck_assert_int_eq(pong_at(s.core, ix), heard_ms[ix]);
    struct hs_view v = solo_msg(&s, HS_MSG_PONG, 0);
    ck_assert_uint_eq(v.gossip_n, 2);
    for (uint16_t i = 0; i < v.gossip_n; i++)
        ck_assert_uint_eq(hs_get32(hs_view_gossip(&v, i) + HS_G_PONG_RECEIVED), 0);
}

/* Of node 2 another one has heard, later than we have: in whole seconds. */
TEST(a_jump_of_the_wall_clock_neither_loses_nor_hurries_a_ping, .loops = JUMPS)
{
    struct hs_hdr h = solo_hdr(3);
    struct hs_gossip g = {
        .id = solo_id(2), .ip = "127.0.0.1", .port = 7000, .cport = 17002, .flags = HS_NODE_MASTER};

    s.conf.node_timeout_ms = 4000;
    start(3);
    solo_tick(&s, 1500);
    g.pong_received = (uint32_t)(s.now.wall.ms / 1000);
    solo_ping(&s, to[3], HS_MSG_PING, &h, &g);
    heard_ms[2] = s.now.mono.ms - s.now.wall.ms % 1000;
    ck_assert_int_eq(pong_at(s.core, 2), heard_ms[2]);
    s.now.wall.ms += jumps_ms[_i];
    for (int i = 0; i < 100 && !(is_asked(1) && is_asked(2)); i++) {
        go_on();
        for (uint16_t ix = 1; ix <= 2; ix++) {
            int64_t silent_ms = s.now.mono.ms - heard_ms[ix];
            ck_assert(!is_asked(ix) || silent_ms > half_timeout_ms());
            ck_assert(is_asked(ix) || silent_ms <= half_timeout_ms() + TICK_MS);
        }
    }
    ck_assert(is_asked(1) && is_asked(2));
}

/* Nobody answers; who is still to be dialed has not been asked yet. */
TEST(whom_we_had_no_time_to_connect_to_is_not_suspected)
{
    enum { N = 32 };
    uint32_t waiting = N - 1, suspects = 0;

    s.opts.connects_max = 2;
    s.conf.node_timeout_ms = 1000;
    solo_start(&s, solo_topo(N));
    while (waiting > 0) {
        solo_tick(&s, TICK_MS / 10);
        ck_assert_int_lt(s.now.mono.ms - s.core->state.started_at, 5000);
        waiting = suspects = 0;
        for (uint16_t ix = 1; ix < N; ix++) {
            bool is_suspect = has_flag(s.core, ix, HS_NODE_PFAIL);
            ck_assert(cold_of(s.core, ix)->link_state != LINK_NONE || !is_suspect);
            waiting += cold_of(s.core, ix)->link_state == LINK_NONE;
            suspects += is_suspect;
        }
    }
    ck_assert_uint_gt(suspects, 0); /* the first were dialed a node timeout ago */
    ck_assert_uint_lt(suspects, N - 1);
}

/* The connection is new, so neither its end nor a suspicion is near. */
TEST(a_first_answer_does_not_put_the_next_ping_off)
{
    struct hs_hdr h = solo_hdr(1);
    int64_t waited_ms = 0;

    solo_start(&s, solo_topo(2));
    solo_ping(&s, solo_connect(&s, 1), HS_MSG_PONG, &h, NULL);
    ck_assert_int_eq(s.core->hot[1].ping_sent, 0);
    s.core->tick.random_ping_at = s.now.mono.ms + 100000;
    do {
        solo_tick(&s, TICK_MS);
        waited_ms += TICK_MS;
    } while (solo_sent(&s, HS_MSG_PING) == 0 && waited_ms < 2 * s.conf.node_timeout_ms);
    ck_assert_int_le(waited_ms, s.conf.node_timeout_ms / 2 + 2 * TICK_MS);
}

FIXTURE(.setup = setup, .teardown = teardown);
