/* Marks of PFAIL and FAIL: who sets and ends them; and who missed a FAIL is sent it again. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

enum { DEAD = 6, NODES = 8 };

static struct solo s;

static void setup(void)
{
    solo_init(&s);
}

static void teardown(void)
{
    solo_fini(&s);
}

static int64_t connected_ms; /* ago, to node 1 */

/* Node 1 says that it suspects DEAD, or whatever `said` is. How many verdicts does it
 * get for that? fail_ms and well_ms ago the verdict was reached here, and somebody held
 * DEAD for well; answered_ms ago it answered us. */
static uint32_t retold(uint16_t said, int64_t fail_ms, int64_t well_ms, int64_t answered_ms)
{
    struct hs_hdr h = solo_hdr(1);
    struct hs_gossip g = {.id = solo_id(DEAD), .flags = said, .ip = "10.0.0.7", .cport = 1};
    struct hs_topo *boot = solo_topo(NODES);

    boot->owner[0] = 2;
    solo_init(&s);
    solo_start(&s, boot);
    solo_tick(&s, 3600 * 1000);
    struct hs_link l = solo_connect(&s, 1);
    edit_cold(s.core, 1)->link_up_at = s.now.mono.ms - connected_ms;
    solo_connect(&s, 2); /* who is told nothing */
    s.core->out = &s.acts;
    core_mark_fail(s.core, DEAD, 2, 0);
    edit_past(s.core, DEAD)->fail_at -= fail_ms;
    edit_past(s.core, DEAD)->reported_healthy_at = s.now.mono.ms - well_ms;
    s.core->hot[DEAD].pong_received = s.now.mono.ms - answered_ms;
    solo_ping(&s, l, HS_MSG_PONG, &h, &g);
    uint32_t n = solo_sent(&s, HS_MSG_FAIL);
    if (n > 0) {
        struct hs_view v = solo_msg(&s, HS_MSG_FAIL, 0);
        ck_assert_mem_eq(v.frame + HS_HDR_LEN, g.id.hex, HS_ID_LEN);
    }
    solo_fini(&s);
    return n;
}

TEST(who_only_suspects_a_node_long_dead_is_told_the_verdict)
{
    const uint16_t suspected = HS_NODE_MASTER | HS_NODE_PFAIL,
                   failed = HS_NODE_MASTER | HS_NODE_FAIL;
    const int64_t t = s.conf.node_timeout_ms;

    connected_ms = t;
    ck_assert_uint_eq(retold(suspected, t, t, t), 1);
    ck_assert_uint_eq(retold(failed, t, t, t), 0);                /* it knows */
    ck_assert_uint_eq(retold(HS_NODE_MASTER, t, t, t), 0);        /* it knows better */
    ck_assert_uint_eq(retold(suspected, t - 1, t, t), 0);         /* is being told */
    ck_assert_uint_eq(retold(suspected, t, t - 1, t), 0);         /* others reach it */
    ck_assert_uint_eq(retold(suspected, 2 * t, t, 2 * t - 1), 0); /* we do */
    connected_ms = t / 2; /* after a partition, say: neither has looked for DEAD yet */
    ck_assert_uint_eq(retold(suspected, t, t, t), 0);
    solo_start(&s, solo_topo(1)); /* for teardown() */
}

TEST(who_holds_a_failed_node_for_well_keeps_us_from_telling_the_verdict)
{
    struct hs_hdr h = solo_hdr(1);
    struct hs_gossip g = {
        .id = solo_id(DEAD), .flags = HS_NODE_MASTER, .ip = "10.0.0.7", .cport = 1};

    solo_start(&s, solo_topo(NODES));
    solo_tick(&s, 3600 * 1000);
    struct hs_link l = solo_connect(&s, 1);
    s.core->out = &s.acts;
    core_mark_fail(s.core, DEAD, 2, 0);
    edit_past(s.core, DEAD)->fail_at -= 2 * (int64_t)s.conf.node_timeout_ms;
    ck_assert(core_is_long_failed(s.core, DEAD));
    solo_ping(&s, l, HS_MSG_PONG, &h, &g);
    ck_assert(!core_is_long_failed(s.core, DEAD));
}

TEST(an_answer_ends_a_replicas_pfail_or_fail_and_changes_no_role, .loops = 2)
{
    struct hs_topo *boot = solo_topo(3);
    struct hs_hdr h = solo_hdr(1);
    struct hs_node_id master = solo_id(2);

    boot->nodes[1].flags = HS_NODE_SLAVE | (_i == 0 ? HS_NODE_PFAIL : HS_NODE_FAIL);
    boot->nodes[1].master = 2;
    solo_start(&s, boot);
    h.slaveof = &master;
    solo_ping(&s, solo_connect(&s, 1), HS_MSG_PONG, &h, NULL);
    ck_assert_uint_eq(s.core->hot[1].flags, HS_NODE_SLAVE);
}

/* We are the only voter, or the only voter is somebody else. */
TEST(only_a_lone_voter_judges_alone)
{
    for (uint16_t owner = 0; owner < 2; owner++) {
        struct hs_topo *boot = solo_topo(3);
        boot->owner[0] = owner;
        solo_init(&s);
        solo_start(&s, boot);
        s.core->out = &s.acts;
        core_mark_pfail(s.core, 2);
        ck_assert_int_eq(has_flag(s.core, 2, HS_NODE_FAIL), owner == SELF);
        if (owner == 0)
            solo_fini(&s);
    }
}

TEST(a_verdict_that_is_withdrawn_before_it_left_is_not_announced)
{
    solo_start(&s, solo_topo(3));
    solo_connect(&s, 1);
    s.core->out = &s.acts;
    s.core->fails.queue[0] = 2;
    s.core->fails.queue_head = 0;
    s.core->fails.queue_n = 1;
    s.core->details[2].fail_queued = true;
    solo_tick(&s, TICK_MS);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_FAIL), 0);
    ck_assert_uint_eq(s.core->fails.queue_n, 0);
}

FIXTURE(.setup = setup, .teardown = teardown);
