/* check_core_watches_timing.c - the deadlines of heartbeats, dials and probes. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_fleet.h"

enum { PEER = 2 };

/* PEER is a successor without a link. Returns at the first dial. */
static void start_dialling(void)
{
    silence(PEER, PEER);
    start_calm(1);
    run(100);
    record_arrives(PEER);
    ck_assert_uint_eq(next_dial(), PEER);
}

static bool has_suspected(void)
{
    return COUNTER(mesh_suspicions) > 0;
}

TEST(a_neighbour_gets_a_heartbeat_at_the_first_beat_after_3100_ms_of_silence, .loops = 2)
{
    start_calm(9);
    uint32_t i = first_non_successor();

    run(900 + _i);
    mesh_frame(peers[i].in, 0);
    peers[i].asks_n = 0;
    ASSERT_AFTER(_i == 0 ? 3100 : 4099, peers[i].asks_n > 0);
}

TEST(every_neighbour_gets_a_heartbeat_at_each_beat_while_the_score_is_above_zero, .loops = 2)
{
    start_calm(9);
    for (uint32_t i = 1; i <= 9; i++)
        mesh_frame(peers[i].in, 0);
    if (_i == 1)
        fleet_score(s.core, SCORE_REFUTED);
    script.asks_n = 0;
    run(BEAT_MS);
    ck_assert_uint_eq(script.asks_n, _i == 0 ? 1 : 9);
}

/* The miss adds 2 to the score, and so half a beat to the margin. */
TEST(a_silent_neighbour_is_suspect_after_a_beat_and_loses_its_link_after_a_timeout, .loops = 2)
{
    start_calm(_i == 0);
    if (_i == 1) {
        set_seed(1);
        run_past_beat((int64_t)6 * BEAT_MS);
    }
    struct hs_link l = _i == 0 ? peers[1].in : peers[1].out;

    silence(1, 1);
    peers[1].asks_n = 0;
    RUN_UNTIL(peers[1].asks_n > 0);
    ASSERT_AFTER(1000, has_suspected());
    ASSERT_AFTER(2000 + 500, !is_up(l));
    ck_assert_uint_eq(COUNTER(links_reset), 1);
}

TEST(a_dial_is_missed_after_a_beat_and_a_mute_connection_is_closed_a_timeout_after_it_opens)
{
    start_dialling();
    ASSERT_AFTER(1000, has_suspected());
    run(5000);
    ck_assert_uint_eq(peers[PEER].dials_n, 1);
    accepts(PEER);
    ASSERT_AFTER(3000, !is_up(peers[PEER].out));
}

TEST(a_dial_gets_another_beat_when_the_host_accepts_the_connection)
{
    start_dialling();
    run(700);
    accepts(PEER);
    ASSERT_AFTER(1000, has_suspected());
}

TEST(a_pong_answers_the_dial_and_the_only_greeting_gets_a_beat_of_its_own)
{
    start_dialling();
    run(700);
    hello(accepts(PEER), HS_MSG_PONG);
    ASSERT_AFTER(1000, has_suspected());
    hello(peers[PEER].out, HS_MSG_PONG);
    ck_assert_uint_eq(peers[PEER].asks_n, 1);
}

TEST(the_pause_after_a_failed_dial_doubles_from_100_ms_to_1600_ms)
{
    static const int64_t pauses_ms[] = {100, 200, 400, 800, 1600, 1600};

    start_dialling();
    fleet_want(s.core, ix_of(PEER), 60000);
    for (int k = 0; k < ROWS(pauses_ms); k++) {
        run(10);
        dial_fails(PEER, (struct hs_event){0});
        fleet_review_soon(s.core); /* otherwise only the next beat would notice the failure */
        next_dial();
        ck_assert_int_eq(script.waited_ms, pauses_ms[k]);
    }
}

TEST(a_link_that_closes_is_dialled_again_at_once_if_its_peer_has_answered, .loops = 2)
{
    start_dialling();
    run(10);
    accepts(PEER);
    if (_i == 1)
        hello(peers[PEER].out, HS_MSG_PONG);
    run(100);
    closes(peers[PEER].out);
    ASSERT_AFTER(_i == 1 ? 0 : 100, peers[PEER].dials_n == 2);
}

