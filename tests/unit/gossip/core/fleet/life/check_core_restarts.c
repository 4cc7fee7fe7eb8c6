/* check_core_restarts.c - the grace of a planned restart, at the member and at the others. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_fleet.h"

enum { PEER = 2, GRACE_MS = 10000 };

static void announces_restart(uint32_t i, uint32_t grace_ms)
{
    peers[i].life.grace_ms = grace_ms;
    leaves(i);
}

TEST(a_member_is_ok_for_its_grace_and_then_fails_or_leaves, .loops = 2)
{
    start_calm(4);
    peers[PEER].life.leaves_after_grace = _i == 1;
    announces_restart(PEER, GRACE_MS);
    run(GRACE_MS - 1);
    ck_assert(state_of(PEER) == HS_MEMBER_OK && shown(PEER)->is_restarting);
    ck_assert_uint_eq(script.notes[HS_NOTE_RESTARTS], 1);
    run(1);
    ck_assert_int_eq(state_of(PEER), _i == 1 ? HS_MEMBER_LEFT : HS_MEMBER_FAIL);
    ck_assert(!shown(PEER)->is_restarting);
    ck_assert_uint_eq(script.notes[HS_NOTE_NOT_RESTARTED], 1);
}

TEST(a_return_ends_the_grace_without_a_failure)
{
    start_calm(4);
    announces_restart(PEER, GRACE_MS);
    run(GRACE_MS / 2);
    peers[PEER].life.has_left = false;
    peers[PEER].life.grace_ms = 0;
    refute(PEER, PEER);
    run(GRACE_MS);
    ck_assert(state_of(PEER) == HS_MEMBER_OK && !shown(PEER)->is_restarting);
    ck_assert_uint_eq(script.notes[HS_NOTE_NOT_RESTARTED], 0);
    ck_assert_uint_eq(COUNTER(fail_cleared), 0);
}

TEST(each_member_has_its_own_grace)
{
    start_calm(6);
    announces_restart(PEER, GRACE_MS);
    announces_restart(PEER + 1, GRACE_MS / 2);
    ASSERT_AFTER(GRACE_MS / 2, state_of(PEER + 1) == HS_MEMBER_FAIL);
    ASSERT_AFTER(GRACE_MS / 2, state_of(PEER) == HS_MEMBER_FAIL);
}

TEST(a_node_that_hears_late_grants_only_the_rest_of_the_grace)
{
    enum { NEW = 9 };

    start_calm(4);
    peers[NEW].life.has_left = true;
    peers[NEW].life.grace_ms = GRACE_MS;
    failed_record_arrives(NEW, GRACE_MS - 2000);
    ck_assert_int_eq(state_of(NEW), HS_MEMBER_OK);
    ASSERT_AFTER(2000, state_of(NEW) == HS_MEMBER_FAIL);
}

TEST(a_stalled_node_counts_the_time_for_which_the_announcement_was_unread, .loops = 3)
{
    enum { STALL_MS = 5000 };
    /* The first clock and the last clock are wrong. */
    static const int64_t age_ms[] = {-8000, 2000, 8000}, unread_ms[] = {0, 2000, STALL_MS};

    start_calm(4);
    run(STALL_MS); /* so that each new record has a higher version */
    stall(STALL_MS);
    peers[PEER].version = 2 * (uint64_t)(s.now.wall.ms - age_ms[_i]);
    announces_restart(PEER, GRACE_MS);
    int64_t counted_ms = s.now.mono.ms + GRACE_MS - past_of(s.core, ix_of(PEER))->returns_by;

    /* A stall counts from the first missed tick. */
    ck_assert_int_le(counted_ms, unread_ms[_i]);
    ck_assert_int_ge(counted_ms, unread_ms[_i] - BEAT_MS);
}

TEST(the_final_record_has_the_grace_rounded_up, .loops = 4)
{
    static const uint32_t asked_ms[] = {1, 10000, 10001, HS_GRACE_MS_MAX};
    static const uint32_t sent_ms[] = {100, 10000, 10100, HS_GRACE_MS_MAX};

    start_with(2);
    command((struct hs_cmd){.type = HS_CMD_RESTART,
                            .restart.grace_ms = asked_ms[_i],
                            .restart.leaves_after_grace = _i % 2 == 1});
    run(FLUSH_MS);
    ck_assert(peers[SELF].life.has_left);
    ck_assert_uint_eq(peers[SELF].life.grace_ms, sent_ms[_i]);
    ck_assert_int_eq(peers[SELF].life.leaves_after_grace, _i % 2 == 1);
}

TEST(a_silent_suspect_does_not_use_up_the_grace)
{
    start_calm(4);
    silence(2, 4);
    suspect(2, 4);
    announces_restart(1, GRACE_MS);
    command((struct hs_cmd){.type = HS_CMD_RESTART, .restart.grace_ms = GRACE_MS});
    RUN_UNTIL(script.notes[HS_NOTE_LEFT] == 1);
    ck_assert_int_gt(script.waited_ms, BEAT_MS);
    ck_assert_int_le(script.waited_ms, 2 * (int64_t)BEAT_MS);
}

TEST(a_restart_does_not_bring_a_leaving_member_back)
{
    start_with(2);
    command((struct hs_cmd){.type = HS_CMD_LEAVE});
    command((struct hs_cmd){.type = HS_CMD_RESTART, .restart.grace_ms = GRACE_MS});
    run(FLUSH_MS);
    ck_assert(peers[SELF].life.has_left);
    ck_assert_uint_eq(peers[SELF].life.grace_ms, 0);
}

FIXTURE(.setup = prepare_fleet, .teardown = stop);
