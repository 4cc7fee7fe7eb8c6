/* The asker's counts, reasons, reminders and limits. */
/* test: group=compute jobs=quick,asan */
#include "played_asks.h"

TEST(repeated_items_count_once)
{
    start(true);
    handed(0);
    for (int i = 0; i < 2; i++) {
        confirms(1, 2);
        replies(1, 0, value_of(8, 4));
        replies(1, 1, value_of(8, 4));
    }
    replies(1, 2, value_of(8, 4)); /* beyond the subscribers */
    confirms(77, 1);               /* outside the audience */
    confirms(2, 1);
    ck_assert_ptr_null(result);
    replies(2, 0, value_of(3, 4));
    ck_assert(result->confirmed_n == 3 && result->subscribers_n == 3 && result->answers_n == 2);
    ck_assert(result->answers[0].count == 2 && result->answers[0].names_n == 1);
    ck_assert_str_eq(result->answers[0].names[0], "second");
    ck_assert_uint_eq(hs_get32(result->answers[1].bytes), 3);
    ck_assert(!result->is_truncated);
}

TEST(a_change_of_a_member_ends_the_wait, .loops = 4)
{
    const struct {
        struct hs_ask_member change;
        const char *reason;
    } cases[] = {{{.presence = HS_PRESENCE_FAILED}, "failed"},
                 {{.presence = HS_PRESENCE_LEFT}, "left"},
                 {{.process = 1}, "restarted"},
                 {{.lacks_asks = true}, "unsupported"}};

    start(false);
    handed(0);
    confirms(2, 0);
    played.second = cases[_i].change;
    version++;
    pass_ms(49);
    ck_assert_ptr_null(result);
    pass_ms(1);
    ck_assert_uint_eq(result->confirmed_n, 2);
    ck_assert_str_eq(result->missing[0].name, "second");
    ck_assert_str_eq(hs_ask_reason_name(result->missing[0].reason), cases[_i].reason);
}

TEST(another_process_and_a_lost_delivery_confirm_nothing)
{
    struct hs_ask_item successor = confirmation(1, 5);

    start(false);
    hs_asks_handed(asks, now, &id, 4, true);
    confirms(2, 1);
    successor.process++;
    item_arrives(1, (struct hs_ask_header){0}, successor, NULL);
    ck_assert(result->confirmed_n == 1 && result->subscribers_n == 1);
    ck_assert_int_eq(result->missing[0].reason, HS_MISSING_SKIPPED);
    ck_assert_int_eq(result->missing[1].reason, HS_MISSING_RESTARTED);
}

TEST(the_missing_members_are_reminded_until_the_timeout)
{
    start(false);
    handed(0);
    confirms(2, 0);
    pass_ms(249);
    ck_assert_uint_eq(sent[3].frames_n, 0);
    pass_ms(1);
    ck_assert(hs_wire_ask_wants(sent[3].wanted, played_key(1)));
    ck_assert(!hs_wire_ask_wants(sent[3].wanted, played_key(2)));
    while (result == NULL)
        pass_ms(hs_asks_due_ms(asks) - now.ms);
    ck_assert_int_eq(now.ms, 1000 + TIMEOUT_MS);
    ck_assert_uint_eq(sent[3].frames_n, 5);
    ck_assert_int_eq(result->missing[0].reason, HS_MISSING_TIMEOUT);
    ck_assert_int_eq(hs_asks_due_ms(asks), INT64_MAX);
    ck_assert_uint_eq(hs_asks_counts(asks)->incomplete, 1);
}

TEST(progress_postpones_the_first_reminder_for_a_quarter_of_the_timeout)
{
    start(true);
    handed(0);
    confirms(1, 100);
    for (uint32_t i = 0; i < TIMEOUT_MS / 4 / 249; i++) {
        pass_ms(249);
        replies(1, i, value_of(8, 4));
    }
    pass_ms(TIMEOUT_MS / 4 % 249 - 1);
    ck_assert_uint_eq(sent[3].frames_n, 0);
    pass_ms(1);
    ck_assert_uint_eq(sent[3].frames_n, 1);
}

TEST(an_ask_follows_the_renaming_of_its_stream)
{
    start(false);
    played.incarnation++;
    pass_ms(0);
    handed(0);
    id.incarnation++;
    confirms(1, 0);
    confirms(2, 0);
    ck_assert_uint_eq(result->confirmed_n, 3);
}

TEST(a_result_is_truncated_only_beyond_a_limit, .loops = 6)
{
    const struct {
        uint32_t replies_n, len, values_n; /* at the limit */
    } c[] = {{HS_ASK_RESULT_BYTES_MAX / HS_ASK_VALUE_MAX, HS_ASK_VALUE_MAX, UINT32_MAX},
             {HS_ASK_RESULT_VALUES_MAX, 4, UINT32_MAX},
             {HS_ASK_RESULT_NAMES_MAX, 4, 1}};
    uint32_t excess = (uint32_t)_i % 2, k = (uint32_t)_i / 2, n = c[k].replies_n + excess;

    start(true);
    handed(0);
    confirms(2, 0);
    confirms(1, n);
    for (uint32_t i = 0; i < n; i++)
        replies(1, i, value_of(i % c[k].values_n, c[k].len));
    ck_assert_uint_eq(result->subscribers_n, n);
    ck_assert_uint_eq(result->answers_n, c[k].values_n == 1 ? 1 : c[k].replies_n);
    ck_assert_uint_eq(result->answers[0].count, c[k].values_n == 1 ? n : 1);
    ck_assert_uint_eq(result->is_truncated, excess);
    ck_assert_uint_eq(hs_asks_counts(asks)->truncated, excess);
}

