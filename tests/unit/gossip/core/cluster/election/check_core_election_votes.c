/* Which votes and requests count in elections. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"

static struct solo s;

static void setup(void)
{
    solo_init(&s);
}

static void teardown(void)
{
    solo_fini(&s);
}

/* Us a replica of node 1, which failed. Voters are 1, 2, 4; 3 has no slot, 5
 * and 6 are replicas of 1 as well. */
static struct hs_topo *candidate(void)
{
    struct hs_topo *boot = solo_topo(7);

    boot->nodes[0].flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    boot->nodes[1].flags |= HS_NODE_FAIL;
    boot->nodes[5].flags = boot->nodes[6].flags = HS_NODE_SLAVE;
    boot->nodes[0].master = boot->nodes[5].master = boot->nodes[6].master = 1;
    boot->owner[1] = 1;
    boot->owner[2] = 2;
    boot->owner[4] = 4;
    return boot;
}

/* A vote of node i, with that epoch, on a connection of its own. */
static void vote(uint32_t i, uint64_t epoch)
{
    struct hs_hdr h = solo_hdr(i);
    uint8_t slots[HS_SLOTS_BYTES] = {(uint8_t)(i == 3 ? 0 : 1U << i)};

    h.slots = slots;
    h.current_epoch = epoch;
    solo_plain(&s, solo_accept(&s), HS_MSG_AUTH_ACK, &h);
}

/* A request for votes of node i, a replica of 1, for these of the slots 0 to 7, which
 * were that one's in epoch `config`. Returns the connection it came on. */
static struct hs_link ask_for(uint32_t i, uint64_t epoch, uint8_t first_slots, uint64_t config)
{
    struct hs_hdr h = solo_hdr(i);
    struct hs_node_id master = solo_id(1);
    uint8_t slots[HS_SLOTS_BYTES] = {first_slots};
    struct hs_link l = solo_accept(&s);

    h.flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    h.slaveof = &master;
    h.slots = slots;
    h.config_epoch = config;
    h.current_epoch = epoch;
    solo_plain(&s, l, HS_MSG_AUTH_REQUEST, &h);
    return l;
}

static struct hs_link ask_as(uint32_t i, uint64_t epoch)
{
    return ask_for(i, epoch, 0, 0);
}

static void until_asked(void)
{
    for (int i = 0; i < 80 && s.core->election.phase < ELECTION_SAVING; i++)
        solo_tick(&s, TICK_MS);
    ck_assert(s.core->election.phase >= ELECTION_SAVING);
}

TEST(a_vote_counts_if_a_voter_gives_it_for_this_election_once)
{
    solo_start(&s, candidate());
    until_asked();
    uint64_t epoch = s.core->election.epoch;
    vote(2, epoch);
    ck_assert_uint_eq(s.core->election.votes_n, 0); /* nobody was asked: our epoch waits */
    solo_saved(&s);
    vote(3, epoch);
    vote(5, epoch);
    vote(2, epoch - 1);
    ck_assert_uint_eq(s.core->election.votes_n, 0);
    vote(2, epoch);
    vote(2, epoch);
    ck_assert_uint_eq(s.core->election.votes_n, 1);
    ck_assert(has_flag(s.core, SELF, HS_NODE_SLAVE));
    vote(4, epoch);
    ck_assert(has_flag(s.core, SELF, HS_NODE_MASTER));
    vote(1, epoch); /* too late to matter */
    ck_assert_uint_eq(s.core->slots.owner[1], SELF);
}

TEST(a_voter_that_was_not_connected_is_asked_when_it_is)
{
    solo_start(&s, candidate());
    until_asked();
    solo_connect(&s, 2);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_AUTH_REQUEST), 0); /* our epoch is not on disk */
    solo_saved(&s);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_AUTH_REQUEST), 1);
    solo_connect(&s, 3); /* no voter */
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_AUTH_REQUEST), 0);
    solo_connect(&s, 4);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_AUTH_REQUEST), 1);
    struct hs_view v = solo_msg(&s, HS_MSG_AUTH_REQUEST, 0);
    ck_assert_uint_eq(hs_get64(v.frame + HS_OFF_CURRENT_EPOCH), s.core->election.epoch);
    s.core->out = &s.acts;
    core_close_outbound(s.core, 4, 0);
    s.core->current_epoch++; /* somebody else's election: all refuse ours */
    solo_connect(&s, 4);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_AUTH_REQUEST), 0);
}

TEST(a_planned_election_tells_its_rank_and_offset)
{
    uint32_t n = 0;

    solo_start(&s, candidate());
    edit_cold(s.core, SELF)->repl_offset = 42;
    edit_cold(s.core, 5)->repl_offset = edit_cold(s.core, 6)->repl_offset = 100;
    core_election_reset(s.core); /* the start planned one */
    solo_tick(&s, TICK_MS);
    for (uint32_t i = 0; i < s.acts.n; i++) {
        const struct hs_action *a = &s.acts.v[i];
        if (a->type == HS_ACT_NOTE && a->note.what == HS_NOTE_ELECTION_PLANNED) {
            ck_assert_uint_eq(a->note.rank, 2);
            ck_assert_int_eq(a->note.offset, 42);
            n++;
        }
    }
    ck_assert_uint_eq(n, 1);
}

