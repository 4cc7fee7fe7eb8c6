/* heap_count.c - preloaded into a node by the soak: keeps the number of live bytes on the heap in
 * the file HS_HEAP_COUNT.
 *
 * A table has the size of each block, so a block from a function that is not counted here, such as
 * strdup(), subtracts nothing. The table is shared memory, which is no part of RssAnon.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <mimalloc.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { SLOT_BITS = 20, SLOTS = 1 << SLOT_BITS };

static struct block {
    void *p;
    size_t n;
} * blocks;
static size_t blocks_n;
static volatile int64_t *live_bytes;
static void (*next_free)(void *);
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

__attribute__((constructor)) static void begin(void)
{
    const char *path = getenv("HS_HEAP_COUNT");
    int fd = path == NULL ? -1 : open(path, O_RDWR | O_CLOEXEC), access = PROT_READ | PROT_WRITE;
    void *count = mmap(NULL, sizeof(*live_bytes), access, MAP_SHARED, fd, 0);
    void *table = mmap(NULL, SLOTS * sizeof(*blocks), access, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

    if (count == MAP_FAILED || table == MAP_FAILED)
        abort();
    close(fd);
    live_bytes = count;
    *live_bytes = 0;
    blocks = table;
}

static size_t home_of(const void *p)
{
    return (size_t)((uint64_t)(uintptr_t)p * 0x9e3779b97f4a7c15U >> (64 - SLOT_BITS));
}

/* The slot of that block, or the empty slot that it would get. */
static size_t find(const void *p)
{
    size_t i = home_of(p);
    while (blocks[i].p != NULL && blocks[i].p != p)
        i = (i + 1) % SLOTS;
    return i;
}

static void *add(void *p, size_t n)
{
    if (p == NULL || blocks == NULL)
        return p;
    pthread_mutex_lock(&lock);
    struct block *b = &blocks[find(p)];
    blocks_n += b->p == NULL;
    if (blocks_n == SLOTS) /* only a leak fills the table */
        abort();
    *live_bytes += (int64_t)n - (int64_t)b->n;
    *b = (struct block){p, n};
    pthread_mutex_unlock(&lock);
    return p;
}

static void subtract(const void *p)
{
    if (p == NULL || blocks == NULL)
        return;
    pthread_mutex_lock(&lock);
    size_t gap = find(p);
    blocks_n -= blocks[gap].p != NULL;
    *live_bytes -= (int64_t)blocks[gap].n;
    for (size_t i = (gap + 1) % SLOTS; blocks[i].p != NULL; i = (i + 1) % SLOTS)
        if ((i - home_of(blocks[i].p)) % SLOTS >= (i - gap) % SLOTS) {
            blocks[gap] = blocks[i];
            gap = i;
        }
    blocks[gap] = (struct block){0};
    pthread_mutex_unlock(&lock);
}

void *malloc(size_t size)
{
    return add(mi_malloc(size), size);
}

void *calloc(size_t nmemb, size_t size)
{
    return add(mi_calloc(nmemb, size), nmemb * size);
}

void *realloc(void *ptr, size_t size)
{
    subtract(ptr);
    return add(mi_realloc(ptr, size), size);
}

void *mi_malloc_aligned(size_t size, size_t alignment)
{
    return add(mi_malloc_aligned_at(size, alignment, 0), size);
}

void *mi_zalloc_aligned(size_t size, size_t alignment)
{
    return add(mi_zalloc_aligned_at(size, alignment, 0), size);
}

void mi_free(void *p)
{
    if (p == NULL)
        return;
    if (next_free == NULL) /* before the first thread starts */
        *(void **)&next_free = dlsym(RTLD_NEXT, "mi_free");
    subtract(p);
    next_free(p);
}

void free(void *ptr)
{
    mi_free(ptr);
}

/* Makes the receive buffers resident at once, or each new peak of their use would look like a leak.
 * The other mappings of hearsayd and mimalloc have further flags. */
void *mmap(void *addr, size_t len, int prot, int flags, int fd, off_t offset)
{
    int more = flags == (MAP_PRIVATE | MAP_ANONYMOUS) ? MAP_POPULATE : 0;

    return (void *)syscall(SYS_mmap, addr, len, prot, flags | more, fd, offset);
}
