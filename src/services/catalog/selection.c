/* selection.c - chooses the instances of an answer: filter, reserve, warnings, zone. */
#include "hearsay/selection.h"

#include "catalog_int.h"

#include <string.h>
#include <strings.h>

/* ---- filters ---- */

uint64_t hs_tag_key(const char *tag, size_t n)
{
    enum { LOWER_CASE_BIT = 0x20, FACTOR = 131 };
    uint64_t key = 0;
    while (n > 0 && tag[--n] != '.')
        key = key * FACTOR + ((uint8_t)tag[n] | LOWER_CASE_BIT);
    return hs_wire_mix(key, FACTOR);
}

const char *hs_instance_next_tag(const struct hs_topo *t, const struct hs_instance *in,
                                 struct hs_fields *at)
{
    const struct hs_listing *l = hs_topo_listing(t, in->node);
    if (l == NULL)
        return NULL;
    if (at->p == NULL)
        *at = l->definitions->v[in->index].fields;
    return hs_fields_next(at, "tag=");
}

bool hs_instance_has_tag(const struct hs_topo *t, const struct hs_instance *in, const char *tag,
                         size_t tag_n)
{
    struct hs_fields at = {NULL, NULL};
    for (const char *own; (own = hs_instance_next_tag(t, in, &at)) != NULL;)
        if (strncasecmp(own, tag, tag_n) == 0 && own[tag_n] == '\0')
            return true;
    return false;
}

static const char *zone_of(const struct hs_selection *s, uint32_t node)
{
    return catalog_zone(&s->query.topo->nodes[node]);
}

static bool is_accepted(const struct hs_selection *s, const struct hs_instance *in)
{
    return (s->zone == NULL || strcmp(zone_of(s, in->node), s->zone) == 0) &&
           (s->query.filter == NULL || s->query.filter(s->query.ctx, in));
}

/* A member is ranked like an instance whose check passes. */
static enum hs_standing standing_of(const struct hs_selection *s, const struct hs_instance *in)
{
    return s->query.service != NULL ? (enum hs_standing)in->standing
                                    : catalog_member_standing(&s->query.topo->nodes[in->node]);
}

/* ---- the reserve ---- */

/* The service's totals usually give the result without a look at its instances. */
static bool is_reserve_larger(const struct hs_selection *s)
{
    const struct hs_catalog_service *service = s->query.service;
    uint32_t reserve_max = service != NULL ? service->reserve_n : s->n;
    uint32_t ready_n = 0, reserve_n = 0;
    if (service != NULL && (service->needs_reserve || (s->query.filter == NULL && s->zone == NULL)))
        return catalog_lists_reserve(service);
    for (const struct hs_instance *in = s->v; in < s->v + s->n && ready_n < reserve_max; in++) {
        enum hs_standing standing = standing_of(s, in);
        if ((standing == HS_STANDING_READY || catalog_is_reserve(standing)) && is_accepted(s, in))
            ++*(standing == HS_STANDING_READY ? &ready_n : &reserve_n);
    }
    return reserve_n > ready_n;
}

/* A kept instance may be dead, so it displaces no instance with a warning. */
static bool needs_warnings(const struct hs_selection *s)
{
    const struct hs_catalog_service *service = s->query.service;
    if (service == NULL || service->warning_n == 0)
        return false;
    if (s->query.filter == NULL)
        return catalog_lists_warnings(service);
    for (const struct hs_instance *in = s->v; in < s->v + s->n; in++)
        if (hs_selection_rank(s, in) == HS_RANK_REACHABLE)
            return false;
    return true;
}

/* ---- the zone ---- */

/* A hash set of zones, each of which is given by one of its members. */
struct zones {
    uint32_t n, mask;
    uint16_t members[HS_TOPO_NONE + 1]; /* more places than a topology has nodes */
};

static void add_zone(const struct hs_selection *s, struct zones *z, uint16_t node)
{
    const char *zone = zone_of(s, node);
    uint32_t at = (uint32_t)hs_wire_mix(hs_hash(zone, strlen(zone)), 0) & z->mask;
    while (z->members[at] != HS_TOPO_NONE && strcmp(zone_of(s, z->members[at]), zone) != 0)
        at = (at + 1) & z->mask;
    z->n += z->members[at] == HS_TOPO_NONE;
    z->members[at] = node;
}

