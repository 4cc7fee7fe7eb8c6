/* listings.c - gives each member of a topology its instances. */
#include "viewer_int.h"

#include <string.h>

static struct hs_listing *listing_of_plain(const char *list)
{
    struct hs_field_buffer fields;
    uint16_t results[HS_SERVICES_MAX];
    struct hs_service s;
    hs_fields_clear(&fields);
    hs_definitions_put_plain(&fields, list);
    for (uint32_t i = 0; hs_services_next(&list, &s); i++)
        results[i] = s.result;
    struct hs_definitions *d = fields.n > 0 && hs_definitions_check_buffer(&fields) == NULL
                                   ? hs_definitions_create(hs_fields_of(&fields))
                                   : NULL;
    struct hs_listing *l = d != NULL ? hs_listing_create(d, results) : NULL;
    hs_definitions_drop(d);
    return l;
}

/* While its new definitions are missing, a member keeps the instances of the last snapshot. */
static void keep_last(const struct hs_topo *seen, struct hs_topo *t, uint32_t node)
{
    const struct hs_node_id *id = &t->nodes[node].id;
    uint32_t was = seen == NULL || node >= seen->nodes_n               ? HS_TOPO_NONE
                   : memcmp(&seen->nodes[node].id, id, HS_ID_LEN) == 0 ? node
                                                                       : hs_topo_find(seen, id);
    hs_listing_assign(&t->listings[node], was != HS_TOPO_NONE ? hs_topo_listing(seen, was) : NULL);
    if (was != HS_TOPO_NONE && t->listings[node] == NULL)
        t->listings[node] = listing_of_plain(hs_topo_services(&seen->nodes[was]));
}

/* Prefers to ask a member that can answer. */
static void note_member(struct hs_viewer *v, struct request *r, const struct hs_topo_node *n)
{
    r->is_shared = r->is_shared || memcmp(&r->member, &n->id, HS_ID_LEN) != 0;
    if (hs_topo_member_state(n) != HS_MEMBER_OK)
        return;
    r->member = n->id;
    r->due_ms = hs_min(r->due_ms, r->asked_ms + REPLY_MS);
    v->store.due_ms = v->now_ms;
}

static bool attach(struct hs_viewer *v, const struct hs_topo *seen, struct hs_topo *t,
                   uint32_t node)
{
    struct hs_services_summary summary;
    if (node >= t->nodes_n ||
        !hs_services_read_summary(hs_topo_services(&t->nodes[node]), &summary)) {
        if (t->listings != NULL && node < t->nodes_max)
            hs_listing_assign(&t->listings[node], NULL);
        return true;
    }
    if (t->listings == NULL && !hs_topo_add_listings(t))
        return false;
    struct stored *e = definitions_want(v, summary.hash, &t->nodes[node].id);
    struct hs_definitions *d = e != NULL ? e->definitions : NULL;
    const struct hs_listing *old = t->listings[node];
    if (e != NULL && d == NULL)
        note_member(v, e->request, &t->nodes[node]);
    if (d == NULL || d->checks_n != summary.n) {
        keep_last(seen, t, node);
    } else if (old == NULL || old->definitions != d ||
               memcmp(old->results, summary.results, summary.n * sizeof(old->results[0])) != 0) {
        hs_listing_drop(t->listings[node]);
        t->listings[node] = hs_listing_create(d, summary.results);
        return t->listings[node] != NULL;
    }
    return true;
}

/* A list without the first definitions would lack instances, so the node does not have it yet. */
static void await_first_list(struct hs_viewer *v, struct hs_topo *t)
{
    struct store *s = &v->store;
    if (!t->has_list || s->progress_ms == 0)
        s->progress_ms = t->has_list ? v->now_ms : 0;
    s->is_complete = t->has_list && (s->is_complete || s->wanted_n == 0 ||
                                     v->now_ms - s->progress_ms >= LIST_WAIT_MS);
    t->has_list = s->is_complete;
}

bool listings_attach(struct hs_viewer *v, const struct hs_topo *seen, struct hs_topo *t)
{
    struct hs_topo_changes changes = hs_topo_changes(seen, t);
    if (seen != NULL && seen->listings != NULL && t->listings == NULL && !hs_topo_add_listings(t))
        return false;
    for (uint32_t i = 0; t->listings != NULL && i < t->nodes_max; i++) {
        struct hs_listing *l = seen != NULL && i < seen->nodes_n ? hs_topo_listing(seen, i) : NULL;
        if (t->listings[i] != l)
            hs_listing_assign(&t->listings[i], l);
    }
    for (uint32_t i = 0; (t->has_services || t->listings != NULL) && i < changes.n; i++)
        if (!attach(v, seen, t, hs_topo_changed(changes, i)))
            return false;
    await_first_list(v, t);
    return true;
}
