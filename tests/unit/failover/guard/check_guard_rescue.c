/* check_guard_rescue.c - a rescue ranks the copies by their data. */
/* test: group=compute jobs=quick,asan-nightly */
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
TEST(a_rescue_waits_for_the_better_copy_and_names_it, .loops = 2)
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

/* The full sync is near (0), or the master takes a write (1). */
TEST(the_wait_ends_in_time_to_save_the_other_copy, .loops = 2)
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

TEST(a_replica_that_may_not_fail_over_is_promoted_only_for_its_better_data, .loops = 3)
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

TEST(a_higher_offset_does_not_outrank_undamaged_data)
{
    start_rescue();
    w.servers[6].health.rejections.writes_n = 1;
    lose_data();
    expect_owner(1000, 3);
    world_fini(&w);
}

TEST(a_candidate_must_be_able_to_save_its_epoch, .loops = 5)
{
    static const struct {
        enum hs_guard_disk disk;
        bool has_other;
        int owner;
    } rows[] = {{HS_GUARD_DISK_WORKS, true, 6},
                {HS_GUARD_DISK_FAILS, true, 3},
                {HS_GUARD_DISK_UNTESTED, true, 3},
                {HS_GUARD_DISK_FAILS, false, 0},
                {HS_GUARD_DISK_UNTESTED, false, 6}};
    start_rescue();
    w.servers[6].health.has_disk_error = true;
    w.servers[6].health.disk = rows[_i].disk;
    if (!rows[_i].has_other)
        world_kill(&w, 3);
    lose_data();
    expect_owner(4200, rows[_i].owner);
    world_fini(&w);
}

TEST(a_restarted_replica_counts_with_the_data_that_it_reloads, .loops = 8)
{
    static const struct {
        int64_t down_ms, load_ms, lost_bytes, lost_keys;
        bool has_aof;
        int owner;
    } rows[] = {{100, 0, 0, 0, false, 6},  {1500, 0, 0, 0, false, 6},   {100, 1500, 0, 0, false, 6},
                {100, 0, 0, 0, true, 6},   {100, 0, 9000, 0, false, 3}, {100, 0, 0, 10, true, 3},
                {9000, 0, 0, 0, false, 3}, {100, 4100, 0, 0, false, 3}};
    start_rescue();
    struct server *r = &w.servers[6];
    r->offset += 5000;
    r->health.has_aof = rows[_i].has_aof;
    lose_data();
    r->reloaded = r->offset + w.now - rows[_i].lost_bytes;
    r->keys -= rows[_i].lost_keys;
    r->is_loading = true;
    world_restart(&w, 6, rows[_i].down_ms, true);
    world_run(&w, rows[_i].load_ms);
    r->is_loading = false;
    expect_owner(4100 - rows[_i].load_ms, rows[_i].owner);
    if (rows[_i].down_ms + rows[_i].load_ms > 1000)
        ck_assert_uint_eq(w.awaited, 6);
    world_fini(&w);
}

TEST(one_rejected_command_does_not_outweigh_many_writes, .loops = 2)
{
    start_rescue();
    w.servers[6].health.rejections.writes_n = _i ? 100 : 1;
    w.servers[6].offset += 20000;
    lose_data();
    expect_owner(1000, _i ? 3 : 6);
    world_fini(&w);
}
