/* check_core_list_trust.c - when a node outside a fleet has its list, and keeps silent members.
 *
 * docs/reference/discovery.md states the rules, under "Starts and partitions".
 */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_fleet.h"

enum { QUIET_MS = 2000, FOUNDING_MS = 5000, GROWTH_MS = 30000, SLACK_MS = 500 };

static void set_up(void)
{
    prepare_cluster(NAME, HS_MESH_NONE);
    s.conf.has_seeds = true;
}

static void list_completes_after(int64_t ms)
{
    run(ms - SLACK_MS);
    ck_assert(!view()->has_list);
    run(2 * SLACK_MS);
    ck_assert(view()->has_list);
}

TEST(the_only_seed_founds_a_list_five_seconds_after_the_first_notice)
{
    start_from(nodes_conf(0));
    command((struct hs_cmd){.type = HS_CMD_NO_SEED});
    run(2000);
    command((struct hs_cmd){.type = HS_CMD_NO_SEED});
    list_completes_after(FOUNDING_MS - 2000);
}

TEST(a_node_that_was_reset_founds_no_list)
{
    start_from(nodes_conf(0));
    command((struct hs_cmd){.type = HS_CMD_RESET});
    command((struct hs_cmd){.type = HS_CMD_NO_SEED});
    run(KEEP_MS + SLACK_MS);
    ck_assert(!view()->has_list);
}

TEST(a_node_that_reaches_a_minority_waits_for_the_hold_time)
{
    silence(1, 3);
    start_from(nodes_conf(4));
    list_completes_after(KEEP_MS);
}

TEST(a_node_that_loses_its_last_link_waits_for_the_hold_time)
{
    s.conf.node_timeout_ms = 1000;
    start_from(nodes_conf(2));
    run(SLACK_MS);
    silence(1, 2);
    list_completes_after(KEEP_MS - SLACK_MS);
}

TEST(members_that_are_failed_or_have_no_address_are_not_awaited)
{
    struct hs_topo *boot = nodes_conf(5);

    boot->nodes[2].flags |= HS_NODE_FAIL;
    boot->nodes[3].flags |= HS_NODE_FAIL;
    boot->nodes[4].ip[0] = boot->nodes[5].ip[0] = '\0';
    silence(2, 5);
    start_from(boot);
    list_completes_after(QUIET_MS);
}

TEST(a_cluster_that_keeps_growing_gets_its_list_after_30_seconds)
{
    s.conf.keep_ms = 10 * GROWTH_MS;
    start_from(nodes_conf(1));
    for (uint32_t i = 0; i < GROWTH_MS / 1500; i++) {
        meet(2 + i, false);
        run(1490);
        ck_assert(!view()->has_list);
    }
    run(SLACK_MS);
    ck_assert(view()->has_list);
}

/* ---- the sparse mesh ---- */

static void start_sparse(uint32_t members_n, uint8_t flags)
{
    prepare_cluster(NAME, HS_MESH_SPARSE);
    s.conf.has_seeds = true;
    for (uint32_t i = 1; i <= members_n; i++)
        peers[i].flags = flags;
    start_from(nodes_conf(members_n));
    joins(1);
}

static void equal_hash_arrives(void)
{
    mesh_frame_with(peers[1].in, (struct hs_mesh_hdr){.hash = s.core->mesh.hash});
}

TEST(an_equal_hash_completes_the_list_only_if_the_neighbour_has_a_list)
{
    start_sparse(1, HS_MESH_NO_LIST);
    equal_hash_arrives();
    ck_assert(!view()->has_list);
    peers[1].flags = 0;
    equal_hash_arrives();
    ck_assert(view()->has_list);
}

TEST(no_timer_completes_the_list_while_a_neighbour_has_a_different_list)
{
    start_sparse(1, 0);
    run(KEEP_MS + SLACK_MS);
    ck_assert(!view()->has_list);
}

TEST(nodes_without_a_list_found_a_list_after_five_seconds)
{
    start_sparse(2, HS_MESH_NO_LIST);
    list_completes_after(FOUNDING_MS);
}

