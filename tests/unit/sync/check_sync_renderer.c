/* check_sync_renderer.c - the renderer's queue, its shared results and its memory limit. */
/* test: group=waiting load=50 jobs=quick,asan,tsan */
#include "hearsay/renderer.h"
#include "hearsay/sync.h"
#include "hs_test.h"

#include <poll.h>
#include <string.h>

enum { MIB = 1 << 20, FOR_EVER_MS = 3600000 };

static struct hs_renderer *renderer;
static atomic_bool is_held;
static atomic_int begun_n;

struct order {
    size_t bytes;
    size_t turn; /* set by the renderer */
};

/* Touches only the ends of the text, so that a test of the limit needs little real memory. */
static struct hs_rendered render(void *ctx, void *args, struct hs_quota *quota)
{
    struct order *o = args;
    struct hs_rendered r = {.n = o->bytes};
    size_t max = 0;
    (void)ctx;
    o->turn = (size_t)++begun_n;
    while (is_held)
        poll(NULL, 0, 1);
    if (hs_grow(&r.text, &max, 0, o->bytes, quota))
        r.text[0] = r.text[o->bytes - 1] = 'x';
    else
        r.error = HS_RENDER_NO_MEMORY;
    return r;
}

static void wake(void *ctx)
{
    (void)ctx;
}

static void create(int64_t wait_ms, int64_t overdue_ms)
{
    renderer = hs_renderer_create(&(struct hs_renderer_conf){
        .name = "render", .wake = wake, .wait_ms = wait_ms, .overdue_ms = overdue_ms});
    ck_assert_ptr_nonnull(renderer);
}

static void tear_down(void)
{
    hs_renderer_destroy(renderer);
    begun_n = 0;
}

static struct hs_rendering *start(size_t bytes)
{
    struct order o = {.bytes = bytes};
    struct hs_rendering *x = hs_rendering_start(renderer, render, &o, sizeof(o));
    ck_assert_ptr_nonnull(x);
    return x;
}

#define AWAIT(condition) \
    while (!(condition)) \
    poll(NULL, 0, 1)

static const struct hs_rendered *result_of(const struct hs_rendering *x)
{
    AWAIT(hs_rendering_result(x) != NULL);
    return hs_rendering_result(x);
}

static size_t turn_of(const struct hs_rendering *x)
{
    ck_assert_ptr_null(result_of(x)->error);
    return ((const struct order *)hs_rendering_args(x))->turn;
}

TEST(equal_requests_share_only_a_rendering_that_has_not_begun)
{
    create(0, 0);
    is_held = true;
    struct hs_rendering *running = start(10);
    AWAIT(begun_n == 1);
    struct hs_rendering *cancelled = start(30), *queued = start(10), *other = start(20);
    ck_assert_ptr_ne(queued, running);
    ck_assert_ptr_eq(start(10), queued);
    hs_rendering_drop(cancelled);
    hs_rendering_drop(running);
    hs_rendering_drop(queued);
    is_held = false;
    ck_assert_uint_eq(turn_of(queued), 2);
    ck_assert_uint_eq(turn_of(other), 3);
    hs_rendering_drop(queued);
    hs_rendering_drop(other);
}

static struct hs_rendered render_slowly(void *ctx, void *args, struct hs_quota *quota)
{
    enum { CPU_NS = 50000000 }; /* the query is rare again after 13 s */
    for (int64_t until_ns = hs_clock_cpu_ns() + CPU_NS; hs_clock_cpu_ns() < until_ns;)
        continue;
    return render(ctx, args, quota);
}

/* With a negative credit, the first rendering uses up the thread's share. */
TEST(beyond_its_share_the_thread_renders_only_rare_queries)
{
    struct order o = {.bytes = 10};
    renderer = hs_renderer_create(
        &(struct hs_renderer_conf){.name = "render", .wake = wake, .credit_ms = -FOR_EVER_MS});
    struct hs_rendering *first = hs_rendering_start(renderer, render_slowly, &o, sizeof(o));
    ck_assert_uint_eq(turn_of(first), 1);
    struct hs_rendering *repeated = hs_rendering_start(renderer, render_slowly, &o, sizeof(o));
    struct hs_rendering *rare = start(20);
    ck_assert_uint_eq(turn_of(rare), 2);
    ck_assert_ptr_null(hs_rendering_result(repeated));
    hs_rendering_drop(first);
    hs_rendering_drop(repeated);
    hs_rendering_drop(rare);
}

