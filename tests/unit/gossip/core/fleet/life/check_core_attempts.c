/* check_core_attempts.c - what a fleet member does with the node that answers at an address. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_fleet.h"

enum { SEED = 9, ROUND_MS_MAX = 8000 };

static void set_up(void)
{
    prepare_fleet();
    s.conf.has_seeds = s.conf.admits_unnamed = true;
}

/* Connects a new node to a seed whose reactions the test writes. */
static struct hs_link connect_to_seed(void)
{
    peers[SEED].host = HOST_SILENT;
    start_with(0);
    set_seed(SEED);
    return accepts(SEED);
}

static bool has_own_record(uint32_t i)
{
    return peers[i].got_items[HS_ITEM_MEMBER] > 0;
}

enum { STRANGER, NAMED_NODE, UNNAMED_NODE, OCCUPANTS };

TEST(a_stranger_at_a_contact_is_met_only_if_it_is_a_member_of_this_fleet, .loops = OCCUPANTS)
{
    start_from(nodes_conf(1));
    peers[1].id = peers[SEED].id;
    if (_i != STRANGER)
        make_cluster_node(1, _i == NAMED_NODE ? NAME : 0, HS_MESH_SPARSE);
    joins(2);
    run(FLUSH_MS);
    ck_assert_uint_eq(peers[1].got[HS_MSG_PING], 1);
    ck_assert_int_eq(is_listed(1), _i == STRANGER);
    ck_assert_int_eq(has_own_record(1), _i == STRANGER);
}

enum { REINSTALLED, OTHER_FLEET, UNNAMED, NAMED, HAS_LEFT, FORGOTTEN, SUCCESSORS };

TEST(a_new_node_at_a_members_address_is_admitted_only_if_it_fits_the_fleet, .loops = SUCCESSORS)
{
    start_calm(2);
    if (_i == FORGOTTEN) {
        joins(SEED);
        forget(SEED);
    }
    crashes(2);
    run(TIMEOUT_MS);
    peers[2].host = HOST_ANSWERS;
    peers[2].id = peers[SEED].id;
    if (_i == OTHER_FLEET)
        peers[2].life.cluster_name = OTHER_NAME;
    if (_i == UNNAMED || _i == NAMED)
        make_cluster_node(2, _i == NAMED ? NAME : 0, HS_MESH_CAPABLE);
    if (_i == HAS_LEFT)
        peers[2].abilities = HS_ABLE_SLOTLESS | HS_NAMED_LEFT;
    RUN_UNTIL(COUNTER(id_mismatch) > 0);
    run(FLUSH_MS);
    ck_assert_int_eq(is_listed(2), _i == REINSTALLED);
}

static struct hs_gossip referral_to(uint32_t i)
{
    return (struct hs_gossip){
        .id = peers[i].id, .ip = peers[i].ip, .port = 7000, .cport = (uint16_t)(CPORT + i)};
}

TEST(the_first_three_referrals_with_a_valid_address_are_dialled)
{
    struct hs_gossip gossip[6];

    for (uint32_t i = 1; i <= 6; i++) {
        gossip[i - 1] = referral_to(i);
        peers[i].host = HOST_REFUSES;
    }
    gossip[0].cport = 0;
    gossip[1].ip = "host";
    peers[SEED].gossip = gossip;
    peers[SEED].gossip_n = 6;
    hello(connect_to_seed(), HS_MSG_PONG);
    run(FLUSH_MS);
    for (uint32_t i = 1; i <= 6; i++)
        ck_assert_uint_eq(peers[i].dials_n, i >= 3 && i <= 5);
}

TEST(an_overloaded_referral_does_not_pause_the_seeds)
{
    struct hs_gossip gossip = referral_to(1);

    peers[1].host = HOST_SILENT;
    peers[SEED].gossip = &gossip;
    peers[SEED].gossip_n = 1;
    hello(connect_to_seed(), HS_MSG_PONG);
    run(2000);
    dial_fails(1, (struct hs_event){.dial_failed.outcome = HS_DIAL_SHED});
    run(1000);
    ck_assert_uint_eq(peers[SEED].dials_n, 2);
}

TEST(a_repeated_reply_causes_no_second_introduction)
{
    struct hs_link l = connect_to_seed();

    hello(l, HS_MSG_PONG);
    hello(l, HS_MSG_PONG);
    ck_assert_uint_eq(peers[SEED].got_items[HS_ITEM_MEMBER], 1);
}

enum { INVALID_ID, SEED_LEAVES, WE_LEAVE, REASONS };

