/* check_core_join.c - when a fleet member tries its seeds and contacts, and founds a list. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_fleet.h"

enum { SEED = 9, FOUNDING_MS = 5000, HOUR_MS = 3600000 };

static void set_up(void)
{
    prepare_fleet();
    s.conf.has_seeds = true;
}

TEST(the_only_seed_founds_a_list_once_every_name_is_resolved, .loops = 2)
{
    bool are_resolved = _i == 1;
    struct hs_seed seed = seed_of(SEED);

    silence(SEED, SEED);
    start_with(0);
    set_seeds(&seed, 1, are_resolved);
    run(2);
    dial_fails(SEED, (struct hs_event){.dial_failed.outcome = HS_DIAL_SELF});
    ck_assert(!published()->seeds.is_only_seed);
    run(0);
    ck_assert_int_eq(published()->seeds.is_only_seed, are_resolved);
    run(FOUNDING_MS - FLUSH_MS);
    ck_assert_int_eq(view()->seeds.is_only_seed, are_resolved);
    ck_assert(!view()->has_list);
    run(2 * FLUSH_MS);
    ck_assert_int_eq(view()->has_list, are_resolved);
    ck_assert_uint_eq(view()->seeds.failures_n, 0);
}

TEST(a_seed_without_an_address_is_not_dialled_and_may_be_another_node)
{
    start_with(0);
    set_seeds(&(struct hs_seed){0}, 1, true);
    run(2);
    run(FOUNDING_MS + BEAT_MS);
    ck_assert_uint_eq(COUNTER(dials), 0);
    ck_assert(!view()->seeds.is_only_seed);
    ck_assert(!view()->has_list);
}

TEST(two_seeds_with_one_address_share_an_attempt)
{
    struct hs_seed seeds[] = {seed_of(SEED), seed_of(SEED)};

    silence(SEED, SEED);
    start_with(0);
    set_seeds(seeds, 2, true);
    run(2);
    run(BEAT_MS);
    ck_assert_uint_eq(peers[SEED].dials_n, 1);
    ck_assert_uint_eq(COUNTER(handshakes_refused), 1);
}

TEST(a_new_seed_is_dialled_within_200_ms_per_member, .loops = 2)
{
    bool is_member = _i == 1;

    peers[SEED].host = peers[SEED + 1].host = HOST_REFUSES;
    start_with(is_member);
    set_seed(SEED);
    run(2 * FOUNDING_MS);
    for (uint32_t dials_n = peers[SEED].dials_n; peers[SEED].dials_n == dials_n;)
        run(FLUSH_MS);
    set_seed(SEED + 1);
    run(is_member ? 400 : FLUSH_MS);
    ck_assert_uint_eq(peers[SEED + 1].dials_n, 1);
}

TEST(a_refusal_ends_the_wait_for_a_seed_only_on_a_node_that_the_fleet_can_find, .loops = 3)
{
    bool is_seed = _i != 0, is_refused = _i != 1;
    struct hs_seed seeds[] = {seed_of(SEED), {.ip = "10.0.0.5", .cport = s.conf.cport}};

    strcpy(s.conf.announce_ip, "10.0.0.5");
    peers[SEED].host = HOST_REFUSES;
    if (!is_refused)
        silence(SEED, SEED);
    start_with(0);
    set_seeds(seeds, is_seed ? 2 : 1, true);
    run(2);
    if (!is_refused)
        dial_fails(SEED, (struct hs_event){0});
    run(FOUNDING_MS - FLUSH_MS);
    ck_assert(!view()->has_list);
    run(2 * FLUSH_MS);
    ck_assert_int_eq(view()->has_list, is_seed && is_refused);
}

TEST(a_restarted_member_waits_for_no_silent_seed_that_had_departed, .loops = 2)
{
    bool has_departed = _i == 1;
    struct hs_topo *boot = nodes_conf(1);

    boot->nodes[1].flags |= HS_NODE_FAIL;
    silence(1, 2);
    start_from(boot);
    set_seed(has_departed ? 1 : 2);
    dial_fails(has_departed ? 1 : 2, (struct hs_event){0});
    run(FOUNDING_MS + 2 * BEAT_MS);
    ck_assert_int_eq(view()->has_list, has_departed);
}

/* The pause grows to 10 s, and varies by half of its length. */
TEST(an_isolated_node_dials_a_contact_less_and_less_often)
{
    peers[1].host = HOST_REFUSES;
    start_from(nodes_conf(1));
    run(2 * BEAT_MS);
    ck_assert_uint_ge(peers[1].dials_n, 2);
    run(20000);
    peers[1].dials_n = 0;
    run(32000);
    ck_assert_uint_ge(peers[1].dials_n, 2);
    ck_assert_uint_le(peers[1].dials_n, 7);
}

TEST(a_member_drops_a_contact_after_72_hours, .loops = 2)
{
    s.conf.reap_after_ms = peers[2].life.reap_after_ms = 100 * HOUR_MS;
    peers[1].host = HOST_REFUSES;
    start_from(nodes_conf(1));
    joins(2);
    run(FLUSH_MS);
    stall((int64_t)72 * HOUR_MS - FLUSH_MS + _i);
    run(0);
    ck_assert_int_eq(hs_topo_find(saved(), &peers[1].id) != HS_TOPO_NONE, _i == 0);
}

