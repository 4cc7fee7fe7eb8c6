/* The timer wheel against a search through all nodes. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

enum { PEERS = 31 };

static struct solo s;

static void setup(void)
{
    solo_init(&s);
}

static void teardown(void)
{
    solo_fini(&s);
}

TEST(the_wheels_next_tick_is_the_first_that_has_somebody)
{
    struct hs_prng prng;

    hs_prng_seed(&prng, 5);
    solo_start(&s, solo_topo(PEERS + 1));
    for (int round = 0; round < 20000; round++) {
        int64_t now = (int64_t)(10000 + hs_prng_below(&prng, 2 * WHEEL_SLOTS)) * TICK_MS;
        int64_t limit = now + (int64_t)hs_prng_below(&prng, WHEEL_SLOTS * TICK_MS);
        int64_t expected = limit;
        uint32_t set_n = hs_prng_below(&prng, 4);
        for (uint16_t ix = 1; ix <= PEERS; ix++)
            core_wheel_remove(s.core, ix);
        s.core->wheel.at = now;
        for (uint16_t ix = 1; ix <= set_n; ix++) {
            int64_t tick = 1 + hs_prng_below(&prng, WHEEL_SLOTS - 1);
            core_wheel_set(s.core, ix, now + tick * TICK_MS);
            expected = now + tick * TICK_MS < expected ? now + tick * TICK_MS : expected;
        }
        ck_assert_int_eq(core_wheel_next(s.core, limit), expected);
    }
}

/* Of 200 that are dead and refuse at once, so that they are soon due again, a tick has
 * places for 11. */
TEST(nobody_is_tried_again_before_all_were_tried_once)
{
    enum { DEAD = 200 };
    uint32_t tried_n = 0;
    bool tried[DEAD + 1] = {false};

    s.opts.nodes_max = DEAD + 1;
    s.opts.connects_max = 11;
    solo_start(&s, solo_voters(DEAD + 1));
    for (uint32_t ms = 0; tried_n < DEAD; ms += 10) {
        struct hs_dial dials[11];
        uint32_t n = 0;

        ck_assert_uint_lt(ms, 10000);
        solo_tick(&s, 10);
        for (uint32_t i = 0; i < s.acts.n; i++)
            if (s.acts.v[i].type == HS_ACT_CONNECT)
                dials[n++] = s.acts.v[i].connect.dial;
        for (uint32_t i = 0; i < n; i++) {
            ck_assert_msg(!tried[dials[i].node], "node %u after %u", dials[i].node, tried_n);
            tried[dials[i].node] = true;
            tried_n++;
            solo_step(&s,
                      &(struct hs_event){.type = HS_EV_DIAL_FAILED, .dial_failed.dial = dials[i]});
        }
    }
}

TEST(the_next_tick_is_when_the_next_node_is_due)
{
    solo_start(&s, solo_topo(2));
    for (uint16_t slot = 0; slot < 200; slot++) { /* over all words of the wheel's bits */
        s.core->tick.random_ping_at = s.core->tick.pass_at = s.now.mono.ms + 100000;
        s.core->roll.at = NEVER;
        s.core->state.ok = true;
        core_wheel_set(s.core, 1, s.now.mono.ms + 5 * TICK_MS);
        ck_assert_int_eq(hs_core_next_tick(s.core).ms, s.now.mono.ms + 5 * TICK_MS);
        s.now.mono.ms += TICK_MS;
        s.core->now = s.now;
        s.core->wheel.at += TICK_MS;
    }
}

TEST(a_monitor_does_not_poll_the_state_of_a_cluster_without_voters)
{
    s.conf.is_monitor = true;
    solo_start(&s, solo_topo(1));
    solo_ticks(&s, 30);
    ck_assert(!s.core->state.ok);
    ck_assert_int_gt(hs_core_next_tick(s.core).ms, s.now.mono.ms + TICK_MS);
}

FIXTURE(.setup = setup, .teardown = teardown);
