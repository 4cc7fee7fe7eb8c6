/* The publisher of a broadcast tree: runs, incarnations and backpressure. */
/* test: group=compute jobs=quick,asan-nightly */
#include "tree_solo.h"

enum { MESSAGE = 30 * 1000, IN_WINDOW = 28 }; /* a marked first run, and three more marks */

static void publish(uint32_t n, uint32_t len)
{
    static const uint8_t payload[100 * 1000];
    struct hs_publish messages[8];

    for (uint32_t i = 0; i < n; i++)
        messages[i] = (struct hs_publish){payload, payload, 0, len};
    solo_command(&s,
                 (struct hs_cmd){.type = HS_CMD_PUBLISH, .publish.v = messages, .publish.n = n});
}

static struct stream *own(void)
{
    return own_stream(tree());
}

/* The peer is a child at this position, and has one more node at `below` in its subtree. */
static void reports(uint32_t k, uint64_t next, uint64_t below)
{
    announces(k,
              (struct hs_announcement){.flags = HS_TREE_PARENT,
                                       .key = own()->key,
                                       .incarnation = own()->incarnation,
                                       .next = next,
                                       .lows = {below, next, UINT64_MAX, UINT64_MAX}},
              LINK_BYTES);
}

static uint32_t publish_until_held(void)
{
    uint32_t n = 0;

    solo_command(&s, (struct hs_cmd){.type = HS_CMD_PUBLISH_WAITS, .waiting_bytes = MESSAGE});
    ticket_spreads(PEERS);
    for (; hs_core_may_publish(s.core, 0) && n < 1000; n++)
        publish(1, MESSAGE);
    return n;
}

TEST(a_node_that_never_hears_of_a_message_sends_no_tree_frame)
{
    pass_calm_ms(2000);
    close_peer(0);
    connect_peer(0);
    ck_assert_uint_eq(counted(COUNT_tree_frames_sent), 0);
}

TEST(a_batch_becomes_runs_of_bounded_length)
{
    publish(8, 10);
    reports(0, 0, 0);
    ck_assert_uint_eq(solo_count(&s, HS_ACT_RELAY), 1);
    ck_assert_uint_eq(relayed_to(0), 8);
    struct hs_actions small = s.acts;

    s.acts.bytes = run_frame;
    s.acts.bytes_max = sizeof(run_frame);
    publish(3, 100 * 1000);
    s.acts.bytes = small.bytes;
    s.acts.bytes_max = small.bytes_max;
    ck_assert_uint_eq(solo_count(&s, HS_ACT_RELAY), 2);
    ck_assert_uint_eq(relayed_to(0), 3);
}

/* A batch has five messages of `len` bytes, and a quarter of the window is 256 KiB. */
static const struct {
    uint32_t len, batches_n;
} SPACINGS[] = {{52000, 1}, {43000, 1}, {40000, 2}, {25000, 2}, {22000, 3}};

TEST(a_batch_that_almost_completes_a_quarter_of_the_window_is_a_checkpoint, .loops = ROWS(SPACINGS))
{
    uint8_t *small = s.acts.bytes;

    s.acts.bytes = run_frame;
    s.acts.bytes_max = sizeof(run_frame);
    publish(1, 10);
    solo_command(&s, (struct hs_cmd){.type = HS_CMD_PUBLISH_WAITS, .waiting_bytes = MESSAGE});
    ticket_spreads(PEERS);
    ck_assert_uint_eq(hs_core_publish_window(s.core), WINDOW_MAX);
    for (uint32_t i = 0; i < 4; i++)
        publish(5, SPACINGS[_i].len);
    s.acts.bytes = small;
    ck_assert_uint_eq(own()->marks[0] - own()->marks[1], 5 * (uint64_t)SPACINGS[_i].batches_n);
}

/* Before and after another node has asked for the first message. */
TEST(an_earlier_process_with_a_later_clock_is_outbid, .loops = 2)
{
    publish(1, 10);
    uint64_t earlier = own()->incarnation + 3600 * (uint64_t)1000;

    if (_i == 1)
        reports(1, 0, 0);
    announces(0, (struct hs_announcement){.key = own()->key, .incarnation = earlier, .next = 9}, 0);
    publish(1, 10);
    ck_assert_uint_eq(own()->incarnation, earlier + 1);
    reports(0, 0, 0);
    ck_assert_uint_eq(relayed_to(0), _i == 0 ? 2 : 1);
    ck_assert_uint_eq(
        hs_get64(hs_core_runs(s.core) + s.acts.v[0].relay.off + HS_OFF_RUN_INCARNATION),
        earlier + 1);
}

