/* records.c - writes as many records as fit into a reply.
 *
 * Answers have priority over additional records, and only a missing answer sets the TC bit. Every
 * name in the zone ends in a pointer into the question, so the records are written directly.
 * Building them as ldns objects takes ten allocations each, and more time than all the rest of a
 * query.
 */
#include "dns_int.h"

#include <arpa/inet.h>

enum {
    POINTER = 0xc000,
    POINTER_LEN = 2,
    RECORD_LEN = 10,                                   /* without its owner and its data */
    NODE_LEN = 1 + HS_CATALOG_ID_LEN + sizeof("node"), /* the labels ID.node */
    SRV_PRIORITY = 1,
    SRV_WEIGHT = 1, /* HAProxy sends no traffic to a weight of 0 */
    SRV_NUMBERS_LEN = 6,
    DRAWS_MAX = 32, /* for a first address that is in service */
};

/* Counts a record of `size` bytes. False if it does not fit. */
static bool begin_record(struct reply *r, ldns_pkt_section section, size_t size)
{
    uint8_t *header = ldns_buffer_begin(r->out);
    uint8_t *count = header + LDNS_QDCOUNT_OFF + 2 * (size_t)section;
    if (ldns_buffer_position(r->out) + size > r->size_max) {
        if (section == LDNS_SECTION_ANSWER)
            LDNS_TC_SET(header);
        return false;
    }
    hs_put16(count, (uint16_t)(hs_get16(count) + 1));
    return true;
}

/* The fields between the owner and the data. The TTL of the SOA record bounds how long a resolver
 * keeps a negative answer, which would delay a new instance. */
static void put_type(struct reply *r, ldns_rr_type type, size_t data_n)
{
    enum { CLASS_OFF = 2, TTL_OFF = 4, DATA_LEN_OFF = 8 };
    uint8_t *fields = ldns_buffer_current(r->out);
    ldns_buffer_skip(r->out, RECORD_LEN);
    hs_put16(fields, (uint16_t)type);
    hs_put16(fields + CLASS_OFF, LDNS_RR_CLASS_IN);
    hs_put32(fields + TTL_OFF, type == LDNS_RR_TYPE_SOA ? 0 : r->ttl_s);
    hs_put16(fields + DATA_LEN_OFF, (uint16_t)data_n);
}

/* Ends the owner with a pointer to that offset, and writes the fields up to the data. */
static void put_fields(struct reply *r, size_t owner_off, ldns_rr_type type, size_t data_n)
{
    hs_put16(ldns_buffer_current(r->out), (uint16_t)(POINTER | owner_off));
    ldns_buffer_skip(r->out, POINTER_LEN);
    put_type(r, type, data_n);
}

/* Writes the instance's address, and returns its length: 0 for a host name or for no address. */
static size_t address_of(const struct zone_entry *e, const struct hs_instance *in,
                         uint8_t bytes[LDNS_IP6ADDRLEN])
{
    memcpy(bytes, &in->ipv4, sizeof(in->ipv4));
    if (in->ipv4 != 0)
        return LDNS_IP4ADDRLEN;
    if (in == &e->literal)
        memcpy(bytes, e->literal_ipv6, LDNS_IP6ADDRLEN);
    else if (inet_pton(AF_INET6, hs_instance_address(e->query.topo, in), bytes) != 1)
        return 0;
    return LDNS_IP6ADDRLEN;
}

static bool has_host_name(const struct hs_instance *in)
{
    return in->has_address && in->ipv4 == 0 && !in->is_ipv6;
}

/* The labels that name an instance's address, without the domain or the root. */
struct target {
    uint8_t labels[LDNS_MAX_DOMAINLEN + 1];
    size_t n;
};

static void add_label(struct target *t, const char *label, size_t n)
{
    t->labels[t->n] = (uint8_t)n;
    memcpy(t->labels + t->n + 1, label, n);
    t->n += 1 + n;
}

static void add_labels(struct target *t, const char *name)
{
    for (size_t n; *name != '\0'; name += n + (name[n] == '.'))
        add_label(t, name, n = strcspn(name, "."));
}

/* ID.node for a member's address, HEX.addr for an instance's own address, or its host name. A query
 * with the datacenter may come from another region, whose resolver forwards only such names. */
