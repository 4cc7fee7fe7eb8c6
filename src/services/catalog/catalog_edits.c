/* catalog_edits.c - turns a changed member into edits: old instances go, and new instances come. */
#include "catalog_edits.h"

#include "hearsay/self_report.h"

#include <arpa/inet.h>
#include <string.h>

enum { EDITS_MIN = 32 };

_Static_assert(HS_INSTANCES_MAX <= UINT8_MAX + 1, "an index fits");
_Static_assert(HS_STANDING_DOWN == 7, "the last standing is the mask of its three bits");

static void add_edit(struct update *u, struct edit e)
{
    if (u->edits_n == u->edits_max) {
        uint32_t max = u->edits_max > 0 ? 2 * u->edits_max : EDITS_MIN;
        struct edit *more = hs_alloc_raw(max * sizeof(*more));
        u->has_failed = u->has_failed || more == NULL;
        if (more == NULL)
            return;
        if (u->edits_n > 0)
            memcpy(more, u->edits, u->edits_n * sizeof(*more));
        hs_free(u->edits);
        u->edits = more;
        u->edits_max = max;
    }
    u->edits[u->edits_n++] = e;
}

static uint64_t hash_text(uint64_t hash, const char *text)
{
    return hs_wire_mix(hash, hs_hash(text, strlen(text)));
}

static void set_address(struct hs_instance *in, const char *address)
{
    in->is_ipv6 = strchr(address, ':') != NULL;
    in->ipv4 = 0;
    (void)inet_pton(AF_INET, address, &in->ipv4);
}

static struct hs_instance instance_at(const struct hs_topo *t, uint32_t node, uint16_t port)
{
    struct hs_instance in = {.node = (uint16_t)node, .port = port};
    set_address(&in, hs_catalog_address(t, node));
    return in;
}

/* Whether a line of a plain list says as much. */
static bool is_plain(const struct hs_definition *d)
{
    enum { PLAIN_FIELDS = 4 }; /* service, id, port and check */
    return hs_definition_key(d) == d->name && strcmp(d->id, d->name) == 0 &&
           strcmp(hs_fields_get(d->fields, "check=service:", ""), d->id) == 0 &&
           hs_fields_count(d->fields, "") == PLAIN_FIELDS;
}

/* Adds what a definition says beyond the name and the port. A plain instance keeps its digest when
 * another instance makes its member switch to definitions. */
static void add_definition(struct hs_catalog *c, struct edit *e, const struct hs_listing *l)
{
    const struct hs_definition *d = &l->definitions->v[e->in.index];
    e->service = hs_definition_key(d);
    if (is_plain(d))
        return;
    e->in.has_address = d->address[0] != '\0';
    if (e->in.has_address)
        set_address(&e->in, d->address);
    e->definition_digest =
        hs_catalog_hash(e->definition_digest, d->fields.p, (size_t)(d->fields.end - d->fields.p));
    e->digest = hs_wire_mix(e->digest, e->definition_digest);
    for (uint32_t i = 0; i < d->checks_n; i++)
        e->digest = hs_wire_mix(e->digest, l->results[d->first_check + i]);
    struct hs_fields rest = d->fields;
    for (const char *tag; (tag = hs_fields_next(&rest, "tag=")) != NULL;) {
        uint64_t key = hs_tag_key(tag, strlen(tag));
        e->in.tag_bits |= hs_tag_bits(key, e->in.node);
        e->service_tag_bits |= hs_service_tag_bits(key);
        c->tag_digests[hs_tag_digest_ix(e->service, key)] +=
            (uint32_t)(e->is_added ? e->digest : 0 - e->digest);
    }
}

/* Whether the instance has kept its index, its definition and its results. */
static bool is_unchanged(const struct hs_listing *a, const struct hs_listing *b, uint32_t i)
{
    if (a == NULL || b == NULL || i >= a->definitions->n || i >= b->definitions->n)
        return false;
    const struct hs_definition *d = &a->definitions->v[i], *e = &b->definitions->v[i];
    return (d == e || hs_fields_equal(d->fields, e->fields)) &&
           memcmp(a->results + d->first_check, b->results + e->first_check,
                  d->checks_n * sizeof(a->results[0])) == 0;
}

