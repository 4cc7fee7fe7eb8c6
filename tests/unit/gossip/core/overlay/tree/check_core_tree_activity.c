/* check_core_tree_activity.c - major and minor streams, and what many streams cost. */
/* test: group=compute jobs=quick,asan-nightly */
#include "tree_attached.h"

enum { MAJOR_RUNS = 35, IDLE_MS = 5000 };

/* Streams 1 to n take turns. */
static void runs_arrive(uint64_t n, uint32_t rounds)
{
    for (uint64_t k = 0; k < n * rounds; k++) {
        uint64_t key = 1 + k % n;
        if (tree_stream_find(tree(), key) == NULL)
            announces(PARENT, (struct hs_announcement){.key = key}, 0);
        struct hs_run run = {.key = key, .first = tree_stream_find(tree(), key)->next};

        ck_assert(is_run_delivered(from_peer(PARENT), run, zeros, 1));
    }
}

static const struct {
    uint64_t streams_n;
    uint32_t rounds;
    bool is_major;
} shares[] = {{1, MAJOR_RUNS - 1, false}, {1, MAJOR_RUNS, true}, {8, 100, true}, {16, 100, false}};

TEST(only_a_lasting_large_share_of_the_runs_makes_a_stream_major, .loops = 4)
{
    setup();
    runs_arrive(shares[_i].streams_n, shares[_i].rounds);
    ck_assert_int_eq(tree_is_major(tree(), tree_stream_find(tree(), 1)), shares[_i].is_major);
}

TEST(a_long_run_makes_its_stream_major_for_sixteen_runs)
{
    setup();
    holds(PARENT, 0, 1);
    run_arrives(PARENT, 0, 1, 4096);
    runs_arrive(15, 1);
    ck_assert(tree_is_major(tree(), stream()));
    runs_arrive(1, 1);
    ck_assert(!tree_is_major(tree(), stream()));
}

TEST(a_major_stream_becomes_minor_among_many_others)
{
    setup();
    runs_arrive(1, 100);
    runs_arrive(50, 10);
    ck_assert(tree_is_major(tree(), tree_stream_find(tree(), 1)));
    runs_arrive(50, 25);
    ck_assert(!tree_is_major(tree(), tree_stream_find(tree(), 1)));
}

TEST(active_minor_streams_are_counted_but_not_reviewed)
{
    setup();
    runs_arrive(50, 2);
    pass_calm_ms(800);
    ck_assert_int_eq(tree_active_n(tree()), 50);
    ck_assert_uint_eq(tree()->listed_n, 0);
    pass_calm_ms(2 * ACTIVE_MS);
    runs_arrive(3, 1);
    ck_assert_int_eq(tree_active_n(tree()), 3);
}

TEST(a_suspicion_announces_only_a_major_stream_again, .loops = 2)
{
    start_attached();
    for (uint32_t k = 0; k < (_i == 0 ? 1 : MAJOR_RUNS); k++)
        run_arrives(PARENT, stream()->next, 1, 1);
    pass_calm_ms(900);
    core_tree_announce_active(s.core);
    solo_tick(&s, 0);
    ck_assert_uint_eq(told_to(OTHER).key, _i == 0 ? 0 : KEY);
}

/* Digest parts are valid only in the frame of the digest of the idle streams. */
static void sends_digest(uint32_t k, const struct stream_digest *digest)
{
    struct hs_announcement a = {.flags = HS_TREE_DIGEST_PART, .has_path = true};
    uint32_t len = HS_TREE_HDR_LEN;

    for (; digest->has_parts && a.next < HS_TREE_DIGEST_PARTS; a.next++) {
        a.key = digest->parts[a.next];
        len += hs_wire_put_announcement(s.frame + len, &a);
    }
    a = (struct hs_announcement){.flags = HS_TREE_DIGEST, .key = digest->idle, .has_path = true};
    len += hs_wire_put_announcement(s.frame + len, &a);
    hs_wire_finish_tree(s.frame, 0, HS_TREE_PATHS, len);
    solo_frame(&s, link_of(k), len);
}

/* The short or the full items that the last step sent to the peer. */
static uint32_t items_to(uint32_t k, bool is_short)
{
    uint32_t n = 0;

    for (const struct hs_action *a = s.acts.v; a < s.acts.v + s.acts.n; a++) {
        struct hs_announcement item;
        struct hs_view v;
        if (a->type != HS_ACT_SEND || a->send.link.ix != link_of(k).ix ||
            hs_wire_check(s.acts.bytes + a->send.off, a->send.len, &v) != HS_WIRE_OK ||
            v.type != HS_MSG_TREE)
            continue;
        for (uint32_t off = HS_TREE_HDR_LEN; hs_wire_announcement_next(&v, &off, &item);)
            n += hs_announcement_is_short(&item) == is_short;
    }
    return n;
}

