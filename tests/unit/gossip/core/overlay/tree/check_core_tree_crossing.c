/* check_core_tree_crossing.c - when a node fetches a stream from another zone. */
/* test: group=compute jobs=quick,asan-nightly */
#include "tree_attached.h"

enum { CROSS_MS = 500, TURN_MS = 20, LATE_MS = 100, MANY = 20, HOPS = 4 };

/* The core sees the new zone with the peer's next tree frame. */
static void move_away(uint32_t k)
{
    edit_cold(s.core, (uint16_t)(k + 1))->name_bits |= NAME_NAMES;
    s.core->names[k + 1].zone[0] = 'b';
}

static void start_behind_a_far_peer(void)
{
    start_attached();
    move_away(OTHER);
    briefs(OTHER, 9);
}

static void notifies(uint32_t k, uint64_t number)
{
    announces(k, (struct hs_announcement){.flags = HS_TREE_NOTICE, .next = number}, 0);
}

/* The number of the notice that the last step sent to the peer, or 0. */
static uint64_t notice_to(uint32_t k)
{
    return item_to(k, true).next;
}

TEST(a_node_crosses_only_after_the_stream_has_stopped_entering_its_zone)
{
    start_behind_a_far_peer();
    ck_assert_int_eq(ms_until_parent(OTHER), CROSS_MS + HOPS * TURN_MS);
    ck_assert_uint_ne(notice_to(STANDBY), 0);
    ck_assert_uint_eq(notice_to(OTHER), 0);
}

TEST(runs_and_notices_postpone_a_crossing)
{
    start_behind_a_far_peer();
    for (uint64_t n = 1; n <= 8; n++) {
        pass_calm_ms(CROSS_MS);
        if (n % 2 == 0)
            notifies(STANDBY, n);
        else
            run_arrives(PARENT, stream()->next, 1, 1);
    }
    ck_assert_uint_eq(counted(COUNT_tree_repairs), 0);
    ck_assert_int_eq(ms_until_parent(OTHER), 2 * CROSS_MS + HOPS * TURN_MS); /* after a notice */
}

TEST(a_repair_prefers_this_zone_to_a_peer_that_is_further_ahead)
{
    start_behind_a_far_peer();
    briefs(STANDBY, 2);
    ck_assert_int_lt(ms_until_parent(STANDBY), REPAIR_MS);
}

TEST(a_notice_is_passed_on_once_and_stays_in_its_zone)
{
    start_behind_a_far_peer();
    notifies(PARENT, 7);
    ck_assert(notice_to(STANDBY) == 7 && notice_to(PARENT) == 0 && notice_to(OTHER) == 0);
    notifies(STANDBY, 7);
    ck_assert_uint_eq(notice_to(PARENT), 0);
    notifies(OTHER, 8);
    ck_assert_uint_eq(notice_to(PARENT), 0);
}

TEST(an_entry_reports_a_slow_frame_until_its_patience_ends)
{
    start_behind_a_far_peer();
    move_away(PARENT);
    briefs(PARENT, 9);
    int64_t ms = 0;

    for (; counted(COUNT_tree_repairs) == 0 && ms < RETENTION_MS; ms += CROSS_MS / 2) {
        solo_step(&s, &(struct hs_event){.type = HS_EV_RECEIVING, .receiving = link_of(PARENT)});
        ck_assert_int_eq(notice_to(STANDBY) != 0, ms < PATIENCE_MS);
        pass_calm_ms(CROSS_MS / 2);
    }
    ck_assert(ms >= PATIENCE_MS && ms <= PATIENCE_MS + 2 * CROSS_MS);
}

static bool awaits_a_peer(void)
{
    uint64_t lows[HS_TREE_LOWS];

    tree_pace_lows(s.core, stream(), lows);
    return lows[0] < stream()->next;
}

/* The far peer is a child, or has no parent yet. */
TEST(a_far_peer_that_sends_but_does_not_receive_holds_publishers_for_a_limited_time, .loops = 2)
{
    int64_t ms = 0;

    start_attached();
    move_away(OTHER);
    tells(OTHER, 1, 6, _i == 0 ? HS_TREE_PARENT : HS_TREE_ORPHAN);
    run_arrives(PARENT, 1, 1, 1);
    tree_pace_mark(stream());
    for (; ms < RETENTION_MS; ms += CROSS_MS / 2) {
        solo_step(&s, &(struct hs_event){.type = HS_EV_RECEIVING, .receiving = link_of(OTHER)});
        if (!awaits_a_peer())
            break;
        pass_calm_ms(CROSS_MS / 2);
    }
    ck_assert_int_ge(ms, PATIENCE_MS);
    ck_assert_int_le(ms, PATIENCE_MS + CROSS_MS);
}

