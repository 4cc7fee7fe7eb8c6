/* sync.h - rings, wake-ups, locks and snapshots for passing data between threads.
 *
 * HS_RING(name, type) declares a bounded single-producer, single-consumer queue of `type` values.
 * No operation blocks. name_push() returns false if the ring is full. name_peek() returns the entry
 * that name_pop() would remove next, or NULL. All loads and stores before a push happen before
 * the pop, so the consumer may reuse memory that the entry hands over.
 *
 * Normal builds use Concurrency Kit (CK). ThreadSanitizer builds use the same algorithm on C11
 * atomics, because the sanitizer cannot see CK's inline assembly and would report false races.
 *
 * A producer wakes a sleeping thread through an eventfd or a futex. io_uring's ring-to-ring
 * messages would be slightly faster, but an eventfd also works without a ring, in signal handlers
 * and under sanitizers. tests/models/ring.pml reproduces the race that the fences below prevent on
 * arm64.
 */
#ifndef HEARSAY_SYNC_H
#define HEARSAY_SYNC_H

#include "hearsay/base.h"

#include <stdalign.h>
#include <stdatomic.h>

#define HS_CACHE_LINE 64

#if defined(__SANITIZE_THREAD__)
#define HS_RING_USE_C11 1
#elif defined(__has_feature)
#if __has_feature(thread_sanitizer)
#define HS_RING_USE_C11 1
#endif
#endif

/* name_forget() returns the pages of an empty ring to the kernel. Producer only. Without this, the
 * advancing indexes would eventually make every page resident. */
