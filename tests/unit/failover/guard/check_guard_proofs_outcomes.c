/* check_guard_proofs_outcomes.c - promote now, wait for the master, or leave it to the servers. */
/* test: group=compute jobs=quick,asan-nightly */
#include "guard_int.h"
#include "proofs_fixture.h"

#define LOGIN(user, password, has_keys) \
    .settings = {.acl = (password), .users_n = 1, .logins = {{user, password, has_keys}}}

#define CLOCK(from_ms, to_ms) .clock_min_ms = 100000 + (from_ms), .clock_max_ms = 100000 + (to_ms)

static const struct {
    enum hs_guard_hold why;
    struct server master, replica;
} pairs[] = {
    {HS_GUARD_FREE, {.settings.digest = 1}, {.settings.digest = 1}},
    {HS_GUARD_DIFFERS, {.settings.digest = 1}, {.settings.digest = 2}},
    {HS_GUARD_DIFFERS, {.settings.digest = 1}, {0}},
    {HS_GUARD_DIFFERS, {.settings.acl = 1}, {.settings.acl = 2}},
    {HS_GUARD_READ_ONLY, {0}, {.health.has_disk_error = true}},
    {HS_GUARD_READ_ONLY, {.health.syncs_at_once = true}, {.health.has_disk_error = true}},
    {HS_GUARD_FREE, {.health = {CLOCK(0, 0)}}, {.health = {CLOCK(1000, 1000), .has_expiry = true}}},
    {HS_GUARD_FREE, {.health = {CLOCK(0, 9000)}}, {.health = {CLOCK(9000, 9000)}}}, /* a stall */
    {HS_GUARD_FREE, {0}, {.health = {CLOCK(0, 0), .has_expiry = true}}},
    {HS_GUARD_DIFFERS, {.health = {CLOCK(1001, 1001)}}, {.health = {CLOCK(0, 0)}}},
    {HS_GUARD_DIFFERS,
     {.health = {CLOCK(0, 0), .syncs_at_once = true}},
     {.health = {CLOCK(5000, 5000), .has_expiry = true}}},
    {HS_GUARD_DIFFERS, {.health = {CLOCK(0, 0)}}, {.health = {CLOCK(5001, 5001)}}},
    {HS_GUARD_CLOCK,
     {.health = {CLOCK(0, 0)}},
     {.health = {CLOCK(5001, 5001), .has_expiry = true}}},
    {HS_GUARD_FREE, {.health = LRU(50000000, 100000000)}, {.health = LRU(89000000, 100000000)}},
    {HS_GUARD_FREE, {.health = LRU(90000000, 100000000)}, {.health = LRU(99000000, 100000000)}},
    {HS_GUARD_DIFFERS, {.health = LRU(70000000, 100000000)}, {.health = LRU(95000000, 100000000)}},
    {HS_GUARD_DIFFERS,
     {.health = {.memory = 95000000, .host_memory = 200000000}},
     {.health = {.memory = 95000000, .host_memory = 100000000}}},
    {HS_GUARD_DIFFERS, {.health.arch_bits = 64}, {.health.arch_bits = 32}},
    {HS_GUARD_DIFFERS, {.health.functions_n = 1}, {0}},
    {HS_GUARD_FREE,
     {.health.rejections.errors_n = 0},
     {.health.rejections.errors_n = 1}}, /* CLUSTER SETSLOT */
    {HS_GUARD_DIFFERS, {0}, {.health.has_aof = true}},
    {HS_GUARD_DIFFERS, {.health.clients_max = 100}, {.health.clients_max = 200}},
    {HS_GUARD_DIFFERS,
     {.health.clients_max = 100},
     {.health = {.clients = 95, .clients_max = 100}}},
    {HS_GUARD_DIFFERS, {.health.refuses_clients = true}, {.health.refuses_clients = true}},
    {HS_GUARD_VERSION, {.version = 2}, {.version = 1}},
    {HS_GUARD_MODULES, {0}, {.health.modules = 1}},
    {HS_GUARD_LOGIN, {.settings.login = 1}, {.settings.login = 2}},
    {HS_GUARD_DIVERGED, {0}, {.health.rejections.writes_n = 1, .version = 1}},
    {HS_GUARD_NO_ROOM, {0}, {.health.refuses_clients = true}},
    {HS_GUARD_NO_ROOM, {0}, {.health = {.clients = 90, .links = 10, .clients_max = 100}}},
    {HS_GUARD_NO_ROOM,
     {.health = {.clients = 100, .clients_max = 999}},
     {.health.clients_max = 100}},
    {HS_GUARD_NO_ROOM, {.settings.databases = 4}, {.settings.databases = 3}},
    {HS_GUARD_NO_USERS,
     {.settings = {.users = 5, .users_n = 33}},
     {.settings = {.users = 6, .users_n = 33}}},
    {HS_GUARD_NO_USERS, {.settings.users_n = 33}, {.settings.users_n = 32}},
    {HS_GUARD_NO_USERS, {LOGIN(1, 1, true)}, {LOGIN(2, 0, true)}},
    {HS_GUARD_NO_USERS, {LOGIN(1, 1, true)}, {LOGIN(1, 2, true)}},
    {HS_GUARD_NO_USERS, {LOGIN(1, 0, true)}, {LOGIN(1, 1, true)}},
    {HS_GUARD_NO_USERS, {LOGIN(1, 1, true)}, {LOGIN(1, 1, false)}},
    {HS_GUARD_DIFFERS, {LOGIN(1, 1, true)}, {LOGIN(1, 0, true)}},
    /* An old snapshot of these masters could not be rescued. */
    {HS_GUARD_FREE, {.health.hides_snapshot_age = true}, {.settings.digest = 2}},
    {HS_GUARD_FREE, {.health.syncs_at_once = true}, {.settings.digest = 2}},
    {HS_GUARD_VERSION, {.health.syncs_at_once = true}, {.version = 1}},
    {HS_GUARD_DIFFERS,
     {.health = {.has_aof = true, .syncs_at_once = true}},
     {.health.has_aof = true, .settings.digest = 2}},
};
enum { PAIRS = sizeof(pairs) / sizeof(pairs[0]) };

