/* services.c - the events +service and -service. */
#include "events_int.h"

#include "hearsay/catalog.h"

#include <string.h>

/* Finds the instance with the name and the port of `wanted`. */
static bool find(const char *list, const struct hs_service *wanted, struct hs_service *found)
{
    while (hs_services_next(&list, found))
        if (found->port == wanted->port && strcmp(found->name, wanted->name) == 0)
            return true;
    return false;
}

static void emit(struct hs_events *w, enum hs_events_kind kind, const struct hs_topo *t,
                 const struct hs_topo_node *n, const struct hs_service *s)
{
    char buf[HS_CHECK_ERROR_SIZE];
    struct line l;
    line_begin(&l, kind);
    line_node(&l, n);
    line_text(&l, "service", s->name);
    line_int(&l, "port", s->port);
    if (kind == HS_EVENTS_SERVICE) {
        line_text(&l, "state", hs_catalog_state_name(hs_catalog_state(t, n, s)));
        line_text(&l, "error", hs_services_error(s->result, buf));
    }
    events_tell(w, &l);
}

void events_services(struct hs_events *w, const struct look *k, const struct hs_topo_node *o,
                     const struct hs_topo_node *n)
{
    const char *before = o != NULL ? hs_topo_services(o) : "";
    const char *after = n != NULL ? hs_topo_services(n) : "";
    struct hs_service s, other;
    if (o != NULL && n != NULL && strcmp(before, after) == 0 && o->is_drained == n->is_drained &&
        hs_catalog_is_in_service(o) == hs_catalog_is_in_service(n) && !o->is_unstable &&
        !n->is_unstable)
        return;
    for (const char *at = before; hs_services_next(&at, &s);)
        if (!find(after, &s, &other))
            emit(w, HS_EVENTS_SERVICE_GONE, k->old, o, &s);
    for (const char *at = after; hs_services_next(&at, &s);)
        if (!find(before, &s, &other) || other.result != s.result ||
            hs_catalog_state(k->old, o, &other) != hs_catalog_state(k->new, n, &s))
            emit(w, HS_EVENTS_SERVICE, k->new, n, &s);
}
