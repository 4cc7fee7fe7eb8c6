/* alloc.c - zeroed, aligned memory; the only file that knows the allocator.
 *
 * Small blocks come from mimalloc, which clears them and so touches all of them. It keeps
 * what is freed, too, in each thread. So what is large is mapped, and from a few pages on
 * tables sized for the worst case and copies of a cluster: the kernel gives zero pages,
 * backs only what is touched, and has them back at once. A line before each block says
 * where it came from.
 */
#include "base_int.h"

#include <stdalign.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>
#ifndef HS_SANITIZE
#include <mimalloc.h>
#endif

enum { LINE = 64 };

/* From here on a mapping of its own: its page and system calls are noise. What
 * hs_reserve() gives is allocated rarely enough for that from a few pages on. */
static const size_t MAP_FROM = (size_t)1 << 20, MAP_TABLE_FROM = (size_t)1 << 14;

static const uint64_t BLOCK_MARK = 0x68656172736179u;

struct block {
    alignas(LINE) uint64_t mark; /* that it is ours, and not freed yet */
    size_t mapped;               /* bytes to unmap, 0 for a heap block */
    void *start;                 /* what the heap or the kernel gave */
};

_Static_assert(sizeof(struct block) == LINE, "the block after it stays aligned");

static bool map(size_t n, int access, struct block *b)
{
    void *p = mmap(NULL, n, access, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);

    if (p == MAP_FAILED)
        return false;
    /* With huge pages a touched byte would make 2 MiB resident. */
    madvise(p, n, MADV_NOHUGEPAGE);
    b->mapped = n;
    b->start = p;
    return true;
}

#ifdef HS_SANITIZE

/* A fleet's core reserves 700 MB. ThreadSanitizer's calloc() would touch every page, and
 * AddressSanitizer would write 90 MB of shadow memory at each start and exit. */
#ifdef HS_SANITIZE_THREAD
static const size_t UNWATCHED_FROM = (size_t)1 << 20;
#else
static const size_t UNWATCHED_FROM = (size_t)1 << 28;
#endif

/* The sanitizers bring their own heap, watch its bounds and look for leaks
 * through it, so even large blocks come from there. calloc() is lazy when
 * large, but aligned to 16 only. */
static void *take(size_t n, size_t map_from, bool zeroes, struct block *b)
{
    if (n >= UNWATCHED_FROM && map(n, PROT_READ | PROT_WRITE, b))
        return b->start;
    if (n < map_from)
        return posix_memalign(&b->start, LINE, n) == 0 ? memset(b->start, zeroes ? 0 : 0xa5, n)
                                                       : NULL;
    b->start = calloc(1, n + LINE);
    if (b->start == NULL)
        return NULL;
    return (char *)b->start + (LINE - (uintptr_t)b->start % LINE) % LINE;
}

static void give_back(const struct block *b)
{
    if (b->mapped != 0)
        munmap(b->start, b->mapped);
    else
        free(b->start);
}

void hs_forget(void *p, size_t n)
{
    (void)p;
    (void)n;
}

void hs_forget_freed(void)
{
}

void base_commit_heap_lazily(void)
{
}

#else

/* mimalloc 2 returns freed pages after 10 to 25 ms. Send buffers are freed between the bursts of a
 * broadcast, and faulting their pages in again took a twentieth of its CPU time. */
__attribute__((constructor)) static void keep_freed_pages(void)
{
    enum { KEEP_MS = 250 };
#if MI_MALLOC_VERSION >= 200 && MI_MALLOC_VERSION < 212
    mi_option_set_default(mi_option_decommit_delay, KEEP_MS);
#elif MI_MALLOC_VERSION >= 212
    mi_option_set_default(mi_option_purge_delay, KEEP_MS);
#endif
}

