/* check_guard_leases.c - what each failure of a host, an agent or a guard costs.
 *
 * Length: one short scenario for each failure, all on the same fixture.
 */
/* test: group=compute jobs=quick,asan-nightly */
#include "guard_hosts.h"
#include "hs_test.h"

#include <string.h>

enum { SEEDS = 8, ARM_MS = 5000, REPLICA = HOSTS_SHARDS };

static struct hosts w;
static int64_t fault_at;

static const struct hosts_layout plain = {.replicas = 1, .guards = 3};
static const struct hosts_layout layouts[] = {
    {.replicas = 1, .guards = 3},
    {.replicas = 2, .guards = 5, .drift = 24},
    {.replicas = 1, .guards = 3, .guards_share_hosts = true},
};
enum { LAYOUTS = sizeof(layouts) / sizeof(layouts[0]) };

static enum hs_lease_cover cover(int server)
{
    return hosts_cover(&w, w.first_guard + 1, server).cover;
}

static void begin(uint64_t seed, struct hosts_layout layout)
{
    hosts_init(&w, seed, layout);
    hosts_run(&w, ARM_MS + hosts_random(&w, 1000));
    fault_at = w.now;
}

static void begin_leased(uint64_t seed, struct hosts_layout layout)
{
    begin(seed, layout);
    for (int i = 0; i < HOSTS_SHARDS; i++)
        ck_assert_int_eq(cover(i), HS_LEASE_COVER_LEASED);
}

static void end(void)
{
    ck_assert_str_eq(w.broken, "");
    hosts_fini(&w);
}

static void end_unharmed(void)
{
    ck_assert_int_eq(w.orders, 0);
    for (int i = 0; i < w.servers_n; i++)
        ck_assert_msg(w.servers[i].closed_ms == 0, "server %d was closed for %d ms", i,
                      (int)w.servers[i].closed_ms);
    end();
}

static void expect_failover(int64_t min_ms, int64_t max_ms)
{
    ck_assert_int_eq(w.failovers, 1);
    ck_assert_int_ge(w.promoted_at - fault_at, min_ms);
    ck_assert_int_le(w.promoted_at - fault_at, max_ms);
    ck_assert_int_eq(w.servers[w.owners[0]].closed_ms, 0);
}

/* The step's actions are dropped. */
static void tell(int guard, struct hs_guard_event e)
{
    static struct hs_guard_actions out;
    hs_guard_step(w.hosts[guard].guard, &e, (hs_mono){w.now + w.hosts[guard].clock_offset}, &out);
}

static struct hs_node_id server_id(int server)
{
    return hs_guard_node(w.hosts[w.first_guard].guard, (hs_ix)server)->id;
}

static void each_guard(void (*fault)(struct hosts *, int))
{
    for (int i = 0; i < w.hosts_n; i++)
        if (w.hosts[i].has_guard)
            fault(&w, i);
}

/* ---- failovers ---- */

TEST(a_lost_host_is_replaced_within_700_ms, .loops = LAYOUTS)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        begin_leased(seed, layouts[_i]);
        hosts_power(&w, 0, false);
        hosts_run(&w, 2000);
        expect_failover(400, 700);
        end();
    }
}

TEST(a_partition_loses_at_most_one_lease_and_the_old_master_returns_unfenced, .loops = LAYOUTS)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        begin_leased(seed, layouts[_i]);
        hosts_isolate(&w, 0, true);
        hosts_run(&w, seed == 1 ? 2 * HOSTS_REOPEN_MS : 3000);
        expect_failover(400, 700);
        ck_assert_int_le(w.lost_writes, HOSTS_LEASE_MS + 25);
        hosts_heal(&w);
        hosts_run(&w, 300);
        ck_assert(!w.servers[0].is_master && hosts_is_open(&w, 0));
        end();
    }
}

TEST(a_crashed_agent_costs_a_failover_and_no_write)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        begin_leased(seed, plain);
        hosts_kill(&w, 0);
        hosts_run(&w, 400);
        w.servers[0].offset += 3000; /* the replica needs 300 ms for these writes */
        hosts_run(&w, 2000);
        expect_failover(700, 850);
        ck_assert_int_eq(w.lost_writes, 0);
        end();
    }
}