static void read_target(const struct zone_entry *e, const struct hs_instance *in, struct target *t)
{
    uint8_t bytes[LDNS_IP6ADDRLEN];
    char hex[2 * LDNS_IP6ADDRLEN + 1];
    t->n = 0;
    if (!in->has_address) {
        add_label(t, e->query.topo->nodes[in->node].id.hex, HS_CATALOG_ID_LEN);
        add_label(t, "node", strlen("node"));
    } else if (has_host_name(in)) {
        add_labels(t, hs_instance_address(e->query.topo, in));
    } else {
        size_t len = address_of(e, in, bytes);
        hs_hex_encode(bytes, len, hex);
        add_label(t, hex, 2 * len);
        add_label(t, "addr", strlen("addr"));
    }
    if (e->datacenter != NULL && !has_host_name(in))
        add_labels(t, e->datacenter);
}

/* Skips an instance without a numeric address. False if the reply is full. */
static bool add_address(struct reply *r, ldns_pkt_section section, const struct zone_entry *e,
                        const struct hs_instance *in)
{
    uint8_t bytes[LDNS_IP6ADDRLEN];
    struct target owner;
    bool is_answer = section == LDNS_SECTION_ANSWER;
    size_t len = address_of(e, in, bytes);
    if (len == 0)
        return true;
    owner.n = 0;
    if (!is_answer)
        read_target(e, in, &owner);
    if (!begin_record(r, section, owner.n + POINTER_LEN + RECORD_LEN + len))
        return false;
    if (!is_answer)
        ldns_buffer_write(r->out, owner.labels, owner.n);
    put_fields(r, is_answer ? r->name_off : r->domain_off,
               len == LDNS_IP4ADDRLEN ? LDNS_RR_TYPE_A : LDNS_RR_TYPE_AAAA, len);
    ldns_buffer_write(r->out, bytes, len);
    return true;
}

static bool is_in_zone(const struct reply *r, const struct target *host)
{
    size_t n = ldns_rdf_size(r->dns->domain) - 1; /* without the root */
    return host->n >= n && strncasecmp((const char *)host->labels + host->n - n,
                                       (const char *)ldns_rdf_data(r->dns->domain), n) == 0;
}

/* The addresses of a host name in another zone. An answer follows that name's CNAME record. False
 * if the reply is full. */
static bool add_host(struct reply *r, ldns_pkt_section section, const struct zone_entry *e,
                     const struct hs_instance *in)
{
    struct target host;
    read_target(e, in, &host);
    const struct host_addresses *all =
        is_in_zone(r, &host) ? NULL : hosts_find(r, hs_instance_address(e->query.topo, in));
    size_t owner_n = section == LDNS_SECTION_ANSWER ? POINTER_LEN : host.n + 1;
    for (uint32_t i = 0; all != NULL && i < all->n; i++) {
        const struct host_address *a = &all->v[i];
        ldns_rr_type type = a->len == LDNS_IP4ADDRLEN ? LDNS_RR_TYPE_A : LDNS_RR_TYPE_AAAA;
        if (section == LDNS_SECTION_ANSWER && r->type != type && r->type != LDNS_RR_TYPE_ANY)
            continue;
        if (!begin_record(r, section, owner_n + RECORD_LEN + a->len))
            return false;
        if (section == LDNS_SECTION_ANSWER) {
            put_fields(r, r->alias_off, type, a->len);
        } else {
            ldns_buffer_write(r->out, host.labels, host.n);
            ldns_buffer_write_u8(r->out, 0);
            put_type(r, type, a->len);
        }
        ldns_buffer_write(r->out, a->bytes, a->len);
    }
    return true;
}

static bool is_kept(const struct hs_instance *in)
{
    return in->standing == HS_STANDING_KEPT;
}

/* Visits the targets of an answer in the order of their ranks, and within a rank from `first` on.
 */
struct walk {
    const struct zone_entry *entry;
    bool by_address;
    uint32_t first, visited_n;
    enum hs_rank rank;
};

