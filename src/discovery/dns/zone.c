/* zone.c - looks names up by binary search, in indexes that are rebuilt after a change.
 *
 *     SERVICE.service   _SERVICE._tcp.service   NAME.node   ID.node
 *
 * Every ancestor of such a name exists too. A resolver that gets NXDOMAIN for an ancestor may
 * conclude that nothing exists below it (RFC 8020).
 */
#include "zone.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

void zone_fini(struct zone *z)
{
    hs_free(z->catalog);
    hs_free(z->names);
    hs_free(z->texts);
    hs_free(z->found);
    *z = (struct zone){.catalog = NULL};
}

static bool index_services(struct zone *z, const struct hs_topo *t)
{
    if (z->found != NULL && z->version == t->version)
        return true;
    zone_fini(z);
    z->version = t->version;
    z->catalog = hs_catalog_create(t, NULL);
    if (z->catalog != NULL)
        z->found = hs_alloc((z->catalog->n + 2 * (size_t)t->nodes_n) * sizeof(z->found[0]));
    return z->found != NULL;
}

/* Compares from the end, with the dot before any other byte. The descendants of a name therefore
 * follow that name directly. */
static int compare_names(const void *left, const void *right)
{
    const struct zone_name *a = left, *b = right;
    for (int i = 1; i <= a->n && i <= b->n; i++) {
        int x = (uint8_t)a->text[a->n - i], y = (uint8_t)b->text[b->n - i];
        if (x != y)
            return (x == '.' ? 0 : x) - (y == '.' ? 0 : y);
    }
    return a->n - b->n;
}

static int compare_members(const void *left, const void *right, void *ctx)
{
    const struct zone_name *a = left, *b = right;
    const struct hs_topo *t = *(const struct hs_topo **)ctx;
    int order = compare_names(a, b);
    return order != 0 ? order
                      : strcmp(hs_catalog_address(t, a->node), hs_catalog_address(t, b->node));
}

/* Returns the end of the copy. */
static char *add_name(struct zone *z, char *copy, const char *name, size_t n, uint32_t node)
{
    for (size_t i = 0; i < n; i++)
        copy[i] = (char)tolower((unsigned char)name[i]);
    z->names[z->names_n++] = (struct zone_name){copy, (uint16_t)n, (uint16_t)node};
    return copy + n;
}

static bool index_members(struct zone *z, const struct hs_topo *t)
{
    size_t size = 0;
    if (z->names != NULL)
        return true;
    for (uint32_t i = 0; i < t->nodes_n; i++)
        size += ZONE_ID_LEN + strlen(t->nodes[i].nodename);
    char *at = z->texts = hs_alloc(size);
    z->names = hs_alloc(2 * sizeof(z->names[0]) * t->nodes_n);
    if (z->names == NULL || at == NULL) {
        zone_fini(z);
        return false;
    }
    for (uint32_t i = 0; i < t->nodes_n; i++) {
        at = add_name(z, at, t->nodes[i].id.hex, ZONE_ID_LEN, i);
        at = add_name(z, at, t->nodes[i].nodename, strlen(t->nodes[i].nodename), i);
    }
    qsort_r(z->names, z->names_n, sizeof(z->names[0]), compare_members, (void *)&t);
    return true;
}

/* Both indexes are sorted by address, so a duplicate follows its original. */
static void add_target(struct zone *z, const struct hs_topo *t, uint16_t node, uint16_t port)
{
    struct zone_target *next = z->found + z->found_n;
    if (z->found_n > 0 && next[-1].port == port &&
        strcmp(hs_catalog_address(t, next[-1].node), hs_catalog_address(t, node)) == 0)
        return;
    *next = (struct zone_target){node, port};
    z->found_n++;
}

static bool is_at_or_below(const struct zone_name *a, const struct zone_name *top)
{
    int extra_n = a->n - top->n;
    return extra_n >= 0 && memcmp(a->text + extra_n, top->text, top->n) == 0 &&
           (extra_n == 0 || a->text[extra_n - 1] == '.');
}

static enum zone_result find_member(struct zone *z, const struct hs_topo *t, struct zone_name name)
{
    uint32_t first = 0;
    if (!index_members(z, t))
        return ZONE_NO_MEMORY;
    for (uint32_t end = z->names_n; first < end;) {
        uint32_t middle = (first + end) / 2;
        if (compare_names(&z->names[middle], &name) < 0)
            first = middle + 1;
        else
            end = middle;
    }
    for (uint32_t i = first; i < z->names_n && compare_names(&z->names[i], &name) == 0; i++)
        if (hs_catalog_is_in_service(&t->nodes[z->names[i].node]))
            add_target(z, t, z->names[i].node, 0);
    return first < z->names_n && is_at_or_below(&z->names[first], &name) ? ZONE_EXISTS
                                                                         : ZONE_NO_NAME;
}

static enum zone_result find_service(struct zone *z, const struct hs_topo *t, const char *name,
                                     size_t name_n, bool by_address)
{
    char label[HS_SERVICE_NAME_SIZE] = "";
    uint32_t n;
    memcpy(label, name, name_n < sizeof(label) ? name_n : 0);
    const struct hs_instance *first = hs_catalog_find(z->catalog, label, &n);
    for (const struct hs_instance *in = first; in < first + n; in++)
        if (hs_catalog_state(&t->nodes[in->node], &in->service) == HS_INSTANCE_PASSING)
            add_target(z, t, in->node, by_address ? 0 : in->service.port);
    return n > 0 ? ZONE_EXISTS : ZONE_NO_NAME;
}

/* The length of the name before the suffix, or 0 if it has no such suffix. */
static size_t before(const char *name, const char *suffix)
{
    size_t n = strlen(name), suffix_n = strlen(suffix);
    return n > suffix_n && strcmp(name + n - suffix_n, suffix) == 0 ? n - suffix_n : 0;
}

enum zone_result zone_find(struct zone *z, const struct hs_topo *t, const char *name,
                           bool by_address)
{
    static const char *const ancestors[] = {"", "node", "service", "_tcp.service"};
    if (!index_services(z, t))
        return ZONE_NO_MEMORY;
    z->found_n = 0;
    for (size_t i = 0; i < sizeof(ancestors) / sizeof(ancestors[0]); i++)
        if (strcmp(name, ancestors[i]) == 0)
            return ZONE_EXISTS;
    size_t member_n = before(name, ".node");
    if (member_n > 0)
        return find_member(z, t, (struct zone_name){.text = name, .n = (uint16_t)member_n});
    if (name[0] == '_')
        return find_service(z, t, name + 1, before(name + 1, "._tcp.service"), by_address);
    return find_service(z, t, name, before(name, ".service"), by_address);
}
