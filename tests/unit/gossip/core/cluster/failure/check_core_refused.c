/* A process that has ended is accused once it has been gone for longer than a restart may
 * take, whatever the node timeout; one that is silent, or that restarts, is not. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

enum { VOTERS = 5, REPLICA = VOTERS, NODES, RESTART_MS = 1000, SUSPECT = 2 };

static struct solo s;
static struct hs_link to, from;

static struct hs_hdr hdr_of(uint16_t ix)
{
    static uint8_t slots[HS_SLOTS_BYTES];
    struct hs_hdr h = solo_hdr(0);

    memset(slots, 0, sizeof(slots));
    hs_slot_set(slots, ix == REPLICA ? SUSPECT : ix);
    if (ix == REPLICA) {
        h.flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
        h.slaveof = &s.core->hot[SUSPECT].id;
    }
    h.sender = s.core->hot[ix].id;
    h.cport = (uint16_t)(17000 + ix);
    h.slots = slots;
    return h;
}

/* All are connected and well, and the suspect has a replica and a connection to us, too. */
static void start(uint32_t restart_timeout_ms, bool voter)
{
    struct hs_topo *boot = solo_voters(NODES);

    boot->owner[REPLICA] = 1;
    boot->nodes[REPLICA].flags = HS_NODE_SLAVE;
    boot->nodes[REPLICA].master = SUSPECT;
    if (!voter)
        boot->owner[0] = 1;
    solo_init(&s);
    s.conf.node_timeout_ms = 15000;
    s.conf.restart_timeout_ms = restart_timeout_ms;
    solo_start(&s, boot);
    for (uint16_t i = 1; i < NODES; i++) {
        struct hs_hdr h = hdr_of(i);
        struct hs_link l = solo_connect(&s, i);
        solo_ping(&s, l, HS_MSG_PONG, &h, NULL);
        to = i == SUSPECT ? l : to;
    }
    struct hs_hdr h = hdr_of(SUSPECT);
    from = solo_accept(&s);
    solo_ping(&s, from, HS_MSG_PING, &h, NULL);
    solo_tick(&s, 2000); /* past the time in which nobody is accused after a start */
}

static void teardown(void)
{
    solo_fini(&s);
}

static void ends(struct hs_link l)
{
    solo_step(&s, &(struct hs_event){.type = HS_EV_LINK_DOWN, .link_down = l});
}

static bool is_accused(void)
{
    return has_flag(s.core, SUSPECT, HS_NODE_PFAIL);
}

/* Every attempt to connect fails at once; the others answer. Returns after how many ms it is
 * accused, or -1 if not by then. */
static int64_t accused_within(int64_t ms, bool refused)
{
    int64_t since = s.now.mono.ms;

    while (s.now.mono.ms < since + ms) {
        solo_tick(&s, TICK_MS);
        for (uint16_t i = 1; i < NODES; i++)
            s.core->hot[i].ping_sent = i == SUSPECT ? s.core->hot[i].ping_sent : 0;
        if (cold_of(s.core, SUSPECT)->link_state == LINK_CONNECTING) {
            struct hs_dial d = {SUSPECT, s.core->details[SUSPECT].dial_gen};
            solo_step(&s, &(struct hs_event){.type = HS_EV_DIAL_FAILED,
                                             .dial_failed.dial = d,
                                             .dial_failed.outcome =
                                                 refused ? HS_DIAL_REFUSED : HS_DIAL_ERROR});
        }
        if (is_accused())
            return s.now.mono.ms - since;
    }
    return -1;
}

TEST(who_is_gone_for_longer_than_a_restart_is_accused)
{
    start(RESTART_MS, true);
    ends(to);
    ends(from);
    int64_t ms = accused_within(5000, true);
    ck_assert_int_ge(ms, RESTART_MS);
    ck_assert_int_le(ms, RESTART_MS + 2 * TICK_MS);
    ck_assert_uint_eq(s.core->counters[COUNT_pfail_refused], 1);
}

TEST(other_voters_are_told_at_once_that_somebody_is_gone)
{
    uint32_t told = 0;

    start(RESTART_MS, true);
    ends(to);
    ends(from);
    accused_within(5000, true);
    solo_tick(&s, TICK_MS);
    for (uint16_t i = 1; i < VOTERS; i++)
        told += solo_pings_to(&s, i) > 0;
    ck_assert_uint_eq(told, VOTERS - 2);
}

static const struct {
    uint32_t restart_timeout_ms;
    bool voter, refused, from_ends;
} well[] = {
    {0, true, true, true},           /* switched off */
    {RESTART_MS, false, true, true}, /* who has no vote accuses nobody for this */
    {RESTART_MS, true, false, true}, /* nobody answers: it may be busy or cut off */
    {RESTART_MS, true, true, false}, /* its own connection to us is there: it lives */
};

TEST(less_evidence_is_left_to_the_node_timeout, .loops = ROWS(well))
{
    start(well[_i].restart_timeout_ms, well[_i].voter);
    ends(to);
    if (well[_i].from_ends)
        ends(from);
    ck_assert_int_eq(accused_within(5000, well[_i].refused), -1);
}

TEST(who_is_back_in_time_is_well_and_has_that_time_again)
{
    start(RESTART_MS, true);
    ends(to);
    ends(from);
    ck_assert_int_eq(accused_within(RESTART_MS - TICK_MS, true), -1);
    to = solo_connect(&s, SUSPECT);
    ends(to);
    ck_assert_int_eq(accused_within(RESTART_MS - TICK_MS, true), -1);
    ck_assert_int_ge(accused_within(5000, true), 0);
}

/* Its replica says that it will not stand, or is gone as well. */
TEST(a_master_that_nobody_can_replace_is_left_to_the_node_timeout, .loops = 2)
{
    start(RESTART_MS, true);
    ends(to);
    ends(from);
    if (_i == 0) {
        s.core->out = &s.acts;
        core_node_flags(s.core, REPLICA, HS_NODE_NOFAILOVER, 0);
    } else {
        ends(cold_of(s.core, REPLICA)->outbound);
    }
    ck_assert_int_eq(accused_within(5000, true), -1);
}

TEST(who_was_never_there_is_not_gone)
{
    start(RESTART_MS, true);
    s.core->out = &s.acts;
    core_close_inbound(s.core, SUSPECT);
    core_close_outbound(s.core, SUSPECT, 0); /* we ended both */
    ck_assert_int_eq(accused_within(5000, true), -1);
}

/* Where there are no digests its report goes with the PINGs that are due, as those of stock
 * servers do: also after we stood still, or when its own connections bring something again. */
TEST(nobody_is_told_at_once_of_who_is_silent, .loops = 2)
{
    start(RESTART_MS, true);
    ck_assert_int_ge(accused_within(30000, false), 0);
    if (_i == 0) {
        solo_tick(&s, 5000);
    } else {
        struct hs_hdr h = hdr_of(SUSPECT);
        solo_ping(&s, from, HS_MSG_PING, &h, NULL);
    }
    for (int i = 0; i < 20; i++) {
        solo_tick(&s, TICK_MS);
        ck_assert_uint_eq(s.core->ping_queue.n, 0);
    }
    ck_assert(is_accused());
}

TEST(a_refusal_counts_after_a_stall_of_this_node)
{
    start(RESTART_MS, true);
    ends(to);
    ends(from);
    solo_tick(&s, 6000);
    ck_assert_int_gt(s.core->pause.pfail_after, s.now.mono.ms + 5000);
    ck_assert_int_ge(accused_within(2 * TICK_MS, true), 0);
}

FIXTURE(.teardown = teardown);