static const struct hs_instance *next_target(struct walk *w)
{
    const struct hs_selection *s = &w->entry->selection;
    bool may_have_kept = s->query.service == NULL || s->query.service->kept_n > 0;
    while (w->visited_n < s->n) {
        uint32_t i = w->first + w->visited_n++;
        i -= i >= s->n ? s->n : 0;
        bool has_rank =
            zone_may_want(w->entry, &s->v[i]) && zone_rank(w->entry, i, w->by_address) == w->rank;
        if (w->visited_n == s->n && w->rank == HS_RANK_REACHABLE && may_have_kept) {
            w->rank = HS_RANK_KEPT;
            w->visited_n = 0;
        }
        if (has_rank)
            return &s->v[i];
    }
    return NULL;
}

/* Many clients use only the first address, so each reply starts at a random target. */
static struct walk random_walk(struct reply *r, const struct zone_entry *e)
{
    struct walk w = {.entry = e, .by_address = true};
    for (int i = 0; e->selection.n > 1 && i < DRAWS_MAX; i++) {
        w.first = hs_prng_below(&r->dns->prng, e->selection.n);
        if (zone_rank(e, w.first, true) == HS_RANK_REACHABLE)
            break;
    }
    return w;
}

/* A name with an alias can have no other record, so this needs a host name in every target of the
 * best rank. Returns whether the name is an alias. */
static bool add_alias(struct reply *r, struct zone_entry *e)
{
    zone_select(e, ZONE_ANY, r->zone_memories, r->dns->now);
    struct walk w = random_walk(r, e);
    const struct hs_instance *first = next_target(&w);
    struct target host;
    for (const struct hs_instance *in = first; in != NULL && is_kept(in) == is_kept(first);
         in = next_target(&w))
        if (!has_host_name(in))
            return false;
    if (first == NULL)
        return false;
    read_target(e, first, &host);
    if (!begin_record(r, LDNS_SECTION_ANSWER, POINTER_LEN + RECORD_LEN + host.n + 1))
        return true;
    put_fields(r, r->name_off, LDNS_RR_TYPE_CNAME, host.n + 1);
    r->alias_off = ldns_buffer_position(r->out);
    ldns_buffer_write(r->out, host.labels, host.n);
    ldns_buffer_write_u8(r->out, 0);
    if (!is_in_zone(r, &host)) {
        add_host(r, LDNS_SECTION_ANSWER, e, first);
        r->alias_off = 0;
    }
    return true;
}

static void add_addresses(struct reply *r, struct zone_entry *e)
{
    struct zone_entry whole = *e;
    enum zone_family family = r->type == LDNS_RR_TYPE_A      ? ZONE_IPV4
                              : r->type == LDNS_RR_TYPE_AAAA ? ZONE_IPV6
                                                             : ZONE_NUMERIC;
    zone_select(e, family, r->zone_memories, r->dns->now);
    struct walk w = random_walk(r, e);
    const struct hs_instance *in = next_target(&w);
    if (e->query.service != NULL && (in == NULL || is_kept(in)) && add_alias(r, &whole))
        return;
    while (in != NULL && add_address(r, LDNS_SECTION_ANSWER, e, in))
        in = next_target(&w);
}

static bool has_same_target(const struct zone_entry *e, const struct hs_instance *a,
                            const struct hs_instance *b)
{
    if (a->has_address && b->has_address)
        return strcmp(hs_instance_address(e->query.topo, a),
                      hs_instance_address(e->query.topo, b)) == 0;
    return a->has_address == b->has_address && a->node == b->node;
}

static uint16_t weight_of(const struct zone_entry *e, const struct hs_instance *in)
{
    const struct hs_listing *l = hs_topo_listing(e->query.topo, in->node);
    if (l == NULL)
        return SRV_WEIGHT;
    const char *key = in->standing == HS_STANDING_WARNING ? "weight-warning=" : "weight-passing=";
    return (uint16_t)hs_fields_number(l->definitions->v[in->index].fields, key, SRV_WEIGHT);
}

/* HAProxy uses a truncated reply, and replaces its servers whenever that subset changes. The order
 * is therefore stable on one node, and differs between nodes. RFC 2782 forbids a pointer in the
 * target's name. */