/* Each part has three streams. */
static struct stream_digest meet_new_peer(int64_t after_ms)
{
    struct stream_digest digest;

    configure();
    s.opts.nodes_max = 2 * HS_TREE_DIGEST_PARTS;
    start_with_peers(solo_topo(NODES), 1);
    runs_arrive(3 * HS_TREE_DIGEST_PARTS, 1);
    pass_calm_ms(after_ms);
    connect_peer(OTHER);
    ck_assert_uint_eq(items_to(OTHER, false), 0);
    tree_digest(s.core, &digest);
    return digest;
}

/* The streams are active, or idle. */
TEST(a_new_peer_gets_only_the_streams_of_the_parts_that_differ, .loops = 2)
{
    struct stream_digest digest = meet_new_peer(_i * IDLE_MS);

    digest.parts[7]++;
    sends_digest(OTHER, &digest);
    ck_assert_uint_eq(items_to(OTHER, false), 3);
    ck_assert_uint_eq(items_to(OTHER, true), HS_TREE_DIGEST_PARTS + 1);
}

/* The streams are active, or idle. */
TEST(an_equal_digest_of_an_older_version_spares_only_the_idle_streams, .loops = 2)
{
    struct stream_digest digest = meet_new_peer(_i * IDLE_MS);

    digest.has_parts = false;
    sends_digest(OTHER, &digest);
    ck_assert_uint_eq(items_to(OTHER, false), _i == 0 ? 3 * HS_TREE_DIGEST_PARTS : 0);
}

/* The node has few streams, or many. */
TEST(among_many_streams_a_new_parent_is_announced_with_the_first_offer, .loops = 2)
{
    start_attached();
    runs_arrive(_i == 0 ? 1 : 20, 1);
    pass_calm_ms(2 * LAZY_MS);
    announces(PARENT, (struct hs_announcement){.key = KEY + 1, .next = 1, .held_n = 1}, 0);
    ck_assert_uint_ne(announced_to(PARENT).flags & HS_TREE_PARENT, 0);
    ck_assert_uint_eq(announced_to(OTHER).key, _i == 0 ? KEY + 1 : 0);
    ck_assert(is_run_delivered(from_peer(PARENT), (struct hs_run){.key = KEY + 1}, zeros, 1));
    ck_assert(announced_to(OTHER).next == 1 && (announced_to(OTHER).flags & HS_TREE_ORPHAN) == 0);
}

/* A child that is behind in a stream advances in another stream, or is silent. */
TEST(progress_in_other_streams_holds_a_publisher_for_a_limited_time, .loops = 2)
{
    bool advances = _i == 0;
    int64_t ms = 0, limit_ms = STUCK_MS + (advances ? PATIENCE_MS : 0);

    start_attached();
    publish(1);
    follows(OTHER, own_stream(tree()), 0);
    while (hs_core_may_publish(s.core, 1))
        publish(4096);
    for (; !hs_core_may_publish(s.core, 1) && ms < RETENTION_MS; ms += 100) {
        run_arrives(PARENT, stream()->next, 1, 1);
        if (advances)
            briefs(OTHER, stream()->next);
        pass_calm_ms(100);
    }
    ck_assert(ms >= limit_ms - STUCK_MS && ms <= limit_ms + REPAIR_MS);
}

/* The smallest windows of 40 members exceed a quarter of 2 MiB, and those of 32 members do not. */
TEST(a_publisher_among_many_waits_once_the_others_have_filled_a_quarter_of_the_buffer, .loops = 2)
{
    bool is_large = _i == 1;

    configure();
    s.opts.nodes_max = 64;
    s.opts.repair_mib = 2;
    start_with_peers(solo_topo(is_large ? 40 : 32), 2);
    runs_arrive(20, 50);
    publish(1);
    gets_elsewhere(PARENT, own_stream(tree()));
    follows(STANDBY, own_stream(tree()), 0);
    runs_arrive(20, 45);
    ck_assert(hs_core_may_publish(s.core, 1));
    runs_arrive(20, 2);
    ck_assert_int_eq(hs_core_may_publish(s.core, 1), !is_large);
    follows(STANDBY, own_stream(tree()), 1);
    ck_assert(hs_core_may_publish(s.core, 1));
}

FIXTURE(.teardown = teardown, .timeout_s = 120);
