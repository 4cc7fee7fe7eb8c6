/* check_guard_proofs_slots.c - crashes during and just after a slot migration. */
/* test: group=compute jobs=quick,asan-nightly */
#include "guard_int.h"
#include "proofs_fixture.h"

/* Server 1 imports a slot from the master. */
TEST(a_valkey_replica_must_list_the_slot_that_is_open, .loops = 5)
{
    static const struct {
        int64_t open_ms;
        bool has_missed;
        enum hs_guard_hold why;
    } rows[] = {{3000, false, HS_GUARD_FREE},
                {3000, true, HS_GUARD_MIGRATING},
                {20000, true, HS_GUARD_MIGRATING},
                {0, false, HS_GUARD_FREE},
                {0, true, HS_GUARD_DIFFERS}};
    start(1);
    w.valkey = true;
    world_run(&w, 3000);
    w.servers[0].is_migrating = w.servers[1].imports = true;
    w.servers[3].missed_setslot = rows[_i].has_missed;
    world_run(&w, rows[_i].open_ms);
    expect(rows[_i].why);
}

TEST(a_valkey_replica_does_not_know_the_migration_of_a_redis_master, .loops = 4)
{
    start(1);
    w.valkey = w.servers[0].is_migrating = true;
    w.servers[0].is_redis = _i % 2;
    world_run(&w, _i / 2 ? 20000 : 3000);
    expect(_i % 2 ? HS_GUARD_MIGRATING : HS_GUARD_FREE);
}

TEST(only_a_new_import_marker_may_hide_keys, .loops = 2)
{
    start(1);
    w.servers[1].imports = true;
    world_run(&w, _i ? 12000 : 1);
    if (_i)
        ck_assert_int_eq(hs_guard_forecast(w.guards[0].g, 1).hold, HS_GUARD_DIFFERS);
    expect(_i ? HS_GUARD_FREE : HS_GUARD_MIGRATING);
}

TEST(a_resharding_is_over_once_the_other_servers_agree, .loops = 8)
{
    enum { ENDED, IMPORTS, REPLICA_LAGS, VOTER_LAGS, VOTER_DENIES, NOT_MOVED, MEMBERS, UNLISTED };
    start(1);
    w.monitors = _i != MEMBERS;
    world_show(&w, 50);
    for (int i = 0; i < w.servers_n; i++)
        w.servers[i].owners = 1;
    w.servers[0].is_migrating = w.servers[1].imports = true;
    world_run(&w, 3000);
    w.servers[0].is_migrating = false;
    w.servers[1].imports = _i == IMPORTS;
    w.servers[2].denies = _i == VOTER_DENIES;
    for (int i = 0; i < w.servers_n && _i != NOT_MOVED; i++)
        if (i != (_i == REPLICA_LAGS ? 3 : _i == VOTER_LAGS ? 2 : 0))
            w.servers[i].owners = _i == UNLISTED ? 0 : 2;
    world_kill(&w, 0);
    world_run(&w, 600);
    ck_assert_int_eq(w.orders, _i == ENDED);
    expect(_i == ENDED ? HS_GUARD_FREE : HS_GUARD_MIGRATING);
}

/* The master stays down (0), returns behind a firewall (1), or has an open slot (2). */
TEST(a_crash_counts_before_the_view_shows_the_first_slot, .loops = 3)
{
    start(1);
    w.servers[0].has_slots = false;
    world_show(&w, 50);
    world_run(&w, 70000); /* beyond the block that follows a loss of slots */
    w.servers[1].imports = _i == 2;
    world_run(&w, 2500);
    world_kill(&w, 0);
    world_run(&w, 100);
    if (_i == 1) {
        world_start(&w, 0, true);
        world_run(&w, 5000);
        w.servers[0].rejects = true;
    }
    w.servers[0].has_slots = true;
    world_show(&w, 50);
    world_run(&w, 3000);
    ck_assert_msg(w.orders == (_i == 0), "held: %s", hs_guard_hold_name(w.hold));
    ck_assert_str_eq(w.broken, "");
    world_fini(&w);
}
