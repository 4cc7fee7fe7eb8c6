/* A peer whose release is too old is refused or reported, and Redis and Valkey never are. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"

enum { PEER = 1, PORT = 7001 };

/* Bytes 2216 to 2223. The second checksum has the form of an old release's marks. */
#define CHECKSUM UINT64_C(0x9d3f6c01a47be202)
#define LOOKALIKE UINT64_C(0x00006c01a47b0401)
#define UNFOLDING ((uint64_t)HS_ABLE_STREAMS << 8 | HS_MESH_SPARSE)
#define FOLDING (UINT64_C(1) << 56 | UNFOLDING)

static struct solo s;

struct marks {
    uint64_t bytes;
    bool reads_asks, is_folded, is_too_old;
};

static const struct marks PEERS[] = {
    {0, false, false, false},         {CHECKSUM, false, false, false},
    {LOOKALIKE, false, false, false}, {UNFOLDING, false, false, true},
    {FOLDING, false, false, true},    {FOLDING, false, true, true},
    {FOLDING, true, true, false},     {FOLDING, true, false, false},
};
enum { PEERS_N = sizeof(PEERS) / sizeof(PEERS[0]), TOO_OLD = 3, CURRENT = PEERS_N - 1 };

static void heartbeat(struct hs_link l, uint16_t type, struct marks m)
{
    solo_header(&s, PEER);
    hs_put16(s.frame + HS_OFF_PORT, PORT);
    hs_put64(s.frame + HS_OFF_READS_FOLDED, m.bytes);
    s.frame[HS_OFF_READS_ASKS] = m.reads_asks;
    hs_wire_finish(s.frame, type, 0, 0, HS_HDR_LEN);
    if (m.is_folded)
        hs_wire_fold_marks(s.frame);
    solo_frame(&s, l, HS_HDR_LEN);
}

static struct hs_topo_old_peer shown(int64_t later_ms)
{
    struct hs_topo_old_peer p;

    core_old_peer_show(s.core, (hs_mono){s.now.mono.ms + later_ms}, &p);
    return p;
}

static void setup(void)
{
    solo_init(&s);
    s.opts.mesh_nodes = 2;
    solo_start(&s, solo_topo(2));
}

static void teardown(void)
{
    solo_fini(&s);
}

TEST(only_a_hearsayd_without_the_required_marks_is_refused, .loops = PEERS_N)
{
    const struct hs_publish p = {(const uint8_t *)"c", (const uint8_t *)"m", 1, 1};
    struct hs_link l = solo_accept(&s);
    bool is_too_old = PEERS[_i].is_too_old;

    heartbeat(l, HS_MSG_PING, PEERS[_i]);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_PONG), !is_too_old);
    ck_assert_uint_eq(s.core->counters[COUNT_too_old], is_too_old);
    ck_assert(shown(0).is_refused == is_too_old && shown(0).port == (is_too_old ? PORT : 0));
    solo_frame(&s, l, hs_wire_build_publish(s.frame, HS_MSG_PUBLISH, &p, true));
    ck_assert_uint_eq(solo_count(&s, HS_ACT_DELIVER), !is_too_old);
}

TEST(a_refused_member_keeps_its_address_and_is_admitted_after_its_upgrade)
{
    struct hs_link l = solo_connect(&s, PEER);

    heartbeat(l, HS_MSG_PONG, PEERS[TOO_OLD]);
    ck_assert(!has_flag(s.core, PEER, HS_NODE_NOADDR) && s.core->hot[PEER].ping_sent != 0);
    ck_assert(shown(59000).is_refused && !shown(60000).is_refused);
    heartbeat(l, HS_MSG_PONG, PEERS[CURRENT]);
    ck_assert_int_eq(s.core->hot[PEER].ping_sent, 0);
    ck_assert_str_eq(shown(0).ip, "");
}

TEST(a_neighbour_without_a_clock_is_shown_and_not_refused)
{
    struct hs_link l = solo_accept(&s);

    heartbeat(l, HS_MSG_PING, PEERS[CURRENT]);
    for (uint32_t has_clock = 0; has_clock < 2; has_clock++) {
        struct hs_mesh_hdr h = {.flags = HS_MESH_NEIGHBOUR | HS_MESH_WANTS_REPLY,
                                .wall_s = has_clock * (uint32_t)(s.now.wall.ms / 1000)};
        hs_wire_finish_mesh(s.frame, &h, HS_MESH_HDR_LEN);
        solo_frame(&s, l, HS_MESH_HDR_LEN);
        ck_assert_uint_gt(solo_count(&s, HS_ACT_SEND), 0);
        ck_assert(!shown(0).is_refused && (shown(0).ip[0] == '\0') == has_clock);
    }
}

FIXTURE(.setup = setup, .teardown = teardown);
