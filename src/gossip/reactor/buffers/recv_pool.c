/* recv_pool.c - the receive buffer pool and its io_uring buffer ring. */
#include "buffers/recv_pool.h"

#include <errno.h>
#include <sys/mman.h>

enum { DEPTH_MIN = 2 }; /* buffers that one receive may fill */

static size_t stride(const struct buf_group *g)
{
    return g->size + sizeof(struct hs_frame);
}

struct hs_frame *bufs_frame(const struct buf_group *g, uint16_t buf)
{
    return (struct hs_frame *)(void *)(g->mem + buf * stride(g));
}

void bufs_unref(struct buf_group *g, uint16_t buf)
{
    HS_ASSERT(g->refs[buf] > 0);
    if (--g->refs[buf] == 0)
        bufs_post(g, buf);
}

void bufs_post(struct buf_group *g, uint16_t buf)
{
    g->posted++;
    g->next[buf] = g->free;
    g->free = buf;
}

/* Takes the most recently used free buffer. */
static uint16_t pop(struct buf_group *g)
{
    uint16_t buf = g->free;

    HS_ASSERT(g->posted > g->given);
    if (buf == BUF_NIL)
        return (uint16_t)g->fresh++;
    g->free = g->next[buf];
    return buf;
}

void bufs_taken(struct buf_group *g)
{
    g->posted--;
    g->given--;
    g->wanted++;
}

bool bufs_missed(struct buf_group *g)
{
    g->wanted += DEPTH_MIN;
    if (g->wanted < 2 * g->depth) /* grow fast: one stream may need every buffer */
        g->wanted = 2 * g->depth;
    return g->withheld;
}

/* The depth grows at once but shrinks by only a quarter, so a short lull in traffic costs
 * little. */
void bufs_fill(struct buf_group *g)
{
    if (g->wanted > 0) {
        uint32_t less = g->depth * 3 / 4, needed = g->wanted < g->n ? g->wanted + 1 : g->n;
        g->depth = needed > less ? needed : less;
        g->wanted = 0;
    }
    for (; g->given < g->depth && g->given < g->posted; g->given++) {
        uint16_t buf = pop(g);
        io_uring_buf_ring_add(g->ring, bufs_frame(g, buf)->bytes, g->size, buf,
                              io_uring_buf_ring_mask(g->n), 0);
        io_uring_buf_ring_advance(g->ring, 1);
    }
    g->withheld = g->given < g->posted;
}

struct hs_frame *bufs_lend(struct buf_group *g, uint16_t buf)
{
    struct hs_frame *f = bufs_frame(g, buf);

    f->level = SLAB_NONE;
    f->buf = buf;
    g->refs[buf]++;
    return f;
}

uint16_t bufs_take(struct buf_group *g)
{
    HS_ASSERT(g->ring == NULL);
    if (g->posted == 0)
        return BUF_NIL;
    uint16_t buf = pop(g);
    g->posted--;
    return buf;
}

/* Uses mmap() instead of hs_alloc(), because the kernel requires page alignment. */
static void *map_pages(size_t n)
{
    void *p = mmap(NULL, n, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

    return p == MAP_FAILED ? NULL : p;
}

/* Registers the buffer ring by hand, because liburing 2.3 has no helper for that. */
static int give_to_kernel(struct io_uring *ring, struct buf_group *g, uint16_t id)
{
    g->id = id;
    g->ring = map_pages(g->n * sizeof(struct io_uring_buf));
    if (g->ring == NULL)
        return -ENOMEM;
    struct io_uring_buf_reg reg = {
        .ring_addr = (uint64_t)(uintptr_t)g->ring, .ring_entries = g->n, .bgid = id};
    int rc = io_uring_register_buf_ring(ring, &reg, 0);
    if (rc == 0)
        io_uring_buf_ring_init(g->ring);
    return rc;
}

int bufs_open(struct io_uring *ring, struct buf_group *g, uint16_t id, uint32_t n, uint32_t size)
{
    *g = (struct buf_group){.n = n, .size = size, .posted = n, .depth = DEPTH_MIN, .free = BUF_NIL};
    g->mem = map_pages(n * stride(g));
    g->next = hs_alloc(n * sizeof(g->next[0]));
    g->refs = hs_alloc(n * sizeof(g->refs[0]));
    g->len = hs_alloc(n * sizeof(g->len[0]));
    if (g->mem == NULL || g->next == NULL || g->refs == NULL || g->len == NULL)
        return -ENOMEM;
    return ring == NULL ? 0 : give_to_kernel(ring, g, id);
}

void bufs_close(struct buf_group *g)
{
    if (g->ring != NULL)
        munmap(g->ring, g->n * sizeof(struct io_uring_buf));
    if (g->mem != NULL)
        munmap(g->mem, g->n * stride(g));
    hs_free(g->next);
    hs_free(g->refs);
    hs_free(g->len);
    *g = (struct buf_group){0};
}
