/* check_guard_leases_recovery.c - the fence after a silent grantor, a reload or a restart. */
/* test: group=compute jobs=quick,asan-nightly */
#include "guard_hosts.h"
#include "hs_test.h"

enum { ARM_MS = 5000, REPLICA = HOSTS_SHARDS };

static struct hosts w;

static bool is_leased(int server)
{
    return hosts_cover(&w, w.first_guard, server).cover == HS_LEASE_COVER_LEASED;
}

static void begin_leased(int replicas)
{
    hosts_init(&w, 1, (struct hosts_layout){.replicas = replicas, .guards = 3});
    hosts_run(&w, ARM_MS);
    ck_assert(is_leased(0) && is_leased(1));
}

static void end(void)
{
    ck_assert_str_eq(w.broken, "");
    hosts_fini(&w);
}

static void expect_closed_until_demoted(void)
{
    w.servers[0].is_frozen = true;
    for (int ms = 0; ms < 3 * HOSTS_REOPEN_MS; ms += 100, hosts_run(&w, 100))
        ck_assert(!hosts_is_open(&w, 0));
    hosts_heal(&w);
    hosts_run(&w, 1000);
    ck_assert(!w.servers[0].is_master && hosts_is_open(&w, 0));
}

enum { ALONE, WITH_GUARDS, WITHOUT_FILE, WITHOUT_TABLE, SITUATIONS };

TEST(a_living_agent_never_reopens_a_replaced_master, .loops = SITUATIONS)
{
    begin_leased(1);
    hosts_run(&w, HOSTS_REOPEN_MS);
    hosts_isolate(&w, 0, true);
    hosts_run(&w, _i == WITHOUT_TABLE ? 2 * HOSTS_TIMEOUT_MS : 1000);
    if (_i == WITHOUT_FILE || _i == WITHOUT_TABLE)
        hosts_kill(&w, 0);
    w.servers[0].has_saved = _i != WITHOUT_FILE;
    if (_i == WITHOUT_TABLE)
        w.servers[0].port = (struct port){0};
    hosts_start(&w, 0);
    for (int i = w.first_guard; _i == WITH_GUARDS && i < w.hosts_n; i++)
        w.cut[0][i] = w.cut[i][0] = false;
    hosts_run(&w, _i == WITH_GUARDS ? 700000 : 300);
    expect_closed_until_demoted();
    end();
}

/* Restarted grantors can neither release their promises nor name the terms. */
TEST(a_guard_reopens_a_master_that_was_not_replaced, .loops = 2)
{
    begin_leased(1);
    w.servers[REPLICA].busy_until = w.now + 2000;
    hosts_isolate(&w, 0, true);
    hosts_run(&w, 1000);
    w.servers[0].has_saved = _i == 0;
    for (int i = 1 - _i; i < w.hosts_n; i++) {
        hosts_kill(&w, i);
        hosts_start(&w, i);
    }
    hosts_heal(&w);
    hosts_run(&w, HOSTS_REOPEN_MS / 2);
    ck_assert(!hosts_is_open(&w, 0));
    hosts_run(&w, HOSTS_REOPEN_MS / 2 + 2000);
    ck_assert(w.owners[0] == 0 && hosts_is_open(&w, 0));
    end();
}

TEST(an_agent_that_restarts_without_its_state_causes_no_failover)
{
    begin_leased(1);
    hosts_kill(&w, 0);
    w.servers[0].has_saved = false;
    hosts_run(&w, 200);
    hosts_start(&w, 0);
    hosts_run(&w, ARM_MS);
    ck_assert(is_leased(0) && w.orders == 0 && w.servers[0].closed_ms <= 10);
    end();
}

TEST(a_witness_names_the_lost_terms_after_all_guards_have_restarted)
{
    begin_leased(1);
    w.servers[0].has_saved = false;
    for (int i = 0; i < w.hosts_n; i++)
        if (i == 0 || w.hosts[i].has_guard)
            hosts_kill(&w, i);
    hosts_run(&w, 200);
    for (int i = 0; i < w.hosts_n; i++)
        hosts_start(&w, i);
    hosts_run(&w, 2 * ARM_MS);
    ck_assert(is_leased(0) && w.orders == 0);
    ck_assert_int_lt(w.servers[0].closed_ms, 3000);
    end();
}

TEST(a_master_with_an_outside_replica_gets_no_lease)
{
    begin_leased(1);
    w.servers[0].outside_n = 1;
    hosts_run(&w, ARM_MS);
    ck_assert_int_eq(hosts_cover(&w, w.first_guard, 0).hold, HS_GUARD_UNKNOWN);
    ck_assert(hosts_is_open(&w, 0) && !is_leased(0));
    end();
}

