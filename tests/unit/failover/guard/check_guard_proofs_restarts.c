/* check_guard_proofs_restarts.c - the proofs when a master comes back: rescues and the grace. */
/* test: group=compute jobs=quick,asan-nightly */
#include "proofs_fixture.h"

TEST(an_unfit_replica_is_promoted_only_to_save_over_a_hundredth_of_the_keys, .loops = 2)
{
    start(1);
    w.servers[3].health = (struct hs_guard_health)KEEP(200, 100);
    w.servers[0].snapshot_keys = _i ? 989 : 990;
    world_restart(&w, 0, 300, false);
    expect(_i ? HS_GUARD_FREE : HS_GUARD_NO_MEMORY);
}

static void start_with_grace(int replicas_n, uint32_t grace_ms)
{
    start(replicas_n);
    w.conf.restart_grace_ms = grace_ms;
    for (int i = 0; i < 3; i++)
        world_start_guard(&w, i);
    world_run(&w, 5000);
}

TEST(a_rescue_prefers_the_replica_that_can_stand_in, .loops = 2)
{
    start_with_grace(2, 4000);
    w.servers[_i ? 6 : 3].health = (struct hs_guard_health)KEEP(200, 100);
    world_run(&w, 5000);
    world_restart(&w, 0, 300, false);
    world_run(&w, 3000);
    ck_assert_int_eq(world_owner(&w, 0), _i ? 3 : 6);
    world_fini(&w);
}

/* Replica 3 has missed deletions. The other replica (0) or the master's AOF (1) shows that. */
TEST(more_keys_on_a_lagging_replica_are_no_loss, .loops = 2)
{
    start_with_grace(2 - _i, 4000);
    w.servers[0].health.has_aof = w.servers[3].health.has_aof = _i == 1;
    w.servers[0].settings.syncs_always = true;
    world_run(&w, 3000);
    w.servers[0].keys = w.servers[6].keys = w.servers[3].keys - 20;
    w.servers[6].offset += 500;
    w.servers[0].snapshot_keys = w.servers[0].keys;
    world_restart(&w, 0, 300, false);
    w.servers[0].offset = 0; /* its file has none */
    world_run(&w, 10000);
    ck_assert_int_eq(w.orders, 0);
    world_fini(&w);
}

TEST(a_master_whose_aof_lacks_most_keys_is_replaced, .loops = 2)
{
    start_with_grace(1, 4000);
    w.servers[0].health.has_aof = w.servers[3].health.has_aof = true;
    world_run(&w, 3000);
    w.servers[0].snapshot_keys = _i ? 499 : 0;
    world_restart(&w, 0, 300, false);
    expect(HS_GUARD_FREE);
}

/* The file lacks no key. The replica may be 2.5 s behind, and the master may crash twice. */
TEST(an_aof_gives_way_unless_it_is_synced_always_or_the_replica_lags, .loops = 8)
{
    bool syncs_always = _i & 1, lags = _i & 2, crashes_twice = _i & 4;
    start_with_grace(1, 4000);
    w.servers[0].health.has_aof = w.servers[3].health.has_aof = true;
    w.servers[0].settings.syncs_always = syncs_always;
    w.servers[0].snapshot_keys = w.servers[0].keys;
    world_run(&w, 3500);
    w.servers[3].offset -= lags ? 2500 : 0;
    w.servers[3].paused = w.now + 1000;
    world_restart(&w, 0, 300, false);
    world_run(&w, 600);
    if (crashes_twice)
        world_restart(&w, 0, 100, false);
    world_run(&w, 10000);
    ck_assert_int_eq(w.replaced, !syncs_always && !lags);
    ck_assert_str_eq(w.broken, "");
    world_fini(&w);
}

/* The snapshot has more keys than the replica. It is the old process's own, or a foreign backup. */
TEST(a_rescue_keeps_the_deletions_since_the_masters_own_snapshot, .loops = 2)
{
    struct server *master = &w.servers[0];
    start_with_grace(1, 4000);
    master->offset = w.servers[3].offset = 100;
    master->snapshot_keys = 3 * master->keys;
    world_restart(&w, 0, 300, false);
    master->former_run = _i ? master->run : UINT64_MAX;
    master->former_offset = master->offset;
    world_run(&w, 3000);
    ck_assert_int_eq(w.replaced, _i);
    world_fini(&w);
}

TEST(a_rescue_breaks_a_migration_only_with_a_fit_replica, .loops = 2)
{
    start(1);
    w.servers[0].is_migrating = true;
    w.servers[3].health = (struct hs_guard_health)LRU(200, _i ? 150 : 0);
    world_run(&w, 3000);
    world_restart(&w, 0, 300, false);
    expect(_i ? HS_GUARD_MIGRATING : HS_GUARD_FREE);
}

enum { RETURNS, RETURNS_EMPTY, STAYS_AWAY, IS_VOLATILE, GRACE_CASES };

