/* outages.c - remembers the services whose last failing instances have left with their members.
 *
 * Such a service is in no catalog, so its alert would resolve while the service is still
 * unavailable. The outage ends when an instance passes, when the member is removed,
 * or when it returns without the service.
 */
#include "viewer_int.h"

#include <string.h>

_Static_assert((int)HS_OUTAGE_NAME_SIZE == (int)HS_SERVICE_NAME_SIZE, "an outage holds any name");

static uint16_t find(const struct hs_topo *t, const struct hs_node_id *id, uint32_t guess)
{
    return guess < t->nodes_n && memcmp(&t->nodes[guess].id, id, HS_ID_LEN) == 0
               ? (uint16_t)guess
               : hs_topo_find(t, id);
}

static bool passes(const struct hs_topo *t, const char *name)
{
    const struct hs_catalog_service *s = hs_catalog_find(t, name);
    return s != NULL && hs_catalog_passing(s) > 0;
}

static void drop(struct hs_viewer *v, uint32_t i)
{
    memmove(&v->outages[i], &v->outages[i + 1], (--v->outages_n - i) * sizeof(v->outages[0]));
}

static void add(struct hs_viewer *v, const char *name, const struct hs_topo *t, uint32_t node)
{
    for (uint32_t i = v->outages_n; i-- > 0;)
        if (strcmp(v->outages[i].service, name) == 0)
            drop(v, i);
    if (v->outages_n == HS_OUTAGES_MAX)
        drop(v, 0);
    struct outage *o = &v->outages[v->outages_n++];
    *o = (struct outage){.member = t->nodes[node].id, .place = (uint16_t)node};
    memcpy(o->service, name, strlen(name));
}

/* An operator removes a service by draining it first, and a new instance has not failed yet. */
static void note_leave(struct hs_viewer *v, const struct hs_topo *seen, const struct hs_topo *t,
                       uint32_t node)
{
    uint16_t was = find(seen, &t->nodes[node].id, node);
    struct hs_service s;
    if (was == HS_TOPO_NONE)
        return;
    for (uint32_t i = 0; hs_catalog_instance_at(seen, was, i, &s); i++)
        if (hs_catalog_state(seen, &seen->nodes[was], &s) == HS_INSTANCE_FAILING &&
            s.result != HS_CHECK_PENDING && !passes(seen, s.name))
            add(v, s.name, t, node);
}

void outages_update(struct hs_viewer *v, const struct hs_topo *seen, struct hs_topo *t)
{
    struct hs_topo_changes changes = hs_topo_changes(seen, t);
    for (uint32_t k = 0; seen != NULL && seen->catalog != NULL && k < changes.n; k++) {
        uint32_t node = hs_topo_changed(changes, k);
        if (node < t->nodes_n && t->nodes[node].has_left)
            note_leave(v, seen, t, node);
    }
    t->outages.n = 0;
    for (uint32_t i = v->outages_n; i-- > 0;) {
        struct outage *o = &v->outages[i];
        o->place = find(t, &o->member, o->place);
        bool is_listed = hs_catalog_find(t, o->service) != NULL;
        if (o->place == HS_TOPO_NONE || passes(t, o->service) ||
            (!t->nodes[o->place].has_left && !is_listed))
            drop(v, i);
        else if (!is_listed)
            memcpy(t->outages.services[t->outages.n++], o->service, sizeof(o->service));
    }
}
