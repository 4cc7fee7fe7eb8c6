/* proofs_fixture.h - the cluster in which the proofs are tested. Everything is static. */
#ifndef PROOFS_FIXTURE_H
#define PROOFS_FIXTURE_H

#include "guard_world.h"
#include "guard_world_int.h"
#include "hs_test.h"

#define LRU(used, max) \
    { \
        .memory = (used), .memory_max = (max), .evicts = true, .policy = 1 \
    }
#define KEEP(used, max) \
    { \
        .memory = (used), .memory_max = (max) \
    }

static struct world w;

/* Three masters; 3, 4, 5 are their first replicas, and 6, 7, 8 the second ones. */
static void start(int replicas_n)
{
    world_init(&w, 1, 3, replicas_n, 3);
    w.monitors = w.lists = true;
    w.delay_max = 2;
    world_run(&w, 5000);
}

static inline void start_without_files(int guard)
{
    hs_free(w.guards[guard].g);
    w.guards[guard].g = NULL;
    world_start_guard(&w, guard);
}

/* Kills the first master, unless it is dead. The guards must report that reason, and act on its
 * outcome. */
static inline void expect(enum hs_guard_hold why)
{
    if (w.servers[0].up)
        world_kill(&w, 0);
    world_run(&w, 3000);
    ck_assert_str_eq(w.broken, "");
    ck_assert_int_eq(w.orders, why == HS_GUARD_FREE);
    if (why != HS_GUARD_FREE)
        ck_assert_str_eq(hs_guard_hold_name(w.hold), hs_guard_hold_name(why));
    if (hs_guard_reason(why)->outcome == HS_GUARD_WAIT) {
        world_run(&w, 1990);
        ck_assert_int_eq(w.orders, 0);
        world_run(&w, 400);
        ck_assert_int_eq(w.orders, 1);
    }
    world_fini(&w);
}

#endif
