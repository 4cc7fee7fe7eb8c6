/* check_fetcher_fetching.c - when definitions are requested, served and forgotten. */
/* test: group=compute jobs=quick,asan */
#include "played_core.h"

enum { KEEP_MS = 10000 };

/* As a member's backlog does. */
static struct stored *wait_for(uint64_t hash)
{
    struct hs_node_id id = id_of(1);
    struct stored *e = fetching_want(v, hash, &id);
    ck_assert_ptr_nonnull(e);
    e->waiters_n++;
    return e;
}

static void pass(int64_t ms)
{
    v->now_ms += ms;
    fetching_advance(v);
}

static void is_requested(uint32_t version, struct hs_link link)
{
    receive_on(link, (struct hs_item){.type = HS_ITEM_DEFINITIONS_WANTED,
                                      .number = versions[version]->hash});
}

TEST(the_pause_after_a_round_of_four_requests_grows_to_two_seconds_and_then_to_sixteen)
{
    static const int64_t pauses_ms[] = {250, 500, 1000};
    wait_for(1);
    pass(0);
    for (uint32_t n = 1; n <= 68; n++) {
        int64_t pause_ms = n <= 12 && n % 4 == 0 ? pauses_ms[n / 4 - 1] : n < 64 ? 2000 : 16000;
        ck_assert(asks_n == n && last_attempt == (n - 1) % 4);
        ck_assert(last_cmd.definitions.id.hex[0] == 'b' && !last_cmd.definitions.is_for_all);
        pass((n % 4 == 0 ? pause_ms : REPLY_MS) - 1);
        ck_assert_uint_eq(asks_n, n);
        pass(1);
    }
}

TEST(a_new_summary_of_a_reachable_member_ends_the_pause, .loops = 2)
{
    is_failed[1] = _i == 1;
    announce(1, 0, HS_CHECK_PASSED);
    run(7 * REPLY_MS + 100);
    announce(1, 0, HS_CHECK_REFUSED);
    run(REPLY_MS - 100 - 1);
    ck_assert_uint_eq(asks_n, 8);
    run(1);
    ck_assert_uint_eq(asks_n, _i == 0 ? 9 : 8);
}

TEST(a_lost_link_repeats_the_unanswered_first_requests_and_keeps_their_timers)
{
    wait_for(versions[0]->hash);
    pass(0);
    pass(REPLY_MS);
    for (uint32_t k = 1; k < VERSIONS; k++)
        wait_for(versions[k]->hash);
    pass(0);
    pass(REPLY_MS - 1);
    has_room = false;
    fetching_ask_again(v);
    has_room = true;
    fetching_add(v, versions[1]);
    fetching_ask_again(v);
    ck_assert(asked_n[0] == 2 && asked_n[1] == 1 && asked_n[2] == 2 && last_attempt == 0);
    ck_assert(asked_n[31] == 2 && asked_n[32] == 0);
    pass(1);
    ck_assert_uint_eq(asked_n[2], 3);
}

TEST(at_most_32_requests_await_their_replies)
{
    for (uint32_t k = 0; k < VERSIONS; k++)
        wait_for(versions[k]->hash);
    pass(0);
    ck_assert_uint_eq(asks_n, 32);
    ck_assert_int_eq(v->store.due_ms, v->now_ms + REPLY_MS);
    arrives(0);
    ck_assert(asks_n == 33 && asked_n[32] == 1);
    for (int i = 0; i < 7; i++)
        pass(REPLY_MS);
    ck_assert_uint_eq(asked_n[33], 0);
    pass(REPLY_MS); /* the others pause after their second round */
    ck_assert_uint_eq(asked_n[33], 1);
}

TEST(nothing_is_sent_while_the_caller_has_no_room)
{
    fetching_add(v, versions[1]);
    wait_for(versions[0]->hash);
    has_room = false;
    is_requested(1, (struct hs_link){1, 1});
    has_room = true;
    pass(REPLY_MS - 1);
    ck_assert(asks_n == 0 && sent_n[1] == 0);
    pass(1);
    is_requested(1, (struct hs_link){1, 1});
    ck_assert(asks_n == 1 && sent_n[1] == 1);
    ck_assert(last_cmd.type == HS_CMD_DEFINITIONS_SEND && !last_cmd.definitions.is_for_all);
}

TEST(an_arrival_is_reported_once_and_says_whether_members_share_it, .loops = 2)
{
    announce(1, 0, HS_CHECK_PASSED);
    announce(_i == 0 ? 1 : 2, 0, HS_CHECK_PASSED);
    arrives(0);
    ck_assert(asks_n == 1 && known_n == 1 && last_cmd.type == HS_CMD_DEFINITIONS_KNOWN);
    ck_assert_int_eq(last_cmd.definitions.is_for_all, _i == 1);
    ck_assert(v->store.due_ms == 0 && v->store.wanted_n == 0 && hs_fetcher_has_definitions(v));
}

