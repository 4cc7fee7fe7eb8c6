/* Short node timeouts among our own kind: everybody is asked in turns, who does not answer is
 * missed, and voters look for themselves. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

enum { NODES = 40, VOTERS = 10, TURN_MS = 200 };

static struct solo s;

/* The first of them are voters, ourselves among them unless told otherwise. */
static void start(uint32_t node_timeout_ms, bool voter)
{
    struct hs_topo *boot = solo_voters(NODES);

    for (uint16_t i = VOTERS; i < NODES; i++)
        boot->owner[i] = 1;
    boot->owner[0] = voter ? 0 : 1;
    solo_init(&s);
    s.opts = (struct hs_core_opts){
        .nodes_max = 2 * NODES, .links_max = 8 * NODES, .connects_max = 20 * NODES, .seed = 7};
    s.conf.node_timeout_ms = node_timeout_ms;
    s.conf.digest_nodes = 1;
    s.conf.require_full_coverage = false;
    solo_start(&s, boot);
}

static void teardown(void)
{
    solo_fini(&s);
}

/* A PING or PONG on our connection; of another kind if it shows no members. */
static void says(uint16_t type, uint16_t ix, bool ours)
{
    struct hs_hdr h = solo_hdr(0);
    uint8_t slots[HS_SLOTS_BYTES] = {0};

    for (uint32_t slot = 0; slot < NODES; slot++)
        if (s.core->slots.owner[slot] == ix)
            hs_slot_set(slots, slot);
    h.slots = slots;
    h.sender = s.core->hot[ix].id;
    h.cport = (uint16_t)(17000 + ix);
    h.mflags = HS_MFLAG_EXT_DATA;
    hs_wire_build_hdr(s.frame, &h);
    hs_put64(s.frame + HS_OFF_MEMBERS, ours ? s.core->members.hash : 0);
    solo_complete_marks(s.frame);
    hs_wire_finish(s.frame, type, 0, 0, HS_HDR_LEN);
    solo_digest_arrives(&s, cold_of(s.core, ix)->outbound);
}

static void answers(uint16_t ix, bool ours)
{
    says(HS_MSG_PONG, ix, ours);
}

static void connect_all(bool ours)
{
    for (uint16_t i = 1; i < NODES; i++) {
        solo_connect(&s, i);
        answers(i, ours);
    }
}

static bool has_digest(const struct hs_view *v)
{
    struct hs_ext ext;

    for (uint32_t off = v->ext_off; hs_wire_ext_next(v, &off, &ext);)
        if (ext.type == HS_EXT_DIGEST)
            return true;
    return false;
}

/* PINGs of so many ms, all answered, and those of them that told of all members. */
static uint32_t asked_in(int64_t ms, bool ours, uint32_t *whole)
{
    uint32_t asked = 0;

    for (int64_t until = s.now.mono.ms + ms; s.now.mono.ms < until;) {
        solo_tick(&s, TICK_MS);
        uint32_t n = solo_sent(&s, HS_MSG_PING);
        for (uint32_t k = 0; k < n; k++) {
            struct hs_view v = solo_msg(&s, HS_MSG_PING, k);
            *whole += has_digest(&v);
        }
        asked += n;
        for (uint16_t i = 1; i < NODES; i++)
            if (s.core->hot[i].ping_sent != 0)
                answers(i, ours);
    }
    return asked;
}

static const struct {
    uint32_t node_timeout_ms, asked; /* in 5 s */
} rhythms[] = {{15000, 5}, {5000, 5}, {1000, 25}, {500, 50}, {200, 50}};

TEST(a_short_node_timeout_has_more_turns_and_no_more_digests, .loops = ROWS(rhythms))
{
    uint32_t whole = 0;

    start(rhythms[_i].node_timeout_ms, true);
    connect_all(true);
    asked_in(1000, true, &whole);
    whole = 0;
    uint32_t asked = asked_in(5000, true, &whole);
    ck_assert_uint_ge(asked, rhythms[_i].asked - 1);
    ck_assert_uint_le(asked, rhythms[_i].asked + 1);
    ck_assert_uint_ge(whole, 4);
    ck_assert_uint_le(whole, 6);
}

TEST(servers_of_other_kinds_are_asked_as_they_ask_each_other)
{
    uint32_t whole = 0;

    start(1000, true);
    connect_all(false);
    asked_in(1000, false, &whole);
    uint32_t asked = asked_in(5000, false, &whole);
    ck_assert_uint_ge(asked, 7 * (NODES - 1)); /* each after half a node timeout */
    ck_assert_uint_eq(whole, 0);
}

