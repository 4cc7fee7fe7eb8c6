/* check_core_cluster_name.c - which peers and records a node admits by their cluster name. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_fleet.h"

static void start_cluster(uint32_t name, uint32_t members_n)
{
    prepare_cluster(name, HS_MESH_NONE);
    start_from(nodes_conf(members_n));
}

/* Whether the peer's MEET starts a handshake. */
static bool is_met(uint32_t i)
{
    hello(connects(i), HS_MSG_MEET);
    run(2 * TICK_MS);
    return peers[i].dials_n > 0;
}

static const struct {
    uint32_t ours, theirs;
    bool we_admit_unnamed, they_admit_unnamed, is_admitted;
} names[] = {
    {NAME, NAME, false, false, true},      {NAME, OTHER_NAME, false, false, false},
    {NAME, OTHER_NAME, true, true, false}, {NAME, 0, false, false, false},
    {NAME, 0, true, false, true},          {0, NAME, false, false, false},
    {0, NAME, false, true, true},
};

TEST(the_names_must_match_unless_the_named_side_admits_unnamed_nodes, .loops = ROWS(names))
{
    prepare_cluster(names[_i].ours, HS_MESH_NONE);
    s.conf.admits_unnamed = names[_i].we_admit_unnamed;
    peers[1].life.cluster_name = names[_i].theirs;
    peers[1].abilities |= names[_i].they_admit_unnamed ? HS_NAMED_ADMITS : 0;
    start_from(nodes_conf(0));
    ck_assert_int_eq(is_met(1), names[_i].is_admitted);
    ck_assert_uint_eq(COUNTER(other_cluster), !names[_i].is_admitted);
}

TEST(a_named_cluster_refuses_a_fleet_member_of_its_name)
{
    start_cluster(NAME, 0);
    peers[1].fleet = HS_FLEET_MEMBER;
    ck_assert(!is_met(1));
    ck_assert_uint_eq(COUNTER(other_cluster), 1);
}

static const struct {
    uint32_t name;
    uint16_t type;
    bool is_anonymous, is_answered;
} refusals[] = {
    {OTHER_NAME, HS_MSG_PING, false, true},
    {OTHER_NAME, HS_MSG_PONG, false, false},
    {0, HS_MSG_PING, true, true},
    {0, HS_MSG_PING, false, false}, /* Redis would take a PONG as acceptance */
};

TEST(a_refusal_names_the_cluster_to_named_peers_and_to_probes_and_reveals_no_member,
     .loops = ROWS(refusals))
{
    start_cluster(NAME, 4);
    peers[5].life.cluster_name = refusals[_i].name;
    if (refusals[_i].is_anonymous)
        memset(peers[5].id.hex, '0', HS_ID_LEN);
    hello(connects(5), refusals[_i].type);
    ck_assert_uint_eq(peers[5].got[HS_MSG_PONG], refusals[_i].is_answered);
    if (refusals[_i].is_answered) {
        struct hs_view pong = solo_msg(&s, HS_MSG_PONG, 0);
        ck_assert_uint_eq(hs_get32(pong.frame + HS_OFF_CLUSTER_NAME), NAME);
        ck_assert_uint_eq(pong.gossip_n, 0);
    }
}

TEST(a_refused_link_cannot_introduce_a_member)
{
    start_with(0);
    peers[1].life.cluster_name = OTHER_NAME;
    hello(connects(1), HS_MSG_PING);
    peers[1].life.cluster_name = NAME;
    add_record(1);
    mesh_frame(peers[1].in, HS_MESH_WANTS_REPLY);
    ck_assert_uint_eq(solo_count(&s, HS_ACT_SEND), 0);
    ck_assert(!is_listed(1));
}

TEST(a_seed_of_another_cluster_counts_as_failed)
{
    peers[1].life.cluster_name = OTHER_NAME;
    start_with(0);
    set_seed(1);
    ck_assert(view()->seeds.has_failed[0]);
    ck_assert(!is_up(peers[1].out));
    ck_assert_uint_eq(peers[1].got_items[HS_ITEM_MEMBER], 0);
}

TEST(a_handshake_with_another_cluster_ends_at_the_reply)
{
    start_cluster(NAME, 0);
    peers[1].life.cluster_name = OTHER_NAME;
    meet(1, false);
    run(2 * TICK_MS);
    ck_assert_uint_eq(peers[1].got[HS_MSG_MEET], 1);
    ck_assert_uint_eq(view()->nodes_n, 1);
}

