/* check_core_join_pauses.c - the pauses between the dials of seeds and contacts. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_fleet.h"

enum { SEED = 200 };

static void set_up(void)
{
    prepare_fleet();
    s.opts.nodes_max = 256;
    s.conf.has_seeds = true;
    silence(SEED, SEED + 9);
}

static void set_first_seeds(uint32_t n)
{
    struct hs_seed seeds[10];

    for (uint32_t k = 0; k < 10; k++)
        seeds[k] = seed_of(SEED + k);
    set_seeds(seeds, n, true);
}

/* The last dial ends with `ev`, and the next follows after half to one and a half of the mean. */
static void assert_pause(struct hs_event ev, int64_t mean_ms)
{
    struct hs_prng dice = s.core->prng;

    dial_fails(script.dialled, ev);
    next_dial();
    ck_assert(was_drawn(dice, script.waited_ms - mean_ms / 2, mean_ms));
}

static void assert_round_pause(int64_t mean_ms)
{
    run(2);
    assert_pause((struct hs_event){0}, mean_ms);
}

TEST(an_isolated_node_doubles_its_pause_between_rounds_from_250_ms_to_3_s)
{
    static const int64_t means_ms[] = {250, 500, 1000, 2000, 3000, 3000};

    start_with(0);
    set_first_seeds(1);
    next_dial();
    for (int k = 0; k < ROWS(means_ms); k++) {
        assert_round_pause(means_ms[k]);
        ck_assert(!view()->seeds.has_failed[0]); /* the new round has not failed yet */
    }
}

/* Every member is a neighbour, so the core dials only its seed. */
static void start_member_of(uint32_t members_n)
{
    s.skips_checks = members_n > 20;
    start_with(members_n);
    set_first_seeds(1);
    next_dial();
}

static const struct {
    uint32_t members_n;
    int64_t mean_ms;
} fleets[] = {{1, 4000}, {10, 5000}, {41, 20000}, {101, 20200}};

TEST(a_members_pause_between_rounds_grows_with_the_fleet, .loops = ROWS(fleets))
{
    start_member_of(fleets[_i].members_n);
    for (int k = 0; k < (_i < 3 ? 4 : 1); k++)
        assert_round_pause(fleets[_i].mean_ms);
}

TEST(a_fleet_that_shrinks_cuts_the_pause_to_twice_the_new_mean)
{
    start_member_of(41);
    dial_fails(SEED, (struct hs_event){0});
    run(2);
    for (uint32_t i = 2; i <= 41; i++)
        forget(i);
    ASSERT_AFTER(8000, peers[SEED].dials_n == 2);
}

TEST(only_a_new_seed_shortens_a_members_pause, .loops = 2)
{
    bool is_new = _i == 1;

    start_member_of(1);
    dial_fails(SEED, (struct hs_event){0});
    run(10);
    struct hs_prng dice = s.core->prng;

    peers[SEED].ip = is_new ? "10.0.0.8" : peers[SEED].ip;
    set_first_seeds(1);
    next_dial();
    ck_assert(is_new ? was_drawn(dice, script.waited_ms, 400) : script.waited_ms >= 1990);
}

TEST(the_next_seed_is_dialled_after_250_ms_until_eight_dials_are_pending)
{
    start_with(0);
    set_first_seeds(10);
    next_dial();
    for (uint32_t n = 2; n <= 8; n++)
        ASSERT_AFTER(250, script.dials_n == n);
    run(TIMEOUT_MS);
    ck_assert_uint_eq(script.dials_n, 8);
    ck_assert_uint_eq(COUNTER(handshakes_refused), 2);
}

static void wait_in_handshake(int64_t ms)
{
    step((struct hs_event){.type = HS_EV_SECURING, .securing = peers[script.dialled].dial});
    run(ms);
}

/* The mean is three times the wait, of which at most 5 s count, and 1 ms. */
TEST(a_joiner_that_is_shed_pauses_for_three_times_its_wait)
{
    start_with(0);
    set_first_seeds(10);
    next_dial();
    wait_in_handshake(4000);
    assert_pause((struct hs_event){.dial_failed.outcome = HS_DIAL_SHED}, 12001);
    wait_in_handshake(3000);
    assert_pause((struct hs_event){.dial_failed.outcome = HS_DIAL_SHED}, 9001);
    wait_in_handshake(6999);
    assert_pause((struct hs_event){.dial_failed.outcome = HS_DIAL_SHED}, 15001);
}

