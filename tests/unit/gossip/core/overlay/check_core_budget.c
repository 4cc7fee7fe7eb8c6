/* check_core_budget.c - how long the changes of a fleet member wait for their record. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_fleet.h"

enum { RATE = 7000, DEFAULT_RATE = 24000, BURST_MS = 20000, WAIT_MS_MAX = 2000, CALM_MS = 5000 };
enum { STEP_MS = 40, SPACING_MS = 300 }; /* between prompt records, and between further records */

static const struct hs_offer web = {.services = "web 80 0\n"}, api = {.services = "api 81 0\n"},
                             both = {.services = "web 80 0\napi 81 0\n"}, none;

static const struct {
    uint32_t members_n, prompt_n;
} fleets[] = {{3, 32}, {30, 10}, {75, 4}, {100, 3}, {200, 3}};

static void set_up(void)
{
    prepare_fleet();
    s.conf.change_rate = RATE;
    s.opts.nodes_max = 256;
}

static void offer(const struct hs_offer *o)
{
    command((struct hs_cmd){.type = HS_CMD_SERVICES, .offer = o});
}

static void change_tag(void)
{
    static uint32_t turn;
    char tags[HS_TAGS_SIZE];

    snprintf(tags, sizeof(tags), "turn=%05u\n", turn++);
    command((struct hs_cmd){.type = HS_CMD_TAGS_SET, .tags = tags, .token = 1});
}

static struct member_texts in_record(void)
{
    struct hs_record_fields f;

    hs_wire_record_read(s.core->mesh.own, s.core->mesh.own_len, &f);
    return core_texts_of_record(&f, core_texts_check(&f));
}

static int64_t within_budget_in_ms(void)
{
    return s.core->mesh.budget.paid_at - BURST_MS - s.now.mono.ms;
}

static int64_t record_bytes(void)
{
    return 2048 + 3 * (int64_t)s.core->mesh.own_len;
}

/* Ends just after a record with `web`, when the next record has to wait for longer than in a
 * series. */
static void use_up_burst(void)
{
    offer(&web);
    while (within_budget_in_ms() <= SPACING_MS) {
        uint64_t n = COUNTER(mesh_records_written);
        change_tag();
        RUN_UNTIL(COUNTER(mesh_records_written) > n);
    }
}

/* Ends with a change that has to wait. Returns the number of records so far. */
static uint64_t use_up_prompt_records(uint32_t members_n, uint32_t prompt_n)
{
    s.conf.change_rate = DEFAULT_RATE;
    start_with(2);
    records_arrive(3, members_n - 1);
    run(prompt_n * SPACING_MS);
    uint64_t n = COUNTER(mesh_records_written);

    /* The series earns another record in each SPACING_MS. */
    for (uint32_t i = 0; i < prompt_n + i * STEP_MS / SPACING_MS; i++) {
        change_tag();
        run(0);
        ck_assert_uint_eq(COUNTER(mesh_records_written), ++n);
        run(STEP_MS);
    }
    change_tag();
    run(0);
    ck_assert_uint_eq(COUNTER(mesh_records_written), n);
    return n;
}

TEST(after_its_prompt_records_a_series_has_one_record_in_300_ms, .loops = ROWS(fleets))
{
    uint64_t n = use_up_prompt_records(fleets[_i].members_n, fleets[_i].prompt_n);

    RUN_UNTIL(COUNTER(mesh_records_written) == n + 1);
    change_tag();
    ASSERT_AFTER(SPACING_MS, COUNTER(mesh_records_written) == n + 2);
}

TEST(a_refutation_does_not_wait_for_the_series)
{
    uint64_t n = use_up_prompt_records(200, 3);

    status_arrives(SELF, HS_MESH_SUSPECT);
    run(0);
    ck_assert_uint_eq(COUNTER(mesh_records_written), n + 1);
}

TEST(the_default_rate_never_throttles_small_changes)
{
    s.conf.change_rate = DEFAULT_RATE;
    start_with(2);
    for (uint32_t i = 0; i < 10000; i++) {
        offer(i % 2 == 0 ? &api : &both);
        run(10);
    }
    ck_assert_uint_eq(COUNTER(changes_delayed), 0);
}

TEST(changes_that_share_a_record_are_paid_once)
{
    start_with(2);
    run(BURST_MS);
    for (uint32_t i = 0; i < 100; i++)
        change_tag();
    run(0);
    ck_assert_int_eq(within_budget_in_ms() + BURST_MS, record_bytes() * 1000 / RATE);
}