TEST(a_text_may_reach_the_limit_but_not_exceed_it)
{
    create(FOR_EVER_MS, 0);
    struct hs_rendering *beyond = start(HS_RENDER_BYTES_MAX + 1), *at = start(HS_RENDER_BYTES_MAX);
    ck_assert(result_of(beyond)->is_at_limit);
    ck_assert_ptr_nonnull(strstr(result_of(beyond)->error, "exceeds this port's limit of 256 MiB"));
    ck_assert_ptr_null(result_of(at)->error);
    hs_rendering_drop(beyond);
    hs_rendering_drop(at);
}

TEST(unread_texts_fill_the_spare_memory_and_twice_the_largest_text)
{
    struct hs_rendering *unread[6];
    create(1, FOR_EVER_MS);
    for (size_t i = 0; i < 6; i++)
        ck_assert_uint_eq(turn_of(unread[i] = start(8 * (size_t)MIB)), i + 1);
    struct hs_rendering *refused = start(1);
    ck_assert(result_of(refused)->is_at_limit);
    ck_assert_ptr_nonnull(strstr(result_of(refused)->error, "fill this port's limit of 48 MiB"));
    hs_rendering_drop(refused);
    for (size_t i = 0; i < 6; i++)
        hs_rendering_drop(unread[i]);
}

TEST(a_rendering_waits_for_the_memory_of_an_overdue_text, .loops = 2)
{
    create(FOR_EVER_MS, _i == 0 ? 1 : FOR_EVER_MS);
    struct hs_rendering *first = start(40 * (size_t)MIB);
    turn_of(first);
    struct hs_rendering *second = start(40 * (size_t)MIB);
    turn_of(second);
    poll(NULL, 0, 2);
    ck_assert(!hs_rendering_is_overdue(first));
    struct hs_rendering *third = start(40 * (size_t)MIB);
    AWAIT(hs_renderer_is_short(renderer));
    AWAIT(hs_rendering_is_overdue(first) == (_i == 0));
    ck_assert_ptr_null(hs_rendering_result(third));
    hs_rendering_drop(first);
    ck_assert_uint_eq(turn_of(third), 3);
    struct hs_rendering *fourth = start(40 * (size_t)MIB);
    AWAIT(hs_renderer_is_short(renderer));
    hs_renderer_stop(renderer); /* does not wait for the memory */
    hs_rendering_drop(second);
    hs_rendering_drop(third);
    hs_rendering_drop(fourth);
}

TEST(stalled_readers_are_overdue_before_a_rendering_gives_up)
{
    enum { DEFAULT_WAIT_MS = 2000, TEXTS = 3 };
    struct hs_rendering *texts[TEXTS];
    create(FOR_EVER_MS, 0);
    for (size_t i = 0; i < TEXTS - 1; i++)
        turn_of(texts[i] = start(40 * (size_t)MIB));
    texts[TEXTS - 1] = start(40 * (size_t)MIB);
    AWAIT(hs_renderer_is_short(renderer));
    ck_assert(hs_renderer_is_overdue(renderer, hs_clock().mono.ms - 10000, MIB));
    poll(NULL, 0, DEFAULT_WAIT_MS / 4);
    ck_assert(hs_renderer_is_overdue(renderer, hs_clock().mono.ms - DEFAULT_WAIT_MS, MIB));
    ck_assert(!hs_renderer_is_overdue(renderer, hs_clock().mono.ms - DEFAULT_WAIT_MS,
                                      HS_RENDER_BYTES_MAX));
    hs_renderer_stop(renderer);
    for (size_t i = 0; i < TEXTS; i++)
        hs_rendering_drop(texts[i]);
}

TEST(a_buffer_keeps_its_bytes_and_wastes_less_than_one_step)
{
    char *p = NULL;
    size_t max = 0, n = 0;
    renderer = NULL;
    for (; n < 3 * (size_t)HS_GROWTH_STEP + 1; n += 1000) {
        ck_assert(hs_grow(&p, &max, n, n + 1000, NULL));
        memset(p + n, (char)(n / 1000), 1000);
    }
    ck_assert_uint_eq(max, 4 * (size_t)HS_GROWTH_STEP);
    size_t same_n = 0;
    while (same_n < n && p[same_n] == (char)(same_n / 1000))
        same_n++;
    ck_assert_uint_eq(same_n, n);
    hs_free(p);
}

FIXTURE(.teardown = tear_down, .timeout_s = 120);
