/* check_guard_newcomers.c - writes that a replica confirmed without being in the view's shard. */
/* test: group=compute jobs=quick,asan-nightly */
#include "proofs_fixture.h"

enum { NEWCOMER = 6 };

static const char *forecast(void)
{
    return hs_guard_hold_name(hs_guard_forecast(w.guards[0].g, world_place(&w, 0, 0)).hold);
}

/* The newcomer is a master without slots. */
static void start_with_empty_master(bool monitors, bool denies)
{
    world_init(&w, 1, 3, 2, 3);
    w.monitors = monitors;
    w.lists = true;
    w.delay_max = 2;
    w.servers[NEWCOMER].master = -1;
    w.servers[NEWCOMER].denies = denies;
    world_run(&w, 5500);
}

/* Between two polls, the newcomer syncs and confirms writes that replica 3 lacks. */
static void join(void)
{
    w.servers[NEWCOMER].master = 0;
    w.servers[3].offset -= 50;
}

TEST(a_master_without_slots_is_read_after_the_crash, .loops = 2)
{
    start_with_empty_master(_i, false);
    w.lists = false;
    join();
    expect(HS_GUARD_AHEAD);
}

/* The guards have had no time to connect to the newcomer. */
TEST(a_server_that_has_just_entered_the_view_is_awaited, .loops = 2)
{
    world_init(&w, 1, 3, 1, 3);
    w.monitors = _i;
    w.delay_max = 2;
    world_run(&w, 5500);
    w.servers[w.servers_n++] = (struct server){.up = true, .master = -1, .paused = w.now + 1000};
    for (int i = 0; i < 3; i++)
        world_look(&w, i);
    world_kill(&w, 0);
    world_run(&w, 250);
    ck_assert_int_eq(w.orders, 0);
    expect(HS_GUARD_FREE);
}

/* The newcomer has left the stream beyond replica 3 (0), or long before (1). */
TEST(a_server_that_was_reset_shows_how_far_it_had_followed, .loops = 2)
{
    start_with_empty_master(true, false);
    w.servers[NEWCOMER].former_run = w.servers[0].run;
    w.servers[NEWCOMER].former_offset = _i == 0 ? INT32_MAX : 2;
    expect(_i == 0 ? HS_GUARD_AHEAD : HS_GUARD_FREE);
}

/* No report shows the newcomer's link before the master loses its data. */
TEST(a_rescue_promotes_a_better_copy_that_synced_between_two_polls)
{
    start(2);
    world_run(&w, 500);
    w.servers[7].master = 0;
    w.servers[7].copied = w.servers[0].run;
    w.servers[7].offset += 5000;
    world_restart(&w, 0, 100, false);
    world_show(&w, 50);
    world_run(&w, 4000);
    ck_assert_str_eq(w.broken, "");
    ck_assert(w.servers[7].has_slots);
    world_fini(&w);
}

TEST(a_master_without_slots_that_has_not_joined_holds_nothing_up, .loops = 2)
{
    start_with_empty_master(_i, false);
    ck_assert_str_eq(forecast(), "none");
    world_kill(&w, 0);
    world_run(&w, 200);
    ck_assert_int_eq(w.orders, 1);
    expect(HS_GUARD_FREE);
}

/* The servers would elect the newcomer, so the master's persistence does not matter. */
TEST(a_master_without_slots_that_refuses_the_guards_causes_a_wait, .loops = 4)
{
    start_with_empty_master(_i % 2, true);
    w.servers[0].health.is_volatile = w.servers[3].health.is_volatile = _i / 2;
    world_run(&w, 3000);
    ck_assert_str_eq(forecast(), "replica-unread");
    expect(HS_GUARD_UNREAD);
}

TEST(a_new_replica_that_does_not_answer_may_have_confirmed_any_write, .loops = 2)
{
    start_with_empty_master(_i, false);
    join();
    w.servers[NEWCOMER].paused = w.now + 20000;
    for (int i = 0; i < 3; i++) {
        world_hear(&w, i, NEWCOMER, (struct hs_guard_event){.type = HS_GUARD_EV_QUIET}, 0);
        world_look(&w, i);
    }
    world_kill(&w, 0);
    world_run(&w, 6000);
    expect(HS_GUARD_UNACCOUNTED);
}

TEST(a_new_replica_that_refuses_the_guards_is_not_passed_over)
{
    start_with_empty_master(true, true);
    join();
    for (int i = 0; i < 3; i++)
        world_look(&w, i);
    world_kill(&w, 0);
    world_run(&w, 9000);
    ck_assert_int_eq(w.orders, 0);
    world_fini(&w);
}

TEST(a_replica_that_has_just_left_the_shard_may_have_confirmed_any_write)
{
    start(2);
    world_run(&w, 500);
    w.servers[3].offset -= 50;
    world_move(&w, 6, 1, 50);
    expect(HS_GUARD_UNKNOWN);
}

