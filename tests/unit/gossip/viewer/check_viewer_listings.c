/* check_viewer_listings.c - which instances a member has while its definitions are on their way.
 *
 * The test plays the core: it announces summaries, records requests, and delivers replies.
 */
/* test: group=compute jobs=quick,asan */
#include "hs_test.h"
#include "viewer_int.h"

#include <stdio.h>
#include <string.h>

enum { VERSIONS = 40, REPLY_MS = 250, OUTDATED_MS = 3000, STALLED_MS = 5000, WAIT_MS = 8000 };
enum { MEMBERS = 4, BACKLOG_MAX = 8, RELAY_MS = 5000 };

static struct hs_viewer *v;
static struct hs_topo *seen;
static struct hs_definitions *versions[VERSIONS]; /* the first instance has the port 1000 + index */
static char summaries[MEMBERS][HS_SERVICES_SIZE];
static uint32_t asked_n[VERSIONS], sent_n[VERSIONS];
static bool is_failed[MEMBERS];
static struct hs_field_buffer last_data; /* of a request or a reply */

static struct hs_node_id id_of(uint32_t member)
{
    struct hs_node_id id;
    memset(id.hex, 'a' + (int)member, HS_ID_LEN);
    return id;
}

bool hs_core_has_member(struct hs_core *c, const struct hs_node_id *id)
{
    (void)c;
    return summaries[id->hex[0] - 'a'][0] != '\0';
}

const struct hs_node_id *hs_core_node_id(const struct hs_core *c, hs_ix node)
{
    static struct hs_node_id id;
    (void)c;
    id = id_of(node);
    return &id;
}

static bool may_step(void *ctx)
{
    (void)ctx;
    return true;
}

static void step(void *ctx, const struct hs_event *ev)
{
    const struct hs_definitions_message *m = ev->cmd->definitions;
    (void)ctx;
    if (ev->cmd->type != HS_CMD_DEFINITIONS_KNOWN) {
        last_data.n = m->fields_n;
        memcpy(last_data.p, m->fields, m->fields_n);
    }
    for (uint32_t k = 0; k < VERSIONS; k++) {
        bool is_it = m->hash == versions[k]->hash;
        asked_n[k] += is_it && ev->cmd->type == HS_CMD_DEFINITIONS_ASK;
        sent_n[k] += is_it && ev->cmd->type == HS_CMD_DEFINITIONS_SEND;
    }
}

static void set_up(void)
{
    static struct hs_field_buffer fields;
    for (uint32_t k = 0; k < VERSIONS; k++) {
        hs_fields_clear(&fields);
        hs_fields_put(&fields, "service=web");
        hs_fields_put(&fields, "id=web");
        hs_fields_put(&fields, "port=%u", 1000 + k);
        hs_fields_put(&fields, "check=service:web");
        hs_fields_put(&fields, "service=unchanged");
        hs_fields_put(&fields, "id=unchanged");
        hs_fields_put(&fields, "port=1");
        ck_assert_ptr_nonnull(versions[k] = hs_definitions_create(hs_fields_of(&fields)));
        asked_n[k] = sent_n[k] = 0;
    }
    memset(summaries, 0, sizeof(summaries));
    memset(is_failed, 0, sizeof(is_failed));
    ck_assert_ptr_nonnull(v = hs_alloc(sizeof(*v)));
    v->conf = (struct hs_viewer_conf){.may_step = may_step, .step = step};
    v->now_ms = 1000000;
    seen = NULL;
}

static void tear_down(void)
{
    hs_topo_destroy(seen);
    listings_fini(&v->listings);
    definitions_fini(&v->store);
    hs_free(v);
    for (uint32_t k = 0; k < VERSIONS; k++)
        hs_definitions_drop(versions[k]);
}

static void publish(void)
{
    struct hs_topo *t = hs_topo_create(MEMBERS, 0, MEMBERS * HS_SERVICES_SIZE);
    ck_assert_ptr_nonnull(t);
    for (uint32_t i = 0; i < MEMBERS; i++)
        t->nodes[t->nodes_n++] = (struct hs_topo_node){.id = id_of(i),
                                                       .flags = is_failed[i] ? HS_NODE_FAIL : 0,
                                                       .services = hs_topo_string(t, summaries[i])};
    t->has_services = t->has_list = true;
    ck_assert(listings_attach(v, seen, t, false));
    listings_await_first(v, t, WAIT_MS);
    hs_topo_destroy(seen);
    seen = t;
    definitions_advance(v);
}

/* Reviews at the end too, so that a deadline is exact. */
static void run(int64_t ms)
{
    for (int64_t end = v->now_ms + ms; v->now_ms < end;) {
        if (++v->now_ms == end)
            v->listings.review_ms = 0;
        definitions_advance(v);
        if (listings_review(v))
            publish();
    }
}

static void announce(uint32_t member, uint32_t version, uint16_t result)
{
    struct hs_services_summary s = {.hash = versions[version]->hash, .n = 1, .results = {result}};
    hs_services_put_summary(summaries[member], &s);
    publish();
}

/* Returns whether a listing has waited for the item. */
static bool receive(struct hs_item item)
{
    uint8_t frame[1024] = {0};
    struct hs_node_id id = id_of(1);
    item.id = (const uint8_t *)id.hex;
    uint32_t len = HS_MESH_HDR_LEN + hs_wire_put_item(frame + HS_MESH_HDR_LEN, &item);
    bool is_awaited =
        hs_viewer_receive(v, (hs_mono){v->now_ms}, (struct hs_link){1, 1},
                          &(struct hs_view){.frame = frame, .len = len, .type = HS_MSG_MESH});
    definitions_advance(v);
    publish();
    return is_awaited;
}

