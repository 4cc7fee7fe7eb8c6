/* check_core_tree_fingerprint.c - the fingerprint of runs that the caller has not stored yet. */
/* test: group=compute jobs=quick,asan-nightly */
#include "tree_steps.h"

enum { RUNS = 3, MESSAGE_BYTES = 10000 };

/* A reactor copies a large run into the repair buffer at any later time. Here it never does. */
static struct hs_announcement fingerprint_after(bool caller_stores, uint8_t last_byte)
{
    static uint8_t message[MESSAGE_BYTES];
    struct hs_announcement a = {0};

    setup();
    holds(0, 0, 0);
    message[MESSAGE_BYTES - 1] = last_byte;
    struct hs_event ev = from_peer(0);

    ev.recv.caller_stores = caller_stores;
    for (uint64_t first = 0; first < RUNS; first++)
        ck_assert(is_run_delivered(ev, (struct hs_run){.key = KEY, .first = first}, message,
                                   MESSAGE_BYTES));
    solo_tick(&s, 10);
    ck_assert(tree_fingerprint(s.core, stream(), &a));
    ck_assert_uint_eq(a.next, RUNS);
    teardown();
    return a;
}

TEST(a_fingerprint_does_not_depend_on_the_callers_copy)
{
    uint64_t stored = fingerprint_after(false, 1).key;

    ck_assert_uint_eq(fingerprint_after(true, 1).key, stored);
    ck_assert_uint_ne(fingerprint_after(true, 2).key, stored);
}
