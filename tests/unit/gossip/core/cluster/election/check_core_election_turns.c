/* Ten masters failed at once: their replicas ask for votes one after the other. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

enum { FAILED = 10, VOTERS = 25, TURN_MS = 4, HELD_MS = 20, LATE_MS = 300 };

static struct solo s;

/* We are a replica of `master`; the first of the others have failed. */
static void start(uint16_t master, uint32_t failed_n, uint32_t node_timeout_ms)
{
    struct hs_topo *boot = solo_voters(VOTERS);

    boot->nodes[0].flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    boot->nodes[0].master = master;
    boot->owner[0] = VOTERS - 1;
    boot->nodes[VOTERS - 2].flags = HS_NODE_SLAVE;
    boot->nodes[VOTERS - 2].master = master == 1 ? 2 : 1;
    boot->owner[VOTERS - 2] = VOTERS - 1;
    for (uint32_t i = 1; i <= failed_n; i++)
        boot->nodes[i].flags |= HS_NODE_FAIL;
    solo_init(&s);
    s.conf.node_timeout_ms = node_timeout_ms;
    s.conf.digest_nodes = 1;
    solo_start(&s, boot);
}

static void teardown(void)
{
    solo_fini(&s);
}

/* The replica of another one asks for votes. */
static void another_asks(void)
{
    struct hs_hdr h = solo_hdr(VOTERS - 2);
    struct hs_node_id master = s.core->hot[cold_of(s.core, VOTERS - 2)->master].id;

    h.sender = s.core->hot[VOTERS - 2].id;
    h.flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    h.slaveof = &master;
    h.current_epoch = s.core->current_epoch;
    solo_plain(&s, solo_accept(&s), HS_MSG_AUTH_REQUEST, &h);
}

static void until_epoch_taken(void)
{
    while (s.core->election.phase != ELECTION_SAVING)
        solo_tick(&s, hs_core_next_tick(s.core).ms - s.now.mono.ms);
}

/* Its save takes no time. */
static void until_asked(void)
{
    solo_saved(&s);
    solo_tick(&s, s.core->election.held_until - s.now.mono.ms);
}

TEST(each_has_a_moment_in_the_order_of_their_masters, .from = 1, .loops = FAILED + 1)
{
    start((uint16_t)_i, FAILED, 1000);
    until_epoch_taken();
    ck_assert_int_eq(s.now.wall.ms % (FAILED * TURN_MS), (_i - 1) * TURN_MS);
    another_asks(); /* while ours is being saved */
    until_asked();
    ck_assert(s.core->election.phase < ELECTION_SAVING);
    int64_t missed_at = s.now.mono.ms;
    until_epoch_taken(); /* when all have had their turn */
    ck_assert_int_le(s.now.mono.ms - missed_at, FAILED * TURN_MS + LATE_MS);
}

/* None has heard of another one's epoch when it takes its own. */
TEST(epochs_are_in_the_order_of_turns)
{
    int64_t turn = 0;
    uint64_t epoch = 0;

    for (uint16_t master = 1; master <= FAILED; master++) {
        start(master, FAILED, 1000);
        until_epoch_taken();
        if (master > 1) {
            ck_assert_int_eq((int64_t)(s.core->election.epoch - epoch),
                             s.now.wall.ms / TURN_MS - turn);
        }
        turn = s.now.wall.ms / TURN_MS;
        epoch = s.core->election.epoch;
        if (master < FAILED)
            solo_fini(&s);
    }
}

/* Or one with a fast disk would be heard before those whose turns came first. */
TEST(requests_are_held_for_the_same_time)
{
    start(1, FAILED, 1000);
    struct hs_hdr h = solo_hdr(0);
    uint64_t before = s.core->current_epoch;
    h.sender = s.core->hot[VOTERS - 1].id;
    until_epoch_taken();
    solo_saved(&s);
    solo_tick(&s, HELD_MS - 1);
    ck_assert_int_eq(s.core->election.phase, ELECTION_SAVING);
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL);
    struct hs_view pong = solo_msg(&s, HS_MSG_PONG, 0);
    ck_assert_uint_eq(hs_get64(pong.frame + HS_OFF_CURRENT_EPOCH), before);
    solo_tick(&s, 1);
    ck_assert_int_eq(s.core->election.phase, ELECTION_ASKED);
}

/* The better placed one may have heard of FAIL a tick later, and missed a round. */
TEST(a_worse_placed_replica_does_not_meet_the_better_one)
{
    start(1, FAILED, 1000);
    until_epoch_taken();
    int64_t first_at = s.now.mono.ms;
    solo_fini(&s);
    start(1, FAILED, 1000);
    edit_cold(s.core, VOTERS - 2)->master = 1;
    edit_cold(s.core, VOTERS - 2)->repl_offset = 1;
    until_epoch_taken();
    ck_assert_uint_eq(s.core->election.rank, 1);
    ck_assert_int_gt(s.now.mono.ms - first_at, FAILED * TURN_MS + TICK_MS + HELD_MS);
}

/* An election ends after two node timeouts, and is repeated after two more, but not for that. */
TEST(others_in_the_way_do_not_end_an_election, .loops = 2)
{
    start(1, _i == 0 ? 2 : FAILED, 1000);
    until_epoch_taken();
    for (int k = 0; k < 20; k++) {
        until_asked();
        ck_assert_int_eq(s.core->election.phase, ELECTION_ASKED);
        int64_t asked_at = s.now.mono.ms;
        another_asks();
        until_epoch_taken();
        ck_assert_int_le(s.now.mono.ms - asked_at, 2000 + LATE_MS);
    }
}

/* A zone that was replaced long ago, and is still listed. */
TEST(masters_that_failed_long_ago_are_in_nobodys_way)
{
    start(1, FAILED, 1000);
    for (uint16_t i = 2; i <= FAILED; i++)
        edit_past(s.core, i)->fail_at -= 61000;
    until_epoch_taken();
    ck_assert_int_eq(s.core->election.ask_at, 0);
}

FIXTURE(.teardown = teardown);
