/* check_sync_renderer_rest.c - an idle renderer returns its freed memory to the kernel. A sanitizer
 * has its own allocator, so no sanitized job runs this test. */
/* test: group=waiting load=10 jobs=quick */
#include "hearsay/renderer.h"
#include "hs_test.h"

#include <poll.h>
#include <sys/mman.h>
#include <unistd.h>

enum { BLOCKS = 128, BLOCK_BYTES = 64 << 10, PATIENCE_MS = 10000 };

static char *blocks[BLOCKS];

static struct hs_rendered render(void *ctx, void *args, struct hs_quota *quota)
{
    (void)ctx, (void)args, (void)quota;
    for (int i = 0; i < BLOCKS; i++)
        blocks[i] = hs_alloc(BLOCK_BYTES);
    for (int i = 0; i < BLOCKS; i++)
        hs_free(blocks[i]);
    return (struct hs_rendered){0};
}

static void wake(void *ctx)
{
    (void)ctx;
}

static int count_resident(void)
{
    uintptr_t page = (uintptr_t)sysconf(_SC_PAGESIZE);
    int n = 0;
    for (int i = 0; i < BLOCKS; i++) {
        unsigned char state;
        n += mincore(blocks[i] - (uintptr_t)blocks[i] % page, 1, &state) == 0 && (state & 1) != 0;
    }
    return n;
}

TEST(the_scratch_memory_of_a_rendering_does_not_stay_resident)
{
    struct hs_renderer *r =
        hs_renderer_create(&(struct hs_renderer_conf){.name = "render", .wake = wake});
    ck_assert_ptr_nonnull(r);
    struct hs_rendering *x = hs_rendering_start(r, render, "", 1);
    ck_assert_ptr_nonnull(x);
    for (int ms = 0; hs_rendering_result(x) == NULL || count_resident() > BLOCKS / 8; ms++) {
        ck_assert_int_lt(ms, PATIENCE_MS);
        poll(NULL, 0, 1);
    }
    hs_rendering_drop(x);
    hs_renderer_destroy(r);
}

FIXTURE(.timeout_s = 60);
