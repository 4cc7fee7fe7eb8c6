/* check_guard_conditions.c - failovers under the servers' settings, behind proxies and in monitor
 * mode. */
/* test: group=compute jobs=quick,asan-nightly */
#include "guard_int.h"
#include "guard_world.h"
#include "guard_world_int.h"
#include "hs_test.h"

static struct world w;

/* Three masters; 3, 4, 5 are their first replicas, and 6, 7, 8 the second ones. */
static void start(bool monitors, int replicas, int guards)
{
    world_init(&w, 1, 3, replicas, guards);
    w.monitors = monitors;
    w.delay_max = 2;
    world_run(&w, 5000);
}

static void end(void)
{
    ck_assert_str_eq(w.broken, "");
    world_fini(&w);
}

static void kill_and_wait(int64_t ms)
{
    world_kill(&w, 0);
    world_run(&w, ms);
}

static void ck_held(enum hs_guard_hold why)
{
    ck_assert_int_eq(w.orders, 0);
    ck_assert_str_eq(hs_guard_hold_name(w.hold), hs_guard_hold_name(why));
}

static int number_of_guard(const struct hs_guard *g, hs_ix ix)
{
    return hs_guard_node(g, ix)->id.hex[HS_ID_LEN - 1] - '0';
}

/* Tests that use _i run as members (0) and in monitor mode (1). */
TEST(no_failover_is_read_from_the_replica_after_the_crash, .loops = 2)
{
    start(_i, 1, 3);
    w.servers[3].settings.no_failover = true;
    kill_and_wait(2000);
    ck_held(HS_GUARD_NO_FAILOVER);
    w.servers[3].settings.no_failover = false;
    world_run(&w, 2000);
    ck_assert_int_eq(w.replaced, 1);
    end();
}

TEST(a_setting_that_changes_during_a_hold_is_read_before_the_order, .loops = 2)
{
    for (int ms = 0; ms < 1000; ms += 100) {
        start(_i, 1, 3);
        w.servers[1].paused = w.servers[2].paused = w.now + 1500 + ms;
        kill_and_wait(1200 + ms);
        w.servers[3].settings.no_failover = true;
        world_run(&w, 3000);
        ck_held(HS_GUARD_NO_FAILOVER);
        end();
    }
}

TEST(a_replica_that_would_refuse_writes_is_not_promoted, .loops = 2)
{
    for (int replicas = 1; replicas <= 2; replicas++) {
        start(_i, replicas, 3);
        w.servers[3].settings.min_replicas = w.servers[6].settings.min_replicas = 1;
        kill_and_wait(2000);
        if (replicas == 1)
            ck_held(HS_GUARD_NO_WRITES);
        ck_assert_int_eq(w.replaced, replicas - 1);
        end();
    }
    start(_i, 2, 3);
    w.servers[3].settings.min_replicas = 2;
    kill_and_wait(2000);
    ck_assert(w.servers[6].has_slots);
    end();
}

TEST(priority_decides_only_among_equal_offsets, .loops = 2)
{
    for (int lead = 0; lead < 2; lead++) {
        start(_i, 2, 3);
        w.servers[3].settings.priority = 5;
        w.servers[6].settings.priority = 1;
        w.servers[3].offset += lead;
        kill_and_wait(2000);
        ck_assert(w.servers[lead ? 3 : 6].has_slots);
        end();
    }
}

TEST(a_replica_with_a_failed_save_is_passed_over, .loops = 2)
{
    for (int both = 0; both < 2; both++) {
        start(_i, 2, 3);
        w.servers[3].health.refuses_writes = true;
        w.servers[6].health.refuses_writes = both;
        kill_and_wait(2000);
        if (both)
            ck_held(HS_GUARD_READ_ONLY);
        ck_assert_int_eq(w.servers[6].has_slots, !both);
        end();
    }
}

/* The limit is 1 s + 2 x 1000 ms, from the replica's own node timeout. Factor 0 has no limit. */
TEST(the_validity_factor_limits_a_late_failover, .loops = 2)
{
    for (uint32_t factor = 0; factor < 2; factor++) {
        start(_i, 1, 3);
        w.servers[3].settings = (struct hs_guard_settings){.knows_validity = true,
                                                           .validity_factor = factor,
                                                           .ping_period_s = 1,
                                                           .node_timeout_ms = 1000};
        w.servers[1].paused = w.now + 5000;
        kill_and_wait(8000);
        if (factor == 1)
            ck_held(HS_GUARD_STALE);
        ck_assert_int_eq(w.replaced, factor == 0);
        ck_assert_int_eq(w.guards[0].g->node_timeout_ms, 1000);
        end();
    }
}

TEST(a_proxy_that_accepts_and_closes_does_not_delay_the_failover, .loops = 2)
{
    start(_i, 1, 3);
    w.servers[0].has_proxy = true;
    kill_and_wait(2000);
    ck_assert_int_eq(w.replaced, 1);
    ck_assert_int_le(w.slowest, 40);
    end();
}

TEST(closed_connections_prove_nothing_without_a_replica_to_confirm, .loops = 2)
{
    start(_i, 1, 3);
    w.servers[0].has_proxy = w.servers[3].denies = true;
    world_run(&w, 2000);
    kill_and_wait(5000);
    ck_held(HS_GUARD_UNSURE);
    ck_assert_int_eq(w.fails, 0);
    end();
}

TEST(the_investigation_lasts_as_long_as_the_evidence, .loops = 2)
{
    start(_i, 1, 3);
    world_kill_saving(&w, 0, 8000, true);
    world_run(&w, 7900);
    ck_held(HS_GUARD_UNSURE);
    world_run(&w, 1000);
    ck_assert_int_eq(w.replaced, 1);
    end();
}

