/* check_guard_proofs.c - a promotion needs every proof. */
#include "guard_world.h"
#include "guard_world_int.h"
#include "hs_test.h"

static struct world w;

/* Three masters; 3, 4, 5 are their first replicas, and 6, 7, 8 the second ones. */
static void start(int replicas)
{
    world_init(&w, 1, 3, replicas, 3);
    w.monitors = true;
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
    world_run(&w, 3000);
    expect(limits[_i].fits ? HS_GUARD_FREE : HS_GUARD_NO_MEMORY);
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
    suite_add_tcase(s, t);
    return hs_test_main(s);
}
