/* published.c - the reference count of a snapshot. */
#include "hearsay/published.h"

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
