/* check_core_own_health.c - when a member refutes a suspicion, and holds itself down.
 *
 * These are the rules 3 and 11 of docs/internals/fleet-detector.md.
 */
/* test: group=compute jobs=quick,asan-nightly */
#include "fleet/fleet_calls.h"
#include "scripted_fleet.h"

enum {
    HOLD_DOWN_MS = 5000,
    MEMORY_MS = 10 * HOLD_DOWN_MS,
    RECOVERY_MS = 4 * BEAT_MS,          /* three neighbours take the score from 8 to 0 */
    STALL_MS = TIMEOUT_MS - BEAT_MS / 4 /* other members may have suspected this node meanwhile */
};

static void set_up(void)
{
    prepare_fleet();
    s.conf.hold_down_ms = HOLD_DOWN_MS;
}

static void run_late(int64_t ms)
{
    stall_past_tick(ms);
    run(0);
}

static bool refutes(enum hs_mesh_status status)
{
    uint64_t version = peers[SELF].version;

    status_arrives(SELF, status);
    run(FLUSH_MS);
    return peers[SELF].version > version;
}

/* The verdict follows the suspicion by a beat, so the observers have not heard the refutation. */
static void fail_once(void)
{
    struct hs_item verdict = {.type = HS_ITEM_STATUS,
                              .id = id_of(SELF),
                              .number = peers[SELF].version,
                              .small = HS_MESH_FAIL};

    status_arrives(SELF, HS_MESH_SUSPECT);
    run(BEAT_MS);
    add_item(verdict);
    mesh_frame(peers[1].in, 0);
    ck_assert(view()->is_unhealthy);
}

static void fail_twice(void)
{
    fail_once();
    run(RECOVERY_MS);
    fail_once();
    run(FLUSH_MS);
}

static void neighbours_turn_unhealthy(uint32_t n)
{
    for (uint32_t i = 1; i <= n; i++) {
        peers[i].flags |= HS_MESH_UNHEALTHY;
        mesh_frame(peers[i].in, 0);
    }
}

TEST(a_verdict_without_earlier_trouble_is_refuted_and_is_no_failure)
{
    start_with(3);
    ck_assert(refutes(HS_MESH_FAIL));
    ck_assert(!view()->is_unhealthy);
}

TEST(a_verdict_on_a_record_from_the_future_is_no_failure)
{
    start_with(3);
    run_late(STALL_MS);
    peers[SELF].version += 1000000;
    ck_assert(refutes(HS_MESH_FAIL));
    ck_assert(!view()->is_unhealthy);
}

TEST(the_status_alive_needs_no_refutation)
{
    start_with(3);
    ck_assert(!refutes(HS_MESH_ALIVE));
}

TEST(an_unhealthy_member_refutes_no_suspicion)
{
    start_with(3);
    fail_once();
    silence(1, 3); /* no reply lowers the score */
    ck_assert(!refutes(HS_MESH_SUSPECT));
}

TEST(an_unhealthy_suspect_still_announces_its_leave)
{
    start_with(3);
    fail_once();
    ck_assert(!refutes(HS_MESH_SUSPECT));
    command((struct hs_cmd){.type = HS_CMD_LEAVE});
    run(FLUSH_MS);
    ck_assert(peers[SELF].life.has_left);
}

TEST(a_third_failure_extends_the_hold)
{
    start_with(3);
    fail_twice();
    ck_assert_uint_eq(peers[SELF].life.hold_s, HOLD_DOWN_MS / 1000);
    run(RECOVERY_MS);
    fail_once();
    run(HOLD_DOWN_MS - FLUSH_MS);
    ck_assert_uint_eq(script.notes[HS_NOTE_STEADY], 0);
    ck_assert_uint_eq(COUNTER(fleet_holds), 1);
    run(RECOVERY_MS);
    ck_assert_uint_eq(peers[SELF].life.hold_s, 0);
}

TEST(no_hold_starts_while_half_of_the_fleet_is_unstable)
{
    peers[1].life.hold_s = peers[2].life.hold_s = 60;
    start_with(3);
    fail_twice();
    ck_assert_uint_eq(peers[SELF].life.hold_s, 0);
}

TEST(turning_holds_off_ends_the_current_hold)
{
    start_with(3);
    fail_twice();
    run(RECOVERY_MS);
    ck_assert(shown(SELF)->is_unstable);
    s.conf.hold_down_ms = 0;
    command((struct hs_cmd){.type = HS_CMD_CONF, .conf = &s.conf});
    run(FLUSH_MS);
    ck_assert(!shown(SELF)->is_unstable);
}

TEST(a_split_extends_a_hold_only_for_two_hold_times)
{
    for (uint32_t i = 1; i <= 3; i++)
        peers[i].life.reap_after_ms = 10 * MEMORY_MS;
    start_with(3);
    fail_twice();
    silence(1, 3);
    RUN_UNTIL(fleet_trusted_n(s.core) == 1);
    run(3 * HOLD_DOWN_MS - 2 * BEAT_MS);
    ck_assert(shown(SELF)->is_unstable);
    run(2 * BEAT_MS + FLUSH_MS);
    ck_assert(!shown(SELF)->is_unstable);
}

