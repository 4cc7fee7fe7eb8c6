/* broadcast-linger: which messages wait for a shared run, and what ends the wait. */
/* test: group=compute jobs=quick,asan-nightly */
#include "tree_solo.h"

static struct hs_linger_client streamer, asker;

static void publish_as(struct hs_linger_client *client, uint32_t len, uint16_t ask_ms)
{
    static const uint8_t payload[HS_LINGER_BYTES];

    solo_command(&s, (struct hs_cmd){.type = HS_CMD_PUBLISH,
                                     .publish = &(struct hs_publish){payload, payload, 0, len},
                                     .publish_n = 1,
                                     .ask.timeout_ms = ask_ms,
                                     .client = client});
}

static void stream_for(int n, int64_t gap_ms)
{
    for (int i = 0; i < n; i++) {
        solo_tick(&s, gap_ms);
        publish_as(&streamer, 10, 0);
    }
}

static void start(void)
{
    setup();
    s.core->conf.linger_ms = HS_LINGER_MS;
    streamer = asker = (struct hs_linger_client){0};
}

START_TEST(a_busy_stream_sends_one_run_per_wait)
{
    stream_for(500, 1);
    ck_assert_uint_le(tree()->runs_end, 500 / HS_LINGER_MS + 4);
    ck_assert_uint_gt(tree()->batch_n, 0);
    int64_t due_ms = tree()->linger.sent_at + HS_LINGER_MS;

    ck_assert_int_le(hs_core_next_tick(s.core).ms, due_ms);
    solo_tick(&s, due_ms - s.core->now.mono.ms - 1);
    ck_assert_uint_lt(own_stream(tree())->next, 500);
    solo_tick(&s, 1);
    ck_assert_uint_eq(own_stream(tree())->next, 500);
}
END_TEST

START_TEST(lone_messages_and_short_bursts_never_wait)
{
    stream_for(50, HS_LINGER_MS + 2);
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

START_TEST(requests_on_new_connections_rarely_wait)
{
    for (int i = 0; i < 2000; i++) {
        publish_as(&(struct hs_linger_client){0}, 10, 0);
        while (tree()->batch_n > 0)
            solo_tick(&s, 1);
        solo_tick(&s, 1); /* until the answer */
    }
    ck_assert_uint_lt(counted(COUNT_tree_lingered), 40);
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
        publish_as(&streamer, _i == 0 ? 10 : HS_LINGER_BYTES, _i == 0 ? 1000 : 0);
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

/* The answer comes 1 ms after a request has left. The cases add a stream, and a second message. */
START_TEST(a_client_that_awaits_answers_keeps_its_pace)
{
    bool has_stream = (_i & 1) != 0, is_answered = true;
    uint32_t requests_n = 0;
    uint64_t awaited = 0;

    for (int ms = 0; ms < 2000; ms++) {
        solo_tick(&s, 1);
        if (has_stream)
            publish_as(&streamer, 10, 0);
        for (int k = 0; is_answered && k <= _i / 2; k++) {
            publish_as(&asker, 10, 0);
            awaited = own_stream(tree())->next + tree()->batch_n;
        }
        requests_n += is_answered;
        is_answered = own_stream(tree())->next >= awaited;
    }
    ck_assert_uint_gt(requests_n, 1900);
}
END_TEST

/* Each connection falls silent during a wait, as if it awaited an answer. */
START_TEST(a_stream_through_a_pool_of_connections_shares_runs)
{
    struct hs_linger_client pool[20] = {0};
    uint64_t runs_from = 0;

    for (int ms = -2000; ms < 3000; ms++) { /* the trials become rare during the first seconds */
        runs_from = ms == 0 ? tree()->runs_end : runs_from;
        solo_tick(&s, 1);
        publish_as(&pool[(ms + 2000) % _i], 10, 0);
    }
    ck_assert_uint_le(tree()->runs_end - runs_from, 3000 / HS_LINGER_MS * 5 / 4);
}
END_TEST

/* The answering node sends only in every fifth ms, and each way takes 1 ms. */
START_TEST(a_client_whose_answers_wait_too_does_not_wait_twice)
{
    int answered_ms = 0, requests_n = 0;
    uint64_t awaited = 0;

    for (int ms = 0; ms < 3000; ms++) {
        solo_tick(&s, 1);
        publish_as(&streamer, 10, 0);
        if (ms == answered_ms) {
            publish_as(&asker, 10, 0);
            awaited = own_stream(tree())->next + tree()->batch_n;
            requests_n++;
        }
        if (answered_ms <= ms && own_stream(tree())->next >= awaited)
            answered_ms = ms + HS_LINGER_MS - (ms + _i) % HS_LINGER_MS + 1;
    }
    ck_assert_int_gt(requests_n, 3000 / HS_LINGER_MS * 9 / 10);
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
    tcase_add_test(t, requests_on_new_connections_rarely_wait);
    tcase_add_loop_test(t, an_ask_a_full_batch_and_a_stop_end_the_wait, 0, 3);
    tcase_add_test(t, a_batch_has_a_bounded_number_of_messages);
    tcase_add_loop_test(t, a_client_that_awaits_answers_keeps_its_pace, 0, 4);
    tcase_add_loop_test(t, a_stream_through_a_pool_of_connections_shares_runs, 7, 18);
    tcase_add_loop_test(t, a_client_whose_answers_wait_too_does_not_wait_twice, 0, HS_LINGER_MS);
    suite_add_tcase(suite, t);
    return hs_test_main(suite);
}
