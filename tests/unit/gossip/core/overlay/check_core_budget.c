/* check_core_budget.c - which changes of a fleet member wait for fleet-change-rate, and how long.
 */
/* test: group=compute jobs=quick,asan */
#include "scripted_fleet.h"

enum { RATE = 7000, BURST_MS = 60000, WAIT_MS_MAX = 6000, CALM_MS = 5000, SPACING_MS = 40 };
enum { SERIES_SPACING_MS = 300, PROMPT_RECORDS = 3 };

static const struct hs_offer web = {.services = "web 80 0\n"}, api = {.services = "api 81 0\n"},
                             both = {.services = "web 80 0\napi 81 0\n"}, none;

static void set_up(void)
{
    prepare_fleet();
    s.conf.change_rate = RATE;
}

static void offer(const struct hs_offer *now, const struct hs_offer *remaining, bool only_adds)
{
    command((struct hs_cmd){
        .type = HS_CMD_SERVICES, .offer = now, .remaining = remaining, .only_adds = only_adds});
}

static struct member_texts in_record(void)
{
    struct hs_record_fields f;

    hs_wire_record_read(s.core->mesh.own, s.core->mesh.own_len, &f);
    return core_texts_of_record(&f, core_texts_check(&f));
}

/* Changes until the next change would wait, and ends with `web`. Returns the number of changes. */
static uint32_t use_up_burst_at(int64_t spacing_ms)
{
    uint32_t n = 0;

    for (; hs_core_budget(s.core, (hs_mono){s.now.mono.ms + 2 * spacing_ms}) == HS_BUDGET_LEFT;
         n++) {
        offer(n % 2 == 0 ? &api : &web, NULL, true);
        run(spacing_ms);
    }
    offer(&web, NULL, true);
    run(spacing_ms);
    ck_assert(!shown(SELF)->is_throttled);
    return n;
}

/* Leaves the prompt records unused. */
static void use_up_burst(void)
{
    run(BEAT_MS);
    use_up_burst_at(SERIES_SPACING_MS);
}

static int64_t within_budget_in_ms(void)
{
    return s.core->mesh.budget.paid_at - BURST_MS - s.now.mono.ms;
}

START_TEST(the_burst_has_room_for_more_than_a_hundred_small_changes)
{
    start_with(2);
    uint32_t n = use_up_burst_at(SPACING_MS);

    ck_assert_uint_gt(n, 130);
    ck_assert_uint_lt(n, 200);
}
END_TEST

START_TEST(changes_beyond_the_burst_coalesce_until_the_rate_has_paid)
{
    start_with(2);
    use_up_burst();
    core_budget_charge_short_lives(s.core, 1); /* the wait outlasts the spacing of records */
    int64_t wait_ms = within_budget_in_ms();

    offer(&none, NULL, false);
    offer(&both, NULL, true);
    ck_assert_str_eq(hs_topo_services(shown(SELF)), both.services);
    ck_assert_uint_eq(COUNTER(changes_delayed), 2);
    run(wait_ms - 1);
    ck_assert_str_eq(in_record().services, web.services);
    ck_assert(peers[SELF].life.is_throttled && shown(SELF)->is_throttled);
    run(1);
    ck_assert_str_eq(in_record().services, both.services);
}
END_TEST

START_TEST(a_member_that_changes_without_pause_stays_within_the_rate)
{
    enum { SECONDS = 60, STEP_MS = 10, RECORD_BYTES_MIN = 2048 };

    start_with(2);
    use_up_burst();
    uint64_t before_n = COUNTER(mesh_records_written);

    for (uint32_t i = 0; i < SECONDS * 1000 / STEP_MS; i++) {
        char tags[HS_TAGS_SIZE];
        snprintf(tags, sizeof(tags), "turn=%u\n", i);
        command((struct hs_cmd){.type = HS_CMD_TAGS_SET, .tags = tags, .token = 1});
        run(STEP_MS);
    }
    uint64_t n = COUNTER(mesh_records_written) - before_n;

    ck_assert_uint_le(n, SECONDS * RATE / RECORD_BYTES_MIN);
    ck_assert_uint_ge(n, SECONDS * RATE / RECORD_BYTES_MIN / 2);
    run(1000);
    ck_assert_str_eq(in_record().tags, "turn=5999\n");
}
END_TEST