TEST(a_member_that_answers_with_another_name_loses_its_address)
{
    start_cluster(NAME, 1);
    peers[1].life.cluster_name = OTHER_NAME;
    run(BEAT_MS);
    ck_assert_uint_ne(shown(1)->flags & HS_NODE_NOADDR, 0);
    ck_assert_uint_eq(script.notes[HS_NOTE_ID_MISMATCH], 1);
}

TEST(a_banned_node_learns_of_its_removal_and_cannot_return)
{
    start_with(2);
    forget(2);
    uint32_t pongs_n = peers[2].got[HS_MSG_PONG];

    hello(connects(2), HS_MSG_MEET);
    ck_assert_uint_eq(peers[2].got[HS_MSG_PONG], pongs_n);
    joins(2);
    ck_assert_uint_eq(peers[2].got[HS_MSG_PONG], pongs_n + 1);
    ck_assert_uint_ne(peers[2].got_abilities & HS_NAMED_UNLISTED, 0);
    ck_assert(!is_listed(2));
    ck_assert_uint_eq(view()->foreign_n, 1);
}

TEST(only_a_meet_from_an_operator_brings_back_a_node_that_was_reset, .loops = 2)
{
    bool is_automatic = _i == 1;

    start_cluster(NAME, 0);
    command((struct hs_cmd){.type = HS_CMD_RESET});
    peers[1].abilities |= is_automatic ? HS_NAMED_AUTOMATIC : 0;
    ck_assert_int_eq(is_met(1), !is_automatic);
    ck_assert_int_eq(view()->life == HS_LIFE_LEFT, is_automatic);
}

TEST(an_empty_seed_accepts_only_the_first_cluster_with_slots_that_invites_it)
{
    start_cluster(NAME, 0);
    peers[1].abilities = peers[2].abilities = HS_NAMED_AUTOMATIC;
    ck_assert(is_met(1));
    ck_assert(!is_met(2));
}

/* ---- records of another cluster, which an unnamed member may relay ---- */

TEST(a_relayed_record_of_another_cluster_adds_no_member)
{
    prepare_cluster(NAME, HS_MESH_SPARSE);
    s.conf.admits_unnamed = true;
    peers[2].life.cluster_name = OTHER_NAME;
    peers[3].life.cluster_name = 0;
    peers[4].version++; /* a stub has no name */
    start_from(nodes_conf(1));
    joins(1);
    for (uint32_t i = 2; i <= 4; i++)
        record_arrives(i);
    ck_assert(!is_listed(2));
    ck_assert(is_listed(3));
    ck_assert(is_listed(4));
    ck_assert_uint_eq(COUNTER(other_cluster), 1);
}

static const struct {
    uint32_t member;
    uint64_t newer_by;
    bool has_slots, is_removed;
} moves[] = {
    {2, 2, false, true},
    {2, 0, false, false},
    {2, 2, true, false},  /* only an operator removes a member of a cluster with slots */
    {1, 2, false, false}, /* the sender's link is still being read */
};

TEST(a_newer_record_with_another_name_removes_the_member, .loops = ROWS(moves))
{
    uint32_t i = moves[_i].member;

    prepare_cluster(NAME, HS_MESH_SPARSE);
    s.conf.admits_unnamed = true;
    peers[1].has_slot = moves[_i].has_slots;
    start_from(nodes_conf(2));
    joins(1);
    joins(2);
    peers[i].life.cluster_name = OTHER_NAME;
    peers[i].version += moves[_i].newer_by;
    record_arrives(i);
    ck_assert_int_eq(is_listed(i), !moves[_i].is_removed);
    ck_assert_uint_eq(COUNTER(other_cluster), 1);
}

TEST(a_replica_keeps_its_master_when_the_master_takes_another_name)
{
    prepare_cluster(NAME, HS_MESH_SPARSE);
    s.conf.admits_unnamed = true;
    s.conf.watch_only = false;
    start_from(nodes_conf(2));
    joins(1);
    command((struct hs_cmd){.type = HS_CMD_REPLICATE, .id = peers[2].id});
    peers[2].life.cluster_name = OTHER_NAME;
    record_arrives(2);
    ck_assert_uint_eq(COUNTER(other_cluster), 1);
    ck_assert(is_listed(2));
}

FIXTURE(.setup = prepare_fleet, .teardown = stop);
