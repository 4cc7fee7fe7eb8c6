/* check_guard_repair.c - damage must be certain, and stays on record until a full sync. */
/* test: group=compute jobs=quick,asan-nightly */
#include "proofs_fixture.h"

static const char *forecast(void)
{
    return hs_guard_hold_name(hs_guard_forecast(w.guards[0].g, 0).hold);
}

static void restart_guards(void)
{
    for (int i = 0; i < 3; i++)
        world_start_guard(&w, i);
}

enum { REJECTS_WRITE, EVICTS, LACKS_KEYS, REJECTS_FUNCTION, CAUSES };

/* Damages replica 3, and then removes every trace from the servers' reports. */
static enum hs_guard_hold damage(int cause)
{
    struct server *r = &w.servers[3];
    start(1);
    w.servers[0].health.full_syncs_n = 1;
    world_run(&w, 5000);
    r->health.rejections.n = cause == REJECTS_WRITE || cause == REJECTS_FUNCTION;
    r->health.rejections.writes_n = cause == REJECTS_WRITE;
    r->health.evicted_n = cause == EVICTS;
    r->keys = cause == LACKS_KEYS ? 100 : r->keys;
    world_run(&w, 20000);
    r->health = (struct hs_guard_health){0};
    r->keys = w.servers[0].keys;
    world_run(&w, 5000);
    return cause == REJECTS_FUNCTION ? HS_GUARD_DIFFERS : HS_GUARD_DIVERGED;
}

static const struct {
    bool restarts;         /* the replica */
    int full_n, partial_n; /* the syncs that the master grants */
    bool is_repaired;
} events[] = {
    {false, 0, 0, false}, /* CONFIG RESETSTAT */
    {true, 0, 1, false},  /* a restart from a snapshot */
    {false, 1, 0, false}, /* a backup with redis-cli --rdb */
    {true, 1, 1, false},  /* both */
    {true, 1, 0, true},
};
enum { EVENTS = sizeof(events) / sizeof(events[0]) };

/* The guards watch the event (0), restart after it (1), or are down during it (2). */
TEST(damage_ends_only_with_a_full_sync, .loops = CAUSES * 3 * EVENTS)
{
    int row = _i % EVENTS, guards = _i / EVENTS % 3;
    enum hs_guard_hold why = damage(_i / EVENTS / 3);
    for (int i = 0; i < 3 && guards == 2; i++)
        w.guards[i].up = false;
    if (events[row].restarts)
        world_restart(&w, 3, 300, true);
    world_run(&w, 300);
    w.servers[0].health.full_syncs_n += events[row].full_n;
    w.servers[0].health.partial_syncs_n += events[row].partial_n;
    world_run(&w, 6000);
    if (guards != 0)
        restart_guards();
    world_run(&w, 70000);
    expect(events[row].is_repaired ? HS_GUARD_FREE : why);
}

TEST(an_earlier_partial_sync_does_not_hide_the_repair)
{
    damage(REJECTS_WRITE);
    w.servers[0].health.partial_syncs_n++;
    world_run(&w, 6000);
    world_restart(&w, 3, 300, true);
    world_run(&w, 300);
    w.servers[0].health.full_syncs_n++;
    world_run(&w, 6000);
    expect(HS_GUARD_FREE);
}

TEST(a_full_sync_that_guards_watch_repairs_when_it_is_complete)
{
    damage(REJECTS_WRITE);
    w.servers[3].parted = w.now;
    w.servers[3].copies = true;
    world_run(&w, 3000);
    ck_assert_int_eq(hs_guard_divergence(w.guards[0].g, 3).damage, HS_GUARD_REJECTED);
    w.servers[3].parted = 0;
    world_run(&w, 3000);
    expect(HS_GUARD_FREE);
}

TEST(the_copy_of_a_promoted_replica_is_the_data_once_it_has_served_a_full_sync)
{
    struct hs_guard_damaged d;
    damage(REJECTS_WRITE);
    uint64_t version = hs_guard_memory_version(w.guards[0].g);
    world_run(&w, 10000);
    ck_assert_uint_eq(hs_guard_memory_version(w.guards[0].g), version); /* nothing to save */
    world_fail_over(&w, 3, 50);
    w.servers[3].health.partial_syncs_n++;
    world_run(&w, 5000);
    hs_guard_damaged(w.guards[0].g, &d);
    ck_assert_uint_eq(d.n, 1);
    w.servers[3].health.full_syncs_n++;
    world_run(&w, 5000);
    hs_guard_damaged(w.guards[0].g, &d);
    ck_assert_uint_eq(d.n, 0);
    world_fini(&w);
}

