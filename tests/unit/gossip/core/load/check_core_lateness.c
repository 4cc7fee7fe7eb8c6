/* check_core_lateness.c - the load state that follows from late timers. */
/* test: group=compute jobs=quick,asan */
#include "overlay/tree/tree.h"
#include "scripted_fleet.h"

static void set_up(void)
{
    prepare_fleet();
    start_calm(3);
}

static enum hs_load_state state_after_wait(int64_t ms)
{
    stall_past_tick(ms);
    step((struct hs_event){.type = HS_EV_TICK});
    return hs_core_load_state(s.core);
}

static const struct {
    int64_t late_ms, slack_ms;
    enum hs_load_state state;
} waits[] = {{50, 0, HS_LOAD_NORMAL},
             {133, 332, HS_LOAD_NORMAL},
             {134, 336, HS_LOAD_SLOW},
             {750, 1500, HS_LOAD_SLOW},
             {751, 1500, HS_LOAD_STALLED}};

TEST(one_wait_decides_the_state_and_the_slack_of_the_trees, .loops = ROWS(waits))
{
    ck_assert_int_eq(state_after_wait(waits[_i].late_ms), waits[_i].state);
    ck_assert_int_eq(tree_slack_ms(s.core), waits[_i].slack_ms);
}

TEST(a_stalled_node_becomes_slow_and_then_normal)
{
    ck_assert_int_eq(state_after_wait(BEAT_MS), HS_LOAD_STALLED);
    run(TIMEOUT_MS / 2);
    ck_assert_int_eq(state_after_wait(0), HS_LOAD_SLOW);
    run(3 * TIMEOUT_MS);
    ck_assert_int_eq(state_after_wait(0), HS_LOAD_NORMAL);
    ck_assert_uint_eq(COUNTER(fleet_overloads), 1);
}

TEST(contention_needs_both_recurring_waits_and_floods)
{
    for (int k = 0; k < 3; k++) {
        core_notice_floods(s.core, TIMEOUT_MS);
        ck_assert_int_eq(state_after_wait(10), HS_LOAD_NORMAL);
    }
    core_notice_floods(s.core, TIMEOUT_MS);
    ck_assert_int_eq(hs_core_load_state(s.core), HS_LOAD_CONTENDED);
    ck_assert_int_eq(state_after_wait(134), HS_LOAD_SLOW);
    ck_assert(core_is_contended(s.core));
    run(TIMEOUT_MS);
    ck_assert_int_eq(state_after_wait(0), HS_LOAD_NORMAL);
}

FIXTURE(.setup = set_up, .teardown = stop);
