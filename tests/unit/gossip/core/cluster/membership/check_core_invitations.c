/* Empty seeds of a named cluster accept the automatic MEET of only one cluster with slots. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_cluster.h"

/* The lifetime of an invitation, and the time for the other seeds to hear of it. */
enum { INVITATION_MS = 60000, NOTICE_MS = 2000 };
enum { FIRST = 10, SECOND = 11 }; /* two strangers of different clusters */

static void start(struct hs_topo *boot)
{
    s.conf.cluster_name = 1;
    start_cluster(boot);
}

/* Returns whether the core answers the node's automatic MEET. */
static bool admits(uint32_t node, uint8_t abilities)
{
    struct hs_link l = connects(node);

    peers[node].abilities = HS_NAMED_AUTOMATIC | abilities;
    hello(l, HS_MSG_MEET);
    peers[node].abilities = 0;
    return solo_sent(&s, HS_MSG_PONG) == 1;
}

static void peer_is_invited(struct hs_hdr h)
{
    extend(hs_wire_put_ext_life(next_extension(), &(struct hs_life_ext){.is_invited = true}));
    pings(h);
}

static struct hs_life_ext life_told_to_peer(void)
{
    struct hs_hdr h = header_of(PEER);

    h.mflags = HS_MFLAG_EXT_DATA;
    pings(h);
    struct hs_view pong = solo_msg(&s, HS_MSG_PONG, 0);
    return hs_wire_life(&pong);
}

TEST(a_lone_seed_accepts_only_the_first_inviter_until_the_invitation_expires)
{
    start(solo_topo(1));
    ck_assert(admits(FIRST, 0));
    ck_assert(!admits(SECOND, 0));
    ck_assert(admits(FIRST, 0));
    solo_tick(&s, INVITATION_MS);
    pass_ms(T); /* the handshake with the first inviter ends */
    ck_assert(admits(SECOND, 0));
}

TEST(a_seed_tells_its_members_before_it_accepts)
{
    start(solo_topo(2));
    ck_assert(!life_told_to_peer().is_invited);
    ck_assert(!admits(FIRST, 0));
    ck_assert(life_told_to_peer().is_invited);
    solo_tick(&s, NOTICE_MS - 1);
    ck_assert(!admits(FIRST, 0));
    solo_tick(&s, 1);
    ck_assert(admits(FIRST, 0));
}

TEST(a_member_and_a_stranger_without_slots_need_no_invitation)
{
    start(solo_topo(2));
    ck_assert(admits(FIRST, HS_ABLE_SLOTLESS));
    ck_assert(admits(PEER, 0));
    ck_assert(!life_told_to_peer().is_invited);
}

TEST(a_cluster_with_slots_accepts_every_automatic_meet)
{
    start(three_voters_among(3));
    peer_is_invited(claim_of(PEER, 2, 1, 1));
    ck_assert(admits(FIRST, 0));
    ck_assert(admits(SECOND, 0));
    ck_assert(!life_told_to_peer().is_invited);
}

TEST(a_seed_that_gets_slots_during_the_notice_refuses_the_inviter)
{
    start(solo_topo(2));
    ck_assert(!admits(FIRST, 0));
    pings(claim_of(PEER, 2, 1, 1));
    solo_tick(&s, NOTICE_MS);
    ck_assert(!admits(FIRST, 0));
}

TEST(a_seed_defers_to_a_member_that_was_invited_before)
{
    start(solo_topo(2));
    peer_is_invited(header_of(PEER));
    ck_assert(!admits(FIRST, 0));
    solo_tick(&s, NOTICE_MS);
    ck_assert(!admits(FIRST, 0));
    ck_assert(!life_told_to_peer().is_invited);
}

TEST(of_two_invited_seeds_the_lower_id_goes_ahead, .loops = 2)
{
    bool has_lower_id = _i == 0;
    struct hs_topo *boot = solo_topo(2);

    boot->nodes[0].id = solo_id(has_lower_id ? 0 : PEER + 1);
    start(boot);
    ck_assert(!admits(FIRST, 0));
    peer_is_invited(header_of(PEER));
    solo_tick(&s, NOTICE_MS);
    ck_assert_int_eq(admits(FIRST, 0), has_lower_id);
}

TEST(a_meet_says_whether_it_is_automatic_and_whether_unnamed_nodes_are_admitted, .loops = 2)
{
    bool is_set = _i == 1;

    s.conf.admits_unnamed = is_set;
    start(solo_topo(1));
    meet_stranger(is_set);
    is_dialled(MET);
    uint8_t abilities = hs_wire_marks(solo_msg(&s, HS_MSG_MEET, 0).frame).abilities;
    ck_assert_int_eq((abilities & HS_NAMED_AUTOMATIC) != 0, is_set);
    ck_assert_int_eq((abilities & HS_NAMED_ADMITS) != 0, is_set);
}

TEST(an_unnamed_cluster_with_a_shared_key_reads_the_key_ids_of_its_members)
{
    const struct hs_life_ext life = {.keys = {{7, 8}}};
    uint64_t version = 0;

    s.conf.has_key = true;
    start_cluster(solo_topo(2));
    connects(PEER);
    for (int i = 0; i < 2; i++) {
        version = hs_core_version(s.core);
        extend(hs_wire_put_ext_life(next_extension(), &life));
        hello(peers[PEER].in, HS_MSG_PING);
    }
    ck_assert_mem_eq(&shown(PEER)->keys, &life.keys, sizeof(life.keys));
    ck_assert_uint_eq(hs_core_version(s.core), version); /* the repetition is no change */
}

TEST(the_record_of_an_unnamed_node_with_a_shared_key_has_its_key_ids)
{
    s.conf.has_key = true;
    start_sparse(solo_topo(2));
    command_succeeds((struct hs_cmd){.type = HS_CMD_KEYS, .keys = {{7}}});
    solo_saved(&s);
    pass_ms(500);
    struct hs_record_fields fields;
    hs_wire_record_read(s.core->mesh.own, s.core->mesh.own_len, &fields);
    ck_assert_uint_eq(fields.life.keys.v[0], 7);
}

FIXTURE(.setup = prepare_masters, .teardown = stop);
