/* Connections that bring nothing, and when they are made anew. */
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

static struct hs_link from, to;

/* Node 1 is connected in both directions, and asked. */
static void start_connected(void)
{
    struct hs_topo *boot = solo_topo(2);

    memcpy(boot->nodes[1].ip, "127.0.0.9", 10); /* where it connects from */
    solo_start(&s, boot);
    from = solo_accept(&s);
    to = solo_connect(&s, 1);
}

/* For that long, node 1 says something on its own connection four times a timeout. */
static void talk(int64_t ms)
{
    struct hs_hdr h = solo_hdr(1);

    for (; ms > 0; ms -= 250) {
        solo_ping(&s, from, HS_MSG_PING, &h, NULL);
        solo_tick(&s, 250);
    }
}

TEST(a_connection_that_brings_nothing_is_made_anew_though_its_node_is_heard)
{
    start_connected();
    int64_t asked = s.core->hot[1].ping_sent;
    talk(1750);
    ck_assert_uint_eq(s.core->counters[COUNT_links_reset], 0);
    talk(500);
    ck_assert_uint_eq(s.core->counters[COUNT_links_reset], 1);
    ck_assert_ptr_null(core_link(s.core, to));
    solo_connect(&s, 1);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_PING), 1);  /* asked again there, */
    ck_assert_int_eq(s.core->hot[1].ping_sent, asked); /* and waited for as long as before */
    talk(1750);
    ck_assert_uint_eq(s.core->counters[COUNT_links_reset], 1);
    talk(500);
    ck_assert_uint_eq(s.core->counters[COUNT_links_reset], 2);
    ck_assert_uint_eq(s.core->hot[1].flags & HS_NODE_PFAIL, 0);
}

TEST(a_connection_that_brings_late_answers_stays)
{
    struct hs_hdr h = solo_hdr(1);

    start_connected();
    for (int i = 0; i < 4; i++) {
        talk(i == 0 ? 1750 : 2250); /* the next PING is due 500 ms after an answer */
        solo_ping(&s, to, HS_MSG_PONG, &h, NULL);
    }
    ck_assert_uint_eq(s.core->counters[COUNT_links_reset], 0);
    ck_assert_ptr_nonnull(core_link(s.core, to));
}

/* ---- nodes that refuse ---- */

/* The next attempt to connect, which is refused; how long it took until it was made. */
static int64_t refuse(void)
{
    int64_t since = s.now.mono.ms;

    do {
        solo_tick(&s, hs_core_next_tick(s.core).ms - s.now.mono.ms);
        ck_assert_int_lt(s.now.mono.ms - since, 10000);
    } while (solo_count(&s, HS_ACT_CONNECT) == 0);
    solo_step(&s, &(struct hs_event){.type = HS_EV_DIAL_FAILED, .dial_failed.dial = solo_dial(&s)});
    return s.now.mono.ms - since;
}

static void start_refused(uint32_t node_timeout_ms)
{
    struct hs_topo *boot = solo_topo(2);

    s.conf.node_timeout_ms = node_timeout_ms;
    memcpy(boot->nodes[1].ip, "127.0.0.9", 10);
    solo_start(&s, boot);
    refuse();
}

TEST(pauses_between_attempts_double_up_to_four_seconds)
{
    static const int64_t pauses_ms[] = {200, 400, 800, 1600, 3200, 4000, 4000, 4000, 4000, 4000};

    start_refused(15000);
    for (uint32_t i = 0; i < sizeof(pauses_ms) / sizeof(pauses_ms[0]); i++)
        ck_assert_int_eq(refuse(), pauses_ms[i]);
}

/* Or a partition that is over goes on for those who had given each other up. */
TEST(a_pause_is_half_a_node_timeout_at_most)
{
    start_refused(1000);
    for (int i = 0; i < 8; i++)
        ck_assert_int_le(refuse(), 500);
}

TEST(a_node_that_is_heard_from_is_connected_to_at_once)
{
    struct hs_hdr h = solo_hdr(1);

    start_refused(15000);
    for (int i = 0; i < 7; i++)
        refuse();
    from = solo_accept(&s);
    solo_ping(&s, from, HS_MSG_PING, &h, NULL);
    ck_assert_int_le(refuse(), TICK_MS);
    ck_assert_int_eq(refuse(), 4000); /* it was for that once */
}

/* Answers all who are connected to, and then breaks all connections. */
static void start_broken(uint32_t nodes, uint32_t connects_max)
{
    struct hs_link links[32];

    solo_start(&s, solo_topo(nodes));
    for (uint16_t i = 1; i < nodes; i++)
        links[i] = solo_connect(&s, i);
    for (uint16_t i = 1; i < nodes; i++) {
        struct hs_hdr h = solo_hdr(i);
        solo_ping(&s, links[i], HS_MSG_PONG, &h, NULL);
    }
    s.core->opts.connects_max = connects_max;
    s.core->tick.dials_n = 0;
    for (uint16_t i = 1; i < nodes; i++)
        solo_step(&s, &(struct hs_event){.type = HS_EV_LINK_DOWN, .link_down = links[i]});
}

/* The next step, in which all attempts to connect are refused. */
static void step_refused(int64_t *tried_at)
{
    struct hs_dial dials[32];
    uint32_t n = 0;

    solo_tick(&s, hs_core_next_tick(s.core).ms - s.now.mono.ms);
    for (uint32_t k = 0; k < s.acts.n; k++)
        if (s.acts.v[k].type == HS_ACT_CONNECT)
            dials[n++] = s.acts.v[k].connect.dial;
    for (uint32_t k = 0; k < n; k++) {
        int64_t *at = &tried_at[dials[k].node];
        *at = *at == 0 ? s.now.mono.ms : *at;
        solo_step(&s, &(struct hs_event){.type = HS_EV_DIAL_FAILED, .dial_failed.dial = dials[k]});
    }
}

TEST(a_node_that_refuses_is_suspected_one_and_a_half_timeouts_after_its_last_pong)
{
    int64_t tried_at[2] = {0}, pong;

    start_broken(2, 16);
    pong = s.core->hot[1].pong_received;
    while (!has_flag(s.core, 1, HS_NODE_PFAIL)) {
        step_refused(tried_at);
        ck_assert_int_le(s.now.mono.ms - pong, 1500 + 2 * TICK_MS);
    }
    ck_assert_int_gt(s.now.mono.ms - pong, 1500);
}

/* Our own bound is nobody's fault. */
TEST(a_node_is_not_waited_for_before_it_was_tried)
{
    enum { NODES = 32 };
    int64_t tried_at[NODES] = {0};
    uint32_t late = 0, suspected = 0;

    start_broken(NODES, 1);
    for (int64_t end = s.now.mono.ms + 2500; s.now.mono.ms < end;) {
        step_refused(tried_at);
        late = suspected = 0;
        for (uint16_t i = 1; i < NODES; i++) {
            if (tried_at[i] == 0) {
                ck_assert_int_eq(s.core->hot[i].ping_sent, 0);
                late++;
            } else if (has_flag(s.core, i, HS_NODE_PFAIL)) {
                ck_assert_int_gt(s.now.mono.ms - tried_at[i], 1000);
                suspected++;
            }
        }
    }
    ck_assert_uint_gt(late, 0);
    ck_assert_uint_gt(suspected, 0);
}

FIXTURE(.setup = setup, .teardown = teardown);
