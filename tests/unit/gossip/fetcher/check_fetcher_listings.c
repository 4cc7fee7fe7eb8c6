/* check_fetcher_listings.c - which instances a member has while its definitions are on their
 * way. */
/* test: group=compute jobs=quick,asan */
#include "hearsay/deltas.h"
#include "played_core.h"

TEST(late_definitions_are_listed_with_their_own_last_results)
{
    announce(1, 0, HS_CHECK_PASSED);
    arrives(0);
    announce(1, 1, HS_CHECK_PASSED);
    announce(1, 1, HS_CHECK_REFUSED);
    announce(1, 2, HS_CHECK_TIMED_OUT);
    announce(1, 3, HS_CHECK_CLOSED);
    run(4 * REPLY_MS);
    ck_lists(1, 0, HS_CHECK_PASSED);
    arrives(1);
    ck_lists(1, 1, HS_CHECK_REFUSED);
    arrives(3);
    arrives(2);
    ck_lists(1, 3, HS_CHECK_CLOSED);
}

TEST(a_full_backlog_keeps_its_oldest_summaries)
{
    for (uint32_t k = 0; k < VERSIONS; k++)
        announce(1, k, HS_CHECK_REFUSED);
    arrives(BACKLOG_MAX - 1);
    ck_assert_ptr_null(hs_topo_listing(seen, 1));
    arrives(BACKLOG_MAX - 2);
    ck_lists(1, BACKLOG_MAX - 2, HS_CHECK_REFUSED);
}

TEST(a_request_is_repeated_until_nobody_needs_it)
{
    announce(1, 0, HS_CHECK_PASSED);
    run(REPLY_MS - 1);
    ck_assert_uint_eq(asked_n[0], 1);
    run(1);
    ck_assert_uint_eq(asked_n[0], 2);
    summaries[1][0] = '\0'; /* the member is removed */
    run(2 * REPLY_MS);
    uint32_t before_n = asked_n[0];
    run(10 * REPLY_MS);
    ck_assert_uint_eq(asked_n[0], before_n);
    ck_assert(!hs_fetcher_has_definitions(v));
}

TEST(replaced_definitions_are_fetched_once_for_a_distant_asker, .loops = 2)
{
    bool is_late = _i == 1;
    announce(1, 1, HS_CHECK_PASSED);
    arrives(1);
    receive((struct hs_item){.type = HS_ITEM_DEFINITIONS_WANTED, .number = versions[0]->hash});
    run(RELAY_MS - !is_late);
    arrives(0);
    ck_assert_uint_eq(asked_n[0], 1);
    ck_assert_uint_eq(sent_n[0], !is_late);
    ck_lists(1, 1, HS_CHECK_PASSED);
}

TEST(a_list_says_that_it_lacks_the_instances_of_a_reachable_member)
{
    publish();
    is_failed[2] = true;
    announce(1, 0, HS_CHECK_PASSED);
    announce(2, 1, HS_CHECK_PASSED);
    run(OUTDATED_MS - 1);
    ck_assert_uint_eq(seen->outdated_n, 0);
    run(1);
    ck_assert_uint_eq(seen->outdated_n, 1);
    arrives(0);
    run(1);
    ck_assert_uint_eq(seen->outdated_n, 0);
}

TEST(a_first_list_needs_some_instances_of_each_member_and_not_the_newest)
{
    announce(1, 0, HS_CHECK_PASSED);
    announce(1, 1, HS_CHECK_PASSED);
    ck_assert(!seen->has_list);
    arrives(0);
    ck_assert(seen->has_list);
}

/* Member 3 never gets its definitions. */
static const struct {
    bool has_progress;
    int64_t ms;
} waits[] = {{false, STALLED_MS}, {true, WAIT_MS}};

TEST(only_a_first_listing_prolongs_the_wait_for_the_first_list, .loops = 2)
{
    enum { ARRIVAL_MS = STALLED_MS - 1000 };
    struct hs_services_summary s = {.hash = versions[2]->hash, .n = 1};
    hs_services_put_summary(summaries[2], &s);
    announce(3, 3, HS_CHECK_PASSED);
    announce(1, 0, HS_CHECK_PASSED);
    arrives(0);
    run(ARRIVAL_MS);
    announce(1, 1, HS_CHECK_PASSED);
    arrives(waits[_i].has_progress ? 2 : 1);
    run(waits[_i].ms - ARRIVAL_MS - 1);
    ck_assert(!seen->has_list);
    run(1);
    ck_assert(seen->has_list);
    ck_assert_uint_eq(seen->outdated_n, 2);
}

