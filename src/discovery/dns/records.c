/* records.c - writes as many records as fit into a reply.
 *
 * Answers have priority over additional records, and only a missing answer sets the TC bit. Every
 * TTL is 0, because the server is local and a cache would only delay changes. Every name ends in a
 * pointer into the question, so the records are written directly. Building them as ldns objects
 * takes ten allocations each, and more time than all the rest of a query.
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

static void put_node_labels(struct reply *r, const struct hs_topo *t, uint16_t node)
{
    ldns_buffer_write_u8(r->out, HS_CATALOG_ID_LEN);
    ldns_buffer_write(r->out, t->nodes[node].id.hex, HS_CATALOG_ID_LEN);
    ldns_buffer_write(r->out, "\4node", sizeof("node"));
}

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

/* Ends the owner with a pointer to that offset, and writes the fields up to the data. */
static void put_fields(struct reply *r, size_t owner_off, ldns_rr_type type, size_t data_n)
{
    ldns_buffer_write_u16(r->out, (uint16_t)(POINTER | owner_off));
    ldns_buffer_write_u16(r->out, (uint16_t)type);
    ldns_buffer_write_u16(r->out, LDNS_RR_CLASS_IN);
    ldns_buffer_write_u32(r->out, 0);
    ldns_buffer_write_u16(r->out, (uint16_t)data_n);
}

/* Skips a member without an address. False if the reply is full. */
static bool add_address(struct reply *r, ldns_pkt_section section, const struct hs_topo *t,
                        const struct hs_instance *in)
{
    uint8_t bytes[LDNS_IP6ADDRLEN];
    bool is_v4 = in->ipv4 != 0, is_answer = section == LDNS_SECTION_ANSWER;
    size_t len = is_v4 ? LDNS_IP4ADDRLEN : LDNS_IP6ADDRLEN;
    memcpy(bytes, &in->ipv4, sizeof(in->ipv4));
    if (!is_v4 && inet_pton(AF_INET6, hs_catalog_address(t, in->node), bytes) != 1)
        return true;
    if (!begin_record(r, section, (is_answer ? 0U : NODE_LEN) + POINTER_LEN + RECORD_LEN + len))
        return false;
    if (!is_answer)
        put_node_labels(r, t, in->node);
    put_fields(r, is_answer ? LDNS_HEADER_SIZE : r->domain_off,
               is_v4 ? LDNS_RR_TYPE_A : LDNS_RR_TYPE_AAAA, len);
    ldns_buffer_write(r->out, bytes, len);
    return true;
}

static bool has_address(const struct reply *r, const struct zone_entry *e, uint32_t i)
{
    return r->type != (e->v[i].is_ipv6 ? LDNS_RR_TYPE_A : LDNS_RR_TYPE_AAAA) &&
           zone_is_target(e, i, true);
}

/* Many clients use only the first address, so each reply starts at a random target. */
static void add_addresses(struct reply *r, const struct zone_entry *e)
{
    uint32_t first = hs_prng_below(&r->dns->prng, e->n);
    for (int i = 0; i < DRAWS_MAX && !has_address(r, e, first); i++)
        first = hs_prng_below(&r->dns->prng, e->n);
    for (uint32_t k = 0, i = first; k < e->n; k++, i = i + 1 < e->n ? i + 1 : 0)
        if (has_address(r, e, i) && !add_address(r, LDNS_SECTION_ANSWER, e->topo, &e->v[i]))
            return;
}

/* HAProxy uses a truncated reply, and replaces its servers whenever that subset changes. The order
 * is therefore stable on one node, and differs between nodes. RFC 2782 forbids a pointer in the
 * target's name. */
static void add_servers(struct reply *r, const struct zone_entry *e)
{
    const ldns_rdf *domain = r->dns->domain;
    size_t data_n = SRV_NUMBERS_LEN + NODE_LEN + ldns_rdf_size(domain);
    uint64_t first = hs_hash(&e->topo->nodes[0].id, HS_ID_LEN) % UINT16_MAX * e->n / UINT16_MAX;
    for (uint32_t k = 0, i = (uint32_t)first; k < e->n; k++, i = i + 1 < e->n ? i + 1 : 0) {
        if (!zone_is_target(e, i, false))
            continue;
        if (!begin_record(r, LDNS_SECTION_ANSWER, POINTER_LEN + RECORD_LEN + data_n))
            return;
        put_fields(r, LDNS_HEADER_SIZE, LDNS_RR_TYPE_SRV, data_n);
        ldns_buffer_write_u16(r->out, SRV_PRIORITY);
        ldns_buffer_write_u16(r->out, SRV_WEIGHT);
        ldns_buffer_write_u16(r->out, e->v[i].port);
        put_node_labels(r, e->topo, e->v[i].node);
        ldns_buffer_write(r->out, ldns_rdf_data(domain), ldns_rdf_size(domain));
    }
    for (uint32_t i = 0, last = HS_TOPO_NONE; i < e->n; i++) {
        if (e->v[i].node == last || !zone_is_target(e, i, false))
            continue;
        last = e->v[i].node;
        if (!add_address(r, LDNS_SECTION_ADDITIONAL, e->topo, &e->v[i]))
            return;
    }
}

/* Every node is the name server of its own copy of the zone. */
static void put_name_server(struct reply *r, const struct hs_topo *t)
{
    put_node_labels(r, t, 0);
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
    add_address(r, LDNS_SECTION_ADDITIONAL, t, &own);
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

void records_add(struct reply *r, const struct zone_entry *e, bool is_apex)
{
    ldns_rr_type type = r->type;
    if (e->n > 0 && type == LDNS_RR_TYPE_SRV && e->service != NULL)
        add_servers(r, e);
    else if (e->n > 0 &&
             (type == LDNS_RR_TYPE_A || type == LDNS_RR_TYPE_AAAA || type == LDNS_RR_TYPE_ANY))
        add_addresses(r, e);
    else if (is_apex && type == LDNS_RR_TYPE_NS)
        add_name_server(r, e->topo);
    if (LDNS_ANCOUNT(ldns_buffer_begin(r->out)) == 0)
        add_soa(r,
                is_apex && type == LDNS_RR_TYPE_SOA ? LDNS_SECTION_ANSWER : LDNS_SECTION_AUTHORITY,
                e->topo);
}