TEST(the_evictions_of_a_former_master_are_no_damage)
{
    start(1);
    w.servers[0].health.evicted_n = 5;
    world_fail_over(&w, 3, 50);
    world_run(&w, 10000);
    ck_assert_int_eq(hs_guard_divergence(w.guards[0].g, 0).damage, HS_GUARD_INTACT);
    world_fini(&w);
}

TEST(damage_outlasts_a_failover_and_a_failback_with_partial_syncs)
{
    damage(REJECTS_WRITE);
    for (int promoted = 3; promoted >= 0; promoted -= 3) {
        world_fail_over(&w, promoted, 50);
        w.servers[promoted].health.partial_syncs_n++;
        world_run(&w, 70000);
    }
    expect(HS_GUARD_DIVERGED);
}

/* The replica was a master between two polls, and served a sync then. */
TEST(the_evictions_of_an_unseen_master_are_no_damage)
{
    start(1);
    w.servers[3].health.evicted_n = 5;
    w.servers[3].health.partial_syncs_n = 1;
    world_run(&w, 5000);
    expect(HS_GUARD_FREE);
}

TEST(evictions_just_after_a_restart_are_damage)
{
    start(1);
    world_restart(&w, 3, 300, true);
    world_run(&w, 100);
    w.servers[3].health.evicted_n = 5;
    world_run(&w, 8000);
    expect(HS_GUARD_DIVERGED);
}

TEST(evictions_before_the_guards_started_count_if_replicas_may_evict, .loops = 2)
{
    start(1);
    for (int i = 0; i < w.servers_n; i++)
        w.servers[i].settings.replica_evicts = _i;
    w.servers[3].health.evicted_n = 5;
    for (int i = 0; i < 3; i++)
        start_without_files(i);
    world_run(&w, 8000);
    expect(_i ? HS_GUARD_DIVERGED : HS_GUARD_FREE);
}

/* The last guard is replaced after a full sync (1), or without one (0). */
TEST(a_proof_outlasts_the_replacement_of_every_guard, .loops = 2)
{
    damage(REJECTS_WRITE);
    for (int i = 0; i < 3; i++) {
        if (i == 2 && _i) {
            world_restart(&w, 3, 300, true);
            world_run(&w, 300);
            w.servers[0].health.full_syncs_n++;
            world_run(&w, 6000);
        }
        start_without_files(i);
        world_run(&w, 8000);
    }
    expect(_i ? HS_GUARD_FREE : HS_GUARD_DIVERGED);
}

/* The replica has dropped the keys of a moved slot at once (0), or its master has (1). */
TEST(a_gap_that_narrows_is_no_damage, .loops = 2)
{
    start(1);
    struct server *slow = &w.servers[_i ? 3 : 0];
    int64_t keys = slow->keys;
    for (slow->keys += 1000000; slow->keys > keys; slow->keys -= 5000) {
        world_run(&w, 100);
        struct hs_guard_divergence d = hs_guard_divergence(w.guards[0].g, 3);
        ck_assert(d.missing_n == 0 && d.damage == HS_GUARD_INTACT);
        ck_assert_str_ne(forecast(), "replica-diverged");
    }
    world_run(&w, 5000);
    expect(HS_GUARD_FREE);
}

/* A Redis 6.2 master deletes the keys of a slot that it gives away, and its replica keeps them. The
 * former master later lacks those keys alone (0), or other keys too (1). */
TEST(keys_that_a_master_gave_away_with_their_slot_are_no_damage, .loops = 2)
{
    start(1);
    for (int more = 1; more >= 0; more--) {
        w.servers[0].more_slots = (uint16_t)more;
        world_show(&w, 10);
        world_run(&w, 3000);
    }
    w.servers[3].keys += 100000;
    world_run(&w, 20000);
    world_fail_over(&w, 3, 50);
    w.servers[3].keys = w.servers[0].keys + (_i ? 200000 : 100000);
    world_run(&w, 70000);
    struct hs_guard_divergence d = hs_guard_divergence(w.guards[0].g, 0);
    ck_assert_int_gt(d.missing_n, 0);
    ck_assert_int_eq(d.damage, _i ? HS_GUARD_LACKS_KEYS : HS_GUARD_INTACT);
    world_kill(&w, 3);
    world_run(&w, 3000);
    ck_assert_int_eq(w.hold, _i ? HS_GUARD_DIVERGED : HS_GUARD_DIFFERS);
    world_fini(&w);
}

TEST(a_gap_just_before_the_crash_holds_the_failover)
{
    start(1);
    w.servers[0].keys += 100000;
    world_run(&w, 2500);
    expect(HS_GUARD_DIVERGED);
}