TEST(a_replica_that_lags_behind_a_fenced_master_is_not_promoted)
{
    begin_leased(1, plain);
    w.cut[0][w.servers[HOSTS_SHARDS].host] = true;
    hosts_run(&w, 300);
    hosts_kill(&w, 0);
    hosts_run(&w, 2500);
    ck_assert_int_eq(w.orders, 0);
    end();
}

TEST(a_holder_that_hears_no_reply_is_replaced)
{
    begin_leased(1, plain);
    for (int i = 1; i < w.hosts_n; i++)
        w.muted[i][0] = true;
    hosts_run(&w, 3000);
    expect_failover(1000, 1800);
    end();
}

TEST(a_reported_exit_waits_only_for_the_replica, .loops = 2)
{
    int64_t backlog_ms = _i * 200;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        begin(seed, (struct hosts_layout){.replicas = 2, .guards = 3});
        w.hosts[0].fence = seed % 2 == 0 ? HS_LEASE_FENCE_NO : HS_LEASE_FENCE_READY;
        w.servers[0].offset += 10 * backlog_ms;
        hosts_kill_server(&w, 0, seed <= 2 ? 1 : 1500);
        hosts_run(&w, 2000);
        expect_failover(backlog_ms, backlog_ms + 90);
        ck_assert_int_eq(w.lost_writes, 0);
        end();
    }
}

TEST(a_report_about_another_process_proves_nothing, .loops = 2)
{
    begin(1, (struct hosts_layout){.replicas = 1, .guards = 3, .has_no_agents = true});
    struct hs_lease_request q = {.verb = HS_LEASE_REPORT,
                                 .state = {.process = HS_LEASE_EXITED, .run = (uint64_t)_i * 2}};
    struct hs_lease_reply reply;
    q.server = server_id(0);
    for (int round = 0; round < 20; round++, hosts_run(&w, 50))
        for (int i = w.first_guard; i < w.hosts_n; i++)
            tell(i, (struct hs_guard_event){
                        .type = HS_GUARD_EV_REQUEST, .request = &q, .reply = &reply});
    end_unharmed();
}

/* ---- the cluster outlives hearsay ---- */

TEST(one_side_of_the_grantors_may_die_and_the_other_later, .loops = 2)
{
    begin_leased(1, plain);
    for (int side = 0; side < 2; side++) {
        if (side == _i)
            each_guard(hosts_kill);
        for (int i = REPLICA; i < w.servers_n && side != _i; i++)
            hosts_kill(&w, i);
        hosts_run(&w, 5000);
    }
    hosts_kill(&w, 0);
    hosts_run(&w, 2000);
    end_unharmed();
}

TEST(a_rolling_upgrade_costs_nothing, .loops = LAYOUTS)
{
    begin_leased(1, layouts[_i]);
    for (int i = 0; i < w.hosts_n; i++) {
        hosts_stop(&w, i);
        hosts_run(&w, 1000);
        ck_assert(!w.hosts[i].up);
        hosts_start(&w, i);
        hosts_run(&w, hosts_random(&w, 3000));
    }
    hosts_run(&w, 2 * ARM_MS);
    ck_assert_int_eq(cover(0), HS_LEASE_COVER_LEASED);
    end_unharmed();
}

TEST(stopping_everything_at_nearly_the_same_time_costs_nothing, .loops = LAYOUTS)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        begin_leased(seed, layouts[_i]);
        for (int i = w.hosts_n - 1; i >= 0; i--) {
            hosts_stop(&w, i);
            hosts_run(&w, hosts_random(&w, 40));
        }
        hosts_run(&w, 3000);
        end_unharmed();
    }
}

TEST(fences_open_within_the_bound_when_everything_is_killed)
{
    begin_leased(1, plain);
    ck_assert_int_eq(hosts_cover(&w, w.first_guard, 0).reopen_ms, HOSTS_REOPEN_MS);
    for (int i = 0; i < w.hosts_n; i++)
        hosts_kill(&w, i);
    hosts_run(&w, HOSTS_REOPEN_MS - 1000);
    ck_assert(!hosts_is_open(&w, 0));
    hosts_run(&w, 1010);
    for (int i = 0; i < HOSTS_SHARDS; i++)
        ck_assert(hosts_is_open(&w, i));
    end();
}