TEST(an_invalid_id_or_a_leave_on_either_side_ends_the_attempt, .loops = REASONS)
{
    struct hs_link l = connect_to_seed();

    if (_i == INVALID_ID)
        peers[SEED].id.hex[0] = '!';
    if (_i == SEED_LEAVES)
        peers[SEED].abilities |= HS_NAMED_LEFT;
    if (_i == WE_LEAVE)
        command((struct hs_cmd){.type = HS_CMD_LEAVE, .is_stopping = true});
    hello(l, HS_MSG_PONG);
    ck_assert(!is_up(l));
    ck_assert(!has_own_record(SEED));
    ck_assert(view()->seeds.has_failed[0]);
}

TEST(a_seed_that_closes_the_connection_fails_without_a_timeout)
{
    closes(connect_to_seed());
    run(FLUSH_MS);
    ck_assert(view()->seeds.has_failed[0]);
    ck_assert_uint_eq(COUNTER(handshake_timeouts), 0);
}

TEST(a_seed_that_answers_without_admitting_this_node_postpones_a_new_list, .loops = 2)
{
    bool answers = _i == 1;

    s.conf.keep_ms = 5000;
    struct hs_link l = connect_to_seed();

    if (answers)
        hello(l, HS_MSG_PONG);
    run(2 * s.conf.keep_ms);
    ck_assert_uint_eq(COUNTER(handshake_timeouts), 1);
    ck_assert_int_eq(view()->has_list, !answers);
}

TEST(a_seed_whose_record_arrives_by_relay_has_not_failed)
{
    struct hs_link l = connect_to_seed();

    hello(l, HS_MSG_PONG);
    closes(l);
    joins(1);
    record_arrives(SEED);
    run(FLUSH_MS);
    ck_assert_uint_eq(view()->nodes_n, 3);
    ck_assert_uint_eq(view()->seeds.failures_n, 0);
}

TEST(a_stub_of_the_seed_does_not_complete_the_attempt)
{
    hello(connect_to_seed(), HS_MSG_PONG);
    joins(1);
    peers[SEED].version++;
    record_arrives(SEED);
    run(TIMEOUT_MS + FLUSH_MS);
    ck_assert_uint_eq(view()->seeds.failures_n, 1);
}

TEST(a_failed_member_that_answers_as_a_seed_is_asked_to_be_a_neighbour)
{
    struct hs_link l = connect_to_seed();

    joins(1);
    failed_record_arrives(SEED, 0);
    hello(l, HS_MSG_PONG);
    ck_assert(is_up(l));
    ck_assert_uint_eq(peers[SEED].asks_n, 1);
    ck_assert_uint_eq(peers[SEED].got[HS_MSG_MEET], 0);
}

TEST(a_meet_is_repeated_for_a_node_timeout, .loops = 2)
{
    bool starts_in_time = _i == 1;

    peers[SEED].host = HOST_REFUSES;
    start_with(0);
    meet(SEED, false);
    run(TIMEOUT_MS - BEAT_MS);
    ck_assert_uint_gt(peers[SEED].dials_n, 5);
    if (starts_in_time)
        peers[SEED].host = HOST_ANSWERS;
    run(2 * BEAT_MS);
    ck_assert_int_eq(is_listed(SEED), starts_in_time);
    ck_assert_uint_eq(peers[SEED].got[HS_MSG_MEET], starts_in_time);
    ck_assert_uint_eq(script.notes[HS_NOTE_MEET_UNANSWERED], !starts_in_time);
    ck_assert_uint_eq(view()->nodes_n, 1U + starts_in_time);
}

TEST(meets_beyond_the_limit_of_attempts_wait_for_their_turn)
{
    enum { MET = 3 * ATTEMPTS_MAX };

    start_with(0);
    for (uint32_t i = 1; i <= MET; i++)
        meet(i, false);
    run(BEAT_MS);
    for (uint32_t i = 1; i <= MET; i++)
        ck_assert(is_listed(i) && peers[i].got[HS_MSG_MEET] == 1);
}

TEST(a_failed_tls_handshake_is_shown_only_until_the_node_has_joined)
{
    silence(SEED, SEED);
    start_with(0);
    set_seed(SEED);
    dial_fails(SEED, (struct hs_event){.dial_failed.outcome = HS_DIAL_REJECTED});
    ck_assert(view()->is_rejected);
    run(BEAT_MS);
    joins(1);
    ck_assert(!view()->is_rejected);
    ck_assert_uint_eq(peers[SEED].dials_n, 2);
    dial_fails(SEED, (struct hs_event){.dial_failed.outcome = HS_DIAL_REJECTED});
    ck_assert(!view()->is_rejected);
}

FIXTURE(.setup = set_up, .teardown = stop);
