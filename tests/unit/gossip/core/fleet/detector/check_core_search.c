/* check_core_search.c - when a node suspects members that it has not tried.
 *
 * This is rule 5 of docs/internals/fleet-detector.md.
 */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_fleet.h"

enum { MEMBERS = 90, SAMPLE = 20, WIDTH = 8 };

/* Only peer 1 may answer, and is the only neighbour. */
static void start_cut_off(uint32_t first_silent)
{
    s.opts.nodes_max = 256;
    s.skips_checks = true;
    peers[SELF].id.hex[0] = '0'; /* with this ID, peer 1 is no successor */
    start_calm(1);
    silence(first_silent, MEMBERS);
    records_arrive(2, MEMBERS);
}

TEST(a_small_side_suspects_all_members_without_a_link_after_a_sample)
{
    peers[1].flags = HS_MESH_UNHEALTHY;
    start_cut_off(2);
    RUN_UNTIL(fleet_trusted_n(s.core) == 2);
    ck_assert_int_le(script.waited_ms, 5 * TIMEOUT_MS);
    ck_assert_uint_ge(script.dials_n, SAMPLE);
    ck_assert_uint_le(script.dials_n, SAMPLE + RINGS * WIDTH);
    ck_assert(fleet_is_trusted(s.core, ix_of(1)));
    ck_assert_uint_eq(s.core->mesh.down_n, MEMBERS - 1);
}

TEST(a_healthy_neighbour_shows_that_only_the_dials_fail)
{
    start_cut_off(2);
    run(5 * TIMEOUT_MS);
    ck_assert_uint_ge(s.core->fleet.search.silent_n, SAMPLE);
    ck_assert_uint_gt(fleet_trusted_n(s.core), MEMBERS / 2);
}

TEST(a_node_without_a_working_link_doubts_all_members_without_a_sample)
{
    start_cut_off(1);
    RUN_UNTIL(fleet_trusted_n(s.core) == 1);
    ck_assert(!fleet_has_working_link(s.core));
    ck_assert_uint_lt(script.dials_n, SAMPLE);
    ck_assert(fleet_is_doubted(s.core, ix_of(MEMBERS)));
}

static const struct {
    uint32_t silent_n, reached_n;
    bool is_proof;
} samples[] = {{19, 0, false}, {20, 0, true}, {20, 2, true}, {26, 3, false}, {27, 3, true}};

TEST(a_sample_needs_20_silent_members_and_nine_for_each_successful_dial, .loops = ROWS(samples))
{
    peers[1].flags = HS_MESH_UNHEALTHY;
    start_cut_off(2);
    s.core->fleet.search = (struct search){.started_at = s.now.mono.ms - 2 * TIMEOUT_MS,
                                           .silent_n = samples[_i].silent_n,
                                           .reached_n = samples[_i].reached_n};
    fleet_review_soon(s.core);
    run(2);
    ck_assert_int_eq(fleet_trusted_n(s.core) == 2, samples[_i].is_proof);
}

TEST(a_sample_takes_two_timeouts_or_eight_with_more_than_100_trusted_members, .loops = 2)
{
    bool is_large = _i == 1;

    peers[1].flags = HS_MESH_UNHEALTHY;
    start_cut_off(2);
    records_arrive(MEMBERS + 1, 99 + (uint32_t)is_large);
    s.core->fleet.search = (struct search){
        .started_at = s.now.mono.ms + 100 - (is_large ? 8 : 2) * TIMEOUT_MS, .silent_n = SAMPLE};
    fleet_review_soon(s.core);
    ASSERT_AFTER(100, fleet_trusted_n(s.core) == 2);
}

TEST(more_than_100_doubts_are_shared_only_after_eight_timeouts, .loops = 2)
{
    uint32_t doubts_n = 100 + (uint32_t)_i;

    start_cut_off(2);
    records_arrive(MEMBERS + 1, doubts_n + 1);
    for (uint32_t i = 2; i <= doubts_n + 1; i++)
        fleet_doubt(s.core, ix_of(i));
    edit_past(s.core, ix_of(2))->suspect_at -= 8 * TIMEOUT_MS;
    edit_past(s.core, ix_of(3))->suspect_at -= 8 * TIMEOUT_MS - 1;
    fleet_share_doubts(s.core);
    ck_assert_uint_eq(s.core->mesh.down_n, _i == 0 ? doubts_n : 1);
}

FIXTURE(.setup = prepare_fleet, .teardown = stop);
