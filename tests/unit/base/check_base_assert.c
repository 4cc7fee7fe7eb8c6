/* A broken invariant stops the process and says where; a kept one costs nothing. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "hs_test.h"

#include "hearsay/base.h"

#include <signal.h>

TEST(a_true_condition_is_evaluated_once_and_passes)
{
    int evaluated_n = 0;

    HS_ASSERT(++evaluated_n == 1);
    ck_assert_int_eq(evaluated_n, 1);
}

TEST(a_false_condition_aborts, .signal = SIGABRT)
{
    HS_ASSERT(1 + 1 == 3);
}