TEST(only_a_gate_takes_a_first_offer_from_another_zone_at_once, .loops = 2)
{
    bool is_gate = _i == 0;

    setup();
    s.core->mesh.gate_arc = is_gate ? UINT64_MAX : 1;
    move_away(OTHER);
    tells(OTHER, 1, 1, 0);
    int64_t ms = ms_until_parent(OTHER);

    ck_assert(is_gate ? ms == 0 : ms >= CROSS_MS && ms < 2 * CROSS_MS);
}

TEST(a_further_entry_has_to_save_a_crossing, .loops = 2)
{
    uint32_t crossings = _i == 0 ? 1 : 2, deep = 9U << 21;

    start_attached();
    tells(PARENT, 2, crossings << PATH_CROSSINGS_SHIFT | deep | 4, 0);
    run_arrives(PARENT, 1, 1, 1);
    move_away(OTHER);
    tells(OTHER, 2, HS_PATH_PUBLISHER + 1, 0);
    ck_assert_uint_eq(stream()->parent, crossings == 2 ? OTHER : PARENT);
}

static void add_streams(uint64_t n)
{
    for (uint64_t key = 1; key <= n; key++)
        announces(PARENT, (struct hs_announcement){.key = key}, 0);
}

/* The node has few streams, or many. */
TEST(one_of_many_streams_does_not_move_its_entry_to_the_publishers_neighbour, .loops = 2)
{
    start_attached();
    add_streams(_i == 0 ? 0 : MANY);
    tells(PARENT, 2, 1U << PATH_CROSSINGS_SHIFT | 9U << 21 | 4, 0);
    run_arrives(PARENT, 1, 1, 1);
    move_away(OTHER);
    tells(OTHER, 2, HS_PATH_PUBLISHER, 0);
    ck_assert_uint_eq(stream()->parent, _i == 0 ? OTHER : PARENT);
}

/* The run comes in time, or does not. */
TEST(one_of_many_streams_has_a_notice_only_if_its_first_run_is_late, .loops = 2)
{
    int64_t noticed_ms = -1;

    setup();
    add_streams(MANY);
    move_away(OTHER);
    tells(OTHER, 1, 1, 0);
    ck_assert(stream()->parent == OTHER && notice_to(PARENT) == 0);
    if (_i == 0) {
        run_arrives(OTHER, 0, 1, 1);
        briefs(OTHER, 2);
    }
    for (int64_t ms = 1; ms < CROSS_MS; ms++) {
        solo_tick(&s, 1);
        noticed_ms = notice_to(PARENT) != 0 ? ms : noticed_ms;
    }
    ck_assert_int_eq(noticed_ms, _i == 0 ? -1 : LATE_MS);
}

TEST(a_slow_frame_visits_only_the_streams_that_enter_at_this_node)
{
    struct hs_event slow = {.type = HS_EV_RECEIVING};

    setup();
    add_streams(MANY);
    move_away(OTHER);
    tells(OTHER, 1, 1, 0);
    slow.receiving = link_of(OTHER);
    solo_step(&s, &slow);
    ck_assert(notice_to(PARENT) != 0 && tree()->entering_n == 1);
    tells(PARENT, 1, 2, 0);
    solo_step(&s, &slow);
    ck_assert(stream()->parent == PARENT && notice_to(PARENT) == 0 && tree()->entering_n == 0);
}

/* The node's last other peer is a child, or has a parent elsewhere. */
TEST(an_orphan_that_only_its_children_could_serve_announces_an_unknown_path, .loops = 2)
{
    start_attached();
    s.core->mesh.gate_arc = 1;
    tells(STANDBY, 1, 6, HS_TREE_PARENT);
    tells(OTHER, 1, 6, _i == 0 ? HS_TREE_PARENT : 0);
    close_peer(PARENT);
    ck_assert_uint_ne(told_to(STANDBY).flags & HS_TREE_ORPHAN, 0);
    ck_assert_uint_eq(told_to(STANDBY).path, _i == 0 ? HS_PATH_UNKNOWN : 5);
}

/* The orphan's path is unknown, or is still the same. */
TEST(a_child_leaves_an_orphan_without_a_path_and_takes_the_next_offer, .loops = 2)
{
    start_attached();
    tells(PARENT, 1, _i == 0 ? HS_PATH_UNKNOWN : 4, HS_TREE_ORPHAN);
    tells(OTHER, 2, 6, 0);
    ck_assert_uint_eq(stream()->parent, _i == 0 ? OTHER : PARENT);
}

TEST(a_new_member_that_has_taken_a_run_skips_no_message_unreported)
{
    setup();
    holds(PARENT, 0, 1);
    ck_assert_uint_eq(run_arrives(PARENT, 0, 1, 1), 1);
    announces(OTHER, (struct hs_announcement){.flags = HS_TREE_IDLE, .next = 3, .idle_ms = 9000},
              0);
    ck_assert_uint_eq(run_arrives(PARENT, 1, 2, 1), 2);
}

FIXTURE(.teardown = teardown);
