/* check_health_host.c - the problems of a node's own threads. */
/* test: group=compute jobs=quick,asan */
#include "hs_test.h"

#include "hearsay/health.h"

#include <string.h>

TEST(a_saturated_owner_differs_from_a_starved_process)
{
    static struct hs_health_report report;
    struct hs_health_node node;
    struct hs_topo *t = hs_topo_create(1, 0, 0);
    const struct hs_sighting seen[] = {{.code = HS_HEALTH_OWNER_SATURATED, .evidence = "97 %"},
                                       {.code = HS_HEALTH_CPU_STARVED}};
    struct hs_health_facts facts = {.topo = t, .sightings = seen};

    ck_assert_ptr_nonnull(t);
    t->is_fleet = t->has_list = true;
    t->nodes[t->nodes_n++] =
        (struct hs_topo_node){.master = HS_TOPO_NONE, .nodename = "", .zone = ""};
    hs_health_assess(&facts, &node, &report);
    ck_assert_uint_eq(report.problems_n, 0);
    facts.sightings_n = 2;
    hs_health_assess(&facts, &node, &report);
    ck_assert_uint_eq(report.problems_n, 1);
    ck_assert_int_eq(report.problems[0].code, HS_HEALTH_CPU_STARVED);
    ck_assert_uint_eq(report.counts[HS_HEALTH_OWNER_SATURATED], 0);
    facts.sightings_n = 1;
    hs_health_assess(&facts, &node, &report);
    ck_assert_uint_eq(report.problems_n, 1);
    ck_assert_int_eq(report.problems[0].code, HS_HEALTH_OWNER_SATURATED);
    ck_assert_ptr_nonnull(strstr(report.problems[0].evidence, "97 %"));
    hs_topo_destroy(t);
}
