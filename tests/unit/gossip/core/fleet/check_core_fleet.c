/* check_core_fleet.c - the detector, the hold, the address and the join, with real cores. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_world.h"

enum { N = 7, VICTIM = N - 1, TIMEOUT_MS = 3000, HOLD_MS = 20000 };

static struct world w;

static void set_up(void)
{
    world_init(&w, TIMEOUT_MS);
    w.mesh_nodes = HS_MESH_NODES;
    w.conf.reap_after_ms = 3600000;
    w.conf.cluster_name = 1;
    w.conf.watch_only = true;
    w.conf.restart_timeout_ms = 1000;
    w.conf.hold_down_ms = HOLD_MS;
    w.conf.keep_ms = 300000;
    for (int i = 0; i < N; i++)
        world_add(&w);
    for (int i = 1; i < N; i++)
        world_meet(&w, i, 0);
    world_run(&w, 10000);
}

static void tear_down(void)
{
    world_fini(&w);
}

static uint16_t index_of(int by, int about)
{
    char id[HS_ID_LEN];

    return core_index_find(w.node[by].core, memset(id, '0' + about, sizeof(id)));
}

static enum member_state state_of(int by, int about)
{
    return (enum member_state)w.node[by].core->fleet.members[index_of(by, about)].state;
}

static void all_see_victim_as(enum member_state state)
{
    for (int i = 0; i < VICTIM; i++)
        ck_assert_msg(state_of(i, VICTIM) == state, "node %d has state %d, not %d", i,
                      state_of(i, VICTIM), state);
}

static void fail_and_return(void)
{
    w.node[VICTIM].deaf = true;
    world_run(&w, 3 * TIMEOUT_MS);
    all_see_victim_as(MEMBER_FAILED);
    w.node[VICTIM].deaf = false;
    world_run(&w, 4 * TIMEOUT_MS);
}

TEST(a_crash_is_a_verdict_after_the_restart_timeout)
{
    world_kill(&w, VICTIM);
    world_run(&w, 900);
    all_see_victim_as(MEMBER_SUSPECT);
    world_run(&w, 400);
    all_see_victim_as(MEMBER_FAILED);
    const struct hs_core *c = w.node[0].core;
    struct hs_accuser first;

    ck_assert_uint_gt(hs_core_accusers(c, &c->hot[index_of(0, VICTIM)].id, c->now, &first, 1), 0);
    ck_assert_int_le(c->now.wall.ms - first.since_ms, 400);
}

TEST(a_cut_off_node_accuses_nobody_and_keeps_its_members)
{
    w.node[VICTIM].deaf = true;
    world_run(&w, 5 * TIMEOUT_MS);
    ck_assert(w.node[VICTIM].core->fleet.health.is_unhealthy);
    for (int i = 0; i < VICTIM; i++)
        ck_assert(member_is_in_service(state_of(VICTIM, i)));
    w.node[VICTIM].deaf = false;
    world_run(&w, 5 * TIMEOUT_MS);
    for (int i = 0; i < VICTIM; i++) {
        ck_assert_uint_eq(w.node[i].notes[HS_NOTE_FAIL] + w.node[i].notes[HS_NOTE_PFAIL], 1);
        ck_assert_int_eq(state_of(VICTIM, i), MEMBER_ALIVE);
    }
}

TEST(the_second_failure_starts_a_hold_that_all_nodes_show)
{
    fail_and_return();
    all_see_victim_as(MEMBER_ALIVE);
    fail_and_return();
    all_see_victim_as(MEMBER_UNSTABLE);
    const struct hs_topo *t = w.node[0].seen;
    const struct hs_topo_node *n = &t->nodes[hs_topo_find(t, &w.node[VICTIM].core->hot[SELF].id)];

    ck_assert(n->is_unstable && hs_topo_member_state(n) == HS_MEMBER_PFAIL);
    ck_assert_int_gt(hs_topo_hold_left_s(n, t->taken_ms), 0);
    world_run(&w, HOLD_MS);
    all_see_victim_as(MEMBER_ALIVE);
}

TEST(restarts_cause_no_hold)
{
    for (int k = 0; k < 3; k++) {
        world_kill(&w, VICTIM);
        world_run(&w, TIMEOUT_MS);
        all_see_victim_as(MEMBER_FAILED);
        world_restart(&w, VICTIM);
        world_meet(&w, VICTIM, 0);
        world_run(&w, TIMEOUT_MS);
        all_see_victim_as(MEMBER_ALIVE);
    }
}

TEST(a_hold_of_zero_is_off)
{
    w.node[VICTIM].core->conf.hold_down_ms = 0;
    fail_and_return();
    fail_and_return();
    all_see_victim_as(MEMBER_ALIVE);
}

static const char *address_after(struct hs_cmd cmd)
{
    static struct address seen;

    cmd.type = HS_CMD_ADDRESS;
    cmd.address.source = HS_ADDRESS_ROUTED;
    world_command(&w, VICTIM, cmd);
    world_run(&w, TIMEOUT_MS);
    seen = core_known_address(w.node[0].core, index_of(0, VICTIM));
    return seen.ip;
}

TEST(an_address_spreads_without_a_disk_and_never_returns_to_loopback)
{
    w.node[VICTIM].disk_stuck = true;
    ck_assert_str_eq(address_after((struct hs_cmd){.address.ip = "10.0.0.7"}), "10.0.0.7");
    ck_assert_str_eq(address_after((struct hs_cmd){.address.ip = "127.0.0.1"}), "10.0.0.7");
    ck_assert_str_eq(address_after((struct hs_cmd){.address.ip = "10.0.0.8"}), "10.0.0.8");
}

static uint64_t total(int counter)
{
    uint64_t n = 0;

    for (int i = 0; i < w.n; i++)
        n += w.node[i].core->counters[counter];
    return n;
}

/* Starts a node with nodes 0 and 1 as its seeds, in the order of the daemon's commands. */
static const struct hs_core *start_joiner(void)
{
    static const struct hs_seed seeds[] = {{.ip = "127.0.0.1", .port = 7000, .cport = 17000},
                                           {.ip = "127.0.0.1", .port = 7001, .cport = 17001}};
    int i = world_add(&w);

    world_command(&w, i,
                  (struct hs_cmd){.type = HS_CMD_ADDRESS,
                                  .address.source = HS_ADDRESS_BOUND,
                                  .address.ip = "10.0.0.8"});
    world_command(
        &w, i,
        (struct hs_cmd){
            .type = HS_CMD_SEEDS, .seeds.v = seeds, .seeds.n = 2, .seeds.are_resolved = true});
    return w.node[i].core;
}