TEST(a_fellow_that_must_not_stand_delays_nobody_and_a_better_one_does)
{
    struct hs_topo *boot = candidate();
    boot->nodes[5].flags |= HS_NODE_NOFAILOVER;
    solo_start(&s, boot);
    ck_assert_int_eq(solo_command(&s, (struct hs_cmd){.type = HS_CMD_FORGET, .id = solo_id(3)}),
                     HS_CMD_OK); /* a hole in the table */
    edit_cold(s.core, 5)->repl_offset = edit_cold(s.core, 6)->repl_offset = 100;
    solo_tick(&s, TICK_MS);
    ck_assert_uint_eq(s.core->election.rank, 1);
    int64_t planned = s.core->election.at;
    edit_cold(s.core, 6)->repl_offset = 0;
    solo_tick(&s, TICK_MS);
    ck_assert_uint_eq(s.core->election.rank, 0);
    ck_assert_int_eq(s.core->election.at, planned - 1000);
}

TEST(a_fellow_in_the_first_place_of_the_table_counts_too)
{
    struct hs_topo *boot = solo_topo(4);

    boot->nodes[0].flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    boot->nodes[1].flags = HS_NODE_SLAVE;
    boot->nodes[0].master = boot->nodes[1].master = 2;
    boot->nodes[2].flags |= HS_NODE_FAIL;
    boot->owner[2] = 2;
    boot->owner[3] = 3;
    solo_start(&s, boot);
    edit_cold(s.core, 1)->repl_offset = 100;
    solo_tick(&s, TICK_MS);
    ck_assert_uint_eq(s.core->election.rank, 1);
}

/* With 500 ms it still takes 2 s before an attempt counts as failed. */
TEST(a_short_node_timeout_does_not_hurry_elections)
{
    s.conf.node_timeout_ms = 500;
    solo_start(&s, candidate());
    until_asked();
    solo_saved(&s);
    int64_t began = s.core->election.at;
    while (s.now.mono.ms < began + 2000) {
        ck_assert_int_ne(s.core->election.phase, ELECTION_LOST);
        solo_tick(&s, TICK_MS);
    }
    solo_tick(&s, TICK_MS);
    ck_assert_int_eq(s.core->election.phase, ELECTION_LOST);
}

TEST(without_a_validity_factor_data_is_never_too_old)
{
    s.conf.replica_validity_factor = 0;
    solo_start(&s, candidate());
    ck_assert_int_eq(solo_command(&s, (struct hs_cmd){.type = HS_CMD_OFFSET, .offset = 7}),
                     HS_CMD_OK);
    s.core->election.phase = ELECTION_NONE;
    s.core->offset_at -= 900 * 1000;
    solo_tick(&s, TICK_MS);
    ck_assert_int_ne(s.core->election.phase, ELECTION_NONE);
}

TEST(without_data_nobody_stands_for_a_master_that_has_some)
{
    static const struct {
        int64_t masters, ours; /* offsets; 0 for none reported, -1 for never heard */
        uint32_t validity_factor;
        bool stands;
    } CASES[] = {
        {0, 0, 10, true}, {5, 0, 10, false}, {-1, 0, 10, false}, {5, 0, 0, true},
        {5, 3, 10, true}, {0, 3, 10, true},  {-1, 3, 10, true},
    };

    for (size_t i = 0; i < sizeof(CASES) / sizeof(CASES[0]); i++) {
        solo_init(&s);
        s.conf.replica_validity_factor = CASES[i].validity_factor;
        solo_start(&s, candidate());
        edit_cold(s.core, 1)->data_received[false] = CASES[i].masters < 0 ? 0 : s.now.mono.ms;
        edit_cold(s.core, 1)->repl_offset = CASES[i].masters < 0 ? 0 : CASES[i].masters;
        if (CASES[i].ours != 0)
            solo_command(&s, (struct hs_cmd){.type = HS_CMD_OFFSET, .offset = CASES[i].ours});
        s.core->election.phase = ELECTION_NONE;
        solo_tick(&s, TICK_MS);
        ck_assert_int_eq(s.core->election.phase != ELECTION_NONE, CASES[i].stands);
        solo_fini(&s);
    }
    solo_start(&s, solo_topo(1)); /* for teardown() */
}

TEST(who_became_a_master_meanwhile_asks_for_no_votes)
{
    solo_start(&s, candidate());
    solo_connect(&s, 2);
    until_asked();
    ck_assert_int_eq(solo_command(&s, (struct hs_cmd){.type = HS_CMD_FAILOVER,
                                                      .failover = HS_FAILOVER_TAKEOVER}),
                     HS_CMD_OK);
    solo_saved(&s);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_AUTH_REQUEST), 0);
}

