/* A restarted node of a cluster without slots asks its peers about the members in nodes.conf. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_cluster.h"

enum { SAVED = 2, STRANGER = 20 };
enum { FIRST_ROUND_MS = T / 3 + 3000 }; /* the first round has ended by then */

static void start(struct hs_topo *boot)
{
    start_cluster(boot);
    peers[PEER].abilities = HS_ABLE_SLOTLESS;
    pings(header_of(PEER));
    answers(PEER, header_of(PEER));
}

static void answer_arrives(uint32_t node, enum hs_roll_answer answer)
{
    uint8_t *entry = next_extension() + HS_X_DATA;

    memcpy(entry, solo_id(node).hex, HS_ID_LEN);
    entry[HS_ID_LEN] = (uint8_t)answer;
    extend(hs_wire_finish_roll_call(next_extension(), 1));
    hello(peers[PEER].out, HS_MSG_PONG);
}

/* Lets time pass while the peer answers each PING. Returns the size of the last question. */
static uint32_t asked_within(int64_t ms, struct hs_node_id *first)
{
    uint32_t asked_n = 0;

    for (; ms > 0; ms -= TICK_MS) {
        solo_tick(&s, TICK_MS);
        uint32_t pings_n = solo_sent(&s, HS_MSG_PING);
        for (uint32_t k = 0; k < pings_n; k++) {
            struct hs_view ping = solo_msg(&s, HS_MSG_PING, k);
            const uint8_t *entries;
            if (hs_wire_roll_call(&ping, &entries) > 0) {
                asked_n = hs_wire_roll_call(&ping, &entries);
                memcpy(first, entries, HS_ID_LEN);
            }
        }
        while (pings_n-- > 0)
            hello(peers[PEER].out, HS_MSG_PONG);
    }
    return asked_n;
}

static void first_round_ends(void)
{
    struct hs_node_id first;

    ck_assert_uint_gt(asked_within(FIRST_ROUND_MS, &first), 0);
}

static bool is_withheld(uint16_t node)
{
    return is_listed(node) && core_is_withheld(s.core, node);
}

TEST(answers_about_strangers_and_heard_members_are_ignored)
{
    start(solo_topo(3));
    answer_arrives(STRANGER, HS_ROLL_LISTED);
    answer_arrives(PEER, HS_ROLL_LISTED);
    ck_assert(!is_listed(STRANGER));
    ck_assert_uint_eq(cold_of(s.core, PEER)->standing, STANDING_HEARD);
}

TEST(the_next_round_asks_only_about_the_members_that_are_left)
{
    struct hs_node_id first;

    start(solo_topo(4));
    answer_arrives(SAVED, HS_ROLL_UNKNOWN);
    first_round_ends();
    ck_assert(!is_listed(SAVED));
    ck_assert_uint_eq(asked_within(3000, &first), 1);
    ck_assert_mem_eq(first.hex, solo_id(3).hex, HS_ID_LEN);
}

TEST(the_own_master_stays_although_no_peer_knows_it)
{
    struct hs_topo *boot = solo_topo(3);

    boot->nodes[0].flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    boot->nodes[0].master = SAVED;
    start(boot);
    answer_arrives(SAVED, HS_ROLL_UNKNOWN);
    first_round_ends();
    ck_assert(is_withheld(SAVED));
}

static const struct {
    uint32_t nodes_n;
    enum hs_roll_answer second;
    bool is_listed;
} rounds[] = {{3, HS_ROLL_SAVED, true}, {3, HS_ROLL_UNKNOWN, false}, {4, HS_ROLL_SAVED, false}};

TEST(a_member_in_the_peers_files_is_listed_if_nobody_objects_and_most_were_heard, .loops = 3)
{
    start(solo_topo(rounds[_i].nodes_n));
    answer_arrives(SAVED, HS_ROLL_SAVED);
    answer_arrives(SAVED, rounds[_i].second);
    first_round_ends();
    ck_assert(is_listed(SAVED));
    ck_assert_int_eq(is_withheld(SAVED), !rounds[_i].is_listed);
}

TEST(a_question_names_a_limited_number_of_members)
{
    struct hs_node_id first;

    s.opts.nodes_max = 2 * HS_ROLL_IDS_MAX;
    start(solo_topo(HS_ROLL_IDS_MAX + 5));
    ck_assert_uint_eq(asked_within(FIRST_ROUND_MS, &first), HS_ROLL_IDS_MAX);
}

TEST(the_first_slot_ends_the_withholding_of_saved_members)
{
    start(solo_topo(4));
    forget_node(SAVED);
    ck_assert(is_withheld(3));
    command_succeeds((struct hs_cmd){.type = HS_CMD_ADDSLOTS,
                                     .slots.ranges = &(struct hs_slot_range){0, 0},
                                     .slots.ranges_n = 1});
    ck_assert(!is_withheld(3));
}

TEST(a_member_that_is_first_gossiped_as_suspect_counts_as_unheard)
{
    struct hs_gossip entry = {.id = solo_id(SAVED),
                              .ip = "127.0.0.1",
                              .port = 7000,
                              .cport = 17002,
                              .flags = HS_NODE_MASTER | HS_NODE_PFAIL};
    struct hs_hdr h = header_of(PEER);

    start(solo_topo(2));
    solo_ping(&s, peers[PEER].in, HS_MSG_PING, &h, &entry);
    ck_assert_uint_eq(cold_of(s.core, SAVED)->standing, STANDING_UNHEARD);
}

FIXTURE(.setup = prepare_masters, .teardown = stop);
