/* What is taken from a digest, and what is not: nodes 1 to 5 answer the core, and
 * then 1 and 2 tell it of the others. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

enum { NODES = 6, VOTERS = 4, REPLICA = 4, FELLOW = 5, NONE = 0xffff };

static struct solo s;
static struct hs_link from[3]; /* connections of nodes 1 and 2 */
static uint8_t slots[HS_SLOTS_BYTES];

static struct hs_hdr hdr_of(uint16_t i)
{
    static struct hs_node_id master;
    struct hs_hdr h = solo_hdr(i);

    memset(slots, 0, sizeof(slots));
    if (i < VOTERS) {
        hs_slot_set(slots, i);
        h.slots = slots;
    }
    if (i >= VOTERS) {
        master = solo_id(i == FELLOW ? SELF : 1);
        h.slaveof = &master;
        h.flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    }
    return h;
}

static void start(uint32_t digest_nodes)
{
    struct hs_topo *boot = solo_topo(NODES);

    solo_init(&s);
    s.conf.digest_nodes = digest_nodes;
    s.conf.node_timeout_ms = 10000;
    for (uint16_t i = 0; i < VOTERS; i++)
        boot->owner[i] = i;
    for (uint16_t i = 1; i < NODES; i++)
        memcpy(boot->nodes[i].ip, "127.0.0.9", 10); /* where they connect from */
    boot->nodes[REPLICA].flags = boot->nodes[FELLOW].flags = HS_NODE_SLAVE;
    boot->nodes[REPLICA].master = 1;
    boot->nodes[FELLOW].master = SELF;
    solo_start(&s, boot);
    for (uint16_t i = 1; i < NODES; i++) {
        struct hs_hdr h = hdr_of(i);
        solo_ping(&s, solo_connect(&s, i), HS_MSG_PONG, &h, NULL);
    }
    from[1] = solo_accept(&s);
    from[2] = solo_accept(&s);
    s.core->tick.random_ping_at = INT64_MAX / 2;
    /* A whole second, as digests have them, in which there is something new to say. */
    solo_tick(&s, 3000 - s.now.mono.ms % 1000);
}

static void setup(void)
{
    start(1);
}

static void teardown(void)
{
    solo_fini(&s);
}

static uint16_t said_of(uint16_t ix)
{
    return s.core->cache.summaries[s.core->hot[ix].cache_pos].header_fingerprint;
}

/* That node answered the sender so long ago, and said that. */
static void put(uint8_t *entries, uint16_t about, uint16_t age_s, uint16_t said)
{
    uint8_t *entry = entries + core_member_rank(s.core, about) * HS_DIGEST_ENTRY_LEN;

    hs_put16(entry, age_s);
    hs_put16(entry + 2, said);
}

static void tell(uint16_t by, uint16_t about, uint16_t age_s)
{
    struct hs_hdr h = hdr_of(by);

    put(solo_digest(&s, &h, NULL), about, age_s, said_of(about));
    solo_digest_arrives(&s, from[by]);
}

static struct hs_gossip gossip_about(uint16_t about, uint16_t flags)
{
    return (struct hs_gossip){.id = solo_id(about),
                              .pong_received = (uint32_t)(s.now.wall.ms / 1000),
                              .ip = "127.0.0.9",
                              .port = 7000,
                              .cport = (uint16_t)(17000 + about),
                              .flags = flags};
}

TEST(when_somebody_answered_another_is_news, .from = 3, .loops = NODES)
{
    uint16_t about = (uint16_t)_i;
    int64_t before = pong_at(s.core, about);

    tell(1, about, 1);
    ck_assert_int_eq(pong_at(s.core, about), s.now.mono.ms - 1000);
    ck_assert_int_gt(pong_at(s.core, about), before);
    tell(2, about, 2); /* older */
    ck_assert_int_eq(pong_at(s.core, about), s.now.mono.ms - 1000);
    ck_assert_uint_eq(s.core->counters[COUNT_digests], 2);
    ck_assert_uint_eq(s.core->counters[COUNT_digests_unread], 0);
}

/* ---- who is asked all the same ---- */

enum words { WELL, ANOTHER_NUMBER };

/* PINGs to that node in six seconds, in which node 1 says twice a second that it
 * answered it just now, in its digest and in the gossip beside it. */