START_TEST(a_withdrawal_does_not_wait_and_brings_no_other_change)
{
    start_with(2);
    use_up_burst();
    offer(&api, &none, false);
    run(0);
    ck_assert_str_eq(in_record().services, "");
}
END_TEST

/* Returns the time until the next record may follow. */
static int64_t use_up_prompt_records(void)
{
    for (int i = 0; i < PROMPT_RECORDS; i++) {
        const struct hs_offer *remaining = i % 2 == 0 ? &api : &web;
        offer(i % 2 == 0 ? &both : &api, remaining, false);
        run(0);
        ck_assert_str_eq(in_record().services, remaining->services);
        run(SPACING_MS);
    }
    return SERIES_SPACING_MS - PROMPT_RECORDS * SPACING_MS;
}

START_TEST(a_series_of_withdrawals_shares_records)
{
    start_with(2);
    use_up_burst();
    int64_t wait_ms = use_up_prompt_records();

    offer(&none, &none, false);
    run(wait_ms - 1);
    ck_assert_str_eq(in_record().services, api.services);
    run(1);
    ck_assert_str_eq(in_record().services, "");
}
END_TEST

START_TEST(a_drain_does_not_wait_but_its_end_does)
{
    start_with(2);
    use_up_burst();
    command((struct hs_cmd){.type = HS_CMD_DRAIN, .hard = true, .token = 1});
    run(0);
    ck_assert(in_record().is_drained);
    command((struct hs_cmd){.type = HS_CMD_DRAIN, .token = 2});
    run(within_budget_in_ms() - 1);
    ck_assert(in_record().is_drained);
    run(1);
    ck_assert(!in_record().is_drained);
}
END_TEST

START_TEST(a_refutation_and_a_leave_do_not_wait)
{
    s.conf.change_rate = 100;
    start_with(2);
    use_up_burst();
    ck_assert_int_gt(use_up_prompt_records(), FLUSH_MS);
    uint64_t version = peers[SELF].version;
    int64_t paid_at = s.core->mesh.budget.paid_at;

    status_arrives(SELF, HS_MESH_SUSPECT);
    run(FLUSH_MS);
    ck_assert_uint_gt(peers[SELF].version, version);
    ck_assert_str_eq(in_record().services, api.services);
    ck_assert_int_eq(s.core->mesh.budget.paid_at, paid_at);
    command((struct hs_cmd){.type = HS_CMD_LEAVE});
    run(FLUSH_MS);
    ck_assert(peers[SELF].life.has_left);
}
END_TEST

START_TEST(withdrawals_cannot_delay_another_change_beyond_the_limit)
{
    start_with(2);
    use_up_burst();
    for (int i = 0; i < (WAIT_MS_MAX - 1) / SERIES_SPACING_MS; i++) {
        offer(i % 2 == 0 ? &api : &both, i % 2 == 0 ? &none : &web, false);
        run(SERIES_SPACING_MS);
    }
    run(SERIES_SPACING_MS - 1);
    ck_assert_str_eq(in_record().services, "");
    run(1);
    ck_assert_str_eq(in_record().services, api.services);
}
END_TEST

START_TEST(short_lives_use_up_the_burst_without_records)
{
    start_with(2);
    command((struct hs_cmd){.type = HS_CMD_SERVICES, .offer = &web, .short_lived_n = 51});
    ck_assert_int_eq(hs_core_budget(s.core, s.now.mono), HS_BUDGET_LEFT);
    command((struct hs_cmd){.type = HS_CMD_SERVICES, .offer = &api, .short_lived_n = 1});
    ck_assert_int_eq(hs_core_budget(s.core, s.now.mono), HS_BUDGET_USED_UP);
}
END_TEST