TEST(a_cut_copy_counts_for_a_value_that_arrives_whole)
{
    start(true);
    handed(0);
    confirms(1, 1);
    confirms(2, 1);
    replies(1, 0, (struct hs_ask_value){.hash = 8, .len = 4});
    replies(2, 0, value_of(8, 4));
    ck_assert(result->answers_n == 1 && result->answers[0].count == 2 && !result->is_truncated);
}

TEST(open_asks_have_a_limit_and_end_at_a_stop)
{
    for (uint32_t i = 0; i < HS_ASKS_OPEN_MAX; i++)
        start(false);
    ck_assert(!hs_asks_have_room(asks));
    hs_asks_stop(asks);
    ck_assert_uint_eq(hs_asks_counts(asks)->incomplete, HS_ASKS_OPEN_MAX);
    ck_assert(hs_asks_have_room(asks));
}

TEST(churn_neither_shrinks_the_table_nor_causes_scans)
{
    played.members_n = 5000;
    for (uint32_t i = 0; i < HS_ASKS_OPEN_MAX; i++) {
        played.second.process++;
        played.changes_n = ++version;
        start(true);
    }
    ck_assert_uint_le(played.visits_n, played.members_n + 2 * HS_ASKS_OPEN_MAX);
    ck_assert_uint_eq(asks->audience->refs, HS_ASKS_OPEN_MAX + 1);
}

TEST(an_ask_keeps_the_audience_of_its_start)
{
    start(false);
    struct hs_ask_id first = id;

    played.members_n++;
    for (int i = 0; i < 200; i++, version++) { /* enough for a new list */
        played.second.process++;
        start(false);
    }
    ck_assert_uint_lt(asks->audience->n, 100);
    id = first;
    handed(0);
    for (uint32_t member = 3; member > 0; member--)
        confirms(member, member);
    ck_assert(result->members_n == 3 && result->confirmed_n == 3 && result->subscribers_n == 3);
}

TEST(a_result_names_the_members_that_owe_replies)
{
    start(true);
    handed(0);
    confirms(1, 3);
    replies(1, 0, value_of(8, 4));
    pass_ms(TIMEOUT_MS);
    ck_assert(result->confirmed_n == 2 && result->unanswered_n == 1);
    ck_assert_str_eq(result->unanswered[0].name, "second");
    ck_assert_uint_eq(result->unanswered[0].owed_n, 2);
}

enum silence { OWN_SUBSCRIBER, OTHER_SUBSCRIBER, OTHER_MEMBER };

static void start_100_asks(enum silence silence)
{
    for (int i = 0; i < 100; i++) {
        start(true);
        handed(silence == OWN_SUBSCRIBER);
        confirms(2, 0);
        if (silence != OTHER_MEMBER)
            confirms(1, silence == OTHER_SUBSCRIBER);
    }
}

TEST(open_asks_share_their_reminders, .loops = 3)
{
    const uint64_t reminders[] = {[OWN_SUBSCRIBER] = 0, [OTHER_SUBSCRIBER] = 2, [OTHER_MEMBER] = 5};

    start_100_asks((enum silence)_i);
    while (result == NULL)
        pass_ms(hs_asks_due_ms(asks) - now.ms);
    ck_assert_uint_eq(hs_asks_counts(asks)->reminders, reminders[_i]);
}

TEST(only_a_lost_item_gives_each_ask_a_reminder, .loops = 3)
{
    const struct {
        uint32_t noticed_n, reminders_n;
    } c[] = {{1, 1},
             {2, 100},
             {0, 1}}; /* a slow reply, a lost reply, and a slow reply without a notice */
    struct hs_ask_header h = {.round = 1};
    struct hs_ask_item notice = confirmation(1, c[_i].noticed_n);
    struct hs_ask_value value = value_of(8, 4);

    start_100_asks(OTHER_SUBSCRIBER);
    pass_ms(1000);
    id = sent[1].last.id;
    notice.key = ~notice.key;
    if (notice.number > 0)
        item_arrives(1, h, notice, NULL);
    item_arrives(1, h, (struct hs_ask_item){played_key(1), PLAYED_PROCESS, 0, 0}, &value);
    ck_assert_uint_eq(hs_asks_counts(asks)->reminders, c[_i].reminders_n);
}

TEST(held_results_count_as_replies)
{
    static size_t held_bytes = HS_ASKS_ROOMY_BYTES;

    hs_asks_destroy(asks);
    asks = hs_asks_create(&(struct hs_asks_conf){.held_bytes = &held_bytes});
    ck_assert(hs_asks_have_room(asks));
    held_bytes++;
    ck_assert(!hs_asks_have_room(asks));
}

FIXTURE(.setup = setup, .teardown = teardown, .timeout_s = 60);
