/* views.c - recycles the memory of published snapshots.
 *
 * Faulting in new pages costs as much as filling them, so the owner reuses up to OWNER_VIEWS
 * snapshots. If only timestamps have changed, little is rewritten. If readers hold all snapshots, a
 * new one replaces one in the pool, and the last reader frees the replaced snapshot.
 */
#include "owner_int.h"

enum {
    SHOW_MS_MIN = 3000,    /* minimum interval for waking consumers if only timestamps change */
    SPARE_MS = 1000,       /* a fleet publishes often, and keeps a spare for at least this long */
    SHOW_TIMEOUT_PART = 2, /* the normal interval is the node timeout divided by this */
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

struct hs_published *owner_view_renew(struct hs_owner *o)
{
    struct hs_topo_builder_settings settings = {
        .lone_ip = hs_conf_lone_ip(&o->conf),
        .has_names = o->conf.dns_port != 0 || o->conf.consul_port != 0,
        .wait_ms = o->conf.service_hold_s * 1000,
    };
    hs_snapshot_reclaim(o->snapshot);
    struct hs_published *p = take(o);
    bool is_filled =
        p != NULL && hs_topo_builder_fill(o->builder, o->now, &settings, o->seen, &p->topo);
    o->counters[HS_OWNER_DEFINITIONS_REFUSED] = hs_fetcher_refused(o->fetcher);
    o->counters[HS_OWNER_NO_MEMORY] += !is_filled;
    if (!is_filled)
        return NULL;
    hs_topo_update_index(p->topo, o->seen);
    return p;
}
