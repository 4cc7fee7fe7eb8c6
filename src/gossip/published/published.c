/* published.c - access to a snapshot, and its reference count. */
#include "hearsay/published.h"

#include "hearsay/catalog.h"

#include <poll.h>
#include <string.h>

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

static struct hs_published *clone_of(const struct hs_published *p, bool with_catalog)
{
    const size_t from = offsetof(struct hs_published, conf_n);
    struct hs_published *copy = hs_reserve(sizeof(*copy));
    if (copy == NULL || (copy->topo = hs_catalog_clone_topo(p->topo, with_catalog)) == NULL) {
        hs_free(copy);
        return NULL;
    }
    atomic_store_explicit(&copy->keepers, 1, memory_order_relaxed);
    hs_conf_copy(&copy->conf, &p->conf);
    memcpy((char *)copy + from, (const char *)p + from, sizeof(*p) - from);
    return copy;
}

static const struct hs_published *detach(const struct hs_published *p, bool with_catalog)
{
    if (!p->topo->is_fleet)
        return p;
    const struct hs_published *copy = clone_of(p, with_catalog);
    hs_published_drop(p);
    return copy;
}

const struct hs_published *hs_published_detach(const struct hs_published *p)
{
    return detach(p, true);
}

const struct hs_published *hs_published_take(struct hs_snapshot *s, uint32_t reader,
                                             bool with_catalog)
{
    const struct hs_published *p = hs_published_keep(hs_published_begin(s, reader));
    hs_snapshot_end(s, reader);
    return detach(p, with_catalog);
}

void hs_published_destroy(void *ptr)
{
    hs_published_drop(ptr);
}
