/* Many masters failed at once, and their replicas ask for votes at the same time. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

static struct solo s;

/* Master 1 failed, and 3 too if `many`. We and 5 are replicas of 1, 6 is one of 3. There
 * are five voters, so the other three are a majority: 2, 4 and 7. */
static void start(bool many, uint32_t digest_nodes)
{
    struct hs_topo *boot = solo_topo(8);

    boot->nodes[0].flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    boot->nodes[1].flags |= HS_NODE_FAIL;
    boot->nodes[3].flags |= many ? HS_NODE_FAIL : 0;
    boot->nodes[5].flags = boot->nodes[6].flags = HS_NODE_SLAVE;
    boot->nodes[0].master = boot->nodes[5].master = 1;
    boot->nodes[6].master = 3;
    for (uint16_t i = 1; i <= 4; i++)
        boot->owner[i] = i;
    boot->owner[7] = 7;
    solo_init(&s);
    s.conf.node_timeout_ms = 15000;
    s.conf.digest_nodes = digest_nodes;
    solo_start(&s, boot);
}

static void setup(void)
{
    start(true, 2);
}

static void teardown(void)
{
    solo_fini(&s);
}

/* Replica i asks for votes. */
static void asks(uint32_t i, uint64_t epoch)
{
    struct hs_hdr h = solo_hdr(i);
    struct hs_node_id master = solo_id(i == 5 ? 1 : 3);

    h.flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    h.slaveof = &master;
    h.current_epoch = epoch;
    solo_plain(&s, solo_accept(&s), HS_MSG_AUTH_REQUEST, &h);
}

/* Voter i says yes to us. */
static void votes(uint32_t i)
{
    struct hs_hdr h = solo_hdr(i);
    uint8_t slots[HS_SLOTS_BYTES] = {(uint8_t)(1U << i)};

    h.slots = slots;
    h.current_epoch = s.core->election.epoch;
    solo_plain(&s, solo_accept(&s), HS_MSG_AUTH_ACK, &h);
}

/* As the daemon does it: every tick when it is due, every save a moment later. Returns
 * the time until we ask for votes, or -1. */
static int64_t until_request(int64_t limit_ms)
{
    int64_t begin = s.now.mono.ms;

    while (s.now.mono.ms < begin + limit_ms) {
        if (s.core->election.phase == ELECTION_SAVING) {
            solo_saved(&s);
            if (s.core->election.phase >= ELECTION_SAVING)
                return s.now.mono.ms - begin;
        }
        int64_t next = hs_core_next_tick(s.core).ms;
        solo_tick(&s, next > s.now.mono.ms ? next - s.now.mono.ms : 0);
    }
    return -1;
}

static void until_asked(void)
{
    while (s.core->election.phase < ELECTION_SAVING)
        solo_tick(&s, hs_core_next_tick(s.core).ms - s.now.mono.ms);
}

TEST(who_hears_another_ask_in_its_epoch_asks_in_the_next)
{
    until_asked();
    uint64_t epoch = s.core->election.epoch;
    asks(6, epoch); /* while ours is being saved */
    solo_saved(&s);
    ck_assert(s.core->election.phase < ELECTION_SAVING);
    asks(6, epoch + 1);
    ck_assert_int_ge(until_request(600), 0);
    ck_assert_uint_eq(s.core->election.epoch, epoch + 2);
}

/* Ticks of nodes on one host come at the same time. */
TEST(an_epoch_is_taken_at_a_moment_between_ticks)
{
    s.core->election.at = s.now.mono.ms / TICK_MS * TICK_MS + 5 * TICK_MS + 37;
    int64_t at = s.core->election.at;
    until_asked();
    ck_assert_int_eq(s.now.mono.ms, at);
}