static void *take(size_t n, size_t map_from, bool zeroes, struct block *b)
{
    size_t lines = (n + LINE - 1) / LINE * LINE; /* any other size is padded for its alignment */

    if (n < map_from ||
        !map(n, PROT_READ | PROT_WRITE, b)) /* the heap may have what others have freed */
        b->start = zeroes ? mi_zalloc_aligned(lines, LINE) : mi_malloc_aligned(lines, LINE);
    return b->start;
}

static void give_back(const struct block *b)
{
    if (b->mapped != 0)
        munmap(b->start, b->mapped);
    else
        mi_free(b->start);
}

void hs_forget(void *p, size_t n)
{
    uintptr_t page = (uintptr_t)sysconf(_SC_PAGESIZE);
    uintptr_t from = ((uintptr_t)p + page - 1) / page * page, to = ((uintptr_t)p + n) / page * page;

    if (from < to)
        madvise((void *)from, to - from, MADV_DONTNEED);
}

void hs_forget_freed(void)
{
    mi_collect(true);
}

void base_commit_heap_lazily(void)
{
#if MI_MALLOC_VERSION < 210 /* later versions read the host's overcommit mode */
    mi_option_set_default(mi_option_eager_commit, 0);
#endif
}

#endif

static _Atomic int64_t failed_at;

int64_t base_alloc_failed_at(void)
{
    return atomic_load(&failed_at);
}

static void *alloc(size_t n, size_t map_from, bool zeroes)
{
    struct block b = {.mark = BLOCK_MARK};

    if (n > PTRDIFF_MAX - 2 * (size_t)LINE)
        return NULL;
    struct block *head = take(n + LINE, map_from, zeroes, &b);
    if (head == NULL) {
        atomic_store(&failed_at, hs_clock().mono.ms);
        return NULL;
    }
    *head = b;
    return head + 1;
}

void *hs_alloc(size_t n)
{
    return alloc(n, MAP_FROM, true);
}

void *hs_alloc_raw(size_t n)
{
    return alloc(n, MAP_FROM, false);
}

void *hs_alloc_plain(size_t n)
{
    return malloc(n);
}

void hs_free_plain(void *p)
{
    free(p);
}

void *hs_reserve(size_t n)
{
    return alloc(n, MAP_TABLE_FROM, true);
}

void *hs_reserve_uncommitted(size_t n)
{
    struct block b = {.mark = BLOCK_MARK};

    if (!map(n + LINE, PROT_READ, &b))
        return NULL;
    struct block *head = b.start;

    if (!hs_commit(head, LINE)) {
        give_back(&b);
        return NULL;
    }
    *head = b;
    return head + 1;
}

bool hs_commit(void *p, size_t n)
{
    uintptr_t off = (uintptr_t)p % (uintptr_t)sysconf(_SC_PAGESIZE);

    return mprotect((char *)p - off, n + off, PROT_READ | PROT_WRITE) == 0;
}

void hs_free(void *p)
{
    if (p == NULL)
        return;
    struct block *head = (struct block *)p - 1;
    HS_ASSERT(head->mark == BLOCK_MARK);
    struct block b = *head;

    head->mark = 0;
    give_back(&b);
}

/* A mapping moves without a copy, so a large buffer never exists twice. The thread sanitizer does
 * not follow such a move. */
void *base_enlarge(void *p, size_t used, size_t n)
{
#ifndef HS_SANITIZE
    struct block *head = p != NULL ? (struct block *)p - 1 : NULL;
    if (head != NULL && head->mapped != 0) {
        head = mremap(head->start, head->mapped, n + LINE, MREMAP_MAYMOVE);
        if (head == MAP_FAILED)
            return NULL;
        head->mapped = n + LINE;
        head->start = head;
        return head + 1;
    }
#endif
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
    uintptr_t page = (uintptr_t)sysconf(_SC_PAGESIZE);
    uintptr_t from = ((uintptr_t)p + page - 1) / page * page, to = ((uintptr_t)p + n) / page * page;

    if (from < to)
        madvise((void *)from, to - from, MADV_POPULATE_WRITE);
}
