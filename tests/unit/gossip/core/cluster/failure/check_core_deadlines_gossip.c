/* Who is asked itself, though others say they heard from it: gossip has no word of
 * what a node thinks of others, or of whom it follows. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

static struct solo s;

static void setup(void)
{
    solo_init(&s);
}

static void teardown(void)
{
    solo_fini(&s);
}

/* PINGs to that node in half a second of ticks, while others say they heard from
 * it just now. The last PING of ours it answered. */
static uint32_t pings_in_spite_of_gossip(uint16_t to)
{
    uint32_t n = 0;

    for (int i = 0; i < 6; i++) {
        s.core->tick.random_ping_at = INT64_MAX / 2;
        s.core->hot[to].pong_received = s.now.mono.ms;
        solo_tick(&s, TICK_MS);
        n += solo_pings_to(&s, to);
    }
    return n;
}

/* Of four voters, how many are down when node 1, a voter, and 4, none, are asked? */
static void ask_while_down(uint32_t down_n, uint32_t *voter_n, uint32_t *other_n)
{
    struct hs_topo *boot = solo_topo(6);
    struct hs_hdr h[2] = {solo_hdr(1), solo_hdr(4)};
    uint8_t slots[HS_SLOTS_BYTES] = {0};

    for (uint16_t i = 0; i < 4; i++)
        boot->owner[i] = i;
    hs_slot_set(slots, 1);
    h[0].slots = slots;
    solo_init(&s);
    solo_start(&s, boot);
    solo_ping(&s, solo_connect(&s, 1), HS_MSG_PONG, &h[0], NULL);
    solo_ping(&s, solo_connect(&s, 4), HS_MSG_PONG, &h[1], NULL);
    s.core->out = &s.acts;
    for (uint16_t i = 2; i < 2 + down_n; i++) {
        s.core->hot[i].ping_sent = s.now.mono.ms - s.conf.node_timeout_ms - 1;
        core_mark_pfail(s.core, i);
    }
    *voter_n = pings_in_spite_of_gossip(1);
    *other_n = pings_in_spite_of_gossip(4);
    solo_fini(&s);
}

TEST(voters_ask_each_other_when_nearly_all_are_needed_for_a_verdict)
{
    uint32_t voter_n, other_n;

    ask_while_down(1, &voter_n, &other_n);
    ck_assert_uint_eq(voter_n, 0);
    ask_while_down(2, &voter_n, &other_n);
    ck_assert_uint_eq(voter_n, 1);
    ck_assert_uint_eq(other_n, 0);
    solo_start(&s, solo_topo(1)); /* for teardown() */
}

/* 1 is a master that failed, 3 its replica; 2 may have won its slot. How many PINGs
 * does 3 get? */
static uint32_t pings_of_a_sibling(bool replaced)
{
    struct hs_topo *boot = solo_topo(4);
    struct hs_hdr h = solo_hdr(3);
    struct hs_node_id master = solo_id(1);
    uint32_t n;

    boot->owner[1] = replaced ? 2 : 1;
    boot->owner[2] = 2;
    boot->nodes[1].flags |= HS_NODE_FAIL;
    boot->nodes[3].flags = HS_NODE_SLAVE;
    boot->nodes[3].master = 1;
    h.flags = HS_NODE_SLAVE;
    h.slaveof = &master;
    solo_init(&s);
    solo_start(&s, boot);
    solo_ping(&s, solo_connect(&s, 3), HS_MSG_PONG, &h, NULL);
    ck_assert_uint_eq(cold_of(s.core, 3)->master, 1);
    s.core->out = &s.acts;
    edit_cold(s.core, 3)->data_received[true] -= s.conf.node_timeout_ms;
    n = pings_in_spite_of_gossip(3);
    solo_fini(&s);
    return n;
}

/* Stock servers do not tell when they follow another master. */
TEST(replicas_of_a_master_that_was_replaced_are_asked_whom_they_follow)
{
    ck_assert_uint_eq(pings_of_a_sibling(false), 0);
    ck_assert_uint_eq(pings_of_a_sibling(true), 1);
    solo_start(&s, solo_topo(1)); /* for teardown() */
}

/* A replica tells of its new master on one connection, and `after_ms` later an answer of
 * before that arrives on the other one. Is it asked for the truth? */
static bool asks_who_told_two_things(int64_t after_ms)
{
    struct hs_topo *boot = solo_topo(4);
    struct hs_node_id old = solo_id(1), new = solo_id(2);
    struct hs_hdr h = solo_hdr(3);

    boot->nodes[3].flags = HS_NODE_SLAVE;
    boot->nodes[3].master = 1;
    h.flags = HS_NODE_SLAVE;
    h.slaveof = &old;
    solo_init(&s);
    s.conf.node_timeout_ms = 15000;
    solo_start(&s, boot);
    s.core->tick.random_ping_at = INT64_MAX / 2;
    struct hs_link ours = solo_connect(&s, 3), theirs = solo_accept(&s);
    solo_ping(&s, ours, HS_MSG_PONG, &h, NULL);
    solo_ping(&s, theirs, HS_MSG_PONG, &h, NULL);
    s.now.mono.ms += 1500;
    h.slaveof = &new;
    solo_ping(&s, theirs, HS_MSG_PONG, &h, NULL);
    ck_assert_uint_eq(s.core->ping_queue.n, 0); /* the last word of the other one is old */
    s.now.mono.ms += after_ms;
    h.slaveof = &old;
    solo_ping(&s, ours, HS_MSG_PONG, &h, NULL);
    ck_assert_uint_eq(cold_of(s.core, 3)->master, 1);
    uint32_t pings_n = 0;
    for (int i = 0; i < 5; i++) { /* others have to be dialled, too */
        solo_tick(&s, TICK_MS / 10);
        pings_n += solo_pings_to(&s, 3);
    }
    solo_fini(&s);
    return pings_n == 1;
}

TEST(who_told_two_things_at_once_is_asked)
{
    ck_assert(asks_who_told_two_things(0));
    ck_assert(asks_who_told_two_things(900));
    ck_assert(!asks_who_told_two_things(1100));
    solo_start(&s, solo_topo(1)); /* for teardown() */
}

FIXTURE(.setup = setup, .teardown = teardown);
