/* check_core_census.c - which losses count together, and how long a silent member stays listed.
 *
 * These are the rules 6 and 9 of docs/internals/fleet-detector.md, with each deadline
 * just before and just after it passes.
 */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_fleet.h"

enum { RECOVERY_MS = 2 * TIMEOUT_MS, UNCONFIRMED_MS = 3 * TIMEOUT_MS };

TEST(a_suspect_without_a_verdict_leaves_after_three_timeouts)
{
    start_calm(9);
    suspect(2, 2);
    run(UNCONFIRMED_MS - 1);
    ck_assert_int_eq(state_of(2), HS_MEMBER_OK);
    run(1);
    ck_assert_int_eq(state_of(2), HS_MEMBER_PFAIL);
    ck_assert(!shown(2)->is_kept);
}

TEST(a_silence_counts_with_a_mass_loss_only_if_it_begins_soon_after, .loops = 2)
{
    enum { TOGETHER_MS = 2 * TIMEOUT_MS };
    bool is_later = _i == 1;

    start_calm(8);
    suspect(4, 8);
    run(TOGETHER_MS + is_later);
    suspect(2, 2);
    run(UNCONFIRMED_MS);
    ck_assert_int_eq(state_of(2), HS_MEMBER_PFAIL);
    ck_assert_int_eq(shown(2)->is_kept, !is_later);
    ck_assert(shown(8)->is_kept);
}

TEST(a_loss_after_a_mass_loss_is_reported_and_needs_only_the_remaining_observers)
{
    start_calm(7);
    suspect(3, 7);
    run(3 * TIMEOUT_MS);
    silence(2, 2);
    suspect(2, 2);
    run(2 * TIMEOUT_MS);
    ck_assert(peers[2].is_reported);
    ck_assert(!peers[7].is_reported);
    ck_assert_uint_eq(fleet_quorum(s.core, core_index_find(s.core, id_of(2))), 2);
    ck_assert_uint_eq(fleet_quorum(s.core, core_index_find(s.core, id_of(7))), 3);
}

TEST(a_joiner_dates_a_loss_by_the_time_that_its_neighbour_gives)
{
    start_calm(3);
    for (uint32_t i = 4; i <= 8; i++) {
        peers[i].host = HOST_SILENT;
        add_record(i);
        add_status(i, HS_MESH_SUSPECT, 4 * TIMEOUT_MS);
        mesh_frame(peers[1].in, 0);
    }
    suspect(2, 2);
    run(UNCONFIRMED_MS + TIMEOUT_MS);
    ck_assert_int_eq(state_of(2), HS_MEMBER_PFAIL);
    ck_assert(!shown(2)->is_kept);
}

TEST(a_kept_member_leaves_two_timeouts_after_most_members_have_returned)
{
    start_calm(8);
    suspect(4, 8);
    run(TIMEOUT_MS);
    refute(4, 7);
    run(RECOVERY_MS - BEAT_MS);
    ck_assert(shown(8)->is_kept);
    run(2 * BEAT_MS);
    ck_assert(!shown(8)->is_kept);
}

TEST(a_verdict_that_has_crossed_a_partition_waits_for_the_refutation, .loops = 2)
{
    bool was_cut_off = _i == 1;

    start_calm(8);
    add_status(2, HS_MESH_FAIL, BEAT_MS + BEAT_MS / 2 - 1 + was_cut_off);
    mesh_frame(peers[1].in, 0);
    run((was_cut_off ? UNCONFIRMED_MS : BEAT_MS + BEAT_MS / 2) - 1);
    ck_assert_int_eq(state_of(2), HS_MEMBER_OK);
    run(1);
    ck_assert_int_eq(state_of(2), HS_MEMBER_FAIL);
}

