/* published.c - access to a snapshot, and its reference count. */
#include "hearsay/published.h"

#include <poll.h>

enum { AWAIT_MS = 500, AWAIT_STEP_MS = 2 };

static bool is_worth_awaiting(const struct hs_published *p)
{
    hs_mono now = hs_clock().mono;
    int64_t until_ms = 0;
    if (p == NULL || !hs_published_is_stale(p, now))
        return false;
    struct hs_published *shared = (struct hs_published *)(uintptr_t)p;
    return atomic_compare_exchange_strong(&shared->awaited_until_ms, &until_ms,
                                          now.ms + AWAIT_MS) ||
           now.ms < until_ms;
}

const struct hs_published *hs_published_begin(struct hs_snapshot *s, uint32_t reader)
{
    const struct hs_published *p;
    while (is_worth_awaiting(p = hs_snapshot_begin(s, reader))) {
        hs_snapshot_end(s, reader);
        poll(NULL, 0, AWAIT_STEP_MS);
    }
    return p;
}

const struct hs_published *hs_published_keep(const struct hs_published *p)
{
    struct hs_published *kept = (struct hs_published *)(uintptr_t)p;
    atomic_fetch_add_explicit(&kept->keepers, 1, memory_order_relaxed);
    return p;
}

void hs_published_drop(const struct hs_published *p)
{
    struct hs_published *kept = (struct hs_published *)(uintptr_t)p;
    if (p == NULL || atomic_fetch_sub_explicit(&kept->keepers, 1, memory_order_acq_rel) > 1)
        return;
    hs_topo_destroy(kept->topo);
    hs_free(kept);
}

void hs_published_destroy(void *ptr)
{
    hs_published_drop(ptr);
}