static void add_servers(struct reply *r, struct zone_entry *e)
{
    const ldns_rdf *domain = r->dns->domain;
    struct target target;
    zone_select(e, ZONE_ANY, r->zone_memories, r->dns->now);
    uint64_t place = hs_hash(&e->query.topo->nodes[0].id, HS_ID_LEN) % UINT16_MAX;
    struct walk w = {.entry = e, .first = (uint32_t)(place * e->selection.n / UINT16_MAX)};
    for (const struct hs_instance *in; (in = next_target(&w)) != NULL;) {
        bool is_outside = has_host_name(in);
        read_target(e, in, &target);
        size_t data_n = SRV_NUMBERS_LEN + target.n + (is_outside ? 1 : ldns_rdf_size(domain));
        if (!begin_record(r, LDNS_SECTION_ANSWER, POINTER_LEN + RECORD_LEN + data_n))
            return;
        put_fields(r, r->name_off, LDNS_RR_TYPE_SRV, data_n);
        ldns_buffer_write_u16(r->out, SRV_PRIORITY);
        ldns_buffer_write_u16(r->out, weight_of(e, in));
        ldns_buffer_write_u16(r->out, in->port);
        ldns_buffer_write(r->out, target.labels, target.n);
        if (is_outside)
            ldns_buffer_write_u8(r->out, 0);
        else
            ldns_buffer_write(r->out, ldns_rdf_data(domain), ldns_rdf_size(domain));
    }
    w = (struct walk){.entry = e};
    for (const struct hs_instance *in, *last = NULL; (in = next_target(&w)) != NULL; last = in)
        if ((last == NULL || !has_same_target(e, last, in)) &&
            !(has_host_name(in) ? add_host : add_address)(r, LDNS_SECTION_ADDITIONAL, e, in))
            return;
}

/* Every node is the name server of its own copy of the zone. */
static void put_name_server(struct reply *r, const struct hs_topo *t)
{
    ldns_buffer_write_u8(r->out, HS_CATALOG_ID_LEN);
    ldns_buffer_write(r->out, t->nodes[0].id.hex, HS_CATALOG_ID_LEN);
    ldns_buffer_write(r->out, "\4node", sizeof("node"));
    ldns_buffer_write_u16(r->out, (uint16_t)(POINTER | r->domain_off));
}

static void add_name_server(struct reply *r, const struct hs_topo *t)
{
    if (!begin_record(r, LDNS_SECTION_ANSWER, 2 * POINTER_LEN + RECORD_LEN + NODE_LEN))
        return;
    put_fields(r, r->domain_off, LDNS_RR_TYPE_NS, NODE_LEN + POINTER_LEN);
    put_name_server(r, t);
    struct hs_instance own = {.node = 0};
    (void)inet_pton(AF_INET, hs_catalog_address(t, 0), &own.ipv4);
    add_address(r, LDNS_SECTION_ADDITIONAL, &(struct zone_entry){.query.topo = t}, &own);
}

/* This record fits beside the longest question. */
static void add_soa(struct reply *r, ldns_pkt_section section, const struct hs_topo *t)
{
    static const char mailbox[] = "\12hostmaster";
    /* The serial, refresh, retry and expiry, and the TTL of negative answers. */
    static const uint32_t numbers[] = {1, 3600, 600, 86400, 0};
    size_t data_n = NODE_LEN + sizeof(mailbox) - 1 + 2 * (size_t)POINTER_LEN + sizeof(numbers);
    if (!begin_record(r, section, POINTER_LEN + RECORD_LEN + data_n))
        return;
    put_fields(r, r->domain_off, LDNS_RR_TYPE_SOA, data_n);
    put_name_server(r, t);
    ldns_buffer_write(r->out, mailbox, sizeof(mailbox) - 1);
    ldns_buffer_write_u16(r->out, (uint16_t)(POINTER | r->domain_off));
    for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++)
        ldns_buffer_write_u32(r->out, numbers[i]);
}

void records_add(struct reply *r, struct zone_entry *e, bool is_apex)
{
    ldns_rr_type type = r->type;
    if (type == LDNS_RR_TYPE_SRV && e->query.service != NULL)
        add_servers(r, e);
    else if (type == LDNS_RR_TYPE_A || type == LDNS_RR_TYPE_AAAA || type == LDNS_RR_TYPE_ANY)
        add_addresses(r, e);
    else if (is_apex && type == LDNS_RR_TYPE_NS)
        add_name_server(r, e->query.topo);
    if (LDNS_ANCOUNT(ldns_buffer_begin(r->out)) == 0)
        add_soa(r,
                is_apex && type == LDNS_RR_TYPE_SOA ? LDNS_SECTION_ANSWER : LDNS_SECTION_AUTHORITY,
                e->query.topo);
}
