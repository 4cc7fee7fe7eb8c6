/* Every kind of frame, from members and from strangers: whom it counts for, and what it does. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

static struct solo s;
static struct hs_link l; /* of node 1 */

static void setup(void)
{
    solo_init(&s);
    l = solo_members(&s);
}

static void teardown(void)
{
    solo_fini(&s);
}

static uint64_t counter(enum counter which)
{
    return s.core->counters[which];
}

TEST(only_members_messages_count)
{
    struct hs_link stranger = solo_accept(&s);
    struct hs_node_id about = solo_id(2);

    solo_header(&s, 9);
    solo_frame(&s, stranger, hs_wire_build_fail(s.frame, &about));
    ck_assert(!has_flag(s.core, 2, HS_NODE_FAIL));
    ck_assert_uint_eq(counter(COUNT_unknown_sender), 1);
    solo_header(&s, 1);
    solo_frame(&s, l, hs_wire_build_fail(s.frame, &about));
    ck_assert(has_flag(s.core, 2, HS_NODE_FAIL));
}

TEST(a_verdict_about_us_or_nobody_we_know_changes_nothing)
{
    struct hs_node_id about[] = {solo_id(0), solo_id(9)};

    for (int i = 0; i < 2; i++) {
        solo_header(&s, 1);
        solo_frame(&s, l, hs_wire_build_fail(s.frame, &about[i]));
    }
    ck_assert_uint_eq(counter(COUNT_fail), 0);
}

TEST(an_update_with_a_newer_epoch_makes_its_node_a_master)
{
    struct hs_node_id about = solo_id(3);
    uint8_t slots[HS_SLOTS_BYTES] = {4}; /* slot 2 */

    solo_header(&s, 1);
    solo_frame(&s, l, hs_wire_build_update(s.frame, 9, &about, slots));
    ck_assert_uint_eq(s.core->slots.owner[2], 3);
    ck_assert(has_flag(s.core, 3, HS_NODE_MASTER));
    ck_assert_uint_eq(cold_of(s.core, 3)->config_epoch, 9);
}

TEST(an_update_about_us_or_nobody_or_an_old_one_is_dropped)
{
    struct hs_node_id about[] = {solo_id(0), solo_id(9), solo_id(2)};
    const uint64_t epochs[] = {9, 9, 2};
    uint8_t slots[HS_SLOTS_BYTES] = {1};

    for (int i = 0; i < 3; i++) {
        solo_header(&s, 1);
        solo_frame(&s, l, hs_wire_build_update(s.frame, epochs[i], &about[i], slots));
    }
    ck_assert_uint_eq(s.core->slots.owner[0], SELF);
    ck_assert_uint_eq(cold_of(s.core, SELF)->config_epoch, 0);
}

TEST(a_publish_is_delivered_and_a_light_one_needs_a_known_link)
{
    struct hs_publish p = {(const uint8_t *)"c", (const uint8_t *)"hello", 1, 5};
    struct hs_link stranger = solo_accept(&s);

    solo_header(&s, 1);
    solo_frame(&s, l, hs_wire_build_publish(s.frame, HS_MSG_PUBLISH, &p, false));
    ck_assert_uint_eq(solo_count(&s, HS_ACT_DELIVER), 1);
    ck_assert(!s.acts.v[0].deliver.sharded);
    solo_frame(&s, l, hs_wire_build_publish(s.frame, HS_MSG_PUBLISHSHARD, &p, true));
    ck_assert_uint_eq(solo_count(&s, HS_ACT_DELIVER), 1);
    ck_assert(s.acts.v[0].deliver.sharded);
    solo_frame(&s, stranger, hs_wire_build_publish(s.frame, HS_MSG_PUBLISH, &p, true));
    ck_assert_uint_eq(solo_count(&s, HS_ACT_DELIVER), 0);
    ck_assert_uint_eq(solo_count(&s, HS_ACT_CLOSE), 1);
}

/* A Valkey says MEET, answers us, and then publishes on the connection of its MEET. */
TEST(a_light_frame_is_from_whoever_said_meet_on_its_link)
{
    struct hs_publish p = {(const uint8_t *)"c", (const uint8_t *)"hello", 1, 5};
    struct hs_hdr h = solo_hdr(9);
    struct hs_link met = solo_accept(&s);

    solo_ping(&s, met, HS_MSG_MEET, &h, NULL);
    uint16_t ix = (uint16_t)(s.core->nodes_hi - 1);
    ck_assert(has_flag(s.core, ix, HS_NODE_HANDSHAKE));
    struct hs_link ours = solo_connect(&s, ix);
    solo_ping(&s, ours, HS_MSG_PONG, &h, NULL);
    ck_assert(!has_flag(s.core, ix, HS_NODE_HANDSHAKE));
    solo_frame(&s, met, hs_wire_build_publish(s.frame, HS_MSG_PUBLISH, &p, true));
    ck_assert_uint_eq(solo_count(&s, HS_ACT_DELIVER), 1);
    ck_assert_uint_eq(solo_count(&s, HS_ACT_CLOSE), 0);
    ck_assert_uint_eq(s.core->links[met.ix].node, ix);
}

