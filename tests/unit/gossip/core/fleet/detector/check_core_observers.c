/* check_core_observers.c - how reports become a verdict, and what happens without a verdict.
 *
 * These are the rules 6, 8 and 9 of docs/internals/fleet-detector.md. A suspect that keeps
 * answering the core gets no report from the core, so the test supplies every report.
 */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_fleet.h"

enum { SUSPECT = 2, MEMBERS = 9, STRANGER = 20 };

static void start_with_suspect(uint32_t members_n)
{
    start_with(members_n);
    status_arrives(SUSPECT, HS_MESH_SUSPECT);
}

static void report_arrives_in(uint64_t round, uint32_t by)
{
    add_item((struct hs_item){.type = HS_ITEM_TALLY,
                              .id = id_of(SUSPECT),
                              .number = round,
                              .small = HS_TALLY_IDS,
                              .data = id_of(by),
                              .data_len = HS_ID_LEN});
    mesh_frame(peers[1].in, 0);
}

static void report_arrives(uint32_t by)
{
    report_arrives_in(peers[SUSPECT].version, by);
}

static bool has_verdict(void)
{
    run(FLUSH_MS);
    return peers[SUSPECT].told_status == HS_MESH_FAIL;
}

TEST(a_stranger_and_the_suspect_itself_cannot_report)
{
    start_with_suspect(MEMBERS);
    report_arrives(3);
    report_arrives(4);
    report_arrives(STRANGER);
    report_arrives(SUSPECT);
    report_arrives(3); /* nor can a member report twice */
    ck_assert(!has_verdict());
    report_arrives(5);
    ck_assert(has_verdict());
}

TEST(a_report_counts_for_the_current_record_or_for_a_round_outside_a_fleet)
{
    start_with_suspect(MEMBERS);
    report_arrives_in(peers[SUSPECT].version - 2, 3);
    report_arrives_in(UINT64_MAX, 4);
    ck_assert_uint_eq(shown(SUSPECT)->reports_n, 0);
    report_arrives_in(1, 5);
    ck_assert_uint_eq(shown(SUSPECT)->reports_n, 1);
    report_arrives_in(UINT32_MAX, 6);
    ck_assert_uint_eq(shown(SUSPECT)->reports_n, 2);
}

/* Bit i stands for the member with the i-th lowest ID, which is peer i. */
static const struct {
    uint8_t bits[2];
    uint32_t len;
    bool has_same_members;
    uint32_t reports_n;
} bitmaps[] = {
    {{1 << 3, 1 << 1}, 2, true, 2},  {{1 << 3, 1}, 2, true, 2}, {{1 << 3, 1 << 1}, 1, true, 1},
    {{1 << 3, 0xfc}, 2, true, 1}, /* the further bits stand for no member */
    {{1 << 3, 1 << 1}, 2, false, 0},
};

TEST(a_bitmap_of_reporters_counts_only_if_the_member_lists_are_equal, .loops = ROWS(bitmaps))
{
    start_with_suspect(MEMBERS);
    add_item((struct hs_item){.type = HS_ITEM_TALLY,
                              .id = id_of(SUSPECT),
                              .number = 1,
                              .small = HS_TALLY_BITMAP,
                              .data = bitmaps[_i].bits,
                              .data_len = bitmaps[_i].len});
    mesh_frame_with(peers[1].in, (struct hs_mesh_hdr){.flags = bitmaps[_i].has_same_members
                                                                   ? core_mesh_members(s.core)
                                                                   : 0});
    const struct hs_topo_node *n = shown(SUSPECT);

    ck_assert_uint_eq(n->reports_n, bitmaps[_i].reports_n);
    if (n->reports_n > 0)
        ck_assert_mem_eq(&snapshot->nodes[n->accusers[0].node].id, id_of(3), HS_ID_LEN);
}