TEST(an_epoch_beyond_all_bounds_moves_no_candidate)
{
    s.conf.node_timeout_ms = 15000;
    solo_start(&s, candidate());
    solo_connect(&s, 2);
    until_asked();
    ask_as(6, EPOCH_MAX + 1);
    solo_saved(&s);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_AUTH_REQUEST), 1);
}

TEST(who_follows_another_master_stands_no_more)
{
    solo_start(&s, candidate());
    ck_assert_int_ne(s.core->election.phase, ELECTION_NONE);
    ck_assert_int_eq(solo_command(&s, (struct hs_cmd){.type = HS_CMD_REPLICATE, .id = solo_id(2)}),
                     HS_CMD_OK);
    ck_assert_int_eq(s.core->election.phase, ELECTION_NONE);
}

TEST(who_is_too_late_with_its_epoch_asks_nobody)
{
    solo_start(&s, candidate());
    solo_connect(&s, 2);
    until_asked();
    s.core->election.at -= 2 * (int64_t)s.conf.node_timeout_ms;
    solo_tick(&s, TICK_MS);
    ck_assert_int_eq(s.core->election.phase, ELECTION_LOST);
    solo_saved(&s);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_AUTH_REQUEST), 0);
}

/* ---- as a voter ---- */

/* We own slot 0; 1 failed, 5 is its replica. */
static struct hs_topo *voter(void)
{
    struct hs_topo *boot = candidate();

    boot->nodes[0].flags = HS_NODE_MYSELF | HS_NODE_MASTER;
    boot->nodes[0].master = HS_TOPO_NONE;
    boot->owner[0] = 0;
    return boot;
}

TEST(a_vote_for_one_who_left_before_it_was_on_disk_goes_to_nobody)
{
    solo_start(&s, voter());
    solo_connect(&s, 5);
    ask_as(5, 9);
    ck_assert_uint_eq(s.core->vote.pending_n, 1);
    solo_command(&s, (struct hs_cmd){.type = HS_CMD_FORGET, .id = solo_id(5)});
    solo_saved(&s);
    ck_assert_uint_eq(s.core->vote.pending_n, 0);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_AUTH_ACK), 0);
}

TEST(a_vote_goes_on_its_connection_while_we_have_none)
{
    solo_start(&s, voter());
    struct hs_link l = ask_as(5, 9);
    solo_saved(&s);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_AUTH_ACK), 1);
    ck_assert_uint_eq(s.acts.v[s.acts.n - 1].send.link.ix, l.ix);
}

TEST(a_vote_without_a_connection_is_spent)
{
    solo_start(&s, voter());
    struct hs_link l = ask_as(5, 9);
    solo_step(&s, &(struct hs_event){.type = HS_EV_LINK_DOWN, .link_down = l});
    solo_saved(&s);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_AUTH_ACK), 0);
    ck_assert_uint_eq(s.core->vote.last_epoch, 9);
}

/* Each of as many shards gets its vote in an epoch of its own; one more waits. */
TEST(no_more_votes_wait_for_the_disk_than_there_is_room_for)
{
    struct hs_topo *boot = solo_topo(2 * VOTES_PENDING_MAX + 3);

    boot->owner[0] = 0;
    for (uint16_t i = 1; i <= VOTES_PENDING_MAX + 1; i++) {
        boot->nodes[2 * i - 1].flags |= HS_NODE_FAIL;
        boot->owner[i] = (uint16_t)(2 * i - 1);
        boot->nodes[2 * i].flags = HS_NODE_SLAVE;
        boot->nodes[2 * i].master = (uint16_t)(2 * i - 1);
    }
    s.opts.nodes_max = s.opts.links_max = boot->nodes_n;
    solo_start(&s, boot);
    for (uint32_t i = 1; i <= VOTES_PENDING_MAX + 1; i++)
        ask_as(2 * i, 10 + i);
    ck_assert_uint_eq(s.core->vote.last_epoch, 10 + VOTES_PENDING_MAX);
    s.acts.bytes_max = hs_core_bytes_need(s.core);
    solo_saved(&s); /* all leave in one step */
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_AUTH_ACK), VOTES_PENDING_MAX);
}

TEST(an_older_claim_to_slots_that_nobody_holds_costs_no_vote)
{
    struct hs_topo *boot = voter();

    boot->nodes[2].config_epoch = boot->current_epoch = 50; /* owns slot 2, but let it go: */
    solo_start(&s, boot);
    hs_slot_set(s.core->slots.abandoned, 2);
    ask_for(5, 60, 0xff, 9); /* slots 5 to 7 are nobody's */
    ck_assert_uint_eq(s.core->vote.pending_n, 1);
}

TEST(a_newer_owner_of_the_first_slot_costs_the_vote)
{
    struct hs_topo *boot = voter();

    boot->nodes[0].config_epoch = boot->current_epoch = 50;
    solo_start(&s, boot);
    ask_for(5, 60, 1, 9);
    ck_assert_uint_eq(s.core->vote.pending_n, 0);
}

FIXTURE(.setup = setup, .teardown = teardown);