TEST(nodes_conf_has_the_tls_port_of_a_contact_and_no_member_without_an_address)
{
    s.conf.tls_cluster = true;
    peers[2].ip = "";
    start_with(1);
    record_arrives(2);
    ck_assert(is_listed(2));
    const struct hs_topo *t = saved();

    ck_assert_uint_eq(t->nodes_n, 2);
    ck_assert_uint_eq(t->nodes[1].tls_port, 7000);
    ck_assert_uint_eq(t->nodes[1].port, 0);
}

TEST(the_current_epoch_starts_no_lower_than_the_saved_config_epoch)
{
    struct hs_topo *boot = nodes_conf(0);

    boot->current_epoch = 3;
    boot->nodes[SELF].config_epoch = 5;
    start_from(boot);
    ck_assert_uint_eq(view()->current_epoch, 5);
}

TEST(a_new_node_waits_with_a_neighbour_that_misses_most_members)
{
    peers[1].flags = HS_MESH_NO_LIST | HS_MESH_MISSES_MOST;
    start_with(1);
    run(KEEP_MS - BEAT_MS);
    ck_assert(!view()->has_list);
    run(2 * BEAT_MS);
    ck_assert(view()->has_list);
}

TEST(an_equal_hash_completes_the_list_without_an_end_mark)
{
    peers[1].flags = 0;
    start_with(1);
    ck_assert(!view()->has_list);
    mesh_frame_with(peers[1].in, (struct hs_mesh_hdr){.hash = s.core->mesh.hash});
    ck_assert(view()->has_list);
}

TEST(a_node_without_seeds_stops_waiting_for_contacts_that_refuse_connections)
{
    s.conf.has_seeds = false;
    peers[1].host = peers[2].host = HOST_REFUSES;
    start_from(nodes_conf(2));
    run(FOUNDING_MS - FLUSH_MS);
    ck_assert(!view()->has_list);
    run(2 * FLUSH_MS);
    ck_assert(view()->has_list);
}

TEST(a_neighbour_that_gets_its_list_later_is_asked_for_its_table_once_per_beat, .loops = 2)
{
    peers[1].flags = HS_MESH_NO_LIST | HS_MESH_TABLE_END;
    start_with(1);
    uint32_t summaries_n = peers[1].got_items[HS_ITEM_SUMMARY];

    peers[1].flags = 0;
    silence(1, 1);
    for (int k = 0; k < 3; k++) {
        mesh_frame(peers[1].in, 0);
        run(FLUSH_MS);
    }
    ck_assert_uint_eq(peers[1].got_items[HS_ITEM_SUMMARY], summaries_n + 1);
    run(BEAT_MS - 3 * FLUSH_MS - 1 + _i);
    mesh_frame(peers[1].in, 0);
    run(FLUSH_MS);
    ck_assert_uint_eq(peers[1].got_items[HS_ITEM_SUMMARY], summaries_n + 1 + (_i == 1));
    ck_assert(!view()->has_list);
}

TEST(a_neighbour_that_has_a_list_postpones_a_new_list_by_two_timeouts)
{
    peers[1].flags = HS_MESH_NO_LIST;
    start_with(1);
    run(2000);
    uint32_t summaries_n = peers[1].got_items[HS_ITEM_SUMMARY];

    peers[1].flags = 0;
    mesh_frame(peers[1].in, 0);
    peers[1].flags = HS_MESH_NO_LIST;
    run(FLUSH_MS);
    ck_assert_uint_eq(peers[1].got_items[HS_ITEM_SUMMARY],
                      summaries_n); /* its table is on the way */
    ASSERT_AFTER(6000 - FLUSH_MS, published()->has_list);
}

TEST(a_join_burst_postpones_a_new_list, .loops = 2)
{
    for (uint32_t i = 1; i <= 10; i++)
        peers[i].flags |= HS_MESH_NO_LIST;
    start_with(0);
    run_past_beat(500);
    joins(1);
    run(4000);
    records_arrive(2, 4 + (uint32_t)_i);
    ASSERT_AFTER(_i == 0 ? 1000 : 500 + 4 * BEAT_MS, view()->has_list);
}

TEST(a_node_waits_for_its_silent_contacts_only_if_they_are_more_than_half, .loops = 2)
{
    s.conf.has_seeds = false;
    for (uint32_t i = 1; i <= 4; i++)
        peers[i].host = i > 2 - (uint32_t)_i ? HOST_SILENT : HOST_REFUSES;
    start_from(nodes_conf(4));
    RUN_UNTIL(view()->has_list);
    ck_assert_int_eq(script.waited_ms, _i == 0 ? FOUNDING_MS + 1 : KEEP_MS);
}

TEST(a_refusal_or_a_stranger_ends_the_wait_for_the_only_contact, .loops = 2)
{
    s.conf.has_seeds = false;
    silence(1, 1);
    start_from(nodes_conf(1));
    run(10);
    peers[1].id = peers[SEED].id;
    peers[1].fleet = 0; /* the stranger is no fleet member, so it is not met */
    if (_i == 0)
        dial_fails(1, (struct hs_event){.dial_failed.outcome = HS_DIAL_REFUSED});
    else
        hello(accepts(1), HS_MSG_PONG);
    ASSERT_AFTER(FOUNDING_MS, view()->has_list);
}

TEST(a_seed_that_is_being_dialled_as_a_living_contact_is_awaited)
{
    silence(1, 1);
    start_from(nodes_conf(1));
    next_dial();
    set_seed(1);
    run(BEAT_MS);
    ck_assert(!view()->seeds.is_only_seed);
}

FIXTURE(.setup = set_up, .teardown = stop);
