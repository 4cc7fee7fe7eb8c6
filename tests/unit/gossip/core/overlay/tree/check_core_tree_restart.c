/* A publisher's streams across restarts, and next to other processes with the same node ID. */
/* test: group=compute jobs=quick,asan-nightly */
#include "tree_steps.h"

static void restart_with(struct hs_topo_stream saved)
{
    struct hs_topo *boot = solo_topo(NODES);

    boot->last_stream = saved;
    start_with_peers(boot, 1);
}

static void start_fleet_member(uint32_t contacts_n)
{
    s.conf.reap_after_ms = 3600000;
    s.conf.cluster_name = 1;
    s.conf.watch_only = true;
    solo_start(&s, solo_topo(1 + contacts_n));
}

TEST(the_last_stream_has_the_count_and_the_times_of_its_messages_for_an_hour)
{
    start_with_peers(solo_topo(NODES), 1);
    ck_assert_uint_eq(hs_core_last_stream(s.core).messages_n, 0);
    int64_t first_ms = s.now.wall.ms;
    publish(1);
    pass_calm_ms(30);
    publish(1);
    struct hs_topo_stream last = hs_core_last_stream(s.core);
    ck_assert_uint_eq(last.incarnation, own_stream(tree())->incarnation);
    ck_assert_uint_eq(last.messages_n, 2);
    ck_assert_int_eq((int64_t)last.first_ms, first_ms);
    ck_assert_int_eq((int64_t)last.last_ms, first_ms + 30);
    solo_tick(&s, REMEMBER_MS);
    ck_assert_uint_eq(hs_core_last_stream(s.core).messages_n, 0);
}

TEST(a_saved_stream_is_announced_and_outbid_even_if_the_clock_was_set_back)
{
    uint64_t now_ms = (uint64_t)s.now.wall.ms, future = now_ms + 1000000;

    restart_with((struct hs_topo_stream){future, 7, now_ms - 5000, now_ms - 1000});
    ck_assert_uint_eq(announced_to(0).incarnation, future);
    ck_assert_uint_eq(announced_to(0).next, 7);
    ck_assert_uint_eq(announced_to(0).held_n, 0);
    ck_assert_uint_eq(announced_to(0).age_ms, 5000);
    publish(1);
    ck_assert_uint_gt(own_stream(tree())->incarnation, future);
}

static const struct {
    uint64_t incarnation, messages_n, idle_ms;
} unusable[] = {{1, HS_TREE_NUMBER_MAX, 0}, {HS_TREE_NUMBER_MAX - 1, 7, 0}, {1, 7, REMEMBER_MS}};

TEST(an_impossible_or_expired_saved_stream_is_ignored, .loops = 3)
{
    uint64_t last_ms = (uint64_t)s.now.wall.ms - unusable[_i].idle_ms;

    restart_with((struct hs_topo_stream){unusable[_i].incarnation, unusable[_i].messages_n, last_ms,
                                         last_ms});
    ck_assert_uint_eq(tree()->streams_n, 0);
}

TEST(an_incarnation_that_cannot_be_outbid_does_not_end_the_own_stream)
{
    start_with_peers(solo_topo(NODES), 1);
    publish(1);
    uint64_t incarnation = own_stream(tree())->incarnation;
    announces(0,
              (struct hs_announcement){.key = tree_key_of(s.core, SELF),
                                       .incarnation = HS_TREE_NUMBER_MAX - 1},
              0);
    publish(1);
    ck_assert_uint_eq(own_stream(tree())->incarnation, incarnation);
    ck_assert_uint_eq(own_stream(tree())->next, 2);
}

static const struct hs_announcement contradictions[] = {{.next = 2},
                                                        {.next = 1, .flags = HS_TREE_ENDED}};

TEST(a_peer_that_is_ahead_of_the_own_stream_or_has_ended_it_causes_a_new_stream, .loops = 2)
{
    struct hs_announcement a = contradictions[_i];

    start_with_peers(solo_topo(NODES), 1);
    pass_calm_ms(10);
    publish(1);
    a.key = own_stream(tree())->key;
    a.incarnation = own_stream(tree())->incarnation;
    announces(0, a, 0);
    publish(1);
    ck_assert_uint_gt(own_stream(tree())->incarnation, a.incarnation);
    ck_assert_uint_eq(own_stream(tree())->next, 1);
}

TEST(the_ticket_stream_of_an_earlier_process_is_outbid, .loops = 2)
{
    bool is_shared = _i == 1;

    start_with_peers(solo_topo(NODES), 1);
    publish_waits(HS_PUBLISH_MAX);
    const struct stream *tickets = source_of(tree(), true);
    struct hs_announcement a = {
        .flags = HS_TREE_TICKETS, .key = tickets->key, .incarnation = tickets->incarnation + 1000};
    if (is_shared)
        follows(0, tickets, 1);
    announces(0, a, 0);
    /* A stream that a peer already follows keeps its incarnation until the next ticket. */
    ck_assert_int_eq(source_of(tree(), true)->incarnation > a.incarnation, !is_shared);
    solo_command(&s, (struct hs_cmd){.type = HS_CMD_FLUSH});
    ck_assert_uint_gt(source_of(tree(), true)->incarnation, a.incarnation);
}

TEST(clones_that_publish_in_the_same_millisecond_have_different_incarnations)
{
    start_fleet_member(0);
    publish(1);
    uint64_t first = own_stream(tree())->incarnation;
    solo_fini(&s);
    configure();
    s.opts.seed++;
    start_fleet_member(0);
    publish(1);
    ck_assert_uint_ne(own_stream(tree())->incarnation, first);
}

static const struct {
    int64_t by_age_ms, by_clock_ms; /* from the start of this process to that of the stream */
    bool is_echo;
} twins[] = {{0, 0, true}, {1, 0, true}, {0, 1, true}, {1, 1, false}};

TEST(a_stream_with_the_own_id_is_a_clones_only_if_its_age_and_its_clock_agree, .loops = 4)
{
    start_fleet_member(0);
    struct stream twin = {.key = tree_key_of(s.core, SELF),
                          .incarnation = (uint64_t)(s.now.wall.ms + twins[_i].by_clock_ms) << 16,
                          .born_at = s.now.mono.ms + twins[_i].by_age_ms};

    pass_calm_ms(100);
    ck_assert_int_eq(tree_may_be_echo(s.core, &twin), twins[_i].is_echo);
    twin.key++;
    ck_assert(!tree_may_be_echo(s.core, &twin));
}

TEST(a_node_that_gives_up_its_id_ends_both_of_its_streams)
{
    start_with_peers(solo_topo(NODES), 1);
    publish(1);
    publish_waits(HS_PUBLISH_MAX);
    const struct stream *messages = own_stream(tree()), *tickets = source_of(tree(), true);
    core_tree_end_own(s.core);
    hs_core_check(s.core);
    ck_assert(messages->has_ended && tickets->has_ended);
    ck_assert_uint_lt(hs_core_publish_window(s.core), WINDOW_MAX);
}

TEST(a_lone_fleet_member_waits_for_a_reader_only_if_it_has_contacts, .loops = 2)
{
    start_fleet_member((uint32_t)_i);
    publish(1);
    ck_assert_int_eq(hs_core_is_flushed(s.core), _i == 0);
}

FIXTURE(.setup = configure, .teardown = teardown);
