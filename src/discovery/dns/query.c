/* query.c - validates a query, and turns it into its reply. */
#include "dns_int.h"

#include "hearsay/published.h"

enum {
    BADVERS_HIGH_BITS = 1,
    ALIASES_MAX = 4, /* followed within the zone; also ends a loop of aliases */
};

/* A dot or a NUL inside a label becomes a blank, which matches no name. */
static char text_of(uint8_t byte)
{
    return (char)(byte == '.' || byte == '\0'  ? ' '
                  : byte >= 'A' && byte <= 'Z' ? byte - 'A' + 'a'
                                               : byte);
}

/* Writes the labels before the domain as lower-case text. False if the name is in another zone. */
static bool read_name(const uint8_t *p, size_t size, const ldns_rdf *domain,
                      char out[LDNS_MAX_DOMAINLEN + 1])
{
    const uint8_t *end = p + size;
    size_t n = 0, domain_n = ldns_rdf_size(domain);
    if (size > LDNS_MAX_DOMAINLEN)
        return false;
    for (; (size_t)(end - p) > domain_n; p += 1 + *p) {
        for (size_t i = 1; i <= *p; i++)
            out[n++] = text_of(p[i]);
        out[n++] = '.';
    }
    out[n > 0 ? n - 1 : 0] = '\0';
    return (size_t)(end - p) == domain_n &&
           strncasecmp((const char *)p, (const char *)ldns_rdf_data(domain), domain_n) == 0;
}

/* A stub resolver follows no alias itself, so the reply includes a target within the zone. */
static void follow_aliases(struct reply *r, const struct hs_published *view)
{
    char name[LDNS_MAX_DOMAINLEN + 1];
    struct zone_entry entry;
    for (int i = 0; i < ALIASES_MAX && r->alias_off != 0; i++) {
        r->name_off = r->alias_off;
        r->alias_off = 0;
        if (read_name(ldns_buffer_at(r->out, r->name_off),
                      ldns_buffer_position(r->out) - r->name_off, r->dns->domain, name) &&
            zone_find(view->topo, name, hs_conf_datacenter(&view->conf), &entry))
            records_add(r, &entry, false);
    }
}

/* True for a name that is not of a service. */
static bool has_instances(const struct zone_entry *e)
{
    const struct hs_catalog_service *s = e->query.service;
    return s == NULL || hs_catalog_passing(s) + s->warning_n > 0;
}

/* While no member announces its API, the programs of this host get the local API by that name. */
static bool find_own_api(const struct hs_published *view, const char *name, const union peer *from,
                         struct zone_entry *e)
{
    char ip[HS_IP_LEN];
    bool is_optional;
    const char *at = view->conf.consul_bind;
    bool is_local = from->any.sa_family == AF_INET6
                        ? IN6_IS_ADDR_LOOPBACK(&from->v6.sin6_addr)
                        : ntohl(from->v4.sin_addr.s_addr) >> 24 == IN_LOOPBACKNET;
    if (view->conf.consul_port == 0 || !is_local ||
        !zone_names_api(name, hs_conf_datacenter(&view->conf)))
        return false;
    while (hs_conf_next_address(&at, ip, &is_optional))
        if (hs_conf_is_loopback(ip))
            return zone_find_address(view->topo, ip, e);
    return false;
}

static enum hs_dns_counter resolve(struct reply *r, const struct query *q, const union peer *from)
{
    const struct hs_published *view = r->dns->view;
    char name[LDNS_MAX_DOMAINLEN + 1];
    struct zone_entry entry;
    if (q->class != LDNS_RR_CLASS_IN || r->type == LDNS_RR_TYPE_AXFR ||
        r->type == LDNS_RR_TYPE_IXFR || !read_name(q->name, q->name_n, r->dns->domain, name))
        return HS_DNS_REFUSED;
    if (view != NULL && !hs_conf_client_allows(&view->conf, &from->any))
        return HS_DNS_REFUSED;
    if (view == NULL || !view->topo->has_list || hs_published_is_stale(view, r->dns->now))
        return HS_DNS_SERVFAIL;
    bool exists = zone_find(view->topo, name, hs_conf_datacenter(&view->conf), &entry) ||
                  find_own_api(view, name, from, &entry);
    if (!hs_rights_of(view->topo->standing).denies && !(exists && has_instances(&entry)))
        return HS_DNS_SERVFAIL;
    r->ttl_s = view->conf.dns_ttl_s;
    r->name_off = LDNS_HEADER_SIZE;
    r->domain_off = LDNS_HEADER_SIZE + q->name_n - ldns_rdf_size(r->dns->domain);
    r->zone_memories = view->conf.service_prefer_zone ? r->dns->zone_memories : NULL;
    LDNS_AA_SET(ldns_buffer_begin(r->out));
    records_add(r, &entry, name[0] == '\0');
    follow_aliases(r, view);
    return exists ? HS_DNS_NOERROR : HS_DNS_NXDOMAIN;
}

static size_t size_limit(const struct query *q, size_t reply_max)
{
    size_t offered = q->udp_size;
    if (reply_max == REPLY_TCP_MAX || offered > reply_max)
        return reply_max;
    return offered > REPLY_PLAIN_MAX ? offered : REPLY_PLAIN_MAX;
}

