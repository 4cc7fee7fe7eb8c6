/* check_guard_proofs.c - a promotion needs every proof. */
#include "guard_world.h"
#include "guard_world_int.h"
#include "hs_test.h"

static struct world w;

/* Three masters; 3, 4, 5 are their first replicas, and 6, 7, 8 the second ones. */
static void start(int replicas_n)
{
    world_init(&w, 1, 3, replicas_n, 3);
    w.monitors = w.lists = true;
    w.delay_max = 2;
    world_run(&w, 5000);
}

/* Kills the first master, unless it is dead. HS_GUARD_FREE: it must be replaced. */
static void expect(enum hs_guard_hold why)
{
    if (w.servers[0].up)
        world_kill(&w, 0);
    world_run(&w, 3000);
    ck_assert_str_eq(w.broken, "");
    ck_assert_int_eq(w.orders, why == HS_GUARD_FREE);
    if (why != HS_GUARD_FREE)
        ck_assert_str_eq(hs_guard_hold_name(w.hold), hs_guard_hold_name(why));
    world_fini(&w);
}

/* ---- the replica has the data ---- */

START_TEST(a_replica_that_flushed_for_a_full_sync_is_not_promoted)
{
    start(1);
    w.servers[3].hides_flush = _i;
    world_kill_syncing(&w, 3);
    expect(HS_GUARD_NO_DATA);
}
END_TEST

START_TEST(a_shard_whose_last_key_was_deleted_fails_over)
{
    start(1);
    w.servers[0].keys = w.servers[3].keys = 1;
    world_run(&w, 3500);
    w.servers[0].keys = w.servers[3].keys = 0;
    expect(HS_GUARD_FREE);
}
END_TEST

START_TEST(a_replica_that_cannot_be_promoted_must_not_be_ahead)
{
    start(2);
    w.servers[3].settings.no_failover = true;
    w.servers[3].offset += _i;
    expect(_i ? HS_GUARD_AHEAD : HS_GUARD_FREE);
}
END_TEST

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

START_TEST(a_replica_that_leaves_with_its_master_may_have_confirmed_more)
{
    start(2);
    leave(3, _i);
    expect(HS_GUARD_UNACCOUNTED);
}
END_TEST

START_TEST(a_replica_that_left_earlier_holds_nothing_up)
{
    start(2);
    leave(3, _i);
    world_run(&w, 4500);
    expect(HS_GUARD_FREE);
}
END_TEST

/* The guards' next regular attempt to connect would come too late. */
START_TEST(a_replica_that_returned_a_moment_ago_is_asked)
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
END_TEST

/* The master still gets its acknowledgements. */
START_TEST(a_replica_that_only_guards_cannot_reach_may_have_confirmed_more)
{
    start(2);
    w.servers[3].rejects = true;
    world_run(&w, 10000);
    expect(HS_GUARD_UNACCOUNTED);
}
END_TEST

/* ---- the replica can stand in ---- */

#define LRU(used, max) \
    { \
        .memory = (used), .memory_max = (max), .evicts = true, .policy = 1 \
    }
#define KEEP(used, max) \
    { \
        .memory = (used), .memory_max = (max) \
    }

static const struct {
    struct hs_guard_health master, replica;
    bool fits;
} limits[] = {
    {KEEP(200, 0), LRU(200, 100), false},   {KEEP(200, 0), KEEP(200, 100), false},
    {KEEP(89, 0), KEEP(89, 100), true},     {KEEP(90, 0), KEEP(90, 100), false},
    {LRU(100, 100), LRU(104, 100), true},   {LRU(100, 101), LRU(100, 100), false},
    {LRU(100, 100), KEEP(100, 100), false}, {KEEP(99, 100), LRU(99, 100), false},
    {KEEP(99, 100), KEEP(100, 100), true},  {KEEP(99, 100), KEEP(101, 100), false},
    {KEEP(101, 100), KEEP(101, 100), true}, {LRU(100, 100), KEEP(100, 0), true},
};

