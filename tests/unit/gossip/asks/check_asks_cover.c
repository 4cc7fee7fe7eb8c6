/* Whom the ask of a count awaits and covers, for every history of a member. */
/* test: group=compute jobs=quick,asan */
#include "played_asks.h"

enum { OWN_N = 1, SECOND_N = 20, THIRD_N = 300, REVIEW_MS = 50 };
enum state { OK, SUSPECTED, FAILED, ABSENT, RESTARTING, FOREIGN, STATES };
enum answer { SILENCE, CONFIRMATION, SKIP, ANSWERS };

static void becomes(enum state state, bool is_successor)
{
    played.second = (struct hs_ask_member){.presence = state == FAILED   ? HS_PRESENCE_FAILED
                                                       : state == ABSENT ? HS_PRESENCE_LEFT
                                                                         : HS_PRESENCE_UP,
                                           .is_doubted = state == SUSPECTED,
                                           .is_restarting = state == RESTARTING,
                                           .lacks_asks = state == FOREIGN,
                                           .process = is_successor};
    version++;
}

static void start_count(void)
{
    struct hs_publish message = {question, question, 0, sizeof(question)};
    struct hs_ask_mark mark = {.timeout_ms = TIMEOUT_MS, .is_count = true};

    id = hs_asks_start(asks, now, &(struct hs_cmd){.publish.v = &message, .publish.ask = mark},
                       NULL);
    handed(OWN_N);
}

/* The third member's answer comes last, so the second member has time for its history. */
TEST(an_ask_covers_the_members_that_are_ok_at_its_end, .loops = STATES * STATES * ANSWERS * 2)
{
    enum state first = (enum state)(_i % STATES), last = (enum state)(_i / STATES % STATES);
    enum answer answer = (enum answer)(_i / STATES / STATES % ANSWERS);
    bool is_successor = _i / STATES / STATES / ANSWERS != 0;
    struct hs_ask_item item = confirmation(1, SECOND_N);

    becomes(first, false);
    start_count();
    item.value = answer == SKIP ? HS_ASK_SKIPPED : HS_ASK_CONFIRMED;
    if (answer != SILENCE)
        item_arrives(1, (struct hs_ask_header){0}, item, NULL);
    becomes(last, is_successor);
    pass_ms(REVIEW_MS);
    ck_assert_uint_eq(covers_n, 0);
    confirms(2, THIRD_N);

    bool is_awaited = first == OK && last == OK && !is_successor && answer == SILENCE;

    ck_assert_uint_eq(covers_n, !is_awaited);
    pass_ms(TIMEOUT_MS);
    bool was_listed = first != FAILED && first != ABSENT && !is_successor;
    bool is_counted = (last == OK || last == FOREIGN) && was_listed && answer == CONFIRMATION;

    ck_assert_uint_eq(covers_n, 1);
    ck_assert_uint_eq(cover.subscribers_n, OWN_N + THIRD_N + (is_counted ? SECOND_N : 0));
    ck_assert_uint_eq(cover.silent_n + cover.new_n, last == OK && !is_counted);
    ck_assert_uint_eq(cover.foreign_n, last == FOREIGN && !is_counted);
    if (first == OK && last == OK && !is_counted)
        ck_assert_uint_eq(cover.new_n, is_successor);
}

TEST(an_ask_never_waits_for_a_member_that_is_not_ok, .from = SUSPECTED, .loops = STATES)
{
    becomes((enum state)_i, false);
    start_count();
    confirms(2, THIRD_N);
    ck_assert_uint_eq(covers_n, 1);
}

TEST(own_counts_take_no_place_of_an_ask)
{
    for (int i = 0; i < 2 * HS_ASKS_OPEN_MAX; i++)
        start_count();
    for (int i = 0; i < HS_ASKS_OPEN_MAX; i++)
        start(false);
    ck_assert(!hs_asks_have_room(asks));
    start_count();
    confirms(1, SECOND_N);
    confirms(2, THIRD_N);
    ck_assert_uint_eq(cover.subscribers_n, OWN_N + SECOND_N + THIRD_N);
}

TEST(other_members_counts_displace_no_ask)
{
    struct hs_publish message = {question, question, 0, sizeof(question)};
    struct hs_run run = {
        .key = FOREIGN_KEY + 1, .incarnation = HS_TREE_COUNTS_BASE, .messages_n = 1};

    run_arrives(0, HS_ACT_ASK, 0);
    struct hs_ask_id oldest = id;

    for (; run.first <= HS_ASKS_KEPT_MAX; run.first++) {
        uint32_t len = hs_wire_build_run(frame, &run, &message);
        hs_wire_mark_ask(frame, (struct hs_ask_mark){.timeout_ms = TIMEOUT_MS});
        arrives(0, HS_ACT_ASK, len);
    }
    ck_assert_uint_eq(hs_asks_counts(asks)->evicted, 1);
    ck_assert_ptr_nonnull(table_find(asks, &oldest));
}

FIXTURE(.setup = setup, .teardown = teardown, .timeout_s = 60);
