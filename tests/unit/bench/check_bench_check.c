/* check_bench_check.c - a wrong answer of the target is seen as one: each test
 * spoils one field of a right message.
 */
/* test: group=waiting load=50 jobs=quick,asan */
#include "bench.h"

#include <stdlib.h>
#include <string.h>

#include "hs_test.h"

enum { PEERS = 100, BUS_PORT = 17000, PORT = 7000 };

static struct listener listener = {.port = 4000};
static const struct endpoints endpoints = {.is_loopback = true, .listeners = &listener};
static struct options options;
static struct bench bench;
static struct worker worker;
static struct conn conn;
static uint8_t frame[HS_HDR_LEN + 64 * HS_GOSSIP_LEN];
static uint32_t entries_n;
static uint16_t frame_type;

static void set_up_peers(uint32_t peers)
{
    options = (struct options){.peers = peers, .threads = 1, .seed = 1, .node_timeout_ms = 1000};
    bench =
        (struct bench){.o = &options, .workers = &worker, .workers_n = 1, .phase = PHASE_MEASURE};
    memset(&worker, 0, sizeof(worker));
    worker.b = &bench;
    worker.seen = calloc(peers, sizeof(*worker.seen));
    conn = (struct conn){.epoch = 3};
    bench.suspected = calloc(peers, sizeof(*bench.suspected));
    ck_assert(world_create(&bench.world, &options, &endpoints));
    bench.target.self = (struct members){.port = PORT, .bus_port = BUS_PORT};
    memset(bench.target.self.id.hex, 'e', HS_ID_LEN);

    frame_type = HS_MSG_PONG;
    entries_n = bench.world.wanted;
    hs_wire_build_hdr(frame, &(struct hs_hdr){.current_epoch = 5,
                                              .sender = bench.target.self.id,
                                              .myip = "",
                                              .port = PORT,
                                              .cport = BUS_PORT,
                                              .flags = HS_NODE_MASTER | HS_NODE_MYSELF});
    for (uint32_t i = 0; i < entries_n; i++) {
        memcpy(frame + HS_HDR_LEN + (size_t)i * HS_GOSSIP_LEN,
               bench.world.entries + (size_t)(i * 7) * HS_GOSSIP_LEN, HS_GOSSIP_LEN);
    }
}

static void set_up(void)
{
    set_up_peers(PEERS);
}

static void set_up_half(void)
{
    set_up_peers(PEERS / 2);
}

static void set_up_many(void)
{
    set_up_peers(PEERS * 5);
}

static void tear_down(void)
{
    world_destroy(&bench.world);
    free(worker.seen);
    free((void *)bench.suspected);
}

static uint8_t *entry(uint32_t i)
{
    return frame + HS_HDR_LEN + (size_t)i * HS_GOSSIP_LEN;
}

/* Checks the frame; it must show this fault, or none for FAULTS. */
static void expect(enum fault f)
{
    uint32_t len = HS_HDR_LEN + entries_n * HS_GOSSIP_LEN;
    struct hs_view v;

    hs_wire_finish(frame, frame_type, (uint16_t)entries_n, 0, len);
    ck_assert_int_eq(hs_wire_check(frame, len, &v), HS_WIRE_OK);
    check_frame(&worker, &conn, &v);
    for (uint32_t i = 0; i < FAULTS; i++) {
        ck_assert_msg((atomic_load(&worker.faults[i]) > 0) == (i == f), "%s",
                      fault_name((enum fault)i));
    }
}

TEST(a_right_message_has_no_fault)
{
    expect(FAULTS);
}

TEST(another_sender_is_seen)
{
    frame[HS_OFF_SENDER] = 'a';
    expect(BAD_SENDER);
}

TEST(a_claimed_slot_is_seen)
{
    hs_slot_set(frame + HS_OFF_SLOTS, 77);
    expect(BAD_SLOTS);
}

TEST(an_epoch_that_goes_back_is_seen)
{
    hs_put64(frame + HS_OFF_CURRENT_EPOCH, 2);
    expect(BAD_EPOCH);
}

TEST(wrong_ports_are_seen)
{
    hs_put16(frame + HS_OFF_CPORT, BUS_PORT + 1);
    expect(BAD_PORTS);
}

TEST(a_role_it_does_not_have_is_seen)
{
    hs_put16(frame + HS_OFF_FLAGS, HS_NODE_SLAVE | HS_NODE_MYSELF);
    expect(BAD_FLAGS);
}

TEST(too_few_entries_are_seen)
{
    entries_n--;
    expect(BAD_COUNT);
}