TEST(a_member_that_arrives_as_a_suspect_was_on_no_side_of_this_node, .loops = 2)
{
    bool has_refuted = _i == 1;

    start_calm(8);
    silence(9, 9);
    add_record(9);
    add_status(9, HS_MESH_SUSPECT, 2 * BEAT_MS);
    mesh_frame(peers[1].in, 0);
    if (has_refuted)
        refute(9, 9);
    add_status(9, HS_MESH_FAIL, 2 * BEAT_MS);
    mesh_frame(peers[1].in, 0);
    ASSERT_AFTER(has_refuted ? UNCONFIRMED_MS : 0, state_of(9) == HS_MEMBER_FAIL);
}

/* The core remembers the peers 11 to 14, which are gone. Other peers join the core. */
TEST(present_members_count_against_remembered_members, .loops = 2)
{
    enum { REMEMBERED = 4, FOUNDING_MS = 5000 };
    uint32_t present_n = REMEMBERED - 1 + (uint32_t)_i;
    struct hs_topo *boot = nodes_conf(REMEMBERED);

    for (uint32_t k = 1; k <= REMEMBERED; k++) {
        boot->nodes[k].id = peers[10 + k].id;
        boot->nodes[k].cport = (uint16_t)(CPORT + 10 + k);
    }
    silence(11, 10 + REMEMBERED);
    start_from(boot);
    for (uint32_t i = 1; i <= present_n; i++) {
        peers[i].flags = HS_MESH_NO_LIST;
        joins(i);
    }
    run(FOUNDING_MS + BEAT_MS);
    ck_assert_int_eq(view()->has_list, present_n == REMEMBERED);
}

/* Every suspect keeps answering the core. */
static const struct {
    uint32_t members_n, suspects_n;
    int64_t ms;
    bool is_kept, has_crashed_member;
    int64_t lag_ms; /* a beat at the deadline takes a sixth off the delay */
} waits[] = {{9, 1, 9000, .lag_ms = 96},
             {7, 4, 5500, .lag_ms = 120},
             {1, 1, 2500, .lag_ms = 120},
             {8, 5, 2500, .is_kept = true, .lag_ms = 120},
             {2, 1, 5500, .has_crashed_member = true, .lag_ms = 120}};

TEST(the_wait_for_a_verdict_depends_on_the_census_and_grows_with_a_delay, .loops = 2 * ROWS(waits))
{
    int row = _i / 2, has_lag = _i % 2;

    start_calm(waits[row].members_n);
    if (waits[row].has_crashed_member)
        status_arrives(2, HS_MESH_GONE);
    suspect(1, waits[row].suspects_n);
    run(waits[row].ms - 1);
    if (has_lag)
        lag();
    ASSERT_AFTER(1 + has_lag * waits[row].lag_ms, state_of(1) == HS_MEMBER_PFAIL);
    ck_assert_int_eq(shown(1)->is_kept, waits[row].is_kept);
}

TEST(a_suspicion_counts_towards_a_minority_only_after_a_beat, .loops = 2)
{
    start_calm(8);
    suspect(5, 8);
    run(4499 + _i);
    suspect(4, 4);
    ASSERT_AFTER(1001 - _i, state_of(8) == HS_MEMBER_PFAIL);
    ck_assert_int_eq(shown(8)->is_kept, _i == 0);
}

TEST(a_kept_member_leaves_the_answers_when_the_hold_time_ends)
{
    start_calm(8);
    suspect(4, 8);
    run(TIMEOUT_MS);
    int64_t pfail_ms = shown(8)->pfail_ms;

    ASSERT_AFTER(KEEP_MS - TIMEOUT_MS, !published_node(8)->is_kept);
    ck_assert_int_eq(shown(8)->pfail_ms, pfail_ms);
}

static uint32_t confirmations_after(int64_t ms)
{
    run(ms);
    step((struct hs_event){.type = HS_EV_TICK});
    return view()->confirmations;
}

TEST(a_silent_member_counts_as_a_possible_observer_for_two_timeouts)
{
    start_calm(2);
    suspect(2, 2);
    ck_assert_uint_eq(confirmations_after(2 * TIMEOUT_MS), 3);
    ck_assert_uint_eq(confirmations_after(1), 2);
}

