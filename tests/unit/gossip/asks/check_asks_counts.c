/* What a count does at the end of an ask, and that every count ends. */
/* test: group=compute jobs=quick,asan */
#include "hs_test.h"

#include "hearsay/asks.h"

enum { BEGAN_MS = 1000, NODE_TIMEOUT_MS = 3000 };

TEST(each_end_of_an_ask_has_its_step, .loops = 32)
{
    static const struct {
        uint32_t silent_n, new_n;
        enum hs_count_step steps[2][2]; /* by whether the time and the repeats are used up */
    } rows[] = {
        {0, 0, {{HS_COUNT_REPLIES, HS_COUNT_REPLIES}, {HS_COUNT_REPLIES, HS_COUNT_REPLIES}}},
        {0, 1, {{HS_COUNT_ASKS_AGAIN, HS_COUNT_REPLIES}, {HS_COUNT_ASKS_AGAIN, HS_COUNT_REPLIES}}},
        {1, 0, {{HS_COUNT_ASKS_AGAIN, HS_COUNT_ASKS_AGAIN}, {HS_COUNT_FAILS, HS_COUNT_FAILS}}},
        {1, 1, {{HS_COUNT_ASKS_AGAIN, HS_COUNT_ASKS_AGAIN}, {HS_COUNT_FAILS, HS_COUNT_FAILS}}},
    };
    int row = _i % 4, is_late = _i / 4 % 2, has_repeated = _i / 8 % 2;
    struct hs_count count = hs_count_begin((hs_mono){BEGAN_MS}, NODE_TIMEOUT_MS);
    struct hs_count_cover cover = {
        .silent_n = rows[row].silent_n, .new_n = rows[row].new_n, .foreign_n = (uint32_t)_i / 16};
    hs_mono now = {BEGAN_MS + 29999 + is_late};

    count.repeats_n = (uint8_t)(HS_COUNT_REPEATS_MAX - 1 + has_repeated);
    enum hs_count_step step = hs_count_next(&count, now, &cover);

    ck_assert_int_eq(step, rows[row].steps[is_late][has_repeated]);
    if (step == HS_COUNT_ASKS_AGAIN)
        ck_assert_int_eq(count.asks_at - now.ms, cover.silent_n > 0 ? HS_COUNT_PAUSE_MS : 0);
}

TEST(a_member_that_stays_ok_and_silent_fails_the_count_after_few_asks, .loops = 3)
{
    static const struct {
        int64_t node_timeout_ms, patience_ms;
        int asks_n;
    } rows[] = {{500, 30000, 4}, {3000, 30000, 4}, {60000, 600000, 14}};
    hs_mono now = {BEGAN_MS};
    struct hs_count count = hs_count_begin(now, rows[_i].node_timeout_ms);
    int asks_n = 0;

    do {
        ck_assert_int_le(count.timeout_ms, HS_ASK_TIMEOUT_MS_MAX);
        now.ms = count.asks_at + count.timeout_ms;
        asks_n++;
    } while (hs_count_next(&count, now, &(struct hs_count_cover){.silent_n = 1}) != HS_COUNT_FAILS);
    ck_assert_int_eq(now.ms - BEGAN_MS, rows[_i].patience_ms + HS_COUNT_PAUSE_MS);
    ck_assert_int_eq(asks_n, rows[_i].asks_n);
}

TEST(endless_joins_do_not_keep_a_count_open)
{
    struct hs_count count = hs_count_begin((hs_mono){BEGAN_MS}, NODE_TIMEOUT_MS);
    struct hs_count_cover cover = {.new_n = 1};

    for (int i = 1; i <= HS_COUNT_REPEATS_MAX; i++)
        ck_assert_int_eq(hs_count_next(&count, (hs_mono){BEGAN_MS + i}, &cover),
                         HS_COUNT_ASKS_AGAIN);
    ck_assert_int_eq(count.timeout_ms, HS_COUNT_TIMEOUT_MS);
    ck_assert_int_eq(hs_count_next(&count, (hs_mono){BEGAN_MS + 9}, &cover), HS_COUNT_REPLIES);
}
