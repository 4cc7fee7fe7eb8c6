/* check_viewer_own_instances.c - what the viewer tells the core about this node's instances.
 *
 * The test plays the core.
 */
/* test: group=compute jobs=quick,asan */
#include "counted_heap.h"
#include "viewer_int.h"

#include <stdio.h>
#include <string.h>

enum { YOUNG_MS = 2000, STEADY_MS = 5000, SERIES_MS = 2000 };

#define WEB "web 80 0\n"
#define JOB "job 81 0\n"
#define NONE "-"

static struct hs_viewer *v;
static enum hs_budget budget;
static bool has_room;
static char announced[HS_SERVICES_SIZE];
static struct {
    char remaining[HS_SERVICES_SIZE], settled[HS_SERVICES_SIZE];
    uint32_t short_lived_n, commands_n;
    bool only_adds;
} got;

enum hs_budget hs_core_budget(const struct hs_core *c, hs_mono now)
{
    (void)c;
    (void)now;
    return budget;
}

const char *hs_core_announced(const struct hs_core *c)
{
    (void)c;
    return announced;
}

bool hs_core_has_member(struct hs_core *c, const struct hs_node_id *id)
{
    (void)c;
    (void)id;
    return false;
}

const struct hs_node_id *hs_core_node_id(const struct hs_core *c, hs_ix node)
{
    static const struct hs_node_id id;
    (void)c;
    (void)node;
    return &id;
}

static bool may_step(void *ctx)
{
    (void)ctx;
    return has_room;
}

static void step(void *ctx, const struct hs_event *ev)
{
    const struct hs_cmd *cmd = ev->cmd;
    (void)ctx;
    snprintf(got.remaining, HS_SERVICES_SIZE, "%s",
             cmd->remaining != NULL ? cmd->remaining->services : NONE);
    snprintf(got.settled, HS_SERVICES_SIZE, "%s",
             cmd->settled != NULL ? cmd->settled->services : NONE);
    got.short_lived_n = cmd->short_lived_n;
    got.only_adds = cmd->only_adds;
    got.commands_n++;
}

static void offer(const char *list)
{
    struct hs_offer o = {0};
    snprintf(o.services, sizeof(o.services), "%s", list);
    hs_viewer_announce(v, (hs_mono){v->now_ms}, &o);
}

static void run(int64_t ms)
{
    v->now_ms += ms;
    own_instances_advance(v);
}

static void begin_series(void)
{
    offer(WEB JOB);
    offer(WEB);
}

static void set_up(void)
{
    ck_assert_ptr_nonnull(v = hs_alloc(sizeof(*v)));
    v->conf = (struct hs_viewer_conf){.may_step = may_step, .step = step};
    v->now_ms = 1000000;
    budget = HS_BUDGET_LEFT;
    has_room = true;
    snprintf(announced, sizeof(announced), WEB);
    offer(WEB);
    got.commands_n = 0;
}

static void tear_down(void)
{
    own_instances_fini(&v->own);
    definitions_fini(&v->store);
    hs_free(v);
    ck_heap_is_empty();
}

START_TEST(an_instance_is_short_lived_for_two_seconds)
{
    offer(WEB JOB);
    run(YOUNG_MS - 1);
    offer(JOB);
    ck_assert_uint_eq(got.short_lived_n, 1);
    run(1);
    offer("");
    ck_assert_uint_eq(got.short_lived_n, 0);
}
END_TEST

START_TEST(a_throttled_node_holds_back_a_new_instance_for_two_seconds)
{
    budget = HS_BUDGET_THROTTLED;
    offer(JOB WEB);
    ck_assert_str_eq(got.settled, WEB); /* which is young too, but announced */
    ck_assert_str_eq(got.remaining, NONE);
    run(YOUNG_MS - 1);
    ck_assert_uint_eq(got.commands_n, 1);
    run(1);
    ck_assert_str_eq(got.settled, NONE);
    run(YOUNG_MS);
    ck_assert_uint_eq(got.commands_n, 2);
}
END_TEST

START_TEST(additions_are_not_held_back_before_the_node_is_throttled)
{
    begin_series();
    budget = HS_BUDGET_USED_UP;
    offer(WEB JOB);
    ck_assert(got.only_adds);
    ck_assert_str_eq(got.settled, NONE);
    offer(JOB);
    ck_assert(!got.only_adds);
    ck_assert_str_eq(got.remaining, "");
    ck_assert_str_eq(got.settled, "");
}
END_TEST

START_TEST(a_withdrawal_outside_a_series_takes_its_replacement_along)
{
    begin_series();
    budget = HS_BUDGET_THROTTLED;
    run(SERIES_MS - 1 + _i);
    offer(JOB);
    ck_assert_str_eq(got.remaining, _i == 0 ? "" : JOB);
}
END_TEST

START_TEST(the_withdrawal_of_a_steady_instance_takes_its_replacement_along)
{
    budget = HS_BUDGET_THROTTLED;
    run(STEADY_MS - 1 + _i);
    begin_series();
    offer(WEB JOB);
    offer(JOB);
    ck_assert_str_eq(got.remaining, _i == 0 ? "" : JOB);
    ck_assert_str_eq(got.settled, _i == 0 ? "" : NONE);
}
END_TEST