TEST(types_we_have_no_use_for_are_counted_and_their_epoch_is_heard)
{
    const uint8_t module[8] = {0};
    struct hs_hdr h = solo_hdr(1);

    solo_header(&s, 1);
    solo_frame(&s, l, hs_wire_build_module(s.frame, module, 0, module, 4));
    ck_assert_uint_eq(counter(COUNT_module_ignored), 1);
    h.current_epoch = 40;
    solo_plain(&s, l, HS_MSG_TYPES + 3, &h);
    ck_assert_uint_eq(counter(COUNT_unknown_type), 1);
    ck_assert_uint_eq(s.core->current_epoch, 40);
}

TEST(a_sender_without_a_valid_id_or_with_ours_is_a_stranger)
{
    struct hs_hdr h = solo_hdr(0);

    solo_ping(&s, solo_accept(&s), HS_MSG_MEET, &h, NULL); /* as we would to ourselves */
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_PONG), 1);
    ck_assert_uint_eq(s.core->nodes_n, 4);
    memset(h.sender.hex, '/', HS_ID_LEN);
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL);
    ck_assert_uint_eq(s.core->nodes_n, 4);
}

TEST(what_comes_on_a_connection_we_closed_is_ignored)
{
    struct hs_hdr h = solo_hdr(1);

    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL); /* the newer one replaces the older */
    ck_assert_uint_eq(counter(COUNT_links_replaced), 1);
    solo_ping(&s, l, HS_MSG_PING, &h, NULL);
    ck_assert_uint_eq(counter(COUNT_stale_links), 1);
    ck_assert_uint_eq(s.acts.n, 0);
    solo_step(&s, &(struct hs_event){.type = HS_EV_LINK_DOWN, .link_down = l});
    ck_assert(cold_of(s.core, 1)->has_inbound);
}

TEST(the_end_of_a_connection_is_noticed_on_either_side)
{
    struct hs_link to = solo_connect(&s, 2);

    solo_step(&s, &(struct hs_event){.type = HS_EV_LINK_DOWN, .link_down = to});
    ck_assert_int_eq(cold_of(s.core, 2)->link_state, LINK_NONE);
    solo_step(&s, &(struct hs_event){.type = HS_EV_LINK_DOWN, .link_down = l});
    ck_assert(!cold_of(s.core, 1)->has_inbound);
    solo_step(&s, &(struct hs_event){.type = HS_EV_LINK_DOWN, .link_down = solo_accept(&s)});
}

TEST(another_id_at_a_nodes_address_takes_the_address_away)
{
    struct hs_hdr h = solo_hdr(9);

    solo_ping(&s, solo_connect(&s, 2), HS_MSG_PONG, &h, NULL);
    ck_assert(has_flag(s.core, 2, HS_NODE_NOADDR));
    ck_assert_uint_eq(solo_count(&s, HS_ACT_CLOSE), 1);
    ck_assert_uint_eq(cold_of(s.core, 2)->link_state, LINK_NONE);
    ck_assert_int_ne(s.core->hot[2].ping_sent, 0); /* nowhere to connect, but waited for */
}

/* A message of any type, with whatever it says: the epoch of its header too. */
TEST(who_answers_at_a_nodes_address_under_another_id_is_not_heard_as_that_node)
{
    struct hs_hdr h = solo_hdr(1);
    struct hs_node_id about = solo_id(3);
    struct hs_link to = solo_connect(&s, 2);

    h.config_epoch = h.current_epoch = 50;
    hs_wire_build_hdr(s.frame, &h);
    solo_frame(&s, to, hs_wire_build_fail(s.frame, &about));
    ck_assert(!has_flag(s.core, 3, HS_NODE_FAIL));
    ck_assert_uint_lt(cold_of(s.core, 2)->config_epoch, 50);
    ck_assert_uint_eq(counter(COUNT_id_mismatch), 1);
    ck_assert(has_flag(s.core, 2, HS_NODE_NOADDR));
    ck_assert_uint_eq(solo_count(&s, HS_ACT_CLOSE), 1);
}

TEST(a_node_may_say_on_our_connection_what_it_says_on_its_own)
{
    struct hs_node_id about = solo_id(3);
    struct hs_link to = solo_connect(&s, 2);

    solo_header(&s, 2);
    solo_frame(&s, to, hs_wire_build_fail(s.frame, &about));
    ck_assert(has_flag(s.core, 3, HS_NODE_FAIL));
    ck_assert_uint_eq(counter(COUNT_id_mismatch), 0);
}

TEST(a_sharded_message_is_delivered_as_one)
{
    struct hs_publish p = {(const uint8_t *)"c", (const uint8_t *)"t", 1, 1};

    solo_header(&s, 1);
    solo_frame(&s, l, hs_wire_build_publish(s.frame, HS_MSG_PUBLISHSHARD, &p, false));
    ck_assert_uint_eq(solo_count(&s, HS_ACT_DELIVER), 1);
    ck_assert(s.acts.v[0].deliver.sharded);
}

TEST(an_epoch_that_no_cluster_reaches_is_not_heard)
{
    struct hs_hdr h = solo_hdr(1);
    struct hs_node_id id = solo_id(2);
    uint8_t none[HS_SLOTS_BYTES] = {0};

    h.config_epoch = EPOCH_MAX + 1;
    solo_ping(&s, l, HS_MSG_PING, &h, NULL);
    ck_assert_uint_eq(cold_of(s.core, 1)->config_epoch, 1);
    solo_header(&s, 1);
    solo_frame(&s, l, hs_wire_build_update(s.frame, EPOCH_MAX + 1, &id, none));
    ck_assert_uint_eq(cold_of(s.core, 2)->config_epoch, 2);
}

FIXTURE(.setup = setup, .teardown = teardown);
