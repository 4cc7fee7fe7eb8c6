/* check_core_healing.c - which missing members a fleet member dials to heal a partition. */
/* test: group=compute jobs=quick,asan */
#include "scripted_fleet.h"

enum { MEMBERS_MAX = 200 };

static void set_up(void)
{
    prepare_fleet();
    s.opts.nodes_max = 256;
    s.conf.keep_ms = 3600000;
    for (uint32_t i = 1; i <= MEMBERS_MAX; i++)
        peers[i].life.reap_after_ms = 3600000;
}

/* Nearly every sample is a member that is down. */
static const struct {
    uint32_t down_ms, beats_n;
    bool has_left, is_isolated;
    uint32_t dials_min, dials_max;
} heals[] = {{0, 2, false, false, 4, 4},
             {30000, 100, false, false, 12, 28},
             {30000, 2, false, true, 6, 6},
             {0, 2, true, false, 0, 0}};

START_TEST(a_beat_dials_two_members_that_are_down_or_a_tenth_as_many_later_or_three_in_isolation)
{
    s.skips_checks = true;
    start_calm(1);
    for (uint32_t i = 2; i <= MEMBERS_MAX; i++) {
        peers[i].life.has_left = heals[_i].has_left;
        failed_record_arrives(i, heals[_i].down_ms);
    }
    if (heals[_i].is_isolated)
        crashes(1);
    run((int64_t)heals[_i].beats_n * BEAT_MS);
    ck_assert_uint_ge(script.dials_n - peers[1].dials_n, heals[_i].dials_min);
    ck_assert_uint_le(script.dials_n - peers[1].dials_n, heals[_i].dials_max);
}
END_TEST

static uint32_t dials_of(uint32_t first, uint32_t last)
{
    uint32_t n = 0;

    for (uint32_t i = first; i <= last; i++)
        n += peers[i].dials_n;
    return n;
}

/* A scripted dial has no timeout, so this function ends the dials after each beat. */
static void run_beats(uint32_t n)
{
    for (; n > 0; n--) {
        run(BEAT_MS);
        for (uint32_t i = 1; i <= MEMBERS_MAX; i++)
            if (peers[i].host == HOST_SILENT && peers[i].dials_n > 0)
                dial_fails(i, (struct hs_event){0});
    }
}

/* The peers become members, and fall silent together. */
static void lose(uint32_t first, uint32_t last)
{
    silence(first, last);
    records_arrive(first, last);
    suspect(first, last);
    run_beats(30);
}

/* The samples add 0.2 dials per beat. */
static const struct {
    uint32_t side_n, dials_min, dials_max;
} sides[] = {{2, 370, 450}, {4, 185, 255}, {16, 50, 90}};

START_TEST(the_small_side_of_a_split_dials_eight_missing_members_per_beat_in_total)
{
    s.skips_checks = true;
    start_calm(sides[_i].side_n - 1);
    lose(20, MEMBERS_MAX);
    uint32_t before = dials_of(20, MEMBERS_MAX);

    run_beats(100);
    ck_assert_uint_ge(dials_of(20, MEMBERS_MAX) - before, sides[_i].dials_min);
    ck_assert_uint_le(dials_of(20, MEMBERS_MAX) - before, sides[_i].dials_max);
}
END_TEST

START_TEST(the_newest_tenth_of_the_losses_gets_more_than_a_sixth_of_the_dials)
{
    s.skips_checks = true;
    start_calm(1);
    lose(21, MEMBERS_MAX);
    lose(2, 20);
    uint32_t old_n = dials_of(21, MEMBERS_MAX), new_n = dials_of(2, 20);

    run_beats(300);
    ck_assert_uint_gt(5 * (dials_of(2, 20) - new_n), dials_of(21, MEMBERS_MAX) - old_n);
}
END_TEST

START_TEST(a_split_member_that_was_unstable_is_dialled_and_counts_as_a_missing_seed)
{
    enum { SEED = 2, LAST = 9 };

    for (uint32_t i = SEED; i <= LAST; i++)
        peers[i].life.hold_s = 60;
    start_calm(1);
    lose(SEED, LAST);
    ck_assert(shown(SEED)->is_unstable);
    uint32_t before = dials_of(SEED, LAST);
    uint64_t attempts_n = COUNTER(handshakes);

    run_beats(10);
    ck_assert_uint_ge(dials_of(SEED, LAST) - before, 5);
    set_seed(SEED);
    run_beats(10);
    ck_assert_uint_gt(COUNTER(handshakes), attempts_n);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("core_healing");
    TCase *t = tcase_create("all");

    tcase_add_checked_fixture(t, set_up, stop);
    tcase_add_loop_test(
        t, a_beat_dials_two_members_that_are_down_or_a_tenth_as_many_later_or_three_in_isolation, 0,
        ROWS(heals));
    tcase_add_loop_test(t, the_small_side_of_a_split_dials_eight_missing_members_per_beat_in_total,
                        0, ROWS(sides));
    tcase_add_test(t, the_newest_tenth_of_the_losses_gets_more_than_a_sixth_of_the_dials);
    tcase_add_test(t, a_split_member_that_was_unstable_is_dialled_and_counts_as_a_missing_seed);
    suite_add_tcase(suite, t);
    return hs_test_main(suite);
}
