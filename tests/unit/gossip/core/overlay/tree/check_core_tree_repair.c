/* A relay's unusual cases: runs that it must not take, gaps without a holder, and its buffer. */
/* test: group=compute jobs=quick,asan-nightly */
#include "tree_steps.h"

enum { LARGE = 500 * 1000, BLOCKS = 8, BLOCKS_HEALTHY = 5 };

static void receiving(uint32_t k)
{
    solo_step(&s, &(struct hs_event){.type = HS_EV_RECEIVING, .receiving = link_of(k)});
}

TEST(a_run_needs_an_announced_stream_and_a_peer)
{
    ck_assert_uint_eq(run_arrives(0, 0, 1, 1), 0);
    holds(0, 0, 1);
    connect_without_greeting(PEERS);
    ck_assert_uint_eq(run_arrives(PEERS, 0, 1, 1), 0);
    ck_assert_uint_eq(run_arrives(0, 0, 1, 1), 1);
}

TEST(a_peer_cannot_extend_the_own_stream)
{
    publish(1);
    const struct stream *own = own_stream(tree());
    ck_assert(!is_run_delivered(
        from_peer(0), (struct hs_run){.key = own->key, .incarnation = own->incarnation, .first = 1},
        zeros, 1));
    ck_assert_uint_eq(own->next, 1);
}

TEST(a_new_peer_whose_tree_frame_was_dropped_is_asked_to_start_again)
{
    connect_without_greeting(PEERS);
    holds(PEERS, 0, 1);
    ck_assert_uint_eq(tree()->streams_n, 0);
    mesh_frame(link_of(PEERS), HS_MESH_NEIGHBOUR);
    ck_assert_uint_eq(tree_flags_to(PEERS), HS_TREE_RESET | HS_TREE_KEY_SUMS);
}

TEST(a_run_that_cannot_be_delivered_is_requested_again)
{
    holds(0, 0, 1);
    ck_assert(
        !is_run_delivered((struct hs_event){.recv.link = link_of(0), .recv.cannot_deliver = true},
                          (struct hs_run){.key = KEY}, zeros, 1));
    ck_assert_uint_eq(counted(COUNT_tree_runs_refused), 1);
    pass_calm_ms(2 * (int64_t)REPAIR_MS);
    ck_assert_uint_eq(counted(COUNT_tree_repairs), 1);
    ck_assert_uint_eq(run_arrives(0, 0, 1, 1), 1);
}

TEST(a_node_with_a_backlog_does_not_blame_its_parent)
{
    holds(0, 0, 9);
    solo_command(&s, (struct hs_cmd){.type = HS_CMD_BACKLOG, .has_backlog = true});
    pass_calm_ms(1000);
    ck_assert_uint_eq(counted(COUNT_tree_repairs), 0);
}

TEST(the_bytes_of_a_long_frame_are_confirmed_only_on_an_open_link_with_streams)
{
    connect_peer(PEERS);
    receiving(PEERS);
    ck_assert_uint_eq(tree_flags_to(PEERS), 0);
    holds(PEERS, 0, 1);
    receiving(PEERS);
    ck_assert_uint_ne(tree_flags_to(PEERS) & HS_TREE_RECEIVING, 0);
    close_peer(PEERS);
    receiving(PEERS);
    ck_assert_uint_eq(tree_flags_to(PEERS), 0);
}

TEST(a_node_without_peers_reports_a_loss_only_when_the_messages_have_expired)
{
    holds(0, 0, 9);
    for (uint32_t k = 0; k < PEERS; k++)
        close_peer(k);
    for (int ms = 0; ms < RETENTION_MS - 1000; ms += 500)
        solo_tick(&s, 500);
    ck_assert_uint_eq(counted(COUNT_mesh_relays_dropped), 0);
    for (int ms = 0; ms < 2000 + SLACK_MAX_MS; ms += 500)
        solo_tick(&s, 500);
    ck_assert_uint_eq(counted(COUNT_mesh_relays_dropped), 9);
}

TEST(messages_that_the_parent_has_dropped_are_skipped)
{
    holds(0, 0, 9);
    holds(0, 4, 9);
    pass_calm_ms(1000);
    ck_assert_uint_eq(counted(COUNT_mesh_relays_dropped), 4);
    ck_assert_uint_eq(run_arrives(0, 4, 1, 1), 1);
}

/* Peer 0 sends 20 MB of a stream, and peer 1 keeps up. */
static void stream_flows(uint64_t key)
{
    announces(0, (struct hs_announcement){.key = key}, 0);
    for (uint64_t i = 0; i < 40; i++) {
        ck_assert(
            is_run_delivered(from_peer(0), (struct hs_run){.key = key, .first = i}, zeros, LARGE));
        announces(1, (struct hs_announcement){.key = key, .next = i + 1}, 0);
    }
}

TEST(the_buffer_does_not_grow_for_the_publisher_of_a_stream)
{
    stream_flows(tree_key_of(s.core, PEERS)); /* the silent peer 2 */
    ck_assert_uint_eq(tree()->blocks_n, BLOCKS_HEALTHY);
}

TEST(the_buffer_grows_after_a_peer_was_lost)
{
    holds(0, 0, 0);
    pass_calm_ms(2 * (int64_t)REPAIR_MS);
    close_peer(2);
    stream_flows(KEY);
    ck_assert_uint_eq(tree()->blocks_n, BLOCKS);
}

TEST(the_buffer_grows_on_a_publisher_without_peers)
{
    for (uint32_t k = 0; k < PEERS; k++)
        close_peer(k);
    for (int i = 0; i < BLOCKS * BLOCK_BYTES / 30000; i++)
        publish(30000);
    ck_assert_uint_eq(tree()->blocks_n, BLOCKS);
}

TEST(the_runs_of_an_ended_stream_hold_no_block)
{
    holds(0, 0, 4);
    for (uint64_t i = 0; i < 4; i++)
        run_arrives(0, i, 1, LARGE);
    ck_assert_uint_eq(tree()->blocks_n, 2);
    announces(0, (struct hs_announcement){.incarnation = INCARNATION + 1}, 0);
    ck_assert(is_run_delivered(
        from_peer(0), (struct hs_run){.key = KEY, .incarnation = INCARNATION + 1}, zeros, LARGE));
    ck_assert_uint_eq(tree()->blocks_n, 2);
}

TEST(a_block_takes_runs_for_only_a_minute)
{
    holds(0, 0, 1);
    run_arrives(0, 0, 1, 1);
    solo_tick(&s, RETENTION_MS);
    run_arrives(0, 1, 1, 1);
    ck_assert_uint_eq(tree()->blocks_n, 1);
    solo_tick(&s, 1);
    run_arrives(0, 2, 1, 1);
    ck_assert_uint_eq(tree()->blocks_n, 2);
    ck_assert_uint_eq(stream()->oldest, 1);
}

TEST(a_member_that_joined_over_a_minute_ago_is_offered_the_whole_buffer)
{
    holds(0, 0, 1);
    run_arrives(0, 0, 1, 1);
    pass_calm_ms(10);
    connect_peer(PEERS);
    solo_tick(&s, RETENTION_MS + 1);
    run_arrives(0, 1, 3, 1);
    ck_assert_uint_eq(announced_to(PEERS).held_n, 3);
}

FIXTURE(.setup = setup, .teardown = teardown);
