/* A relay in a broadcast tree: delivery, forwarding, repair and the limits. */
/* test: group=compute jobs=quick,asan-nightly */
#include "tree_solo.h"

enum { RESENDS = HS_TREE_PARENT | HS_TREE_RESEND, LARGE = 500 * 1000 };

/* Peer 0 is the parent, and has sent the first two messages. */
static void setup_child(void)
{
    setup();
    holds(0, 0, 2);
    ck_assert_uint_eq(announced_to(0).flags, RESENDS | HS_TREE_IDLE);
    ck_assert_uint_eq(run_arrives(0, 0, 2, 1), 2);
}

TEST(a_message_is_delivered_once_and_never_after_a_gap)
{
    ck_assert_uint_eq(run_arrives(1, 0, 2, 1), 0);
    ck_assert_uint_eq(counted(COUNT_tree_duplicates), 2);
    ck_assert_uint_eq(run_arrives(1, 3, 1, 1), 0);
    ck_assert_uint_eq(run_arrives(0, 1, 4, 1), 3);
    ck_assert_uint_eq(s.core->received[HS_MSG_PUBLISH], 5);
}

TEST(only_children_get_payloads_and_the_others_one_prompt_offer)
{
    ck_assert_uint_eq(announced_to(1).next, 2);
    ck_assert_uint_eq(announced_to(2).next, 2);
    ck_assert_uint_eq(solo_count(&s, HS_ACT_RELAY), 0);
    grafts(1, 0);
    ck_assert_uint_eq(relayed_to(1), 2);
    run_arrives(0, 2, 3, 1);
    ck_assert_uint_eq(relayed_to(1), 3);
    ck_assert_uint_eq(s.acts.n, 2);
    holds(1, 0, 5);
    run_arrives(0, 5, 1, 1);
    ck_assert_uint_eq(solo_count(&s, HS_ACT_RELAY), 0);
}

TEST(announcements_reach_every_peer_but_the_sender_and_then_the_timer_stops)
{
    uint32_t told = 0;

    run_arrives(0, 2, 1, 1);
    for (int ms = 0; ms < PEERS * 160; ms += 10) {
        pass_calm_ms(10);
        for (uint32_t k = 0; k < PEERS; k++)
            told |= announced_to(k).next == 3 ? peer_bit(k) : 0;
    }
    ck_assert_uint_eq(told, peer_bit(1) | peer_bit(2));
    ck_assert_int_eq(core_tree_tick_at(s.core), NEVER);
}

TEST(a_node_whose_parent_closes_asks_all_peers_at_once)
{
    close_peer(0);
    ck_assert_uint_eq(announced_to(1).flags, HS_TREE_ORPHAN | HS_TREE_SINCE_JOIN);
    holds(1, 3, 9);
    ck_assert_uint_eq(stream()->parent, NO_PEER);
    holds(2, 2, 9);
    ck_assert_uint_eq(announced_to(2).flags, RESENDS);
    ck_assert_uint_eq(announced_to(2).next, 2);
}

TEST(a_peer_without_a_parent_hears_of_messages_at_once)
{
    announces(1, (struct hs_announcement){.flags = HS_TREE_ORPHAN, .next = 1}, 0);
    ck_assert_uint_eq(announced_to(1).next, 2);
    announces(1, (struct hs_announcement){.flags = HS_TREE_ORPHAN, .next = 2}, 0);
    run_arrives(0, 2, 1, 1);
    ck_assert_uint_eq(announced_to(1).next, 3);
    ck_assert_uint_eq(announced_to(2).key, 0);
}

TEST(a_silent_parent_is_replaced_after_the_repair_period)
{
    holds(1, 0, 9);
    pass_calm_ms(REPAIR_MS - 10);
    ck_assert_uint_eq(stream()->parent, 0);
    pass_calm_ms(200);
    ck_assert_uint_eq(stream()->parent, 1);
    ck_assert_uint_eq(counted(COUNT_tree_repairs), 1);
    pass_calm_ms(3000);
    ck_assert_uint_le(counted(COUNT_tree_repairs), 4);
}

TEST(messages_that_no_peer_holds_are_skipped_and_counted)
{
    ck_assert_uint_eq(run_arrives(0, 20, 1, 1), 0);
    holds(1, 10, 21);
    pass_calm_ms(500);
    ck_assert_uint_eq(counted(COUNT_mesh_relays_dropped), 0);
    pass_calm_ms(300);
    ck_assert_uint_eq(stream()->parent, 1);
    ck_assert_uint_eq(run_arrives(1, 12, 1, 1), 1);
    ck_assert_uint_eq(s.acts.v[0].type, HS_ACT_NOTE); /* the notice precedes the delivery */
    ck_assert_uint_eq(s.acts.v[0].note.what, HS_NOTE_MISSED);
    ck_assert_uint_eq(counted(COUNT_mesh_relays_dropped), 10);
}

