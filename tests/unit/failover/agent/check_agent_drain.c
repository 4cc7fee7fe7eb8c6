/* When the replicas have all that an exiting master had sent. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "drain.h"
#include "hs_test.h"

static const struct {
    uint32_t replicas_n;
    struct backlog backlog;
    bool is_done_at_once, is_done_when_stuck;
} cases[] = {
    {1, {.of = {0}, .is_found = {true}}, true, true},
    {1, {.of = {1}, .is_found = {true}}, false, false},
    {1, {.of = {0}, .is_found = {true}, .others = 9}, true, true}, /* a slow client */
    {1, {.others = 9}, false, false}, /* the replica may be behind another address */
    {1, {.others = 0}, true, true},   /* the sockets have closed */
    {0, {.others = 9}, false, false},
    {2, {.of = {0, 9}, .is_found = {true, true}}, false, true},
    {2, {.of = {9, 9}, .is_found = {true, true}}, false, false},
};

TEST(the_wait_ends_when_a_replica_has_everything_and_no_other_is_catching_up, .loops = ROWS(cases))
{
    struct drain d = {0};
    const struct backlog *b = &cases[_i].backlog;
    uint32_t n = cases[_i].replicas_n;
    ck_assert(drain_is_done(&d, b, n, 1000) == cases[_i].is_done_at_once);
    ck_assert(drain_is_done(&d, b, n, 999 + DRAIN_STUCK_MS) == cases[_i].is_done_at_once);
    ck_assert(drain_is_done(&d, b, n, 1000 + DRAIN_STUCK_MS) == cases[_i].is_done_when_stuck);
}

TEST(a_slow_replica_is_waited_for_while_it_makes_progress)
{
    struct drain d = {0};
    struct backlog b = {.of = {0, 9}, .is_found = {true, true}};
    for (int64_t now = 1000; b.of[1] > 0; now += DRAIN_STUCK_MS, b.of[1]--)
        ck_assert(!drain_is_done(&d, &b, 2, now));
}
