/* check_core_budget_series.c - how a quick series of changes shares records within the burst. */
/* test: group=compute jobs=quick,asan */
#include "scripted_fleet.h"

enum { RATE = 7000, STEP_MS = 40, PROMPT_RECORDS = 3, SPACING_MS_MAX = 300 };

static const struct {
    uint32_t members_n;
    int64_t spacing_ms;
} fleets[] = {{75, 150}, {150, 300}, {200, 300}};

static void start_among(uint32_t members_n)
{
    prepare_fleet();
    s.conf.change_rate = RATE;
    s.opts.nodes_max = 256;
    start_with(2);
    records_arrive(3, members_n - 1);
    run(BEAT_MS);
}

static void change(void)
{
    static uint32_t turn;
    char tags[HS_TAGS_SIZE];

    snprintf(tags, sizeof(tags), "turn=%u\n", turn++);
    command((struct hs_cmd){.type = HS_CMD_TAGS_SET, .tags = tags, .token = 1});
}

/* Returns the number of records so far. A further change waits. */
static uint64_t use_up_prompt_records(void)
{
    uint64_t n = COUNTER(mesh_records_written);

    for (int i = 0; i < PROMPT_RECORDS; i++) {
        change();
        run(0);
        ck_assert_uint_eq(COUNTER(mesh_records_written), ++n);
        run(STEP_MS);
    }
    change();
    return n;
}

START_TEST(the_spacing_is_two_ms_per_member_up_to_300_ms)
{
    start_among(fleets[_i].members_n);
    uint64_t n = use_up_prompt_records();

    RUN_UNTIL(COUNTER(mesh_records_written) == n + 1);
    change();
    ASSERT_AFTER(fleets[_i].spacing_ms, COUNTER(mesh_records_written) == n + 2);
    ck_assert_uint_eq(COUNTER(changes_delayed), 0);
}
END_TEST

START_TEST(a_refutation_does_not_wait_for_the_spacing)
{
    start_among(200);
    uint64_t n = use_up_prompt_records();

    status_arrives(SELF, HS_MESH_SUSPECT);
    run(0);
    ck_assert_uint_eq(COUNTER(mesh_records_written), n + 1);
}
END_TEST

START_TEST(shared_records_do_not_postpone_throttling)
{
    uint32_t changes_n = 0;

    start_among(200);
    uint64_t before_n = COUNTER(mesh_records_written);

    for (; COUNTER(changes_delayed) == 0 && changes_n < 1000; changes_n++) {
        change();
        run(STEP_MS);
    }
    ck_assert_uint_gt(changes_n, 130);
    ck_assert_uint_lt(changes_n, 200);
    ck_assert_uint_le(COUNTER(mesh_records_written) - before_n,
                      PROMPT_RECORDS + changes_n * STEP_MS / SPACING_MS_MAX);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("core_budget_series");
    TCase *t = tcase_create("all");

    tcase_add_checked_fixture(t, NULL, stop);
    tcase_add_loop_test(t, the_spacing_is_two_ms_per_member_up_to_300_ms, 0, ROWS(fleets));
    tcase_add_test(t, a_refutation_does_not_wait_for_the_spacing);
    tcase_add_test(t, shared_records_do_not_postpone_throttling);
    suite_add_tcase(suite, t);
    return hs_test_main(suite);
}