static void start_pair(int row, bool is_volatile)
{
    start(1);
    for (int i = 0; i <= 3; i += 3) {
        const struct server *from = i == 0 ? &pairs[row].master : &pairs[row].replica;
        w.servers[i].health = from->health;
        w.servers[i].health.is_volatile = is_volatile;
        w.servers[i].settings = from->settings;
        w.servers[i].version = from->version;
    }
    world_run(&w, 5000);
}

static const char *forecast(hs_ix master)
{
    return hs_guard_hold_name(hs_guard_forecast(w.guards[0].g, master).hold);
}

TEST(a_crash_has_the_outcome_of_the_forecast, .loops = PAIRS)
{
    start_pair(_i, false);
    ck_assert_str_eq(forecast(0), hs_guard_hold_name(pairs[_i].why));
    expect(pairs[_i].why);
}

TEST(nobody_waits_for_a_lost_host_or_a_master_without_persistence, .loops = PAIRS)
{
    enum hs_guard_hold why = pairs[_i].why, for_lost_host;
    why = hs_guard_reason(why)->outcome == HS_GUARD_WAIT ? HS_GUARD_FREE : why;
    start_pair(_i, false);
    hs_guard_candidate(w.guards[0].g, 0, &for_lost_host);
    ck_assert_int_eq(for_lost_host, why);
    world_fini(&w);
    start_pair(_i, true);
    expect(why);
}

TEST(a_master_that_returns_in_time_keeps_its_role, .loops = PAIRS)
{
    start_pair(_i, false);
    world_restart(&w, 0, 4500, true);
    world_run(&w, 10000);
    ck_assert_int_eq(w.orders, pairs[_i].why == HS_GUARD_FREE);
    world_fini(&w);
}

TEST(no_difference_blocks_a_rescue_of_many_keys, .loops = PAIRS)
{
    start_pair(_i, false);
    w.servers[0].snapshot_keys = w.servers[0].health.has_aof ? 400 : 600;
    world_restart(&w, 0, 300, false);
    expect(HS_GUARD_FREE);
}

TEST(overwritten_values_are_worth_a_rescue_unless_it_loses_keys, .loops = 3)
{
    static const enum hs_guard_hold holds[] = {HS_GUARD_FREE, HS_GUARD_NO_ROOM, HS_GUARD_NO_MEMORY};
    start(1);
    if (holds[_i] == HS_GUARD_NO_MEMORY)
        w.servers[3].health = (struct hs_guard_health)LRU(200, 100);
    w.servers[3].health.refuses_clients = true;
    w.servers[0].keys = w.servers[3].keys = w.servers[0].snapshot_keys = 100000;
    w.servers[0].writes = holds[_i] == HS_GUARD_NO_ROOM ? 500 : 1001;
    world_run(&w, 10000);
    world_restart(&w, 0, 300, false);
    expect(holds[_i]);
}

TEST(an_awaited_master_does_not_bring_deleted_keys_back)
{
    start_pair(1, false);
    w.servers[0].snapshot_keys = w.servers[0].keys + 10;
    world_restart(&w, 0, 300, false);
    expect(HS_GUARD_FREE);
}