TEST(an_agent_that_restarts_at_once_causes_no_failover)
{
    begin_leased(1, plain);
    hosts_kill(&w, 0);
    hosts_run(&w, 200);
    hosts_start(&w, 0);
    hosts_run(&w, ARM_MS);
    ck_assert_int_eq(cover(0), HS_LEASE_COVER_LEASED);
    ck_assert_int_eq(w.orders, 0);
    ck_assert_int_le(w.servers[0].closed_ms, 5);
    end();
}

TEST(short_stalls_and_partitions_cost_nothing)
{
    begin_leased(1, plain);
    for (int i = 0; i < 20; i++) {
        w.hosts[0].stalled_until = w.now + 350;
        hosts_run(&w, 1000 + hosts_random(&w, 100));
        hosts_isolate(&w, 0, true);
        hosts_run(&w, 250);
        hosts_heal(&w);
        hosts_run(&w, 1000 + hosts_random(&w, 100));
        w.servers[0].busy_until = w.now + 2000;
    }
    end_unharmed();
}

/* One message in 50 waits for a TCP retransmission, and one process after another is starved. */
TEST(a_bad_network_and_busy_cores_cost_nothing)
{
    begin_leased(1, plain);
    w.delay_ms = 10;
    w.jitter_ms = 20;
    w.loss = 10;
    w.late = 20;
    w.late_ms = 600;
    for (int i = 0; i < 2400; i++) {
        w.hosts[hosts_random(&w, (uint32_t)w.hosts_n)].stalled_until =
            w.now + hosts_random(&w, 150);
        hosts_run(&w, 250);
    }
    ck_assert_int_eq(cover(0), HS_LEASE_COVER_LEASED);
    end_unharmed();
}

TEST(a_lost_election_reopens_the_old_master)
{
    begin_leased(1, plain);
    w.election_ms = 100000000;
    hosts_isolate(&w, 0, true);
    hosts_run(&w, 1000);
    hosts_heal(&w);
    hosts_run(&w, 4600);
    ck_assert_int_eq(w.orders, 1);
    ck_assert(!hosts_is_open(&w, 0));
    hosts_run(&w, 1600);
    ck_assert(w.owners[0] == 0 && hosts_is_open(&w, 0));
    end();
}

TEST(a_master_that_returns_before_an_order_is_taken_reopens_at_once, .loops = 2)
{
    begin_leased(1, plain);
    w.servers[REPLICA].refuses_orders = _i == 0;
    w.servers[REPLICA].busy_until = _i == 1 ? w.now + 5000 : 0;
    hosts_isolate(&w, 0, true);
    hosts_run(&w, 1500);
    hosts_heal(&w);
    hosts_run(&w, 500);
    ck_assert(w.orders == 0 && hosts_is_open(&w, 0));
    end();
}

TEST(a_revocation_survives_the_restart_of_every_grantor, .loops = 2)
{
    begin_leased(1, plain);
    hosts_isolate(&w, 0, true);
    hosts_run(&w, 1000);
    for (int i = _i; i < w.hosts_n; i++) {
        hosts_kill(&w, i);
        hosts_start(&w, i);
    }
    for (int i = w.first_guard; i < w.hosts_n; i++)
        w.cut[0][i] = w.cut[i][0] = false;
    hosts_run(&w, 5000);
    ck_assert(w.failovers == 1 && w.servers[0].is_master && !hosts_is_open(&w, 0));
    end();
}

/* ---- which masters are leased ---- */

