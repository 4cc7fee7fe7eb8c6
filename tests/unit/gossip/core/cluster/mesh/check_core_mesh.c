/* Twelve cores on a sparse mesh: four masters, each with two replicas. */
/* test: group=compute jobs=rest,asan-nightly */
#include "core_world.h"
#include "hs_test.h"

enum { N = WORLD_MAX, MASTERS = 4, T = 2000, SHARE = HS_SLOTS / MASTERS };

static struct world w;
static struct hs_node_id ids[N];
static uint32_t mesh_frames_to[N], ordinary_n;

static struct hs_core *core(int i)
{
    return w.node[i].core;
}

static void tap(struct world *world, int from, int to, const struct hs_view *v)
{
    (void)world;
    (void)from;
    mesh_frames_to[to] += hs_wire_is_overlay(v->type);
    ordinary_n += (v->marks & HS_VIEW_LIGHT) == 0;
}

static void setup(void)
{
    world_init(&w, T);
    w.mesh_nodes = 4;
    w.conf.restart_timeout_ms = 300;
    w.tap = tap;
    for (int i = 0; i < N; i++)
        ids[i] = core(world_add(&w))->hot[SELF].id;
    for (int i = 0; i < MASTERS; i++)
        world_slots(&w, i, (uint16_t)(i * SHARE), (uint16_t)((i + 1) * SHARE - 1));
    for (int i = 1; i < N; i++)
        world_meet(&w, i, 0);
    world_run(&w, 3000);
    for (int i = MASTERS; i < N; i++) {
        struct hs_cmd cmd = {.type = HS_CMD_REPLICATE, .id = core(i % MASTERS)->hot[SELF].id};
        world_command(&w, i, cmd);
    }
    world_run(&w, 3000);
    ck_assert(world_agrees(&w));
}

static void teardown(void)
{
    world_fini(&w);
}

/* How many running nodes give that node one of these flags. */
static int flagged_by(int node, uint16_t flags)
{
    int n = 0;

    for (int i = 0; i < N; i++)
        n += i != node && w.node[i].running &&
             has_flag(core(i), core_index_find(core(i), ids[node].hex), flags);
    return n;
}

static uint64_t total(enum counter which)
{
    uint64_t n = 0;

    for (int i = 0; i < N; i++)
        n += w.node[i].running ? core(i)->counters[which] : 0;
    return n;
}

static int promoted_replicas_of(int master)
{
    return is_voter(core(master + MASTERS), SELF) + is_voter(core(master + 2 * MASTERS), SELF);
}

TEST(a_calm_cluster_has_few_links_small_heartbeats_and_no_new_versions)
{
    uint64_t written = total(COUNT_mesh_records_written), version = core(0)->version;

    ordinary_n = 0;
    world_run(&w, 20000);
    ck_assert_uint_eq(ordinary_n, 0);
    ck_assert_uint_eq(total(COUNT_mesh_records_written), written);
    ck_assert_uint_eq(core(0)->version, version);
    for (int i = 0; i < N; i++) {
        uint32_t dialled_n = 0;
        for (uint16_t ix = 1; ix < N; ix++)
            dialled_n += cold_of(core(i), ix)->link_state != LINK_NONE;
        ck_assert_uint_le(dialled_n, RINGS + 2);
        ck_assert_uint_eq(core(i)->mesh.overlay_n, N - 1);
        ck_assert_uint_eq(core(i)->mesh.hash, core(0)->mesh.hash);
    }
}

TEST(a_crashed_master_is_replaced_before_the_node_timeout_and_returns_as_a_replica)
{
    world_kill(&w, 1);
    world_run(&w, T / 2);
    ck_assert_int_eq(flagged_by(1, HS_NODE_FAIL), N - 1);
    world_run(&w, T);
    ck_assert_int_eq(promoted_replicas_of(1), 1);
    world_restart(&w, 1);
    world_run(&w, T);
    ck_assert_int_eq(flagged_by(1, HS_NODE_FAIL | HS_NODE_PFAIL), 0);
    ck_assert(has_flag(core(1), SELF, HS_NODE_SLAVE));
    ck_assert(world_agrees(&w));
}

TEST(a_silent_master_fails_after_the_node_timeout_and_knows_that_it_is_cut_off)
{
    w.node[2].deaf = true;
    world_run(&w, T);
    ck_assert_int_eq(flagged_by(2, HS_NODE_FAIL | HS_NODE_PFAIL), 0);
    world_run(&w, T);
    ck_assert_int_eq(flagged_by(2, HS_NODE_FAIL), N - 1);
    ck_assert(!core(2)->state.ok);
    world_run(&w, 3 * T);
    w.node[2].deaf = false;
    world_run(&w, 4 * T);
    ck_assert_int_eq(promoted_replicas_of(2), 1);
    ck_assert(world_agrees(&w));
    ck_assert_uint_eq(core(2)->counters[COUNT_fail], 0);
}