#define HS_RING_FORGET(name, type, mask) \
    static inline __attribute__((unused)) void name##_forget(struct name *r) \
    { \
        if (name##_size(r) == 0) \
            hs_forget(r->slots, ((size_t)(mask) + 1) * sizeof(struct type)); \
    }

#ifdef HS_RING_USE_C11

#define HS_RING(name, type) \
    struct name { \
        alignas(HS_CACHE_LINE) _Atomic uint32_t head; \
        alignas(HS_CACHE_LINE) _Atomic uint32_t tail; \
        alignas(HS_CACHE_LINE) struct type *slots; \
        uint32_t mask; \
    }; \
    static inline void name##_init(struct name *r, struct type *slots, uint32_t slots_n) \
    { \
        HS_ASSERT(slots_n >= 2); \
        HS_ASSERT((slots_n & (slots_n - 1)) == 0); \
        *r = (struct name){.slots = slots, .mask = slots_n - 1}; \
    } \
    static inline bool name##_push(struct name *r, const struct type *v) \
    { \
        uint32_t tail = atomic_load_explicit(&r->tail, memory_order_relaxed); \
        uint32_t head = atomic_load_explicit(&r->head, memory_order_acquire); \
        if (tail - head == r->mask) \
            return false; \
        r->slots[tail & r->mask] = *v; \
        atomic_store_explicit(&r->tail, tail + 1, memory_order_release); \
        return true; \
    } \
    static inline bool name##_pop(struct name *r, struct type *v) \
    { \
        uint32_t head = atomic_load_explicit(&r->head, memory_order_relaxed); \
        uint32_t tail = atomic_load_explicit(&r->tail, memory_order_acquire); \
        if (head == tail) \
            return false; \
        *v = r->slots[head & r->mask]; \
        atomic_store_explicit(&r->head, head + 1, memory_order_release); \
        return true; \
    } \
    static inline __attribute__((unused)) const struct type *name##_peek(struct name *r) \
    { \
        uint32_t head = atomic_load_explicit(&r->head, memory_order_relaxed); \
        uint32_t tail = atomic_load_explicit(&r->tail, memory_order_acquire); \
        return head == tail ? NULL : &r->slots[head & r->mask]; \
    } \
    static inline uint32_t name##_size(struct name *r) \
    { \
        return atomic_load_explicit(&r->tail, memory_order_relaxed) - \
               atomic_load_explicit(&r->head, memory_order_relaxed); \
    } \
    HS_RING_FORGET(name, type, r->mask)

#else

#include <ck_ring.h>

/* CK frees a slot after a store-only fence. On arm64, the load from the slot could pass that fence
 * and race with the producer. This barrier forces *v into memory, so the fence orders the copy. */
#define HS_RING_STORES(v) __asm__ volatile("" : : "r"(v) : "memory")

#define HS_RING(name, type) \
    CK_RING_PROTOTYPE(name, type) \
    struct name { \
        alignas(HS_CACHE_LINE) struct ck_ring ck; \
        alignas(HS_CACHE_LINE) struct type *slots; \
    }; \
    static inline void name##_init(struct name *r, struct type *slots, uint32_t slots_n) \
    { \
        HS_ASSERT(slots_n >= 2); \
        HS_ASSERT((slots_n & (slots_n - 1)) == 0); \
        ck_ring_init(&r->ck, slots_n); \
        r->slots = slots; \
    } \
    static inline bool name##_push(struct name *r, const struct type *v) \
    { \
        struct type copy = *v;                     /* CK's prototype is not const */ \
        atomic_thread_fence(memory_order_release); /* CK's own fence orders no earlier load */ \
        return ck_ring_enqueue_spsc_##name(&r->ck, r->slots, &copy); \
    } \
    static inline bool name##_pop(struct name *r, struct type *v) \
    { \
        HS_RING_STORES(v); \
        return ck_ring_dequeue_spsc_##name(&r->ck, r->slots, v); \
    } \
    static inline __attribute__((unused)) const struct type *name##_peek(struct name *r) \
    { \
        if (ck_ring_size(&r->ck) == 0) \
            return NULL; \
        ck_pr_fence_load(); \
        return &r->slots[r->ck.c_head & r->ck.mask]; \
    } \
    static inline uint32_t name##_size(struct name *r) /* approximate on a third thread */ \
    { \
        return ck_ring_size(&r->ck); \
    } \
    HS_RING_FORGET(name, type, r->ck.mask)

#endif

/* Prevents lost wake-ups. The consumer sets the flag before it sleeps, and producers check the flag
 * after they push. With a fence on each side, either the consumer's last check finds the item or
 * the producer finds the flag. */
struct hs_doze {
    alignas(HS_CACHE_LINE) atomic_bool asleep;
};

/* After this call, the consumer checks every ring again and sleeps only if all are empty. It then
 * calls hs_doze_end() in either case. */
static inline void hs_doze_begin(struct hs_doze *d)
{
    atomic_store_explicit(&d->asleep, true, memory_order_relaxed);
    atomic_thread_fence(memory_order_seq_cst);
}

static inline void hs_doze_end(struct hs_doze *d)
{
    atomic_store_explicit(&d->asleep, false, memory_order_relaxed);
}

/* A producer calls this after a batch of pushes. Returns true if the caller must wake the consumer,
 * which happens for at most one producer per sleep. */
static inline bool hs_doze_must_wake(struct hs_doze *d)
{
    atomic_thread_fence(memory_order_seq_cst);
    return atomic_load_explicit(&d->asleep, memory_order_relaxed) &&
           atomic_exchange_explicit(&d->asleep, false, memory_order_relaxed);
}

/* A sleep flag with an eventfd. A producer pushes and then calls hs_wake_post(). Reactors poll the
 * eventfd in their event loop; other threads call hs_wake_wait(). */
struct hs_wake {
    struct hs_doze doze;
    atomic_bool is_batching;  /* set before hs_doze_begin() by a consumer that wakes itself soon */
    _Atomic uint32_t parking; /* the futex of hs_wake_park() */
    int fd;
};

/* Returns 0 or a negative errno. */
int hs_wake_init(struct hs_wake *w);
void hs_wake_fini(struct hs_wake *w);
/* Any thread. Costs a fence when the consumer is awake, a write(2) when not. */
void hs_wake_post(struct hs_wake *w);
/* Like hs_wake_post(), for work that can wait for the consumer's next batch. */
void hs_wake_post_unless_batching(struct hs_wake *w);
/* Wakes unconditionally; safe in a signal handler. */
void hs_wake_force(struct hs_wake *w);
/* Sleeps until a post or for timeout_ms (negative: no timeout), and resets the eventfd. The
 * consumer calls this between hs_doze_begin() and hs_doze_end(). */
void hs_wake_wait(struct hs_wake *w, int timeout_ms);
/* Like hs_wake_wait(), but on a futex: one system call instead of two. A consumer uses either this
 * function or the descriptor. */
void hs_wake_park(struct hs_wake *w, int timeout_ms);
/* Resets the eventfd, for a consumer that polls it directly. */
void hs_wake_clear(struct hs_wake *w);

/* A mutex for rarely changed shared data, such as the client list. Frames and ordinary commands
 * never wait for a lock. */
struct hs_lock;
struct hs_lock *hs_lock_create(void); /* NULL if out of memory */
void hs_lock_destroy(struct hs_lock *l);
void hs_lock_take(struct hs_lock *l);
bool hs_lock_try(struct hs_lock *l); /* takes the lock only if it is free */
void hs_lock_release(struct hs_lock *l);

/* A pointer that one writer replaces and readers load without locks. Epoch-based reclamation
 * destroys an old value once no reader can still hold it. */
struct hs_snapshot;

/* `readers` is the number of reader threads. `destroy` runs on the writer's thread. Returns NULL if
 * out of memory. */
struct hs_snapshot *hs_snapshot_create(uint32_t readers, void (*destroy)(void *));
void hs_snapshot_destroy(struct hs_snapshot *s); /* all readers must have finished */
/* Takes ownership of p and makes it the current value. Writer only. If out of memory, destroys p,
 * keeps the old value and returns false. */
bool hs_snapshot_publish(struct hs_snapshot *s, void *p);
/* Destroys old values that no reader holds. The writer calls this periodically. */
void hs_snapshot_reclaim(struct hs_snapshot *s);
/* Returns the current value, or NULL before the first publish. The value is valid until
 * hs_snapshot_end(); do not block before then. Each thread uses its own index below `readers`. */
const void *hs_snapshot_begin(struct hs_snapshot *s, uint32_t reader);
void hs_snapshot_end(struct hs_snapshot *s, uint32_t reader);

#endif
