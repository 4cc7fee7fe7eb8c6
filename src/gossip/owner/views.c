/* views.c - recycles the memory of published snapshots.
 *
 * Faulting in new pages costs as much as filling them, so the owner reuses up to OWNER_VIEWS
 * snapshots. If only timestamps have changed, little is rewritten. If readers hold all snapshots, a
 * new one replaces one in the pool, and the last reader frees the replaced snapshot.
 *
 * In a fleet, two snapshots take turns. The older one first repeats the changes that the current
 * one has, and then takes the new changes. Each snapshot has its own catalog, which is updated
 * likewise.
 */
#include "owner_int.h"

#include "hearsay/catalog.h"

#include <stdio.h>

enum {
    SHOW_MS_MIN = 3000, /* minimum interval for waking consumers if only timestamps change */
    SPARE_MS = 1000,    /* a fleet publishes often, and keeps a spare for at least this long */
    SPARE_TEXT_BYTES = 16 << 10, /* replaced texts that a small fleet keeps */
    SHOW_TIMEOUT_PART = 2,       /* the normal interval is the node timeout divided by this */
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

/* Whether a snapshot has been unused for long enough to free. The threshold spans two wake-ups of
 * the event thread, which holds a snapshot between wake-ups and so needs a spare regularly. */
static bool is_old(const struct hs_owner *o, const struct hs_published *p)
{
    uint64_t kept_n = (uint64_t)(owner_show_after_ms(o) / OWNER_REFRESH_MS);
    bool is_recent =
        p->topo != NULL && p->topo->is_fleet && o->now.mono.ms - p->published_ms < SPARE_MS;
    return !is_recent && p->version + 2 * kept_n + OWNER_VIEWS < o->counters[HS_OWNER_PUBLICATIONS];
}

/* Returns the newest unreferenced snapshot, which needs the fewest updates, or NULL. Also frees old
 * snapshots. */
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

bool owner_views_are_busy(struct hs_owner *o)
{
    hs_snapshot_reclaim(o->snapshot);
    for (uint32_t i = 0; i < OWNER_VIEWS; i++) {
        const struct hs_published *p = o->views[i];
        if (p != NULL && p->topo != NULL && p->topo->serial == o->seen->base_serial)
            return !is_free(p);
    }
    return false;
}

/* Returns NULL if out of memory. */
static struct hs_published *take(struct hs_owner *o)
{
    struct hs_published *p = newest_free(o);
    uint32_t place = 0;
    if (p != NULL)
        return p;
    p = hs_reserve(sizeof(*p)); /* paged in on demand; most of the struct stays untouched */
    if (p == NULL)
        return NULL;
    atomic_store_explicit(&p->keepers, 1, memory_order_relaxed);
    while (place < OWNER_VIEWS - 1 && o->views[place] != NULL)
        place++;
    hs_published_drop(o->views[place]); /* if the pool is full, a reader frees this snapshot */
    return o->views[place] = p;
}

/* Adds 25% headroom, so that a growing cluster rarely reallocates. */
static uint32_t ample(uint32_t n, uint32_t max)
{
    return n + n / 4 < max ? n + n / 4 : max;
}

/* Replaces a topology that is too small for the core. The catalog stays. */
static bool make_room(struct hs_owner *o, struct hs_published *p)
{
    uint32_t nodes, open, strings;
    struct hs_topo *t = p->topo;
    hs_core_topo_need(o->core, &nodes, &open, &strings);
    if (hs_core_has_places(o->core)) /* patches append their texts */
        strings += SPARE_TEXT_BYTES + HS_TOPO_NODE_TEXTS_MAX;
    if (t != NULL && t->nodes_max >= nodes && t->open_max >= open && t->strings_max >= strings)
        return true;
    struct hs_catalog *catalog = t != NULL ? t->catalog : NULL;
    if (t != NULL)
        t->catalog = NULL;
    hs_topo_destroy(t);
    p->topo = hs_topo_create(ample(nodes, HS_NODES_MAX), ample(open, HS_SLOTS),
                             ample(strings, UINT32_MAX));
    if (p->topo == NULL)
        hs_catalog_destroy(catalog);
    else
        p->topo->catalog = catalog;
    return p->topo != NULL;
}

static bool needs_names(const struct hs_owner *o)
{
    return o->conf.dns_port != 0 || o->conf.consul_port != 0;
}

/* Makes t's catalog equal to that of the current snapshot. Reads t's old nodes. */
static bool follow_catalog(const struct hs_owner *o, struct hs_topo *t)
{
    const struct hs_topo *seen = o->seen;
    if (seen != NULL && t->serial != 0 && t->serial == seen->base_serial)
        return hs_catalog_update(&t->catalog, t, seen, needs_names(o));
    hs_catalog_destroy(t->catalog);
    t->catalog = NULL;
    return seen == NULL || seen->catalog == NULL ||
           (t->catalog = hs_catalog_clone(seen->catalog)) != NULL;
}

static bool patch(struct hs_owner *o, struct hs_topo *t)
{
    const struct hs_topo *seen = o->seen;
    if (seen == NULL || seen->serial != o->placed_serial || t->nodes_max < seen->nodes_n ||
        t->strings_max < seen->strings_n || seen->strings_n > o->strings_limit)
        return false;
    hs_topo_follow(t, seen);
    return hs_core_topology_patch(o->core, o->now, &o->places, t);
}

static bool fill_nodes(struct hs_owner *o, struct hs_published *p)
{
    if (hs_core_has_places(o->core)) {
        bool is_patched = patch(o, p->topo);
        o->placed_serial = o->serial;
        if (is_patched)
            return true;
        if (!make_room(o, p))
            return false;
        hs_core_topology_placed(o->core, o->now, &o->places, p->topo);
        o->strings_limit = ample(p->topo->strings_n, UINT32_MAX) + SPARE_TEXT_BYTES;
    } else if (p->topo->serial != 0 && p->topo->version == hs_core_version(o->core)) {
        hs_core_topology_again(o->core, o->now, p->topo);
    } else {
        if (!make_room(o, p))
            return false;
        hs_core_topology(o->core, o->now, p->topo);
    }
    return true;
}

static bool fill(struct hs_owner *o, struct hs_published *p)
{
    o->serial++;
    if ((p->topo != NULL || make_room(o, p)) && follow_catalog(o, p->topo) && fill_nodes(o, p)) {
        struct hs_topo *t = p->topo;
        t->serial = o->serial;
        t->base_serial = o->seen != NULL ? o->seen->serial : 0;
        snprintf(t->lone_ip, HS_IP_LEN, "%s", hs_conf_lone_ip(&o->conf));
        if (owner_definitions_attach(o, t) &&
            hs_catalog_update(&t->catalog, o->seen, t, needs_names(o)))
            return true;
    }
    hs_topo_destroy(p->topo); /* half of it may be new */
    p->topo = NULL;
    return false;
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
