/* check_guard_proofs.c - a promotion needs every proof. */
/* test: group=compute jobs=quick,asan-nightly */
#include "proofs_fixture.h"

/* ---- the replica has the data ---- */

TEST(a_replica_that_flushed_for_a_full_sync_is_not_promoted, .loops = 2)
{
    start(1);
    w.servers[3].hides_flush = _i;
    world_kill_syncing(&w, 3);
    expect(HS_GUARD_NO_DATA);
}

TEST(a_shard_whose_last_key_was_deleted_fails_over)
{
    start(1);
    w.servers[0].keys = w.servers[3].keys = 1;
    world_run(&w, 3500);
    w.servers[0].keys = w.servers[3].keys = 0;
    expect(HS_GUARD_FREE);
}

TEST(a_replica_that_cannot_be_promoted_must_not_be_ahead, .loops = 2)
{
    start(2);
    w.servers[3].settings.no_failover = true;
    w.servers[3].offset += _i;
    expect(_i ? HS_GUARD_AHEAD : HS_GUARD_FREE);
}

enum { DIES, RESTARTS, STALLS, IS_UNPLUGGED, ABSENCES };

static void leave(int replica, int how)
{
    if (how == DIES || how == RESTARTS)
        world_kill(&w, replica);
    if (how == RESTARTS)
        world_start(&w, replica, false);
    w.servers[replica].paused = how == STALLS ? w.now + 600000 : 0;
    w.servers[replica].unplugged = how == IS_UNPLUGGED;
}

TEST(a_replica_that_leaves_with_its_master_may_have_confirmed_more, .loops = ABSENCES)
{
    start(2);
    leave(3, _i);
    expect(HS_GUARD_UNACCOUNTED);
}

TEST(a_replica_that_left_earlier_holds_nothing_up, .loops = ABSENCES)
{
    start(2);
    leave(3, _i);
    world_run(&w, 4500);
    expect(HS_GUARD_FREE);
}

/* The guards' next regular attempt to connect would come too late. */
TEST(a_replica_that_returned_a_moment_ago_is_asked)
{
    start(2);
    world_kill(&w, 3);
    world_run(&w, 4500);
    world_start(&w, 3, true);
    w.servers[3].settings.no_failover = true;
    w.servers[3].offset += 1;
    world_run(&w, 1);
    expect(HS_GUARD_AHEAD);
}

/* The view still lists replica 4 under its former master. */
TEST(a_replica_that_has_just_moved_in_may_be_ahead)
{
    start(1);
    w.servers[4].master = 0;
    w.servers[4].copied = w.servers[0].run;
    w.servers[4].offset += 1;
    expect(HS_GUARD_AHEAD);
}

/* The master still gets its acknowledgements. */
TEST(a_replica_that_only_guards_cannot_reach_may_have_confirmed_more)
{
    start(2);
    w.servers[3].rejects = true;
    world_run(&w, 10000);
    expect(HS_GUARD_UNACCOUNTED);
}

/* ---- the replica can stand in ---- */

static const struct {
    struct hs_guard_health master, replica;
    bool fits;
} limits[] = {
    {KEEP(200, 0), LRU(200, 100), false},
    {KEEP(200, 0), KEEP(200, 100), false},
    {KEEP(89, 0), KEEP(89, 100), true},
    {KEEP(90, 0), KEEP(90, 100), false},
    {LRU(100, 100), LRU(104, 100), true},
    {LRU(100, 106), LRU(100, 100), false},
    {LRU(105, 105), LRU(105, 100), true},
    {LRU(100, 100), KEEP(100, 100), false},
    {KEEP(99, 100), LRU(99, 100), false},
    {KEEP(99, 100), KEEP(100, 100), true},
    {KEEP(99, 100), KEEP(101, 100), false},
    {KEEP(101, 100), KEEP(101, 100), true},
    {LRU(100, 100), KEEP(100, 0), true},
    {LRU(99, 100), LRU(101, 100), false},
    {LRU(100, 100), LRU(110, 100), true},
    {LRU(100, 100), LRU(111, 100), false},
    {{.memory = 99, .memory_max = 100, .policy = 1, .evicted_n = 1}, LRU(101, 100), true},
    {{.memory = 99, .memory_max = 100, .policy = 1, .had_evicted = true}, LRU(101, 100), true},
    {{.memory = 60, .memory_max = 100, .policy = 1, .evicted_n = 1}, LRU(101, 100), false},
};