TEST(a_server_reports_a_new_replica_that_is_too_slow_to_answer)
{
    start(2);
    world_run(&w, 500);
    w.servers[7].master = 0;
    w.servers[7].copied = w.servers[0].run;
    w.servers[7].paused = w.now + 1000;
    w.servers[3].offset -= 50;
    w.servers[6].offset -= 50;
    world_kill(&w, 0);
    world_run(&w, 900);
    ck_assert_str_eq(hs_guard_hold_name(w.hold), "replica-unread");
    expect(HS_GUARD_AHEAD);
}

/* The newcomer cannot have synced since the master's last report, if the master delays a sync. */
TEST(a_server_that_only_a_voter_knows_causes_a_wait_unless_syncs_are_delayed, .loops = 4)
{
    static const struct hs_guard_health masters[] = {
        {0}, {.sync_delay_s = 5, .syncs_at_once = true}, {.sync_delay_s = 1}, {.sync_delay_s = 5}};
    start(2);
    w.servers[0].health = masters[_i];
    w.servers[1].lists_newcomer = true;
    world_run(&w, 3000);
    expect(_i < 3 ? HS_GUARD_UNREAD : HS_GUARD_FREE);
}

TEST(a_new_replica_of_another_shard_holds_nothing_up)
{
    start(2);
    w.servers[8].master = 1;
    w.servers[8].copied = w.servers[1].run;
    expect(HS_GUARD_FREE);
}

/* The asker may not have heard of the newcomer. */
TEST(a_guard_that_knows_a_better_copy_does_not_agree, .loops = 2)
{
    struct hs_guard_answer a;
    start_with_empty_master(_i, false);
    w.lists = false;
    join();
    world_kill(&w, 0);
    world_run(&w, 100);
    const struct hs_guard *g = w.guards[0].g;
    struct hs_guard_question q = {.verb = HS_GUARD_GRANT};
    hs_guard_question(g, world_place(&w, 0, 0), world_place(&w, 0, 3), &q);
    world_step(&w, 1,
               &(struct hs_guard_event){.type = HS_GUARD_EV_ASKED, .question = &q, .answer = &a});
    ck_assert_int_eq(a.word, HS_GUARD_WORD_UNSURE);
    world_fini(&w);
}

TEST(a_master_with_an_outside_replica_is_left_to_the_servers)
{
    enum hs_guard_hold for_lost_host;
    start(1);
    w.servers[0].outside_n = 1;
    world_run(&w, 3000);
    ck_assert_str_eq(forecast(), "replica-unknown");
    hs_guard_candidate(w.guards[0].g, 0, &for_lost_host);
    ck_assert_int_eq(for_lost_host, HS_GUARD_UNKNOWN);
    world_restart(&w, 0, 9000, true);
    world_run(&w, 12000);
    ck_assert_int_eq(w.orders, 0);
    ck_assert_int_eq(w.hold, HS_GUARD_UNKNOWN);
    world_fini(&w);
}

TEST(an_outside_replica_blocks_no_rescue)
{
    start(1);
    w.servers[0].outside_n = 1;
    world_run(&w, 3000);
    world_restart(&w, 0, 300, false);
    world_run(&w, 10000);
    ck_assert_str_eq(w.broken, "");
    ck_assert_int_eq(w.replaced, 1);
    ck_assert_int_eq(w.emptied, -1);
    world_fini(&w);
}

/* Only a lost host can return with the memory of such a master. */
TEST(an_outside_replica_delays_nothing_if_a_crash_loses_all_data)
{
    enum hs_guard_hold for_lost_host;
    start(1);
    w.servers[0].outside_n = 1;
    w.servers[0].health.is_volatile = w.servers[3].health.is_volatile = true;
    world_run(&w, 3000);
    ck_assert_str_eq(forecast(), "none");
    hs_guard_candidate(w.guards[0].g, 0, &for_lost_host);
    ck_assert_int_eq(for_lost_host, HS_GUARD_UNKNOWN);
    expect(HS_GUARD_FREE);
}

/* The master shows the visitor in one report, or only in its count of syncs. */
TEST(a_replica_must_have_what_a_departed_one_may_have_confirmed, .loops = 4)
{
    bool is_behind = _i % 2;
    start(1);
    w.servers[0].outside_n = _i < 2;
    world_run(&w, 2500);
    w.servers[0].outside_n = 0;
    w.servers[0].health.partial_syncs_n += _i >= 2;
    w.servers[3].offset -= is_behind ? 700 : 0;
    world_run(&w, 600);
    expect(is_behind ? HS_GUARD_UNACCOUNTED : HS_GUARD_FREE);
}
