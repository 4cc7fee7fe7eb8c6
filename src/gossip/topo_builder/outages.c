/* outages.c - remembers the services whose last instances have left without a drain.
 *
 * Such a service is in no catalog, so it would have no alert while it is
 * unavailable. The outage ends when an instance passes, when the member is removed,
 * or when it returns without the service.
 */
#include "topo_builder_int.h"

#include <string.h>

_Static_assert((int)HS_OUTAGE_NAME_SIZE == (int)HS_SERVICE_NAME_SIZE, "an outage holds any name");

static bool is_at(const struct hs_topo *t, const struct hs_node_id *id, uint32_t node)
{
    return node < t->nodes_n && memcmp(&t->nodes[node].id, id, HS_ID_LEN) == 0;
}

static uint16_t find(const struct hs_topo *t, const struct hs_node_id *id, uint32_t guess)
{
    return is_at(t, id, guess) ? (uint16_t)guess : hs_topo_find(t, id);
}

static bool passes(const struct hs_topo *t, const char *name)
{
    const struct hs_catalog_service *s = hs_catalog_find(t, name);
    return s != NULL && hs_catalog_passing(s) > 0;
}

static void drop(struct hs_topo_builder *v, uint32_t i)
{
    memmove(&v->outages[i], &v->outages[i + 1], (--v->outages_n - i) * sizeof(v->outages[0]));
}

static void add(struct hs_topo_builder *v, const char *name, const struct hs_topo *t, uint32_t node)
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

/* An operator removes a service by draining it first, and a new instance has not served yet. */
static bool is_missed(const struct hs_topo *t, uint32_t node, const char *name, uint16_t result)
{
    return !t->nodes[node].is_drained && result != HS_CHECK_MAINTENANCE &&
           result != HS_CHECK_PENDING && hs_catalog_is_needed(name) && !passes(t, name);
}

/* The member may have removed the service just before its leave, or while no process ran here.
 * Unknown definitions prove nothing. */
static bool has_left_without(struct hs_topo_builder *v, const struct hs_topo_node *n,
                             const char *name)
{
    const char *list = n->services != NULL ? n->services : "";
    struct hs_services_summary summary;
    if (!hs_services_read_summary(list, &summary)) {
        for (struct hs_service s; hs_services_next(&list, &s);)
            if (strcmp(s.name, name) == 0)
                return false;
        return n->has_left;
    }
    const struct hs_definitions *d = hs_fetcher_find(v->fetcher, summary.hash);
    for (uint32_t i = 0; d != NULL && i < d->n; i++)
        if (strcmp(hs_definition_key(&d->v[i]), name) == 0)
            return false;
    return n->has_left && d != NULL;
}

/* `was` is a place in `seen`. Only a member with a lost service is looked up, as that is a scan. */
static void note_leave(struct hs_topo_builder *v, const struct hs_topo *seen,
                       const struct hs_topo *t, uint32_t was)
{
    struct hs_service s;
    for (uint32_t i = 0; hs_catalog_instance_at(seen, was, i, &s); i++) {
        if (passes(t, s.name))
            continue;
        uint16_t node = find(t, &seen->nodes[was].id, was);
        if (node == HS_TOPO_NONE || !t->nodes[node].has_left)
            return;
        if (is_missed(t, node, s.name, s.result) && !has_left_without(v, &t->nodes[node], s.name))
            add(v, s.name, t, node);
    }
}

/* Only the final record shows the instances of a member that has left while no process ran here. */
static void note_missed_leave(struct hs_topo_builder *v, const struct hs_topo *t, uint32_t node)
{
    const char *list = t->nodes[node].services != NULL ? t->nodes[node].services : "";
    struct hs_services_summary summary;
    struct hs_service s = {0};
    if (!hs_services_read_summary(list, &summary)) {
        while (hs_services_next(&list, &s))
            if (is_missed(t, node, s.name, s.result))
                add(v, s.name, t, node);
        return;
    }
    const struct hs_definitions *d = hs_fetcher_find(v->fetcher, summary.hash);
    for (uint32_t i = 0; d != NULL && d->checks_n == summary.n && i < d->n; i++) {
        const char *name = hs_definition_key(&d->v[i]);
        if (is_missed(t, node, name, hs_definition_result(&d->v[i], summary.results)))
            add(v, name, t, node);
    }
}

static void note_change(struct hs_topo_builder *v, const struct hs_topo *seen,
                        const struct hs_topo *t, uint32_t was)
{
    const struct hs_node_id *id = &seen->nodes[was].id;
    if (seen->nodes[was].has_left || (is_at(t, id, was) && !t->nodes[was].has_left))
        return;
    if (seen->is_catching_up && is_at(t, id, was))
        note_missed_leave(v, t, was);
    else
        note_leave(v, seen, t, was);
}

void outages_update(struct hs_topo_builder *v, const struct hs_topo *seen, struct hs_topo *t)
{
    struct hs_topo_changes changes = hs_topo_changes(seen, t);
    for (uint32_t k = 0; seen != NULL && seen->catalog != NULL && k < changes.n; k++)
        if (hs_topo_changed(changes, k) < seen->nodes_n)
            note_change(v, seen, t, hs_topo_changed(changes, k));
    t->outages.n = 0;
    for (uint32_t i = v->outages_n; i-- > 0;) {
        struct outage *o = &v->outages[i];
        o->place = find(t, &o->member, o->place);
        bool is_listed = hs_catalog_find(t, o->service) != NULL;
        if (o->place == HS_TOPO_NONE || passes(t, o->service) ||
            (!t->nodes[o->place].has_left && !is_listed) ||
            (seen != NULL && seen->is_catching_up &&
             has_left_without(v, &t->nodes[o->place], o->service)))
            drop(v, i);
        else if (!is_listed)
            memcpy(t->outages.services[t->outages.n++], o->service, sizeof(o->service));
    }
}
