/* check_core_member_states.c - what records, statuses and doubts do to a member's state. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_fleet.h"

enum { PEER = 2 };
enum way_down { SUSPECTED, OVERDUE, HELD, FAILED, LEFT, WAYS };

static void take_down(enum way_down way)
{
    if (way == LEFT) {
        leaves(PEER);
    } else if (way == HELD) {
        peers[PEER].life.hold_s = 60;
        refute(PEER, PEER);
    } else {
        status_arrives(PEER, way == FAILED ? HS_MESH_FAIL : HS_MESH_SUSPECT);
    }
    if (way != SUSPECTED)
        RUN_UNTIL(hs_topo_member_state(published_node(PEER)) != HS_MEMBER_OK);
}

TEST(a_return_is_noted_according_to_the_state_that_it_ends, .loops = WAYS)
{
    bool had_ended = _i == FAILED || _i == LEFT, was_pfail = _i == OVERDUE || _i == HELD;

    start_calm(4);
    take_down((enum way_down)_i);
    peers[PEER].life.has_left = false;
    peers[PEER].life.hold_s = 0;
    refute(PEER, PEER);
    ck_assert_int_eq(hs_topo_member_state(published_node(PEER)), HS_MEMBER_OK);
    ck_assert_uint_eq(script.notes[HS_NOTE_FAIL_CLEARED], had_ended);
    ck_assert_uint_eq(COUNTER(fail_cleared), had_ended);
    ck_assert_uint_eq(script.notes[HS_NOTE_PFAIL_CLEARED], was_pfail);
    ck_assert_uint_eq(COUNTER(pfail_cleared), was_pfail);
    if (had_ended) {
        ck_assert_uint_eq(script.last_notes[HS_NOTE_FAIL_CLEARED].note.other,
                          _i == LEFT ? ix_of(PEER) : HS_NIL);
        ck_assert_int_eq(script.last_notes[HS_NOTE_FAIL_CLEARED].note.number, 0);
    }
}

TEST(a_flag_is_dated_and_saved_when_it_is_set, .loops = 2)
{
    start_calm(4);
    uint32_t saves_n = script.saves_n;

    take_down(_i == 0 ? OVERDUE : FAILED);
    int64_t set_ms = s.now.wall.ms;

    ck_assert_uint_eq(script.saves_n, saves_n + 1);
    ck_assert_uint_eq(hs_core_histogram(s.core, HS_CORE_AGREE_MS)->sum, _i == 0 ? 0 : 1500);
    run(10);
    refute(PEER, PEER);
    ck_assert_int_eq(shown(PEER)->pfail_ms, _i == 0 ? set_ms : 0);
    ck_assert_int_eq(shown(PEER)->fail_ms, _i == 0 ? 0 : set_ms);
}

TEST(a_suspicion_changes_no_snapshot)
{
    start_calm(4);
    uint64_t version = hs_core_version(s.core);

    suspect(PEER, PEER);
    ck_assert_uint_eq(hs_core_version(s.core), version);
}

TEST(a_verdict_is_sudden_unless_the_current_record_is_gone, .loops = 2)
{
    bool has_refuted = _i == 1;

    start_calm(4);
    status_arrives(PEER, HS_MESH_GONE);
    if (has_refuted)
        refute(PEER, PEER);
    status_arrives(PEER, HS_MESH_FAIL);
    ASSERT_AFTER(has_refuted ? 1500 : 0, state_of(PEER) == HS_MEMBER_FAIL);
}

TEST(a_verdict_applies_on_arrival_from_one_and_a_half_beats_after_the_suspicion, .loops = 2)
{
    start_calm(4);
    suspect(PEER, PEER);
    run(1499 + _i);
    status_arrives(PEER, HS_MESH_FAIL);
    ck_assert_int_eq(state_of(PEER), _i == 0 ? HS_MEMBER_OK : HS_MEMBER_FAIL);
}

static const struct {
    enum hs_mesh_status status;
    uint32_t down_ms;
    enum hs_member_state state;
} arrivals[] = {{HS_MESH_SUSPECT, 2999, HS_MEMBER_OK},
                {HS_MESH_SUSPECT, 3000, HS_MEMBER_PFAIL},
                {HS_MESH_FAIL, 0, HS_MEMBER_FAIL}};

TEST(a_new_member_gets_no_traffic_if_it_has_failed_or_was_suspected_for_a_timeout,
     .loops = ROWS(arrivals))
{
    start_calm(1);
    add_record(PEER);
    add_status(PEER, arrivals[_i].status, arrivals[_i].down_ms);
    mesh_frame(peers[1].in, 0);
    ck_assert_int_eq(state_of(PEER), arrivals[_i].state);
    if (arrivals[_i].state != HS_MEMBER_OK)
        ck_assert_int_eq(script.last_notes[HS_NOTE_PFAIL].note.number, arrivals[_i].down_ms);
}

TEST(a_member_shows_the_hold_and_the_throttle_of_its_record, .loops = 3)
{
    start_with(PEER);
    peers[PEER].life.hold_s = (uint16_t)_i;
    peers[PEER].life.is_throttled = true;
    peers[PEER].version = 2 * UINT64_C(1700000009000);
    record_arrives(PEER);
    ck_assert_int_eq(shown(PEER)->steady_ms, _i == 0 ? 0 : 1700000009000 + (int64_t)_i * 1000);
    ck_assert(shown(PEER)->is_throttled && !shown(SELF)->is_throttled);
}

static uint32_t heartbeats_after(uint32_t i, enum hs_mesh_status status)
{
    uint32_t asks_n = script.asks_n;

    if (status == HS_MESH_ALIVE)
        refute(i, i);
    else
        status_arrives(i, status);
    run(0);
    return script.asks_n - asks_n;
}

TEST(a_suspicion_tests_all_links_unless_another_has_done_so_within_two_beats, .loops = 2)
{
    start_calm(12);
    run(100);
    ck_assert_uint_eq(heartbeats_after(5, HS_MESH_ALIVE), 0);
    run(100);
    ck_assert_uint_eq(heartbeats_after(4, HS_MESH_GONE), 0);
    run(100);
    ck_assert_uint_eq(heartbeats_after(2, HS_MESH_SUSPECT), 12);
    run(2000 + _i);
    ck_assert_uint_eq(heartbeats_after(3, HS_MESH_SUSPECT), _i == 0 ? 0 : 12);
}

/* ---- doubts ---- */

