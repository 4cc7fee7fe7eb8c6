/* The table of streams: which streams a node records, passes on and forgets. */
/* test: group=compute jobs=quick,asan-nightly */
#include "tree_steps.h"

enum { OTHER = 9, FIRST_FILLER = 1000, MANY = 520 };

static void start(void)
{
    start_with_peers(solo_topo(NODES), PEERS);
}

static void hears_of(uint64_t key, uint8_t flags)
{
    announces(0, (struct hs_announcement){.key = key, .flags = flags}, 0);
}

static bool knows(uint64_t key)
{
    return tree_stream_find_exact(tree(), key, INCARNATION) != NULL;
}

static void fill_until_one_is_evicted(void)
{
    pass_calm_ms(10);
    for (uint32_t i = 0; i <= tree()->streams_max && counted(COUNT_tree_streams_evicted) == 0; i++)
        hears_of(FIRST_FILLER + i, 0);
    ck_assert_uint_eq(counted(COUNT_tree_streams_evicted), 1);
}

/* Lets time pass, and sums the losses that are reported without a publisher's ID. */
static int64_t anonymous_losses_within(int64_t ms)
{
    int64_t n = 0;

    for (; ms > 0; ms -= 50) {
        solo_tick(&s, 50);
        for (const struct hs_action *a = s.acts.v; a < s.acts.v + s.acts.n; a++)
            if (a->type == HS_ACT_NOTE && a->note.what == HS_NOTE_MISSED &&
                a->note.id.hex[0] == '\0')
                n += a->note.number;
    }
    return n;
}

enum { ENDED, TICKETS, FORGOTTEN, DISPENSABLE_KINDS };

TEST(a_dispensable_stream_is_evicted_first_once_it_has_been_idle_for_a_minute,
     .loops = 2 * DISPENSABLE_KINDS)
{
    static const uint8_t flags[DISPENSABLE_KINDS] = {
        [ENDED] = HS_TREE_ENDED, [TICKETS] = HS_TREE_TICKETS};
    bool is_idle = _i % 2 == 1;

    start();
    uint64_t dispensable = tree_key_of(s.core, NODES - 1);
    hears_of(KEY, 0);
    pass_calm_ms(10);
    hears_of(dispensable, flags[_i / 2]);
    if (_i / 2 == FORGOTTEN)
        forget_node(NODES - 1);
    solo_tick(&s, is_idle ? RETENTION_MS : 10);
    fill_until_one_is_evicted();
    ck_assert_int_eq(knows(KEY), is_idle);
    ck_assert_int_eq(knows(dispensable), !is_idle);
}

TEST(eviction_spares_the_own_stream_and_a_stream_with_a_recent_message)
{
    start();
    publish(1);
    holds(0, 0, 1);
    pass_calm_ms(10);
    hears_of(OTHER, 0);
    pass_calm_ms(10);
    run_arrives(0, 0, 1, 1);
    fill_until_one_is_evicted();
    ck_assert(knows(KEY) && !knows(OTHER));
    ck_assert_uint_eq(own_stream(tree())->next, 1);
}

TEST(an_evicted_stream_reports_its_loss_and_is_not_fetched_again)
{
    start();
    holds(0, 0, 9);
    fill_until_one_is_evicted();
    ck_assert_int_eq(anonymous_losses_within(200), 9);
    announces(0,
              (struct hs_announcement){
                  .flags = HS_TREE_SINCE_JOIN, .next = 9, .held_n = 9, .age_ms = 210},
              0);
    ck_assert_uint_eq(stream()->next, 9);
}

TEST(after_an_hour_only_an_ended_stream_gives_up_its_place)
{
    start();
    uint64_t tickets = ~tree_key_of(s.core, 1);
    publish(1);
    hears_of(tickets, HS_TREE_TICKETS);
    hears_of(KEY, HS_TREE_ENDED);
    solo_tick(&s, REMEMBER_MS);
    hears_of(OTHER, 0);
    ck_assert(knows(tickets) && knows(OTHER) && !knows(KEY));
    ck_assert_uint_eq(own_stream(tree())->next, 1);
}

