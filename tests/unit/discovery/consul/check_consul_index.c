/* The index of blocking queries, the cleaning of paths, and the rate limit on logged refusals. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "consul_int.h"
#include "hs_test.h"

static const hs_wall NOW = {INT64_C(1800000000000)};
static const int64_t DAY_MS = 86400000;

TEST(the_index_has_at_most_14_digits_at_any_time_and_falls_once_in_552_days)
{
    uint64_t before = 0;
    int64_t fell_on = 0;
    for (int64_t day = 0; day < 100000; day++) {
        uint64_t index =
            index_next(&(struct last_index){0}, UINT64_MAX, (hs_wall){day * DAY_MS + 1000});
        ck_assert_uint_ge(index, 1 << INDEX_HASH_BITS);
        ck_assert_uint_lt(index, INDEX_LIMIT);
        ck_assert(index > before || fell_on == 0 || day - fell_on >= 551);
        fell_on = index > before ? fell_on : day;
        before = index;
    }
}

TEST(each_change_raises_the_index_even_if_the_clock_stands_or_goes_back)
{
    struct last_index last = {0};
    uint64_t before = index_next(&last, 1000, NOW);
    ck_assert_uint_eq(index_next(&last, 1000, (hs_wall){NOW.ms + DAY_MS}), before);
    for (uint64_t hash = 999; hash > 0; hash--) {
        uint64_t index =
            index_next(&last, hash, (hs_wall){NOW.ms - (500 - (int64_t)hash) % 7 * 300 * DAY_MS});
        ck_assert_uint_gt(index, before);
        ck_assert(!index_is_current(before, index));
        before = index;
    }
}

TEST(a_restart_one_second_later_gives_a_higher_index_and_keeps_current_clients_waiting)
{
    uint64_t before = index_next(&(struct last_index){0}, 7, NOW);
    uint64_t after = index_next(&(struct last_index){0}, 7, (hs_wall){NOW.ms + 1000});
    ck_assert_uint_gt(after, before);
    ck_assert(index_is_current(before, after) && index_is_current(after, before));
}

TEST(the_next_index_waits)
{
    const uint64_t hash = (1 << INDEX_HASH_BITS) - 1;
    uint64_t index = index_next(&(struct last_index){0}, hash, NOW);
    ck_assert(index_is_current(index + 1, index) && !index_is_current(index + 2, index));
}

TEST(a_reply_has_the_current_hash_and_no_lower_index_than_its_request)
{
    const uint64_t step = 1 << INDEX_HASH_BITS, current = 1000 * step + 500;
    const uint64_t stamps[] = {0, 999, 1000, 1001, 5000, INDEX_LIMIT / step + 5};
    const uint64_t hashes[] = {0, 499, 500, 502, step - 1};
    for (size_t i = 0; i < sizeof(stamps) / sizeof(stamps[0]); i++) {
        for (size_t k = 0; k < sizeof(hashes) / sizeof(hashes[0]); k++) {
            uint64_t asked = stamps[i] * step + hashes[k], index = index_for_client(asked, current);
            ck_assert(index >= asked && index >= current && index_is_current(index, current));
            ck_assert(index > asked || hashes[k] == 500);
        }
    }
    ck_assert_uint_eq(index_for_client(current + step + 1, current), current + step);
    ck_assert_uint_eq(index_for_client(INDEX_LIMIT - 1, current), current);
    ck_assert_uint_eq(index_for_client(UINT64_MAX, current), current);
}

static const char *const paths[][2] = {
    {"//v1/catalog/services", "/v1/catalog/services"},
    {"/v1//health/./service///web", "/v1/health/service/web"},
    {"/../x/../v1/catalog/node/.a", "/v1/catalog/node/.a"},
    {"/v1//kv/fabio/", "/v1/kv/fabio/"},
    {"//v1/agent/check/pass/http://a/./b", "/v1/agent/check/pass/http://a/./b"},
    {"/v1/agent/service//app", "/v1/agent/service//app"},
    {"/..", ""},
};

TEST(a_path_is_cleaned_but_not_an_id, .loops = ROWS(paths))
{
    ck_assert_str_eq(query_clean_path(paths[_i][0], (char[URL_BYTES_MAX + 1]){0}), paths[_i][1]);
}

TEST(each_distinct_refusal_is_logged_once_per_period_up_to_the_limit)
{
    struct refusals all = {0};
    for (uint64_t hash = 0; hash <= REFUSALS_LOGGED_MAX; hash++) {
        ck_assert(refusals_are_due(&all, hash, (hs_mono){0}) == (hash < REFUSALS_LOGGED_MAX));
        ck_assert(!refusals_are_due(&all, hash, (hs_mono){REFUSALS_PERIOD_MS - 1}));
    }
    ck_assert(refusals_are_due(&all, 0, (hs_mono){REFUSALS_PERIOD_MS}));
    ck_assert_uint_eq(all.n, 2 * REFUSALS_LOGGED_MAX + 3);
}
