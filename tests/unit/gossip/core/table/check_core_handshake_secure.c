/* Peers that accept a connection, but are slow to finish the TLS handshake. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

enum { PEER = 1, T = 1000, TLS_MS = 10000, LIMIT_MS = 5 * 60 * 1000 };

static struct solo s;

static void start(struct hs_topo *boot, uint32_t mesh_nodes)
{
    solo_init(&s);
    s.conf.tls_cluster = true;
    s.conf.node_timeout_ms = T;
    s.opts.mesh_nodes = mesh_nodes;
    solo_start(&s, boot);
}

static void teardown(void)
{
    solo_fini(&s);
}

static void pass(int64_t ms)
{
    solo_ticks(&s, (int)(ms / TICK_MS));
}

/* Waits until the core has dialled that node. */
static struct hs_dial dial_to(uint16_t ix)
{
    for (int i = 0; i < 100 && !is_dialling(s.core, ix); i++)
        pass(TICK_MS);
    ck_assert(is_dialling(s.core, ix));
    return (struct hs_dial){.node = ix, .gen = s.core->details[ix].dial_gen};
}

static struct hs_dial accepted_by(uint16_t ix)
{
    struct hs_dial d = dial_to(ix);

    solo_step(&s, &(struct hs_event){.type = HS_EV_SECURING, .securing = d});
    return d;
}

static void fails(struct hs_dial d, bool is_busy)
{
    solo_step(&s,
              &(struct hs_event){.type = HS_EV_DIAL_FAILED,
                                 .dial_failed.dial = d,
                                 .dial_failed.outcome = is_busy ? HS_DIAL_HUNG : HS_DIAL_ERROR});
}

static void meet(void)
{
    struct hs_cmd cmd = {
        .type = HS_CMD_MEET, .meet.ip = "127.0.0.9", .meet.port = 7000, .meet.cport = 17000};

    start(solo_topo(1), 0);
    ck_assert_int_eq(solo_command(&s, cmd), HS_CMD_OK);
}

static bool is_meeting(void)
{
    return s.core->handshakes_n == 1;
}

TEST(a_meet_waits_for_a_slow_handshake_and_for_the_reply)
{
    meet();
    struct hs_dial d = accepted_by(PEER);
    pass(TLS_MS - T);
    solo_connected(&s, d);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_MEET), 1);
    pass(TLS_MS - T);
    ck_assert(is_meeting());
    pass(2 * T);
    ck_assert(!is_meeting());
}

TEST(a_meet_with_a_busy_peer_is_repeated_for_five_minutes)
{
    meet();
    int64_t began = s.core->now.mono.ms;
    while (s.core->now.mono.ms - began < LIMIT_MS - TLS_MS) {
        struct hs_dial d = accepted_by(PEER);
        pass(2 * T);
        fails(d, true);
    }
    accepted_by(PEER);
    pass(TLS_MS + T);
    ck_assert(!is_meeting());
}

TEST(a_meet_with_a_busy_peer_outlasts_other_failures_for_a_minute)
{
    meet();
    fails(accepted_by(PEER), true);
    struct hs_dial d = accepted_by(PEER);
    pass(TLS_MS);
    struct hs_link l = solo_connected(&s, d);
    solo_step(&s, &(struct hs_event){.type = HS_EV_LINK_DOWN, .link_down = l});
    pass(45000);
    ck_assert(is_meeting());
    pass(TLS_MS);
    ck_assert(!is_meeting());
}

/* 0: the host is silent. 1: we refuse the peer's certificate. 2: the peer refuses ours. */
TEST(a_meet_that_fails_for_another_reason_ends_after_the_node_timeout, .loops = 3)
{
    meet();
    if (_i == 1)
        fails(accepted_by(PEER), false);
    if (_i == 2) {
        struct hs_link l = solo_connected(&s, accepted_by(PEER));
        solo_step(&s, &(struct hs_event){.type = HS_EV_LINK_DOWN, .link_down = l});
    }
    pass(T + 2 * TICK_MS);
    ck_assert(!is_meeting());
}

