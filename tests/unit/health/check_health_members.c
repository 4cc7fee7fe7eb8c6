/* check_health_members.c - the report of a fleet member about its list and the other members. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "hs_test.h"

#include "hearsay/health.h"

#include <string.h>

START_TEST(a_fleet_names_an_unstable_member_and_is_not_healthy_without_its_list)
{
    static struct hs_health_report report;
    struct hs_health_node nodes[2];
    struct hs_topo *t = hs_topo_create(2, 0, 0);
    ck_assert_ptr_nonnull(t);
    t->is_fleet = true;
    for (; t->nodes_n < 2; t->nodes_n++)
        t->nodes[t->nodes_n] = (struct hs_topo_node){
            .master = HS_TOPO_NONE, .ip = "10.0.0.1", .port = 7000, .nodename = "web", .zone = ""};
    hs_health_assess(&(struct hs_health_facts){.topo = t}, nodes, &report);
    ck_assert_ptr_nonnull(strstr(report.summary, "waits for the member list"));
    hs_health_assess(&(struct hs_health_facts){.topo = t, .owes_list = true}, nodes, &report);
    ck_assert_int_eq(report.verdict, HS_HEALTH_DEGRADED);
    ck_assert_int_eq(report.problems[0].code, HS_HEALTH_NO_LIST);
    t->has_list = t->nodes[1].is_unstable = true;
    hs_health_assess(&(struct hs_health_facts){.topo = t}, nodes, &report);
    ck_assert_str_eq(report.summary, "1 member is unstable");
    ck_assert_mem_eq(report.problems[0].evidence, "node web at 10.0.0.1:7000 is unstable", 37);
    hs_topo_destroy(t);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("health members");
    TCase *t = tcase_create("assess");
    tcase_add_test(t, a_fleet_names_an_unstable_member_and_is_not_healthy_without_its_list);
    suite_add_tcase(s, t);
    return hs_test_main(s);
}