TEST(a_fenced_master_that_answers_shows_what_an_outside_replica_has)
{
    begin_leased(1);
    hosts_kill(&w, 0);
    w.servers[0].outside_n = 1;
    hosts_run(&w, 1000);
    ck_assert_int_eq(w.failovers, 1);
    ck_assert_int_eq(w.lost_writes, 0);
    end();
}

TEST(a_master_hands_over_when_all_agents_of_its_shard_are_lost)
{
    begin_leased(1);
    hosts_kill(&w, 0);
    hosts_kill(&w, REPLICA);
    hosts_run(&w, 1500);
    ck_assert(w.owners[0] == REPLICA && w.orders == 0);
    end();
}

TEST(a_master_that_has_just_begun_a_migration_does_not_hand_over)
{
    begin_leased(1);
    hosts_kill(&w, 0);
    hosts_kill(&w, REPLICA);
    w.servers[0].is_migrating = true;
    hosts_run(&w, 5000);
    ck_assert_int_eq(w.owners[0], 0);
    end();
}

TEST(a_master_hands_over_after_the_guards_have_missed_the_time_for_an_order)
{
    begin_leased(1);
    hosts_kill(&w, 0);
    for (int i = w.first_guard; i < w.hosts_n; i++)
        w.hosts[i].stalled_until = w.now + 4000;
    hosts_run(&w, 7000);
    ck_assert(w.owners[0] == REPLICA && w.orders == 0);
    end();
}

TEST(a_former_master_is_not_promoted_while_its_port_is_closed)
{
    begin_leased(1);
    hosts_kill(&w, 0);
    hosts_run(&w, 3000);
    ck_assert(w.owners[0] == REPLICA && !hosts_is_open(&w, 0));
    struct hs_guard_cover cover = hosts_cover(&w, w.first_guard, 0);
    ck_assert(cover.cover == HS_LEASE_COVER_EXPIRED && cover.opens_in_ms > 0);
    hosts_run(&w, 2 * HOSTS_TIMEOUT_MS);
    hosts_kill_server(&w, REPLICA, 1);
    hosts_run(&w, 1000);
    ck_assert_int_eq(w.orders, 1);
    hosts_start(&w, 0);
    hosts_run(&w, 1000);
    ck_assert_int_eq(w.owners[0], 0);
    end();
}

TEST(a_master_that_is_only_cut_off_from_hearsay_does_not_hand_over)
{
    begin_leased(1);
    for (int i = w.first_guard; i < w.hosts_n; i++)
        w.muted[0][i] = w.muted[i][0] = w.muted[REPLICA][i] = w.muted[i][REPLICA] = true;
    hosts_run(&w, 5000);
    ck_assert(w.owners[0] == 0 && w.servers[0].closed_ms == 0);
    end();
}

TEST(a_master_that_answers_is_not_replaced_after_a_flush_without_an_agent)
{
    begin_leased(1);
    hosts_kill(&w, 0);
    w.servers[0].port = (struct port){0};
    hosts_run(&w, 5000);
    ck_assert(w.orders == 0 && w.owners[0] == 0);
    hosts_fini(&w); /* the checker objects to a revocation of an open port, even without an order */
}

TEST(a_replica_that_does_not_reach_the_voters_gets_no_order, .loops = 2)
{
    begin_leased(1 + _i);
    w.cut[REPLICA][1] = w.cut[1][REPLICA] = true;
    hosts_power(&w, 0, false);
    hosts_run(&w, 4000);
    ck_assert_int_eq(w.orders, _i);
    ck_assert_int_eq(w.owners[0], _i * 2 * REPLICA);
    end();
}

/* The stall ends shortly before or after the fence's timeout. */
TEST(a_replaced_master_stays_closed_after_a_stall_of_its_agent, .loops = 2)
{
    begin_leased(1);
    hosts_isolate(&w, 0, true);
    int64_t stall_ms = HOSTS_REOPEN_MS + (_i == 0 ? -2000 : 2000);
    w.hosts[0].stalled_until = w.now + stall_ms;
    hosts_run(&w, stall_ms + 10);
    expect_closed_until_demoted();
    end();
}

TEST(a_silent_witness_ends_the_lease_before_the_next_failure, .loops = 4)
{
    begin_leased(1 + _i / 2);
    w.muted[0][REPLICA] = w.muted[REPLICA][0] = true;
    hosts_run(&w, HOSTS_LEASE_MS * 3 / 2);
    for (int i = 0; i < w.hosts_n; i++)
        if (_i % 2 == 0 ? w.hosts[i].has_guard : i == 0)
            hosts_kill(&w, i);
    hosts_run(&w, 3000);
    ck_assert_int_eq(w.orders + w.servers[0].closed_ms, 0);
    end();
}

