/* check_core_local_load_growth.c - what slows a member down: a join burst, its score, and
 * delays. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_fleet.h"

enum { BATCH_MS = 20, FIRST_JOINER = 4, BURST_JOINS = 20, BURST_STEP_MS = 10 };

static uint32_t joiner;

static void set_up(void)
{
    prepare_fleet();
    start_with(3);
    run(BEAT_MS);
    joiner = FIRST_JOINER;
}

static bool is_relayed_within(uint32_t i, int64_t ms)
{
    uint32_t before_n = peers[2].got_items[HS_ITEM_MEMBER];

    record_arrives(i);
    run(ms);
    return peers[2].got_items[HS_ITEM_MEMBER] > before_n;
}

/* Ends just after a flush. */
static void join_burst(void)
{
    while (joiner < FIRST_JOINER + BURST_JOINS)
        is_relayed_within(joiner++, BURST_STEP_MS);
    run(s.core->mesh.routine.at - s.now.mono.ms);
}

TEST(a_join_burst_paces_the_records_of_new_members)
{
    join_burst();
    ck_assert(!is_relayed_within(joiner, BATCH_MS + 1));
}

TEST(steady_joins_are_not_paced)
{
    for (int i = 0; i < BURST_JOINS; i++) {
        run(BEAT_MS / 2);
        ck_assert(is_relayed_within(joiner++, 0));
        ck_assert_int_eq(s.core->mesh.routine.pause_ms, BATCH_MS);
    }
}

TEST(a_join_burst_delays_no_change_of_a_listed_member)
{
    join_burst();
    peers[3].services = "web 80 0\n"; /* a first instance */
    peers[3].version += 2;
    ck_assert(is_relayed_within(3, BATCH_MS));
    peers[3].version += 2;
    ck_assert(is_relayed_within(3, BATCH_MS));
}

TEST(news_waits_only_for_the_flush_that_would_relay_it)
{
    ck_assert_int_le(hs_core_news_at(s.core).ms, s.now.mono.ms);
    peers[3].version += 2;
    ck_assert(is_relayed_within(3, 0));
    ck_assert_int_eq(hs_core_news_at(s.core).ms, s.now.mono.ms + BATCH_MS);
}

TEST(a_join_burst_extends_no_timeout)
{
    join_burst();
    ck_assert_int_eq(core_mesh_timeout_ms(s.core), BEAT_MS);
}

TEST(the_age_of_a_listed_members_change_is_measured)
{
    const struct hs_histogram *ages = hs_core_histogram(s.core, HS_CORE_CHANGE_AGE_MS);

    record_arrives(joiner);
    ck_assert_uint_eq(ages->sum, 0);
    peers[3].version = 2 * (uint64_t)(s.now.wall.ms - 250);
    record_arrives(3);
    record_arrives(3);
    ck_assert_uint_eq(ages->sum, 250);
    peers[3].version = 2 * (uint64_t)(s.now.wall.ms + 250); /* its clock is ahead */
    record_arrives(3);
    ck_assert_uint_eq(ages->sum, 250);
    ck_assert_uint_eq(ages->buckets[0], 1);
}

TEST(more_than_three_joins_in_a_beat_start_a_join_burst_that_lasts_five_beats)
{
    run_past_beat(0);
    records_arrive(FIRST_JOINER, FIRST_JOINER + 2);
    ck_assert(!core_fleet_has_join_burst(s.core));
    record_arrives(FIRST_JOINER + 3);
    ASSERT_AFTER(BEAT_MS + 5000, !core_fleet_has_join_burst(s.core));
}

TEST(a_neighbour_gets_no_summary_once_its_hash_is_equal, .loops = 2)
{
    run(5 * BEAT_MS);
    silence(1, 3);
    s.core->mesh.summary_at = 0;
    peers[1].got_items[HS_ITEM_SUMMARY] = 0;
    mesh_frame(peers[1].in, HS_MESH_WANTS_REPLY);
    mesh_frame_with(peers[1].in, (struct hs_mesh_hdr){.hash = s.core->mesh.hash + (_i == 0)});
    run(FLUSH_MS);
    ck_assert_uint_eq(peers[1].got_items[HS_ITEM_SUMMARY], _i == 0);
}