TEST(a_node_waits_with_a_neighbour_that_misses_most_members)
{
    start_sparse(1, HS_MESH_NO_LIST | HS_MESH_MISSES_MOST);
    list_completes_after(KEEP_MS);
}

/* ---- silent members ---- */

enum { MEMBERS = 6, PFAIL_MS = 2 * TIMEOUT_MS };

static void start_with_service(void)
{
    start_from(nodes_conf(MEMBERS));
    for (uint32_t i = 1; i <= MEMBERS; i++)
        hello(connects(i), HS_MSG_PING);
    command((struct hs_cmd){.type = HS_CMD_SERVICES,
                            .offer = &(struct hs_offer){.services = "web 80 0\n"}});
    run(TIMEOUT_MS);
}

TEST(silent_members_stay_in_service_only_while_they_are_the_majority, .loops = 4)
{
    uint32_t silent_n = _i % 2 == 0 ? 3 : 4; /* of 7 */

    peers[MEMBERS].has_slot = _i >= 2;
    start_with_service();
    silence(1, silent_n);
    run(PFAIL_MS);
    ck_assert_int_eq(state_of(1), HS_MEMBER_PFAIL);
    ck_assert_int_eq(shown(1)->is_kept, silent_n == 4);
    ck_assert_uint_eq(view()->kept_n, silent_n == 4 ? 4 : 0);
}

TEST(a_member_whose_host_refuses_connections_is_neither_held_nor_counted)
{
    start_with_service();
    forget(1);
    crashes(2);
    silence(3, 5); /* three of the five that may still run */
    run(PFAIL_MS);
    ck_assert_int_eq(state_of(2), HS_MEMBER_PFAIL);
    ck_assert(!shown(2)->is_kept);
    ck_assert_uint_eq(view()->kept_n, 3);
}

TEST(a_hold_ends_after_the_hold_time_and_its_members_then_support_no_other_hold)
{
    start_with_service();
    silence(1, 4);
    run(KEEP_MS - SLACK_MS);
    ck_assert_uint_eq(view()->kept_n, 4);
    silence(5, 5);
    run(PFAIL_MS);
    ck_assert_int_eq(state_of(5), HS_MEMBER_PFAIL);
    ck_assert_uint_eq(view()->kept_n, 0);
}

TEST(a_hold_outlasts_the_partition_while_links_recover)
{
    start_with_service();
    silence(1, 4);
    run(PFAIL_MS);
    for (uint32_t i = 2; i <= 4; i++) {
        peers[i].host = HOST_ANSWERS;
        if (!is_up(peers[i].out))
            accepts(i);
        hello(peers[i].out, HS_MSG_PONG);
    }
    run(SLACK_MS);
    ck_assert(shown(1)->is_kept);
    ck_assert_uint_eq(view()->kept_n, 1);
    run(2 * TIMEOUT_MS);
    ck_assert_uint_eq(view()->kept_n, 0);
}

/* Most members are not tried yet, so their entries are still alive. */
TEST(dead_links_show_a_partition_before_most_members_of_a_sparse_mesh_are_silent)
{
    enum { MANY = 60 };

    prepare_cluster(NAME, HS_MESH_SPARSE);
    s.opts.nodes_max = 2 * MANY;
    start_from(nodes_conf(1));
    joins(1);
    for (uint32_t i = 2; i <= MANY; i++)
        record_arrives(i);
    command((struct hs_cmd){.type = HS_CMD_SERVICES,
                            .offer = &(struct hs_offer){.services = "web 80 0\n"}});
    run(TIMEOUT_MS);
    silence(MANY / 2, MANY / 2);
    status_arrives(MANY / 2, HS_MESH_SUSPECT);
    run(TIMEOUT_MS + SLACK_MS);
    ck_assert_int_eq(state_of(MANY / 2), HS_MEMBER_PFAIL);
    ck_assert_uint_eq(view()->kept_n, 0);
    silence(1, MANY);
    run(TIMEOUT_MS / 4);
    ck_assert(shown(MANY / 2)->is_kept);
    ck_assert_uint_lt(s.core->mesh.down_n, MANY / 2);
}

FIXTURE(.setup = set_up, .teardown = stop);
