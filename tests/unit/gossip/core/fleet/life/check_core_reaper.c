/* check_core_reaper.c - when a node removes members that are down. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_fleet.h"

enum { TABLE = 16, CROWD = TABLE - 1 }; /* two places must stay free */

/* Adds the peers from `first` on, until the table has members_n members. */
static void fill_table(uint32_t first, uint32_t members_n)
{
    for (uint32_t i = first; view()->nodes_n < members_n; i++)
        record_arrives(i);
}

TEST(a_nearly_full_table_loses_the_member_that_has_been_down_longest)
{
    s.opts.nodes_max = TABLE;
    peers[5].life.reap_after_ms = 0;
    start_with(1);
    failed_record_arrives(2, 2000);
    failed_record_arrives(3, 3000);
    failed_record_arrives(4, 1000);
    failed_record_arrives(5, 9000);
    fill_table(6, CROWD - 1);
    run(2 * TICK_MS);
    ck_assert_uint_eq(COUNTER(reaped), 0);
    fill_table(6, CROWD);
    run(2 * TICK_MS);
    ck_assert(!is_listed(3));
    ck_assert_uint_eq(view()->nodes_n, CROWD - 1);
    ck_assert_uint_eq(COUNTER(reaped_early), 1);
}

TEST(a_full_table_keeps_its_living_members_and_refuses_a_new_member)
{
    s.opts.nodes_max = TABLE;
    start_with(1);
    fill_table(2, TABLE);
    record_arrives(TABLE);
    run(2 * TICK_MS);
    ck_assert_uint_eq(view()->nodes_n, TABLE);
    ck_assert(!is_listed(TABLE));
    ck_assert_uint_eq(script.notes[HS_NOTE_TABLE_FULL], 1);
}

TEST(a_member_that_is_down_does_not_crowd_the_table)
{
    s.opts.nodes_max = TABLE;
    start_with(1);
    fill_table(2, CROWD - 1);
    failed_record_arrives(TABLE, 0);
    ck_assert(!is_listed(TABLE));
}

TEST(a_member_in_service_gets_time_to_refute_an_old_verdict, .loops = 2)
{
    bool refutes = _i == 1;

    start_with(3);
    add_status(2, HS_MESH_FAIL, REAP_MS);
    mesh_frame(peers[1].in, 0);
    run(BEAT_MS);
    ck_assert_int_eq(state_of(2), HS_MEMBER_OK);
    if (refutes) {
        peers[2].version += 2;
        record_arrives(2);
    }
    run(3 * TIMEOUT_MS);
    ck_assert_uint_eq(COUNTER(reaped), !refutes);
}

TEST(a_step_reaps_at_most_100_members_and_the_next_step_continues)
{
    enum { DOWN = 130, LEFT_MS = 2 * TIMEOUT_MS + BEAT_MS };

    s.opts.nodes_max = 2 * DOWN;
    start_with(1);
    for (uint32_t i = 0; i < DOWN; i++)
        failed_record_arrives(2 + i, REAP_MS - LEFT_MS);
    run(LEFT_MS - 1);
    ck_assert_uint_eq(COUNTER(reaped), 0);
    stall(2 * TICK_MS);
    step((struct hs_event){.type = HS_EV_TICK});
    ck_assert_uint_eq(COUNTER(reaped), 100);
    step((struct hs_event){.type = HS_EV_TICK});
    ck_assert_uint_eq(COUNTER(reaped), DOWN);
}

TEST(a_node_that_answers_a_meet_is_no_member_without_its_record)
{
    silence(2, 2);
    start_with(1);
    meet(2, false);
    run(2 * TICK_MS);
    hello(accepts(2), HS_MSG_PONG);
    run(BEAT_MS);
    ck_assert(!is_listed(2));
    run(REAP_MS / 2);
    ck_assert_uint_eq(view()->nodes_n, 2);
}

TEST(a_short_stall_counts_as_down_time_for_a_status_that_has_waited)
{
    enum { STALL_MS = REAP_MS / 2 };

    start_with(2);
    stall(STALL_MS);
    status_arrives(2, HS_MESH_FAIL);
    run(REAP_MS - STALL_MS - BEAT_MS);
    ck_assert_int_eq(state_of(2), HS_MEMBER_FAIL);
    run(2 * BEAT_MS);
    ck_assert(!is_listed(2));
}

TEST(a_stall_as_long_as_the_reap_time_turns_members_into_contacts)
{
    start_with(2);
    stall(REAP_MS);
    step((struct hs_event){.type = HS_EV_TICK});
    ck_assert(!is_listed(1) && !is_listed(2));
    ck_assert(!view()->has_list);
    run(BEAT_MS);
    ck_assert(is_listed(1) && is_listed(2));
}

TEST(a_member_that_is_down_may_take_the_last_spare_place)
{
    s.opts.nodes_max = TABLE;
    start_with(1);
    fill_table(2, CROWD - 2);
    failed_record_arrives(TABLE, 0);
    ck_assert(is_listed(TABLE));
}

TEST(a_nearly_full_table_may_lose_its_first_member)
{
    s.opts.nodes_max = TABLE;
    start_with(2);
    fill_table(3, CROWD);
    leaves(1);
    run(BEAT_MS);
    ck_assert(!is_listed(1));
}

TEST(a_member_is_reaped_on_time_and_stays_a_contact_unless_it_has_left, .loops = 2)
{
    bool has_left = _i == 1;

    start_calm(3);
    run(100);
    if (has_left)
        leaves(1);
    crashes(1);
    run(REAP_MS - 1);
    step((struct hs_event){.type = HS_EV_TICK});
    ck_assert(is_listed(1));
    run(1);
    step((struct hs_event){.type = HS_EV_TICK});
    ck_assert(!is_listed(1));
    ck_assert_int_eq(hs_topo_find(saved(), &peers[1].id) != HS_TOPO_NONE, !has_left);
}

static int64_t next_sweep_ms(void)
{
    s.core->fleet.sweep_at = 0;
    step((struct hs_event){.type = HS_EV_TICK});
    return s.core->fleet.sweep_at - s.now.mono.ms;
}

TEST(sweeps_are_between_100_ms_and_10_s_apart_and_a_member_in_service_is_retried_each_beat)
{
    start_with(3);
    ck_assert_int_eq(next_sweep_ms(), 10000);
    add_status(2, HS_MESH_SUSPECT, REAP_MS - 1);
    mesh_frame(peers[1].in, 0);
    ck_assert_int_eq(next_sweep_ms(), 100);
    run(1);
    ck_assert_int_eq(next_sweep_ms(), BEAT_MS);
}

TEST(a_stall_that_drops_only_failed_members_leaves_the_list_complete)
{
    s.conf.has_seeds = true;
    peers[2].life.reap_after_ms = 10000;
    start_with(1);
    failed_record_arrives(2, 0);
    stall_past_tick(10000);
    mesh_frame(peers[1].in, HS_MESH_NO_LIST);
    ck_assert(!is_listed(2));
    ck_assert(view()->has_list);
}

TEST(only_a_stall_of_a_whole_timeout_counts_as_down_time, .loops = 2)
{
    start_with(2);
    stall_past_tick(2999 + _i);
    status_arrives(2, HS_MESH_FAIL);
    ck_assert_int_eq(s.now.mono.ms - past_of(s.core, ix_of(2))->absent_at, _i == 0 ? 0 : 3000);
}

FIXTURE(.setup = prepare_fleet, .teardown = stop);