TEST(only_definitions_that_a_listing_waits_for_hasten_a_snapshot)
{
    struct hs_item request = {.type = HS_ITEM_DEFINITIONS_WANTED, .number = versions[1]->hash};
    announce(1, 0, HS_CHECK_PASSED);
    ck_assert(arrives(0));
    ck_assert(!arrives(0));
    ck_assert(!receive(request));
    ck_assert(!arrives(1));
    ck_assert_uint_eq(sent_n[1], 1);
}

TEST(only_a_first_request_names_the_listed_definitions)
{
    announce(1, 0, HS_CHECK_PASSED);
    ck_assert_uint_eq(last_data.n, 0);
    arrives(0);
    announce(1, 1, HS_CHECK_PASSED);
    ck_assert_uint_eq(last_data.n, sizeof(uint64_t));
    ck_assert_uint_eq(hs_get64((const uint8_t *)last_data.p), versions[0]->hash);
    run(REPLY_MS);
    ck_assert_uint_eq(asked_n[1], 2);
    ck_assert_uint_eq(last_data.n, 0);
}

/* Version 2 is not in the store, and version 3 is not what the summary names. */
static const struct {
    uint32_t base, result;
} deltas[] = {{0, 1}, {2, 1}, {0, 3}};

TEST(a_delta_needs_its_base_and_must_give_the_wanted_hash, .loops = 3)
{
    static struct hs_field_buffer delta;
    announce(1, 0, HS_CHECK_PASSED);
    arrives(0);
    announce(1, 1, HS_CHECK_PASSED);
    ck_assert(hs_deltas_write(&delta, versions[deltas[_i].base], versions[deltas[_i].result]));
    data_arrives(HS_ITEM_DEFINITIONS, 1, delta.p, delta.n);
    ck_lists(1, _i == 0, HS_CHECK_PASSED);
    ck_assert_uint_eq(hs_fetcher_refused(v), _i != 0);
}

/* The asker names a stored base, an unknown base or none, before or after the arrival. */
TEST(only_an_asker_with_a_known_base_gets_a_delta, .loops = 6)
{
    uint8_t base[sizeof(uint64_t)];
    bool is_early = _i / 3 == 1;
    hs_put64(base, versions[_i % 3 == 1 ? 2 : 0]->hash);
    announce(1, 0, HS_CHECK_PASSED);
    arrives(0);
    announce(1, 1, HS_CHECK_PASSED);
    if (!is_early)
        arrives(1);
    data_arrives(HS_ITEM_DEFINITIONS_WANTED, 1, base, _i % 3 == 2 ? 0 : sizeof(base));
    if (is_early)
        arrives(1);
    ck_assert_uint_eq(sent_n[1], 1);
    ck_assert_uint_eq(hs_deltas_base(hs_fields_of(&last_data)),
                      _i % 3 == 0 ? versions[0]->hash : 0);
    ck_assert(hs_fields_equal(hs_fields_of(&last_data), versions[1]->fields) == (_i % 3 != 0));
}

TEST(a_summary_expires_ten_seconds_after_it_was_replaced, .loops = 2)
{
    announce(1, 0, HS_CHECK_PASSED);
    run(100);
    announce(1, 1, HS_CHECK_PASSED);
    v->now_ms += 9999 + _i;
    announce(1, 2, HS_CHECK_PASSED);
    ck_assert_int_eq(arrives(0), _i == 0);
    ck_assert(arrives(1));
}

TEST(a_waiting_member_keeps_its_last_instances_at_a_new_index, .loops = 2)
{
    struct hs_service s;
    if (_i == 0) {
        snprintf(summaries[1], HS_SERVICES_SIZE, "web 1000 2\ndb 1 3\n");
        publish();
    } else {
        announce(1, 0, HS_CHECK_REFUSED);
        arrives(0);
    }
    order[1] = 2;
    order[2] = 1;
    announce(1, 1, HS_CHECK_PASSED);
    ck_lists(2, 0, HS_CHECK_REFUSED);
    ck_assert(hs_catalog_instance_at(seen, 2, 1, &s));
    ck_assert_uint_eq(s.result, _i == 0 ? 3 : 0);
    ck_assert_ptr_null(hs_topo_listing(seen, 1));
}

