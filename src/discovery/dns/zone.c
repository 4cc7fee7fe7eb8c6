/* zone.c - maps names to the catalog.
 *
 *     SERVICE.service   _SERVICE._tcp.service   NAME.node   ID.node
 *
 * Every ancestor of such a name exists too. A resolver that gets NXDOMAIN for an ancestor may
 * conclude that nothing exists below it (RFC 8020).
 */
#include "zone.h"

#include <string.h>

static bool is_in_service(const struct zone_entry *e, uint32_t i)
{
    return e->service != NULL ? hs_instance_state(e->service, &e->v[i]) == HS_INSTANCE_PASSING
                              : hs_catalog_is_in_service(&e->topo->nodes[e->v[i].node]);
}

static bool has_same_address(const struct zone_entry *e, const struct hs_instance *a,
                             const struct hs_instance *b)
{
    return a->ipv4 == b->ipv4 &&
           (a->ipv4 != 0 || strcmp(hs_catalog_address(e->topo, a->node),
                                   hs_catalog_address(e->topo, b->node)) == 0);
}

/* The candidates are sorted by address and port, so a duplicate follows its original. */
bool zone_is_target(const struct zone_entry *e, uint32_t i, bool by_address)
{
    if (!is_in_service(e, i))
        return false;
    for (uint32_t k = i; k-- > 0 && (by_address || e->v[k].port == e->v[i].port) &&
                         has_same_address(e, &e->v[k], &e->v[i]);)
        if (is_in_service(e, k))
            return false;
    return true;
}

static bool find_service(struct zone_entry *e, const char *name, size_t name_n)
{
    char label[HS_SERVICE_NAME_SIZE] = "";
    memcpy(label, name, name_n < sizeof(label) ? name_n : 0);
    e->service = hs_catalog_find(e->topo, label);
    if (e->service == NULL)
        return false;
    e->v = e->service->instances.v;
    e->n = hs_catalog_passing(e->service) > 0 ? e->service->instances.n : 0;
    return true;
}

/* The length of the name before the suffix, or 0 if it has no such suffix. */
static size_t before(const char *name, const char *suffix)
{
    size_t n = strlen(name), suffix_n = strlen(suffix);
    return n > suffix_n && strcmp(name + n - suffix_n, suffix) == 0 ? n - suffix_n : 0;
}

bool zone_find(const struct hs_topo *t, const char *name, struct zone_entry *e)
{
    static const char *const ancestors[] = {"", "node", "service", "_tcp.service"};
    *e = (struct zone_entry){.topo = t};
    for (size_t i = 0; i < sizeof(ancestors) / sizeof(ancestors[0]); i++)
        if (strcmp(name, ancestors[i]) == 0)
            return true;
    size_t member_n = before(name, ".node");
    if (member_n > 0) {
        bool exists;
        e->v = hs_catalog_members(t, name, member_n, &e->n, &exists);
        return exists;
    }
    if (name[0] == '_')
        return find_service(e, name + 1, before(name + 1, "._tcp.service"));
    return find_service(e, name, before(name, ".service"));
}