TEST(a_new_link_that_closes_is_replaced_100_ms_after_its_first_reply)
{
    start_dialling();
    run(10);
    accepts(PEER);
    hello(peers[PEER].out, HS_MSG_PONG);
    run(10);
    closes(peers[PEER].out);
    ASSERT_AFTER(90, peers[PEER].dials_n == 2);
}

TEST(a_new_inbound_link_postpones_the_dial_by_a_beat)
{
    start_calm(1);
    run(100);
    record_arrives(PEER);
    hello(connects(PEER), HS_MSG_PING);
    ASSERT_AFTER(1000, peers[PEER].dials_n == 1);
}

TEST(a_neighbour_is_dialled_only_if_its_link_ends_without_notice, .loops = 2)
{
    start_calm(9);
    uint32_t i = first_non_successor();

    if (_i == 0)
        closes(peers[i].in);
    else
        mesh_frame(peers[i].in, HS_MESH_CLOSING);
    run(2 * BEAT_MS);
    ck_assert_uint_eq(peers[i].dials_n, _i == 0);
    ck_assert_int_eq(is_up(peers[i].out), _i == 0);
}

TEST(another_node_at_a_members_address_means_that_the_member_is_gone)
{
    start_dialling();
    struct hs_hdr other = header_of(PEER);

    other.sender = peers[9].id;
    hello_with(accepts(PEER), HS_MSG_PONG, other);
    run(FLUSH_MS);
    ck_assert_int_eq(peers[PEER].told_status, HS_MESH_GONE);
}

/* ---- shunning ---- */

static bool is_shunned(uint32_t i)
{
    step((struct hs_event){.type = HS_EV_TICK});
    return fleet_is_shunned(s.core, ix_of(i));
}

TEST(an_unreachable_member_that_refutes_is_dialled_once_more_and_shunned_for_20_timeouts,
     .loops = 2)
{
    start_dialling();
    if (_i == 0)
        RUN_UNTIL(has_suspected());
    dial_fails(PEER,
               (struct hs_event){.dial_failed.outcome = _i == 1 ? HS_DIAL_REFUSED : HS_DIAL_ERROR});
    run(200);
    uint32_t dials_n = peers[PEER].dials_n;

    refute(PEER, PEER);
    run(59999 - 200);
    ck_assert_uint_eq(peers[PEER].dials_n, dials_n + 1);
    ck_assert_uint_eq(COUNTER(mesh_suspicions), _i == 0);
    ck_assert(is_shunned(PEER));
    run(1);
    ck_assert(!is_shunned(PEER));
}

TEST(losses_end_the_shunning_at_most_once_in_two_timeouts)
{
    start_calm(5);
    for (uint32_t lost = 4; lost <= 5; lost++) {
        edit_past(s.core, ix_of(PEER))->shunned_until = NEVER;
        leaves(lost);
        ASSERT_AFTER(lost == 4 ? BEAT_MS : 2 * TIMEOUT_MS, !s.core->fleet.has_loss);
        ck_assert(!is_shunned(PEER));
    }
}

enum { NOTHING, NEW_PROCESS, LOSS, PARDONS };

TEST(a_new_process_or_a_loss_ends_the_shunning, .loops = PARDONS)
{
    start_calm(5);
    uint32_t i = successor(0), relay = i == 1 ? 2 : 1;

    crashes(i);
    run(10);
    silence(i, i);
    peers[i].life.process += _i == NEW_PROCESS;
    peers[i].version += 2;
    add_record(i);
    mesh_frame(peers[relay].in, 0);
    run(10);
    for (uint32_t other = 1; other <= 5 && _i == LOSS; other++)
        if (other != i)
            add_status(other, HS_MESH_SUSPECT, 0);
    mesh_frame(peers[relay].in, 0);
    run(10);
    if (_i == LOSS) {
        ck_assert(is_shunned(i));
        RUN_UNTIL(state_of(relay) == HS_MEMBER_PFAIL);
        run_past_beat(0);
    }
    ck_assert_int_eq(is_shunned(i), _i == NOTHING);
    ck_assert_int_eq(successor(0) == i, _i != NOTHING);
}