TEST(the_publisher_waits_for_a_single_straggler_only_briefly)
{
    ck_assert_uint_eq(publish_until_held(), IN_WINDOW);
    gets_elsewhere(2, own());
    reports(0, IN_WINDOW, 0);
    reports(1, IN_WINDOW, 0);
    ck_assert(!hs_core_may_publish(s.core, 0));
    reports(1, IN_WINDOW, IN_WINDOW);
    ck_assert(!hs_core_may_publish(s.core, 0));
    pass_calm_ms(300 + tree_slack_ms(s.core) + 50);
    ck_assert(hs_core_may_publish(s.core, 0));
}

TEST(a_stalled_child_does_not_hold_the_publisher_for_its_subtree)
{
    publish(1, 10);
    reports(0, 0, 0);
    publish_until_held();
    pass_calm_ms(REPAIR_MS - 10);
    ck_assert(!hs_core_may_publish(s.core, 0));
    pass_calm_ms(320 + tree_slack_ms(s.core)); /* it counts as a single straggler */
    ck_assert(hs_core_may_publish(s.core, 0));
}

TEST(stalled_children_hold_the_publisher_for_two_seconds)
{
    publish(1, 10);
    reports(0, 0, 0);
    reports(1, 0, 0);
    publish_until_held();
    pass_calm_ms(1990);
    ck_assert(!hs_core_may_publish(s.core, 0));
    ck_assert_int_le(hs_core_next_tick(s.core).ms, s.now.mono.ms + 150);
    pass_calm_ms(10 + tree_slack_ms(s.core));
    ck_assert(hs_core_may_publish(s.core, 0));
}

/* Returns how many messages fit, without the last message's overshoot of the window. */
static uint32_t publish_what_fits(uint32_t len)
{
    uint32_t n = 0;

    for (; hs_core_may_publish(s.core, len) && n < 1000; n++)
        publish(1, len);
    return n;
}

/* The share is one of bytes, so smaller new messages get a larger number. */
TEST(a_subtree_that_returns_far_behind_leaves_the_publisher_half_of_its_progress, .loops = 2)
{
    enum { BACKLOG = 300, STEP = 10 };
    uint32_t per_old = _i == 0 ? 1 : 3, published_n = 0;

    publish_until_held();
    while (own()->next < BACKLOG)
        publish(1, MESSAGE);
    gets_elsewhere(2, own());
    reports(1, BACKLOG, BACKLOG);
    reports(0, 0, 0);
    ck_assert_uint_eq(publish_what_fits(MESSAGE), WINDOW_MAX / (MESSAGE + HS_RUN_COST));
    for (uint64_t position = STEP; position <= BACKLOG; position += STEP) {
        reports(1, own()->next, own()->next);
        reports(0, position, position);
        uint32_t n = publish_what_fits(MESSAGE / per_old);
        ck_assert_uint_gt(n, 0);
        published_n += n;
    }
    ck_assert_uint_le(published_n, per_old * (BACKLOG / 2 + 1));
    ck_assert_uint_ge(published_n, per_old * BACKLOG * 45 / 100);
    reports(1, own()->next, own()->next);
    reports(0, own()->next, own()->next);
    ck_assert_uint_eq(tree()->catch_up.allowed, 0);
}

TEST(a_stop_waits_until_the_peers_have_the_last_message)
{
    ck_assert(hs_core_is_flushed(s.core));
    publish(2, 10);
    solo_command(&s, (struct hs_cmd){.type = HS_CMD_FLUSH});
    ck_assert_uint_eq(announced_to(0).flags, HS_TREE_ASK | HS_TREE_SINCE_JOIN);
    reports(0, 2, 2);
    reports(1, 2, 2);
    reports(2, 1, 1);
    ck_assert(!hs_core_is_flushed(s.core));
    reports(2, 2, 2);
    ck_assert(hs_core_is_flushed(s.core));
}

