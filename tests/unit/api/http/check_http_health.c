/* When a node is to be restarted, when it may have clients, and what it says if not. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "hs_test.h"

#include "http_int.h"

#include <string.h>

static struct hs_status_report health;
static struct hs_topo *topo;
static char why[512];

static bool answers(bool (*probe)(const struct hs_status_report *, char *, size_t))
{
    static struct hs_health_node nodes[3];
    hs_health_assess(&health.facts, nodes, &health.report);
    return probe(&health, why, sizeof(why));
}

static void setup(void)
{
    topo = hs_topo_create(3, 0, 0);
    ck_assert_ptr_nonnull(topo);
    for (topo->nodes_n = 0; topo->nodes_n < 3; topo->nodes_n++)
        topo->nodes[topo->nodes_n] = (struct hs_topo_node){
            .master = HS_TOPO_NONE, .slots_n = topo->nodes_n == 0 ? 5462 : 5461, .zone = ""};
    topo->ok = true;
    topo->slots_assigned = HS_SLOTS;
    health.facts = (struct hs_health_facts){.topo = topo, .save_file = "nodes.conf"};
}

static void teardown(void)
{
    hs_topo_destroy(topo);
}

TEST(a_view_is_fresh_for_five_seconds)
{
    health.facts.silent_ms = 5000;
    ck_assert(answers(http_is_healthy));
    ck_assert_str_eq(why, "ok");
    health.facts.silent_ms++;
    ck_assert(!answers(http_is_healthy));
    ck_assert_str_eq(why, "the owner thread has published nothing for 5001 ms");
    ck_assert(!answers(http_is_ready));
    ck_assert_ptr_nonnull(strstr(why, "owner"));
}

TEST(a_disk_that_hangs_is_unhealthy_and_one_that_refuses_is_not)
{
    health.facts.save_waits_ms = 30000;
    ck_assert(answers(http_is_healthy));
    health.facts.save_waits_ms++;
    ck_assert(!answers(http_is_healthy));
    ck_assert_str_eq(why, "a save of nodes.conf has been blocked for 30001 ms");
    health.facts.save_waits_ms = 0;
    health.facts.save_error = "write: No space left on device";
    ck_assert(answers(http_is_healthy));
    ck_assert_str_eq(why, "ok, but the last save failed: write: No space left on device");
}

TEST(a_cluster_that_serves_is_ready)
{
    ck_assert(answers(http_is_ready));
    ck_assert_str_eq(why, "ok, 3 nodes known");
    topo->nodes[1].flags = HS_NODE_PFAIL;
    ck_assert(answers(http_is_ready));
    ck_assert_str_eq(why, "ok, but degraded: 5461 slots have no working master");
}

TEST(a_handshake_is_no_known_node)
{
    topo->nodes[0].slots_n += topo->nodes[2].slots_n;
    topo->nodes[2].slots_n = 0;
    topo->nodes[2].flags = HS_NODE_HANDSHAKE;
    ck_assert(answers(http_is_ready));
    ck_assert_str_eq(why, "ok, 2 nodes known");
}

TEST(one_that_does_not_says_what_is_missing)
{
    topo->ok = false;
    topo->nodes[1].flags = topo->nodes[2].flags = HS_NODE_PFAIL;
    ck_assert(!answers(http_is_ready));
    ck_assert_str_eq(
        why, "cluster state is fail: only 1 of 3 masters can be reached, which is not a majority");
}

TEST(a_monitor_with_a_stale_view_is_healthy_but_not_ready)
{
    topo->is_monitored = true;
    health.monitor.state = HS_MONITOR_LOST;
    health.facts.monitor = &health.monitor;
    ck_assert(answers(http_is_healthy));
    ck_assert(!answers(http_is_ready));
    ck_assert_ptr_nonnull(strstr(why, "no current view of the monitored cluster (lost)"));
}

FIXTURE(.setup = setup, .teardown = teardown);