TEST(only_a_ping_on_the_targets_link_may_be_short)
{
    conn.inbound = true;
    frame_type = HS_MSG_PING;
    entries_n = 3;
    expect(FAULTS);
    frame_type = HS_MSG_PONG;
    expect(BAD_COUNT);
}

TEST(one_too_few_of_50_peers_is_chance, .setup = set_up_half, .teardown = tear_down)
{
    entries_n--;
    expect(FAULTS);
}

TEST(two_too_few_of_50_peers_are_seen, .setup = set_up_half, .teardown = tear_down)
{
    entries_n -= 2;
    expect(BAD_COUNT);
}

TEST(only_the_targets_link_may_announce_the_32_newest_members, .setup = set_up_many,
     .teardown = tear_down)
{
    conn.inbound = true;
    entries_n = 32;
    expect(FAULTS);
    conn.inbound = false;
    expect(BAD_COUNT);
}

TEST(too_many_entries_are_seen)
{
    memcpy(entry(entries_n), bench.world.entries + (size_t)99 * HS_GOSSIP_LEN, HS_GOSSIP_LEN);
    entries_n++;
    expect(BAD_COUNT);
}

TEST(few_entries_are_right_while_the_cluster_forms)
{
    atomic_store(&bench.phase, PHASE_FORM);
    entries_n = 1;
    expect(FAULTS);
}

TEST(an_unknown_id_is_seen)
{
    entry(2)[HS_G_ID + 20] = 'z';
    expect(BAD_ENTRY_ID);
}

TEST(a_wrong_address_is_seen)
{
    entry(1)[HS_G_IP + 2]++;
    expect(BAD_ENTRY_ADDRESS);
}

TEST(a_wrong_port_is_seen)
{
    hs_put16(entry(1) + HS_G_PORT, 1);
    expect(BAD_ENTRY_ADDRESS);
}

TEST(a_flag_that_is_never_gossiped_is_seen)
{
    hs_put16(entry(1) + HS_G_FLAGS, HS_NODE_MASTER | HS_NODE_HANDSHAKE);
    expect(BAD_ENTRY_FLAGS);
}

TEST(a_node_named_twice_is_seen)
{
    memcpy(entry(1), entry(0), HS_GOSSIP_LEN);
    expect(BAD_ENTRY_TWICE);
}

TEST(a_living_peer_marked_fail_is_seen)
{
    hs_put16(entry(0) + HS_G_FLAGS, HS_NODE_MASTER | HS_NODE_FAIL);
    expect(BAD_SUSPECT);
}

TEST(a_dead_peer_may_be_suspected_beside_the_healthy_ones)
{
    atomic_store(&bench.suspected[99], DEAD);
    memcpy(entry(entries_n), bench.world.entries + (size_t)99 * HS_GOSSIP_LEN, HS_GOSSIP_LEN);
    hs_put16(entry(entries_n) + HS_G_FLAGS, HS_NODE_MASTER | HS_NODE_PFAIL);
    entries_n++;
    expect(FAULTS);
}

/* Checks a mesh frame with one item about this ID. Returns whether the frame may be read. */
static bool check_item(uint16_t type, const uint8_t *id)
{
    struct hs_item item = {.type = type, .id = id, .number = 1};
    uint32_t len = HS_MESH_HDR_LEN + hs_wire_put_item(frame + HS_MESH_HDR_LEN, &item);
    struct hs_view v;

    hs_wire_finish_mesh(frame, &(struct hs_mesh_hdr){0}, len);
    ck_assert_int_eq(hs_wire_check(frame, len, &v), HS_WIRE_OK);
    return check_frame(&worker, &conn, &v);
}

TEST(a_mesh_frame_to_a_redis_peer_is_seen)
{
    ck_assert(!check_item(HS_ITEM_MEMBER, bench.world.entries));
    ck_assert_uint_eq(worker.faults[BAD_FRAME], 1);
}

TEST(only_records_of_known_members_are_right_in_the_mesh)
{
    uint8_t stranger[HS_ID_LEN];

    options.is_overlay = true;
    ck_assert(check_item(HS_ITEM_MEMBER, bench.world.entries));
    ck_assert(check_item(HS_ITEM_MEMBER, (const uint8_t *)bench.target.self.id.hex));
    ck_assert_uint_eq(faults_sum(&bench), 0);
    check_item(HS_ITEM_STATUS, bench.world.entries);
    ck_assert_uint_eq(worker.faults[BAD_SUSPECT], 1);
    memset(stranger, 'f', sizeof(stranger));
    check_item(HS_ITEM_MEMBER, stranger);
    ck_assert_uint_eq(worker.faults[BAD_ENTRY_ID], 1);
}

FIXTURE(.setup = set_up, .teardown = tear_down);