START_TEST(near_its_memory_limit_a_replica_must_behave_as_its_master_did)
{
    start(1);
    w.servers[0].health = limits[_i].master;
    w.servers[3].health = limits[_i].replica;
    w.servers[0].health.is_volatile = true;
    world_run(&w, 3000);
    expect(limits[_i].fits ? HS_GUARD_FREE : HS_GUARD_NO_MEMORY);
}
END_TEST

static const struct {
    struct hs_guard_health master, replica;
    bool fits;
} rooms[] = {
    {KEEP(1, 0), KEEP(1, 100), false},  {LRU(1, 101), LRU(1, 100), false},
    {KEEP(1, 100), LRU(1, 100), false}, {LRU(1, 100), LRU(1, 100), true},
    {LRU(1, 100), LRU(1, 200), true},   {LRU(1, 100), KEEP(1, 0), true},
};

START_TEST(a_master_that_may_return_is_not_replaced_by_a_smaller_replica)
{
    start(1);
    w.servers[0].health = rooms[_i].master;
    w.servers[3].health = rooms[_i].replica;
    world_run(&w, 3000);
    expect(rooms[_i].fits ? HS_GUARD_FREE : HS_GUARD_NO_MEMORY);
}
END_TEST

static const struct {
    struct hs_guard_health health;
    struct hs_guard_settings settings;
    uint32_t format;
    enum hs_guard_hold why;
} replicas[] = {
    {{.is_known = true, .clients_max = 101}, {.databases = 4, .login = 1}, 11, HS_GUARD_FREE},
    {{.is_known = true, .clients_max = 100}, {0}, 11, HS_GUARD_NO_ROOM},
    {{.is_known = true}, {.databases = 3}, 11, HS_GUARD_NO_ROOM},
    {{.is_known = true}, {0}, 10, HS_GUARD_FREE},
    {{.is_known = true}, {0}, 12, HS_GUARD_NEWER},
    {{.is_known = true, .modules = 7}, {0}, 11, HS_GUARD_MODULES},
    {{.is_known = true}, {.login = 2}, 11, HS_GUARD_LOGIN},
    {{.is_known = true}, {.users = 5, .users_n = 2}, 11, HS_GUARD_FREE},
    {{.is_known = true}, {.users = 6, .users_n = 1}, 11, HS_GUARD_NO_USERS},
    {{.is_known = true}, {.users = 6, .users_n = 2}, 11, HS_GUARD_NO_USERS},
    {{.is_known = true}, {.users = 6, .users_n = 3}, 11, HS_GUARD_FREE},
};

START_TEST(a_replica_must_admit_the_clients_and_feed_the_shard)
{
    start(1);
    w.servers[0].health =
        (struct hs_guard_health){.is_known = true, .clients = 100, .clients_max = 1000};
    w.servers[0].settings =
        (struct hs_guard_settings){.databases = 4, .login = 1, .users = 5, .users_n = 2};
    w.servers[0].format = 11;
    w.servers[3].health = replicas[_i].health;
    w.servers[3].settings = replicas[_i].settings;
    w.servers[3].format = replicas[_i].format;
    world_run(&w, 3000);
    expect(replicas[_i].why);
}
END_TEST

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

START_TEST(a_replica_must_persist_its_data_as_its_master_did)
{
    start(1);
    w.servers[0].health = disks[_i].master;
    w.servers[3].health = disks[_i].replica;
    world_run(&w, 3000);
    expect(disks[_i].why);
}
END_TEST

/* ---- the election will be won ---- */

START_TEST(a_busy_master_is_no_voter)
{
    start(1);
    w.servers[1].is_busy = true;
    expect(HS_GUARD_NO_VOTERS);
}
END_TEST

START_TEST(no_master_is_asked_for_a_vote_that_it_cannot_save)
{
    start(1);
    w.servers[1].health.has_disk_error = true;
    expect(HS_GUARD_VOTER_DISK);
}
END_TEST

START_TEST(a_replica_is_told_when_its_links_to_the_voters_work)
{
    start(1);
    w.servers[3].cut_since = w.now - WORLD_PING_MS;
    w.servers[3].cut_until = w.now + (_i ? 60000 : 1000);
    expect(_i ? HS_GUARD_NO_ROUTE : HS_GUARD_FREE);
}
END_TEST

