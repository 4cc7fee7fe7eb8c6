/* A member that is asked: its reports, its replies, and what it keeps. Peer 0 is the parent. */
/* test: group=compute jobs=quick,asan */
#include "played_asks.h"

static bool reply_from(uint32_t subscriber, uint32_t content, uint32_t len)
{
    uint8_t token[HS_ASK_TOKEN_LEN];

    hs_wire_ask_token_assign(memcpy(token, question, sizeof(token)), subscriber);
    bool is_taken = hs_asks_reply(asks, now, token, value_of(content, len).bytes, len);

    pass_ms(0);
    return is_taken;
}

static bool reply(uint32_t len)
{
    return reply_from(0, 1, len) || reply_from(1, 1, len);
}

TEST(a_second_reply_takes_no_place, .loops = 2)
{
    played.members_n = 1;
    start(true);
    ck_assert(reply_from(1, 8, 4) && !reply_from(1, 8, 4));
    handed(2);
    ck_assert(!reply_from(1, 8, 4) && !reply_from(2, 8, 4));
    pass_ms(TIMEOUT_MS - 1);
    ck_assert_ptr_null(result);
    if (_i)
        ck_assert(reply_from(0, 9, 4));
    else
        pass_ms(1);
    ck_assert_int_eq(result->answers_n, _i ? 2 : 1);
    ck_assert_int_eq(result->unanswered_n, _i ? 0 : 1);
}

TEST(a_reply_needs_an_id_that_a_subscriber_may_have)
{
    run_arrives(0, HS_ACT_ASK, 0);
    ck_assert(!hs_asks_reply(asks, now, (const uint8_t *)"0123456789abcdeg", NULL, 0));
    ck_assert(!hs_asks_reply(asks, now, (const uint8_t *)"1123456789abcdef", NULL, 0));
    ck_assert(reply_from((1 << 20) - 1, 1, 4) && !reply_from(1 << 20, 1, 4));
    handed(2 << 20);
    ck_assert(reply_from(1 << 20, 1, 4));
}

TEST(own_asks_leave_room_for_relayed_asks)
{
    while (hs_asks_have_room(asks)) {
        start(true);
        handed(0);
        confirms(1, 1);
        replies(1, 0, value_of(1, HS_ASK_VALUE_MAX));
    }
    ck_assert_uint_lt(asks->open_n, HS_ASKS_OPEN_MAX);
    for (uint64_t i = 0; i < HS_ASKS_KEPT_MAX; i++)
        run_arrives(0, HS_ACT_ASK, i);
    ck_assert_uint_eq(hs_asks_counts(asks)->evicted, 0);
}

TEST(one_report_follows_the_last_child_and_the_last_reply)
{
    played.children = 1 << 1;
    run_arrives(0, HS_ACT_ASK, 0);
    ck_assert(reply(4)); /* before the subscribers are counted */
    handed(2);
    item_arrives(1, (struct hs_ask_header){.is_last = true}, confirmation(1, 0), NULL);
    ck_assert_uint_eq(sent[0].frames_n, 0);
    ck_assert(reply(4));
    ck_assert(sent[0].frames_n == 1 && sent[0].last.is_last);
    ck_assert(sent[0].items_n == 4 && sent[0].whole_n == 1);
    ck_assert(!reply(4));
}

TEST(a_silent_child_holds_items_only_briefly)
{
    played.children = 1 << 1;
    run_arrives(0, HS_ACT_ASK, 0);
    handed(0);
    pass_ms(99);
    ck_assert_uint_eq(sent[0].frames_n, 0);
    pass_ms(1);
    ck_assert(sent[0].items_n == 1 && !sent[0].last.is_last);
}

TEST(the_sender_of_a_copy_need_not_wait)
{
    run_arrives(2, HS_ACT_ASK_COPY, 0);
    ck_assert(sent[2].frames_n == 1 && sent[2].last.is_last && sent[2].items_n == 0);
}

