/* check_guard_io_port_checks.c - the limit on connection attempts to suspect masters. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "guard_io_int.h"
#include "hs_test.h"

enum { MASTERS = 500, SECONDS = 10, GUARD_IO_MS = 2, CRASHED = MASTERS };

static struct hs_guard_io *p;
static uint32_t allowed_n[MASTERS + 1];

static void setup(void)
{
    p = hs_guard_io_create(&(struct hs_guard_io_conf){.nodes_max = MASTERS + 1, .state_file = ""});
    ck_assert_ptr_nonnull(p);
    p->now = 1000000;
    memset(allowed_n, 0, sizeof(allowed_n));
}

static void teardown(void)
{
    hs_guard_io_destroy(p);
}

/* The guard asks for the nodes from `first` to `last` at its fastest pace. */
static void guard_io_for_a_while(hs_ix first, hs_ix last)
{
    for (int ms = 0; ms < SECONDS * 1000; ms += GUARD_IO_MS, p->now += GUARD_IO_MS)
        for (hs_ix ix = first; ix <= last; ix++)
            allowed_n[ix] += guard_io_trials_allow(p, ix);
}

TEST(a_single_suspect_never_waits)
{
    guard_io_for_a_while(0, 0);
    ck_assert_uint_eq(allowed_n[0], SECONDS * 1000 / GUARD_IO_MS);
    ck_assert_uint_eq(atomic_load(&p->counters[HS_GUARD_IO_DIALS_DEFERRED]), 0);
}

TEST(stalled_masters_share_the_limit_and_do_not_delay_a_crash)
{
    guard_io_trials_classify(p, CRASHED, TRIAL_CLOSED);
    guard_io_for_a_while(0, CRASHED);
    for (hs_ix ix = 0; ix < MASTERS; ix++)
        ck_assert_uint_eq(allowed_n[ix] * 2, 2000 * SECONDS / MASTERS);
    ck_assert_uint_eq(allowed_n[CRASHED], SECONDS * 1000 / GUARD_IO_MS);
    ck_assert_uint_gt(atomic_load(&p->counters[HS_GUARD_IO_DIALS_DEFERRED]), 0);
}

TEST(crashed_masters_have_a_limit_too)
{
    for (hs_ix ix = 0; ix < MASTERS; ix++)
        guard_io_trials_classify(p, ix, TRIAL_CLOSED);
    guard_io_for_a_while(0, MASTERS - 1);
    ck_assert_uint_eq(allowed_n[0] * 2, 20000 * SECONDS / MASTERS);
}

TEST(the_budget_is_free_again_when_the_others_have_recovered)
{
    guard_io_for_a_while(0, MASTERS - 1);
    p->now += 1000;
    guard_io_trials_count(p);
    guard_io_for_a_while(CRASHED, CRASHED);
    ck_assert_uint_eq(allowed_n[CRASHED], SECONDS * 1000 / GUARD_IO_MS);
}

FIXTURE(.setup = setup, .teardown = teardown);