/* ---- the score and the delay, which extend every timeout ---- */

static uint8_t flags_of_reply(void)
{
    mesh_frame(peers[1].in, HS_MESH_WANTS_REPLY);
    return peers[1].got_flags & (HS_MESH_WANTS_REPLY | HS_MESH_UNHEALTHY);
}

TEST(a_member_is_unhealthy_from_a_score_of_5_until_the_score_is_1)
{
    for (int64_t k = 1; k <= 9; k++) {
        fleet_score(s.core, SCORE_MISSED + SCORE_ANSWERED);
        ck_assert_int_eq(core_fleet_margin_ms(s.core), 250 * sooner(k, 8));
        ck_assert_int_eq(published()->is_unhealthy, k >= 5);
        ck_assert_uint_eq(flags_of_reply(), k >= 5 ? HS_MESH_UNHEALTHY : 0);
    }
    for (int score = 7; score >= 0; score--) {
        fleet_score(s.core, SCORE_ANSWERED);
        ck_assert_int_eq(published()->is_unhealthy, score > 1);
        ck_assert_uint_eq(flags_of_reply(), score > 1 ? HS_MESH_UNHEALTHY : 0);
    }
    ck_assert_uint_eq(COUNTER(fleet_unhealthy), 1);
}

static const struct {
    int64_t late_ms, margin_ms;
} delays[] = {{50, 0}, {410, 4320}, {2000, 4500}};

TEST(a_wait_beyond_50_ms_counts_twelve_times_and_fades_by_a_sixth_per_second, .loops = ROWS(delays))
{
    stall_past_tick(delays[_i].late_ms);
    mesh_frame(peers[1].in, 0);
    ck_assert_int_eq(core_fleet_margin_ms(s.core), delays[_i].margin_ms);
    run(1000);
    mesh_frame(peers[1].in, 0);
    ck_assert_int_eq(core_fleet_margin_ms(s.core), delays[_i].margin_ms / 12 * 5 / 6 * 12);
}

TEST(each_wait_adds_an_eighth_of_a_timeout_to_the_delay_up_to_half_a_timeout)
{
    for (int64_t k = 1; k <= 5; k++) {
        core_fleet_lagged(s.core, TIMEOUT_MS);
        ck_assert_int_eq(s.core->delay.ms, sooner(k, 4) * TIMEOUT_MS / 8);
    }
}

TEST(a_member_shows_itself_as_unhealthy_while_its_delay_adds_a_beat, .loops = 2)
{
    core_fleet_lagged(s.core, 50 + BEAT_MS / 12 + _i);
    ck_assert(!view()->is_unhealthy);
    ck_assert_uint_eq(s.core->mesh.own_flags, _i == 0 ? 0 : HS_MESH_UNHEALTHY);
    run(1000);
    ck_assert_uint_eq(flags_of_reply(), 0);
}

TEST(a_member_offers_no_list_while_it_holds_back_a_change_of_its_record)
{
    silence(1, 3);
    RUN_UNTIL(view()->is_unhealthy);
    status_arrives(SELF, HS_MESH_SUSPECT);
    run(BEAT_MS);
    ck_assert_uint_eq(s.core->mesh.own_flags, HS_MESH_UNHEALTHY);
    command((struct hs_cmd){.type = HS_CMD_KEYS});
    run(BEAT_MS);
    ck_assert_uint_eq(s.core->mesh.own_flags, HS_MESH_UNHEALTHY | HS_MESH_NO_LIST);
    for (uint32_t i = 1; i <= 3; i++)
        peers[i].host = HOST_ANSWERS;
    RUN_UNTIL(!s.core->mesh.is_own_due);
    RUN_UNTIL((s.core->mesh.own_flags & HS_MESH_NO_LIST) == 0);
    ck_assert_int_ge(script.waited_ms, BEAT_MS);
    ck_assert_int_le(script.waited_ms, 2 * BEAT_MS);
}

FIXTURE(.setup = set_up, .teardown = stop);