TEST(a_reload_neither_opens_a_replaced_master_nor_closes_an_unleased_one)
{
    begin_leased(1);
    struct port saved = w.servers[1].port;
    hosts_isolate(&w, 0, true);
    hosts_run(&w, 1000);
    hosts_pause(&w, w.first_guard, 60000);
    hosts_run(&w, 1000);
    hosts_reload(&w, 0, (struct port){0});
    hosts_reload(&w, 1, saved);
    hosts_run(&w, 2000);
    ck_assert(w.failovers == 1 && !hosts_is_open(&w, 0) && w.servers[1].closed_ms == 0);
    end();
}

/* The restart comes shortly before or after the fence's timeout. In the last two rounds, the agent
 * restarts too: before the server, or after it. */
TEST(a_replaced_master_stays_closed_after_a_restart, .loops = 4)
{
    begin_leased(1);
    hosts_isolate(&w, 0, true);
    hosts_run(&w, HOSTS_REOPEN_MS + (_i % 3 == 0 ? -2000 : 2000));
    if (_i >= 2)
        hosts_kill(&w, 0);
    if (_i == 2)
        hosts_start(&w, 0);
    hosts_run(&w, 200);
    hosts_kill_server(&w, 0, 1);
    hosts_run(&w, 10);
    hosts_start_server(&w, 0);
    hosts_start(&w, 0);
    hosts_run(&w, 200);
    expect_closed_until_demoted();
    end();
}

TEST(a_crashed_master_stays_closed_if_only_its_bus_is_cut, .loops = 2)
{
    begin_leased(1);
    hosts_kill_server(&w, 0, 1);
    hosts_run(&w, _i == 0 ? 1000 : 5000);
    ck_assert_int_eq(w.owners[0], REPLICA);
    hosts_start_server(&w, 0);
    w.servers[0].is_bus_cut = true;
    hosts_run(&w, 500);
    for (int ms = 0; ms < 2 * HOSTS_REOPEN_MS; ms += 100, hosts_run(&w, 100))
        ck_assert(!hosts_is_open(&w, 0));
    w.servers[0].is_bus_cut = false;
    hosts_run(&w, 1000);
    ck_assert(!w.servers[0].is_master && hosts_is_open(&w, 0));
    end();
}

TEST(a_crashed_master_is_closed_only_if_it_returns_in_a_partition, .loops = 2)
{
    begin_leased(1);
    hosts_kill_server(&w, 0, 1);
    hosts_run(&w, 3000);
    ck_assert_int_eq(w.owners[0], REPLICA);
    hosts_isolate(&w, 0, _i == 1);
    hosts_start_server(&w, 0);
    hosts_run(&w, _i == 1 ? 500 : 0);
    for (int ms = 0; ms < 2 * HOSTS_TIMEOUT_MS; ms++, hosts_run(&w, 1))
        if (hosts_is_open(&w, 0) != (_i == 0))
            ck_abort_msg("the port has the wrong state after %d ms", ms);
    end();
}

TEST(guards_that_stop_during_a_revocation_leave_no_promise_behind)
{
    begin_leased(1);
    w.hosts[0].stalled_until = w.hosts[REPLICA].stalled_until = w.now + 3000;
    hosts_run(&w, 700);
    for (int i = w.first_guard; i < w.hosts_n; i++)
        hosts_stop(&w, i);
    hosts_run(&w, 1000);
    for (int i = w.first_guard; i < w.hosts_n; i++)
        hosts_start(&w, i);
    hosts_kill(&w, REPLICA);
    hosts_run(&w, 2000);
    ck_assert(w.owners[0] == 0 && hosts_is_open(&w, 0));
    end();
}

TEST(leases_continue_after_a_guard_with_a_new_id_has_replaced_a_lost_guard)
{
    hosts_init(&w, 1, (struct hosts_layout){.replicas = 1, .guards = 4});
    int newcomer = w.hosts_n - 1;
    hosts_kill(&w, newcomer);
    hosts_run(&w, ARM_MS);
    hosts_kill(&w, newcomer - 1);
    w.hosts[newcomer].life = 0; /* so that it remembers no guards */
    hosts_start(&w, newcomer);
    hosts_run(&w, 2 * ARM_MS);
    ck_assert(is_leased(0) && w.servers[0].closed_ms == 0);
    hosts_power(&w, 0, false);
    hosts_run(&w, 1000);
    ck_assert_int_eq(w.owners[0], REPLICA);
    end();
}
