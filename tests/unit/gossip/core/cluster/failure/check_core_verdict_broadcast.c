/* How others are told of verdicts: everybody of all, without a crowd of messages
 * at once, and who was not connected; and when one is taken back. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

enum { PEERS = 5, DEAD_A = 6, DEAD_B = 7, NODES = 8 };

static struct solo s;

static void setup(void)
{
    solo_init(&s);
}

static void teardown(void)
{
    solo_fini(&s);
}

/* So that answers go out between them. */
TEST(a_verdict_waits_for_the_next_slice_if_this_one_is_full)
{
    static const struct {
        uint32_t sent_n; /* messages about verdicts in this slice before */
        bool now;
    } CASES[] = {{0, true}, {SLICE_FAILS_MAX - 1, true}, {SLICE_FAILS_MAX, false}};

    for (size_t i = 0; i < sizeof(CASES) / sizeof(CASES[0]); i++) {
        struct hs_topo *boot = solo_topo(3);
        boot->owner[0] = 0;
        solo_init(&s);
        solo_start(&s, boot);
        solo_connect(&s, 1);
        solo_tick(&s, TICK_MS);
        s.core->out = &s.acts;
        core_mark_pfail(s.core, 2);
        s.core->tick.slice_fails_n = CASES[i].sent_n;
        int64_t wait_ms = hs_core_next_tick(s.core).ms - s.now.mono.ms;
        ck_assert_int_eq(wait_ms, CASES[i].now ? 0 : 10);
        solo_tick(&s, 0);
        ck_assert_uint_eq(solo_sent(&s, HS_MSG_FAIL), CASES[i].now);
        solo_tick(&s, 10);
        ck_assert_uint_eq(solo_sent(&s, HS_MSG_FAIL), !CASES[i].now);
        if (i + 1 < sizeof(CASES) / sizeof(CASES[0]))
            solo_fini(&s);
    }
}

/* We are the only voter and connected to PEERS nodes; two others are dead, and in
 * this slice sent_n messages about verdicts were sent. */
static void start_with_two_verdicts(uint32_t sent_n)
{
    struct hs_topo *boot = solo_topo(NODES);

    boot->owner[0] = 0;
    solo_start(&s, boot);
    for (uint16_t ix = 1; ix <= PEERS; ix++)
        solo_connect(&s, ix);
    solo_tick(&s, TICK_MS);
    s.core->out = &s.acts;
    core_mark_pfail(s.core, DEAD_A);
    core_mark_pfail(s.core, DEAD_B);
    s.core->tick.slice_fails_n = sent_n;
    solo_tick(&s, 0);
}

/* Of the last step's FAILs, those to that node: bit 0 about DEAD_A, bit 1 about
 * DEAD_B. Each is there once, and nothing else is between them. */
static unsigned told(uint16_t to)
{
    unsigned seen = 0;
    uint32_t last = 0;

    for (uint32_t i = 0; i < s.acts.n; i++) {
        const struct hs_action *a = &s.acts.v[i];
        if (a->type != HS_ACT_SEND || a->send.link.ix != cold_of(s.core, to)->outbound.ix ||
            hs_get16(s.acts.bytes + a->send.off + HS_OFF_TYPE) != HS_MSG_FAIL)
            continue;
        char about = (char)s.acts.bytes[a->send.off + HS_HDR_LEN];
        unsigned bit = about == solo_id(DEAD_A).hex[0] ? 1 : 2;
        ck_assert_int_eq(about, solo_id(bit == 1 ? DEAD_A : DEAD_B).hex[0]);
        ck_assert_uint_eq(seen & bit, 0);
        ck_assert(seen == 0 || last + 1 == i);
        seen |= bit;
        last = i;
    }
    return seen;
}

TEST(a_node_is_told_of_all_verdicts_at_once)
{
    start_with_two_verdicts(0);
    for (uint16_t ix = 1; ix <= PEERS; ix++)
        ck_assert_uint_eq(told(ix), 3);
    ck_assert(!core_has_fails_to_send(s.core));
    solo_tick(&s, 10);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_FAIL), 0);
}

TEST(who_is_not_told_in_one_slice_is_told_in_the_next)
{
    start_with_two_verdicts(SLICE_FAILS_MAX - 5);
    for (uint16_t ix = 1; ix <= PEERS; ix++)
        ck_assert_uint_eq(told(ix), ix <= 2 ? 3 : 0);
    ck_assert_int_eq(hs_core_next_tick(s.core).ms - s.now.mono.ms, 10);
    solo_tick(&s, 10);
    for (uint16_t ix = 1; ix <= PEERS; ix++)
        ck_assert_uint_eq(told(ix), ix <= 2 ? 0 : 3);
    ck_assert(!core_has_fails_to_send(s.core));
}