TEST(a_seed_that_hangs_delays_the_next_seed_by_seven_seconds)
{
    start_with(0);
    set_first_seeds(10);
    next_dial();
    wait_in_handshake(0);
    ASSERT_AFTER(7000, script.dials_n == 2);
}

TEST(a_handshake_that_times_out_is_no_reason_to_pause)
{
    start_with(0);
    set_first_seeds(1);
    next_dial();
    wait_in_handshake(10000);
    dial_fails(script.dialled, (struct hs_event){.dial_failed.outcome = HS_DIAL_HUNG});
    run(3000);
    ck_assert_uint_ge(script.dials_n, 2);
}

TEST(a_joiner_with_a_delay_waits_longer_for_its_seed)
{
    start_with(0);
    set_first_seeds(10);
    next_dial();
    wait_in_handshake(6900);
    core_fleet_lagged(s.core, 100);
    ASSERT_AFTER(700, script.dials_n == 2);
}

TEST(a_handshake_counts_as_a_failure_only_if_the_seed_hangs, .from = HS_DIAL_DEFERRED,
     .loops = HS_DIAL_HUNG + 1)
{
    start_with(0);
    set_first_seeds(1);
    next_dial();
    dial_fails(SEED, (struct hs_event){.dial_failed.outcome = (uint8_t)_i});
    ck_assert_uint_eq(view()->seeds.failures_n, _i == HS_DIAL_HUNG);
}

TEST(a_seed_that_is_no_longer_configured_cannot_fail)
{
    start_with(0);
    set_first_seeds(2);
    run(BEAT_MS);
    set_first_seeds(1);
    dial_fails(SEED + 1, (struct hs_event){0});
    ck_assert_uint_eq(view()->seeds.failures_n, 0);
}

TEST(a_member_dials_no_seed_that_it_lists)
{
    start_with(1);
    set_seed(1);
    run(20000);
    ck_assert_uint_eq(script.dials_n, 0);
}

TEST(a_member_without_a_table_dials_no_seed_and_no_successor_for_six_beats, .loops = 2)
{
    peers[1].flags = 0;
    start_with(0);
    run_past_beat(0);
    joins(1);
    if (_i == 0)
        set_first_seeds(1);
    else
        record_arrives(2);
    ASSERT_AFTER(6000, script.dials_n > 0);
}

/* ---- contacts, which the core tries only during a review ---- */

static void assert_contact_pause(int64_t mean_ms)
{
    struct hs_prng dice = s.core->prng;
    int64_t due_at = s.core->fleet.join.contacts_at;

    next_dial();
    ck_assert(due_at == 0 || (s.now.mono.ms >= due_at && s.now.mono.ms < due_at + BEAT_MS));
    ck_assert(
        was_drawn(dice, s.core->fleet.join.contacts_at - s.now.mono.ms - mean_ms / 2, mean_ms));
}

TEST(an_isolated_node_doubles_its_pause_between_contacts_up_to_10_s)
{
    static const int64_t means_ms[] = {1000, 3000, 7000, 10000, 10000, 10000, 10000};

    peers[1].host = HOST_REFUSES;
    start_from(nodes_conf(1));
    for (int k = 0; k < ROWS(means_ms); k++)
        assert_contact_pause(means_ms[k]);
}

TEST(an_isolated_node_starts_with_its_first_three_saved_contacts)
{
    silence(1, 5);
    start_from(nodes_conf(5));
    next_dial();
    for (uint32_t i = 1; i <= 5; i++)
        ck_assert_uint_eq(peers[i].dials_n, i <= 3);
}

static const struct {
    uint32_t members_n;
    int64_t mean_ms;
} callers[] = {{1, 3000}, {4, 5000}};

TEST(a_member_dials_one_contact_after_a_second_per_member_and_both_once_it_is_isolated,
     .loops = ROWS(callers))
{
    uint32_t last = 2 + callers[_i].members_n;

    peers[1].host = peers[2].host = HOST_REFUSES;
    start_from(nodes_conf(2));
    for (uint32_t i = 3; i <= last; i++)
        joins(i);
    assert_contact_pause(BEAT_MS); /* neither contact has been tried yet */
    assert_contact_pause(BEAT_MS);
    assert_contact_pause(callers[_i].mean_ms);
    ck_assert_uint_eq(script.dials_n, 3);
    run(10);
    for (uint32_t i = 3; i <= last; i++)
        forget(i);
    assert_contact_pause(BEAT_MS);
    ck_assert_int_eq(script.waited_ms, 0);
    ck_assert_uint_eq(script.dials_n, 5);
}

FIXTURE(.setup = set_up, .teardown = stop);