TEST(stalls_extend_a_hold_for_as_long_as_they_recur)
{
    start_with(3);
    fail_twice();
    for (int64_t ms = 0; ms < MEMORY_MS + 2 * HOLD_DOWN_MS; ms += STALL_MS + BEAT_MS) {
        run_late(STALL_MS);
        run(BEAT_MS);
    }
    ck_assert(shown(SELF)->is_unstable);
    ck_assert_uint_eq(script.notes[HS_NOTE_STEADY], 0);
}

static const struct {
    int64_t stall_ms, later_ms;
    bool is_failure;
} troubles[] = {{2499, 0, false}, {2500, 0, true}, {2500, 5999, true}, {2500, 6000, false}};

TEST(a_sudden_verdict_is_a_failure_for_two_timeouts_after_a_stall_of_2500_ms,
     .loops = ROWS(troubles))
{
    start_with(3);
    run_late(troubles[_i].stall_ms);
    run(troubles[_i].later_ms);
    status_arrives(SELF, HS_MESH_FAIL);
    ck_assert_int_eq(view()->is_unhealthy, troubles[_i].is_failure);
    status_arrives(SELF, HS_MESH_FAIL);
    ck_assert_uint_eq(COUNTER(fleet_holds), 0); /* a verdict counts once */
}

TEST(a_sudden_verdict_is_a_failure_from_the_second_beat_of_a_split, .loops = 2)
{
    start_calm(3);
    suspect(2, 3);
    run(1999 + _i);
    status_arrives(SELF, HS_MESH_FAIL);
    ck_assert_int_eq(view()->is_unhealthy, _i == 1);
}

TEST(a_verdict_less_than_a_beat_after_the_suspicion_is_no_failure)
{
    start_with(3);
    uint64_t suspected = peers[SELF].version;

    status_arrives(SELF, HS_MESH_SUSPECT);
    run(BEAT_MS - 1);
    peers[SELF].version = suspected;
    status_arrives(SELF, HS_MESH_FAIL);
    ck_assert(!view()->is_unhealthy);
}

TEST(a_failure_is_remembered_for_ten_holds_also_on_a_host_that_has_just_booted, .loops = 2)
{
    s.now.mono.ms = 1000;
    start_with(3);
    fail_once();
    run(MEMORY_MS - BEAT_MS - 1 + _i);
    ck_assert_uint_eq(COUNTER(fleet_holds), 0);
    fail_once();
    ck_assert_uint_eq(COUNTER(fleet_holds), _i == 0);
}

TEST(members_that_have_ended_do_not_count_towards_a_stable_fleet, .loops = 3)
{
    peers[2].life.hold_s = 60;
    start_with(3);
    if (_i == 1)
        leaves(3);
    if (_i == 2)
        status_arrives(3, HS_MESH_FAIL);
    fail_twice();
    ck_assert_uint_eq(COUNTER(fleet_holds), _i == 0);
}

TEST(a_hold_of_a_second_or_an_hour_is_announced_noted_and_published, .loops = 2)
{
    s.conf.hold_down_ms = _i == 0 ? 1000 : 3600000;
    start_with(9);
    ck_assert(!published_node(SELF)->is_unstable);
    fail_twice();
    ck_assert_uint_eq(peers[SELF].life.hold_s, _i == 0 ? 1 : 3600);
    ck_assert(published_node(SELF)->is_unstable);
    ck_assert_uint_eq(script.notes[HS_NOTE_UNSTABLE], 1);
    if (_i == 0)
        ASSERT_AFTER(1000 - FLUSH_MS, !published_node(SELF)->is_unstable);
    ck_assert_uint_eq(script.notes[HS_NOTE_STEADY], _i == 0);
}

TEST(an_extension_of_a_hold_is_announced_if_it_exceeds_half_of_the_hold, .loops = 2)
{
    start_with(9);
    fail_twice();
    run(2500 - FLUSH_MS + _i);
    uint64_t version = peers[SELF].version;

    step((struct hs_event){.type = HS_EV_TICK});
    fleet_troubled(s.core);
    run(FLUSH_MS);
    ck_assert_int_eq(peers[SELF].version > version, _i == 1);
}

TEST(only_a_held_member_with_a_silent_peer_doubts_its_reach, .loops = 2)
{
    start_with(9);
    if (_i == 1)
        fail_twice();
    run(BEAT_MS);
    ck_assert(!published()->doubts_reach);
    suspect(2, 2);
    run(2);
    ck_assert_int_eq(published()->doubts_reach, _i == 1);
}

enum { CUT_OFF_TOGETHER, ONE_IS_HEALTHY, NONE_REPLIES, SIDES };

TEST(an_unhealthy_member_refutes_a_verdict_after_two_beats_among_unhealthy_neighbours,
     .loops = SIDES)
{
    start_with(3);
    run_late(STALL_MS);
    run_past_beat(FLUSH_MS);
    uint64_t version = peers[SELF].version;

    status_arrives(SELF, HS_MESH_FAIL);
    neighbours_turn_unhealthy(_i == ONE_IS_HEALTHY ? 2 : 3);
    if (_i == NONE_REPLIES)
        silence(1, 3);
    for (int beats_n = 1; beats_n <= 2; beats_n++) {
        ck_assert_uint_eq(peers[SELF].version, version);
        fleet_score(s.core, SCORE_FAILED);
        run_past_beat(FLUSH_MS);
    }
    ck_assert(view()->is_unhealthy);
    ck_assert_int_eq(peers[SELF].version > version, _i == CUT_OFF_TOGETHER);
}

FIXTURE(.setup = set_up, .teardown = stop);