TEST(sixteen_different_links_get_a_relayed_reply_once_each, .loops = 2)
{
    announce(1, 1, HS_CHECK_PASSED);
    for (uint32_t i = 0; i < 15 + (uint32_t)_i; i++) {
        is_requested(0, (struct hs_link){i / 4, i % 4});
        is_requested(0, (struct hs_link){i / 4, i % 4});
    }
    arrives(0);
    ck_assert_uint_eq(sent_n[0], _i == 0 ? 15 : 16);
    ck_assert_uint_eq(known_n, 0);
}

TEST(a_request_about_a_stranger_is_not_relayed)
{
    is_requested(0, (struct hs_link){1, 1});
    ck_assert(!arrives(0));
    ck_assert(asks_n == 0 && !hs_fetcher_has_definitions(v));
}

TEST(a_relayed_request_names_the_base_of_its_asker)
{
    uint8_t base[sizeof(uint64_t)];
    announce(1, 0, HS_CHECK_PASSED);
    arrives(0);
    hs_put64(base, versions[0]->hash);
    data_arrives(HS_ITEM_DEFINITIONS_WANTED, 1, base, sizeof(base));
    ck_assert(asked_n[1] == 1 && last_data.n == sizeof(base));
    ck_assert_mem_eq(last_data.p, base, sizeof(base));
}

TEST(unused_definitions_are_forgotten_after_ten_seconds)
{
    struct stored *e = wait_for(versions[0]->hash);
    arrives(0);
    pass(KEEP_MS);
    struct hs_definitions *d = hs_definitions_keep(e->definitions);
    e->waiters_n = 0;
    pass(KEEP_MS);
    ck_assert_ptr_eq(fetching_find(&v->store, versions[0]->hash), d);
    ck_assert_uint_eq(v->store.bytes, (size_t)(d->fields.end - (const char *)d));
    hs_definitions_drop(d);
    pass(KEEP_MS - 1);
    ck_assert(hs_fetcher_has_definitions(v));
    pass(1);
    ck_assert(!hs_fetcher_has_definitions(v) && v->store.bytes == 0);
    ck_assert_ptr_null(fetching_find(&v->store, versions[0]->hash));
}

static void offer(struct hs_definitions *d)
{
    hs_fetcher_announce(v, (hs_mono){v->now_ms}, &(struct hs_offer){.definitions = d});
    ck_assert_int_eq(last_cmd.type, HS_CMD_SERVICES);
}

TEST(own_definitions_stay_for_ten_seconds_after_they_are_replaced)
{
    struct hs_definitions *d = hs_definitions_create(versions[0]->fields);
    offer(d);
    hs_definitions_drop(d);
    for (int i = 0; i < 3; i++)
        pass(KEEP_MS);
    pass(1);
    offer(NULL);
    pass(KEEP_MS - 1);
    ck_assert(hs_fetcher_has_definitions(v));
    pass(KEEP_MS); /* the next sweep */
    ck_assert(!hs_fetcher_has_definitions(v));
    ck_assert(asks_n == 0 && known_n == 0);
}

TEST(a_full_store_refuses_definitions, .loops = 2)
{
    wait_for(versions[0]->hash);
    v->store.bytes = (256 << 20) - 1 + (size_t)_i;
    ck_assert_int_eq(arrives(0), _i == 0);
    ck_assert_uint_eq(hs_fetcher_refused(v), _i == 1);
}

TEST(the_store_wants_two_hashes_for_each_possible_node)
{
    struct hs_node_id id = id_of(1);
    v->store.wanted_n = 2 * HS_NODES_MAX - 1;
    ck_assert_ptr_nonnull(fetching_want(v, 1, &id));
    ck_assert_ptr_null(fetching_want(v, 3, &id));
    ck_assert_ptr_nonnull(fetching_want(v, 1, &id));
    ck_assert_uint_eq(hs_fetcher_refused(v), 1);
}

/* The hashes share a bucket. The first, the middle or the last request ends. */
TEST(the_end_of_a_request_leaves_the_others_intact, .loops = 3)
{
    enum { STRIDE = 2 * BUCKETS };
    struct stored *all[] = {wait_for(1), wait_for(1 + STRIDE), wait_for(1 + 2 * STRIDE)};
    all[_i]->waiters_n = 0;
    pass(0);
    ck_assert(asks_n == 2 && v->store.wanted_n == 2 && v->store.bytes == 0);
    for (int k = 0; k < 3; k++) {
        const struct stored *e = wait_for(1 + (uint64_t)k * STRIDE);
        ck_assert_uint_eq(e->waiters_n, k == _i ? 1 : 2);
    }
    pass(REPLY_MS);
    ck_assert_uint_eq(asks_n, 5);
}

FIXTURE(.setup = set_up, .teardown = tear_down, .timeout_s = 60);