TEST(a_master_that_no_guard_could_replace_is_not_fenced, .loops = 8)
{
    static const enum hs_lease_cover covers[] = {
        HS_LEASE_COVER_NO_FAILOVER, HS_LEASE_COVER_NO_FAILOVER, HS_LEASE_COVER_NO_FAILOVER,
        HS_LEASE_COVER_NO_WITNESS,  HS_LEASE_COVER_BROKEN,      HS_LEASE_COVER_NO_FENCE,
        HS_LEASE_COVER_NO_FAILOVER, HS_LEASE_COVER_NO_WITNESS};
    begin_leased(1, plain);
    if (_i == 0)
        hosts_pause(&w, w.first_guard, 60000);
    if (_i == 1)
        hosts_kill_server(&w, REPLICA, 1);
    for (int i = 1; _i == 2 && i < HOSTS_SHARDS; i++)
        hosts_power(&w, i, false);
    if (_i == 3)
        hosts_kill(&w, REPLICA);
    w.hosts[REPLICA].drops_guards = _i == 7;
    if (_i == 4 || _i == 5)
        w.hosts[0].fence = _i == 4 ? HS_LEASE_FENCE_BROKEN : HS_LEASE_FENCE_NO;
    for (int i = 0; _i == 6 && i < 3; i += 2)
        hosts_kill(&w, w.first_guard + i);
    hosts_run(&w, 5000);
    ck_assert_int_eq(cover(0), covers[_i]);
    hosts_kill(&w, 0);
    hosts_run(&w, 3000);
    ck_assert_int_eq(cover(0), HS_LEASE_COVER_NO_AGENT);
    end_unharmed();
}

TEST(a_pause_disarms_within_one_renewal, .loops = SEEDS)
{
    begin_leased((uint64_t)_i, plain);
    hosts_pause(&w, w.first_guard, 60000);
    hosts_run(&w, HOSTS_LEASE_MS / 5 + 10);
    for (int i = 0; i < w.hosts_n; i++)
        hosts_kill(&w, i);
    hosts_run(&w, 2000);
    end_unharmed();
}

TEST(a_host_with_most_of_the_masters_is_not_fenced)
{
    begin(1, (struct hosts_layout){.replicas = 1, .guards = 3, .masters_per_host = 2});
    ck_assert_int_eq(cover(0), HS_LEASE_COVER_SHARED_HOST);
    ck_assert_int_eq(cover(2), HS_LEASE_COVER_LEASED);
    hosts_isolate(&w, 0, true);
    hosts_run(&w, 400);
    ck_assert(hosts_is_open(&w, 0) && hosts_is_open(&w, 1));
    end_unharmed();
}

TEST(guards_that_only_observe_ask_for_no_lease, .loops = 2)
{
    begin_leased(1, plain);
    w.conf.acts = false;
    for (int i = w.first_guard; i < w.hosts_n; i++)
        tell(i, (struct hs_guard_event){.type = HS_GUARD_EV_CONF, .conf = &w.conf});
    if (_i == 1)
        hosts_isolate(&w, 0, true);
    hosts_run(&w, 2000);
    ck_assert_int_eq(hosts_cover(&w, w.first_guard, 0).hold, HS_GUARD_OBSERVES);
    ck_assert_int_eq(cover(0), _i == 1 ? HS_LEASE_COVER_EXPIRED : HS_LEASE_COVER_NO_FAILOVER);
    ck_assert_int_eq(hs_lease_holder_state(w.servers[1].holder), HS_LEASE_IDLE);
    ck_assert_int_eq(w.orders, 0);
    end();
}

/* The replicas report through the agents that the table names; '0' is the master's own. */
TEST(the_terms_name_each_other_agent_once, .loops = 4)
{
    static const char *const agents[] = {"213", "212", "010", "000"};
    static const char *const witnesses[] = {"123", "12", "1", ""};
    struct hs_lease_reply reply;
    begin(1, (struct hosts_layout){.replicas = 3, .guards = 3, .has_no_agents = true});
    for (int i = 3; i >= 0; i--) {
        struct hs_lease_request q = {.verb = HS_LEASE_REPORT,
                                     .server = server_id(i * HOSTS_SHARDS),
                                     .state.fence = HS_LEASE_FENCE_READY};
        memset(q.from.hex, 'f', HS_ID_LEN);
        q.from.hex[HS_ID_LEN - 1] = i > 0 ? agents[_i][i - 1] : '0';
        tell(w.first_guard,
             (struct hs_guard_event){.type = HS_GUARD_EV_REQUEST, .request = &q, .reply = &reply});
    }
    ck_assert_int_eq(reply.word, _i < 3 ? HS_LEASE_YES : HS_LEASE_NO);
    ck_assert_uint_eq(reply.terms.witnesses_n, strlen(witnesses[_i]));
    for (uint32_t i = 0; i < reply.terms.witnesses_n; i++)
        ck_assert_int_eq(reply.terms.grantors[3 + i].hex[HS_ID_LEN - 1], witnesses[_i][i]);
    ck_assert_int_eq(hosts_cover(&w, w.first_guard, REPLICA).state.fence, HS_LEASE_FENCE_READY);
    end();
}

