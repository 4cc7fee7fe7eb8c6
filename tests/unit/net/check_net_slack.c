/* A reactor sleeps past what is due, or past a heartbeat, only while the next frame is about to
 * wake it. */
#include "hs_test.h"
#include "slack.h"

enum { BEGIN_MS = 1000, END_MS = 1120 };

static struct slack frames(int every_ms, int at_once)
{
    struct slack s = {0};

    for (int64_t ms = BEGIN_MS; ms <= END_MS; ms += every_ms)
        for (int i = 0; i < at_once; i++)
            slack_frame_came(&s, ms);
    return s;
}

static const struct {
    int every_ms, at_once, slack_ms;
} paces[] = {{1, 1, 5}, {2, 1, 5}, {3, 1, 0}, {10, 1000, 0}, {40, 1, 0}};

START_TEST(there_is_slack_only_between_frames_that_come_often)
{
    struct slack s = frames(paces[_i].every_ms, paces[_i].at_once);

    ck_assert_int_eq(slack_ms(&s, END_MS), paces[_i].slack_ms);
}
END_TEST

START_TEST(it_ends_soon_after_the_last_frame)
{
    struct slack s = frames(1, 1);

    for (int ms = 0; ms < 100; ms++)
        ck_assert_int_eq(slack_ms(&s, END_MS + ms), ms <= 20 ? 5 : 0);
}
END_TEST

static const struct {
    int every_ms, at_once;
    bool pairs;
} beats[] = {{1, 1, true}, {3, 2, true}, {2, 1, false}, {4, 2, false}, {10, 1000, false}};

START_TEST(a_pair_is_awaited_only_where_its_second_frame_comes_in_time)
{
    struct slack s = frames(beats[_i].every_ms, beats[_i].at_once);

    ck_assert_int_eq(slack_allows_pair(&s, END_MS), beats[_i].pairs);
    ck_assert(!slack_allows_pair(&s, END_MS + 1));
}
END_TEST

START_TEST(after_anything_else_there_is_none_for_a_tenth_of_a_second)
{
    struct slack s = frames(1, 1);

    slack_hurry(&s, END_MS);
    for (int ms = 0; ms < 200; ms++) {
        slack_frame_came(&s, END_MS + ms);
        ck_assert_int_eq(slack_allows_pair(&s, END_MS + ms), ms >= 100);
    }
}
END_TEST

int main(void)
{
    Suite *s = suite_create("net/slack");
    TCase *tc = tcase_create("slack");

    tcase_add_loop_test(tc, there_is_slack_only_between_frames_that_come_often, 0, 5);
    tcase_add_test(tc, it_ends_soon_after_the_last_frame);
    tcase_add_loop_test(tc, a_pair_is_awaited_only_where_its_second_frame_comes_in_time, 0, 5);
    tcase_add_test(tc, after_anything_else_there_is_none_for_a_tenth_of_a_second);
    suite_add_tcase(s, tc);
    return hs_test_main(s);
}