START_TEST(an_instance_that_has_just_failed_is_not_steady)
{
    run(STEADY_MS);
    offer("web 80 2\n");
    offer(WEB);
    budget = HS_BUDGET_THROTTLED;
    run(STEADY_MS - 1 + _i);
    begin_series();
    offer(JOB);
    ck_assert_str_eq(got.remaining, _i == 0 ? "" : JOB);
}
END_TEST

/* The split fails because the store lacks the definitions that other members have. */
START_TEST(a_change_that_cannot_be_split_is_announced_whole)
{
    budget = HS_BUDGET_THROTTLED;
    hs_services_put_summary(announced, &(struct hs_services_summary){.hash = 1});
    offer(JOB);
    ck_assert_str_eq(got.remaining, JOB);
    ck_assert_str_eq(got.settled, NONE);
    ck_assert(!got.only_adds);
}
END_TEST

START_TEST(a_node_within_its_budget_announces_everything_at_once)
{
    offer(JOB);
    ck_assert_str_eq(got.remaining, NONE);
    ck_assert_str_eq(got.settled, NONE);
    run(YOUNG_MS);
    ck_assert_uint_eq(got.commands_n, 1);
}
END_TEST

START_TEST(each_held_instance_follows_at_its_own_time_once_there_is_room)
{
    budget = HS_BUDGET_THROTTLED;
    offer(WEB JOB);
    run(500);
    offer("db 82 0\n" WEB JOB);
    run(YOUNG_MS - 500 - 1);
    ck_assert_str_eq(got.settled, WEB);
    run(1);
    ck_assert_str_eq(got.settled, WEB JOB);
    ck_assert_uint_eq(got.short_lived_n, 0);
    has_room = false;
    run(500);
    ck_assert_str_eq(got.settled, WEB JOB);
    has_room = true;
    run(0);
    ck_assert_str_eq(got.settled, NONE);
}
END_TEST

/* Returns the hash of the definitions, which the test does not keep. */
static uint64_t offer_tagged(const char *ids, bool is_announced)
{
    static struct hs_field_buffer b;
    struct hs_offer o;
    hs_fields_clear(&b);
    for (; *ids != '\0'; ids++)
        hs_fields_put(&b, "service=web%cid=%c%cport=80%ctag=x", 0, *ids, 0, 0);
    struct hs_definitions *d = hs_definitions_create(hs_fields_of(&b));
    uint64_t hash = d->hash;
    hs_offer_write(&o, d, (const uint16_t[]){0});
    if (is_announced)
        memcpy(announced, o.services, sizeof(announced));
    hs_viewer_announce(v, (hs_mono){v->now_ms}, &o);
    hs_definitions_drop(d);
    return hash;
}

static void sweep_store(void)
{
    for (int i = 0; i < 3; i++) {
        definitions_advance(v);
        v->now_ms += 10000;
    }
}

START_TEST(announced_and_waiting_definitions_stay_in_the_store)
{
    struct hs_services_summary settled;
    uint64_t first = offer_tagged("a", true);
    budget = HS_BUDGET_THROTTLED;
    uint64_t second = offer_tagged("ab", false);
    run(YOUNG_MS);
    uint64_t third = offer_tagged("abc", false);
    ck_assert(hs_services_read_summary(got.settled, &settled) && settled.hash == second);
    offer_tagged("abd", false);
    sweep_store();
    ck_assert_ptr_nonnull(definitions_find(&v->store, first));
    ck_assert_ptr_nonnull(definitions_find(&v->store, second));
    ck_assert_ptr_null(definitions_find(&v->store, third));
    offer_tagged("ade", false); /* no offer has had the settled part, "ad" */
    ck_assert(hs_services_read_summary(got.settled, &settled));
    ck_assert_ptr_nonnull(definitions_find(&v->store, settled.hash));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("viewer_own_instances");
    TCase *t = tcase_create("all");
    tcase_add_checked_fixture(t, set_up, tear_down);
    tcase_add_test(t, an_instance_is_short_lived_for_two_seconds);
    tcase_add_test(t, a_throttled_node_holds_back_a_new_instance_for_two_seconds);
    tcase_add_test(t, additions_are_not_held_back_before_the_node_is_throttled);
    tcase_add_loop_test(t, the_withdrawal_of_a_steady_instance_takes_its_replacement_along, 0, 2);
    tcase_add_loop_test(t, an_instance_that_has_just_failed_is_not_steady, 0, 2);
    tcase_add_test(t, a_change_that_cannot_be_split_is_announced_whole);
    tcase_add_test(t, a_node_within_its_budget_announces_everything_at_once);
    tcase_add_test(t, each_held_instance_follows_at_its_own_time_once_there_is_room);
    tcase_add_test(t, announced_and_waiting_definitions_stay_in_the_store);
    tcase_add_loop_test(t, a_withdrawal_outside_a_series_takes_its_replacement_along, 0, 2);
    suite_add_tcase(suite, t);
    return hs_test_main(suite);
}
