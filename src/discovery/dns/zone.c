/* zone.c - maps names to the catalog.
 *
 *     SERVICE.service   _SERVICE._tcp.service   NAME.node   ID.node
 *     TAG.SERVICE.service   _SERVICE._TAG.service   HEX.addr   _SERVICE._TAG
 *
 * The name of the cluster may follow each of these, as a datacenter does in Consul's names.
 * Every ancestor of such a name exists too. A resolver that gets NXDOMAIN for an ancestor may
 * conclude that nothing exists below it (RFC 8020).
 */
#include "zone.h"

#include <arpa/inet.h>
#include <string.h>
#include <strings.h>

/* ---- the answer to a name ---- */

static bool is_wanted(const void *entry, const struct hs_instance *in)
{
    const struct zone_entry *e = entry;
    return zone_may_want(e, in) &&
           (e->tag_n == 0 || hs_instance_has_tag(e->query.topo, in, e->tag, e->tag_n));
}

void zone_select(struct zone_entry *e, enum zone_family family, struct hs_zone_memory *memories,
                 hs_mono now)
{
    struct hs_query *q = &e->query;
    e->family = family;
    q->filter = family != ZONE_ANY || e->tag_n > 0 ? is_wanted : NULL;
    q->ctx = e;
    if (memories != NULL && q->service != NULL) {
        q->key = hs_wire_mix(hs_hash(q->service->name, strlen(q->service->name)) + family,
                             e->tag_n > 0 ? hs_hash(e->tag, e->tag_n) : 0);
        q->zone_memory = &memories[q->key % ZONE_MEMORIES];
        q->now = now;
    }
    e->selection = hs_select(q);
}

static bool has_same_address(const struct hs_topo *t, const struct hs_instance *a,
                             const struct hs_instance *b)
{
    return a->ipv4 == b->ipv4 &&
           (a->ipv4 != 0 || strcmp(hs_instance_address(t, a), hs_instance_address(t, b)) == 0);
}

/* The candidates are sorted by address and port, so a duplicate follows its original. */
enum hs_rank zone_rank(const struct zone_entry *e, uint32_t i, bool by_address)
{
    const struct hs_instance *v = e->selection.v;
    if (v == &e->literal)
        return is_wanted(e, v) ? HS_RANK_REACHABLE : HS_RANK_OMITTED;
    enum hs_rank rank = hs_selection_rank(&e->selection, &v[i]);
    for (uint32_t k = i; rank != HS_RANK_OMITTED && k-- > 0 &&
                         (by_address || v[k].port == v[i].port) &&
                         has_same_address(e->query.topo, &v[k], &v[i]);)
        if (hs_selection_rank(&e->selection, &v[k]) != HS_RANK_OMITTED)
            return HS_RANK_OMITTED;
    return rank;
}

/* ---- from a name to its candidates ---- */

/* Whether the entry's tag is a tag of the instance, or the labels after a dot in such a tag. */
static bool ends_a_tag(const struct zone_entry *e, const struct hs_instance *in)
{
    struct hs_fields at = {NULL, NULL};
    for (const char *tag; (tag = hs_instance_next_tag(e->query.topo, in, &at)) != NULL;) {
        size_t n = strlen(tag);
        if ((n == e->tag_n || (n > e->tag_n && tag[n - e->tag_n - 1] == '.')) &&
            strncasecmp(tag + n - e->tag_n, e->tag, e->tag_n) == 0)
            return true;
    }
    return false;
}

/* The name of a tag exists while some instance has the tag, in whatever state. */
static bool find_service(struct zone_entry *e, const char *name, size_t name_n)
{
    char label[HS_SERVICE_NAME_SIZE] = "";
    if (name_n >= sizeof(label) || memchr(name, '.', name_n) != NULL)
        return false;
    memcpy(label, name, name_n);
    const struct hs_catalog_service *s = hs_catalog_find(e->query.topo, label);
    bool exists = s != NULL && e->tag_n == 0;
    e->tag_key = hs_tag_key(e->tag, e->tag_n);
    for (uint32_t i = 0; s != NULL && i < s->instances.n && !exists; i++)
        exists = hs_instance_may_have_tag(&s->instances.v[i], e->tag_key) &&
                 ends_a_tag(e, &s->instances.v[i]);
    e->query.service = exists ? s : NULL;
    return exists;
}

/* _SERVICE._TAG as in RFC 2782, or its ancestor _TAG. */
static bool find_underscored(struct zone_entry *e, const char *name, size_t n)
{
    const char *dot = memchr(name, '.', n);
    if (name[0] != '_' || dot == NULL)
        return name[0] == '_';
    if (dot[1] != '_' || dot + 2 >= name + n)
        return false;
    e->tag = dot + 2;
    e->tag_n = (size_t)(name + n - e->tag);
    if (e->tag_n == strlen("tcp") && memcmp(e->tag, "tcp", e->tag_n) == 0)
        e->tag_n = 0;
    return find_service(e, name + 1, (size_t)(dot - name - 1));
}

/* The n bytes of `name` are the labels before ".service". */
static bool find_tagged(struct zone_entry *e, const char *name, size_t n)
{
    const char *dot = memrchr(name, '.', n), *service = dot != NULL ? dot + 1 : name;
    e->tag = name;
    e->tag_n = dot != NULL ? (size_t)(dot - name) : 0;
    return find_service(e, service, (size_t)(name + n - service)) ||
           (service[0] == '_' && find_underscored(e, name, n));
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
    e->query.members = &e->literal;
    e->query.members_n = e->literal.is_ipv6 || e->literal.ipv4 != 0;
    return e->query.members_n > 0;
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
        return exists || find_underscored(e, name, n);
    if (n > 0)
        e->query.members = hs_catalog_resolve(e->query.topo, name, n, &e->query.members_n, &exists);
    return n == 0 || exists;
}

bool zone_find(const struct hs_topo *t, const char *name, const char *datacenter,
               struct zone_entry *e)
{
    size_t n = strlen(name);
    *e = (struct zone_entry){.query.topo = t};
    if (find(e, name, n))
        return true;
    *e = (struct zone_entry){.query.topo = t, .datacenter = datacenter};
    return strip(name, &n, datacenter) && find(e, name, n);
}

bool zone_names_api(const char *name, const char *datacenter)
{
    static const char api[] = "consul.service";
    if (strncmp(name, api, strlen(api)) != 0)
        return false;
    name += strlen(api);
    return name[0] == '\0' || (name[0] == '.' && strcasecmp(name + 1, datacenter) == 0);
}

bool zone_find_address(const struct hs_topo *t, const char *ip, struct zone_entry *e)
{
    *e = (struct zone_entry){.query = {.topo = t, .members = &e->literal}};
    e->literal.is_ipv6 = inet_pton(AF_INET6, ip, e->literal_ipv6) == 1;
    e->query.members_n = e->literal.is_ipv6 || inet_pton(AF_INET, ip, &e->literal.ipv4) == 1;
    return e->query.members_n > 0;
}