TEST(a_new_incarnation_ends_the_old_stream_and_counts_its_rest)
{
    holds(1, 0, 9);
    announces(2, (struct hs_announcement){.incarnation = INCARNATION + 1}, 0);
    ck_assert_uint_eq(counted(COUNT_mesh_relays_dropped), 7);
    ck_assert_uint_eq(run_arrives(0, 0, 1, 1), 0);
    holds(0, 0, 9);
    ck_assert_uint_eq(announced_without(0, HS_TREE_ENDED).incarnation, INCARNATION + 1);
}

TEST(a_stream_older_than_this_node_starts_at_its_present_position)
{
    announces(0, (struct hs_announcement){.key = 9, .next = 50, .held_n = 50, .age_ms = 1}, 0);
    ck_assert_uint_eq(tree_stream_find(tree(), 9)->next, 50);
    ck_assert_uint_eq(counted(COUNT_mesh_relays_dropped), 0);
}

TEST(a_link_takes_runs_only_as_far_as_they_are_acknowledged)
{
    uint32_t relayed_n = 0;

    grafts(1, 2);
    for (uint64_t i = 2; i < 8; i++) {
        run_arrives(0, i, 1, LARGE);
        relayed_n += relayed_to(1);
    }
    ck_assert_uint_eq(relayed_n, 3);
    grafts(1, 2);
    ck_assert_uint_eq(relayed_to(1), 0);
    announces(1, (struct hs_announcement){.flags = HS_TREE_PARENT, .next = 3}, LARGE);
    ck_assert_uint_eq(relayed_to(1), 1);
    pass_calm_ms(2000);
    grafts(1, 3); /* the runs were dropped on their way */
    ck_assert_uint_eq(relayed_to(1), 3);
}

/* With peers that keep up, and with one that does not. */
TEST(the_buffer_grows_only_for_a_peer_that_is_behind, .loops = 2)
{
    for (uint64_t i = 2; i < 40; i++) {
        run_arrives(0, i, 1, LARGE);
        holds(1, i, i + 1);
        holds(2, 0, _i == 0 ? i + 1 : 0);
    }
    ck_assert_uint_eq(tree()->blocks_n, _i == 0 ? 5 : 8);
    ck_assert_uint_eq(stream()->oldest, 40 - 2 * tree()->blocks_n);
}

TEST(a_run_expires_after_a_minute)
{
    solo_tick(&s, RETENTION_MS);
    holds(1, 0, 0);
    ck_assert_uint_eq(stream()->oldest, 0);
    solo_tick(&s, 1);
    grafts(1, 0);
    ck_assert_uint_eq(relayed_to(1), 0);
    ck_assert_uint_eq(tree()->blocks_n, 0);
}

TEST(a_full_table_forgets_the_idlest_stream)
{
    pass_calm_ms(10);
    for (uint64_t key = 100; key < 100 + tree()->streams_max; key++)
        announces(0, (struct hs_announcement){.key = key}, 0);
    ck_assert_uint_eq(counted(COUNT_tree_streams_evicted), 1);
    ck_assert_ptr_null(tree_stream_find(tree(), KEY));
}

TEST(a_neighbour_beyond_the_limit_gets_the_next_free_place)
{
    for (uint32_t k = PEERS; k <= PEERS_MAX; k++)
        connect_peer(k);
    ck_assert_uint_eq(counted(COUNT_tree_peers_full), 1);
    ck_assert_uint_eq(announced_to(PEERS_MAX).key, 0);
    close_peer(1);
    ck_assert_uint_eq(announced_to(PEERS_MAX).next, 2);
}

TEST(a_peer_that_starts_afresh_is_no_child_and_hears_everything_again)
{
    grafts(1, 2);
    hs_wire_finish_tree(s.frame, 0, USUAL_FLAGS | HS_TREE_RESET, HS_TREE_HDR_LEN);
    solo_frame(&s, link_of(1), HS_TREE_HDR_LEN);
    ck_assert_uint_eq(announced_to(1).next, 2);
    ck_assert_uint_eq(stream()->children, 0);
}

TEST(a_reset_node_forgets_all_streams)
{
    ck_assert_int_eq(solo_command(&s, (struct hs_cmd){.type = HS_CMD_RESET}), HS_CMD_OK);
    ck_assert_ptr_null(tree_stream_find(tree(), KEY));
    ck_assert_uint_eq(tree()->blocks_n, 0);
}

/* Lets time pass, and returns the number of messages that notes report as missed. */
static int64_t reported_within(int64_t ms, const struct hs_node_id *publisher)
{
    int64_t n = 0;

    for (; ms > 0; ms -= 10) {
        pass_calm_ms(10);
        for (const struct hs_action *a = s.acts.v; a < s.acts.v + s.acts.n; a++)
            if (a->type == HS_ACT_NOTE && a->note.what == HS_NOTE_MISSED &&
                memcmp(&a->note.id, publisher, sizeof(a->note.id)) == 0)
                n += a->note.number;
    }
    return n;
}

