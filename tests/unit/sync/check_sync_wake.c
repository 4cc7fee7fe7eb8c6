/* A wake is not lost, does not flood, and costs nothing while the other is awake. */
/* test: group=waiting load=50 jobs=quick,asan,tsan */
#include "hs_test.h"

#include "hearsay/sync.h"

#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <unistd.h>

static struct hs_wake wake;

static void setup(void)
{
    ck_assert_int_eq(hs_wake_init(&wake), 0);
}

static void teardown(void)
{
    hs_wake_fini(&wake);
}

static bool rings(void)
{
    struct pollfd p = {.fd = wake.fd, .events = POLLIN};

    return poll(&p, 1, 0) == 1;
}

TEST(a_post_to_one_who_is_awake_rings_nothing)
{
    hs_wake_post(&wake);
    ck_assert(!rings());
}

TEST(a_sleep_is_rung_once_however_many_post)
{
    hs_doze_begin(&wake.doze);
    ck_assert(hs_doze_must_wake(&wake.doze));
    ck_assert(!hs_doze_must_wake(&wake.doze));
    hs_doze_end(&wake.doze);
}

TEST(a_post_before_the_wait_ends_it_at_once_and_the_bell_is_emptied)
{
    hs_doze_begin(&wake.doze);
    hs_wake_post(&wake);
    hs_wake_wait(&wake, -1);
    hs_doze_end(&wake.doze);
    ck_assert(!rings());
}

TEST(a_wait_ends_at_its_timeout)
{
    int64_t before = hs_clock().mono.ms;

    hs_doze_begin(&wake.doze);
    hs_wake_wait(&wake, 30);
    hs_doze_end(&wake.doze);
    ck_assert_int_ge(hs_clock().mono.ms - before, 29);
}

TEST(a_forced_wake_rings_even_one_who_is_awake)
{
    hs_wake_force(&wake);
    ck_assert(rings());
    hs_wake_clear(&wake);
    ck_assert(!rings());
    hs_wake_clear(&wake); /* empty already: does not block */
}

/* The two sides of a doze, reduced to what they depend on: the producer writes
 * the item and looks at the flag, the consumer raises the flag and looks for
 * the item. If both look in vain, a wake is lost. Stores waiting in a store
 * buffer make that happen unless both sides have their fence. */
enum { ROUNDS_N = 300000, SPINS_MAX = 1 << 14, MOST_MS = 20000, OVER = INT_MAX };

static struct {
    alignas(64) atomic_int item;
    alignas(64) atomic_int round;
    alignas(64) atomic_int answered;
    bool told;
} litmus;

static int wait_for(atomic_int *p, int least)
{
    int value;
    for (int spins = 0; (value = atomic_load(p)) < least; spins++) {
        if (spins == SPINS_MAX) { /* one core, or the other one is not running */
            usleep(0);
            spins = 0;
        }
    }
    return value;
}

static void *litmus_producer(void *arg)
{
    (void)arg;
    for (int i = 1; wait_for(&litmus.round, i) != OVER; i++) {
        atomic_store_explicit(&litmus.item, i, memory_order_relaxed);
        litmus.told = hs_doze_must_wake(&wake.doze);
        atomic_store(&litmus.answered, i);
    }
    return NULL;
}

TEST(either_the_consumer_finds_the_item_or_the_producer_finds_the_flag)
{
    pthread_t producer;
    int lost_n = 0;
    int64_t until_ms = hs_clock().mono.ms + MOST_MS; /* where the two share a core */

    pthread_create(&producer, NULL, litmus_producer, NULL);
    for (int i = 1; i <= ROUNDS_N && hs_clock().mono.ms < until_ms; i++) {
        atomic_store(&litmus.round, i);
        for (int k = 0; k < (i & 31); k++)
            atomic_signal_fence(memory_order_seq_cst);
        hs_doze_begin(&wake.doze);
        bool found = atomic_load_explicit(&litmus.item, memory_order_relaxed) == i;
        wait_for(&litmus.answered, i);
        hs_doze_end(&wake.doze);
        if (!found && !litmus.told)
            lost_n++;
    }
    atomic_store(&litmus.round, OVER);
    pthread_join(producer, NULL);
    ck_assert_int_eq(lost_n, 0);
}

static void *post_later(void *arg)
{
    poll(NULL, 0, 20);
    hs_wake_force(arg);
    return NULL;
}

/* A lost post would exceed the test's time limit. */
TEST(a_post_before_or_during_a_park_ends_only_that_park)
{
    pthread_t thread;

    hs_wake_force(&wake);
    hs_wake_park(&wake, 1000000);
    ck_assert_int_eq(pthread_create(&thread, NULL, post_later, &wake), 0);
    hs_wake_park(&wake, 1000000);
    pthread_join(thread, NULL);
    int64_t before = hs_clock().mono.ms;

    hs_wake_park(&wake, 30);
    ck_assert_int_ge(hs_clock().mono.ms - before, 29);
}

FIXTURE(.setup = setup, .teardown = teardown, .timeout_s = 120);