/* HAProxy never repeats a query over TCP, and discards a truncated reply unless that has SRV
 * records. It offers 512 bytes by default, and 8,192 in the usual configuration. Resolvers offer a
 * size in between, or use no EDNS, and they need the TC bit to fetch all addresses. */
static bool stays_on_udp(const struct query *q, size_t reply_max)
{
    return reply_max != REPLY_TCP_MAX && q->has_edns &&
           (q->udp_size <= REPLY_PLAIN_MAX || q->udp_size >= REPLY_PRIVATE_MAX);
}

/* Repeats the question, which preserves the case of its name. */
static enum hs_dns_counter answer(struct reply *r, const struct query *q, const union peer *from,
                                  size_t reply_max)
{
    r->type = q->type;
    r->size_max = size_limit(q, reply_max) - (q->has_edns ? OPT_LEN : 0);
    ldns_buffer_write_u16_at(r->out, LDNS_QDCOUNT_OFF, 1);
    ldns_buffer_write(r->out, q->name, q->name_n);
    ldns_buffer_write_u16(r->out, q->type);
    ldns_buffer_write_u16(r->out, q->class);
    return q->version != 0 ? HS_DNS_NOTIMP : resolve(r, q, from);
}

static void put_header(ldns_buffer *out, const uint8_t *query)
{
    const uint8_t header[LDNS_HEADER_SIZE] = {
        query[0], query[1], LDNS_QR_MASK | (query[2] & (LDNS_OPCODE_MASK | LDNS_RD_MASK)),
        query[3] & LDNS_CD_MASK};
    ldns_buffer_clear(out);
    ldns_buffer_write(out, header, sizeof(header));
}

/* Every reply to a query with EDNS has this record, also an error (RFC 6891, section 7). */
static void put_opt(ldns_buffer *out, const struct query *q, bool is_bad_version)
{
    ldns_buffer_write_u16_at(out, LDNS_ARCOUNT_OFF,
                             (uint16_t)(LDNS_ARCOUNT(ldns_buffer_begin(out)) + 1));
    ldns_buffer_write_u8(out, 0);
    ldns_buffer_write_u16(out, LDNS_RR_TYPE_OPT);
    ldns_buffer_write_u16(out, QUERY_MAX);
    ldns_buffer_write_u8(out, is_bad_version ? BADVERS_HIGH_BITS : 0);
    ldns_buffer_write_u8(out, 0);
    ldns_buffer_write_u16(out, q->wants_dnssec ? EDNS_DO : 0);
    ldns_buffer_write_u16(out, 0);
}

void query_begin(struct hs_dns *d)
{
    hs_lock_take(d->lock);
    d->view = hs_published_begin(d->snapshot, d->reader);
    d->now = (hs_mono){hs_clock_ns() / 1000000};
}

void query_end(struct hs_dns *d)
{
    hs_snapshot_end(d->snapshot, d->reader);
    hs_lock_release(d->lock);
}

size_t query_try(struct hs_dns *d, const union peer *from, const uint8_t *query, size_t n,
                 size_t reply_max, int64_t since_ms)
{
    struct reply r = {.dns = d,
                      .out = d->reply,
                      .may_wait =
                          d->now.ms - since_ms < HOST_WAIT_MS && !atomic_load(&d->is_stopping)};
    /* A reply to a reply could loop between two servers. */
    if (n < LDNS_HEADER_SIZE || LDNS_QR_WIRE(query) != 0) {
        dns_count(d, HS_DNS_DROPPED);
        return 0;
    }
    struct query q = {0};
    ldns_pkt *parsed =
        n > QUERY_MAX || parse_in_place(query, n, &q) ? NULL : parse_with_ldns(query, n, &q);
    enum hs_dns_counter code = HS_DNS_FORMERR;
    put_header(d->reply, query);
    if (q.is_question)
        code = LDNS_OPCODE_WIRE(query) == LDNS_PACKET_QUERY ? answer(&r, &q, from, reply_max)
                                                            : HS_DNS_NOTIMP;
    bool is_bad_version = code == HS_DNS_NOTIMP && q.version != 0;
    uint8_t *header = ldns_buffer_begin(d->reply);
    header[3] |= is_bad_version ? 0 : (uint8_t)code;
    if (q.has_edns)
        put_opt(d->reply, &q, is_bad_version);
    if (parsed != NULL) /* spares the common query a call into the library */
        ldns_pkt_free(parsed);
    HS_ASSERT(ldns_buffer_position(d->reply) <= reply_max);
    if (r.waits)
        return QUERY_WAITS;
    dns_count(d, code);
    if (r.lacks_address)
        dns_count(d, HS_DNS_UNRESOLVED);
    if (LDNS_TC_WIRE(header) != 0)
        dns_count(d, HS_DNS_TRUNCATED);
    if (q.type != LDNS_RR_TYPE_SRV && LDNS_ANCOUNT(header) > 1 && stays_on_udp(&q, reply_max))
        header[2] &= (uint8_t)~LDNS_TC_MASK;
    return ldns_buffer_position(d->reply);
}

size_t query_answer(struct hs_dns *d, const union peer *from, const uint8_t *query, size_t n,
                    size_t reply_max)
{
    return query_try(d, from, query, n, reply_max, d->now.ms - HOST_WAIT_MS);
}
