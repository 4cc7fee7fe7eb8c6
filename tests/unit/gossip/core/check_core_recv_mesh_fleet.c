/* check_core_recv_mesh_fleet.c - unusual frames and items that reach a fleet member. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_fleet.h"

enum { PEER = 2, SEED = 3, STRANGER = 4 };

/* Starts an attempt at SEED, and gives the ID of its placeholder to STRANGER. */
static void start_with_placeholder(void)
{
    silence(SEED, SEED);
    start_with(0);
    set_seed(SEED);
    peers[STRANGER].id = view()->nodes[1].id;
    joins(1);
    ck_assert_uint_ne(shown(STRANGER)->flags & HS_NODE_HANDSHAKE, 0);
}

static void fail_message_arrives(struct hs_link l, uint32_t about)
{
    put_hello(s.frame, script.links[l.ix].peer, HS_MSG_PING, header_of(script.links[l.ix].peer));
    frame_arrives(l, hs_wire_build_fail(s.frame, &peers[about].id));
}

TEST(items_about_a_placeholder_are_ignored)
{
    start_with_placeholder();
    failed_record_arrives(STRANGER, 0);
    ck_assert_uint_eq(shown(STRANGER)->flags & HS_NODE_FAIL, 0);
    ck_assert_uint_eq(shown(STRANGER)->cport, CPORT + SEED);
}

TEST(a_sender_with_the_id_of_a_placeholder_is_no_member)
{
    struct hs_publish p = {(const uint8_t *)"c", (const uint8_t *)"m", 1, 1};

    start_with_placeholder();
    struct hs_link l = connects(STRANGER);

    hello(l, HS_MSG_PING);
    fail_message_arrives(l, 1);
    ck_assert_uint_eq(COUNTER(unknown_type), 1);
    add_record(PEER);
    mesh_frame(l, 0);
    ck_assert(!is_listed(PEER));
    frame_arrives(l, hs_wire_build_publish(s.frame, HS_MSG_PUBLISH, &p, true));
    ck_assert_uint_eq(solo_count(&s, HS_ACT_DELIVER), 0);
    ck_assert_uint_eq(COUNTER(unknown_type), 2);
}

TEST(a_probe_cannot_introduce_a_member)
{
    start_with(0);
    memset(peers[STRANGER].id.hex, '0', HS_ID_LEN);
    hello(connects(STRANGER), HS_MSG_PING);
    add_record(PEER);
    mesh_frame(peers[STRANGER].in, 0);
    ck_assert_uint_eq(view()->nodes_n, 1);
}

TEST(a_sender_with_an_invalid_id_gets_no_heartbeat_reply)
{
    start_with(0);
    peers[STRANGER].id.hex[0] = '!';
    hello(connects(STRANGER), HS_MSG_PING);
    mesh_frame(peers[STRANGER].in, HS_MESH_WANTS_REPLY);
    ck_assert_uint_eq(solo_count(&s, HS_ACT_SEND), 0);
}

TEST(a_monitor_gets_a_reply_only_to_an_anonymous_ping, .loops = 2)
{
    bool is_anonymous = _i == 1;

    start_with(0);
    peers[STRANGER].mode = HS_MODE_MONITOR;
    if (is_anonymous)
        memset(peers[STRANGER].id.hex, '0', HS_ID_LEN);
    hello(connects(STRANGER), HS_MSG_PING);
    ck_assert_uint_eq(peers[STRANGER].got[HS_MSG_PONG], is_anonymous);
}

TEST(a_node_that_is_no_fleet_member_gets_no_reply_to_its_meet)
{
    start_with(1);
    make_cluster_node(PEER, NAME, HS_MESH_CAPABLE);
    hello(connects(PEER), HS_MSG_MEET);
    run(BEAT_MS);
    ck_assert(!is_listed(PEER));
    ck_assert_uint_eq(peers[PEER].got[HS_MSG_PONG], 0);
}

TEST(the_mesh_type_with_a_full_header_is_an_unknown_type)
{
    start_with(1);
    uint64_t pongs_n = view()->received[HS_MSG_PONG];

    put_hello(s.frame, 1, HS_MSG_PING, header_of(1));
    hs_wire_finish(s.frame, HS_MSG_MESH, 0, 0, HS_HDR_LEN);
    frame_arrives(peers[1].in, HS_HDR_LEN);
    ck_assert_uint_eq(COUNTER(unknown_type), 1);
    ck_assert_uint_eq(view()->received[HS_MSG_PONG], pongs_n);
}

TEST(a_member_that_is_no_neighbour_gets_neither_the_table_nor_the_bans)
{
    static const uint8_t buckets[4 * HS_MESH_BUCKETS];

    start_with(1);
    record_arrives(PEER);
    record_arrives(STRANGER);
    forget(STRANGER);
    hello(connects(PEER), HS_MSG_PING);
    add_record(STRANGER);
    add_item((struct hs_item){.type = HS_ITEM_SUMMARY, .data = buckets});
    mesh_frame(peers[PEER].in, 0);
    run(FLUSH_MS);
    ck_assert(!is_listed(STRANGER));
    ck_assert_uint_eq(peers[PEER].got_items[HS_ITEM_MEMBER], 0);
    ck_assert_uint_eq(peers[PEER].got_items[HS_ITEM_FORGET], 0);
}

/* A stub's version is not the member's own, so it cannot show that the member is the same. */
TEST(after_a_ban_a_newer_record_returns_but_the_forgotten_record_does_not)
{
    s.conf.blacklist_ttl_s = 1;
    start_with(PEER);
    forget(PEER);
    run(2000);
    record_arrives(PEER);
    ck_assert(!is_listed(PEER));
    peers[PEER].version += 2;
    record_arrives(PEER);
    ck_assert(is_listed(PEER));
}

TEST(a_record_without_an_address_takes_the_far_end_of_its_own_link_only)
{
    silence(PEER, PEER);
    start_with(0);
    set_seed(PEER);
    peers[PEER].host = HOST_ANSWERS;
    peers[PEER].link_ip = "10.0.0.77";
    accepts(PEER);
    run(FLUSH_MS);
    joins(1);
    peers[PEER].ip = "";
    peers[PEER].version += 2;
    record_arrives(PEER);
    ck_assert_str_eq(shown(PEER)->ip, "10.0.0.9");
    peers[PEER].version += 2;
    add_record(PEER);
    mesh_frame(peers[PEER].out, 0);
    ck_assert_str_eq(shown(PEER)->ip, "10.0.0.77");
}

TEST(a_record_with_the_status_alive_adds_a_member_whatever_its_down_time)
{
    start_with(1);
    add_record(PEER);
    add_status(PEER, HS_MESH_ALIVE, REAP_MS);
    mesh_frame(peers[1].in, 0);
    ck_assert_int_eq(state_of(PEER), HS_MEMBER_OK);
}

FIXTURE(.setup = prepare_fleet, .teardown = stop);