TEST(near_its_memory_limit_a_replica_must_behave_as_its_master_did, .loops = ROWS(limits))
{
    start(1);
    w.servers[0].health = limits[_i].master;
    w.servers[3].health = limits[_i].replica;
    w.servers[0].health.is_volatile = true;
    world_run(&w, 3000);
    expect(limits[_i].fits ? HS_GUARD_FREE : HS_GUARD_NO_MEMORY);
}

static const struct {
    struct hs_guard_health master, replica;
    bool fits;
} rooms[] = {
    {KEEP(1, 0), KEEP(1, 100), false},  {LRU(1, 101), LRU(1, 100), false},
    {KEEP(1, 100), LRU(1, 100), false}, {LRU(1, 100), LRU(1, 100), true},
    {LRU(1, 100), LRU(1, 200), false},  {LRU(1, 100), KEEP(1, 0), false},
};

TEST(another_memory_limit_that_is_far_off_costs_a_wait, .loops = ROWS(rooms))
{
    start(1);
    w.servers[0].health = rooms[_i].master;
    w.servers[3].health = rooms[_i].replica;
    world_run(&w, 3000);
    expect(rooms[_i].fits ? HS_GUARD_FREE : HS_GUARD_DIFFERS);
}

static const struct {
    struct hs_guard_health master, replica;
    enum hs_guard_hold why;
} disks[] = {
    {{.has_aof = true}, {.has_aof = true}, HS_GUARD_FREE},
    {{.has_aof = true}, {.has_aof = false}, HS_GUARD_NO_DISK},
    {{.is_volatile = false}, {.is_volatile = true}, HS_GUARD_NO_DISK},
    {{.is_volatile = true}, {.is_volatile = true}, HS_GUARD_FREE},
    {{.is_volatile = true}, {.has_aof = true}, HS_GUARD_FREE},
};

TEST(a_replica_must_persist_its_data_as_its_master_did, .loops = ROWS(disks))
{
    start(1);
    w.servers[0].health = disks[_i].master;
    w.servers[3].health = disks[_i].replica;
    world_run(&w, 3000);
    expect(disks[_i].why);
}

/* ---- the election will be won ---- */

TEST(a_busy_master_is_no_voter)
{
    start(1);
    w.servers[1].is_busy = true;
    expect(HS_GUARD_NO_VOTERS);
}

TEST(a_restarted_master_is_no_voter_until_its_start_delay_has_ended, .loops = 10)
{
    start(1);
    world_kill(&w, 0);
    world_restart(&w, 1, 1000 + 100 * _i, true);
    world_run(&w, 4500);
    ck_assert_str_eq(w.broken, "");
    ck_assert_int_eq(w.orders, 1);
    ck_assert_int_eq(w.replaced, 1);
    world_fini(&w);
}

TEST(a_failed_save_of_a_voter_costs_a_wait)
{
    start(1);
    w.servers[1].health.has_disk_error = true;
    expect(HS_GUARD_VOTER_DISK);
}

TEST(a_replica_is_told_when_its_links_to_the_voters_work, .loops = 2)
{
    start(1);
    w.servers[3].cut_since = w.now - WORLD_PING_MS;
    w.servers[3].cut_until = w.now + (_i ? 60000 : 1000);
    expect(_i ? HS_GUARD_NO_ROUTE : HS_GUARD_FREE);
}

