/* check_core_tree_paths.c - shorter paths, the standby, and which announcements a peer gets. */
/* test: group=compute jobs=quick,asan-nightly */
#include "tree_attached.h"

enum { SILENT_MS = 20, CALM_MS = 10000, STEADY_MS = 100, IDLE_MS = 5000 };

static void sends_digest(uint32_t k, bool is_different)
{
    struct stream_digest own;

    tree_digest(s.core, &own);
    announces(k, (struct hs_announcement){.flags = HS_TREE_DIGEST, .key = own.idle + is_different},
              0);
}

static const struct {
    uint64_t next;
    uint32_t path;
    uint8_t flags;
    bool is_taken;
} offers[] = {
    {1, 3, 0, true},
    {2, 3, 0, true},
    {1, 4, 0, false},               /* an equal path */
    {0, 1, 0, false},               /* the path of an earlier message */
    {1, HS_PATH_UNKNOWN, 0, false}, /* behind a member without a known path */
    {1, 1, HS_TREE_ORPHAN, false},
    {1, 1, HS_TREE_PARENT, false},
};

TEST(a_peer_becomes_the_parent_if_it_has_the_same_messages_on_a_shorter_path, .loops = ROWS(offers))
{
    start_attached();
    tells(OTHER, offers[_i].next, offers[_i].path, offers[_i].flags);
    ck_assert_uint_eq(stream()->parent, offers[_i].is_taken ? OTHER : PARENT);
    ck_assert_uint_eq(stream()->path, offers[_i].is_taken ? 4 : 5);
    ck_assert_uint_eq(counted(COUNT_tree_shortcuts), offers[_i].is_taken);
}

TEST(a_change_of_parent_loses_nothing_and_repeats_nothing)
{
    start_attached();
    tells(OTHER, 1, 1, 0);
    ck_assert_uint_eq(told_to(OTHER).flags, HS_TREE_PARENT | HS_TREE_RESEND);
    ck_assert_uint_eq(told_to(OTHER).next, 1);
    ck_assert_uint_eq(told_to(PARENT).flags & HS_TREE_PARENT, 0);
    ck_assert_uint_eq(run_arrives(PARENT, 1, 1, 1), 1);
    ck_assert_uint_eq(run_arrives(OTHER, 1, 2, 1), 1);
    ck_assert(stream()->next == 3 && stream()->path == 2);
}

TEST(a_child_gets_a_longer_path_before_the_message_that_took_it)
{
    start_attached();
    tells(OTHER, 1, 6, HS_TREE_PARENT);
    tells(PARENT, 2, 9, 0);
    ck_assert_uint_eq(stream()->path, 5);
    run_arrives(PARENT, 1, 1, 1);
    ck_assert(told_to(OTHER).path == 10 && relayed_to(OTHER) == 1);
    ck_assert_int_eq(s.acts.v[s.acts.n - 1].type, HS_ACT_RELAY);
}

TEST(a_silent_parent_is_replaced_20_ms_after_the_standby_has_announced_a_message)
{
    start_attached();
    briefs(STANDBY, 2);
    ck_assert_int_eq(ms_until_parent(STANDBY), SILENT_MS);
    run_arrives(STANDBY, 1, 1, 1);
    ck_assert_uint_eq(told_to(OTHER).next, 2); /* that peer may depend on the same relay */
}

TEST(the_wait_grows_with_the_lateness_of_the_parent)
{
    enum { LATE_MS = 15 };

    start_attached();
    briefs(STANDBY, 2);
    solo_tick(&s, LATE_MS);
    run_arrives(PARENT, 1, 1, 1);
    briefs(STANDBY, 3);
    int64_t ms = ms_until_parent(STANDBY);

    /* The parent has just sent a run, and the lateness fades meanwhile. */
    ck_assert_int_le(ms, STANDBY_MS + SILENT_MS + 2 * LATE_MS);
    ck_assert_int_ge(ms, STANDBY_MS + SILENT_MS + 2 * (LATE_MS - 1));
}

TEST(a_node_returns_to_a_late_parent_only_after_a_pause)
{
    start_attached();
    briefs(STANDBY, 2);
    ms_until_parent(STANDBY);
    run_arrives(STANDBY, 1, 1, 1);
    pass_calm_ms(CALM_MS - 10);
    tells(PARENT, 2, 4, 0);
    ck_assert_uint_eq(stream()->parent, STANDBY);
    pass_calm_ms(10);
    briefs(PARENT, 2);
    ck_assert_uint_eq(stream()->parent, PARENT);
}