TEST(a_short_buffer_gets_the_first_accuser_and_the_full_count)
{
    struct hs_accuser out[2] = {0};

    start_with_suspect(MEMBERS);
    report_arrives(3);
    report_arrives(4);
    ck_assert_uint_eq(hs_core_accusers(s.core, &peers[SUSPECT].id, s.now, out, 1), 2);
    ck_assert_mem_eq(&out[0].id, id_of(3), HS_ID_LEN);
    ck_assert_int_eq(out[1].since_ms, 0);
    ck_assert_uint_eq(hs_core_accusers(s.core, &peers[SUSPECT].id, s.now, out, 2), 2);
    ck_assert_mem_eq(&out[1].id, id_of(4), HS_ID_LEN);
}

TEST(a_removed_reporter_is_no_accuser)
{
    start_with_suspect(MEMBERS);
    report_arrives(3);
    forget(3);
    ck_assert_uint_eq(shown(SUSPECT)->accusers_n, 0);
}

TEST(a_new_member_does_not_inherit_the_report_of_a_removed_member)
{
    start_with_suspect(MEMBERS);
    report_arrives(3);
    report_arrives(4);
    forget(3);
    record_arrives(STRANGER);
    report_arrives(5);
    ck_assert_uint_eq(shown(SUSPECT)->accusers_n, 2);
    ck_assert(!has_verdict());
    report_arrives(STRANGER);
    ck_assert(has_verdict());
}

TEST(two_reports_make_a_verdict_in_a_fleet_of_three, .loops = 2)
{
    start_with(2);
    if (_i == 0)
        crashes(SUSPECT);
    else
        silence(SUSPECT, SUSPECT);
    run(3 * TIMEOUT_MS);
    ck_assert(peers[SUSPECT].is_reported);
    ck_assert(!has_verdict());
    report_arrives(1);
    ck_assert_int_eq(state_of(SUSPECT), HS_MEMBER_FAIL);
}

TEST(two_reports_become_a_verdict_when_the_third_observer_leaves)
{
    start_with_suspect(3);
    report_arrives(1);
    report_arrives(3);
    ck_assert(!has_verdict());
    peers[3].life.has_left = true;
    peers[3].version += 2;
    record_arrives(3);
    ck_assert(has_verdict());
}

TEST(a_lone_survivor_drops_a_crashed_member_from_service_after_the_restart_timeout)
{
    start_with(1);
    crashes(1);
    run(RESTART_MS - FLUSH_MS);
    ck_assert_int_eq(state_of(1), HS_MEMBER_OK);
    run(2 * FLUSH_MS);
    ck_assert_int_eq(state_of(1), HS_MEMBER_PFAIL);
    ck_assert(!shown(1)->is_kept);
}

TEST(a_suspect_becomes_silent_after_one_timeout_in_a_fleet_of_two)
{
    start_with(1);
    status_arrives(1, HS_MESH_SUSPECT);
    run(TIMEOUT_MS - BEAT_MS);
    ck_assert_int_eq(state_of(1), HS_MEMBER_OK);
    run(BEAT_MS);
    ck_assert_int_eq(state_of(1), HS_MEMBER_PFAIL);
}

/* The core and peer 1 are cut off from the peers 3 to 5. */
static void start_in_minority(void)
{
    start_with(5);
    silence(3, 5);
    for (uint32_t i = 3; i <= 5; i++)
        status_arrives(i, HS_MESH_SUSPECT);
}

TEST(a_minority_reports_a_crash_but_no_silence)
{
    start_in_minority();
    crashes(SUSPECT);
    run(3 * TIMEOUT_MS);
    ck_assert(peers[SUSPECT].is_reported);
    ck_assert_int_eq(state_of(SUSPECT), HS_MEMBER_PFAIL);
    ck_assert(!shown(SUSPECT)->is_kept);
    ck_assert(!peers[5].is_reported);
    ck_assert(shown(5)->is_kept);
}

TEST(a_minority_keeps_silent_members_in_service_for_the_hold_time)
{
    start_in_minority();
    crashes(SUSPECT);
    run(KEEP_MS - BEAT_MS);
    ck_assert_uint_eq(view()->kept_n, 3);
    run(2 * BEAT_MS);
    ck_assert_uint_eq(view()->kept_n, 0);
    ck_assert_int_eq(state_of(5), HS_MEMBER_PFAIL);
    ck_assert_uint_eq(script.notes[HS_NOTE_PFAIL], 4);
}