/* Leaves out the instances that the listing `other` has unchanged. That listing may be NULL. */
static void edit_instances(struct update *u, const struct hs_topo *t, uint32_t node, bool is_added,
                           const struct hs_listing *other)
{
    const struct hs_topo_node *n = &t->nodes[node];
    const struct hs_listing *l = hs_topo_listing(t, node);
    const char *line = hs_topo_services(n), *at = line;
    struct hs_service s;
    if (line[0] == '\0')
        return;
    struct hs_instance in = instance_at(t, node, 0);
    uint64_t host = hash_text(hs_wire_id_hash(0, n->id.hex), hs_catalog_address(t, node));
    uint64_t member = hash_text(hash_text(host, n->nodename), hs_topo_tags(n)) + n->is_drained;
    member = hash_text(hash_text(member, catalog_zone(n)), hs_self_report_of(n).release);
    for (uint32_t i = 0; l != NULL ? i < l->definitions->n : hs_services_next(&at, &s);
         i++, line = at) {
        if (is_unchanged(l, other, i) || (l != NULL && !hs_catalog_instance_at(t, node, i, &s)))
            continue;
        in.port = s.port;
        in.index = (uint8_t)i;
        in.result = s.result;
        in.standing = catalog_standing(n, s.result) & HS_STANDING_DOWN;
        uint64_t own = (uint64_t)in.standing << 32 | (uint64_t)in.result << 16 | in.port;
        struct edit e = {.service = line,
                         .digest = hs_wire_mix(member, own),
                         .definition_digest = hash_text(hs_wire_mix(host, in.port), s.name),
                         .in = in,
                         .service_n = (uint8_t)strlen(s.name),
                         .is_added = is_added};
        if (l != NULL)
            add_definition(u->catalog, &e, l);
        add_edit(u, e);
    }
}

static struct hs_instance name_at(const struct hs_topo *t, uint32_t node, uint16_t kind)
{
    struct hs_instance in = instance_at(t, node, kind);
    in.name_hash = catalog_name_hash(t, &in);
    return in;
}

static void edit_names(struct update *u, const struct hs_topo *t, uint32_t node, bool is_added)
{
    if (!u->has_names)
        return;
    add_edit(u, (struct edit){"", 0, 0, 0, name_at(t, node, NAME_BY_ID), 0, is_added});
    if (t->nodes[node].nodename[0] != '\0')
        add_edit(u, (struct edit){"", 0, 0, 0, name_at(t, node, NAME_BY_NAME), 0, is_added});
}

/* Whether two states of a member give its instances the same properties. */
static bool is_same_host(const struct hs_topo_node *a, const struct hs_topo_node *b)
{
    return strcmp(hs_topo_tags(a), hs_topo_tags(b)) == 0 && a->is_drained == b->is_drained &&
           strcmp(catalog_zone(a), catalog_zone(b)) == 0 &&
           strcmp(hs_self_report_of(a).release, hs_self_report_of(b).release) == 0 &&
           catalog_member_standing(a) == catalog_member_standing(b);
}

void catalog_edit_member(struct update *u, uint32_t node)
{
    const struct hs_topo *before = u->before, *after = u->after;
    bool was = before != NULL && node < before->nodes_n, is = node < after->nodes_n;
    bool is_same = was && is &&
                   memcmp(&before->nodes[node].id, &after->nodes[node].id, HS_ID_LEN) == 0 &&
                   strcmp(hs_catalog_address(before, node), hs_catalog_address(after, node)) == 0 &&
                   strcmp(before->nodes[node].nodename, after->nodes[node].nodename) == 0;
    bool is_alike = is_same && is_same_host(&before->nodes[node], &after->nodes[node]);
    const struct hs_listing *a = is_alike ? hs_topo_listing(before, node) : NULL;
    const struct hs_listing *b = is_alike ? hs_topo_listing(after, node) : NULL;
    if (is_alike && a == b &&
        (a != NULL || strcmp(hs_topo_services(&before->nodes[node]),
                             hs_topo_services(&after->nodes[node])) == 0))
        return;
    if (was)
        edit_instances(u, before, node, false, b);
    if (is)
        edit_instances(u, after, node, true, a);
    if (was && !is_same)
        edit_names(u, before, node, false);
    if (is && !is_same)
        edit_names(u, after, node, true);
}