/* The PONG that voters got in the last step because somebody is missed, if any. */
static uint32_t told_of(uint16_t missed)
{
    uint32_t told = 0;

    for (uint32_t k = 0, n = solo_sent(&s, HS_MSG_PONG); k < n; k++) {
        struct hs_view v = solo_msg(&s, HS_MSG_PONG, k);
        ck_assert_uint_eq(v.gossip_n, 1);
        ck_assert(memcmp(hs_view_gossip(&v, 0), &s.core->hot[missed].id, HS_ID_LEN) == 0);
        ck_assert((hs_get16(hs_view_gossip(&v, 0) + HS_G_FLAGS) & HS_NODE_OVERDUE) != 0);
        told++;
    }
    return told;
}

TEST(who_has_not_answered_by_the_next_turn_is_missed)
{
    start(1000, true);
    connect_all(true);
    s.core->tick.random_ping_at = s.now.mono.ms;
    solo_tick(&s, 0);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_PING), 1);
    uint16_t asked = s.core->turn.ix;
    ck_assert_uint_eq(solo_pings_to(&s, asked), 1);
    solo_tick(&s, TURN_MS - 1);
    ck_assert_uint_eq(told_of(asked), 0);
    solo_tick(&s, 1);
    uint32_t told = told_of(asked), voters = VOTERS - 1 - (asked < VOTERS);
    ck_assert_uint_ge(told, voters);
    ck_assert_uint_le(told, voters + WATCHERS);
    answers(s.core->turn.ix, true);
    solo_tick(&s, TURN_MS);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_PONG), 0);
}

/* Turns are numbered by the wall clock: ours is due 700 ms after the second began. */
static const struct {
    int64_t pinged_at; /* ms of that second */
    bool news, early;
} moments[] = {{-1, false, false},
               {0, false, true},
               {300, false, true},
               {300, true, false},
               {699, false, true}};

TEST(who_is_pinged_in_a_turn_pings_in_it_at_once_and_not_twice, .loops = ROWS(moments))
{
    start(15000, true);
    connect_all(true);
    solo_tick(&s, 2000 - s.now.wall.ms % 1000 + moments[_i].pinged_at);
    for (uint16_t i = 1; i < NODES; i++)
        answers(i, true);
    int64_t left_ms = 700 - moments[_i].pinged_at;
    s.core->tick.random_ping_at = s.now.mono.ms + left_ms;
    s.core->wheel.at -= TICK_MS; /* the last tick was before */
    s.core->turn.version = s.core->version;
    s.core->turn.changed_at = s.now.mono.ms - 15000 - !moments[_i].news;
    says(HS_MSG_PING, 1, true);
    bool is_due = hs_core_next_tick(s.core).ms == s.now.mono.ms;
    ck_assert_int_eq(is_due, moments[_i].early);
    int64_t pass_at = s.core->tick.pass_at = s.now.mono.ms + left_ms;
    solo_tick(&s, 0);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_PING), moments[_i].early);
    ck_assert_int_eq(s.core->tick.pass_at > pass_at, moments[_i].early); /* nor woken for that */
    for (uint16_t i = 1; i < NODES; i++)
        answers(i, true);
    solo_tick(&s, left_ms);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_PING), !moments[_i].early);
    solo_tick(&s, 1000);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_PING), 1); /* the next one is where it was */
}

/* In so many ms, in which every PONG takes 300, or nobody answers. */
static uint32_t told_in(int64_t ms, bool silent)
{
    uint32_t told = 0;

    for (int64_t until = s.now.mono.ms + ms; s.now.mono.ms < until;) {
        solo_tick(&s, TICK_MS);
        told += solo_sent(&s, HS_MSG_PONG);
        for (uint16_t i = 1; i < NODES; i++) {
            int64_t sent = s.core->hot[i].ping_sent;
            if (!silent && sent != 0 && s.now.mono.ms - sent >= 300)
                answers(i, true);
        }
    }
    return told;
}

/* On long paths, or busy machines, that would be every one. */
TEST(who_takes_as_long_as_usual_is_not_missed)
{
    start(1000, true);
    connect_all(true);
    told_in(5000, false);
    ck_assert_uint_eq(told_in(5000, false), 0);
    ck_assert_uint_gt(told_in(2000, true), 0);
}