TEST(a_stream_that_ended_before_the_join_is_dropped_if_old_or_if_room_is_short)
{
    struct hs_announcement a = {.flags = HS_TREE_ENDED | HS_TREE_IDLE,
                                .next = 3,
                                .age_ms = 2 * REMEMBER_MS,
                                .idle_ms = REMEMBER_MS};

    start();
    announces(0, a, 0);
    ck_assert(!knows(KEY));
    for (uint32_t i = 0; i < tree()->streams_max / 2; i++)
        hears_of(FIRST_FILLER + i, 0);
    a.idle_ms = 1000;
    announces(0, a, 0);
    ck_assert(!knows(KEY));
}

TEST(a_stream_of_unknown_age_starts_at_its_present_position)
{
    start();
    solo_tick(&s, (int64_t)UINT32_MAX + 1000); /* the age no longer reaches back to the join */
    announces(0, (struct hs_announcement){.next = 9, .held_n = 9, .age_ms = UINT32_MAX}, 0);
    ck_assert_uint_eq(stream()->next, 9);
}

TEST(a_peer_that_knows_an_earlier_end_is_told_the_later_end)
{
    uint64_t told = 0;

    start_with_peers(solo_topo(NODES), 1);
    announces(0, (struct hs_announcement){.flags = HS_TREE_ENDED, .next = 9}, 0);
    pass_calm_ms(500);
    announces(0, (struct hs_announcement){.flags = HS_TREE_ENDED, .next = 4}, 0);
    for (int ms = 0; ms < 400 && told == 0; ms += 10) {
        pass_calm_ms(10);
        told = announced_to(0).next;
    }
    ck_assert_uint_eq(told, 9);
}

TEST(a_new_peer_does_not_hear_of_a_former_members_stream_after_an_hour)
{
    start();
    holds(0, 0, 1);
    run_arrives(0, 0, 1, 1);
    solo_tick(&s, REMEMBER_MS);
    connect_peer(PEERS);
    ck_assert_uint_eq(tree_flags_to(PEERS), HS_TREE_RESET | HS_TREE_KEY_SUMS);
    ck_assert_uint_eq(announced_to(PEERS).key, 0);
}

/* Peer 0 announces MANY streams with one message each, a hundred to a frame. */
static void start_with_many_streams(struct hs_announcement a)
{
    uint32_t len = HS_TREE_HDR_LEN;

    s.opts.nodes_max = MANY / 2;
    start_with_peers(solo_topo(NODES), 1);
    a.incarnation = INCARNATION;
    a.next = 1;
    for (a.key = MANY; a.key > 0; a.key--) {
        len += put_announcement(s.frame + len, a);
        if (a.key % 100 == 1) {
            hs_wire_finish_tree(s.frame, 0, USUAL_FLAGS, len);
            solo_frame(&s, link_of(0), len);
            len = HS_TREE_HDR_LEN;
        }
    }
}

TEST(losses_beyond_the_notes_of_one_step_are_reported_later)
{
    start_with_many_streams((struct hs_announcement){.flags = HS_TREE_ENDED});
    ck_assert_int_eq(anonymous_losses_within(1000), MANY);
}

static uint32_t announcements_to(uint32_t k)
{
    uint32_t n = 0;

    for (const struct hs_action *a = s.acts.v; a < s.acts.v + s.acts.n; a++) {
        struct hs_announcement found;
        struct hs_view v;
        if (a->type != HS_ACT_SEND || a->send.link.ix != link_of(k).ix ||
            hs_wire_check(s.acts.bytes + a->send.off, a->send.len, &v) != HS_WIRE_OK ||
            v.type != HS_MSG_TREE)
            continue;
        for (uint32_t off = HS_TREE_HDR_LEN; hs_wire_announcement_next(&v, &off, &found);)
            n++;
    }
    return n;
}

TEST(announcements_beyond_one_frame_follow_in_the_next_step)
{
    start_with_many_streams((struct hs_announcement){.age_ms = 1});
    connect_peer(1);
    pass_calm_ms(990);
    solo_tick(&s, 10); /* the peer has sent no digest for a second */
    uint32_t first_n = announcements_to(1);
    ck_assert_uint_lt(first_n, MANY);
    ck_assert_int_le(hs_core_next_tick(s.core).ms, s.now.mono.ms);
    solo_tick(&s, 0);
    ck_assert_uint_eq(first_n + announcements_to(1), MANY);
}

FIXTURE(.setup = configure, .teardown = teardown);