static uint32_t pings_while_told(uint16_t to, enum words words)
{
    uint32_t n = 0;

    for (int i = 0; i < 60; i++) {
        struct hs_hdr h = hdr_of(1);
        struct hs_gossip g = gossip_about(to, to == FELLOW ? HS_NODE_SLAVE : HS_NODE_MASTER);
        if (i % 5 == 0) {
            uint16_t said = (uint16_t)(said_of(to) ^ (words == ANOTHER_NUMBER ? 256 : 0));
            put(solo_digest(&s, &h, &g), to, 0, said);
            solo_digest_arrives(&s, from[1]);
        }
        solo_tick(&s, TICK_MS);
        n += solo_pings_to(&s, to);
    }
    return n;
}

TEST(who_is_told_of_is_not_asked)
{
    ck_assert_uint_eq(pings_while_told(3, WELL), 0);
    ck_assert_int_ne(s.core->hot[2].ping_sent, 0);
}

/* We missed its epoch or a claim; or that it is a master now. */
TEST(who_said_something_else_since_we_heard_it_is_asked, .from = 3, .loops = REPLICA + 1)
{
    ck_assert_uint_eq(pings_while_told((uint16_t)_i, ANOTHER_NUMBER), 1);
}

/* Nobody else tells how far a replica has got. */
TEST(of_all_members_only_who_said_something_else_is_asked)
{
    struct hs_hdr h = hdr_of(1);
    uint8_t *entries;

    solo_tick(&s, 1000);
    s.core->cache.summaries[s.core->hot[3].cache_pos].header_fingerprint =
        0; /* it never said anything to us, */
    entries = solo_digest(&s, &h, NULL);
    put(entries, 2, 0, (uint16_t)(said_of(2) ^ 256));
    put(entries, 3, 0, 77);
    put(entries, REPLICA, 0, 0); /* and this one nothing to node 1 */
    solo_digest_arrives(&s, from[1]);
    solo_tick(&s, TICK_MS);
    ck_assert_uint_eq(solo_pings_to(&s, 2), 1);
    ck_assert_uint_eq(solo_pings_to(&s, 3), 0);
    ck_assert_uint_eq(solo_pings_to(&s, REPLICA), 0);
}

/* Node 1 tells that node 2 answered it just now and said something else. */
static uint32_t pings_when_2_changed(void)
{
    struct hs_hdr h = hdr_of(1);

    put(solo_digest(&s, &h, NULL), 2, 0, (uint16_t)(said_of(2) ^ 256));
    solo_digest_arrives(&s, from[1]);
    solo_tick(&s, TICK_MS);
    return solo_pings_to(&s, 2);
}

TEST(nobody_is_asked_before_a_quarter_of_a_node_timeout_has_passed)
{
    struct hs_hdr h = hdr_of(2);

    solo_ping(&s, cold_of(s.core, 2)->outbound, HS_MSG_PONG, &h, NULL);
    solo_tick(&s, 2000);
    ck_assert_uint_eq(pings_when_2_changed(), 0);
    solo_tick(&s, 1000 - TICK_MS);
    ck_assert_uint_eq(pings_when_2_changed(), 1);
}

TEST(one_of_our_own_shard_is_asked_though_others_tell_of_it)
{
    ck_assert_uint_eq(pings_while_told(FELLOW, WELL), 1);
    solo_fini(&s);
    start(0); /* as stock servers do it */
    ck_assert_uint_eq(pings_while_told(FELLOW, WELL), 0);
}

/* ---- who is not well ---- */

TEST(nobody_else_answers_for_one_we_wait_for)
{
    int64_t before = pong_at(s.core, 3), asked;

    s.core->out = &s.acts;
    core_ping(s.core, 3, HS_MSG_PING);
    asked = s.core->hot[3].ping_sent;
    tell(1, 3, 0);
    ck_assert_int_eq(pong_at(s.core, 3), before);
    ck_assert_int_eq(s.core->hot[3].ping_sent, asked);
}

static void accuse(uint16_t by, uint16_t suspect)
{
    struct hs_hdr h = hdr_of(by);
    struct hs_gossip g = gossip_about(suspect, HS_NODE_MASTER | HS_NODE_PFAIL);

    solo_ping(&s, from[by], HS_MSG_PING, &h, &g);
}

