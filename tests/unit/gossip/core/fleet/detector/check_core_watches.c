/* check_core_watches.c - which failures of a link make a fleet member suspect its peer.
 *
 * These are the rules 1, 2 and 3 of docs/internals/fleet-detector.md.
 */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_fleet.h"

enum { PEER = 2 };

static void run_until_dialled(uint32_t i)
{
    for (int k = 0; k < 100 && peers[i].dials_n == 0; k++)
        run(FLUSH_MS);
    ck_assert_uint_eq(peers[i].dials_n, 1);
}

/* PEER is no neighbour. In a fleet of three, the core wants a link to it. */
static void start_with_distant_peer(void)
{
    silence(PEER, PEER);
    start_with(1);
    record_arrives(PEER);
}

static enum hs_mesh_status status_after(int64_t ms)
{
    run(ms);
    return peers[PEER].told_status;
}

TEST(a_refused_connection_means_gone_unless_the_restart_timeout_is_off, .loops = 2)
{
    s.conf.restart_timeout_ms = _i == 0 ? RESTART_MS : 0;
    start_with(3);
    crashes(PEER);
    ck_assert_int_eq(status_after(FLUSH_MS), _i == 0 ? HS_MESH_GONE : HS_MESH_ALIVE);
    ck_assert_int_eq(status_after(2 * BEAT_MS), _i == 0 ? HS_MESH_GONE : HS_MESH_SUSPECT);
}

TEST(a_refused_connection_proves_nothing_about_a_neighbour)
{
    start_with_distant_peer();
    run_until_dialled(PEER);
    joins(PEER);
    dial_fails(PEER, (struct hs_event){.dial_failed.outcome = HS_DIAL_REFUSED});
    ck_assert_int_eq(status_after(FLUSH_MS), HS_MESH_ALIVE);
}

TEST(only_the_first_dial_gets_extra_time_for_its_tls_handshake, .loops = 2)
{
    bool has_failed_before = _i == 1;

    s.conf.has_key = true;
    start_with_distant_peer();
    run_until_dialled(PEER);
    if (has_failed_before) {
        dial_fails(PEER, (struct hs_event){0});
        peers[PEER].dials_n = 0;
        run_until_dialled(PEER);
    }
    step((struct hs_event){.type = HS_EV_SECURING, .securing = peers[PEER].dial});
    ck_assert_int_eq(status_after(TIMEOUT_MS), has_failed_before ? HS_MESH_SUSPECT : HS_MESH_ALIVE);
}

TEST(a_successor_without_an_address_becomes_suspect_without_a_dial)
{
    peers[PEER].ip = "";
    start_with_distant_peer();
    ck_assert_int_eq(status_after(2 * TIMEOUT_MS), HS_MESH_SUSPECT);
    ck_assert_uint_eq(peers[PEER].dials_n, 0);
}

TEST(an_inbound_link_that_never_greets_does_not_replace_the_dial)
{
    start_with_distant_peer();
    hello(connects(PEER), HS_MSG_PING);
    run_until_dialled(PEER);
    ck_assert(is_up(peers[PEER].in));
}

TEST(only_the_dialler_may_ask_to_close_a_link)
{
    start_with(1);
    joins(PEER);
    mesh_frame(peers[PEER].in, HS_MESH_CLOSING);
    ck_assert(!is_up(peers[PEER].in));
    run_until_dialled(PEER);
    hello(connects(PEER), HS_MSG_PING);
    mesh_frame(peers[PEER].out, HS_MESH_CLOSING);
    ck_assert(is_up(peers[PEER].out));
    ck_assert(is_up(peers[PEER].in));
}

TEST(a_successor_that_becomes_a_node_of_another_kind_is_lost)
{
    peers[PEER].fleet = 0;
    start_with_distant_peer();
    run_until_dialled(PEER);
    make_cluster_node(PEER, NAME, HS_MESH_NONE);
    peers[PEER].host = HOST_ANSWERS;
    accepts(PEER);
    run((UNCONFIRMED_TIMEOUTS + 1) * TIMEOUT_MS);
    ck_assert_int_ne(state_of(PEER), HS_MEMBER_OK);
}