START_TEST(only_settled_instances_are_announced)
{
    start_with(2);
    use_up_burst();
    command((struct hs_cmd){.type = HS_CMD_SERVICES, .offer = &both, .settled = &web});
    run(WAIT_MS_MAX);
    ck_assert_str_eq(in_record().services, web.services);
    offer(&both, NULL, true);
    run(FLUSH_MS);
    ck_assert_str_eq(in_record().services, both.services);
}
END_TEST

/* Each letter is an instance, whose bytes need a second at the rate. */
START_TEST(only_new_and_changed_instances_are_paid_by_their_size)
{
    static const struct {
        const char *instances;
        int64_t cost_s;
    } steps[] = {{"", 0},    {"ab", 2}, {"ab", 0}, {"abc", 1}, {"adc", 1},
                 {"cda", 0}, {"d", 0},  {"ad", 1}, {"efg", 3}};
    static char fields[3][RATE];
    struct hs_definitions *d = hs_alloc(sizeof(*d) + ROWS(fields) * sizeof(d->v[0]));
    struct hs_offer o = {.definitions = d};
    int64_t record_ms = 0;

    start_with(2);
    for (uint32_t i = 0; i < ROWS(steps); i++) {
        for (d->n = 0; steps[i].instances[d->n] != '\0'; d->n++) {
            fields[d->n][RATE - 1] = steps[i].instances[d->n];
            d->v[d->n].fields = (struct hs_fields){fields[d->n], fields[d->n] + RATE};
        }
        hs_services_put_summary(o.services, &(struct hs_services_summary){.hash = 2 * i + 1});
        offer(&o, NULL, false);
        run(SERIES_SPACING_MS);
        record_ms = i == 0 ? s.core->mesh.budget.record_ms : record_ms;
        ck_assert_int_eq(s.core->mesh.budget.record_ms - record_ms, 1000 * steps[i].cost_s);
    }
    hs_free(d);
}
END_TEST

START_TEST(throttling_ends_after_five_calm_seconds)
{
    start_with(2);
    use_up_burst();
    core_budget_charge_short_lives(s.core, 1); /* the wait outlasts the spacing of records */
    offer(&api, NULL, false);
    run(within_budget_in_ms());
    run(within_budget_in_ms() + CALM_MS - 1);
    ck_assert(peers[SELF].life.is_throttled);
    run(1);
    ck_assert(!peers[SELF].life.is_throttled && !shown(SELF)->is_throttled);
    ck_assert_uint_eq(script.notes[HS_NOTE_THROTTLED], 1);
    ck_assert_uint_eq(script.notes[HS_NOTE_UNTHROTTLED], 1);
}
END_TEST

START_TEST(turning_the_limit_off_announces_what_waits)
{
    start_with(2);
    use_up_burst();
    offer(&api, NULL, false);
    s.conf.change_rate = 0;
    command((struct hs_cmd){.type = HS_CMD_CONF, .conf = &s.conf});
    run(SERIES_SPACING_MS);
    for (int i = 0; i < 500; i++) {
        run(SPACING_MS);
        ck_assert_str_eq(in_record().services, i % 2 == 0 ? api.services : web.services);
        offer(i % 2 == 0 ? &web : &api, NULL, false);
    }
    ck_assert(!shown(SELF)->is_throttled);
}
END_TEST

START_TEST(a_new_rate_keeps_the_debt)
{
    start_with(2);
    use_up_burst();
    int64_t debt_ms = within_budget_in_ms() + BURST_MS;

    s.conf.change_rate = 2 * RATE;
    command((struct hs_cmd){.type = HS_CMD_CONF, .conf = &s.conf});
    ck_assert_int_eq(within_budget_in_ms() + BURST_MS, (debt_ms + 1) / 2);
    s.conf.change_rate = RATE;
    command((struct hs_cmd){.type = HS_CMD_CONF, .conf = &s.conf});
    ck_assert_int_eq(hs_core_budget(s.core, s.now.mono), HS_BUDGET_USED_UP);
    s.conf.change_rate = 1;
    command((struct hs_cmd){.type = HS_CMD_CONF, .conf = &s.conf});
    ck_assert_int_gt(within_budget_in_ms(), WAIT_MS_MAX);
}
END_TEST

