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

/* "" for the member's address. */
static const char *address_at(struct member m, uint32_t i)
{
    return listing_of(m) != NULL ? listing_of(m)->definitions->v[i].address : "";
}

/* Finds the i-th instance of `of` in m: with its name, port and address, and with its ID if both
 * have one. */
static bool find(struct member m, struct member of, uint32_t i, const struct hs_service *wanted,
                 struct hs_service *found)
{
    const char *id = id_at(of, i);
    const struct hs_listing *l = m.node != NULL ? listing_of(m) : NULL;
    for (uint32_t k = 0; k < (l != NULL ? l->definitions->n : HS_SERVICES_MAX); k++) {
        if (l != NULL && id != NULL && strcmp(id, id_at(m, k)) != 0)
            continue; /* the cheapest comparison comes first */
        if (!instance_at(m, k, found))
            return false;
        if (found->port == wanted->port && strcmp(found->name, wanted->name) == 0 &&
            strcmp(address_at(m, k), address_at(of, i)) == 0)
            return true;
    }
    return false;
}

static void emit(struct hs_events *w, enum hs_events_kind kind, struct member m, uint32_t i)
{
    char buf[HS_CHECK_ERROR_SIZE];
    uint32_t node = (uint32_t)(m.node - m.topo->nodes);
    struct hs_description about;
    struct line l;
    hs_catalog_describe(m.topo, node, i, &about);
    const struct hs_service *s = &about.service;
    const char *address = about.definition.address;
    line_begin(&l, kind);
    line_node(&l, m.node);
    line_text(&l, "service", s->name);
    line_int(&l, "port", s->port);
    if (kind == HS_EVENTS_SERVICE) {
        line_text(&l, "state", hs_catalog_state_name(hs_catalog_state(m.topo, m.node, s)));
        line_text(&l, "error", hs_services_error(s->result, buf));
    }
    line_text(&l, "instance", about.definition.id);
    line_text(&l, "instance_address",
              address[0] != '\0' ? address : hs_catalog_address(m.topo, node));
    events_tell(w, &l);
}

/* Such an instance can change its state although its member has not changed. */
static bool may_have_reserve(struct member m)
{
    struct hs_service s;
    for (uint32_t i = 0; instance_at(m, i, &s); i++)
        if (m.node->is_unstable || hs_services_is_damped(s.result) ||
            hs_services_is_warning(s.result))
            return true;
    return false;
}

/* The usual change is a check's result. Each instance has then kept its index, and only one whose
 * result is damped or has changed can have another state. */
static bool tell_results(struct hs_events *w, struct member before, struct member after)
{
    const struct hs_listing *a = listing_of(before), *b = listing_of(after);
    if (a == NULL || b == NULL || a->definitions != b->definitions)
        return false;
    for (uint32_t i = 0; i < b->definitions->n; i++) {
        struct hs_service s, old;
        uint16_t result = hs_definition_result(&b->definitions->v[i], b->results);
        if (result == hs_definition_result(&a->definitions->v[i], a->results) &&
            !hs_services_is_damped(result))
            continue;
        if (instance_at(after, i, &s) && instance_at(before, i, &old) &&
            (old.result != s.result || hs_catalog_state(before.topo, before.node, &old) !=
                                           hs_catalog_state(after.topo, after.node, &s)))
            emit(w, HS_EVENTS_SERVICE, after, i);
    }
    return true;
}

void events_services(struct hs_events *w, const struct look *k, const struct hs_topo_node *o,
                     const struct hs_topo_node *n)
{
    struct member before = {k->old, o}, after = {k->new, n};
    struct hs_service s, other;
    bool is_same_host = o != NULL && n != NULL && o->is_drained == n->is_drained &&
                        hs_catalog_is_in_service(o) == hs_catalog_is_in_service(n) &&
                        !o->is_unstable && !n->is_unstable;
    if (is_same_host &&
        (tell_results(w, before, after) ||
         (listing_of(before) == listing_of(after) &&
          strcmp(hs_topo_services(o), hs_topo_services(n)) == 0 && !may_have_reserve(after))))
        return;
    for (uint32_t i = 0; instance_at(before, i, &s); i++)
        if (!find(after, before, i, &s, &other))
            emit(w, HS_EVENTS_SERVICE_GONE, before, i);
    for (uint32_t i = 0; instance_at(after, i, &s); i++)
        if (!find(before, after, i, &s, &other) || other.result != s.result ||
            hs_catalog_state(k->old, o, &other) != hs_catalog_state(k->new, n, &s))
            emit(w, HS_EVENTS_SERVICE, after, i);
}
