/* A reactor sleeps past what is due only while the next frame is about to wake it. */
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

int main(void)
{
    Suite *s = suite_create("net/slack");
    TCase *tc = tcase_create("slack");

    tcase_add_loop_test(tc, there_is_slack_only_between_frames_that_come_often, 0, 5);
    tcase_add_test(tc, it_ends_soon_after_the_last_frame);
    suite_add_tcase(s, tc);
    return hs_test_main(s);
}