TEST(a_join_spreads_one_record_and_equal_tables_need_no_summary)
{
    uint64_t records_n = total(COUNT_mesh_records);

    start_joiner();
    world_run(&w, 100); /* the table has arrived */
    uint64_t summaries_n = total(COUNT_mesh_summaries), dials_n = total(COUNT_dials);

    world_run(&w, 2 * TIMEOUT_MS);
    ck_assert_uint_gt(total(COUNT_dials), dials_n);
    ck_assert_uint_eq(total(COUNT_mesh_records) - records_n, 2 * N);
    ck_assert_uint_eq(total(COUNT_mesh_summaries), summaries_n);
}

/* The joiner's first record of that member is the final record. */
TEST(a_joiner_does_not_shorten_the_listing_of_a_member_that_has_left)
{
    world_command(&w, VICTIM, (struct hs_cmd){.type = HS_CMD_LEAVE, .is_stopping = true});
    world_run(&w, TIMEOUT_MS);
    world_kill(&w, VICTIM);
    start_joiner();
    world_run(&w, 2 * TIMEOUT_MS);
    for (int i = 0; i < w.n; i++) {
        const struct hs_core *c = w.node[i].core;
        if (i == VICTIM)
            continue;
        ck_assert_int_eq(state_of(i, VICTIM), MEMBER_LEFT);
        ck_assert_int_le(c->now.mono.ms - past_of(c, index_of(i, VICTIM))->absent_at,
                         3 * TIMEOUT_MS);
    }
}

TEST(a_joiner_pauses_after_an_overloaded_seed_has_shed_it)
{
    w.node[0].sheds_after_ms = w.node[1].sheds_after_ms = 5000;
    const struct hs_core *joiner = start_joiner();

    world_run(&w, 25000);
    ck_assert_uint_le(joiner->counters[COUNT_handshakes], 2);
    w.node[0].sheds_after_ms = w.node[1].sheds_after_ms = 0;
    world_run(&w, 45000);
    ck_assert_int_eq(joiner->own.life, HS_LIFE_MEMBER);
}

TEST(a_hanging_seed_causes_no_pause)
{
    w.node[0].sheds_after_ms = w.node[1].sheds_after_ms = HS_HANDSHAKE_PEER_MS;
    const struct hs_core *joiner = start_joiner();

    world_run(&w, 1000);
    w.node[0].sheds_after_ms = w.node[1].sheds_after_ms = 0;
    world_run(&w, HS_HANDSHAKE_PEER_MS);
    ck_assert_int_eq(joiner->own.life, HS_LIFE_MEMBER);
}

FIXTURE(.setup = set_up, .teardown = tear_down, .timeout_s = 60);