TEST(beyond_the_burst_the_newest_state_waits_until_the_last_record_is_paid, .loops = 3)
{
    const struct hs_offer *last = (const struct hs_offer *[]){&none, &api, &both}[_i];

    start_with(2);
    use_up_burst();
    int64_t wait_ms = within_budget_in_ms();
    uint64_t delayed_n = COUNTER(changes_delayed);

    command((struct hs_cmd){.type = HS_CMD_DRAIN, .is_drained = true, .token = 1});
    offer(last);
    ck_assert_str_eq(hs_topo_services(shown(SELF)), last->services);
    ck_assert_uint_eq(COUNTER(changes_delayed), delayed_n + 2);
    run(wait_ms - 1);
    ck_assert_str_eq(in_record().services, web.services);
    ck_assert(!in_record().is_drained && shown(SELF)->is_throttled);
    run(1);
    ck_assert_str_eq(in_record().services, last->services);
    ck_assert(in_record().is_drained && peers[SELF].life.is_throttled);
}

TEST(a_change_waits_at_most_two_seconds)
{
    s.conf.change_rate = 1;
    start_with(2);
    offer(&web);
    RUN_UNTIL(strcmp(in_record().services, web.services) == 0);
    offer(&api);
    ASSERT_AFTER(WAIT_MS_MAX, strcmp(in_record().services, api.services) == 0);
    offer(&none);
    ASSERT_AFTER(WAIT_MS_MAX, strcmp(in_record().services, "") == 0);
}

TEST(a_member_that_changes_without_pause_stays_within_the_rate)
{
    enum { SECONDS = 60, LOOP_MS = 10 };

    start_with(2);
    use_up_burst();
    uint64_t before_n = COUNTER(mesh_records_written);

    for (uint32_t i = 0; i < SECONDS * 1000 / LOOP_MS; i++) {
        change_tag();
        run(LOOP_MS);
    }
    int64_t bytes = (int64_t)(COUNTER(mesh_records_written) - before_n) * record_bytes();

    ck_assert_int_le(bytes, SECONDS * RATE + record_bytes());
    ck_assert_int_ge(bytes, SECONDS * RATE - record_bytes());
    run(WAIT_MS_MAX);
    ck_assert_str_eq(in_record().tags, hs_topo_tags(shown(SELF)));
}

TEST(a_refutation_and_a_leave_do_not_wait_and_have_the_current_state)
{
    s.conf.change_rate = 100;
    start_with(2);
    use_up_burst();
    offer(&api);
    status_arrives(SELF, HS_MESH_SUSPECT);
    run(STEP_MS);
    ck_assert_str_eq(in_record().services, api.services);
    command((struct hs_cmd){.type = HS_CMD_LEAVE});
    run(FLUSH_MS);
    ck_assert(peers[SELF].life.has_left);
}

TEST(a_refutation_without_a_change_is_free)
{
    start_with(2);
    run(BURST_MS);
    uint64_t version = peers[SELF].version;
    int64_t paid_at = s.core->mesh.budget.paid_at;

    status_arrives(SELF, HS_MESH_SUSPECT);
    run(FLUSH_MS);
    ck_assert_uint_gt(peers[SELF].version, version);
    ck_assert_int_eq(s.core->mesh.budget.paid_at, paid_at);
}

/* Each letter is an instance, whose bytes need a second at the rate. */
TEST(only_new_and_changed_instances_are_paid_by_their_size)
{
    static const struct {
        const char *instances;
        int64_t cost_s;
    } steps[] = {{"", 0},    {"ab", 2}, {"ab", 0}, {"abc", 1}, {"adc", 1},
                 {"cda", 0}, {"d", 0},  {"ad", 1}, {"efg", 3}};
    static char fields[3][RATE];
    struct hs_definitions *d = hs_alloc(sizeof(*d) + ROWS(fields) * sizeof(d->v[0]));
    struct hs_offer o = {.definitions = d};

    start_with(2);
    for (uint32_t i = 0; i < ROWS(steps); i++) {
        for (d->n = 0; steps[i].instances[d->n] != '\0'; d->n++) {
            fields[d->n][RATE - 1] = steps[i].instances[d->n];
            d->v[d->n].fields = (struct hs_fields){fields[d->n], fields[d->n] + RATE};
        }
        hs_services_put_summary(o.services, &(struct hs_services_summary){.hash = 2 * i + 1});
        run(BURST_MS);
        offer(&o);
        run(0);
        ck_assert_int_eq(within_budget_in_ms() + BURST_MS,
                         record_bytes() * 1000 / RATE + 1000 * steps[i].cost_s);
    }
    hs_free(d);
}