TEST(a_single_verdict_goes_on_in_the_next_slice_too)
{
    start_with_two_verdicts(SLICE_FAILS_MAX);
    core_node_flags(s.core, DEAD_B, 0, HS_NODE_FAIL);
    solo_tick(&s, 10); /* a wave of both, of which one is left */
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_FAIL), PEERS);
    s.core->out = &s.acts;
    core_mark_pfail(s.core, DEAD_B);
    s.core->tick.slice_fails_n = SLICE_FAILS_MAX - 2;
    solo_tick(&s, 0);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_FAIL), 2);
    ck_assert_int_eq(hs_core_next_tick(s.core).ms - s.now.mono.ms, 10);
    solo_tick(&s, 10);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_FAIL), PEERS - 2);
}

TEST(nobody_is_told_of_a_verdict_that_was_taken_back)
{
    start_with_two_verdicts(SLICE_FAILS_MAX - 5);
    core_node_flags(s.core, DEAD_B, 0, HS_NODE_FAIL);
    solo_tick(&s, 10);
    for (uint16_t ix = 1; ix <= PEERS; ix++)
        ck_assert_uint_eq(told(ix), ix <= 2 ? 0 : 1);
}

TEST(a_verdict_that_is_reached_again_is_told_to_everybody_again)
{
    start_with_two_verdicts(SLICE_FAILS_MAX - 5);
    core_node_flags(s.core, DEAD_B, 0, HS_NODE_FAIL);
    s.core->out = &s.acts;
    core_mark_pfail(s.core, DEAD_B);
    solo_tick(&s, 10);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_FAIL), 2 * 3 + PEERS);
}

/* Two verdicts wait, and DEAD_B's place has another node with these flags. */
static void start_with_a_place_taken(uint16_t flags)
{
    struct hs_node_id id = solo_id(DEAD_B);

    start_with_two_verdicts(SLICE_FAILS_MAX);
    s.core->out = &s.acts;
    core_node_remove(s.core, DEAD_B);
    ck_assert_uint_eq(core_node_add(s.core, &id, flags), DEAD_B);
    edit_cold(s.core, DEAD_B)->needs_voters = true; /* a header has shown that it has no slots */
    core_reschedule(s.core, DEAD_B);
}

TEST(a_place_with_a_verdict_to_tell_waits_once_whoever_has_it)
{
    start_with_a_place_taken(HS_NODE_MASTER);
    core_mark_pfail(s.core, DEAD_B);
    ck_assert_uint_eq(s.core->fails.queue_n, 2);
    solo_tick(&s, 10);
    for (uint16_t ix = 1; ix <= PEERS; ix++)
        ck_assert_uint_eq(told(ix), 3);
}

/* Its predecessor was judged by us, it itself by others as far as we have heard. */
TEST(nobody_is_told_as_ours_what_was_heard_of_the_next_in_that_place)
{
    start_with_a_place_taken(HS_NODE_MASTER | HS_NODE_FAIL);
    solo_tick(&s, 10);
    for (uint16_t ix = 1; ix <= PEERS; ix++)
        ck_assert_uint_eq(told(ix), 1);
}

/* We are connected to node 1 only after_ms after DEAD_A, which has a slot if `owns`,
 * was judged: by us, or as `by` said. Is node 1 told? */
static bool is_told_when_connected(bool owns, uint16_t by, int64_t after_ms)
{
    struct hs_topo *boot = solo_topo(NODES);

    boot->owner[0] = 0;
    if (owns)
        boot->owner[1] = DEAD_A;
    solo_init(&s);
    solo_start(&s, boot);
    for (int i = 0; i < 40 && cold_of(s.core, 1)->link_state != LINK_CONNECTING; i++)
        solo_tick(&s, TICK_MS);
    struct hs_dial dial = {1, s.core->details[1].dial_gen};
    s.core->out = &s.acts;
    s.core->state.size = 1;
    core_mark_pfail(s.core, DEAD_B);
    core_mark_fail(s.core, DEAD_A, by, 1);
    edit_past(s.core, DEAD_A)->fail_at -= after_ms;
    solo_connected(&s, dial);
    bool is_told = told(1) == 1;
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_FAIL), is_told);
    solo_fini(&s);
    return is_told;
}

TEST(a_node_that_was_not_connected_is_told_of_young_verdicts_when_it_is)
{
    const int64_t timeout_ms = s.conf.node_timeout_ms;

    ck_assert(is_told_when_connected(true, NIL16, 0));
    ck_assert(is_told_when_connected(true, NIL16, timeout_ms));
    ck_assert(!is_told_when_connected(true, NIL16, timeout_ms + 1));
    ck_assert(!is_told_when_connected(true, 2, 0)); /* node 2 will say so itself */
    ck_assert(!is_told_when_connected(false, NIL16, 0));
    solo_start(&s, solo_topo(1)); /* for teardown() */
}