/* A memory test after SIGSEGV looks like a long command until the process exits. */
TEST(a_busy_master_is_reported_once_and_replaced_when_it_exits, .loops = 2)
{
    start(_i, 1, 3);
    w.servers[0].paused = w.now + 600000;
    world_run(&w, 10000);
    ck_held(HS_GUARD_BUSY);
    ck_assert_int_eq(w.held, 3);
    kill_and_wait(500);
    ck_assert_int_eq(w.replaced, 1);
    end();
}

TEST(a_proxy_that_keeps_connections_open_leaves_an_event, .loops = 2)
{
    start(_i, 1, 3);
    world_kill(&w, 0);
    w.servers[0].closing = 600000;
    world_run(&w, 10000);
    ck_held(HS_GUARD_BUSY);
    ck_assert_int_eq(w.held, 3);
    end();
}

/* A firewall rule follows later. Both ports refuse then, and no replica can be asked. */
TEST(a_new_idle_connection_cancels_the_close_of_the_old_one, .loops = 2)
{
    start(_i, 1, 3);
    hs_ix master = w.monitors ? 0 : (hs_ix)w.guards_n;
    world_step(&w, 0, &(struct hs_guard_event){.type = HS_GUARD_EV_ENDED, .node = master});
    world_step(&w, 0, &(struct hs_guard_event){.type = HS_GUARD_EV_STANDS, .node = master});
    w.servers[0].rejects = w.servers[3].denies = true;
    world_run(&w, 5000);
    ck_assert_int_eq(w.died, 0);
    end();
}

TEST(an_unreachable_master_is_reported_once, .loops = 2)
{
    start(_i, 1, 3);
    w.servers[0].unplugged = true;
    world_run(&w, 14000);
    ck_held(HS_GUARD_SILENT);
    ck_assert_int_eq(w.held, 3);
    end();
}

TEST(only_a_member_falls_back_to_fail, .loops = 2)
{
    for (int denies = 0; denies < 2; denies++) {
        start(_i, 1, 3);
        w.servers[3].denies = denies;
        w.servers[3].refuses_orders = true;
        world_run(&w, 2000);
        kill_and_wait(1000);
        ck_assert_int_eq(w.fails, !w.monitors);
        if (w.monitors)
            ck_held(denies ? HS_GUARD_NO_RIGHTS : HS_GUARD_NOT_TAKEN);
        end();
    }
}

TEST(a_lagging_view_causes_no_second_order_and_no_hold, .loops = 2)
{
    start(_i, 2, 3);
    kill_and_wait(5000);
    ck_assert_int_eq(w.orders, 1);
    ck_assert_int_eq(w.held, 0);
    end();
}

/* The last peer moves into the place of the one that is removed. */
TEST(a_lease_is_renewed_at_its_grantor_after_another_peer_has_left, .loops = 2)
{
    start(_i, 1, 5);
    struct hs_guard *g = w.guards[0].g;
    hs_ix leaver = g->peers[0].is.node, grantor = g->peers[3].is.node;
    w.guards[number_of_guard(g, leaver)].cut = true;
    w.guards[number_of_guard(g, g->peers[1].is.node)].cut = true;
    world_kill(&w, 0);
    while (g->failover.state != FAILOVER_PROMOTING)
        world_run(&w, 1);
    world_step(&w, 0, &(struct hs_guard_event){.type = HS_GUARD_EV_NOGUARD, .node = leaver});
    ck_assert(guard_peer(g, grantor)->has_granted);
    ck_assert_uint_eq(guard_failover_votes(g), 3);
    end();
}

TEST(a_failover_ends_when_its_replica_leaves_the_view, .loops = 2)
{
    start(_i, 1, 3);
    struct hs_guard *g = w.guards[0].g;
    world_kill(&w, 0);
    while (g->failover.state != FAILOVER_PROMOTING)
        world_run(&w, 1);
    w.servers_n = 3;
    world_look(&w, 0);
    ck_assert_int_eq(g->failover.state, FAILOVER_IDLE);
    ck_assert_int_eq(w.lost, 0);
    end();
}

TEST(a_rate_limit_above_the_history_is_capped, .loops = 2)
{
    start(_i, 1, 3);
    struct hs_guard *g = w.guards[0].g;
    g->conf.failovers_max = INT32_MAX;
    for (int i = 0; i < GUARD_ACTS_MAX; i++) {
        ck_assert(!guard_is_rate_limited(g));
        guard_record_retry(g, 3);
    }
    ck_assert(guard_is_rate_limited(g));
    end();
}

/* Guards 3 and 4 turn to another cluster. */
TEST(guards_of_another_cluster_share_neither_quorum_nor_pause)
{
    struct hs_guard_pause pause = {.number = 1, .left_ms = 600000};
    struct hs_guard_state s;
    start(true, 1, 5);
    w.guards[3].cluster = w.guards[4].cluster = 1;
    world_show(&w, 1);
    world_run(&w, 6000);
    world_step(&w, 4, &(struct hs_guard_event){.type = HS_GUARD_EV_PAUSE, .pause = &pause});
    world_run(&w, 3000);
    for (int i = 0; i < 5; i++) {
        hs_guard_state(w.guards[i].g, (hs_mono){w.now}, &s);
        ck_assert_uint_eq(s.guards, i < 3 ? 3 : 2);
        ck_assert_int_eq(s.pause.left_ms > 0, i >= 3);
    }
    kill_and_wait(1000);
    ck_assert_int_eq(w.replaced, 1);
    end();
}

TEST(a_monitored_master_without_slots_is_not_a_guard)
{
    start(true, 1, 3);
    w.servers[5].master = -1;
    world_look(&w, 0);
    ck_assert_int_eq(hs_guard_node(w.guards[0].g, 5)->kind, HS_GUARD_SPARE);
    end();
}
