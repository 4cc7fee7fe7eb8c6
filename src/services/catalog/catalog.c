/* catalog.c - a catalog's memory, its orders, and look-ups by binary search. */
#include "catalog_int.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <string.h>

/* ---- memory ---- */

struct hs_catalog_service *catalog_service_create(const char *name, size_t n)
{
    struct hs_catalog_service *s = hs_alloc(sizeof(*s) + n + 1);
    if (s != NULL)
        memcpy(s->name, name, n);
    return s;
}

void catalog_service_destroy(struct hs_catalog_service *s)
{
    hs_free(s->instances.v);
    hs_free(s);
}

void hs_catalog_destroy(struct hs_catalog *c)
{
    if (c == NULL)
        return;
    for (uint32_t i = 0; i < c->services_n; i++)
        catalog_service_destroy(c->services[i]);
    hs_free(c->services);
    hs_free(c->names.v);
    hs_free(c->alerts);
    hs_free(c);
}

/* Gives the list a copy of the array that it shares with its original. */
static bool own_list(struct hs_instances *list)
{
    const struct hs_instance *shared = list->v;
    if (list->max == 0)
        return true;
    list->v = hs_alloc_raw(list->max * sizeof(list->v[0]));
    if (list->v != NULL)
        memcpy(list->v, shared, list->n * sizeof(list->v[0]));
    return list->v != NULL;
}

struct hs_catalog *hs_catalog_clone(const struct hs_catalog *c)
{
    struct hs_catalog *copy = hs_alloc(sizeof(*copy));
    if (copy == NULL)
        return NULL;
    *copy = *c;
    copy->services_n = 0;
    copy->services = hs_alloc_raw((c->services_n + 1) * sizeof(struct hs_catalog_service *));
    copy->alerts = hs_alloc_raw((c->alerts_max + 1) * sizeof(c->alerts[0]));
    bool ok = own_list(&copy->names) && copy->services != NULL && copy->alerts != NULL;
    if (ok && c->alerts_max > 0)
        memcpy(copy->alerts, c->alerts, c->alerts_max * sizeof(c->alerts[0]));
    for (uint32_t i = 0; ok && i < c->services_n; i++) {
        const struct hs_catalog_service *from = c->services[i];
        struct hs_catalog_service *s = catalog_service_create(from->name, strlen(from->name));
        if (s != NULL) {
            memcpy(s, from, offsetof(struct hs_catalog_service, name));
            copy->services[copy->services_n++] = s;
        }
        ok = s != NULL && own_list(&s->instances);
    }
    if (ok)
        return copy;
    hs_catalog_destroy(copy);
    return NULL;
}

/* ---- services ---- */

/* The lanes are independent, so the processor mixes their words at the same time. */
uint64_t hs_catalog_hash(uint64_t hash, const char *p, size_t n)
{
    enum { LANES = 4, WORD = sizeof(uint64_t), BLOCK = LANES * WORD };
    uint64_t lanes[LANES] = {0};
    for (; n >= BLOCK; p += BLOCK, n -= BLOCK)
        for (size_t i = 0; i < LANES; i++)
            lanes[i] = hs_wire_mix(lanes[i], hs_get64((const uint8_t *)p + i * WORD));
    for (size_t i = 0; i < LANES; i++)
        hash = hs_wire_mix(hash, lanes[i]);
    return hs_wire_mix(hash, hs_hash(p, n));
}

int catalog_order_instances(const struct hs_topo *t, const struct hs_instance *a,
                            const struct hs_instance *b)
{
    if (a->ipv4 != 0 && b->ipv4 != 0 && a->ipv4 != b->ipv4) /* the same order, without the nodes */
        return ntohl(a->ipv4) < ntohl(b->ipv4) ? -1 : 1;
    int order = strverscmp(hs_instance_address(t, a), hs_instance_address(t, b));
    if (order == 0)
        order = a->port - b->port;
    if (order == 0)
        order = memcmp(&t->nodes[a->node].id, &t->nodes[b->node].id, HS_ID_LEN);
    return order != 0           ? order
           : a->node != b->node ? a->node - b->node
                                : (int)a->index - (int)b->index;
}

