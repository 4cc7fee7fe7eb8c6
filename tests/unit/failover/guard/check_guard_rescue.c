/* check_guard_rescue.c - a rescue ranks the copies by their data. */
#include "proofs_fixture.h"

/* Master 0 restarts empty after 300 ms. Its replica 6 has more data than its replica 3. */
static void lose_data(void)
{
    w.servers[0].health.sync_delay_s = 5;
    world_run(&w, 3000);
    w.servers[6].offset += 100;
    world_restart(&w, 0, 300, false);
}

static void start_rescue(void)
{
    start(2);
    w.conf.restart_grace_ms = 4000;
    for (int i = 0; i < 3; i++)
        world_start_guard(&w, i);
    world_run(&w, 5000);
}

static void expect_owner(int64_t after_ms, int server)
{
    world_run(&w, after_ms);
    ck_assert_int_eq(world_owner(&w, 0), server);
    ck_assert_str_eq(w.broken, "");
}

/* The voters do not know the better copy yet (0), or it stalls (1). */
START_TEST(a_rescue_waits_for_the_better_copy_and_names_it)
{
    start_rescue();
    w.servers[6].known_at = _i == 0 ? w.now + 5000 : 0;
    w.servers[6].offset += 5000; /* in its last report too */
    lose_data();
    w.servers[6].paused = _i == 1 ? w.now + 2000 : 0;
    expect_owner(1900, 0);
    ck_assert_uint_eq(w.awaited, 6);
    expect_owner(1500, 6);
    world_fini(&w);
}
END_TEST

/* The full sync is near (0), or the master takes a write (1). */
START_TEST(the_wait_ends_in_time_to_save_the_other_copy)
{
    start_rescue();
    w.servers[6].known_at = w.now + 60000;
    w.servers[0].snapshot_keys = 600;
    lose_data();
    expect_owner(_i ? 2400 : 3400, 0);
    w.servers[0].writes = _i;
    world_run(&w, 600);
    ck_assert_int_eq(world_owner(&w, 0), 3);
    world_fini(&w);
}
END_TEST

START_TEST(a_replica_that_may_not_fail_over_is_promoted_only_for_its_better_data)
{
    static const struct {
        bool is_ahead, has_eligible_other;
        int owner;
    } rows[] = {{true, true, 6}, {false, true, 3}, {true, false, 0}};
    start_rescue();
    w.servers[6].settings.no_failover = true;
    w.servers[3].settings.no_failover = !rows[_i].has_eligible_other;
    w.servers[6].settings.priority = 0;
    w.servers[3].settings.priority = 9;
    lose_data();
    w.servers[3].offset += rows[_i].is_ahead ? 0 : 100;
    expect_owner(2000, rows[_i].owner);
    world_fini(&w);
}
END_TEST

START_TEST(a_higher_offset_does_not_outrank_undamaged_data)
{
    start_rescue();
    w.servers[6].health.rejected_writes_n = 1;
    lose_data();
    expect_owner(1000, 3);
    world_fini(&w);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("guard rescue");
    TCase *t = tcase_create("rescue");
    tcase_add_loop_test(t, a_rescue_waits_for_the_better_copy_and_names_it, 0, 2);
    tcase_add_loop_test(t, the_wait_ends_in_time_to_save_the_other_copy, 0, 2);
    tcase_add_loop_test(t, a_replica_that_may_not_fail_over_is_promoted_only_for_its_better_data, 0,
                        3);
    tcase_add_test(t, a_higher_offset_does_not_outrank_undamaged_data);
    suite_add_tcase(s, t);
    return hs_test_main(s);
}
