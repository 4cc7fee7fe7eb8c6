/* broadcast-linger: which messages wait for a shared run, and what ends the wait. */
/* test: group=compute jobs=quick,asan-nightly */
#include "tree_solo.h"

enum { LINGER_MS = 5, BUSY_AFTER_MS = 12 /* of one message per ms */ };

static void publish_one(uint32_t len, uint16_t ask_ms)
{
    static const uint8_t payload[HS_LINGER_BYTES];

    solo_command(&s, (struct hs_cmd){.type = HS_CMD_PUBLISH,
                                     .publish.v = &(struct hs_publish){payload, payload, 0, len},
                                     .publish.n = 1,
                                     .publish.ask.timeout_ms = ask_ms});
}

static void stream_for(int n, int64_t gap_ms)
{
    for (int i = 0; i < n; i++) {
        solo_tick(&s, gap_ms);
        publish_one(10, 0);
    }
}

static bool is_busy(void)
{
    return s.core->now.mono.ms < hs_core_busy_until(s.core).ms;
}

static void relay_for(int periods_n, int runs_per_period)
{
    for (int i = 0; i < periods_n; i++) {
        solo_tick(&s, LINGER_MS);
        for (int k = 0; k < runs_per_period; k++)
            run_arrives(0, stream()->next, 1, 10);
    }
}

static void start(void)
{
    setup();
    s.core->conf.linger_ms = LINGER_MS;
}

TEST(a_busy_stream_sends_one_run_per_wait)
{
    stream_for(500, 1);
    ck_assert_uint_le(tree()->runs_end, 500 / LINGER_MS + BUSY_AFTER_MS);
    ck_assert_uint_gt(tree()->batch_n, 0);
    int64_t due_ms = tree()->batch_due_at;

    ck_assert_int_le(due_ms, s.core->now.mono.ms + LINGER_MS);
    ck_assert_int_le(hs_core_next_tick(s.core).ms, due_ms);
    solo_tick(&s, due_ms - s.core->now.mono.ms - 1);
    ck_assert_uint_lt(own_stream(tree())->next, 500);
    solo_tick(&s, 1);
    ck_assert_uint_eq(own_stream(tree())->next, 500);
}

TEST(lone_messages_and_short_bursts_never_wait)
{
    stream_for(50, LINGER_MS + 2);
    for (int i = 0; i < 10; i++) {
        stream_for(1, 50);
        stream_for(20, 0);
        stream_for(2, 1);
    }
    s.core->conf.linger_ms = 0;
    stream_for(100, 1);
    ck_assert_uint_eq(counted(COUNT_tree_lingered), 0);
}

TEST(several_runs_per_period_make_a_relay_busy_until_they_end)
{
    holds(0, 0, 1);
    relay_for(200, 1);
    ck_assert(!is_busy());
    relay_for(15, 2);
    for (int i = 0; i < 200; i++) {
        relay_for(1, 2);
        ck_assert(is_busy());
    }
    solo_tick(&s, 17 * LINGER_MS);
    ck_assert(!is_busy());
}

TEST(the_lone_message_of_a_busy_relay_does_not_wait)
{
    holds(0, 0, 1);
    relay_for(50, 3);
    ck_assert(is_busy());
    publish_one(10, 0);
    ck_assert_uint_eq(own_stream(tree())->next, 1);
}

TEST(a_long_linger_pauses_no_reads_for_rare_runs)
{
    s.core->conf.linger_ms = 100;
    holds(0, 0, 1);
    relay_for(200, 1);
    ck_assert(!is_busy());
}

TEST(a_batch_leaves_when_the_links_are_read, .loops = LINGER_MS)
{
    holds(0, 0, 1);
    for (int i = 0; i < 50 + _i; i++) {
        stream_for(1, 1);
        run_arrives(0, stream()->next, 1, 10);
    }
    ck_assert(is_busy());
    ck_assert_uint_gt(tree()->batch_n, 0);
    ck_assert_int_eq(
        tree()->batch_due_at,
        hs_period_end_ms(s.core->now.mono.ms, hs_core_busy_until(s.core).ms, LINGER_MS));
}

TEST(a_stop_or_a_new_setting_ends_the_busy_time, .loops = 2)
{
    holds(0, 0, 1);
    relay_for(50, 3);
    stream_for(50, 1);
    ck_assert(is_busy());
    if (_i == 0)
        solo_command(&s, (struct hs_cmd){.type = HS_CMD_FLUSH});
    else
        s.core->conf.linger_ms = 0;
    ck_assert(!is_busy());
    publish_one(10, 0);
    ck_assert_uint_eq(own_stream(tree())->next, 51);
}

TEST(an_ask_a_full_batch_and_a_stop_end_the_wait, .loops = 3)
{
    static const uint32_t MORE_N[] = {1, 1, 0};

    stream_for(50, 1);
    ck_assert_uint_gt(tree()->batch_n, 0);
    ck_assert(!hs_core_is_flushed(s.core));
    if (_i == 2)
        solo_command(&s, (struct hs_cmd){.type = HS_CMD_FLUSH});
    else
        publish_one(_i == 0 ? 10 : HS_LINGER_BYTES, _i == 0 ? 1000 : 0);
    ck_assert_uint_eq(own_stream(tree())->next, 50 + MORE_N[_i]);
}

TEST(a_batch_has_a_bounded_number_of_messages)
{
    stream_for(50, 1);
    stream_for(HS_LINGER_MESSAGES - 1 - (int)tree()->batch_n, 0);
    ck_assert_uint_eq(tree()->batch_n, HS_LINGER_MESSAGES - 1);
    stream_for(1, 0);
    ck_assert_uint_eq(tree()->batch_n, 0);
}

FIXTURE(.setup = start, .teardown = teardown, .timeout_s = 120);