TEST(the_end_of_a_removed_members_stream_is_reported_once_with_its_id)
{
    struct hs_node_id id = s.core->hot[NODES - 1].id;
    struct hs_announcement a = {.key = tree_key_of(s.core, NODES - 1)};

    announces(0, a, 0);
    ck_assert_int_eq(solo_command(&s, (struct hs_cmd){.type = HS_CMD_FORGET, .id = id}), HS_CMD_OK);
    a.flags = HS_TREE_ENDED;
    a.next = 7;
    announces(0, a, 0);
    announces(1, a, 0);
    ck_assert_int_eq(reported_within(500, &id), 7);
}

TEST(the_stream_of_a_former_member_gives_way_after_an_hour_and_is_not_replayed)
{
    solo_tick(&s, REMEMBER_MS);
    announces(0, (struct hs_announcement){.key = 9}, 0);
    ck_assert_uint_eq(tree()->streams_n, 1);
    announces(0, (struct hs_announcement){.next = 2, .held_n = 2, .age_ms = REMEMBER_MS}, 0);
    ck_assert_uint_eq(stream()->next, 2);
    ck_assert_uint_eq(counted(COUNT_mesh_relays_dropped), 0);
}

TEST(a_new_member_is_offered_the_messages_since_it_joined)
{
    pass_calm_ms(100);
    run_arrives(0, 2, 3, 1);
    connect_peer(PEERS);
    struct hs_announcement a = announced_to(PEERS);

    ck_assert_uint_eq(a.held_n, 3);
    a.key = 9;
    a.age_ms = 5000;
    announces(0, a, 0);
    ck_assert_uint_eq(tree_stream_find(tree(), 9)->next, 2);
}

TEST(a_backlog_withholds_acknowledgements_until_it_ends)
{
    solo_command(&s, (struct hs_cmd){.type = HS_CMD_BACKLOG, .has_backlog = true});
    run_arrives(0, 2, 1, LARGE);
    pass_calm_ms(1000);
    ck_assert_uint_gt(tree()->peers[0].received, LARGE);
    solo_command(&s, (struct hs_cmd){.type = HS_CMD_BACKLOG});
    ck_assert_uint_eq(tree()->peers[0].received, 0);
}

TEST(a_lent_block_is_not_reused)
{
    s.acts.lent_blocks = 1;
    for (uint64_t i = 2; i < 40; i++)
        run_arrives(0, i, 1, LARGE);
    ck_assert_uint_eq(tree()->places, 0x1fe);
}

TEST(a_slow_link_costs_one_repair_while_bytes_arrive)
{
    holds(0, 0, 9);
    holds(1, 0, 9);
    for (int i = 0; i < 50; i++) {
        solo_step(&s, &(struct hs_event){.type = HS_EV_RECEIVING,
                                         .receiving = link_of(stream()->parent)});
        ck_assert_uint_ge(solo_count(&s, HS_ACT_SEND), 1);
        pass_calm_ms(100);
    }
    ck_assert_uint_eq(counted(COUNT_tree_repairs), 1);
    pass_calm_ms(1200);
    ck_assert_uint_eq(counted(COUNT_tree_repairs), 2);
}

TEST(other_traffic_does_not_delay_a_repair_until_the_message_expires)
{
    holds(0, 0, 9);
    holds(1, 0, 9);
    for (int ms = 0; ms < RETENTION_MS * 2 / 3; ms += 500) {
        solo_step(&s, &(struct hs_event){.type = HS_EV_RECEIVING,
                                         .receiving = link_of(stream()->parent)});
        pass_calm_ms(500);
    }
    ck_assert_uint_eq(counted(COUNT_tree_repairs), 2);
}

TEST(a_stream_that_ended_before_the_join_is_passed_on_and_is_no_loss)
{
    struct hs_announcement a = {
        .flags = HS_TREE_ENDED | HS_TREE_IDLE, .key = 9, .age_ms = 9000, .idle_ms = 5000};

    for (a.next = 3; a.next <= 4; a.next++)
        announces(0, a, 0);
    const struct stream *ended = tree_stream_find_exact(tree(), 9, INCARNATION);

    ck_assert_ptr_nonnull(ended);
    ck_assert_uint_eq(ended->next, 4);
    ck_assert_int_eq(ended->active_at, s.now.mono.ms - 5000);
    ck_assert_uint_eq(counted(COUNT_mesh_relays_dropped), 0);
}

TEST(stable_runs_need_no_announcement_to_free_their_block)
{
    for (stable = 2; stable < 40; stable++)
        run_arrives(0, stable, 1, LARGE);
    stable = 0;
    ck_assert_uint_eq(tree()->blocks_n, 2);
}

FIXTURE(.setup = setup_child, .teardown = teardown, .timeout_s = 120);
