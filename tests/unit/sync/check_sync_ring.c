/* The door between threads: nothing lost, nothing reordered, no missed wake. */
/* test: group=waiting load=50 jobs=quick,asan,tsan */
#include "hs_test.h"

#include "hearsay/sync.h"

#include <pthread.h>
#include <sched.h>
#include <sys/mman.h>

struct item {
    uint64_t seq;
    uint64_t *boxed; /* plain memory that changes hands with the item */
};
HS_RING(item_ring, item)

enum { SLOTS_N = 16, ITEMS_N = 100000 };

static struct item slots[SLOTS_N];
static struct item_ring ring;
static struct hs_wake wake;

TEST(holds_one_less_than_its_slots)
{
    struct item it = {0};

    item_ring_init(&ring, slots, SLOTS_N);
    for (uint32_t i = 0; i < SLOTS_N - 1; i++) {
        ck_assert_uint_eq(item_ring_size(&ring), i);
        ck_assert(item_ring_push(&ring, &it));
    }
    ck_assert(!item_ring_push(&ring, &it));
    ck_assert_uint_eq(item_ring_size(&ring), SLOTS_N - 1);
    ck_assert(item_ring_pop(&ring, &it));
    ck_assert(item_ring_push(&ring, &it));
}

TEST(an_empty_ring_gives_nothing)
{
    struct item it = {.seq = 42};

    item_ring_init(&ring, slots, SLOTS_N);
    ck_assert(!item_ring_pop(&ring, &it));
    ck_assert(item_ring_push(&ring, &it));
    ck_assert(item_ring_pop(&ring, &it));
    ck_assert_uint_eq(it.seq, 42);
    ck_assert(!item_ring_pop(&ring, &it));
}

/* Or an idle program would come to have memory for all of them. */
TEST(an_empty_ring_can_give_the_memory_of_its_slots_back)
{
    enum { MANY = 1 << 16, PAGE = 4096, PAGES = MANY * sizeof(struct item) / PAGE };
    struct item *table = hs_reserve(MANY * sizeof(struct item)), it = {.seq = 42};

    item_ring_init(&ring, table, MANY);
    for (uint32_t i = 0; i < MANY + 1; i++) {
        ck_assert(item_ring_push(&ring, &it));
        ck_assert(item_ring_pop(&ring, &it));
    }
    ck_assert(item_ring_push(&ring, &it));
    item_ring_forget(&ring); /* not while somebody may read them */
    ck_assert(item_ring_pop(&ring, &it));
    ck_assert_uint_eq(it.seq, 42);
    item_ring_forget(&ring);
#ifndef HS_SANITIZE /* its heap keeps what it has */
    unsigned char resident[PAGES];
    uint32_t there = 0;
    ck_assert_int_eq(mincore((char *)table - HS_CACHE_LINE, PAGES * PAGE, resident), 0);
    for (uint32_t i = 0; i < PAGES; i++)
        there += resident[i] & 1U;
    ck_assert_uint_le(there, 1); /* the first, with what is before the table */
#endif
    ck_assert(item_ring_push(&ring, &it));
    ck_assert(item_ring_pop(&ring, &it));
    ck_assert_uint_eq(it.seq, 42);
    hs_free(table);
}

static void *produce(void *arg)
{
    (void)arg;
    for (uint64_t i = 0; i < ITEMS_N; i++) {
        struct item it = {.seq = i, .boxed = hs_alloc(sizeof(uint64_t))};
        *it.boxed = i;
        while (!item_ring_push(&ring, &it))
            sched_yield();
        hs_wake_post(&wake);
        if (i % 64 == 0)
            sched_yield(); /* so that the consumer gets to sleep now and then */
    }
    return NULL;
}

/* Sleeps for ever unless it is woken: a missed wake is a test that times out. */
static bool pop_or_sleep(struct item *it)
{
    if (item_ring_pop(&ring, it))
        return true;
    hs_doze_begin(&wake.doze);
    bool found = item_ring_pop(&ring, it);
    if (!found)
        hs_wake_wait(&wake, -1);
    hs_doze_end(&wake.doze);
    return found;
}

TEST(a_sleeping_consumer_sees_every_item_in_order)
{
    pthread_t producer;
    struct item it;

    item_ring_init(&ring, slots, SLOTS_N);
    ck_assert_int_eq(hs_wake_init(&wake), 0);
    pthread_create(&producer, NULL, produce, NULL);
    for (uint64_t next = 0; next < ITEMS_N;) {
        if (!pop_or_sleep(&it))
            continue;
        ck_assert_uint_eq(it.seq, next);
        ck_assert_uint_eq(*it.boxed, next);
        hs_free(it.boxed);
        next++;
    }
    pthread_join(producer, NULL);
    hs_wake_fini(&wake);
}

FIXTURE(.timeout_s = 120);
