/* zone.c - maps names to the catalog.
 *
 *     SERVICE.service   _SERVICE._tcp.service   NAME.node   ID.node
 *     TAG.SERVICE.service   _SERVICE._TAG.service   HEX.addr
 *
 * The name of the cluster may follow each of these, as a datacenter does in Consul's names.
 * Every ancestor of such a name exists too. A resolver that gets NXDOMAIN for an ancestor may
 * conclude that nothing exists below it (RFC 8020).
 */
#include "zone.h"

#include <string.h>
#include <strings.h>

static bool has_tag(const struct zone_entry *e, const struct hs_instance *in)
{
    const struct hs_listing *l = hs_topo_listing(e->topo, in->node);
    if (l == NULL)
        return false;
    struct hs_fields f = l->definitions->v[in->index].fields;
    for (const char *tag; (tag = hs_fields_next(&f, "tag=")) != NULL;)
        if (strncasecmp(tag, e->tag, e->tag_n) == 0 && tag[e->tag_n] == '\0')
            return true;
    return false;
}

static bool is_in_service(const struct zone_entry *e, uint32_t i)
{
    if (e->service == NULL)
        return e->v == &e->literal || hs_catalog_is_in_service(&e->topo->nodes[e->v[i].node]);
    return hs_instance_state(e->service, &e->v[i]) == HS_INSTANCE_PASSING &&
           (e->tag_n == 0 || has_tag(e, &e->v[i]));
}

static bool has_same_address(const struct zone_entry *e, const struct hs_instance *a,
                             const struct hs_instance *b)
{
    return a->ipv4 == b->ipv4 && (a->ipv4 != 0 || strcmp(hs_instance_address(e->topo, a),
                                                         hs_instance_address(e->topo, b)) == 0);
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

/* The name of a tag exists while some instance has the tag, in whatever state. */
static bool find_service(struct zone_entry *e, const char *name, size_t name_n)
{
    char label[HS_SERVICE_NAME_SIZE] = "";
    memcpy(label, name, hs_services_is_label(name, name_n) ? name_n : 0);
    e->service = hs_catalog_find(e->topo, label);
    if (e->service == NULL)
        return false;
    const struct hs_instances *all = &e->service->instances;
    bool exists = e->tag_n == 0;
    for (uint32_t i = 0; i < all->n && !exists; i++)
        exists = has_tag(e, &all->v[i]);
    e->v = all->v;
    e->n = exists && hs_catalog_passing(e->service) > 0 ? all->n : 0;
    return exists;
}

/* The n bytes of `name` are the labels before ".service". */
static bool find_tagged(struct zone_entry *e, const char *name, size_t n)
{
    const char *dot = memrchr(name, '.', n), *end = name + n;
    if (dot == NULL)
        return name[0] == '_' || find_service(e, name, n); /* _TAG.service is an ancestor */
    if (name[0] != '_' || dot[1] != '_') {
        e->tag = name;
        e->tag_n = (size_t)(dot - name);
        return find_service(e, dot + 1, (size_t)(end - dot - 1));
    }
    e->tag = dot + 2;
    e->tag_n = (size_t)(end - e->tag);
    if (e->tag_n == 0)
        return false;
    if (e->tag_n == strlen("tcp") && memcmp(e->tag, "tcp", e->tag_n) == 0)
        e->tag_n = 0;
    return find_service(e, name + 1, (size_t)(dot - name - 1));
}

/* SRV records name an instance's own address by its hexadecimal digits. */
static bool find_literal(struct zone_entry *e, const char *name, size_t n)
{
    static const char digits[] = "0123456789abcdef";
    uint8_t *bytes = e->literal_ipv6;
    if (strspn(name, digits) != n ||
        (n != 2 * sizeof(uint32_t) && n != 2 * sizeof(e->literal_ipv6)))
        return false;
    for (size_t i = 0; i < n; i++)
        bytes[i / 2] = (uint8_t)(bytes[i / 2] << 4 | (strchr(digits, name[i]) - digits));
    e->literal.is_ipv6 = n != 2 * sizeof(uint32_t);
    if (!e->literal.is_ipv6)
        memcpy(&e->literal.ipv4, bytes, sizeof(uint32_t));
    e->v = &e->literal;
    e->n = 1;
    return e->literal.is_ipv6 || e->literal.ipv4 != 0;
}

/* Removes the last label from the *n bytes of the name, if that label is `label`. */
static bool strip(const char *name, size_t *n, const char *label)
{
    size_t label_n = strlen(label);
    if (label_n == 0 || *n < label_n || strncasecmp(name + *n - label_n, label, label_n) != 0 ||
        (*n > label_n && name[*n - label_n - 1] != '.'))
        return false;
    *n -= label_n + (*n > label_n);
    return true;
}

static bool find(struct zone_entry *e, const char *name, size_t n)
{
    bool exists = n == 0;
    if (strip(name, &n, "service"))
        return n == 0 || find_tagged(e, name, n);
    if (strip(name, &n, "addr"))
        return n == 0 || find_literal(e, name, n);
    if (!strip(name, &n, "node"))
        return exists;
    if (n > 0)
        e->v = hs_catalog_members(e->topo, name, n, &e->n, &exists);
    return n == 0 || exists;
}

bool zone_find(const struct hs_topo *t, const char *name, const char *datacenter,
               struct zone_entry *e)
{
    size_t n = strlen(name);
    *e = (struct zone_entry){.topo = t};
    if (find(e, name, n))
        return true;
    *e = (struct zone_entry){.topo = t};
    return strip(name, &n, datacenter) && find(e, name, n);
}
