/* check_health_members.c - the report of a fleet member about its list and the other members. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "hs_test.h"

#include "hearsay/health.h"

#include <string.h>

TEST(a_fleet_names_an_unstable_member_and_is_not_healthy_without_its_list)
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
    ck_assert_str_eq(report.summary, HS_CATALOG_NO_LIST);
    hs_health_assess(&(struct hs_health_facts){.topo = t, .owes_list = true}, nodes, &report);
    ck_assert_int_eq(report.verdict, HS_HEALTH_DEGRADED);
    ck_assert_int_eq(report.problems[0].code, HS_HEALTH_NO_LIST);
    t->has_list = t->nodes[1].is_unstable = true;
    hs_health_assess(&(struct hs_health_facts){.topo = t}, nodes, &report);
    ck_assert_str_eq(report.summary, "1 member is unstable");
    ck_assert_mem_eq(report.problems[0].evidence, "node web at 10.0.0.1:7000 is unstable", 37);
    hs_topo_destroy(t);
}

enum { MEMBERS_MAX = 300 };

struct losses {
    uint32_t ok_n, failed_n, suspected_n, unstable_n, left_n;
};

static struct hs_topo *fleet_with(struct losses l)
{
    const struct {
        uint32_t n;
        struct hs_topo_node node;
    } groups[] = {{l.ok_n, {.flags = 0}},
                  {l.failed_n, {.flags = HS_NODE_FAIL}},
                  {l.suspected_n, {.flags = HS_NODE_PFAIL}},
                  {l.unstable_n, {.is_unstable = true}},
                  {l.left_n, {.flags = HS_NODE_FAIL, .has_left = true}}};
    struct hs_topo *t = hs_topo_create(MEMBERS_MAX, 0, 0);
    ck_assert_ptr_nonnull(t);
    t->is_fleet = t->has_list = true;
    for (size_t g = 0; g < sizeof(groups) / sizeof(groups[0]); g++) {
        for (uint32_t i = 0; i < groups[g].n; i++) {
            struct hs_topo_node *n = &t->nodes[t->nodes_n++];
            *n = groups[g].node;
            n->master = HS_TOPO_NONE;
            n->nodename = n->zone = "";
        }
    }
    return t;
}

/* Destroys the topology. */
static const struct hs_health_report *assess(struct hs_topo *t, struct hs_conf_share tolerance)
{
    static struct hs_health_report report;
    static struct hs_health_node nodes[MEMBERS_MAX];
    hs_health_assess(&(struct hs_health_facts){.topo = t, .tolerate_failed = tolerance}, nodes,
                     &report);
    hs_topo_destroy(t);
    return &report;
}

static const struct {
    struct hs_conf_share tolerance;
    struct losses losses;
    bool is_tolerated;
} tolerances[] = {
    {{0, false}, {.ok_n = 200, .failed_n = 1}, false},
    {{2, false}, {.ok_n = 9, .failed_n = 2}, true},
    {{2, false}, {.ok_n = 9, .failed_n = 3}, false},
    {{2, false}, {.ok_n = 9, .failed_n = 2, .left_n = 5}, true},
    {{3, false}, {.ok_n = 9, .failed_n = 1, .suspected_n = 1, .unstable_n = 1}, true},
    {{2, false}, {.ok_n = 9, .failed_n = 1, .suspected_n = 1, .unstable_n = 1}, false},
    /* 1 % of 200, of 199, and of 199 beside members that have left. */
    {{100, true}, {.ok_n = 198, .failed_n = 2}, true},
    {{100, true}, {.ok_n = 197, .failed_n = 2}, false},
    {{100, true}, {.ok_n = 197, .failed_n = 2, .left_n = 50}, false},
    /* A node that suspects most members may be cut off, but other members confirm a failure. */
    {{50, false}, {.ok_n = 3, .suspected_n = 3}, true},
    {{50, false}, {.ok_n = 3, .suspected_n = 4}, false},
    {{50, false}, {.ok_n = 3, .failed_n = 4}, true},
};

TEST(lost_members_within_the_tolerance_are_a_notice, .loops = ROWS(tolerances))
{
    struct losses l = tolerances[_i].losses;
    bool is_tolerated = tolerances[_i].is_tolerated;
    uint32_t down_n = l.failed_n + l.suspected_n + l.unstable_n;
    const struct hs_health_report *r = assess(fleet_with(l), tolerances[_i].tolerance);
    ck_assert_int_eq(r->verdict, is_tolerated ? HS_HEALTH_HEALTHY : HS_HEALTH_DEGRADED);
    ck_assert_uint_eq(r->counts[HS_HEALTH_TOLERATED], is_tolerated ? down_n : 0);
    ck_assert_uint_eq(r->counts[HS_HEALTH_NODE_DOWN], is_tolerated ? 0 : down_n);
}