/* Without CLUSTER NODES, only time shows that the voters know. */
TEST(after_a_second_crash_the_last_replica_waits_until_the_voters_know_it, .loops = 2)
{
    start(2);
    w.lists = _i;
    world_kill(&w, 0);
    world_run(&w, 2300);
    world_kill(&w, 3);
    world_run(&w, 600);
    ck_assert_int_eq(w.orders, 1);
    world_run(&w, 2000);
    ck_assert_int_eq(w.orders, 1 + _i);
    ck_assert_str_eq(w.broken, "");
    world_fini(&w);
}

/* The guards see both switchovers and restart (0), or are down meanwhile (1). */
TEST(restarted_guards_know_of_recent_elections, .loops = 2)
{
    start(1);
    for (int i = 0; i < 3; i++)
        w.guards[i].up = _i == 0;
    world_fail_over(&w, 3, 50);
    world_run(&w, 10000);
    world_fail_over(&w, 0, 50);
    world_run(&w, 10000);
    for (int i = 0; i < 3; i++)
        world_start_guard(&w, i);
    world_run(&w, 15000);
    expect(_i ? HS_GUARD_BARRED : HS_GUARD_BLOCKED);
}

TEST(new_guards_bar_a_replica_that_has_been_a_master, .loops = 3)
{
    start(1);
    w.servers[3].health.partial_syncs_n = _i > 0;
    for (int i = 0; i < 3; i++)
        start_without_files(i);
    world_run(&w, _i == 2 ? 5 * WORLD_TIMEOUT_MS : 5000);
    expect(_i == 1 ? HS_GUARD_BARRED : HS_GUARD_FREE);
}

TEST(a_restarted_guard_bars_a_replica_by_the_timeout_of_the_servers)
{
    start(1);
    w.conf.node_timeout_ms = 10 * WORLD_TIMEOUT_MS;
    w.servers[0].settings.node_timeout_ms = WORLD_TIMEOUT_MS;
    w.guards[0].up = false;
    world_fail_over(&w, 3, 50);
    world_run(&w, 10000);
    world_start_guard(&w, 0);
    world_run(&w, 3 * WORLD_TIMEOUT_MS);
    ck_assert_int_eq(hs_guard_forecast(w.guards[0].g, 3).hold, HS_GUARD_BARRED);
    world_run(&w, 2 * WORLD_TIMEOUT_MS);
    ck_assert_int_eq(hs_guard_forecast(w.guards[0].g, 3).hold, HS_GUARD_FREE);
    world_fini(&w);
}

TEST(a_lost_election_is_repeated_when_the_servers_have_marked_the_master)
{
    start(1);
    w.valkey = true;
    w.servers[3].cut_since = w.now;
    w.servers[3].cut_until = w.now + 11000;
    world_kill(&w, 0);
    world_run(&w, 2500);
    ck_assert_int_eq(w.lost, 1);
    w.servers[0].is_failed = true;
    world_show(&w, 1);
    world_run(&w, 10000);
    ck_assert_int_eq(w.replaced, 1);
    ck_assert_str_eq(w.broken, "");
    world_fini(&w);
}

/* ---- no operation is under way ---- */

TEST(a_migration_holds_unless_the_replica_knows_of_it, .loops = 2)
{
    start(1);
    w.valkey = _i;
    w.servers[0].is_migrating = true;
    world_run(&w, 3000);
    expect(_i ? HS_GUARD_FREE : HS_GUARD_MIGRATING);
}

/* The replica lags by 1.9 s, which is acceptable unless keys may have moved meanwhile. */
TEST(after_a_migration_the_replica_needs_the_last_offset_of_its_master, .loops = 3)
{
    start(1);
    w.valkey = true;
    world_run(&w, 5000);
    w.servers[0].is_migrating = _i > 0;
    world_run(&w, 3000);
    w.servers[0].is_migrating = false;
    w.servers[3].offset -= 1900;
    world_run(&w, _i == 2 ? 9000 : 2000);
    expect(_i == 1 ? HS_GUARD_BEHIND : HS_GUARD_FREE);
}
