/* check_base_retry.c - the table of system calls that keep failing. */
/* test: group=waiting load=25 jobs=quick,asan */
#include "hs_test.h"

#include "hearsay/base.h"
#include "hearsay/retry.h"

#include <errno.h>

static struct hs_retry_failure found[HS_RETRY_SERIES_MAX];

TEST(only_a_series_that_lasts_is_shown_and_only_until_it_ends)
{
    int64_t began_at = hs_clock().mono.ms;
    int tries_n = 0;
    hs_retry_note("fail once", EIO);
    for (; hs_retry_lasting(found) == 0; tries_n++) {
        hs_retry_note("be interrupted", EINTR);
        hs_retry_pause("fail again", EPERM, -1);
    }
    ck_assert_int_ge(hs_clock().mono.ms - began_at, 1000);
    ck_assert_int_le(tries_n, 12);
    ck_assert_uint_eq(hs_retry_lasting(found), 1);
    ck_assert_str_eq(found[0].task, "fail again");
    ck_assert_int_eq(found[0].error, EPERM);
    poll(NULL, 0, 3000);
    ck_assert_uint_eq(hs_retry_lasting(found), 0);
}

TEST(a_full_table_keeps_the_most_recent_series)
{
    static char tasks[HS_RETRY_SERIES_MAX + 1][2];
    for (int i = 0; i <= HS_RETRY_SERIES_MAX; i++) {
        tasks[i][0] = (char)('a' + i);
        hs_retry_pause(tasks[i], EIO, 2);
    }
    poll(NULL, 0, 1000);
    for (int i = HS_RETRY_SERIES_MAX; i > 0; i--)
        hs_retry_note(tasks[i], EIO);
    ck_assert_uint_eq(hs_retry_lasting(found), HS_RETRY_SERIES_MAX);
}

static void prepare(void)
{
    hs_log_set_level(HS_LOG_NOTHING);
}

FIXTURE(.prepare = prepare, .timeout_s = 60);