TEST(a_meet_is_repeated_if_the_peer_evicts_the_connection_before_reading_it)
{
    meet();
    struct hs_link l = solo_connected(&s, accepted_by(PEER));
    pass(2 * T);
    solo_step(&s, &(struct hs_event){.type = HS_EV_LINK_DOWN, .link_down = l});
    solo_connected(&s, accepted_by(PEER));
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_MEET), 1);
}

TEST(the_first_reply_of_a_direct_member_may_take_as_long_as_a_handshake)
{
    start(solo_topo(2), 0);
    solo_connected(&s, accepted_by(PEER));
    pass(TLS_MS - T);
    ck_assert(!has_flag(s.core, PEER, HS_NODE_PFAIL));
    ck_assert_uint_eq(s.core->counters[COUNT_links_reset], 0);
    pass(2 * T);
    ck_assert(has_flag(s.core, PEER, HS_NODE_PFAIL));
    ck_assert_uint_eq(s.core->counters[COUNT_links_reset], 1);
}

/* 0: it has replied before. 1: its host does not answer. */
TEST(any_other_direct_member_is_pfail_after_the_node_timeout, .loops = 2)
{
    struct hs_hdr h = solo_hdr(PEER);

    start(solo_topo(2), 0);
    if (_i == 0)
        solo_ping(&s, solo_connected(&s, accepted_by(PEER)), HS_MSG_PONG, &h, NULL);
    else
        fails(dial_to(PEER), false);
    pass(2 * T);
    ck_assert(has_flag(s.core, PEER, HS_NODE_PFAIL));
}

/* Returns the dial to the only successor. */
static struct hs_dial start_sparse(void)
{
    start(solo_topo(2), 2);
    ck_assert(is_overlay(s.core, PEER));
    return accepted_by(PEER);
}

TEST(a_successor_becomes_suspect_only_when_its_handshake_fails)
{
    struct hs_dial d = start_sparse();

    pass(TLS_MS - T);
    ck_assert_uint_eq(s.core->mesh.entries[PEER].status, HS_MESH_ALIVE);
    fails(d, true);
    pass(T);
    ck_assert_uint_eq(s.core->mesh.entries[PEER].status, HS_MESH_SUSPECT);
    for (int k = 0; k < RINGS; k++) /* its host answered, so this is no partition */
        ck_assert_uint_eq(s.core->mesh.rings[k].misses, 0);
}

/* As a proxy does that terminates TLS in front of a dead member. */
TEST(handshakes_without_a_reply_keep_no_member_alive)
{
    struct hs_dial d = start_sparse();

    for (int i = 0; i < 10 && s.core->mesh.entries[PEER].status == HS_MESH_ALIVE; i++) {
        struct hs_link l = solo_connected(&s, d);
        solo_step(&s, &(struct hs_event){.type = HS_EV_LINK_DOWN, .link_down = l});
        d = accepted_by(PEER);
    }
    ck_assert_uint_eq(s.core->mesh.entries[PEER].status, HS_MESH_SUSPECT);
}

TEST(a_slow_handshake_extends_the_timeout)
{
    struct hs_dial d = start_sparse();

    pass(3 * T);
    solo_connected(&s, d);
    ck_assert_int_ge(core_mesh_timeout_ms(s.core), 12 * T);
}

TEST(a_dial_that_heals_is_not_abandoned_during_its_handshake)
{
    start(solo_topo(2), 2);
    core_mesh_raise(s.core, PEER, HS_MESH_FAIL);
    pass(T);
    struct hs_dial d = accepted_by(PEER);
    pass(TLS_MS - T);
    ck_assert_uint_eq(s.core->details[PEER].dial_gen, d.gen);
    ck_assert_uint_eq(cold_of(s.core, PEER)->link_state, LINK_SECURING);
}

FIXTURE(.teardown = teardown);