TEST(a_restart_within_the_restart_timeout_is_no_failure)
{
    world_kill(&w, 3);
    world_run(&w, 150);
    world_restart(&w, 3);
    world_run(&w, 3 * T);
    ck_assert_uint_eq(total(COUNT_fail), 0);
    ck_assert(world_agrees(&w));
}

TEST(a_node_whose_clock_went_back_outbids_its_old_record)
{
    uint64_t version = core(5)->mesh.entries[SELF].version;

    world_kill(&w, 5);
    w.node[5].skew_ms = -3600 * 1000;
    world_run(&w, T);
    world_restart(&w, 5);
    world_run(&w, T);
    ck_assert_uint_gt(core(5)->mesh.entries[SELF].version, version);
    ck_assert_int_eq(flagged_by(5, HS_NODE_FAIL | HS_NODE_PFAIL), 0);
}

TEST(a_downgraded_node_gets_both_links_of_everybody_and_no_mesh_frame)
{
    world_kill(&w, 6);
    w.mesh_nodes = 0;
    world_restart(&w, 6);
    mesh_frames_to[6] = 0;
    world_run(&w, 3 * T);
    for (uint16_t ix = 1; ix < N; ix++) {
        ck_assert_uint_eq(cold_of(core(6), ix)->link_state, LINK_UP);
        ck_assert(cold_of(core(6), ix)->has_inbound);
    }
    ck_assert_uint_eq(mesh_frames_to[6], 0);
    ck_assert_uint_eq(total(COUNT_fail), 0);

    world_kill(&w, 6);
    world_run(&w, T);
    ck_assert_int_eq(flagged_by(6, HS_NODE_FAIL), N - 1);
    world_restart(&w, 6);
    world_run(&w, T);
    ck_assert_int_eq(flagged_by(6, HS_NODE_FAIL), 0);

    world_kill(&w, 6);
    w.mesh_nodes = 4;
    world_restart(&w, 6);
    world_run(&w, T);
    for (int i = 0; i < N; i++)
        ck_assert_uint_eq(core(i)->mesh.overlay_n, N - 1);
}

TEST(a_forgotten_node_stays_out_after_its_ban_until_it_is_met_again)
{
    world_command(&w, 0, (struct hs_cmd){.type = HS_CMD_FORGET, .id = core(7)->hot[SELF].id});
    world_run(&w, 70000);
    for (int i = 0; i < N; i++)
        ck_assert_uint_eq(core(i)->nodes_n, i == 7 ? N : N - 1);
    world_meet(&w, 0, 7);
    world_run(&w, 3 * T);
    for (int i = 0; i < N; i++)
        ck_assert_uint_eq(core(i)->nodes_n, N);
}

TEST(a_reset_node_is_not_failed_and_can_join_again)
{
    world_command(&w, 8, (struct hs_cmd){.type = HS_CMD_RESET});
    ck_assert(!core(8)->mesh.is_sparse);
    world_run(&w, 3 * T);
    ck_assert_uint_eq(core(8)->nodes_n, 1);
    ck_assert_int_eq(flagged_by(8, HS_NODE_MASTER), N - 1);
    ck_assert_uint_eq(total(COUNT_fail), 0);
    world_meet(&w, 8, 1);
    world_run(&w, 3 * T);
    ck_assert_uint_eq(core(8)->mesh.overlay_n, N - 1);
    ck_assert(world_agrees(&w));
}

TEST(a_manual_failover_swaps_the_roles)
{
    world_command(&w, 4, (struct hs_cmd){.type = HS_CMD_FAILOVER});
    ck_assert_int_eq(w.node[4].err, HS_CMD_OK);
    world_run(&w, 1000);
    ck_assert(is_voter(core(4), SELF));
    ck_assert_int_eq(flagged_by(0, HS_NODE_SLAVE), N - 1);
}

TEST(a_publish_is_delivered_once_on_every_other_node)
{
    struct hs_publish p = {(const uint8_t *)"c", (const uint8_t *)"m", 1, 1};
    struct hs_publish two[] = {p, p};

    world_command(&w, 9, (struct hs_cmd){.type = HS_CMD_PUBLISH, .publish.v = two, .publish.n = 2});
    world_run(&w, 100);
    for (int i = 0; i < N; i++)
        ck_assert_uint_eq(core(i)->received[HS_MSG_PUBLISH], i == 9 ? 0 : 2);
}

