/* check_core_census.c - which losses count together, and how long a silent member stays listed.
 *
 * These are the rules 6 to 8 of docs/internals/fleet-detector.md, with each deadline
 * just before and just after it passes.
 */
/* test: group=compute jobs=quick,asan */
#include "scripted_fleet.h"

enum { RECOVERY_MS = 2 * TIMEOUT_MS, UNCONFIRMED_MS = 3 * TIMEOUT_MS };

/* A rush of joins extends every deadline until that delay has faded. */
static void start_calm(uint32_t n)
{
    start_with(n);
    run(40 * BEAT_MS);
    ck_assert_int_eq(fleet_lag_margin_ms(s.core), 0);
}

/* The peers keep answering the core, so the core stays healthy and reports nobody. */
static void suspect(uint32_t first, uint32_t last)
{
    for (uint32_t i = first; i <= last; i++)
        status_arrives(i, HS_MESH_SUSPECT);
}

static void refute(uint32_t first, uint32_t last)
{
    for (uint32_t i = first; i <= last; i++) {
        peers[i].version += 2;
        record_arrives(i);
    }
}

START_TEST(a_suspect_without_a_verdict_leaves_after_three_timeouts)
{
    start_calm(9);
    suspect(2, 2);
    run(UNCONFIRMED_MS - 1);
    ck_assert_int_eq(state_of(2), HS_MEMBER_OK);
    run(1);
    ck_assert_int_eq(state_of(2), HS_MEMBER_PFAIL);
    ck_assert(!shown(2)->is_kept);
}
END_TEST

/* Six suspects widen the time of two timeouts by six hundredths of a timeout. */
START_TEST(a_silence_counts_with_a_mass_loss_only_if_it_begins_soon_after)
{
    enum { TOGETHER_MS = 2 * TIMEOUT_MS + 6 * TIMEOUT_MS / 100 };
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
END_TEST

START_TEST(a_loss_after_a_mass_loss_is_reported_and_needs_only_the_remaining_observers)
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
END_TEST

START_TEST(a_joiner_dates_a_loss_by_the_time_that_its_neighbour_gives)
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
END_TEST

START_TEST(a_kept_member_leaves_two_timeouts_after_most_members_have_returned)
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
END_TEST

START_TEST(a_verdict_that_has_crossed_a_partition_waits_for_the_refutation)
{
    bool was_cut_off = _i == 1;

    start_calm(8);
    add_status(2, HS_MESH_FAIL, BEAT_MS + was_cut_off);
    mesh_frame(peers[1].in, 0);
    run((was_cut_off ? UNCONFIRMED_MS : BEAT_MS + BEAT_MS / 2) - 1);
    ck_assert_int_eq(state_of(2), HS_MEMBER_OK);
    run(1);
    ck_assert_int_eq(state_of(2), HS_MEMBER_FAIL);
}
END_TEST

/* The core remembers the peers 11 to 14, which are gone. Other peers join the core. */
START_TEST(present_members_count_against_remembered_members)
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
END_TEST

int main(void)
{
    Suite *suite = suite_create("core_census");
    TCase *t = tcase_create("all");

    tcase_add_checked_fixture(t, prepare_fleet, stop);
    tcase_add_test(t, a_suspect_without_a_verdict_leaves_after_three_timeouts);
    tcase_add_loop_test(t, a_silence_counts_with_a_mass_loss_only_if_it_begins_soon_after, 0, 2);
    tcase_add_test(t, a_loss_after_a_mass_loss_is_reported_and_needs_only_the_remaining_observers);
    tcase_add_test(t, a_joiner_dates_a_loss_by_the_time_that_its_neighbour_gives);
    tcase_add_test(t, a_kept_member_leaves_two_timeouts_after_most_members_have_returned);
    tcase_add_loop_test(t, a_verdict_that_has_crossed_a_partition_waits_for_the_refutation, 0, 2);
    tcase_add_loop_test(t, present_members_count_against_remembered_members, 0, 2);
    suite_add_tcase(suite, t);
    return hs_test_main(suite);
}