TEST(only_a_connected_fleet_member_with_its_list_tolerates_losses)
{
    const struct losses one = {.ok_n = 9, .failed_n = 1};
    const struct hs_conf_share five = {.n = 5};
    ck_assert_str_eq(assess(fleet_with(one), five)->summary,
                     "1 member is down or unreachable; fleet-tolerate-failed allows 5");
    struct hs_topo *unlisted = fleet_with(one), *cut_off = fleet_with(one),
                   *plain = fleet_with(one);
    unlisted->has_list = false;
    cut_off->kept_n = 1;
    plain->is_fleet = false;
    ck_assert_uint_eq(assess(unlisted, five)->counts[HS_HEALTH_TOLERATED], 0);
    ck_assert_uint_eq(assess(cut_off, five)->counts[HS_HEALTH_TOLERATED], 0);
    ck_assert_uint_eq(assess(plain, five)->counts[HS_HEALTH_TOLERATED], 0);
}

TEST(the_restart_of_its_only_peer_is_no_outage_of_a_member, .loops = 3)
{
    static struct hs_health_report report;
    struct hs_health_node nodes[2];
    struct hs_topo *t = fleet_with((struct losses){.ok_n = 2});

    t->life = HS_LIFE_JOINING;
    t->nodes[1].is_restarting = _i > 0;
    t->is_rejoining = _i == 2;
    hs_health_assess(&(struct hs_health_facts){.topo = t, .join_error = "refused"}, nodes, &report);
    ck_assert_int_eq(report.verdict == HS_HEALTH_DOWN, _i != 1);
    hs_topo_destroy(t);
}

TEST(a_member_that_was_admitted_has_lost_contact_and_has_not_failed_to_join, .loops = 2)
{
    static struct hs_health_report report;
    struct hs_health_node nodes[2];
    struct hs_topo *t = fleet_with((struct losses){.ok_n = 2});

    t->life = HS_LIFE_JOINING;
    t->was_admitted = _i == 1;
    hs_health_assess(&(struct hs_health_facts){.topo = t, .join_error = "refused"}, nodes, &report);
    ck_assert_int_eq(report.problems[0].code, HS_HEALTH_NOT_JOINED);
    ck_assert_str_eq(report.problems[0].evidence,
                     _i == 1 ? "this member has lost contact with all other members: refused"
                             : "this node cannot join: refused");
    hs_topo_destroy(t);
}

TEST(an_unjoined_member_names_the_remedy_for_the_last_survivor)
{
    static struct hs_health_report report;
    struct hs_health_node nodes[2];
    struct hs_topo *t = fleet_with((struct losses){.ok_n = 2});

    t->life = HS_LIFE_JOINING;
    t->standing = HS_OWN_UNJOINED;
    hs_health_assess(&(struct hs_health_facts){.topo = t}, nodes, &report);
    ck_assert_int_eq(report.problems[0].code, HS_HEALTH_NOT_JOINED);
    ck_assert_ptr_nonnull(strstr(report.problems[0].remedy, "CLUSTER RESET"));
    hs_topo_destroy(t);
}

static const struct {
    uint32_t ok_n, failed_n; /* in the zone c; ten members of the zone a are up */
    const char *summary;
} zones[] = {
    {0, 5, "5 members are down or unreachable; the zone c has lost 5 of its 5 members"},
    {2, 3, "3 members are down or unreachable; the zone c has lost 3 of its 5 members"},
    {3, 3, "3 members are down or unreachable"},
    {0, 2, "2 members are down or unreachable"},
};

TEST(the_summary_names_a_zone_that_has_lost_most_members, .loops = ROWS(zones))
{
    struct hs_topo *t = fleet_with(
        (struct losses){.ok_n = 10 + zones[_i].ok_n, .failed_n = zones[_i].failed_n, .left_n = 4});
    for (uint32_t ix = 0; ix < t->nodes_n; ix++)
        t->nodes[ix].zone = ix < 10 ? "a" : "c";
    ck_assert_str_eq(assess(t, (struct hs_conf_share){0})->summary, zones[_i].summary);
}

static struct hs_topo *fleet_with_one_named(void)
{
    struct hs_topo *t = fleet_with((struct losses){.ok_n = 5});
    t->nodes[3].nodename = "db";
    t->nodes[3].port = 7380;
    memcpy(t->nodes[3].ip, "10.0.0.3", sizeof("10.0.0.3"));
    return t;
}

TEST(the_summary_names_a_drained_member_which_is_no_problem)
{
    struct hs_topo *t = fleet_with_one_named();
    t->nodes[3].is_drained = true;
    const struct hs_health_report *r = assess(t, (struct hs_conf_share){0});
    ck_assert_str_eq(r->summary,
                     "all members of the fleet are up; 1 is drained: db at 10.0.0.3:7380");
    ck_assert_uint_eq(r->problems_n, 0);
}

TEST(a_member_with_another_set_of_keys_is_named)
{
    struct hs_topo *t = fleet_with_one_named();
    t->nodes[0].keys = t->nodes[1].keys = (struct hs_key_ids){{7, 9}};
    t->nodes[2].keys = (struct hs_key_ids){{9, 7}};
    t->nodes[3].keys = (struct hs_key_ids){{7}};
    const struct hs_health_report *r = assess(t, (struct hs_conf_share){0});
    ck_assert_uint_eq(r->problems_n, 1);
    ck_assert_str_eq(r->problems[0].evidence,
                     "the keys of 1 member differ from the rest: db at 10.0.0.3:7380");
}