/* The ring neighbours read the new record on a link of their own, and relay the address. */
TEST(a_new_announced_port_reaches_every_node)
{
    struct hs_core_conf conf = core(5)->conf;
    uint64_t dials = total(COUNT_dials);

    conf.port = 6390;
    conf.tls_port = 6391;
    world_command(&w, 5, (struct hs_cmd){.type = HS_CMD_CONF, .conf = &conf});
    world_run(&w, T);
    for (int i = 0; i < N; i++) {
        const uint8_t *address = cache_of(core(i), core_index_find(core(i), ids[5].hex));
        ck_assert_uint_eq(hs_get16(address + HS_G_PORT), 6390);
        ck_assert_uint_eq(hs_get16(address + HS_G_PPORT), 6391);
    }
    ck_assert_uint_eq(total(COUNT_dials), dials);
}

/* The better replica's save is slower than the second by which the other replica waits. */
TEST(a_slow_best_replica_keeps_its_turn)
{
    int first = 1 + MASTERS, second = 1 + 2 * MASTERS;
    int best = memcmp(ids[first].hex, ids[second].hex, HS_ID_LEN) < 0 ? first : second;

    w.node[best].disk_stuck = true;
    world_kill(&w, 1);
    while (core(best)->election.phase != ELECTION_SAVING)
        world_run(&w, 10);
    struct hs_core *other = core(first + second - best);

    ck_assert_int_eq(core_election_at(other), other->election.at + core_mesh_timeout_ms(other));
    world_run(&w, 2 * T);
    ck_assert(is_voter(other, SELF));
}

TEST(every_node_knows_when_a_crashed_member_went_down)
{
    world_run(&w, 20000);
    int64_t killed_at = core(0)->now.mono.ms;

    world_kill(&w, 1);
    world_run(&w, T);
    for (int i = 2; i < N; i++) {
        int64_t down_at = past_of(core(i), core_index_find(core(i), ids[1].hex))->down_at;
        ck_assert_int_ge(down_at, killed_at);
        ck_assert_int_le(down_at, killed_at + T / 4);
    }
}

TEST(messages_are_delivered_after_a_restart_with_the_clock_set_back)
{
    struct hs_publish p = {(const uint8_t *)"c", (const uint8_t *)"m", 1, 1};
    struct hs_cmd publish = {.type = HS_CMD_PUBLISH, .publish.v = &p, .publish.n = 1};

    for (int life = 0; life < 2; life++) {
        for (int i = 0; i < 10; i++) {
            world_command(&w, 9, publish);
            world_run(&w, 300);
        }
        world_kill(&w, 9);
        w.node[9].skew_ms -= 3600 * 1000;
        world_restart(&w, 9);
        world_run(&w, T);
    }
    world_command(&w, 9, publish);
    world_run(&w, 100);
    for (int i = 0; i < N; i++)
        ck_assert_uint_eq(core(i)->received[HS_MSG_PUBLISH], i == 9 ? 0 : 21);
}

/* In a sparse mesh, and in a full mesh. */
TEST(a_promoted_replica_with_its_old_nodes_conf_resumes_as_master, .loops = 2)
{
    w.mesh_nodes = _i == 0 ? 4 : 0;
    for (int i = 0; i < N; i++)
        world_restart(&w, i);
    world_run(&w, 2 * T);
    struct hs_topo *old = w.node[4].disk;

    w.node[4].disk = NULL;
    world_command(&w, 4, (struct hs_cmd){.type = HS_CMD_FAILOVER});
    world_run(&w, T);
    ck_assert(is_voter(core(4), SELF));
    world_kill(&w, 4);
    hs_topo_destroy(w.node[4].disk);
    w.node[4].disk = old;
    world_restart(&w, 4);
    ck_assert(!is_voter(core(4), SELF));
    world_run(&w, 4 * T);
    ck_assert_uint_eq(cold_of(core(4), SELF)->slots_n, SHARE);
    ck_assert(world_agrees(&w));
}

TEST(a_lost_election_does_not_delay_the_election_after_a_new_verdict)
{
    for (int i = 1 + MASTERS; i < N; i += MASTERS)
        core(i)->election = (struct election){.phase = ELECTION_LOST, .at = core(i)->now.mono.ms};
    world_kill(&w, 1);
    world_run(&w, T);
    ck_assert_int_eq(promoted_replicas_of(1), 1);
}

TEST(a_node_does_not_poll_while_a_shard_has_no_master)
{
    int64_t longest_ms = 0;

    for (int i = 1; i < N; i += MASTERS)
        world_kill(&w, i);
    world_run(&w, 4 * T);
    ck_assert(!core(0)->state.ok);
    for (int k = 0; k < 100; k++, world_run(&w, 10))
        longest_ms = later(longest_ms, hs_core_next_tick(core(0)).ms - core(0)->now.mono.ms);
    ck_assert_int_gt(longest_ms, TICK_MS);
}

FIXTURE(.setup = setup, .teardown = teardown, .timeout_s = 60);