START_TEST(new_names_use_up_the_budget_and_then_share_records)
{
    enum { SECONDS = 9, STEP_MS = 10, STEPS = SECONDS * 1000 / STEP_MS };
    char *name = _i == 0 ? s.conf.nodename : _i == 1 ? s.conf.hostname : s.conf.zone;
    uint64_t before_n = 0;

    start_with(2);
    for (uint32_t i = 0; i < 2 * STEPS; i++) {
        before_n = i == STEPS ? COUNTER(mesh_records_written) : before_n;
        snprintf(name, HS_HOSTNAME_MAX, "n%u", i);
        command((struct hs_cmd){.type = HS_CMD_CONF, .conf = &s.conf});
        run(STEP_MS);
    }
    ck_assert(shown(SELF)->is_throttled);
    ck_assert_uint_le(COUNTER(mesh_records_written) - before_n, SECONDS * 1000 / SERIES_SPACING_MS);
    run(SERIES_SPACING_MS);
    struct member_texts t = in_record();

    ck_assert_str_eq(_i == 0 ? t.nodename : _i == 1 ? t.hostname : t.zone, name);
}
END_TEST

START_TEST(the_time_for_which_an_instance_is_held_back_counts_towards_its_wait)
{
    enum { HELD_MS = 2000 };

    start_with(2);
    use_up_burst();
    command((struct hs_cmd){.type = HS_CMD_SERVICES, .offer = &both, .settled = &web});
    run(HELD_MS);
    ck_assert_int_eq(s.core->mesh.budget.waits_since, NEVER);
    core_budget_charge_short_lives(s.core, 100);
    offer(&both, NULL, true);
    run(WAIT_MS_MAX - HELD_MS - 1);
    ck_assert_str_eq(in_record().services, web.services);
    run(1);
    ck_assert_str_eq(in_record().services, both.services);
}
END_TEST

START_TEST(other_members_show_who_is_throttled)
{
    start_with(2);
    for (int i = 0; i < 2; i++) {
        peers[2].life.is_throttled = i == 0;
        peers[2].version += 2;
        record_arrives(2);
        ck_assert(shown(2)->is_throttled == (i == 0));
    }
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("core_budget");
    TCase *t = tcase_create("all");

    tcase_add_checked_fixture(t, set_up, stop);
    tcase_add_test(t, the_burst_has_room_for_more_than_a_hundred_small_changes);
    tcase_add_test(t, changes_beyond_the_burst_coalesce_until_the_rate_has_paid);
    tcase_add_test(t, a_member_that_changes_without_pause_stays_within_the_rate);
    tcase_add_test(t, a_withdrawal_does_not_wait_and_brings_no_other_change);
    tcase_add_test(t, a_series_of_withdrawals_shares_records);
    tcase_add_test(t, a_drain_does_not_wait_but_its_end_does);
    tcase_add_test(t, a_refutation_and_a_leave_do_not_wait);
    tcase_add_test(t, withdrawals_cannot_delay_another_change_beyond_the_limit);
    tcase_add_test(t, short_lives_use_up_the_burst_without_records);
    tcase_add_test(t, only_settled_instances_are_announced);
    tcase_add_test(t, only_new_and_changed_instances_are_paid_by_their_size);
    tcase_add_test(t, throttling_ends_after_five_calm_seconds);
    tcase_add_test(t, turning_the_limit_off_announces_what_waits);
    tcase_add_test(t, a_new_rate_keeps_the_debt);
    tcase_add_loop_test(t, new_names_use_up_the_budget_and_then_share_records, 0, 3);
    tcase_add_test(t, the_time_for_which_an_instance_is_held_back_counts_towards_its_wait);
    tcase_add_test(t, other_members_show_who_is_throttled);
    suite_add_tcase(suite, t);
    return hs_test_main(suite);
}