/* Another publisher has the only turn. It ends the turn, or has crashed. */
TEST(a_large_message_waits_for_its_turn, .loops = 2)
{
    struct hs_cmd waits = {.type = HS_CMD_PUBLISH_WAITS, .waiting_bytes = HS_PUBLISH_MAX};

    announces(0, (struct hs_announcement){.flags = HS_TREE_TICKETS, .next = 1, .held_n = 1}, 0);
    stream()->ticket = tree()->window.highest_ticket = 1;
    solo_command(&s, waits);
    pass_calm_ms(9000);
    ck_assert(hs_core_may_publish(s.core, MESSAGE));
    ck_assert(!hs_core_may_publish(s.core, HS_PUBLISH_MAX));
    solo_command(&s, waits);
    if (_i == 0)
        ck_assert_uint_eq(run_arrives(0, 0, 1, sizeof(uint64_t)), 0);
    else
        pass_calm_ms(1500);
    ck_assert(hs_core_may_publish(s.core, HS_PUBLISH_MAX));
    pass_calm_ms(5200);
    ck_assert_uint_eq(source_of(tree(), true)->ticket, 0);
}

TEST(a_clone_ends_the_stream_and_its_lost_messages_are_counted)
{
    publish(2, 10);
    pass_calm_ms(100);
    const struct stream *first = own();
    struct hs_announcement a = {.flags = HS_TREE_ENDED,
                                .key = first->key,
                                .incarnation = first->incarnation + 9,
                                .next = 5};

    announces(0, a, 0);
    ck_assert(first->has_ended);
    ck_assert_uint_eq(first->next, 2);
    ck_assert_uint_eq(counted(COUNT_mesh_relays_dropped), 5);
    publish(1, 10);
    ck_assert_uint_gt(own()->incarnation, a.incarnation);
}

TEST(a_position_is_stable_only_if_the_reports_cover_every_member)
{
    publish(1, 10);
    struct hs_announcement a = {.flags = HS_TREE_PARENT,
                                .key = own()->key,
                                .incarnation = own()->incarnation,
                                .next = 1,
                                .lows = {1, 1, 1, 1}};

    gets_elsewhere(1, own());
    gets_elsewhere(2, own());
    for (uint16_t node = 1; node < NODES; node++) {
        ck_assert_uint_eq(own()->stable, 0);
        a.key_sum += tree_key_of(s.core, node);
        announces(0, a, 0);
        publish(1, 10);
    }
    ck_assert_uint_eq(own()->stable, 1);
}

/* Whether reports of all members but the last prove a new message. */
static bool is_stable_without_the_last_member(void)
{
    publish(1, 10);
    uint64_t next = own()->next;
    struct hs_announcement a = {.flags = HS_TREE_PARENT,
                                .key = own()->key,
                                .incarnation = own()->incarnation,
                                .next = next,
                                .lows = {next, next, next, next}};

    gets_elsewhere(1, own());
    gets_elsewhere(2, own());
    for (uint16_t node = 1; node < NODES - 1; node++)
        a.key_sum += tree_key_of(s.core, node);
    announces(0, a, 0);
    publish(1, 10);
    return own()->stable == next;
}

TEST(a_failed_member_holds_messages_only_while_it_can_return_without_a_loss)
{
    core_node_flags(s.core, NODES - 1, HS_NODE_FAIL, HS_NODE_PFAIL);
    edit_past(s.core, NODES - 1)->fail_at = s.core->now.mono.ms - RETENTION_MS + 1;
    ck_assert(!is_stable_without_the_last_member());
    solo_tick(&s, 1);
    ck_assert(is_stable_without_the_last_member());
}

TEST(a_member_that_has_left_holds_no_message)
{
    core_node_flags(s.core, NODES - 1, HS_NODE_FAIL, HS_NODE_PFAIL);
    edit_past(s.core, NODES - 1)->fail_at = s.core->now.mono.ms;
    edit_past(s.core, NODES - 1)->has_left = true;
    ck_assert(is_stable_without_the_last_member());
}

FIXTURE(.setup = setup, .teardown = teardown, .timeout_s = 120);
