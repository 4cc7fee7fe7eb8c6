/* catalog_update.c - applies the difference between two topologies to a catalog.
 *
 * The edits of all changed members are sorted, and then merged into each list that they touch in
 * one pass. One change therefore costs a few binary searches, and a mass change is not quadratic.
 */
#include "catalog_edits.h"

#include <stdlib.h>
#include <string.h>

static int compare_services(const struct edit *a, const struct edit *b)
{
    int order =
        memcmp(a->service, b->service, a->service_n < b->service_n ? a->service_n : b->service_n);
    return order != 0 ? order : a->service_n - b->service_n;
}

/* An edit is ordered in the topology that has its member. */
static int order_of(const struct update *u, const struct edit *e, const struct hs_instance *other)
{
    catalog_order *order = e->service_n == 0 ? catalog_order_names : catalog_order_instances;
    return order(e->is_added ? u->after : u->before, &e->in, other);
}

static int compare_edits(const void *left, const void *right, void *update)
{
    const struct edit *a = left, *b = right;
    int order = compare_services(a, b);
    if (order == 0)
        order = a->is_added - b->is_added;
    return order != 0 ? order : order_of(update, a, &b->in);
}

/* ---- merging the edits into one list ---- */

/* The first element between low and high that is not below the edit. */
static uint32_t bisect(const struct update *u, const struct hs_instance *v, uint32_t low,
                       uint32_t high, const struct edit *e)
{
    while (low < high) {
        uint32_t middle = (low + high) / 2;
        if (order_of(u, e, &v[middle]) > 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static void remove_all(const struct update *u, struct hs_instances *list, const struct edit *edits,
                       uint32_t n)
{
    struct hs_instance *v = list->v;
    uint32_t from = 0;
    for (uint32_t i = 0; i < n; i++) {
        uint32_t at = bisect(u, v, from, list->n, &edits[i]);
        HS_ASSERT(at < list->n);
        HS_ASSERT(v[at].node == edits[i].in.node);
        if (i > 0)
            memmove(v + from - i, v + from, (at - from) * sizeof(*v));
        from = at + 1;
    }
    if (n > 0)
        memmove(v + from - n, v + from, (list->n - from) * sizeof(*v));
    list->n -= n;
}

/* Leaves a quarter of headroom, and frees the memory of a list that has shrunk to a quarter. */
static bool resize(struct hs_instances *list, uint32_t n)
{
    if (n <= list->max && n >= list->max / 4)
        return true;
    struct hs_instance *v = hs_alloc_raw((n + n / 4 + 1) * sizeof(*v));
    if (v == NULL)
        return false;
    if (list->n > 0)
        memcpy(v, list->v, list->n * sizeof(*v));
    hs_free(list->v);
    list->v = v;
    list->max = n + n / 4 + 1;
    return true;
}

/* The members that stay have the same keys in both topologies, so the list stays sorted. */
static bool merge(const struct update *u, struct hs_instances *list, const struct edit *edits,
                  uint32_t n)
{
    uint32_t removed_n = 0;
    while (removed_n < n && !edits[removed_n].is_added)
        removed_n++;
    remove_all(u, list, edits, removed_n);
    uint32_t added_n = n - removed_n, end = list->n;
    if (!resize(list, list->n + added_n))
        return false;
    for (uint32_t i = added_n; i > 0; i--) {
        const struct edit *e = &edits[removed_n + i - 1];
        uint32_t at = bisect(u, list->v, 0, end, e);
        memmove(list->v + at + i, list->v + at, (end - at) * sizeof(list->v[0]));
        list->v[at + i - 1] = e->in;
        end = at;
    }
    list->n += added_n;
    return true;
}

static void count_edits(struct update *u, struct hs_catalog_service *s, const struct edit *edits,
                        uint32_t n)
{
    uint64_t digest = s->digest;
    bool was_listed = catalog_lists_reserve(s), had_reserve = s->reserve_n > 0;
    bool was_warned = catalog_lists_warnings(s), had_warnings = s->warning_n > 0;
    u->catalog->served_n -= hs_catalog_passing(s) > 0;
    for (const struct edit *e = edits; e < edits + n; e++) {
        uint32_t step = e->is_added ? 1 : UINT32_MAX;
        s->digest += e->is_added ? e->digest : 0 - e->digest;
        uint64_t defined = e->is_added ? e->definition_digest : 0 - e->definition_digest;
        s->definitions_digest += defined;
        s->tag_bits |= e->service_tag_bits;
        u->catalog->definitions_digest += defined;
        s->ready_n += e->in.standing == HS_STANDING_READY ? step : 0;
        s->reserve_n += catalog_is_reserve((enum hs_standing)e->in.standing) ? step : 0;
        s->warning_n += e->in.standing == HS_STANDING_WARNING ? step : 0;
        s->kept_n += e->in.standing == HS_STANDING_KEPT ? step : 0;
    }
    s->digest -= s->needs_reserve;
    s->needs_reserve = u->after->doubts_reach && s->reserve_n > 0;
    s->digest += s->needs_reserve;
    u->catalog->served_n += hs_catalog_passing(s) > 0;
    if (s->digest != digest)
        s->version = u->catalog->version = u->after->serial;
    u->catalog->flips_n +=
        had_reserve && s->reserve_n > 0 && was_listed != catalog_lists_reserve(s);
    u->catalog->flips_n +=
        had_warnings && s->warning_n > 0 && was_warned != catalog_lists_warnings(s);
}

static bool edit_service(struct update *u, struct hs_catalog_service *s, const struct edit *edits,
                         uint32_t n)
{
    count_edits(u, s, edits, n);
    return merge(u, &s->instances, edits, n);
}

/* ---- the list of services ---- */

/* The new array of services. It exists only once a service has begun or ended. */
struct listing {
    struct hs_catalog_service **v;
    uint32_t n, taken_n; /* taken_n: the old services that are in v, or have ended */
};

/* Takes over the old services before `end`. */
static bool take_until(const struct update *u, struct listing *l, uint32_t end)
{
    const struct hs_catalog *c = u->catalog;
    const size_t size = sizeof(struct hs_catalog_service *);
    if (l->v == NULL && (l->v = hs_alloc_raw((c->services_n + u->edits_n) * size)) == NULL)
        return false;
    if (end > l->taken_n)
        memcpy(l->v + l->n, c->services + l->taken_n, (end - l->taken_n) * size);
    l->n += end - l->taken_n;
    l->taken_n = end;
    return true;
}

/* Applies the n edits of one service, which may begin or end with them. */
static bool apply_to_service(struct update *u, struct listing *l, const struct edit *e, uint32_t n)
{
    struct hs_catalog *c = u->catalog;
    uint32_t at = catalog_bisect(c, l->taken_n, e->service, e->service_n);
    if (at == c->services_n ||
        catalog_compare_name(c->services[at], e->service, e->service_n) != 0) {
        struct hs_catalog_service *s =
            take_until(u, l, at) ? catalog_service_create(e->service, e->service_n) : NULL;
        if (s != NULL)
            l->v[l->n++] = s;
        return s != NULL && edit_service(u, s, e, n);
    }
    if (!edit_service(u, c->services[at], e, n))
        return false;
    if (c->services[at]->instances.n > 0)
        return true;
    if (!take_until(u, l, at))
        return false;
    catalog_service_destroy(c->services[l->taken_n++]);
    return true;
}

static bool apply(struct update *u)
{
    struct hs_catalog *c = u->catalog;
    struct listing l = {.v = NULL};
    bool ok = true;
    qsort_r(u->edits, u->edits_n, sizeof(u->edits[0]), compare_edits, u);
    for (uint32_t first = 0, end = 0; ok && first < u->edits_n; first = end) {
        const struct edit *e = &u->edits[first];
        while (end < u->edits_n && compare_services(e, &u->edits[end]) == 0)
            end++;
        ok = e->service_n == 0 ? merge(u, &c->names, e, end - first)
                               : apply_to_service(u, &l, e, end - first);
    }
    if (l.v != NULL) {
        take_until(u, &l, c->services_n);
        hs_free(c->services);
        c->services = l.v;
        c->services_n = l.n;
    }
    return ok;
}

/* Every service with a reserve may change, although none of its members has. */
static void apply_doubt(struct update *u)
{
    static const struct edit none;
    struct hs_catalog *c = u->catalog;
    for (uint32_t i = 0; c->doubts_reach != u->after->doubts_reach && i < c->services_n; i++)
        count_edits(u, c->services[i], &none, 0);
    c->doubts_reach = u->after->doubts_reach;
}

bool hs_catalog_update(struct hs_catalog **c, const struct hs_topo *before,
                       const struct hs_topo *after, bool has_names)
{
    if (*c == NULL && !has_names && !after->has_services)
        return true;
    struct update u = {
        .before = *c != NULL ? before : NULL, .after = after, .has_names = has_names};
    struct hs_topo_changes changes = hs_topo_changes(u.before, after);
    u.catalog = *c = *c != NULL ? *c : hs_alloc(sizeof(**c));
    for (uint32_t i = 0; u.catalog != NULL && i < changes.n; i++)
        catalog_edit_member(&u, hs_topo_changed(changes, i));
    bool ok = u.catalog != NULL && !u.has_failed && (u.edits_n == 0 || apply(&u)) &&
              (!has_names || catalog_count_alerts(&u, changes));
    hs_free(u.edits);
    if (ok) {
        apply_doubt(&u);
    } else {
        hs_catalog_destroy(*c);
        *c = NULL;
    }
    return ok;
}