TEST(a_master_that_leaves_the_view_ends_its_revocation)
{
    begin_leased(1, plain);
    w.servers[REPLICA].busy_until = w.now + 1500;
    hosts_power(&w, 0, false);
    hosts_run(&w, 1000);
    w.views[0]->nodes_n = 0;
    for (int i = w.first_guard; i < w.hosts_n; i++) {
        hosts_isolate(&w, i, true);
        tell(i, (struct hs_guard_event){
                    .type = HS_GUARD_EV_VIEW, .topo = w.views[0], .guards = w.views[1]});
    }
    hosts_run(&w, 2000);
    ck_assert_int_eq(w.orders, 0);
    end();
}

TEST(the_lease_follows_changes_of_roles_and_guards)
{
    begin_leased(1, layouts[1]);
    hosts_switch(&w, REPLICA);
    for (int i = w.hosts_n - 2; i < w.hosts_n; i++) {
        hosts_kill(&w, i);
        w.hosts[i].is_member = false;
    }
    hosts_run(&w, 15000);
    ck_assert_int_eq(cover(REPLICA), HS_LEASE_COVER_LEASED);
    ck_assert_int_eq(w.servers[0].closed_ms + w.servers[REPLICA].closed_ms + w.orders, 0);
    hosts_kill(&w, w.first_guard); /* two of three guards remain, but not three of five */
    fault_at = w.now;
    hosts_power(&w, REPLICA, false);
    hosts_run(&w, 2000);
    expect_failover(400, 750);
    end();
}

/* ---- without agents ---- */

/* The guards get the FIN, and the replica does not. */
TEST(a_deleted_pod_is_replaced_after_an_orderly_close)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        begin(seed, (struct hosts_layout){.replicas = 1, .guards = 3, .has_no_agents = true});
        hosts_kill_server(&w, 0, 1);
        w.cut[0][REPLICA] = true;
        hosts_run(&w, 1);
        hosts_power(&w, 0, false);
        hosts_run(&w, 3000);
        expect_failover(600, 800);
        end();
    }
}

/* A reset, or a FIN from a proxy while the master still writes to its replica. */
TEST(other_closes_followed_by_silence_prove_nothing, .loops = 2)
{
    begin(1, (struct hosts_layout){.replicas = 1, .guards = 3, .has_no_agents = true});
    hosts_isolate(&w, 0, true);
    for (int i = 0; _i == 1 && i < w.first_guard; i++)
        w.cut[0][i] = w.cut[i][0] = false;
    hosts_run(&w, 10);
    for (int i = w.first_guard; i < w.hosts_n; i++)
        tell(i, (struct hs_guard_event){.type = HS_GUARD_EV_ENDED, .ok = _i == 1});
    hosts_run(&w, 6000);
    end_unharmed();
}

TEST(silent_after_keeps_its_time, .loops = 2)
{
    uint32_t after_ms = _i == 0 ? 1000 : 4000;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        begin(seed,
              (struct hosts_layout){
                  .replicas = 1, .guards = 3, .has_no_agents = true, .silent_after_ms = after_ms});
        w.servers[0].busy_until = w.now + 2 * after_ms;
        hosts_run(&w, 2 * after_ms + 2000 + hosts_random(&w, 500));
        fault_at = w.now;
        hosts_power(&w, 0, false);
        hosts_run(&w, 8000);
        expect_failover(after_ms, after_ms + after_ms / 10 + 100);
        end();
    }
}