/* Starts with nine neighbours, which stop answering. */
static void become_unhealthy(void)
{
    start_with(9);
    silence(1, 9);
    for (int k = 0; k < 100 && !view()->is_unhealthy; k++)
        run(FLUSH_MS);
    ck_assert(view()->is_unhealthy);
}

TEST(an_unhealthy_node_spreads_a_suspicion_only_after_it_has_recovered, .loops = 2)
{
    enum { LATE = 10 };

    become_unhealthy();
    peers[LATE].host = HOST_REFUSES;
    joins(LATE);
    closes(peers[LATE].in);
    run(FLUSH_MS);
    ck_assert_uint_gt(peers[LATE].dials_n, 0);
    ck_assert_int_eq(peers[LATE].told_status, HS_MESH_ALIVE);
    silence(LATE, LATE);
    if (_i == 1)
        joins(LATE); /* its frames arrive, but it answers no heartbeat */
    for (uint32_t i = 1; i <= 9; i++) {
        peers[i].host = HOST_ANSWERS;
        peers[i].version += 2;
        joins(i);
    }
    run(3 * TIMEOUT_MS);
    ck_assert(!view()->is_unhealthy);
    ck_assert_int_eq(peers[LATE].told_status, HS_MESH_SUSPECT);
}

TEST(an_unstable_member_is_a_successor_unless_it_is_suspected, .loops = 2)
{
    bool is_suspected = _i == 1;

    peers[PEER].life.hold_s = 60;
    start_with_distant_peer();
    if (is_suspected)
        status_arrives(PEER, HS_MESH_SUSPECT);
    else
        peers[PEER].host = HOST_ANSWERS;
    run(2 * TIMEOUT_MS);
    ck_assert_int_eq(fleet_is_successor(s.core, core_index_find(s.core, id_of(PEER))),
                     !is_suspected);
}

TEST(a_new_record_with_an_old_verdict_leaves_a_member_time_to_refute)
{
    start_with(3);
    peers[PEER].version += 2;
    failed_record_arrives(PEER, TIMEOUT_MS);
    run(3 * TIMEOUT_MS - 1);
    ck_assert_int_eq(state_of(PEER), HS_MEMBER_OK);
    run(1);
    ck_assert_int_eq(state_of(PEER), HS_MEMBER_FAIL);
}

TEST(a_node_with_a_score_repeats_a_request_that_a_talking_neighbour_has_not_answered)
{
    start_calm(3);
    silence(PEER, PEER);
    RUN_UNTIL(s.core->hot[ix_of(PEER)].ping_sent != 0);
    uint32_t asks_n = peers[PEER].asks_n;

    for (int k = 0; k < 10; k++) {
        if (k * BEAT_MS / 2 <= TIMEOUT_MS)
            ck_assert_uint_eq(peers[PEER].asks_n, asks_n); /* the reply may be under way */
        fleet_score(s.core, SCORE_MISSED);
        run(BEAT_MS / 2);
        mesh_frame(peers[PEER].in, 0);
    }
    ck_assert_uint_gt(peers[PEER].asks_n, asks_n);
}

/* The core watches every member whose link has just closed. */
TEST(a_full_table_of_watches_delays_new_links_and_loses_no_member)
{
    enum { EXTRA = WATCHES_MAX + 1, SEED };

    s.opts.nodes_max = SCRIPTED_MAX;
    silence(1, SEED);
    start_with(0);
    set_seed(SEED);
    s.skips_checks = true;
    for (uint32_t i = 1; i <= WATCHES_MAX; i++) {
        joins(i);
        closes(peers[i].in);
    }
    s.skips_checks = false;
    joins(EXTRA);
    ck_assert_uint_eq(COUNTER(pings_delayed), 1);
    add_record(SEED);
    mesh_frame(peers[EXTRA].in, HS_MESH_REPLY | HS_MESH_CLOSING);
    ck_assert(!is_up(peers[EXTRA].in));
    hello(accepts(SEED), HS_MSG_PONG);
    ck_assert(!is_up(peers[SEED].out));
    ck_assert_uint_eq(view()->nodes_n, SEED + 1);
}

FIXTURE(.setup = prepare_fleet, .teardown = stop);
