/* check_guard_leases_recovery.c - the fence after a silent grantor, a reload or a restart. */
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

START_TEST(an_agent_that_restarts_without_its_state_causes_no_failover)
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
END_TEST

START_TEST(a_silent_witness_ends_the_lease_before_the_next_failure)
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
END_TEST

START_TEST(a_reload_neither_opens_a_replaced_master_nor_closes_an_unleased_one)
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
END_TEST

/* The restart comes shortly before or after the fence's timeout. */
START_TEST(a_replaced_master_stays_closed_after_a_restart)
{
    begin_leased(1);
    hosts_isolate(&w, 0, true);
    hosts_run(&w, HOSTS_REOPEN_MS + (_i == 0 ? -2000 : 2000));
    hosts_kill_server(&w, 0, 1);
    hosts_run(&w, 10);
    hosts_start_server(&w, 0);
    hosts_run(&w, 200);
    for (int ms = 0; ms < 2 * HOSTS_TIMEOUT_MS; ms += 100, hosts_run(&w, 100))
        ck_assert(!hosts_is_open(&w, 0));
    hosts_run(&w, HOSTS_REOPEN_MS - 2 * HOSTS_TIMEOUT_MS);
    ck_assert(hosts_is_open(&w, 0));
    end();
}
END_TEST

int main(void)
{
    Suite *s = suite_create("guard leases recovery");
    TCase *t = tcase_create("recovery");
    tcase_add_test(t, an_agent_that_restarts_without_its_state_causes_no_failover);
    tcase_add_loop_test(t, a_silent_witness_ends_the_lease_before_the_next_failure, 0, 4);
    tcase_add_test(t, a_reload_neither_opens_a_replaced_master_nor_closes_an_unleased_one);
    tcase_add_loop_test(t, a_replaced_master_stays_closed_after_a_restart, 0, 2);
    suite_add_tcase(s, t);
    return hs_test_main(s);
}