TEST(an_unstable_member_is_a_possible_observer_unless_it_is_suspected)
{
    peers[1].life.hold_s = 60;
    start_with(1);
    ck_assert_uint_eq(view()->confirmations, 2);
    joins(2);
    ck_assert_uint_eq(view()->confirmations, 3);
    suspect(1, 1);
    ck_assert_uint_eq(fleet_trusted_n(s.core), 2);
    refute(1, 1);
    ck_assert_uint_eq(fleet_trusted_n(s.core), 3);
    suspect(2, 2);
    ck_assert_uint_eq(fleet_trusted_n(s.core), 2);
}

TEST(old_losses_that_arrive_in_any_order_are_no_possible_observers)
{
    static const uint32_t down_ms[] = {8000, 10000, 9000, 12000, 7000, 11000};

    start_calm(1);
    for (uint32_t k = 0; k < ROWS(down_ms); k++) {
        add_record(2 + k);
        add_status(2 + k, HS_MESH_SUSPECT, down_ms[k]);
        mesh_frame(peers[1].in, 0);
    }
    ck_assert_uint_eq(view()->confirmations, 2);
}

/* ---- nodes.conf ---- */

static bool is_saved_as_failed(uint32_t i)
{
    uint16_t ix = hs_topo_find(saved(), &peers[i].id);

    ck_assert_uint_ne(ix, HS_TOPO_NONE);
    return (snapshot->nodes[ix].flags & HS_NODE_FAIL) != 0;
}

TEST(nodes_conf_has_the_16_living_members_that_follow_this_node)
{
    start_with(1);
    failed_record_arrives(2, 0);
    records_arrive(3, 20);
    const struct hs_topo *t = saved();

    ck_assert_uint_eq(t->nodes_n, 17);
    for (uint32_t k = 1; k <= 16; k++)
        ck_assert_uint_eq(peer_with(&t->nodes[k].id), k == 1 ? 1 : k + 1);
    ck_assert_str_eq(t->nodes[1].ip, "10.0.0.9");
    ck_assert(t->nodes[1].port == 7000 && t->nodes[1].tls_port == 0);
}

TEST(nodes_conf_counts_a_kept_member_as_alive)
{
    start_calm(8);
    failed_record_arrives(9, 0);
    suspect(4, 8);
    run(TIMEOUT_MS);
    ck_assert(shown(8)->is_kept);
    ck_assert(!is_saved_as_failed(1) && !is_saved_as_failed(8) && is_saved_as_failed(9));
}

TEST(nodes_conf_counts_a_contact_as_alive_until_the_list_is_complete)
{
    silence(1, 1);
    start_from(nodes_conf(1));
    ck_assert(!is_saved_as_failed(1));
    joins(2);
    ck_assert(is_saved_as_failed(1));
}

TEST(each_mass_loss_gets_the_whole_hold_time)
{
    start_calm(9);
    suspect(2, 2);
    run(UNCONFIRMED_MS + TIMEOUT_MS);
    suspect(4, 9);
    run(KEEP_MS - 1);
    ck_assert(shown(9)->is_kept);
    run(BEAT_MS); /* the next review */
    ck_assert(!shown(9)->is_kept);
}

TEST(a_verdict_that_reaches_a_minority_waits_for_the_refutation, .loops = 2)
{
    bool is_minority = _i == 1;

    start_calm(8);
    suspect(2, 2);
    if (is_minority)
        suspect(4, 8);
    run(2 * BEAT_MS);
    status_arrives(2, HS_MESH_FAIL);
    ASSERT_AFTER(is_minority ? UNCONFIRMED_MS - 2 * BEAT_MS : 0, state_of(2) == HS_MEMBER_FAIL);
}

FIXTURE(.setup = prepare_fleet, .teardown = stop);
