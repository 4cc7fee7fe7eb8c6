/* check_core_link_marks.c - only a peer that has shown itself as hearsayd gets bytes 2216 to 2223.
 */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"

/* What node 1 sends in bytes 2216 to 2223. */
#define STOCK UINT64_C(0)
#define CHECKSUM UINT64_C(0x9d3f6c01a47be202)
#define CURRENT (UINT64_C(1) << 56 | HS_ABLE_STREAMS << 8 | HS_MESH_CAPABLE)

static struct solo s;

static void heartbeat(struct hs_link l, uint16_t type, uint64_t marks, bool is_folded)
{
    solo_header(&s, 1);
    hs_put64(s.frame + HS_OFF_READS_FOLDED, marks);
    solo_complete_marks(s.frame);
    hs_wire_finish(s.frame, type, 0, 0, HS_HDR_LEN);
    if (is_folded)
        hs_wire_fold_marks(s.frame);
    solo_frame(&s, l, HS_HDR_LEN);
}

/* Whether the last step's first message of this type is unfolded. */
static bool has_marks(uint16_t type)
{
    const uint8_t *frame = solo_msg(&s, type, 0).frame;
    bool is_unfolded = hs_get64(frame + HS_OFF_READS_FOLDED) != 0;

    ck_assert(hs_wire_marks(frame).is_hearsay);
    /* Without these marks, 2.0.0 refuses the sender. */
    ck_assert(!is_unfolded || frame[HS_OFF_READS_FOLDED] == 1);
    if ((hs_wire_marks(frame).abilities & HS_ABLE_STREAMS) != 0)
        ck_assert(is_unfolded ? frame[HS_OFF_READS_ASKS] == 1 : (frame[HS_OFF_FOLDED] & 0x40) != 0);
    return is_unfolded;
}

static void setup(void)
{
    solo_init(&s);
    solo_start(&s, solo_topo(2));
}

static void teardown(void)
{
    solo_fini(&s);
}

static const struct {
    uint64_t marks;
    bool is_folded, is_hearsay;
} PEERS[] = {
    {STOCK, false, false}, {CHECKSUM, false, false}, {CURRENT, false, true}, {CURRENT, true, true}};

TEST(a_reply_has_marks_only_for_hearsayd, .loops = ROWS(PEERS))
{
    heartbeat(solo_accept(&s), HS_MSG_PING, PEERS[_i].marks, PEERS[_i].is_folded);
    ck_assert_int_eq(has_marks(HS_MSG_PONG), PEERS[_i].is_hearsay);
}

TEST(a_node_without_tags_does_not_repeat_its_first_ping, .loops = ROWS(PEERS))
{
    struct hs_link to = solo_connect(&s, 1);

    ck_assert(!has_marks(HS_MSG_PING));
    heartbeat(to, HS_MSG_PONG, PEERS[_i].marks, PEERS[_i].is_folded);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_PING), 0);
}

TEST(a_node_with_tags_sends_its_stamp_once_the_peer_has_answered)
{
    core_tags_set_own(s.core, "a=1\n");
    heartbeat(solo_connect(&s, 1), HS_MSG_PONG, CURRENT, false);
    ck_assert_uint_ne(hs_wire_marks(solo_msg(&s, HS_MSG_PING, 0).frame).tags_stamp, 0);
}

TEST(a_new_link_starts_with_folded_marks, .loops = ROWS(PEERS))
{
    heartbeat(solo_accept(&s), HS_MSG_PING, PEERS[_i].marks, PEERS[_i].is_folded);
    solo_connect(&s, 1);
    ck_assert(!has_marks(HS_MSG_PING));
}

TEST(a_server_that_replaces_a_hearsayd_gets_no_marks)
{
    heartbeat(solo_accept(&s), HS_MSG_PING, CURRENT, false);
    heartbeat(solo_accept(&s), HS_MSG_PING, STOCK, false);
    ck_assert(!has_marks(HS_MSG_PONG));
    solo_connect(&s, 1);
    ck_assert(!has_marks(HS_MSG_PING));
}

TEST(a_publish_has_folded_marks, .loops = 2)
{
    struct hs_publish p = {.channel = (const uint8_t *)"c", .channel_len = 1};

    p.message = p.channel;
    heartbeat(solo_connect(&s, 1), HS_MSG_PONG, _i == 0 ? CHECKSUM : CURRENT, false);
    solo_command(&s, (struct hs_cmd){.type = HS_CMD_PUBLISH, .publish.v = &p, .publish.n = 1});
    ck_assert(!has_marks(HS_MSG_PUBLISH));
}

TEST(a_named_cluster_sends_marks_at_once)
{
    solo_fini(&s);
    solo_init(&s);
    s.conf.cluster_name = 7;
    solo_start(&s, solo_topo(2));
    solo_connect(&s, 1);
    ck_assert(has_marks(HS_MSG_PING));
}

TEST(folding_keeps_the_marks_and_the_numbers)
{
    solo_header(&s, 1);
    s.frame[HS_OFF_ABILITIES] = HS_ABLE_SLOTLESS | HS_ABLE_STREAMING;
    s.frame[HS_OFF_MESH] = HS_MESH_SPARSE;
    hs_put64(s.frame + HS_OFF_PUBLISH_END, UINT64_C(0x123456789a));
    hs_wire_fold_marks(s.frame);
    ck_assert_uint_eq(hs_get64(s.frame + HS_OFF_READS_FOLDED), 0);
    ck_assert_uint_eq(hs_wire_marks(s.frame).abilities, HS_ABLE_SLOTLESS | HS_ABLE_STREAMING);
    ck_assert_uint_eq(hs_wire_marks(s.frame).mesh, HS_MESH_SPARSE);
    ck_assert_uint_eq(hs_wire_publish_end(s.frame), UINT64_C(0x123456789a));
    solo_header(&s, 1);
    hs_put32(s.frame + HS_OFF_MEMBER_MS, 0x1000000);
    hs_wire_fold_marks(s.frame);
    ck_assert_uint_eq(hs_wire_member_ms(s.frame), 0xffffff);
}

FIXTURE(.setup = setup, .teardown = teardown);
