/* check_guard_restart.c - a master that came back without its data gives way, and no other. */
/* test: group=compute jobs=quick,asan-nightly */
#include "guard_world.h"
#include "guard_world_int.h"
#include "hs_test.h"

static struct world w;

/* All guards stood still when it died, and it is back before they look. */
static void come_back(bool with_data, int64_t guards_late_ms)
{
    for (int i = 0; i < 3; i++)
        w.guards[i].paused = w.now + guards_late_ms;
    world_restart(&w, 0, 50, with_data);
    world_run(&w, 10000);
    ck_assert_str_eq(w.broken, "");
}

TEST(a_master_that_came_back_empty_gives_its_place_to_who_has_the_data)
{
    for (int64_t late_ms = 60; late_ms <= 3000; late_ms += 70) {
        world_init(&w, (uint64_t)late_ms, 3, 2, 3);
        w.delay_max = 5;
        world_run(&w, 5000);
        come_back(false, late_ms);
        ck_assert_msg(w.emptied < 0 && w.replaced == 1, "guards %d ms late: %d orders",
                      (int)late_ms, w.orders);
        ck_assert_int_gt(w.servers[world_owner(&w, 0)].keys, 0);
        world_fini(&w);
    }
}

enum doubt { HAS_DATA, NEVER_HAD_ANY, NO_REPLICA, REPLICA_STALE, EMPTIED_SINCE, DOUBTS };

static void doubt(enum doubt what)
{
    struct server *master = &w.servers[0], *replica = &w.servers[3];
    world_init(&w, 1, 3, what != NO_REPLICA, 3);
    if (what == NEVER_HAD_ANY)
        master->keys = replica->keys = 0;
    world_run(&w, 5000);
    if (what == REPLICA_STALE) /* the master went on without it for a while */
        replica->parted = w.now - 8000;
    if (what != EMPTIED_SINCE) {
        come_back(what == HAS_DATA, 1000);
        return;
    }
    for (int i = 0; i < 3; i++) /* before its replica is with it */
        w.guards[i].paused = w.now + 1000;
    world_restart(&w, 0, 50, true);
    world_run(&w, 60);
    master->keys = 0;
    master->writes = 1000;
    replica->copied = 0;
    replica->keys = 1000;
    world_run(&w, 10000);
}

TEST(a_master_that_came_back_keeps_its_place_in_any_doubt)
{
    for (int what = 0; what < DOUBTS; what++) {
        doubt((enum doubt)what);
        ck_assert_str_eq(w.broken, "");
        ck_assert_msg(w.orders == 0, "%d: %d orders", what, w.orders);
        world_fini(&w);
    }
}

static void start(uint64_t seed)
{
    world_init(&w, seed, 3, 1, 3);
    w.monitors = seed % 2 == 0;
    w.delay_max = 3;
    world_run(&w, 5000 + (int64_t)seed * 37);
}

static void end(void)
{
    ck_assert_str_eq(w.broken, "");
    world_fini(&w);
}

static void crash_while_saving(bool is_idle_younger)
{
    world_kill_saving(&w, 0, 800, is_idle_younger);
    world_run(&w, 100);
    world_start(&w, 0, false);
    world_run(&w, 10000);
}

/* No guard sees the idle connection close. Only the run ID shows the crash. */
TEST(a_master_killed_while_saving_does_not_wipe_its_replica)
{
    for (uint64_t seed = 1; seed <= 28; seed++) {
        start(seed);
        w.servers[0].snapshot_keys = seed % 4 < 2 ? 0 : 100;
        crash_while_saving(false);
        ck_assert_msg(w.emptied < 0 && w.replaced == 1, "seed %d", (int)seed);
        end();
    }
}

/* The replica copies as soon as the child exits, so it is promoted while its link is still up. */
TEST(without_a_sync_delay_the_replica_is_promoted_before_the_child_exits)
{
    for (uint64_t seed = 1; seed <= 28; seed++) {
        start(seed);
        w.sync_delay_ms = 0;
        crash_while_saving(true);
        ck_assert_msg(w.emptied < 0 && w.replaced == 1, "seed %d", (int)seed);
        end();
    }
}

