/* check_core_growth.c - a growing fleet delays only the first records of new members. */
/* test: group=compute jobs=quick,asan */
#include "scripted_fleet.h"

enum { BATCH_MS = 20, FIRST_JOINER = 4, RUSH_JOINS = 20, RUSH_STEP_MS = 10 };

static uint32_t joiner;

static void set_up(void)
{
    prepare_fleet();
    start_with(3);
    run(BEAT_MS);
    joiner = FIRST_JOINER;
}

static bool is_relayed_within(uint32_t i, int64_t ms)
{
    uint32_t before_n = peers[2].got_items[HS_ITEM_MEMBER];

    record_arrives(i);
    run(ms);
    return peers[2].got_items[HS_ITEM_MEMBER] > before_n;
}

/* Ends just after a flush. */
static void rush(void)
{
    while (joiner < FIRST_JOINER + RUSH_JOINS)
        is_relayed_within(joiner++, RUSH_STEP_MS);
    run(s.core->mesh.routine.at - s.now.mono.ms);
}

START_TEST(a_rush_paces_the_records_of_new_members)
{
    rush();
    ck_assert(!is_relayed_within(joiner, BATCH_MS + 1));
}
END_TEST

START_TEST(steady_joins_are_not_paced)
{
    for (int i = 0; i < RUSH_JOINS; i++) {
        run(BEAT_MS / 2);
        ck_assert(is_relayed_within(joiner++, 0));
        ck_assert_int_eq(s.core->mesh.routine.pause_ms, BATCH_MS);
    }
}
END_TEST

START_TEST(a_rush_delays_no_change_of_a_listed_member)
{
    rush();
    peers[3].services = "web 80 0\n"; /* a first instance */
    peers[3].version += 2;
    ck_assert(is_relayed_within(3, BATCH_MS));
    peers[3].version += 2;
    ck_assert(is_relayed_within(3, BATCH_MS));
}
END_TEST

START_TEST(news_waits_only_for_the_flush_that_would_relay_it)
{
    ck_assert_int_le(hs_core_news_at(s.core).ms, s.now.mono.ms);
    peers[3].version += 2;
    ck_assert(is_relayed_within(3, 0));
    ck_assert_int_eq(hs_core_news_at(s.core).ms, s.now.mono.ms + BATCH_MS);
}
END_TEST

START_TEST(a_rush_extends_no_timeout)
{
    rush();
    ck_assert_int_eq(core_mesh_timeout_ms(s.core), BEAT_MS);
}
END_TEST

START_TEST(the_age_of_a_listed_members_change_is_measured)
{
    const struct hs_histogram *ages = hs_core_histogram(s.core, HS_CORE_CHANGE_AGE_MS);

    record_arrives(joiner);
    ck_assert_uint_eq(ages->sum, 0);
    peers[3].version = 2 * (uint64_t)(s.now.wall.ms - 250);
    record_arrives(3);
    record_arrives(3);
    ck_assert_uint_eq(ages->sum, 250);
    peers[3].version = 2 * (uint64_t)(s.now.wall.ms + 250); /* its clock is ahead */
    record_arrives(3);
    ck_assert_uint_eq(ages->sum, 250);
    ck_assert_uint_eq(ages->buckets[0], 1);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("core_growth");
    TCase *t = tcase_create("all");

    tcase_add_checked_fixture(t, set_up, stop);
    tcase_add_test(t, a_rush_paces_the_records_of_new_members);
    tcase_add_test(t, steady_joins_are_not_paced);
    tcase_add_test(t, a_rush_delays_no_change_of_a_listed_member);
    tcase_add_test(t, news_waits_only_for_the_flush_that_would_relay_it);
    tcase_add_test(t, a_rush_extends_no_timeout);
    tcase_add_test(t, the_age_of_a_listed_members_change_is_measured);
    suite_add_tcase(suite, t);
    return hs_test_main(suite);
}
