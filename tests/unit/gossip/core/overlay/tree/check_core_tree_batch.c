/* broadcast-linger: which messages wait for a shared run, and what ends the wait. */
/* test: group=compute jobs=quick,asan-nightly */
#include "tree_solo.h"

enum { LINGER_MS = 5 };

static void publish_one(uint32_t len, uint16_t ask_ms)
{
    static const uint8_t payload[HS_LINGER_BYTES];

    solo_command(&s, (struct hs_cmd){.type = HS_CMD_PUBLISH,
                                     .publish = &(struct hs_publish){payload, payload, 0, len},
                                     .publish_n = 1,
                                     .ask.timeout_ms = ask_ms});
}

static void stream_for(int n, int64_t gap_ms)
{
    for (int i = 0; i < n; i++) {
        solo_tick(&s, gap_ms);
        publish_one(10, 0);
    }
}

static void start(void)
{
    setup();
    s.core->conf.linger_ms = LINGER_MS;
}

START_TEST(a_busy_stream_sends_one_run_per_wait)
{
    stream_for(500, 1);
    ck_assert_uint_le(tree()->runs_end, 500 / LINGER_MS + 4);
    ck_assert_uint_gt(tree()->batch_n, 0);
    int64_t due_ms = tree()->linger.sent_at + LINGER_MS;

    ck_assert_int_le(hs_core_next_tick(s.core).ms, due_ms);
    solo_tick(&s, due_ms - s.core->now.mono.ms - 1);
    ck_assert_uint_lt(own_stream(tree())->next, 500);
    solo_tick(&s, 1);
    ck_assert_uint_eq(own_stream(tree())->next, 500);
}
END_TEST

START_TEST(lone_messages_and_short_bursts_never_wait)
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
END_TEST

START_TEST(an_ask_a_full_batch_and_a_stop_end_the_wait)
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
END_TEST

START_TEST(a_batch_has_a_bounded_number_of_messages)
{
    stream_for(50, 1);
    stream_for(HS_LINGER_MESSAGES - 1 - (int)tree()->batch_n, 0);
    ck_assert_uint_eq(tree()->batch_n, HS_LINGER_MESSAGES - 1);
    stream_for(1, 0);
    ck_assert_uint_eq(tree()->batch_n, 0);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("core_tree_batch");
    TCase *t = tcase_create("linger");

    tcase_set_timeout(t, 120);
    tcase_add_checked_fixture(t, start, teardown);
    tcase_add_test(t, a_busy_stream_sends_one_run_per_wait);
    tcase_add_test(t, lone_messages_and_short_bursts_never_wait);
    tcase_add_loop_test(t, an_ask_a_full_batch_and_a_stop_end_the_wait, 0, 3);
    tcase_add_test(t, a_batch_has_a_bounded_number_of_messages);
    suite_add_tcase(suite, t);
    return hs_test_main(suite);
}
