/* Direct copies of a PUBLISH next to the broadcast tree: who gets a copy, and who drops it. */
/* test: group=compute jobs=quick,asan-nightly */
#include "overlay/tree/tree.h"
#include "scripted_cluster.h"

enum { INCARNATION = 5 };

static const uint8_t payload[HS_FRAME_FLOOR];
static uint8_t frame[2 * HS_FRAME_FLOOR];

static void start(uint32_t nodes_n, uint32_t mesh_nodes)
{
    s.opts.nodes_max = 64;
    s.opts.repair_mib = 2;
    s.opts.mesh_nodes = mesh_nodes;
    start_cluster(solo_topo(nodes_n));
}

/* Publishes two messages. Returns the frames for the link, or NULL. */
static const uint8_t *copies_on(struct hs_link l)
{
    const struct hs_publish two[] = {{payload, payload, 1, 1}, {payload, payload, 1, 2}};

    command_succeeds((struct hs_cmd){.type = HS_CMD_PUBLISH, .publish.v = two, .publish.n = 2});
    for (const struct hs_action *a = s.acts.v; a < s.acts.v + s.acts.n; a++)
        if (a->type == HS_ACT_SEND && !a->send.control && a->send.link.ix == l.ix)
            return s.acts.bytes + a->send.off;
    return NULL;
}

TEST(a_peer_that_has_not_answered_yet_gets_numbered_copies, .loops = 2)
{
    s.conf.cluster_name = (uint32_t)_i;
    start(2, HS_MESH_NODES);
    const uint8_t *first = copies_on(is_dialled(PEER));
    const uint8_t *second = first + hs_get32(first + HS_OFF_TOTLEN);
    ck_assert_uint_eq(hs_wire_publish_end(first), 1);
    ck_assert_uint_eq(hs_wire_publish_end(second), 2);
    ck_assert_uint_eq(hs_get64(second + HS_OFF_PUBLISH_INCARNATION),
                      own_stream(s.core->mesh.tree)->incarnation);
}

TEST(a_handshake_gets_no_copy)
{
    start(1, HS_MESH_NODES);
    meet_stranger(false);
    ck_assert_ptr_null(copies_on(is_dialled(MET)));
}

TEST(a_node_among_redis_servers_starts_no_stream)
{
    start(3, HS_MESH_NODES);
    forget_node(PEER);
    ck_assert_uint_eq(hs_wire_publish_end(copies_on(answers(2, header_of(2)))), 0);
    ck_assert_uint_eq(s.core->mesh.tree->streams_n, 0);
}

TEST(a_server_that_has_answered_gets_light_copies_and_a_hearsayd_none, .loops = 2)
{
    struct hs_hdr h = header_of(PEER);

    start(3, HS_MESH_NODES);
    h.flags |= HS_NODE_LIGHT;
    peers[PEER].mesh = _i == 0 ? HS_MESH_NONE : HS_MESH_CAPABLE;
    pings(h);
    const uint8_t *copy = copies_on(answers(PEER, h));
    ck_assert(_i == 0 ? hs_get32(copy + HS_OFF_TOTLEN) < HS_HDR_LEN : copy == NULL);
}

TEST(a_mesh_neighbour_without_a_record_gets_no_copy)
{
    start(3, HS_MESH_NODES);
    struct hs_link l = is_dialled(PEER); /* no header shows that the peer takes part in the trees */
    peers[PEER].mesh = HS_MESH_CAPABLE;
    pings(header_of(PEER));
    relays_status(2, HS_MESH_ALIVE, 0);
    ck_assert_ptr_null(copies_on(l));
}

TEST(the_marks_of_a_copy_are_folded_only_in_an_unnamed_cluster, .loops = 2)
{
    bool is_named = _i == 1;

    s.conf.cluster_name = is_named;
    start(3, HS_MESH_NODES);
    struct hs_link redis = answers(2, header_of(2));
    ck_assert_int_eq(hs_get64(copies_on(redis) + HS_OFF_READS_FOLDED) != 0, is_named);
}

/* A direct copy of message number `end` - 1 arrives. */
static bool is_delivered(uint16_t type, uint64_t end, uint32_t message_len)
{
    struct hs_view v;

    put_hello(frame, PEER, HS_MSG_PING, header_of(PEER));
    uint32_t len = hs_wire_build_publish(
        frame, type, &(struct hs_publish){payload, payload, 1, message_len}, false);
    hs_put64(frame + HS_OFF_PUBLISH_INCARNATION, INCARNATION);
    hs_put64(frame + HS_OFF_PUBLISH_END, end);
    ck_assert_int_eq(hs_wire_check(frame, len, &v), HS_WIRE_OK);
    solo_step(&s,
              &(struct hs_event){.type = HS_EV_RECV, .recv.link = peers[PEER].in, .recv.msg = &v});
    return solo_count(&s, HS_ACT_DELIVER) == 1;
}

static const struct {
    uint16_t type;
    uint8_t mesh;
} unnumbered[] = {{HS_MSG_PUBLISHSHARD, HS_MESH_SPARSE}, {HS_MSG_PUBLISH, HS_MESH_NONE}};

TEST(a_copy_that_no_tree_carries_is_delivered_whatever_its_number, .loops = 2)
{
    start(2, HS_MESH_NODES);
    connects(PEER);
    peers[PEER].mesh = unnumbered[_i].mesh;
    ck_assert(is_delivered(unnumbered[_i].type, 1, 1));
    ck_assert(is_delivered(unnumbered[_i].type, 1, 1));
}

TEST(the_numbered_copy_of_a_publisher_with_streams_is_left_to_the_tree)
{
    start(2, HS_MESH_NODES);
    connects(PEER);
    peers[PEER].mesh = HS_MESH_SPARSE;
    ck_assert(!is_delivered(HS_MSG_PUBLISH, 1, 1));
    ck_assert(is_delivered(HS_MSG_PUBLISH, 0, 1));
}

/* The peer asks to be a tree peer, and offers the first n messages of its own stream. */
static void peer_offers(uint32_t n)
{
    struct hs_announcement a = {
        .key = tree_key_of(s.core, PEER), .incarnation = INCARNATION, .next = n, .held_n = n};
    uint32_t len = HS_TREE_HDR_LEN + hs_wire_put_announcement(s.frame + HS_TREE_HDR_LEN, &a);

    hs_wire_finish_tree(s.frame, 0, HS_TREE_WANTED, len);
    solo_frame(&s, peers[PEER].in, len);
}

TEST(a_node_outside_the_mesh_delivers_runs)
{
    start(2, 0);
    peers[PEER].abilities = HS_ABLE_STREAMS;
    pings(header_of(PEER));
    peer_offers(1);
    struct hs_run run = {
        .key = tree_key_of(s.core, PEER), .incarnation = INCARNATION, .messages_n = 1};
    solo_frame(&s, peers[PEER].in,
               hs_wire_build_run(s.frame, &run, &(struct hs_publish){payload, payload, 1, 1}));
    ck_assert_uint_eq(solo_count(&s, HS_ACT_DELIVER), 1);
}

FIXTURE(.setup = prepare_masters, .teardown = stop);