/* Returns the number of records. */
static int64_t replace_large_instances(int64_t ms)
{
    enum { LOOP_MS = 10 };
    static char fields[10000];
    static uint32_t turn;
    struct hs_definitions *d = hs_alloc(sizeof(*d) + sizeof(d->v[0]));
    struct hs_offer o = {.definitions = d};
    uint64_t before_n = COUNTER(mesh_records_written);

    d->n = 1;
    d->v[0].fields = (struct hs_fields){fields, fields + sizeof(fields)};
    for (int64_t i = 0; i < ms / LOOP_MS; i++) {
        snprintf(fields, sizeof(fields), "%u", ++turn);
        hs_services_put_summary(o.services, &(struct hs_services_summary){.hash = 2 * turn + 1});
        offer(&o);
        run(LOOP_MS);
    }
    hs_free(d);
    return (int64_t)(COUNTER(mesh_records_written) - before_n);
}

TEST(a_series_of_large_records_soon_has_one_record_in_two_seconds)
{
    enum { MINUTE_MS = 60000 };

    s.conf.change_rate = DEFAULT_RATE;
    start_with(2);
    records_arrive(3, 199);
    run(BURST_MS);
    replace_large_instances(2500);
    ck_assert(!shown(SELF)->is_throttled);
    replace_large_instances(1500);
    ck_assert(shown(SELF)->is_throttled);
    ck_assert_int_eq(replace_large_instances(MINUTE_MS), MINUTE_MS / WAIT_MS_MAX);
}

TEST(throttling_ends_after_five_calm_seconds)
{
    start_with(2);
    use_up_burst();
    offer(&api);
    run(within_budget_in_ms());
    run(within_budget_in_ms() + CALM_MS - 1);
    ck_assert(peers[SELF].life.is_throttled);
    run(1);
    ck_assert(!peers[SELF].life.is_throttled && !shown(SELF)->is_throttled);
    ck_assert_uint_eq(script.notes[HS_NOTE_THROTTLED], 1);
    ck_assert_uint_eq(script.notes[HS_NOTE_UNTHROTTLED], 1);
}

TEST(turning_the_limit_off_announces_what_waits)
{
    start_with(2);
    use_up_burst();
    offer(&api);
    s.conf.change_rate = 0;
    command((struct hs_cmd){.type = HS_CMD_CONF, .conf = &s.conf});
    for (int i = 0; i < 500; i++) {
        run(STEP_MS);
        ck_assert_str_eq(in_record().services, i % 2 == 0 ? api.services : web.services);
        offer(i % 2 == 0 ? &web : &api);
    }
    ck_assert(!shown(SELF)->is_throttled);
}

TEST(a_new_rate_keeps_the_debt)
{
    start_with(2);
    use_up_burst();
    int64_t debt_ms = within_budget_in_ms() + BURST_MS;

    s.conf.change_rate = 2 * RATE;
    command((struct hs_cmd){.type = HS_CMD_CONF, .conf = &s.conf});
    ck_assert_int_eq(within_budget_in_ms() + BURST_MS, (debt_ms + 1) / 2);
    s.conf.change_rate = 1;
    command((struct hs_cmd){.type = HS_CMD_CONF, .conf = &s.conf});
    ck_assert_int_eq(within_budget_in_ms(), WAIT_MS_MAX);
}

TEST(a_new_name_waits_like_any_change, .loops = 3)
{
    char *name = _i == 0 ? s.conf.nodename : _i == 1 ? s.conf.hostname : s.conf.zone;

    start_with(2);
    use_up_burst();
    uint64_t n = COUNTER(mesh_records_written), delayed_n = COUNTER(changes_delayed);

    snprintf(name, HS_HOSTNAME_MAX, "new");
    command((struct hs_cmd){.type = HS_CMD_CONF, .conf = &s.conf});
    ck_assert_uint_eq(COUNTER(changes_delayed), delayed_n + 1);
    int64_t wait_ms = within_budget_in_ms();

    ASSERT_AFTER(wait_ms, COUNTER(mesh_records_written) > n);
    struct member_texts t = in_record();

    ck_assert_str_eq(_i == 0 ? t.nodename : _i == 1 ? t.hostname : t.zone, name);
}

TEST(other_members_show_who_is_throttled)
{
    start_with(2);
    for (int i = 0; i < 2; i++) {
        peers[2].life.is_throttled = i == 0;
        peers[2].version += 2;
        record_arrives(2);
        ck_assert(shown(2)->is_throttled == (i == 0));
    }
}

FIXTURE(.setup = set_up, .teardown = stop);