TEST(a_listing_is_replaced_only_if_its_definitions_or_results_change)
{
    announce(1, 0, HS_CHECK_PASSED);
    arrives(0);
    const struct hs_listing *l = hs_topo_listing(seen, 1);
    publish();
    ck_assert_ptr_eq(hs_topo_listing(seen, 1), l);
    announce(1, 0, HS_CHECK_REFUSED);
    ck_lists(1, 0, HS_CHECK_REFUSED);
    snprintf(summaries[1], HS_SERVICES_SIZE, "web 1005 0\n");
    publish();
    ck_lists(1, 5, HS_CHECK_PASSED);
}

TEST(a_summary_with_the_wrong_number_of_results_is_not_listed)
{
    struct hs_services_summary s = {.hash = versions[0]->hash, .n = 2};
    hs_services_put_summary(summaries[1], &s);
    publish();
    arrives(0);
    publish();
    ck_assert_ptr_null(hs_topo_listing(seen, 1));
}

TEST(a_late_listing_is_outdated_from_the_next_summary_on)
{
    publish();
    is_unstable[1] = true; /* which still answers */
    announce(1, 0, HS_CHECK_PASSED);
    run(1000);
    announce(1, 1, HS_CHECK_PASSED);
    run(1000);
    arrives(0);
    run(OUTDATED_MS - 1000 - 1);
    ck_assert_uint_eq(seen->outdated_n, 0);
    run(1);
    ck_assert_uint_eq(seen->outdated_n, 1);
}

TEST(backlogs_are_reviewed_twice_a_second_and_report_only_changes)
{
    publish();
    announce(1, 0, HS_CHECK_PASSED);
    v->now_ms += OUTDATED_MS - 1;
    ck_assert(!listings_review(v));
    v->now_ms += 499;
    ck_assert(!listings_review(v));
    v->now_ms += 1;
    ck_assert(listings_review(v));
    v->now_ms += 500;
    ck_assert(!listings_review(v));
    ck_assert_uint_eq(known_n, 0);
}

TEST(a_member_whose_request_was_refused_is_looked_at_again)
{
    publish();
    v->store.wanted_n = 2 * HS_NODES_MAX;
    announce(1, 0, HS_CHECK_PASSED);
    ck_assert_uint_eq(hs_fetcher_refused(v), 1);
    has_room = false;
    run(1);
    ck_assert_uint_eq(known_n, 0);
    has_room = true;
    run(1);
    ck_assert(known_n == 1 && last_cmd.definitions.id.hex[0] == 'b' &&
              !last_cmd.definitions.is_for_all);
    summaries[1][0] = '\0';
    run(1);
    ck_assert(known_n == 1 && v->listings.backlogs == NULL);
}

TEST(the_first_list_is_awaited_again_after_the_list_was_lost)
{
    publish();
    announce(1, 0, HS_CHECK_PASSED);
    ck_assert(seen->has_list);
    has_list = false;
    publish();
    run(WAIT_MS);
    has_list = true;
    publish();
    run(STALLED_MS - 1);
    ck_assert(!seen->has_list);
    run(1);
    ck_assert(seen->has_list);
}

TEST(a_first_list_does_not_wait_for_a_failed_member)
{
    is_failed[1] = true;
    announce(1, 0, HS_CHECK_PASSED);
    ck_assert(seen->has_list);
}

/* The listings of the topology, a backlog and its summary each need memory. A request that has no
 * memory is only refused. */
TEST(a_topology_fails_without_memory_for_a_backlog, .loops = 5)
{
    struct hs_services_summary s = {.hash = versions[0]->hash, .n = 1};
    hs_services_put_summary(summaries[1], &s);
    struct hs_topo *t = next_topology();
    heap.fails_in = (uint32_t)_i + 1;
    ck_assert_int_eq(hs_fetcher_attach(v, (hs_mono){v->now_ms}, NULL, t, false), _i >= 3);
    ck_assert(heap_has_failed());
    ck_assert_uint_eq(hs_fetcher_refused(v), _i >= 3);
    hs_topo_destroy(t);
}

FIXTURE(.setup = set_up, .teardown = tear_down);
