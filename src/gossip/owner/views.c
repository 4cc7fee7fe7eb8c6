/* views.c - the memory of published views, which is used again.
 *
 * A view is filled anew once a second, and pages that are new each time cost as much
 * as what is written to them. So the owner keeps a few, and takes one that nobody else
 * has; if only times have moved since that one was filled, little of it is written.
 *
 * Bound: OWNER_VIEWS stay with the owner. If readers have all of them there is one
 * more, and the one that it replaces here ends with its last reader.
 */
#include "owner_int.h"

enum {
    SHOW_MS_MIN = 3000,    /* who waits for views is woken for changes, or if only times move, */
    SHOW_TIMEOUT_PART = 2, /* after this part of a node timeout */
};

int64_t owner_show_after_ms(const struct hs_owner *o)
{
    int64_t ms = o->conf.node_timeout_ms / SHOW_TIMEOUT_PART;
    return ms < SHOW_MS_MIN ? SHOW_MS_MIN : ms;
}

void owner_views_fini(struct hs_owner *o)
{
    for (uint32_t i = 0; i < OWNER_VIEWS; i++)
        hs_published_drop(o->views[i]);
}

static bool is_free(const struct hs_published *p)
{
    return atomic_load_explicit(&p->keepers, memory_order_acquire) == 1;
}

/* It was for a reader that is done. The event thread keeps one until it is woken for another, and
 * then that memory is needed again: new pages would cost more than all that is written to them. */
static bool is_old(const struct hs_owner *o, const struct hs_published *p)
{
    uint64_t kept_n = (uint64_t)(owner_show_after_ms(o) / OWNER_REFRESH_MS);
    return p->version + 2 * kept_n + OWNER_VIEWS < o->counters[HS_OWNER_PUBLICATIONS];
}

/* Of those that nobody has the newest, for there is least to write; NULL if there is none. Old
 * ones are given up. */
static struct hs_published *newest_free(struct hs_owner *o)
{
    struct hs_published *newest = NULL;
    for (uint32_t i = 0; i < OWNER_VIEWS; i++) {
        struct hs_published *p = o->views[i];
        if (p != NULL && is_free(p) && (newest == NULL || p->version > newest->version))
            newest = p;
    }
    for (uint32_t i = 0; i < OWNER_VIEWS; i++) {
        struct hs_published *p = o->views[i];
        if (p != NULL && p != newest && is_free(p) && is_old(o, p)) {
            hs_published_drop(p);
            o->views[i] = NULL;
        }
    }
    return newest;
}

/* NULL: no memory. */
static struct hs_published *take(struct hs_owner *o)
{
    struct hs_published *p = newest_free(o);
    uint32_t place = 0;
    if (p != NULL)
        return p;
    p = hs_reserve(sizeof(*p)); /* most of the configuration is never touched */
    if (p == NULL)
        return NULL;
    atomic_store_explicit(&p->keepers, 1, memory_order_relaxed);
    while (place < OWNER_VIEWS - 1 && o->views[place] != NULL)
        place++;
    hs_published_drop(o->views[place]); /* readers have all: it ends with its last one */
    return o->views[place] = p;
}

/* Room for some more, so that a cluster that grows has it anew now and then only. */
static uint32_t ample(uint32_t n, uint32_t max)
{
    return n + n / 4 < max ? n + n / 4 : max;
}

static bool fill(struct hs_owner *o, struct hs_published *p)
{
    uint32_t nodes, open, strings;
    struct hs_topo *t = p->topo;
    if (t != NULL && t->version == hs_core_version(o->core)) {
        hs_core_topology_again(o->core, o->now, t);
        return true;
    }
    hs_core_topo_need(o->core, &nodes, &open, &strings);
    if (t == NULL || t->nodes_max < nodes || t->open_max < open || t->strings_max < strings) {
        hs_topo_destroy(t);
        t = p->topo = hs_topo_create(ample(nodes, HS_NODES_MAX), ample(open, HS_SLOTS),
                                     ample(strings, UINT32_MAX));
        if (t == NULL)
            return false;
    }
    hs_core_topology(o->core, o->now, t);
    return true;
}

struct hs_published *owner_view_renew(struct hs_owner *o)
{
    hs_snapshot_reclaim(o->snapshot);
    struct hs_published *p = take(o);
    if (p != NULL && fill(o, p))
        return p;
    o->counters[HS_OWNER_NO_MEMORY]++;
    return NULL;
}