/* 18 masters were judged, the last of them its own. */
TEST(of_many_verdicts_a_wave_is_told_and_its_own_master_first)
{
    enum { DEAD_N = FAIL_BATCH_MAX + 2, MASTER = 1 + DEAD_N };
    struct hs_topo *boot = solo_topo(2 + DEAD_N);

    for (uint16_t i = 0; i < 2 + DEAD_N; i++)
        boot->owner[i] = i == 1 ? HS_TOPO_NONE : i;
    solo_start(&s, boot);
    for (int i = 0; i < 40 && cold_of(s.core, 1)->link_state != LINK_CONNECTING; i++)
        solo_tick(&s, TICK_MS);
    core_node_set_master(s.core, 1, MASTER);
    s.core->out = &s.acts;
    for (uint16_t i = 2; i < 2 + DEAD_N; i++)
        core_mark_fail(s.core, i, NIL16, 1);
    s.core->fails.last_at = s.now.mono.ms;
    solo_connected(&s, (struct hs_dial){1, s.core->details[1].dial_gen});
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_FAIL), FAIL_BATCH_MAX);
    struct hs_view v = solo_msg(&s, HS_MSG_FAIL, 0);
    ck_assert_uint_eq(v.frame[HS_OFF_MFLAGS], 0);
    ck_assert_mem_eq(v.frame + HS_HDR_LEN, solo_id(MASTER).hex, HS_ID_LEN);
}

/* Whoever is at its address now may have missed the verdict, and be its replica. */
TEST(every_section_tells_of_a_failed_master_that_has_no_address)
{
    struct hs_topo *boot = solo_topo(NODES);
    struct hs_hdr h = solo_hdr(1);

    boot->owner[0] = 0;
    boot->owner[1] = DEAD_A;
    solo_start(&s, boot);
    s.core->out = &s.acts;
    core_mark_fail(s.core, DEAD_A, 1, 0);
    core_mark_fail(s.core, DEAD_B, 1, 0); /* owns nothing: nobody waits for its end */
    core_node_flags(s.core, DEAD_A, HS_NODE_NOADDR, 0);
    core_node_flags(s.core, DEAD_B, HS_NODE_NOADDR, 0);
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL);
    struct hs_view v = solo_msg(&s, HS_MSG_PONG, 0);
    unsigned seen = 0;
    for (uint32_t i = 0; i < v.gossip_n; i++) {
        const uint8_t *g = v.frame + HS_HDR_LEN + i * HS_GOSSIP_LEN;
        if (memcmp(g, solo_id(DEAD_A).hex, HS_ID_LEN) == 0) {
            seen |= 1;
            ck_assert_uint_eq(hs_get16(g + HS_G_FLAGS),
                              HS_NODE_MASTER | HS_NODE_FAIL | HS_NODE_NOADDR);
        }
        seen |= memcmp(g, solo_id(DEAD_B).hex, HS_ID_LEN) == 0 ? 2 : 0;
    }
    ck_assert_uint_eq(seen, 1);
}

/* Node 1 has a verdict against it, and answers after_ms later. Is it still failed? */
static bool is_failed_after(int64_t after_ms, bool has_slots)
{
    struct hs_topo *boot = solo_topo(3);
    struct hs_hdr h = solo_hdr(1);
    uint8_t slots[HS_SLOTS_BYTES] = {0};

    boot->owner[0] = 0;
    if (has_slots) {
        boot->owner[1] = 1;
        hs_slot_set(slots, 1);
    }
    h.slots = slots;
    solo_init(&s);
    solo_start(&s, boot);
    struct hs_link l = solo_connect(&s, 1);
    s.core->out = &s.acts;
    core_mark_fail(s.core, 1, NIL16, 1);
    edit_past(s.core, 1)->fail_at -= after_ms;
    solo_ping(&s, l, HS_MSG_PONG, &h, NULL);
    bool failed = has_flag(s.core, 1, HS_NODE_FAIL);
    solo_fini(&s);
    return failed;
}

TEST(a_master_that_answers_again_is_given_to_its_replicas_for_two_timeouts)
{
    const int64_t timeout_ms = s.conf.node_timeout_ms;

    ck_assert(is_failed_after(10, true));
    ck_assert(is_failed_after(2 * timeout_ms, true));
    ck_assert(!is_failed_after(2 * timeout_ms + 1, true));
    ck_assert(!is_failed_after(10, false)); /* nobody wants what it has */
    solo_start(&s, solo_topo(1));           /* for teardown() */
}

FIXTURE(.setup = setup, .teardown = teardown);