/* Without CLUSTER NODES, only time shows that the voters know. */
START_TEST(after_a_second_crash_the_last_replica_waits_until_the_voters_know_it)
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
END_TEST

/* The guards see both switchovers and restart (0), or are down meanwhile (1). */
START_TEST(restarted_guards_know_of_recent_elections)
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
END_TEST

START_TEST(a_lost_election_is_repeated_when_the_servers_have_marked_the_master)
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
END_TEST

/* ---- no operation is under way ---- */

START_TEST(a_migration_holds_unless_the_replica_knows_of_it)
{
    start(1);
    w.valkey = _i;
    w.servers[0].is_migrating = true;
    world_run(&w, 3000);
    expect(_i ? HS_GUARD_FREE : HS_GUARD_MIGRATING);
}
END_TEST

/* ---- restarts ---- */

START_TEST(an_unfit_replica_is_promoted_only_to_save_most_of_the_data)
{
    start(1);
    w.servers[3].health = (struct hs_guard_health)KEEP(200, 100);
    w.servers[0].snapshot_keys = _i ? 499 : 500;
    world_restart(&w, 0, 300, false);
    expect(_i ? HS_GUARD_FREE : HS_GUARD_NO_MEMORY);
}
END_TEST

static void start_with_grace(int replicas_n, uint32_t grace_ms)
{
    start(replicas_n);
    w.conf.restart_grace_ms = grace_ms;
    for (int i = 0; i < 3; i++)
        world_start_guard(&w, i);
    world_run(&w, 5000);
}

START_TEST(a_rescue_prefers_the_replica_that_can_stand_in)
{
    start_with_grace(2, 4000);
    w.servers[_i ? 6 : 3].health = (struct hs_guard_health)KEEP(200, 100);
    world_run(&w, 5000);
    world_restart(&w, 0, 300, false);
    world_run(&w, 3000);
    ck_assert_int_eq(world_owner(&w, 0), _i ? 3 : 6);
    world_fini(&w);
}
END_TEST

START_TEST(a_rescue_breaks_a_migration_only_with_a_fit_replica)
{
    start(1);
    w.servers[0].is_migrating = true;
    w.servers[3].health = (struct hs_guard_health)LRU(200, _i ? 150 : 0);
    world_run(&w, 3000);
    world_restart(&w, 0, 300, false);
    expect(_i ? HS_GUARD_MIGRATING : HS_GUARD_FREE);
}
END_TEST

enum { RETURNS, RETURNS_EMPTY, STAYS_AWAY, IS_VOLATILE, GRACE_CASES };

START_TEST(the_grace_waits_only_for_a_master_that_can_return_with_its_data)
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
END_TEST

/* The other node's ports may pass for the master's (1), and the replica may have copied it (2).
 * While that node loads, its INFO passes for the master's too (3). */
START_TEST(another_node_at_the_address_ends_the_grace)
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
END_TEST

START_TEST(another_node_at_the_address_of_a_running_master_proves_nothing)
{
    start(1);
    w.servers[0].rejects = w.servers[0].is_displaced = true;
    world_run(&w, 10000);
    ck_assert_int_eq(w.died, 0);
    world_fini(&w);
}
END_TEST

START_TEST(each_reason_of_a_hold_is_reported_once)
{
    start(1);
    w.servers[0].is_migrating = true;
    world_run(&w, 3000);
    world_kill(&w, 0);
    for (int i = 0; i < 6; i++) {
        w.servers[1].health.has_disk_error = i % 2;
        world_run(&w, 1000);
    }
    ck_assert_int_eq(w.held, 2 * 3);
    world_fini(&w);
}
END_TEST

enum { FALLS_BACK, KEEPS_ALL, HAD_DELETED_ALL, FALLS_BACK_LATER, SUCCESSOR_CASES };

/* The old master is back with its data and waits for a full sync when its successor restarts. */
START_TEST(a_predecessor_saves_the_data_that_its_successor_lost)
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
END_TEST