TEST(a_reminder_is_passed_on_once_and_gives_a_new_way_up, .loops = 2)
{
    run_arrives(0, HS_ACT_ASK, 0);
    handed(0);
    reminds(2, 1, _i);
    reminds(0, 1, _i);
    reminds(1, 1, _i);
    ck_assert(sent[3].frames_n == 1 && sent[3].last.is_reminder && sent[2].frames_n == 0);
    item_arrives(3, (struct hs_ask_header){.round = 1, .is_last = true}, confirmation(2, 0), NULL);
    ck_assert(sent[2].frames_n == 1 && sent[2].last.is_last && sent[2].last.round == 1);
    ck_assert_int_eq(sent[2].items_n, 1 + 2 * _i); /* a notice precedes the confirmation */
}

TEST(a_member_admits_a_skipped_message, .loops = 2)
{
    played.has_passed = _i;
    reminds(2, 1, true);
    ck_assert(sent[2].last.is_last && sent[1].frames_n == 0);
    ck_assert_int_eq(sent[2].items_n, _i);
    ck_assert_uint_eq(sent[2].last_item.value, _i ? HS_ASK_SKIPPED : 0);
}

TEST(finished_asks_do_not_evict_an_open_question)
{
    run_arrives(0, HS_ACT_ASK, 0);
    handed(1);
    for (uint64_t i = 1; i <= 2 * HS_ASKS_KEPT_MAX; i++) {
        run_arrives(0, HS_ACT_ASK, i);
        handed(0);
    }
    ck_assert_uint_eq(hs_asks_counts(asks)->evicted, 0);
    ck_assert(reply(4));
}

TEST(a_table_full_of_open_asks_drops_the_oldest_and_then_admits_no_skip)
{
    played.has_passed = true;
    for (uint64_t i = 0; i <= HS_ASKS_KEPT_MAX; i++) {
        ck_assert_uint_eq(hs_asks_counts(asks)->evicted, 0);
        run_arrives(0, HS_ACT_ASK, i);
    }
    ck_assert_uint_eq(hs_asks_counts(asks)->evicted, 1);
    id.number = 0;
    reminds(2, 1, true);
    ck_assert(sent[2].frames_n == 1 && sent[2].items_n == 0);
}

TEST(kept_replies_stay_within_the_memory_limit)
{
    for (uint64_t i = 0; i < 2 * HS_ASKS_BYTES_MAX / HS_ASK_VALUE_MAX; i++) {
        run_arrives(0, HS_ACT_ASK, i);
        handed(1);
        ck_assert(reply(HS_ASK_VALUE_MAX));
        ck_assert_uint_le(asks->relay_budget.bytes, HS_ASKS_BYTES_MAX);
    }
    ck_assert_uint_eq(sent[0].cut_n, 0);
}

TEST(a_relay_forwards_no_more_than_a_result_holds)
{
    enum { WHOLE = HS_ASK_RESULT_BYTES_MAX / HS_ASK_VALUE_MAX };

    played.children = 1 << 1;
    run_arrives(0, HS_ACT_ASK, 0);
    for (uint32_t i = 0; i < WHOLE + 3; i++)
        replies(1, i, value_of(i, HS_ASK_VALUE_MAX));
    pass_ms(100);
    ck_assert(sent[0].whole_n == WHOLE && sent[0].cut_n == 3 && sent[0].items_n == WHOLE + 3);
}

TEST(nothing_remains_after_the_timeout)
{
    run_arrives(0, HS_ACT_ASK, 0);
    handed(2);
    pass_ms(TIMEOUT_MS - 1);
    ck_assert(reply(4));
    pass_ms(1);
    ck_assert(asks->kept[false].n == 0 && asks->relay_budget.bytes == 0 && !reply(4));
    ck_assert_int_eq(hs_asks_due_ms(asks), INT64_MAX);
}

FIXTURE(.setup = setup, .teardown = teardown, .timeout_s = 60);
