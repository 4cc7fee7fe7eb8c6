/* A publisher's turn for the large window, its stalled peers, and its flush before a stop. */
/* test: group=compute jobs=quick,asan-nightly */
#include "tree_steps.h"

enum { MESSAGE = 30000, RIVAL = NODES - 1 };

static bool has_large_window(void)
{
    return hs_core_publish_window(s.core) == WINDOW_MAX;
}

/* The member RIVAL draws ticket 1, which is the only turn of an 8 MiB buffer. */
static void rival_draws_ticket(uint32_t len, bool cannot_deliver)
{
    static const uint8_t ticket[9] = {[7] = 1};
    uint64_t key = ~tree_key_of(s.core, RIVAL);

    announces(
        0, (struct hs_announcement){.flags = HS_TREE_TICKETS, .key = key, .next = 1, .held_n = 1},
        0);
    ck_assert(!is_run_delivered(
        (struct hs_event){.recv.link = link_of(0), .recv.cannot_deliver = cannot_deliver},
        (struct hs_run){.key = key}, ticket, len));
}

TEST(the_ticket_of_a_forgotten_member_frees_its_turn)
{
    start_with_peers(solo_topo(NODES), PEERS);
    rival_draws_ticket(8, false);
    publish_waits(HS_PUBLISH_MAX);
    ticket_spreads(PEERS);
    pass_calm_ms(200);
    ck_assert(!has_large_window());
    forget_node(RIVAL);
    pass_calm_ms(200);
    ck_assert(has_large_window());
}

TEST(a_ticket_of_the_wrong_length_holds_no_turn)
{
    start_with_peers(solo_topo(NODES), PEERS);
    rival_draws_ticket(9, false);
    publish_waits(HS_PUBLISH_MAX);
    ticket_spreads(PEERS);
    ck_assert(has_large_window());
}

TEST(a_ticket_is_read_while_messages_cannot_be_delivered)
{
    start_with_peers(solo_topo(NODES), PEERS);
    rival_draws_ticket(8, true);
    publish_waits(HS_PUBLISH_MAX);
    ticket_spreads(PEERS);
    ck_assert(!has_large_window());
    ck_assert_uint_eq(counted(COUNT_tree_runs_refused), 0);
}

TEST(a_small_message_draws_no_ticket_while_all_turns_are_taken)
{
    start_with_peers(solo_topo(NODES), PEERS);
    rival_draws_ticket(8, false);
    publish_waits(MESSAGE);
    ck_assert_uint_eq(counted(COUNT_tree_tickets), 0);
}

TEST(a_cluster_whose_ordinary_window_is_large_draws_no_ticket)
{
    start_with_peers(solo_topo(2), 1);
    publish_waits(MESSAGE);
    ck_assert(has_large_window());
    ck_assert_uint_eq(counted(COUNT_tree_tickets), 0);
}

TEST(a_lost_ticket_is_not_a_lost_message)
{
    start_with_peers(solo_topo(NODES), PEERS);
    announces(0, (struct hs_announcement){.flags = HS_TREE_TICKETS | HS_TREE_ENDED, .next = 4}, 0);
    ck_assert_uint_eq(tree_stream_find_exact(tree(), KEY, INCARNATION)->next, 4);
    ck_assert_uint_eq(counted(COUNT_mesh_relays_dropped), 0);
}

TEST(a_stop_returns_the_ticket)
{
    start_with_peers(solo_topo(NODES), PEERS);
    publish_waits(HS_PUBLISH_MAX);
    ck_assert(!hs_core_is_flushed(s.core));
    solo_command(&s, (struct hs_cmd){.type = HS_CMD_FLUSH});
    ck_assert_uint_eq(source_of(tree(), true)->ticket, 0);
    pass_calm_ms(200);
    ck_assert(hs_core_is_flushed(s.core));
}

TEST(a_stopping_publisher_asks_again_only_while_a_peer_lacks_a_message, .loops = 2)
{
    bool has_all = _i == 1;

    start_with_peers(solo_topo(NODES), 1);
    publish(1);
    solo_command(&s, (struct hs_cmd){.type = HS_CMD_FLUSH});
    follows(0, own_stream(tree()), has_all ? 1 : 0);
    uint64_t sent_n = counted(COUNT_tree_frames_sent);
    pass_calm_ms(200);
    ck_assert_int_eq(counted(COUNT_tree_frames_sent) == sent_n, has_all);
}

TEST(a_publisher_without_links_keeps_its_message_for_the_overlay_members)
{
    start_with_peers(solo_topo(NODES), 0);
    publish(1);
    ck_assert(!hs_core_is_flushed(s.core));
    connect_peer(0);
    follows(0, own_stream(tree()), 0);
    ck_assert_uint_eq(relayed_to(0), 1);
}

TEST(a_silent_peer_counts_as_one_stall_unless_it_is_receiving_a_long_frame)
{
    start_with_peers(solo_topo(NODES), PEERS);
    for (int i = 0; i < 100 && hs_core_may_publish(s.core, 0); i++)
        publish(MESSAGE);
    ck_assert_uint_eq(hs_core_publish_stalls(s.core), 0);
    for (int ms = 0; ms < STUCK_MS; ms += 100) {
        pass_calm_ms(100);
        hs_wire_finish_tree(s.frame, 0, USUAL_FLAGS | HS_TREE_RECEIVING, HS_TREE_HDR_LEN);
        solo_frame(&s, link_of(0), HS_TREE_HDR_LEN);
    }
    ck_assert_uint_eq(hs_core_publish_stalls(s.core), PEERS - 1);
}

TEST(a_node_without_a_repair_buffer_never_delays_a_publisher_or_a_stop)
{
    s.opts.mesh_nodes = s.opts.repair_mib = 0;
    start_with_peers(solo_topo(2), 1);
    uint64_t ignored_n = counted(COUNT_unknown_sender);
    holds(0, 0, 9);
    ck_assert_uint_eq(counted(COUNT_unknown_sender), ignored_n + 1);
    solo_step(&s, &(struct hs_event){.type = HS_EV_RECEIVING, .receiving = link_of(0)});
    ck_assert_uint_eq(s.acts.n, 0);
    publish(1);
    ck_assert(hs_core_may_publish(s.core, HS_PUBLISH_MAX));
    ck_assert_int_eq(solo_command(&s, (struct hs_cmd){.type = HS_CMD_FLUSH}), HS_CMD_OK);
    ck_assert(hs_core_is_flushed(s.core));
    ck_assert_uint_eq(hs_core_publish_stalls(s.core), 0);
    ck_assert_uint_eq(hs_core_last_stream(s.core).messages_n, 0);
}

FIXTURE(.setup = configure, .teardown = teardown);