TEST(a_digest_takes_back_what_its_sender_reported_and_nobody_else)
{
    int64_t before = pong_at(s.core, 3);

    accuse(1, 3);
    accuse(2, 3);
    ck_assert_uint_eq(core_report_peek(s.core, 3), 2);
    tell(1, 3, NONE); /* it says nothing of whom it suspects */
    ck_assert_uint_eq(core_report_peek(s.core, 3), 2);
    tell(1, 3, 0);
    ck_assert_uint_eq(core_report_peek(s.core, 3), 1);
    ck_assert_int_eq(pong_at(s.core, 3), before); /* the other may be right */
    tell(2, 3, 0);
    ck_assert_uint_eq(core_report_peek(s.core, 3), 0);
    tell(1, 3, 0);
    ck_assert_int_eq(pong_at(s.core, 3), s.now.mono.ms);
}

TEST(a_report_is_taken_back_though_its_suspect_has_to_be_asked)
{
    struct hs_hdr h = hdr_of(1);
    int64_t before = pong_at(s.core, 3);

    accuse(1, 3);
    put(solo_digest(&s, &h, NULL), 3, 0, said_of(3) ^ 1);
    solo_digest_arrives(&s, from[1]);
    ck_assert_uint_eq(core_report_peek(s.core, 3), 0);
    ck_assert_int_eq(pong_at(s.core, 3), before);
}

/* ---- what cannot be ---- */

static const struct {
    int64_t wall_s; /* of the sender: after ours, or, if negative, after 1970 */
    uint16_t age_s;
} times[] = {{1, 0}, {3600, 0}, {3600, 9}, {-1, 2}, {-5, 0xfffe}, {INT64_C(4294967295), 0}};

TEST(times_that_cannot_be_are_refused, .loops = ROWS(times))
{
    static const uint16_t about[] = {3, FELLOW}; /* read in passing, and looked at */

    for (uint32_t i = 0; i < 2; i++) {
        struct hs_hdr h = hdr_of(1);
        int64_t before = pong_at(s.core, about[i]), wall_s = times[_i].wall_s;
        wall_s = wall_s < 0 ? -wall_s : wall_s < 10000 ? s.now.wall.ms / 1000 + wall_s : wall_s;
        put(solo_digest(&s, &h, NULL), about[i], times[_i].age_s, said_of(about[i]));
        hs_put32(s.frame + HS_HDR_LEN + HS_X_DATA + HS_X_DIGEST_WALL, (uint32_t)wall_s);
        solo_digest_arrives(&s, from[1]);
        ck_assert_int_eq(pong_at(s.core, about[i]), before);
    }
    ck_assert_uint_eq(s.core->counters[times[_i].wall_s > 0 ? COUNT_digests_unread : COUNT_digests],
                      2);
}

enum misfit { FEWER, OTHERS, ONE_CAME, MISFITS };

TEST(a_digest_of_other_members_is_counted_and_not_read, .loops = MISFITS)
{
    struct hs_hdr h = hdr_of(1);
    struct hs_gossip g = gossip_about(NODES, HS_NODE_MASTER);
    uint8_t *entries = solo_digest(&s, &h, _i == ONE_CAME ? &g : NULL);

    for (uint16_t i = 1; i < NODES; i++)
        put(entries, i, 0, said_of(i));
    if (_i == FEWER)
        hs_put16(entries - HS_X_DIGEST_ENTRIES + HS_X_DIGEST_COUNT, NODES - 1);
    else if (_i == OTHERS)
        hs_put64(s.frame + HS_OFF_MEMBERS, s.core->members.hash + 1);
    solo_digest_arrives(&s, from[1]);
    ck_assert_uint_eq(s.core->members.n, _i == ONE_CAME ? NODES + 1 : NODES);
    ck_assert_uint_eq(s.core->counters[COUNT_digests], 0);
    ck_assert_uint_eq(s.core->counters[COUNT_digests_unread], 1);
    for (uint16_t i = 1; i < NODES; i++)
        ck_assert_int_le(pong_at(s.core, i), s.now.mono.ms - 2000);
}

FIXTURE(.setup = setup, .teardown = teardown);