TEST(a_backup_with_more_keys_than_the_replica_is_kept)
{
    start(1);
    w.servers[0].snapshot_keys = 5000;
    come_back(false, 300);
    ck_assert_int_eq(w.orders, 0);
    end();
}

/* A snapshot has this many keys more than the replica, and only its first key is loaded. */
static const struct {
    int64_t more_keys;
    bool syncs_at_once;
    int replaced;
} loads[] = {{-1, true, 1}, {0, true, 0}, {4000, true, 0}, {-1, false, 0}};

TEST(a_load_is_awaited_unless_it_must_end_with_fewer_keys_and_a_sync, .loops = ROWS(loads))
{
    struct server *master = &w.servers[0];
    start(1);
    master->writes = 1;
    world_run(&w, 5000);
    master->snapshot_keys = w.servers[3].keys + loads[_i].more_keys;
    for (int i = 0; i < 3; i++)
        w.guards[i].paused = w.now + 300;
    world_restart(&w, 0, 50, false);
    world_run(&w, 100);
    master->unloaded = master->keys - 1;
    master->health.syncs_at_once = loads[_i].syncs_at_once;
    world_run(&w, 1500);
    ck_assert_int_eq(w.replaced, loads[_i].replaced);
    end();
}

/* The pause ends before the replica has copied the backup. */
TEST(a_backup_restored_during_a_pause_is_kept)
{
    struct hs_guard_pause pause = {.number = 1, .left_ms = 2000};
    start(1);
    w.servers[0].snapshot_keys = 100;
    for (int i = 0; i < 3; i++)
        world_step(&w, i, &(struct hs_guard_event){.type = HS_GUARD_EV_PAUSE, .pause = &pause});
    world_restart(&w, 0, 1000, false);
    world_run(&w, 10000);
    ck_assert_int_eq(w.orders, 0);
    ck_assert_int_eq(w.hold, HS_GUARD_PAUSED);
    ck_assert_int_eq(w.servers[3].keys, 100);
    end();
}

TEST(a_master_that_took_a_write_since_its_restart_keeps_its_slots)
{
    start(1);
    w.servers[0].snapshot_keys = 100;
    for (int i = 0; i < 3; i++)
        w.guards[i].paused = w.now + 2500;
    world_restart(&w, 0, 50, false);
    world_run(&w, 2100);
    w.servers[0].writes = 1;
    world_run(&w, 8000);
    ck_assert_int_eq(w.orders, 0);
    ck_assert_int_eq(w.hold, HS_GUARD_IS_ALIVE);
    end();
}

TEST(saving_the_data_outweighs_min_replicas_to_write)
{
    for (int with_data = 0; with_data < 2; with_data++) {
        start(1);
        w.servers[3].settings.min_replicas = 1;
        world_restart(&w, 0, 500, with_data);
        world_run(&w, 10000);
        ck_assert_int_eq(w.replaced, !with_data);
        end();
    }
}

/* FAIL would stop all shards for half a minute. */
TEST(a_running_master_is_not_marked_failed_when_its_replica_refuses)
{
    start(1);
    w.servers[3].refuses_orders = true;
    come_back(false, 300);
    ck_assert_int_gt(w.held, 0);
    ck_assert_int_eq(w.fails, 0);
    end();
}

/* The guards cannot agree, and the replica cannot copy. */
TEST(a_master_may_stay_empty_after_a_minute)
{
    start(1);
    w.sync_delay_ms = 600000;
    w.guards[1].up = w.guards[2].up = false;
    world_restart(&w, 0, 50, false);
    world_run(&w, 59000);
    ck_assert(hs_guard_is_empty(w.guards[0].g, 3));
    ck_assert_int_eq(w.hold, HS_GUARD_NO_GUARDS);
    world_run(&w, 2000);
    ck_assert(!hs_guard_is_empty(w.guards[0].g, 3));
    end();
}
