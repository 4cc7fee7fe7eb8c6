/* check_core_hello.c - the first frames of a link: referrals, marks, and the wait for a seed. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_fleet.h"

enum { SEED = 20, JOINER = 21 };

static struct hs_view pong_for(uint32_t i)
{
    hello(connects(i), HS_MSG_PING);
    return solo_msg(&s, HS_MSG_PONG, 0);
}

static const struct {
    uint32_t neighbours_n, joiners_n;
    uint8_t asks; /* in the last joiner's PING */
    uint32_t referrals_n;
} loads[] = {{11, 1, HS_FLEET_REFERRAL, 0},
             {12, 1, HS_FLEET_REFERRAL, 3},
             {12, 1, 0, 0},
             {3, 16, HS_FLEET_REFERRAL, 0},
             {3, 17, HS_FLEET_REFERRAL, 3}};

TEST(a_member_with_12_neighbours_or_17_joiners_refers_a_joiner_to_three_members,
     .loops = ROWS(loads))
{
    bool refers = loads[_i].referrals_n > 0;

    start_with(loads[_i].neighbours_n);
    for (uint32_t k = 1; k < loads[_i].joiners_n; k++)
        pong_for(JOINER + k);
    peers[JOINER].fleet |= loads[_i].asks;
    struct hs_view pong = pong_for(JOINER);

    ck_assert_uint_eq(pong.gossip_n, loads[_i].referrals_n);
    ck_assert_uint_eq(pong.ext_n, 0);
    ck_assert_uint_eq(peers[JOINER].got_fleet, HS_FLEET_MEMBER | (refers ? HS_FLEET_REFERRAL : 0));
    ck_assert_uint_eq(COUNTER(fleet_referrals), refers);
    for (uint32_t k = 0; k < pong.gossip_n; k++) {
        uint32_t i = peer_with(hs_view_gossip(&pong, k) + HS_G_ID);
        ck_assert(i >= 1 && i <= loads[_i].neighbours_n);
        ck_assert_uint_eq(hs_get16(hs_view_gossip(&pong, k) + HS_G_CPORT), CPORT + i);
    }
}

TEST(a_member_that_suspects_everybody_gives_up_the_search_for_referrals_after_12_draws)
{
    start_with(12);
    suspect(1, 12);
    struct hs_prng dice = s.core->prng;

    peers[JOINER].fleet |= HS_FLEET_REFERRAL;
    ck_assert_uint_eq(pong_for(JOINER).gossip_n, 0);
    for (int k = 0; k < 12; k++)
        hs_prng_next(&dice);
    ck_assert_mem_eq(&dice, &s.core->prng, sizeof(dice));
}

TEST(a_stranger_hears_that_it_is_unlisted_only_one_timeout_after_this_node_has_joined)
{
    start_with(1);
    run(TIMEOUT_MS - FLUSH_MS - 1);
    pong_for(JOINER);
    ck_assert_uint_eq(extra_abilities(JOINER), 0);
    run(1);
    pong_for(JOINER);
    ck_assert_uint_eq(extra_abilities(JOINER), HS_NAMED_UNLISTED);
    pong_for(1);
    ck_assert_uint_eq(extra_abilities(1), 0);
}

enum { SEED_OF_JOINER, SEED_OF_MEMBER, CONTACT, MEMBER, TARGETS };

TEST(only_the_seed_of_a_joiner_is_asked_for_referrals, .loops = TARGETS)
{
    uint32_t target = _i == CONTACT ? 1 : SEED;

    silence(target, target);
    if (_i == CONTACT)
        start_from(nodes_conf(1));
    else
        start_with(_i != SEED_OF_JOINER);
    if (_i == MEMBER)
        record_arrives(target);
    else if (_i != CONTACT)
        set_seed(target);
    RUN_UNTIL(peers[target].dials_n > 0);
    accepts(target);
    ck_assert_uint_eq(peers[target].got_fleet,
                      HS_FLEET_MEMBER | (_i == SEED_OF_JOINER ? HS_FLEET_REFERRAL : 0));
    ck_assert_uint_eq(extra_abilities(target), 0);
}