int catalog_compare_name(const struct hs_catalog_service *s, const char *name, size_t n)
{
    int order = strncmp(s->name, name, n);
    return order != 0 ? order : s->name[n] != '\0';
}

uint32_t catalog_bisect(const struct hs_catalog *c, uint32_t low, const char *name, size_t n)
{
    for (uint32_t high = c->services_n; low < high;) {
        uint32_t middle = (low + high) / 2;
        if (catalog_compare_name(c->services[middle], name, n) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static int to_lower(char c)
{
    return tolower((unsigned char)c);
}

const struct hs_catalog_service *const *hs_catalog_select(const struct hs_topo *t, const char *name,
                                                          uint32_t *n)
{
    const struct hs_catalog *c = t->catalog;
    char lower[HS_SERVICE_NAME_SIZE] = "";
    uint32_t first = 0;
    *n = c != NULL ? c->services_n : 0;
    if (*n == 0)
        return NULL;
    if (name != NULL) {
        size_t len = strnlen(name, sizeof(lower));
        for (size_t i = 0; len < sizeof(lower) && i < len; i++)
            lower[i] = (char)to_lower(name[i]);
        first = catalog_bisect(c, 0, lower, strlen(lower));
        *n = first < c->services_n && strcmp(c->services[first]->name, lower) == 0;
    }
    return (const struct hs_catalog_service *const *)c->services + first;
}

const struct hs_catalog_service *hs_catalog_find(const struct hs_topo *t, const char *name)
{
    uint32_t n;
    const struct hs_catalog_service *const *found = hs_catalog_select(t, name, &n);
    return n > 0 ? found[0] : NULL;
}

size_t hs_catalog_work(const struct hs_catalog_service *const *services, uint32_t n,
                       const struct hs_tag_keys *keys, size_t enough)
{
    enum { SERVICE_ENTRIES = 4 }; /* each service is a cache miss, unlike its entries */
    size_t listed_n = 0, skipped_n = 0;
    for (uint32_t i = 0; i < n && listed_n + skipped_n / HS_CATALOG_SCAN_PART <= enough; i++) {
        const struct hs_instances *list = &services[i]->instances;
        if (keys->n == 0)
            listed_n += list->n;
        else if (!hs_service_may_have_tags(services[i], keys))
            skipped_n += SERVICE_ENTRIES;
        else
            for (const struct hs_instance *in = list->v; in < list->v + list->n; in++)
                ++*(hs_instance_may_have_tags(in, keys) ? &listed_n : &skipped_n);
    }
    return listed_n + skipped_n / HS_CATALOG_SCAN_PART;
}

enum hs_standing catalog_member_standing(const struct hs_topo_node *n)
{
    enum hs_member_state state = hs_topo_member_state(n);
    if (state == HS_MEMBER_OK)
        return HS_STANDING_READY;
    if (n->is_kept)
        return HS_STANDING_KEPT;
    return n->is_unstable && state == HS_MEMBER_PFAIL ? HS_STANDING_HELD_DOWN : HS_STANDING_DOWN;
}

enum hs_standing catalog_standing(const struct hs_topo_node *n, uint16_t result)
{
    enum hs_standing member = catalog_member_standing(n);
    bool is_drained = n->is_drained || result == HS_CHECK_MAINTENANCE;
    bool is_damped = !is_drained && hs_services_is_damped(result);
    if (!is_drained && result == HS_CHECK_PASSED)
        return member;
    if (is_damped && member != HS_STANDING_KEPT)
        return member == HS_STANDING_READY ? HS_STANDING_DAMPED : member;
    if (!hs_catalog_is_in_service(n))
        return HS_STANDING_DOWN;
    if (!is_drained && member == HS_STANDING_READY && hs_services_is_warning(result))
        return HS_STANDING_WARNING;
    return is_drained ? HS_STANDING_DRAINED : HS_STANDING_FAILING;
}

const char *hs_catalog_state_name(enum hs_instance_state state)
{
    static const char *const names[] = {"passing", "failing", "drained", "down"};
    HS_ASSERT(state <= HS_INSTANCE_DOWN);
    return names[state];
}

bool hs_catalog_instance_at(const struct hs_topo *t, uint32_t node, uint32_t index,
                            struct hs_service *s)
{
    const struct hs_listing *l = hs_topo_listing(t, node);
    if (l == NULL)
        return hs_services_at(hs_topo_services(&t->nodes[node]), index, s);
    if (index >= l->definitions->n)
        return false;
    const struct hs_definition *d = &l->definitions->v[index];
    const char *key = hs_definition_key(d);
    memcpy(s->name, key, strlen(key) + 1);
    s->port = d->port;
    s->result = hs_definition_result(d, l->results);
    return true;
}

bool hs_catalog_describe(const struct hs_topo *t, uint32_t node, uint32_t index,
                         struct hs_description *out)
{
    const struct hs_listing *l = hs_topo_listing(t, node);
    if (!hs_catalog_instance_at(t, node, index, &out->service))
        return false;
    if (l != NULL) {
        out->definition = l->definitions->v[index];
        out->results = l->results + out->definition.first_check;
        return true;
    }
    const char *list = hs_topo_services(&t->nodes[node]);
    hs_definition_read(hs_definition_of_plain(list, index, out->plain), &out->definition);
    out->results = &out->service.result;
    return true;
}

/* A definition lies behind three pointers, and each is a cache miss in a large fleet. In this short
 * loop the misses of several instances overlap. */
void hs_catalog_read_ahead(const struct hs_topo *t, const struct hs_instance *v, uint32_t n,
                           uint32_t i)
{
    enum { BATCH = 16 };
    for (uint32_t k = i; i % BATCH == 0 && k < i + BATCH && k < n; k++) {
        const struct hs_listing *l = hs_topo_listing(t, v[k].node);
        __builtin_prefetch(t->nodes[v[k].node].ip);
        __builtin_prefetch(t->nodes[v[k].node].nodename);
        __builtin_prefetch(t->nodes[v[k].node].tags);
        if (l == NULL)
            continue;
        struct hs_fields fields = l->definitions->v[v[k].index].fields;
        __builtin_prefetch(fields.p);
        __builtin_prefetch(fields.p + (fields.end - fields.p) / 2);
        __builtin_prefetch(fields.end - 1);
    }
}

/* ---- the names of members ---- */

struct name {
    const char *text;
    size_t n;
};

static struct name name_of(const struct hs_topo *t, const struct hs_instance *in)
{
    const struct hs_topo_node *n = &t->nodes[in->node];
    return in->port == NAME_BY_ID ? (struct name){n->id.hex, HS_CATALOG_ID_LEN}
                                  : (struct name){n->nodename, strlen(n->nodename)};
}

uint32_t catalog_name_hash(const struct hs_topo *t, const struct hs_instance *in)
{
    struct name name = name_of(t, in);
    uint64_t hash = 0;
    for (size_t i = 0; i < name.n; i++)
        hash = hs_wire_mix(hash, (uint64_t)to_lower(name.text[i]));
    return (uint32_t)hash;
}

/* Compares from the end, with the dot before any other byte. The descendants of a name therefore
 * follow that name directly. Returns 0 if one name ends with the other. */
static int compare_ends(struct name a, struct name b)
{
    for (size_t i = 1; i <= a.n && i <= b.n; i++) {
        int x = to_lower(a.text[a.n - i]), y = to_lower(b.text[b.n - i]);
        if (x != y)
            return (x == '.' ? 0 : x) - (y == '.' ? 0 : y);
    }
    return 0;
}

static int compare_names(struct name a, struct name b)
{
    int order = compare_ends(a, b);
    return order != 0 ? order : (int)a.n - (int)b.n;
}

int catalog_order_names(const struct hs_topo *t, const struct hs_instance *a,
                        const struct hs_instance *b)
{
    int order = compare_names(name_of(t, a), name_of(t, b));
    if (order == 0)
        order = strcmp(hs_catalog_address(t, a->node), hs_catalog_address(t, b->node));
    return order != 0 ? order : a->node != b->node ? a->node - b->node : a->port - b->port;
}

/* The first element for which compare_names(its name, name) is at least `order`. */
static uint32_t bisect_names(const struct hs_topo *t, struct name name, int order)
{
    const struct hs_instances *all = &t->catalog->names;
    uint32_t low = 0;
    for (uint32_t high = all->n; low < high;) {
        uint32_t middle = (low + high) / 2;
        if (compare_names(name_of(t, &all->v[middle]), name) < order)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

const struct hs_instance *hs_catalog_members(const struct hs_topo *t, const char *name,
                                             size_t name_n, uint32_t *n, bool *exists)
{
    struct name wanted = {name, name_n};
    uint32_t first = t->catalog != NULL ? bisect_names(t, wanted, 0) : 0;
    *n = 0;
    *exists = false;
    if (t->catalog == NULL || first == t->catalog->names.n)
        return NULL;
    struct name next = name_of(t, &t->catalog->names.v[first]);
    *n = bisect_names(t, wanted, 1) - first;
    *exists = *n > 0 || (next.n > name_n && compare_ends(next, wanted) == 0 &&
                         next.text[next.n - name_n - 1] == '.');
    return t->catalog->names.v + first;
}

static bool has_namesake(const struct hs_topo *t, uint32_t node, bool at_same_address)
{
    const struct hs_topo_node *own = &t->nodes[node];
    uint32_t n;
    bool exists;
    const struct hs_instance *v =
        hs_catalog_members(t, own->nodename, strlen(own->nodename), &n, &exists);
    for (uint32_t i = 0; i < n; i++) {
        const struct hs_topo_node *other = &t->nodes[v[i].node];
        if (other != own && hs_catalog_is_in_service(other) &&
            (!at_same_address || (strcmp(other->ip, own->ip) == 0 && other->cport == own->cport)))
            return true;
    }
    return false;
}

bool hs_catalog_has_namesake(const struct hs_topo *t, uint32_t node)
{
    return has_namesake(t, node, false);
}

bool hs_catalog_is_replaced(const struct hs_topo *t, uint32_t node)
{
    return !hs_catalog_is_in_service(&t->nodes[node]) && has_namesake(t, node, true);
}

/* The n namesakes are sorted by address. */
static uint64_t hash_replaced(const struct hs_topo *t, const struct hs_instance *v, uint32_t n)
{
    uint64_t sum = 0;
    for (uint32_t i = 0; i < n; i++) {
        const char *ip = t->nodes[v[i].node].ip;
        bool shares_address = (i > 0 && strcmp(t->nodes[v[i - 1].node].ip, ip) == 0) ||
                              (i + 1 < n && strcmp(t->nodes[v[i + 1].node].ip, ip) == 0);
        if (shares_address && hs_catalog_is_replaced(t, v[i].node))
            sum += hs_wire_mix(hs_wire_id_hash(0, t->nodes[v[i].node].id.hex), 1);
    }
    return sum;
}

uint64_t hs_catalog_namesakes(const struct hs_topo *t)
{
    const struct hs_instances *all = &t->catalog->names;
    uint64_t sum = 0;
    for (uint32_t first = 0, end = 0; first + 1 < all->n; first = end) {
        if (all->v[first].name_hash != all->v[first + 1].name_hash) {
            end++;
            continue;
        }
        struct name name = name_of(t, &all->v[first]);
        uint32_t in_service_n = 0;
        for (; end < all->n && compare_names(name_of(t, &all->v[end]), name) == 0; end++)
            in_service_n += hs_catalog_is_in_service(&t->nodes[all->v[end].node]);
        sum += hash_replaced(t, all->v + first, end - first);
        for (uint32_t i = first; i < end; i++) {
            const struct hs_topo_node *n = &t->nodes[all->v[i].node];
            if (in_service_n > (hs_catalog_is_in_service(n) ? 1U : 0U))
                sum += hs_wire_id_hash(0, n->id.hex);
        }
    }
    return sum;
}