TEST(who_lost_votes_to_others_asks_again_and_waits_longer_each_time)
{
    ck_assert_int_ge(until_request(2000), 0);
    for (int64_t pause_ms = 1000; pause_ms <= 4000; pause_ms *= 2) {
        uint64_t epoch = s.core->election.epoch;
        asks(6, epoch);
        votes(2);
        votes(4);
        int64_t after_ms = until_request(20000);
        ck_assert_int_ge(after_ms, pause_ms);
        ck_assert_int_le(after_ms, pause_ms + 500 + 10);
        ck_assert_uint_gt(s.core->election.epoch, epoch);
    }
    votes(7); /* those of other epochs do not count */
    ck_assert(has_flag(s.core, SELF, HS_NODE_SLAVE));
    votes(2);
    votes(4);
    ck_assert(has_flag(s.core, SELF, HS_NODE_MASTER));
}

/* It comes after the moment of the next request, and before a tick saw that. */
TEST(the_last_vote_counts_though_the_next_request_is_due)
{
    ck_assert_int_ge(until_request(2000), 0);
    asks(6, s.core->election.epoch);
    votes(2);
    votes(4);
    s.now.mono.ms = s.core->election.ask_at + 1;
    votes(7);
    ck_assert(has_flag(s.core, SELF, HS_NODE_MASTER));
}

/* Those who said yes may be stock servers, who do not do so again soon. */
TEST(who_met_nobody_waits_for_its_votes)
{
    ck_assert_int_ge(until_request(2000), 0);
    solo_tick(&s, 600);
    asks(6, s.core->election.epoch + 1); /* voters have had our request by then */
    ck_assert_int_eq(until_request(50000), -1);
    ck_assert_int_ge(until_request(12000), 0);
}

TEST(an_epoch_that_needed_longer_than_its_election_is_not_used)
{
    until_asked();
    for (int64_t planned = s.core->election.at; s.core->election.at == planned;)
        solo_tick(&s, TICK_MS); /* until the next one is planned */
    ck_assert(s.core->election.phase < ELECTION_SAVING);
    solo_saved(&s);
    ck_assert(s.core->election.phase < ELECTION_SAVING);
    ck_assert_int_ge(until_request(2000), 0);
}

/* ---- two replicas of one shard ---- */

TEST(who_hears_one_of_its_shard_ask_leaves_it_time)
{
    asks(5, s.core->current_epoch + 1);
    int64_t after_ms = until_request(10000);
    ck_assert_int_ge(after_ms, 5500);
    ck_assert_int_le(after_ms, 6000 + 500);
}

TEST(even_if_it_was_about_to_ask_itself)
{
    until_asked();
    asks(5, s.core->election.epoch - 1); /* older than ours, and so no reason of its own */
    solo_saved(&s);
    ck_assert(s.core->election.phase < ELECTION_SAVING);
    ck_assert_int_ge(until_request(10000), 5000);
}

TEST(who_hears_one_of_another_shard_ask_goes_on)
{
    int64_t planned = s.core->election.at - s.now.mono.ms;
    asks(6, s.core->current_epoch + 1);
    ck_assert_int_eq(until_request(10000), planned);
}

/* Nobody is in its way, so if it does not win it is for a reason of its own. */
TEST(of_one_failed_master_all_replicas_ask)
{
    solo_fini(&s);
    start(false, 2);
    int64_t planned = s.core->election.at - s.now.mono.ms;
    asks(5, s.core->current_epoch + 1);
    ck_assert_int_eq(until_request(10000), planned);
}

/* Their voters say yes once in two node timeouts, so both ways would be in vain. */
TEST(among_stock_servers_nobody_asks_again_or_waits)
{
    solo_fini(&s);
    start(true, 0);
    int64_t planned = s.core->election.at - s.now.mono.ms;
    asks(5, s.core->current_epoch + 1);
    ck_assert_int_eq(until_request(10000), planned);
    asks(6, s.core->election.epoch);
    ck_assert_int_eq(until_request(50000), -1);
}

TEST(an_operator_does_not_wait)
{
    int64_t planned = s.core->election.at - s.now.mono.ms;
    asks(5, s.core->current_epoch + 1);
    ck_assert_int_eq(
        solo_command(&s, (struct hs_cmd){.type = HS_CMD_FAILOVER, .failover = HS_FAILOVER_FORCE}),
        HS_CMD_OK);
    ck_assert_int_le(until_request(10000), planned);
}

FIXTURE(.setup = setup, .teardown = teardown);
