/* counted_heap.h - replaces the allocator with one that counts its blocks and fails on request.
 *
 * Only the main file of a test program includes this header. Raw and freed blocks are filled with
 * junk, and a write just past a block stops the program when the block is freed.
 */
#ifndef COUNTED_HEAP_H
#define COUNTED_HEAP_H

#include "hearsay/base.h"
#include "hs_test.h"

#include <string.h>

enum { HEAP_HEAD = 64, HEAP_JUNK = 0xa5 }; /* the head has the block's size */

static const char heap_fence[8] = "\xfe\xfd\xfc\xfb\xfa\xf9\xf8";

static struct {
    size_t blocks_n;
    uint32_t fails_in; /* 1: the next allocation fails. It counts down, and 0 never fails. */
} heap;

static void *heap_take(size_t n, int fill)
{
    void *start;
    if (heap.fails_in > 0 && --heap.fails_in == 0)
        return NULL;
    if (posix_memalign(&start, HEAP_HEAD, HEAP_HEAD + n + sizeof(heap_fence)) != 0)
        abort();
    char *p = (char *)start + HEAP_HEAD;
    memcpy(start, &n, sizeof(n));
    memcpy(p + n, heap_fence, sizeof(heap_fence));
    heap.blocks_n++;
    return memset(p, fill, n);
}

void *hs_alloc(size_t n)
{
    return heap_take(n, 0);
}

void *hs_alloc_raw(size_t n)
{
    return heap_take(n, HEAP_JUNK);
}

void *hs_reserve(size_t n)
{
    return heap_take(n, 0);
}

void *base_enlarge(void *p, size_t used, size_t n); /* private to base, for hs_grow() */

void *base_enlarge(void *p, size_t used, size_t n)
{
    void *larger = hs_alloc_raw(n);
    if (larger == NULL)
        return NULL;
    if (p != NULL)
        memcpy(larger, p, used);
    hs_free(p);
    return larger;
}

void hs_prefault(void *p, size_t n)
{
    (void)p;
    (void)n;
}

void hs_free(void *p)
{
    size_t n;
    if (p == NULL)
        return;
    char *start = (char *)p - HEAP_HEAD;
    memcpy(&n, start, sizeof(n));
    if (memcmp((char *)p + n, heap_fence, sizeof(heap_fence)) != 0)
        abort();
    memset(p, HEAP_JUNK, n);
    __asm__ volatile("" : : "r"(p) : "memory"); /* or the compiler drops the memset() */
    heap.blocks_n--;
    free(start);
}

/* Whether the allocation that `fails_in` named has been reached. Later allocations succeed. */
static inline bool heap_has_failed(void)
{
    bool has_failed = heap.fails_in == 0;
    heap.fails_in = 0;
    return has_failed;
}

/* For the end of a test. */
static inline void ck_heap_is_empty(void)
{
    size_t leaked_n = heap.blocks_n;
    heap.blocks_n = heap.fails_in = 0;
    ck_assert_uint_eq(leaked_n, 0);
}

#endif
