/* services.c - the events +service and -service. */
#include "events_int.h"

#include "hearsay/catalog.h"

#include <string.h>

struct member {
    const struct hs_topo *topo;
    const struct hs_topo_node *node; /* NULL for a member that does not exist */
};

static const struct hs_listing *listing_of(struct member m)
{
    return hs_topo_listing(m.topo, (uint32_t)(m.node - m.topo->nodes));
}

static bool instance_at(struct member m, uint32_t i, struct hs_service *s)
{
    return m.node != NULL &&
           hs_catalog_instance_at(m.topo, (uint32_t)(m.node - m.topo->nodes), i, s);
}

/* NULL in a plain list, where the name and the port identify an instance. */
static const char *id_at(struct member m, uint32_t i)
{
    return listing_of(m) != NULL ? listing_of(m)->definitions->v[i].id : NULL;
}

/* Finds the instance with the name and the port of `wanted`, and with its ID if both have one. */
static bool find(struct member m, const struct hs_service *wanted, const char *id,
                 struct hs_service *found)
{
    for (uint32_t i = 0; instance_at(m, i, found); i++) {
        const char *other = id_at(m, i);
        if (found->port == wanted->port && strcmp(found->name, wanted->name) == 0 &&
            (id == NULL || other == NULL || strcmp(id, other) == 0))
            return true;
    }
    return false;
}

static void emit(struct hs_events *w, enum hs_events_kind kind, struct member m,
                 const struct hs_service *s)
{
    char buf[HS_CHECK_ERROR_SIZE];
    struct line l;
    line_begin(&l, kind);
    line_node(&l, m.node);
    line_text(&l, "service", s->name);
    line_int(&l, "port", s->port);
    if (kind == HS_EVENTS_SERVICE) {
        line_text(&l, "state", hs_catalog_state_name(hs_catalog_state(m.topo, m.node, s)));
        line_text(&l, "error", hs_services_error(s->result, buf));
    }
    events_tell(w, &l);
}

/* Such an instance can change its state although its member has not changed. */
static bool may_have_reserve(struct member m)
{
    struct hs_service s;
    for (uint32_t i = 0; instance_at(m, i, &s); i++)
        if (m.node->is_unstable || hs_services_is_damped(s.result))
            return true;
    return false;
}

void events_services(struct hs_events *w, const struct look *k, const struct hs_topo_node *o,
                     const struct hs_topo_node *n)
{
    struct member before = {k->old, o}, after = {k->new, n};
    struct hs_service s, other;
    if (o != NULL && n != NULL && strcmp(hs_topo_services(o), hs_topo_services(n)) == 0 &&
        listing_of(before) == listing_of(after) && o->is_drained == n->is_drained &&
        hs_catalog_is_in_service(o) == hs_catalog_is_in_service(n) && !o->is_unstable &&
        !may_have_reserve(after))
        return;
    for (uint32_t i = 0; instance_at(before, i, &s); i++)
        if (!find(after, &s, id_at(before, i), &other))
            emit(w, HS_EVENTS_SERVICE_GONE, before, &s);
    for (uint32_t i = 0; instance_at(after, i, &s); i++)
        if (!find(before, &s, id_at(after, i), &other) || other.result != s.result ||
            hs_catalog_state(k->old, o, &other) != hs_catalog_state(k->new, n, &s))
            emit(w, HS_EVENTS_SERVICE, after, &s);
}