TEST(a_referral_is_dialled_before_the_next_seed_and_becomes_the_successor_on_the_last_ring)
{
    const struct hs_gossip gossip[] = {{.ip = "10.0.0.7", .port = 7001, .cport = CPORT + 1},
                                       {.ip = "10.0.0.8", .port = 7002, .cport = CPORT + 2}};

    silence(1, SEED + 1);
    start_with(0);
    set_seeds((struct hs_seed[]){seed_of(SEED), seed_of(SEED + 1)}, 2, true);
    uint32_t seed = next_dial();
    struct hs_link l = accepts(seed);

    peers[seed].gossip = gossip;
    peers[seed].gossip_n = 2;
    put_hello(s.frame, seed, HS_MSG_PONG, header_of(seed)); /* leaves bytes behind the next frame */
    peers[seed].gossip_n = 1;
    hello(l, HS_MSG_PONG);
    ck_assert_uint_eq(next_dial(), 1);
    ck_assert_str_eq(peers[1].dialled_ip, "10.0.0.7");
    ck_assert_uint_eq(view()->nodes[1].port, 7001);
    ck_assert_uint_eq(view()->nodes[1].tls_port, 0);
    hello(accepts(1), HS_MSG_PONG);
    add_record(1);
    mesh_frame(peers[1].out, HS_MESH_REPLY | HS_MESH_NEIGHBOUR);
    ck_assert_uint_eq(view()->nodes_n, 2);
    ck_assert_uint_eq(successor(2), 1);
}

TEST(a_trusted_member_that_answers_at_a_seeds_address_keeps_its_link)
{
    peers[SEED].id = peers[1].id;
    start_with(1);
    set_seed(SEED);
    RUN_UNTIL(peers[SEED].dials_n > 0);
    ck_assert(!is_up(peers[SEED].out));
    ck_assert_uint_eq(view()->nodes_n, 2);
    ck_assert_uint_eq(view()->seeds.failures_n, 0);
}

TEST(the_link_to_a_seed_replaces_the_pending_dial_of_the_suspect_that_answers_there)
{
    silence(2, SEED);
    peers[SEED].id = peers[2].id;
    start_with(1);
    record_arrives(2);
    ck_assert_uint_eq(next_dial(), 2);
    suspect(2, 2);
    set_seed(SEED);
    RUN_UNTIL(peers[SEED].dials_n > 0);
    hello(accepts(SEED), HS_MSG_PONG);
    ck_assert(is_up(peers[SEED].out));
    ck_assert_uint_eq(peers[SEED].asks_n, 1);
}

TEST(a_seed_has_one_timeout_after_its_reply_to_send_its_record)
{
    silence(SEED, SEED);
    start_with(0);
    set_seed(SEED);
    accepts(SEED);
    run(100);
    hello(peers[SEED].out, HS_MSG_PONG);
    ASSERT_AFTER(3000, !is_up(peers[SEED].out));
}

TEST(a_seed_that_has_answered_just_before_the_hold_time_ends_gets_15_seconds_from_the_start)
{
    s.conf.has_seeds = true;
    s.conf.keep_ms = 5000;
    silence(SEED, SEED);
    start_with(0);
    set_seeds((struct hs_seed[]){seed_of(SEED)}, 1, true);
    run(4000 - FLUSH_MS);
    hello(accepts(SEED), HS_MSG_PONG);
    ASSERT_AFTER(11000, view()->has_list);
}

TEST(an_unlisted_joiner_replaces_a_record_that_is_older_than_4_timeouts, .loops = 2)
{
    strcpy(s.conf.announce_ip, "10.0.0.1");
    silence(SEED, SEED);
    start_with(0);
    set_seeds((struct hs_seed[]){seed_of(SEED)}, 1, true);
    run(s.core->mesh.entries[SELF].since + 12000 + _i - s.now.mono.ms);
    uint64_t written_n = COUNTER(mesh_records_written);

    peers[SEED].abilities |= HS_NAMED_UNLISTED;
    hello(accepts(SEED), HS_MSG_PONG);
    run(0);
    ck_assert_uint_eq(COUNTER(mesh_records_written) - written_n, _i == 1);
}

FIXTURE(.setup = prepare_fleet, .teardown = stop);
