/* check_core_slotless.c - whose reports count without slots, and where such a verdict stops. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"

enum { NODES = 7, SUSPECT = 6 };

static struct solo s;
static struct hs_link links[NODES];
static bool is_marked[NODES], has_slot[NODES];

static void header(uint16_t ix)
{
    static uint8_t slots[HS_SLOTS_BYTES];
    struct hs_hdr h = solo_hdr(ix);

    memset(slots, 0, sizeof(slots));
    hs_slot_set(slots, ix);
    h.slots = has_slot[ix] ? slots : NULL;
    h.config_epoch = h.current_epoch = ix;
    hs_wire_build_hdr(s.frame, &h);
    s.frame[HS_OFF_ABILITIES] = is_marked[ix] ? HS_ABLE_SLOTLESS : 0;
    solo_complete_marks(s.frame);
}

static void pong(uint16_t ix, bool reports)
{
    uint32_t len = HS_HDR_LEN + (reports ? HS_GOSSIP_LEN : 0);

    header(ix);
    hs_wire_put_gossip(s.frame + HS_HDR_LEN,
                       &(struct hs_gossip){.id = solo_id(SUSPECT),
                                           .ip = "127.0.0.1",
                                           .port = 7000,
                                           .cport = 17000 + SUSPECT,
                                           .flags = HS_NODE_MASTER | HS_NODE_PFAIL});
    hs_wire_finish(s.frame, HS_MSG_PONG, reports, 0, len);
    solo_frame(&s, links[ix], len);
}

static bool has_failed(void)
{
    return has_flag(s.core, SUSPECT, HS_NODE_FAIL);
}

/* All members but `unmarked` use the rule. The suspect answers once, and the others go on. */
static void start(uint16_t unmarked)
{
    solo_init(&s);
    solo_start(&s, solo_topo(NODES));
    for (uint16_t i = 1; i < NODES; i++) {
        is_marked[i] = i != unmarked;
        has_slot[i] = false;
        links[i] = solo_connect(&s, i);
        pong(i, false);
    }
    for (int tick = 0; tick < 30; tick++) {
        solo_tick(&s, TICK_MS);
        for (uint16_t i = 1; i < SUSPECT; i++)
            pong(i, false);
    }
    ck_assert(has_flag(s.core, SUSPECT, HS_NODE_PFAIL));
}

static void teardown(void)
{
    solo_fini(&s);
}

TEST(three_marked_members_make_a_verdict_for_marked_members)
{
    start(1);
    pong(1, true);
    pong(2, true);
    pong(2, true);
    ck_assert(!has_failed());
    pong(3, true);
    ck_assert(has_failed());
    solo_tick(&s, TICK_MS);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_FAIL),
                      4 + (cold_of(s.core, SUSPECT)->link_state == LINK_UP));
}

TEST(an_unmarked_member_is_not_judged)
{
    start(SUSPECT);
    for (uint16_t i = 1; i < SUSPECT; i++)
        pong(i, true);
    ck_assert(!has_failed());
    struct hs_topo *t = solo_view(&s);
    ck_assert(!hs_topo_is_membership(t));
    hs_topo_destroy(t);
}

TEST(confirmations_do_not_count_as_votes_once_there_are_slots)
{
    start(0);
    pong(2, true);
    has_slot[1] = true;
    is_marked[1] = false;
    pong(1, true);
    pong(3, true);
    ck_assert(!has_failed());
    ck_assert_uint_eq(core_report_count(s.core, SUSPECT), 0);
    pong(1, true);
    ck_assert(has_failed());
}

TEST(a_node_that_knows_slots_ignores_a_verdict_without_voters)
{
    struct hs_node_id id = solo_id(SUSPECT);

    start(0);
    has_slot[1] = true;
    pong(1, false);
    header(2);
    solo_frame(&s, links[2], hs_wire_build_fail(s.frame, &id));
    ck_assert(!has_failed());
    is_marked[2] = false;
    header(2);
    solo_frame(&s, links[2], hs_wire_build_fail(s.frame, &id));
    ck_assert(has_failed());
}

FIXTURE(.teardown = teardown);