START_TEST(one_guard_without_a_grace_does_not_cancel_it)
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
END_TEST

START_TEST(a_survivor_that_nobody_will_promote_is_named)
{
    start(1);
    w.servers[3].synced = _i;
    w.servers[1].is_busy = true;
    world_kill(&w, 0);
    world_run(&w, 5000);
    ck_assert_uint_eq(hs_guard_survivor(w.guards[0].g, 0), _i ? HS_NIL : 3);
    ck_assert_int_eq(w.stranded, _i ? 0 : 3);
    world_fini(&w);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("guard proofs");
    TCase *t = tcase_create("proofs");
    tcase_add_loop_test(t, near_its_memory_limit_a_replica_must_behave_as_its_master_did, 0,
                        sizeof(limits) / sizeof(limits[0]));
    tcase_add_loop_test(t, a_replica_that_flushed_for_a_full_sync_is_not_promoted, 0, 2);
    tcase_add_test(t, a_shard_whose_last_key_was_deleted_fails_over);
    tcase_add_loop_test(t, a_replica_that_cannot_be_promoted_must_not_be_ahead, 0, 2);
    tcase_add_loop_test(t, a_replica_that_leaves_with_its_master_may_have_confirmed_more, 0,
                        ABSENCES);
    tcase_add_loop_test(t, a_replica_that_left_earlier_holds_nothing_up, 0, ABSENCES);
    tcase_add_test(t, a_replica_that_only_guards_cannot_reach_may_have_confirmed_more);
    tcase_add_loop_test(t, a_replica_must_persist_its_data_as_its_master_did, 0,
                        sizeof(disks) / sizeof(disks[0]));
    tcase_add_loop_test(t, a_replica_must_admit_the_clients_and_feed_the_shard, 0,
                        sizeof(replicas) / sizeof(replicas[0]));
    tcase_add_test(t, a_busy_master_is_no_voter);
    tcase_add_test(t, no_master_is_asked_for_a_vote_that_it_cannot_save);
    tcase_add_loop_test(t, a_replica_is_told_when_its_links_to_the_voters_work, 0, 2);
    tcase_add_loop_test(t, after_a_second_crash_the_last_replica_waits_until_the_voters_know_it, 0,
                        2);
    tcase_add_loop_test(t, restarted_guards_know_of_recent_elections, 0, 2);
    tcase_add_test(t, a_lost_election_is_repeated_when_the_servers_have_marked_the_master);
    tcase_add_loop_test(t, a_migration_holds_unless_the_replica_knows_of_it, 0, 2);
    tcase_add_loop_test(t, the_grace_waits_only_for_a_master_that_can_return_with_its_data, 0,
                        GRACE_CASES);
    tcase_add_loop_test(t, one_guard_without_a_grace_does_not_cancel_it, 0, 3);
    tcase_add_loop_test(t, a_survivor_that_nobody_will_promote_is_named, 0, 2);
    tcase_add_loop_test(t, an_unfit_replica_is_promoted_only_to_save_most_of_the_data, 0, 2);
    tcase_add_test(t, a_replica_that_returned_a_moment_ago_is_asked);
    tcase_add_loop_test(t, a_master_that_may_return_is_not_replaced_by_a_smaller_replica, 0,
                        sizeof(rooms) / sizeof(rooms[0]));
    tcase_add_loop_test(t, another_node_at_the_address_ends_the_grace, 0, 4);
    tcase_add_test(t, another_node_at_the_address_of_a_running_master_proves_nothing);
    tcase_add_test(t, each_reason_of_a_hold_is_reported_once);
    tcase_add_loop_test(t, a_predecessor_saves_the_data_that_its_successor_lost, 0,
                        SUCCESSOR_CASES);
    tcase_add_loop_test(t, a_rescue_prefers_the_replica_that_can_stand_in, 0, 2);
    tcase_add_loop_test(t, a_rescue_breaks_a_migration_only_with_a_fit_replica, 0, 2);
    suite_add_tcase(s, t);
    return hs_test_main(s);
}