TEST(the_grace_waits_only_for_a_master_that_can_return_with_its_data, .loops = GRACE_CASES)
{
    static const int64_t ordered_after_ms[GRACE_CASES] = {0, 1000, 4000, 0};
    start_with_grace(1, 4000);
    w.servers[0].health.is_volatile = _i == IS_VOLATILE;
    world_run(&w, 3000);
    world_restart(&w, 0, _i <= RETURNS_EMPTY ? 1000 : 60000, _i == RETURNS);
    world_run(&w, 10000);
    ck_assert_int_eq(w.replaced, _i != RETURNS);
    ck_assert_int_ge(w.slowest, ordered_after_ms[_i]);
    ck_assert_int_le(w.slowest, ordered_after_ms[_i] + 200);
    ck_assert_str_eq(w.broken, "");
    world_fini(&w);
}

/* The other node's ports may pass for the master's (1), and the replica may have copied it (2).
 * While that node loads, its INFO passes for the master's too (3). */
TEST(another_node_at_the_address_ends_the_grace, .loops = 4)
{
    start_with_grace(1, 10000);
    world_kill(&w, 0);
    world_run(&w, 500);
    for (int i = 0; i < 3 && _i == 1; i++) {
        world_hear(&w, i, 0, (struct hs_guard_event){.type = HS_GUARD_EV_STANDS}, 0);
        world_hear(&w, i, 0, (struct hs_guard_event){.type = HS_GUARD_EV_LOST}, 1);
    }
    if (_i == 3) {
        w.lists = false;
        w.servers[0].keys *= 2;
        w.servers[0].up = true;
        w.servers[0].run++;
        world_run(&w, 2500);
        w.servers[0].up = false;
        for (int i = 0; i < 3; i++)
            world_hear(&w, i, 0, (struct hs_guard_event){.type = HS_GUARD_EV_LOST}, 10);
    }
    w.servers[3].copied += _i == 2;
    w.servers[0].is_displaced = true;
    expect(_i == 2 ? HS_GUARD_NO_DATA : HS_GUARD_FREE);
}

TEST(another_node_at_the_address_of_a_running_master_proves_nothing)
{
    start(1);
    w.servers[0].rejects = w.servers[0].is_displaced = true;
    world_run(&w, 10000);
    ck_assert_int_eq(w.died, 0);
    world_fini(&w);
}

TEST(each_reason_of_a_hold_is_reported_once)
{
    start(1);
    w.servers[0].is_migrating = true;
    world_run(&w, 3000);
    world_kill(&w, 0);
    for (int i = 0; i < 6; i++) {
        w.servers[1].is_busy = i % 2;
        world_run(&w, 1000);
    }
    ck_assert_int_eq(w.held, 2 * 3);
    world_fini(&w);
}

enum { FALLS_BACK, KEEPS_ALL, HAD_DELETED_ALL, FALLS_BACK_LATER, SUCCESSOR_CASES };

/* The old master is back with its data and waits for a full sync when its successor restarts. */
TEST(a_predecessor_saves_the_data_that_its_successor_lost, .loops = SUCCESSOR_CASES)
{
    start(1);
    world_kill(&w, 0);
    world_run(&w, _i == FALLS_BACK_LATER ? 200000 : 6000);
    world_start(&w, 0, true);
    w.servers[0].synced = false;
    w.servers[3].snapshot_keys = _i == HAD_DELETED_ALL ? 0 : 100;
    if (_i == HAD_DELETED_ALL)
        w.servers[3].keys = 0;
    world_run(&w, 4000);
    world_restart(&w, 3, 500, _i == KEEPS_ALL);
    world_run(&w, 3000);
    ck_assert_int_eq(world_owner(&w, 0), _i == FALLS_BACK ? 0 : 3);
    ck_assert_str_eq(w.broken, "");
    world_fini(&w);
}

TEST(one_guard_without_a_grace_does_not_cancel_it, .loops = 3)
{
    start(1);
    w.conf.restart_grace_ms = 4000;
    for (int i = 0; i < 3; i++)
        if (i != _i)
            world_start_guard(&w, i);
    world_run(&w, 5000);
    world_kill(&w, 0);
    world_run(&w, 3900);
    ck_assert_int_eq(w.orders, 0);
    expect(HS_GUARD_FREE);
}

TEST(a_survivor_that_nobody_will_promote_is_named, .loops = 2)
{
    start(1);
    w.servers[3].synced = _i;
    w.servers[1].is_busy = true;
    world_kill(&w, 0);
    world_run(&w, 2000);
    ck_assert_uint_eq(hs_guard_survivor(w.guards[0].g, 0), HS_NIL); /* the master may restart */
    world_run(&w, 3000);
    ck_assert_uint_eq(hs_guard_survivor(w.guards[0].g, 0), _i ? HS_NIL : 3);
    ck_assert_int_eq(w.stranded, _i ? 0 : 3);
    world_fini(&w);
}

/* Replica 6 stopped later than replica 3, and has applied deletions (0) or lost its data (1). */
TEST(of_two_survivors_the_later_copy_is_named, .loops = 2)
{
    start(2);
    world_kill(&w, 3);
    w.servers[6].offset += 500;
    world_run(&w, 5000);
    world_kill(&w, 6);
    world_kill(&w, 0);
    w.servers[3].snapshot_keys = 1000;
    w.servers[6].snapshot_keys = _i ? 100 : 980;
    world_start(&w, 3, false);
    world_start(&w, 6, false);
    world_run(&w, 5000);
    ck_assert_uint_eq(hs_guard_survivor(w.guards[0].g, 0), _i ? 3 : 6);
    world_fini(&w);
}