/* Whether the zone has less than half of its even share of the reachable, listed instances. */
static bool is_short(const struct hs_selection *s, const char *own)
{
    struct zones z;
    uint32_t all_n = 0, own_n = 0;
    for (z.n = 0, z.mask = 1; z.mask < 2 * s->n && z.mask < HS_TOPO_NONE;)
        z.mask = 2 * z.mask + 1;
    memset(z.members, 0xff, (z.mask + 1) * sizeof(z.members[0]));
    for (const struct hs_instance *in = s->v; in < s->v + s->n; in++) {
        if (hs_selection_rank(s, in) != HS_RANK_REACHABLE)
            continue;
        add_zone(s, &z, in->node);
        all_n++;
        own_n += strcmp(zone_of(s, in->node), own) == 0;
    }
    return own_n == 0 || 2 * (uint64_t)own_n * z.n < all_n;
}

/* A shortage widens the answer at once. The answer narrows again only after a time without a
 * shortage, so an instance that comes and goes at the threshold does not move all traffic. */
static bool prefers(const struct hs_selection *s, const char *own)
{
    struct hs_zone_memory *m = s->query.zone_memory;
    uint64_t query = hs_wire_mix(s->query.key, hs_hash(own, strlen(own))) | 1;
    if (m->query != query || m->digest != s->query.service->digest)
        *m = (struct hs_zone_memory){.query = query,
                                     .digest = s->query.service->digest,
                                     .returns_ms = m->query == query ? m->returns_ms : 0,
                                     .is_short = is_short(s, own)};
    if (m->is_short)
        m->returns_ms = s->query.now.ms + HS_ZONE_RETURN_MS;
    return s->query.now.ms >= m->returns_ms;
}

/* ---- the selection ---- */

struct hs_selection hs_select(const struct hs_query *q)
{
    struct hs_selection s = {.query = *q,
                             .v = q->service != NULL ? q->service->instances.v : q->members,
                             .n = q->service != NULL ? q->service->instances.n : q->members_n};
    if (s.n == 0)
        return s;
    s.has_reserve = is_reserve_larger(&s);
    s.has_warnings = needs_warnings(&s);
    if (q->service == NULL || q->zone_memory == NULL)
        return s;
    const char *own = zone_of(&s, 0);
    if (own[0] != '\0' && prefers(&s, own)) {
        s.zone = own;
        s.has_reserve = s.has_reserve || is_reserve_larger(&s);
    }
    return s;
}

enum hs_instance_state hs_selection_state(const struct hs_selection *s,
                                          const struct hs_instance *in)
{
    switch (standing_of(s, in)) {
    case HS_STANDING_READY:
    case HS_STANDING_KEPT:
        return HS_INSTANCE_PASSING;
    case HS_STANDING_HELD_DOWN:
        return s->has_reserve ? HS_INSTANCE_PASSING : HS_INSTANCE_DOWN;
    case HS_STANDING_DAMPED:
        return s->has_reserve ? HS_INSTANCE_PASSING : HS_INSTANCE_FAILING;
    case HS_STANDING_WARNING:
        return s->has_warnings ? HS_INSTANCE_PASSING : HS_INSTANCE_FAILING;
    case HS_STANDING_FAILING:
        return HS_INSTANCE_FAILING;
    case HS_STANDING_DRAINED:
        return HS_INSTANCE_DRAINED;
    case HS_STANDING_DOWN:
        break;
    }
    return HS_INSTANCE_DOWN;
}

enum hs_rank hs_selection_rank(const struct hs_selection *s, const struct hs_instance *in)
{
    if (hs_selection_state(s, in) != HS_INSTANCE_PASSING || !is_accepted(s, in))
        return HS_RANK_OMITTED;
    return standing_of(s, in) == HS_STANDING_KEPT ? HS_RANK_KEPT : HS_RANK_REACHABLE;
}

/* ---- the selection of a whole service ---- */

enum hs_instance_state hs_instance_state(const struct hs_catalog_service *service,
                                         const struct hs_instance *in)
{
    struct hs_selection s = hs_select(&(struct hs_query){.service = service});
    return hs_selection_state(&s, in);
}

/* An instance with a warning never counts, because Consul's clients with `passing` do not get it.
 */
uint32_t hs_catalog_passing(const struct hs_catalog_service *service)
{
    return service->ready_n + service->kept_n +
           (catalog_lists_reserve(service) ? service->reserve_n : 0);
}

enum hs_instance_state hs_catalog_state(const struct hs_topo *t, const struct hs_topo_node *n,
                                        const struct hs_service *s)
{
    static const struct hs_catalog_service none;
    struct hs_instance in = {.standing = catalog_standing(n, s->result) & HS_STANDING_DOWN};
    const struct hs_catalog_service *service =
        catalog_is_fallback((enum hs_standing)in.standing) ? hs_catalog_find(t, s->name) : NULL;
    return hs_instance_state(service != NULL ? service : &none, &in);
}