TEST(a_new_request_dials_without_the_pause_of_the_last_dial)
{
    start_dialling();
    run(10);
    dial_fails(PEER, (struct hs_event){0});
    fleet_unwatch(s.core, ix_of(PEER));
    fleet_want(s.core, ix_of(PEER), BEAT_MS);
    fleet_review_soon(s.core);
    run(10);
    ck_assert_uint_eq(peers[PEER].dials_n, 2);
}

/* ---- replies and the score ---- */

static const struct {
    uint32_t members_n;
    uint16_t hold_s; /* of peer 2 */
    int64_t reply_ms, score;
} replies[] = {{1, 0, 0, 5}, {2, 0, 0, 7}, {2, 60, 0, 7}, {2, 0, 1000, 7}, {2, 0, 1001, 8}};

TEST(a_reply_within_a_beat_lowers_the_score_by_1_or_by_3_from_the_only_member,
     .loops = ROWS(replies))
{
    peers[2].life.hold_s = replies[_i].hold_s;
    start_calm(replies[_i].members_n);
    silence(1, 2);
    fleet_score(s.core, SCORE_FAILED);
    mesh_frame(peers[1].in, HS_MESH_REPLY); /* nobody has asked for this reply */
    run(BEAT_MS + replies[_i].reply_ms);
    mesh_frame(peers[1].in, HS_MESH_REPLY);
    ck_assert_int_eq(core_fleet_margin_ms(s.core), 250 * replies[_i].score);
}

/* ---- probes ---- */

TEST(an_observer_dials_a_suspect_after_half_a_beat_and_the_margin, .loops = 2)
{
    start_with(1);
    records_arrive(2, 20);
    run_past_beat((int64_t)4 * BEAT_MS + 100);
    uint32_t i = 20;

    while (peers[i].dials_n > 0)
        i--;
    if (_i == 1)
        lag();
    suspect(i, i);
    ASSERT_AFTER(_i == 0 ? 500 : 620, peers[i].dials_n > 0);
    ck_assert_uint_eq(COUNTER(mesh_probes), 1);
}

TEST(an_observer_asks_once_per_beat_and_reports_after_half_a_timeout_without_a_reply, .loops = 2)
{
    start_calm(9);
    run(100);
    suspect(9, 9);
    run(TIMEOUT_MS);
    mesh_frame(peers[9].in, HS_MESH_REPLY);
    silence(9, 9);
    for (int k = 0; k < 2; k++) {
        peers[9].asks_n = 0;
        RUN_UNTIL(peers[9].asks_n > 0);
        ck_assert_int_le(script.waited_ms, BEAT_MS);
        ck_assert_int_ge(script.waited_ms, BEAT_MS - 100);
        if (k == 0)
            mesh_frame(peers[9].in, HS_MESH_REPLY);
    }
    run(1499);
    if (_i == 1)
        lag();
    ASSERT_AFTER(_i == 0 ? 1 : 121, peers[9].is_reported);
}

TEST(a_node_observes_only_the_five_members_before_it, .loops = 12)
{
    uint32_t i = 1 + (uint32_t)_i;

    start_calm(12);
    suspect(i, i);
    silence(i, i);
    run(TIMEOUT_MS);
    ck_assert_int_eq(peers[i].is_reported, i >= 8);
}

TEST(a_crash_is_reported_after_the_restart_timeout_unless_the_member_accepts_connections,
     .loops = 2)
{
    start_calm(9);
    run(100);
    if (_i == 0) {
        crashes(9);
        ASSERT_AFTER(RESTART_MS + 1, peers[9].is_reported); /* reviews are 1 ms apart */
    } else {
        status_arrives(9, HS_MESH_GONE);
        run(2 * TIMEOUT_MS);
        ck_assert(!peers[9].is_reported);
    }
}

FIXTURE(.setup = prepare_fleet, .teardown = stop);