/* As a part of a condition, keeps the core unhealthy although most peers answer. */
static bool is_kept_unhealthy(void)
{
    fleet_score(s.core, SCORE_FAILED);
    return true;
}

static bool is_doubted(uint32_t i)
{
    return fleet_is_doubted(s.core, ix_of(i));
}

static void crash_unnoticed(uint32_t first, uint32_t last)
{
    is_kept_unhealthy();
    for (uint32_t i = first; i <= last; i++)
        crashes(i);
    run(0);
    ck_assert(is_doubted(first) && is_doubted(last));
}

TEST(a_doubted_member_is_kept_and_is_reaped_two_timeouts_early_and_nobody_is_told)
{
    start_calm(9);
    run(100);
    crash_unnoticed(PEER, PEER);
    silence(PEER, PEER);
    ASSERT_AFTER(9000, is_kept_unhealthy() && state_of(PEER) == HS_MEMBER_PFAIL);
    ck_assert(shown(PEER)->is_kept);
    ck_assert_int_eq(script.last_notes[HS_NOTE_PFAIL].note.number,
                     9000 + 3000); /* with the wait for a reply */
    /* The next tick after that deadline is a beat, 900 ms later. */
    ASSERT_AFTER(REAP_MS - 6000 - 9000 + 900, is_kept_unhealthy() && !is_listed(PEER));
    ck_assert_int_eq(peers[PEER].told_status, HS_MESH_ALIVE);
}

