/* topo_builder.c - fills a topology and its catalog, at a cost that depends on what has changed.
 *
 * In a fleet, two topologies take turns. The older topology first repeats the changes that the
 * current topology has, and then takes the new changes. Each topology has its own catalog, which is
 * updated likewise.
 *
 * All nodes are copied again after 8,192 changes between two topologies, or when the texts have
 * grown by a quarter.
 */
#include "topo_builder_int.h"

#include <stdio.h>

enum { SPARE_TEXT_BYTES = 16 << 10 }; /* replaced texts that a small fleet keeps */

struct hs_topo_builder *hs_topo_builder_create(struct hs_core *core, struct hs_fetcher *fetcher)
{
    struct hs_topo_builder *v = hs_reserve(sizeof(*v));
    if (v != NULL) {
        v->core = core;
        v->fetcher = fetcher;
    }
    return v;
}

void hs_topo_builder_destroy(struct hs_topo_builder *v)
{
    hs_free(v);
}

/* Adds 25% headroom, so that a growing cluster rarely reallocates. */
static uint32_t ample(uint32_t n, uint32_t max)
{
    return n + n / 4 < max ? n + n / 4 : max;
}

/* Replaces a topology that is too small for the core. The catalog stays. */
static bool make_room(const struct hs_core *core, struct hs_topo **place)
{
    uint32_t nodes, open, strings;
    struct hs_topo *t = *place;
    hs_core_topo_need(core, &nodes, &open, &strings);
    if (hs_core_has_places(core)) /* patches append their texts */
        strings += SPARE_TEXT_BYTES + HS_TOPO_NODE_TEXTS_MAX;
    if (t != NULL && t->nodes_max >= nodes && t->open_max >= open && t->strings_max >= strings)
        return true;
    struct hs_catalog *catalog = t != NULL ? t->catalog : NULL;
    if (t != NULL)
        t->catalog = NULL;
    hs_topo_destroy(t);
    *place = hs_topo_create(ample(nodes, HS_NODES_MAX), ample(open, HS_SLOTS),
                            ample(strings, UINT32_MAX));
    if (*place == NULL) {
        hs_catalog_destroy(catalog);
        return false;
    }
    hs_catalog_attach(*place);
    (*place)->catalog = catalog;
    return true;
}

static bool precedes(const struct hs_topo *t, const struct hs_topo *seen)
{
    return t != NULL && seen != NULL && t->serial != 0 && t->serial == seen->base_serial;
}

/* Makes t's catalog equal to that of `seen`. Reads t's old nodes. */
static bool follow_catalog(const struct hs_topo *seen, struct hs_topo *t, bool has_names)
{
    hs_catalog_attach(t);
    if (precedes(t, seen))
        return hs_catalog_update(&t->catalog, t, seen, has_names);
    hs_catalog_destroy(t->catalog);
    t->catalog = NULL;
    return seen == NULL || seen->catalog == NULL ||
           (t->catalog = hs_catalog_clone(seen->catalog)) != NULL;
}

static bool patch(struct hs_topo_builder *v, struct hs_now now, const struct hs_topo *seen,
                  struct hs_topo *t)
{
    if (seen == NULL || seen->serial != v->placed_serial || t->nodes_max < seen->nodes_n ||
        t->strings_max < seen->strings_n || seen->strings_n > v->strings_limit)
        return false;
    hs_topo_follow(t, seen);
    return hs_core_topology_patch(v->core, now, &v->places, t);
}

static bool fill_nodes(struct hs_topo_builder *v, struct hs_now now, const struct hs_topo *seen,
                       struct hs_topo **t)
{
    struct hs_core *core = v->core;
    if (hs_core_has_places(core)) {
        bool is_patched = patch(v, now, seen, *t);
        v->placed_serial = v->serial;
        if (is_patched)
            return true;
        if (!make_room(core, t))
            return false;
        hs_core_topology_placed(core, now, &v->places, *t);
        v->strings_limit = ample((*t)->strings_n, UINT32_MAX) + SPARE_TEXT_BYTES;
    } else if ((*t)->serial != 0 && (*t)->version == hs_core_version(core)) {
        hs_core_topology_again(core, now, *t);
    } else {
        if (!make_room(core, t))
            return false;
        hs_core_topology(core, now, *t);
    }
    return true;
}

bool hs_topo_builder_fill(struct hs_topo_builder *v, struct hs_now now,
                          const struct hs_topo_builder_settings *s, const struct hs_topo *seen,
                          struct hs_topo **t)
{
    bool follows = precedes(*t, seen);
    v->serial++;
    if ((*t != NULL || make_room(v->core, t)) && follow_catalog(seen, *t, s->has_names) &&
        fill_nodes(v, now, seen, t)) {
        (*t)->serial = v->serial;
        (*t)->base_serial = seen != NULL ? seen->serial : 0;
        snprintf((*t)->lone_ip, HS_IP_LEN, "%s", s->lone_ip);
        if (hs_fetcher_attach(v->fetcher, now.mono, seen, *t, follows) &&
            hs_catalog_update(&(*t)->catalog, seen, *t, s->has_names)) {
            hs_fetcher_await_first(v->fetcher, *t, s->wait_ms);
            outages_update(v, seen, *t);
            return true;
        }
    }
    hs_topo_destroy(*t); /* half of it may be new */
    *t = NULL;
    return false;
}