TEST(a_last_flush_is_a_doubt_only_if_clients_can_flush_the_replica, .loops = 4)
{
    start(1);
    w.servers[3].settings.only_master_deletes = _i % 2;
    world_run(&w, 3000);
    w.servers[3].keys = _i / 2;
    w.servers[3].offset += 50;
    expect(_i % 2 ? HS_GUARD_FREE : _i / 2 ? HS_GUARD_DIFFERS : HS_GUARD_NO_DATA);
}

TEST(an_identical_replica_is_preferred, .loops = 4)
{
    start(2);
    w.servers[0].health.is_volatile = _i / 2;
    w.servers[_i % 2 ? 6 : 3].settings.digest = 1;
    world_run(&w, 3000);
    world_kill(&w, 0);
    world_run(&w, 500);
    ck_assert_int_eq(world_owner(&w, 0), _i % 2 ? 3 : 6);
    world_fini(&w);
}

/* The guard then adopts no proof from another guard. */
static void refuse_proofs(int guard)
{
    struct replica_role *r = &w.guards[guard].g->nodes[3].replica;
    r->damage = (struct hs_guard_damage){0};
    r->was_repaired = true;
}

/* After CONFIG RESETSTAT, a new guard sees no trace of the failed command. */
TEST(any_guard_that_saw_a_divergence_stops_the_new_guards, .loops = 3)
{
    start(1);
    w.servers[3].health.rejections.n = w.servers[3].health.rejections.writes_n = 1;
    world_run(&w, 3000);
    w.servers[3].health = (struct hs_guard_health){0};
    start_without_files(0);
    if (_i > 0)
        start_without_files(_i);
    world_run(&w, 5000);
    refuse_proofs(0);
    refuse_proofs(_i);
    world_run(&w, 2000);
    ck_assert_str_eq(forecast(0), "none");
    world_kill(&w, 0);
    world_run(&w, 8000);
    ck_assert_int_eq(w.orders, 0);
    world_fini(&w);
}

/* Redis 7.0 lists the rules of two equal users in different orders. */
TEST(the_order_of_acl_rules_counts_if_the_server_keeps_it, .loops = 2)
{
    start(1);
    w.valkey = _i;
    w.servers[3].settings.acl_order = 1;
    world_run(&w, 3000);
    expect(_i ? HS_GUARD_DIFFERS : HS_GUARD_FREE);
}

/* The simulated stream grows by one byte per millisecond. */
TEST(growth_and_flushes_are_no_divergence)
{
    start(1);
    for (int i = 1; i < 5000; i++) {
        world_run(&w, 20);
        w.servers[0].keys = w.servers[3].keys = i % 700 == 0 ? 0 : w.servers[0].keys + 1;
        ck_assert_int_eq(hs_guard_divergence(w.guards[0].g, 3).missing_n, 0);
    }
    world_fini(&w);
}

TEST(a_milder_reason_does_not_hide_a_hopeless_election, .loops = PAIRS)
{
    start_pair(_i, false);
    w.servers[3].cut_until = w.now + 60000;
    world_run(&w, 8000);
    ck_assert_str_eq(forecast(0), "replica-cut-off");
    world_fini(&w);
}

TEST(a_saving_child_does_not_hide_the_crash)
{
    start(1);
    w.servers[0].closes_in_order = true;
    world_kill_saving(&w, 0, 30000, true);
    expect(HS_GUARD_FREE);
}

TEST(a_write_that_was_rejected_before_the_guards_started_counts)
{
    start(1);
    w.servers[3].health.rejections.n = w.servers[3].health.rejections.writes_n = 1;
    for (int i = 0; i < 3; i++)
        world_start_guard(&w, i);
    world_run(&w, 5000);
    expect(HS_GUARD_DIVERGED);
}

TEST(a_replica_must_have_what_an_unknown_replica_may_have_confirmed)
{
    start(1);
    w.servers[0].outside_n = 1;
    world_run(&w, 3000);
    w.servers[3].offset -= 1500;
    world_run(&w, 1000);
    world_restart(&w, 0, 7000, true);
    world_run(&w, 10000);
    ck_assert_int_eq(w.orders, 0);
    world_fini(&w);
}

TEST(a_stalled_replica_does_not_hide_an_unknown_one, .loops = 2)
{
    start(1);
    w.servers[0].outside_n = (uint32_t)_i;
    w.servers[3].paused = w.now + 5000;
    world_run(&w, 4990);
    expect(_i ? HS_GUARD_UNKNOWN : HS_GUARD_FREE);
}
