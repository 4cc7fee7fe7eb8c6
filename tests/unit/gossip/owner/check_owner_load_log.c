/* check_owner_load_log.c - which changes of the load state are logged. */
/* test: group=compute jobs=quick,asan */
#include "hs_test.h"

#include "load_log.h"

TEST(a_worse_state_is_logged_at_once_and_a_better_state_after_a_minute)
{
    static const struct {
        int64_t at;
        enum hs_load_state state, logged;
    } steps[] = {{1, HS_LOAD_SLOW, HS_LOAD_SLOW},         {2, HS_LOAD_STALLED, HS_LOAD_STALLED},
                 {3, HS_LOAD_NORMAL, HS_LOAD_STALLED},    {50000, HS_LOAD_STALLED, HS_LOAD_STALLED},
                 {109999, HS_LOAD_SLOW, HS_LOAD_STALLED}, {110000, HS_LOAD_SLOW, HS_LOAD_SLOW},
                 {169999, HS_LOAD_NORMAL, HS_LOAD_SLOW},  {170000, HS_LOAD_NORMAL, HS_LOAD_NORMAL}};
    struct load_log log = {0};

    for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
        owner_load_log(&log, steps[i].state, steps[i].at);
        ck_assert_int_eq(log.logged, steps[i].logged);
    }
}