static bool arrives(uint32_t version)
{
    struct hs_fields f = versions[version]->fields;
    return receive((struct hs_item){.type = HS_ITEM_DEFINITIONS,
                                    .number = versions[version]->hash,
                                    .data = (const uint8_t *)f.p,
                                    .data_len = (uint32_t)(f.end - f.p)});
}

static void ck_lists(uint32_t member, uint32_t version, uint16_t result)
{
    struct hs_service s;
    ck_assert(hs_catalog_instance_at(seen, member, 0, &s));
    ck_assert_uint_eq(s.port, 1000 + version);
    ck_assert_uint_eq(s.result, result);
}

START_TEST(late_definitions_are_listed_with_their_own_last_results)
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
END_TEST

START_TEST(a_full_backlog_keeps_its_oldest_summaries)
{
    for (uint32_t k = 0; k < VERSIONS; k++)
        announce(1, k, HS_CHECK_REFUSED);
    arrives(BACKLOG_MAX - 1);
    ck_assert_ptr_null(hs_topo_listing(seen, 1));
    arrives(BACKLOG_MAX - 2);
    ck_lists(1, BACKLOG_MAX - 2, HS_CHECK_REFUSED);
}
END_TEST

START_TEST(a_request_is_repeated_until_nobody_needs_it)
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
    ck_assert(!hs_viewer_has_definitions(v));
}
END_TEST

START_TEST(replaced_definitions_are_fetched_once_for_a_distant_asker)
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
END_TEST

START_TEST(a_list_says_that_it_lacks_the_instances_of_a_reachable_member)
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
END_TEST

START_TEST(a_first_list_needs_some_instances_of_each_member_and_not_the_newest)
{
    announce(1, 0, HS_CHECK_PASSED);
    announce(1, 1, HS_CHECK_PASSED);
    ck_assert(!seen->has_list);
    arrives(0);
    ck_assert(seen->has_list);
}
END_TEST

/* Member 3 never gets its definitions. */
static const struct {
    bool has_progress;
    int64_t ms;
} waits[] = {{false, STALLED_MS}, {true, WAIT_MS}};

START_TEST(only_a_first_listing_prolongs_the_wait_for_the_first_list)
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
END_TEST

START_TEST(only_definitions_that_a_listing_waits_for_hasten_a_snapshot)
{
    struct hs_item request = {.type = HS_ITEM_DEFINITIONS_WANTED, .number = versions[1]->hash};
    announce(1, 0, HS_CHECK_PASSED);
    ck_assert(arrives(0));
    ck_assert(!arrives(0));
    ck_assert(!receive(request));
    ck_assert(!arrives(1));
    ck_assert_uint_eq(sent_n[1], 1);
}
END_TEST

static bool data_arrives(enum hs_item_type type, uint32_t version, const void *data, uint32_t n)
{
    return receive((struct hs_item){
        .type = (uint16_t)type, .number = versions[version]->hash, .data = data, .data_len = n});
}

START_TEST(only_a_first_request_names_the_listed_definitions)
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
END_TEST

/* Version 2 is not in the store, and version 3 is not what the summary names. */
static const struct {
    uint32_t base, result;
} deltas[] = {{0, 1}, {2, 1}, {0, 3}};

START_TEST(a_delta_needs_its_base_and_must_give_the_wanted_hash)
{
    static struct hs_field_buffer delta;
    announce(1, 0, HS_CHECK_PASSED);
    arrives(0);
    announce(1, 1, HS_CHECK_PASSED);
    ck_assert(deltas_write(&delta, versions[deltas[_i].base], versions[deltas[_i].result]));
    data_arrives(HS_ITEM_DEFINITIONS, 1, delta.p, delta.n);
    ck_lists(1, _i == 0, HS_CHECK_PASSED);
    ck_assert_uint_eq(hs_viewer_refused(v), _i != 0);
}
END_TEST

/* The asker names a stored base, an unknown base or none, before or after the arrival. */
START_TEST(only_an_asker_with_a_known_base_gets_a_delta)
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
    ck_assert_uint_eq(deltas_base(hs_fields_of(&last_data)), _i % 3 == 0 ? versions[0]->hash : 0);
    ck_assert(hs_fields_equal(hs_fields_of(&last_data), versions[1]->fields) == (_i % 3 != 0));
}
END_TEST

int main(void)
{
    Suite *s = suite_create("viewer listings");
    TCase *t = tcase_create("all");
    tcase_add_checked_fixture(t, set_up, tear_down);
    tcase_add_test(t, late_definitions_are_listed_with_their_own_last_results);
    tcase_add_test(t, a_full_backlog_keeps_its_oldest_summaries);
    tcase_add_test(t, a_request_is_repeated_until_nobody_needs_it);
    tcase_add_loop_test(t, replaced_definitions_are_fetched_once_for_a_distant_asker, 0, 2);
    tcase_add_test(t, a_list_says_that_it_lacks_the_instances_of_a_reachable_member);
    tcase_add_test(t, a_first_list_needs_some_instances_of_each_member_and_not_the_newest);
    tcase_add_loop_test(t, only_a_first_listing_prolongs_the_wait_for_the_first_list, 0, 2);
    tcase_add_test(t, only_definitions_that_a_listing_waits_for_hasten_a_snapshot);
    tcase_add_test(t, only_a_first_request_names_the_listed_definitions);
    tcase_add_loop_test(t, a_delta_needs_its_base_and_must_give_the_wanted_hash, 0, 3);
    tcase_add_loop_test(t, only_an_asker_with_a_known_base_gets_a_delta, 0, 6);
    suite_add_tcase(s, t);
    return hs_test_main(s);
}
