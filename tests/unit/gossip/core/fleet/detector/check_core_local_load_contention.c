/* check_core_local_load_contention.c - when a shortage of CPU time slows a member down, and how
 * (rule 4). */
/* test: group=compute jobs=quick,asan-nightly */
#include "fleet/fleet_calls.h"
#include "scripted_fleet.h"

enum { NEIGHBOURS = 20, MEMBERS = 600, REFUTER = 10, BURST_JOINS = 4, FREE_MS = 50, SERIES = 3 };

static uint32_t joiner;

static void set_up(void)
{
    prepare_fleet();
    s.conf.has_key = true;
    s.opts.nodes_max = SCRIPTED_MAX;
    start_calm(NEIGHBOURS);
    records_arrive(NEIGHBOURS + 1, MEMBERS);
    run(3 * TIMEOUT_MS);
    run_past_beat(0);
    joiner = MEMBERS + 1;
}

static void wait_for_cpu(uint32_t waits_n, int64_t late_ms)
{
    while (waits_n-- > 0)
        core_fleet_lagged(s.core, late_ms);
}

static void hear_false_alarm(void)
{
    suspect(REFUTER, REFUTER);
    refute(REFUTER, REFUTER);
}

static const struct {
    int64_t late_ms, pause_ms;
    uint32_t waits_n, joins_n;
    bool is_patient;
} alarms[] = {{FREE_MS, BEAT_MS, SERIES, BURST_JOINS - 1, false},
              {9, BEAT_MS, SERIES, BURST_JOINS, false},
              {10, BEAT_MS, SERIES, BURST_JOINS, true},
              {FREE_MS + 1, BEAT_MS, SERIES - 1, BURST_JOINS, false},
              {FREE_MS + 1, BEAT_MS, SERIES, 0, true},
              {FREE_MS + 1, 7 * TIMEOUT_MS, SERIES, 0, true},
              {FREE_MS + 1, 10 * TIMEOUT_MS, SERIES, 0, false}};

TEST(floods_on_a_contended_host_give_replies_five_beats_more, .loops = ROWS(alarms))
{
    wait_for_cpu(alarms[_i].waits_n, alarms[_i].late_ms);
    for (uint32_t k = 0; k < alarms[_i].joins_n; k++)
        record_arrives(joiner++);
    hear_false_alarm();
    run(alarms[_i].pause_ms + BEAT_MS / 2);
    uint32_t peer = successor(0);

    silence(peer, peer);
    RUN_UNTIL(s.core->hot[ix_of(peer)].ping_sent != 0);
    ASSERT_AFTER((1 + 5 * alarms[_i].is_patient) * BEAT_MS, COUNTER(mesh_suspicions) > 0);
}

TEST(a_series_of_waits_ends_after_three_timeouts)
{
    wait_for_cpu(SERIES, FREE_MS);
    run(3 * TIMEOUT_MS - 1);
    ck_assert(core_delay_recurs(s.core));
    run(1);
    ck_assert(!core_delay_recurs(s.core));
    wait_for_cpu(1, FREE_MS);
    ck_assert(!core_delay_recurs(s.core));
}

TEST(a_dial_of_a_silent_host_gets_no_more_time)
{
    wait_for_cpu(SERIES, FREE_MS + 1);
    hear_false_alarm();
    run(2 * BEAT_MS);
    silence(joiner, joiner);
    record_arrives(joiner);
    fleet_want(s.core, ix_of(joiner), 2 * TIMEOUT_MS);
    RUN_UNTIL(s.core->hot[ix_of(joiner)].ping_sent != 0);
    ASSERT_AFTER(BEAT_MS, COUNTER(mesh_suspicions) > 0);
}

/* Each update is due just after a flush. */
TEST(only_a_contended_member_pauses_routine_updates_for_a_timeout, .loops = 2)
{
    wait_for_cpu(SERIES, FREE_MS + _i);
    hear_false_alarm();
    for (int k = 0; k < 10; k++) {
        core_owe_all(s.core, SELF, OWES_RECORD);
        RUN_UNTIL(!s.core->mesh.routine.is_due);
    }
    ck_assert_int_eq(s.core->mesh.routine.pause_ms, _i == 0 ? 20 : TIMEOUT_MS);
}

/* The hashes of the scripted peers always differ. */
TEST(a_contended_member_repeats_a_futile_summary_less_often, .loops = 2)
{
    wait_for_cpu(SERIES, FREE_MS + _i);
    hear_false_alarm();
    run(BEAT_MS);
    for (int k = 0; k < 2; k++) {
        uint64_t before_n = COUNTER(mesh_summaries);

        RUN_UNTIL(COUNTER(mesh_summaries) > before_n);
    }
    ck_assert_int_eq(script.waited_ms, _i == 0 ? 5 * BEAT_MS : 17 * BEAT_MS);
}

static const struct {
    int64_t pause_ms;
    uint32_t waits_n;
    bool is_accepted;
} turns[] = {
    {0, SERIES - 1, false}, {TICK_MS, SERIES, false}, {HS_HANDSHAKE_START_MS, SERIES, true}};

TEST(a_starved_member_dials_one_peer_at_a_time, .loops = ROWS(turns))
{
    uint32_t first = MEMBERS - 1, second = MEMBERS;

    silence(first, second);
    wait_for_cpu(turns[_i].waits_n, BEAT_MS);
    fleet_want(s.core, ix_of(first), KEEP_MS);
    RUN_UNTIL(peers[first].dials_n > 0);
    if (turns[_i].is_accepted)
        step((struct hs_event){.type = HS_EV_SECURING, .securing = peers[first].dial});
    fleet_want(s.core, ix_of(second), KEEP_MS);
    ASSERT_AFTER(later(turns[_i].pause_ms, 1), peers[second].dials_n > 0);
}

FIXTURE(.setup = set_up, .teardown = stop);