TEST(bad_health_keeps_a_suspect_only_if_it_begins_within_a_timeout, .loops = 2)
{
    start_calm(9);
    run(100);
    suspect(PEER, PEER);
    run(2999 + _i);
    is_kept_unhealthy();
    ASSERT_AFTER(6001 - _i, is_kept_unhealthy() && state_of(PEER) == HS_MEMBER_PFAIL);
    ck_assert_int_eq(shown(PEER)->is_kept, _i == 0);
}

TEST(a_reply_of_one_doubted_member_ends_all_doubts_about_members_in_service)
{
    start_calm(9);
    run(100);
    for (uint32_t i = 1; i <= 9; i++)
        peers[i].flags = 0;
    crash_unnoticed(2, 4);
    hello(connects(3), HS_MSG_PING);
    mesh_frame(peers[3].in, HS_MESH_REPLY);
    ck_assert(!is_doubted(2) && !is_doubted(3) && !is_doubted(4));
}

TEST(a_doubted_member_without_traffic_needs_its_own_reply_or_a_healthy_neighbours_table, .loops = 2)
{
    bool has_unhealthy_neighbour = _i == 1;

    s.conf.keep_ms = 1000;
    start_calm(9);
    run(100);
    for (uint32_t i = 1; i <= 9; i++)
        peers[i].flags = 0;
    crash_unnoticed(2, 3);
    RUN_UNTIL(is_kept_unhealthy() && state_of(2) == HS_MEMBER_PFAIL);
    hello(connects(3), HS_MSG_PING);
    mesh_frame(peers[3].in, HS_MESH_REPLY);
    ck_assert_int_eq(state_of(3), HS_MEMBER_OK);
    ck_assert_int_eq(state_of(2), HS_MEMBER_PFAIL);
    if (has_unhealthy_neighbour)
        mesh_frame(peers[1].in, HS_MESH_TABLE_END | HS_MESH_UNHEALTHY);
    mesh_frame(peers[1].in, HS_MESH_TABLE_END);
    ck_assert_int_eq(state_of(2), has_unhealthy_neighbour ? HS_MEMBER_PFAIL : HS_MEMBER_OK);
    silence(2, 2);
    run(10);
    crash_unnoticed(4, 4);
    mesh_frame(peers[1].in, HS_MESH_TABLE_END); /* no member has replied since that doubt */
    ck_assert(is_doubted(4));
}

TEST(a_healthy_node_asks_a_doubted_neighbour_again_at_the_next_beat)
{
    start_calm(9);
    uint32_t i = first_non_successor();

    silence(i, i);
    RUN_UNTIL(is_kept_unhealthy() && is_doubted(i));
    ck_assert_uint_eq(COUNTER(mesh_suspicions), 0);
    s.core->fleet.must_test_links = false; /* that would ask the neighbour at once */
    peers[i].host = HOST_ANSWERS;
    while (core_fleet_margin_ms(s.core) > 0)
        fleet_score(s.core, SCORE_ANSWERED);
    mesh_frame(peers[i].in, 0);
    ASSERT_AFTER(BEAT_MS, !is_doubted(i));
}

TEST(a_reply_ends_the_other_doubts_only_with_three_working_links, .loops = 2)
{
    uint32_t linked_n = 1 + (uint32_t)_i;

    start_calm(linked_n);
    records_arrive(linked_n + 1, 9);
    fleet_doubt(s.core, ix_of(8));
    fleet_doubt(s.core, ix_of(9));
    hello(connects(9), HS_MSG_PING);
    mesh_frame(peers[9].in, HS_MESH_NEIGHBOUR | HS_MESH_REPLY | HS_MESH_UNHEALTHY);
    ck_assert(!is_doubted(9));
    ck_assert_int_eq(is_doubted(8), linked_n + 1 < RINGS);
}

FIXTURE(.setup = prepare_fleet, .teardown = stop);