TEST(a_covered_peer_gets_each_position_soon_and_other_peers_without_a_timer)
{
    start_attached();
    tells(STANDBY, 1, 5, HS_TREE_STANDBY);
    pass_calm_ms(4 * LAZY_MS);
    run_arrives(PARENT, 1, 1, 1);
    ck_assert_uint_eq(solo_count(&s, HS_ACT_SEND), 0);
    ck_assert_int_eq(ms_until_told(STANDBY, LAZY_MS), STANDBY_MS);
    ck_assert(told_to(STANDBY).flags == HS_TREE_BRIEF && told_to(STANDBY).next == 2);
    ck_assert_int_eq(core_tree_tick_at(s.core), NEVER);
    run_arrives(PARENT, 2, 1, 1);
    ck_assert_int_gt(ms_until_told(OTHER, LAZY_MS), 0);
    ck_assert(told_to(OTHER).flags == HS_TREE_BRIEF && told_to(OTHER).next == 3);
}

static const struct {
    int64_t pause_ms, least_ms, most_ms;
    uint32_t len;
} second_runs[] = {
    {STEADY_MS - 1, STEADY_MS, STEADY_MS * 3 / 2 - 1, 1},
    {STEADY_MS, STANDBY_MS, STANDBY_MS, 1},
    {STEADY_MS - 1, STANDBY_MS, STANDBY_MS, 4096},
};

TEST(only_small_runs_of_a_steady_stream_wait_longer_for_their_announcement, .loops = 3)
{
    start_attached();
    tells(STANDBY, 1, 5, HS_TREE_STANDBY);
    pass_calm_ms(4 * LAZY_MS);
    run_arrives(PARENT, 1, 1, 1);
    solo_tick(&s, second_runs[_i].pause_ms);
    ck_assert_uint_eq(told_to(STANDBY).next, 2);
    run_arrives(PARENT, 2, 1, second_runs[_i].len);
    int64_t ms = ms_until_told(STANDBY, LAZY_MS);
    ck_assert_int_ge(ms, second_runs[_i].least_ms);
    ck_assert_int_le(ms, second_runs[_i].most_ms);
}

TEST(a_peer_that_has_a_message_gets_no_announcement_of_it)
{
    start_attached();
    run_arrives(PARENT, 1, 1, 1);
    briefs(OTHER, 2);
    ck_assert_int_eq(ms_until_told(OTHER, 4 * LAZY_MS), -1);
}

TEST(after_6_kib_every_peer_gets_a_full_announcement)
{
    start_attached();
    briefs(OTHER, 2);
    run_arrives(PARENT, 1, 1, 6 * 1024);
    ck_assert_int_gt(ms_until_told(OTHER, LAZY_MS), 0);
    ck_assert_uint_eq(told_to(OTHER).held_n, 2);
}

TEST(an_idle_stream_is_in_no_tick)
{
    start_attached();
    pass_calm_ms(4 * LAZY_MS);
    ck_assert(tree()->listed_n == 0 && tree()->lazy_at == 0);
    ck_assert_int_eq(core_tree_tick_at(s.core), NEVER);
}

TEST(a_brief_announcement_of_an_unknown_stream_is_repeated_in_full)
{
    setup();
    briefs(PARENT, 7);
    ck_assert(told_to(PARENT).flags == HS_TREE_BRIEF && told_to(PARENT).next == 0);
    teardown();
    start_attached();
    briefs(OTHER, 0);
    ck_assert(told_to(OTHER).incarnation == INCARNATION && told_to(OTHER).next == 1);
}

TEST(a_run_from_the_old_parent_does_not_get_the_outdated_path_of_the_new_parent)
{
    start_attached();
    tells(OTHER, 1, 2, 0);
    ck_assert(stream()->parent == OTHER && stream()->path == 3);
    run_arrives(PARENT, 1, 1, 1);
    ck_assert_uint_eq(stream()->path, 5);
    tells(OTHER, 2, 2, 0);
    ck_assert(stream()->parent == OTHER && stream()->path == 3);
}

TEST(a_new_peer_gets_the_idle_streams_unless_its_digest_is_equal, .loops = 3)
{
    enum { EQUAL, DIFFERENT, SILENT };

    start_attached();
    pass_calm_ms(IDLE_MS);
    connect_peer(PEERS);
    ck_assert_uint_eq(told_to(PEERS).key, 0);
    if (_i != SILENT)
        sends_digest(PEERS, _i == DIFFERENT);
    ck_assert_uint_eq(told_to(PEERS).next, _i == DIFFERENT);
    ck_assert_int_eq(ms_until_told(PEERS, 2000), _i == SILENT ? 1000 : -1);
}

FIXTURE(.teardown = teardown);