/* Somebody else misses that node. */
static void is_told_of_a_miss(uint16_t ix)
{
    uint16_t by = ix == 2 ? 3 : 2;
    struct hs_hdr h = solo_hdr(0);
    struct hs_gossip g = {.id = s.core->hot[ix].id,
                          .ip = "127.0.0.1",
                          .port = 7000,
                          .cport = (uint16_t)(17000 + ix),
                          .flags = HS_NODE_MASTER | HS_NODE_OVERDUE};

    h.sender = s.core->hot[by].id;
    h.cport = (uint16_t)(17000 + by);
    hs_wire_build_hdr(s.frame, &h);
    hs_put64(s.frame + HS_OFF_MEMBERS, s.core->members.hash);
    solo_complete_marks(s.frame);
    hs_wire_put_gossip(s.frame + HS_HDR_LEN, &g);
    hs_wire_finish(s.frame, HS_MSG_PONG, 1, 0, HS_HDR_LEN + HS_GOSSIP_LEN);
    solo_digest_arrives(&s, cold_of(s.core, by)->outbound);
}

static uint16_t whom_we_ask_now(void)
{
    s.core->tick.random_ping_at = s.now.mono.ms;
    solo_tick(&s, 0);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_PING), 1);
    return s.core->turn.ix;
}

TEST(a_miss_is_told_once_in_three_quarters_of_a_node_timeout)
{
    start(1000, false);
    connect_all(true);
    uint16_t asked = whom_we_ask_now();
    is_told_of_a_miss(asked);
    solo_tick(&s, TURN_MS);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_PONG), 0);
    s.core->turn.ix = asked; /* its turn again, while it is silent */
    s.core->turn.gen = s.core->hot[asked].gen;
    s.core->tick.random_ping_at = s.now.mono.ms + 749 - TURN_MS;
    solo_tick(&s, 749 - TURN_MS);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_PONG), 0);
    s.core->turn.ix = asked;
    s.core->turn.gen = s.core->hot[asked].gen;
    s.core->tick.random_ping_at = s.now.mono.ms + 1;
    solo_tick(&s, 1);
    ck_assert_uint_ge(told_of(asked), VOTERS - 1);
}

TEST(who_answered_and_is_silent_again_is_told_of_again)
{
    start(15000, false);
    connect_all(true);
    uint16_t asked = whom_we_ask_now();
    is_told_of_a_miss(asked);
    solo_tick(&s, TICK_MS);
    answers(asked, true);
    s.core->tick.random_ping_at = s.now.mono.ms + 1000;
    solo_tick(&s, 1000);
    answers(s.core->turn.ix, true);
    s.core->turn.ix = asked; /* its turn again, and now it is dead */
    s.core->turn.gen = s.core->hot[asked].gen;
    s.core->turn.at = s.now.mono.ms;
    core_await_pong(s.core, asked);
    s.core->tick.random_ping_at = s.now.mono.ms + 1000;
    solo_tick(&s, 1000);
    ck_assert_uint_ge(told_of(asked), VOTERS - 1);
}

/* The answer may have come long ago, and wait to be read. */
TEST(who_stood_still_itself_misses_nobody)
{
    start(1000, true);
    connect_all(true);
    whom_we_ask_now();
    solo_tick(&s, 800);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_PONG), 0);
}

TEST(whose_pong_is_overdue_to_a_peer_is_not_accused_by_it)
{
    start(1000, true);
    connect_all(true);
    s.core->out = &s.acts;
    core_report_add(s.core, 3, 2);
    ck_assert_uint_eq(core_report_count(s.core, 3), 1);
    is_told_of_a_miss(3);
    ck_assert_uint_eq(core_report_count(s.core, 3), 0);
}

TEST(a_voter_looks_at_once_and_suspects_after_its_own_node_timeout, .loops = 2)
{
    bool voter = _i == 1;

    start(1000, voter);
    connect_all(true);
    is_told_of_a_miss(3);
    ck_assert_uint_eq(solo_pings_to(&s, 3), voter);
    is_told_of_a_miss(3);
    ck_assert_uint_eq(solo_pings_to(&s, 3), 0); /* it has asked already */
    int64_t asked_at = s.now.mono.ms;
    while (voter && !has_flag(s.core, 3, HS_NODE_PFAIL)) {
        ck_assert_int_le(s.now.mono.ms, asked_at + 1000 + 2 * TICK_MS);
        solo_tick(&s, TICK_MS);
    }
    ck_assert(!voter || s.now.mono.ms > asked_at + 1000);
}

FIXTURE(.teardown = teardown);