TEST(a_short_restart_timeout_does_not_wait_for_the_backoff_of_the_dial)
{
    s.conf.restart_timeout_ms = 1;
    start_with(3);
    crashes(SUSPECT);
    run(TICK_MS / 2);
    ck_assert(peers[SUSPECT].is_reported);
}

static void reports_arrive(uint32_t about, const struct hs_node_id *by, uint32_t n)
{
    add_item((struct hs_item){.type = HS_ITEM_TALLY,
                              .id = id_of(about),
                              .number = peers[about].version,
                              .small = HS_TALLY_IDS,
                              .data = (const uint8_t *)by,
                              .data_len = n * HS_ID_LEN});
    mesh_frame(peers[1].in, 0);
}

TEST(reports_are_relayed_together_and_once_after_a_pause_of_up_to_100_ms, .loops = 3)
{
    s.opts.seed = (uint64_t)_i;
    start_calm(12);
    suspect(2, 3);
    run(200);
    for (uint32_t about = 2; about <= 3; about++) {
        struct hs_prng dice = s.core->prng;
        reports_arrive(about, (struct hs_node_id[]){peers[4].id, peers[5].id}, 2);
        RUN_UNTIL(peers[about].told_reporters_n > 0);
        ck_assert(was_drawn(dice, script.waited_ms - 1, 100));
        ck_assert_uint_eq(peers[about].told_reporters_n, 2);
        run(200);
        ck_assert_uint_eq(peers[6].got_items[HS_ITEM_TALLY], about - 1);
    }
}

TEST(reports_that_a_refutation_overtakes_are_not_relayed)
{
    start_calm(MEMBERS);
    run(200);
    suspect(MEMBERS, MEMBERS);
    silence(MEMBERS, MEMBERS);
    run(2490);
    refute(3, 3); /* its flush delays the next flush */
    RUN_UNTIL(COUNTER(reports_added) > 0);
    refute(MEMBERS, MEMBERS);
    run(FLUSH_MS);
    ck_assert_uint_eq(peers[1].got_items[HS_ITEM_TALLY], 0);
}

TEST(a_neighbour_that_sends_all_pending_reports_is_not_sent_them)
{
    start_calm(MEMBERS);
    run(200);
    suspect(MEMBERS, MEMBERS);
    silence(MEMBERS, MEMBERS);
    run(2490);
    refute(3, 3);
    RUN_UNTIL(COUNTER(reports_added) > 0);
    reports_arrive(MEMBERS, &peers[SELF].id, 1);
    run(FLUSH_MS);
    ck_assert_uint_eq(peers[1].got_items[HS_ITEM_TALLY], 0);
    ck_assert_uint_eq(peers[2].got_items[HS_ITEM_TALLY], 1);
}

TEST(the_first_member_of_the_table_loses_the_report_of_a_removed_member_and_keeps_the_other)
{
    start_with(MEMBERS);
    suspect(1, 1);
    reports_arrive(1, (struct hs_node_id[]){peers[4].id, peers[5].id}, 2);
    forget(4);
    ck_assert_uint_eq(shown(1)->accusers_n, 1);
    uint16_t accuser = shown(1)->accusers[0].node;

    ck_assert_uint_eq(peer_with(&snapshot->nodes[accuser].id), 5);
}

/* The joiners stand between the suspect and the core, which was the suspect's first observer. */
static const struct {
    uint32_t earlier_n, later_n; /* members that join before and after the suspicion begins */
    bool is_observed;
} joiners[] = {{4, 5, true}, {5, 0, false}, {0, 19, true}, {0, 20, false}};

TEST(members_that_join_during_a_suspicion_displace_no_observer, .loops = ROWS(joiners))
{
    uint32_t last = MEMBERS + joiners[_i].earlier_n;

    start_calm(MEMBERS);
    records_arrive(MEMBERS + 1, last);
    suspect(MEMBERS, MEMBERS);
    silence(MEMBERS, MEMBERS);
    run(1);
    records_arrive(last + 1, last + joiners[_i].later_n);
    run(TIMEOUT_MS);
    ck_assert_int_eq(peers[MEMBERS].is_reported, joiners[_i].is_observed);
}

FIXTURE(.setup = prepare_fleet, .teardown = stop);
