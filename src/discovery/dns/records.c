/* records.c - adds as many records as fit into a reply.
 *
 * Answers have priority over additional records, and only a missing answer sets the TC bit. Every
 * TTL is 0, because the server is local and a cache would only delay changes.
 */
#include "dns_int.h"

#include <arpa/inet.h>

enum {
    RECORD_LEN = 12, /* without its data; the owner is a pointer into the question */
    SRV_PRIORITY = 1,
    SRV_WEIGHT = 1, /* HAProxy sends no traffic to a weight of 0 */
};

/* NULL if the record does not fit. `size` is an upper bound of its bytes beyond RECORD_LEN. */
static ldns_rr *start_record(struct reply *r, ldns_pkt_section section, const ldns_rdf *owner,
                             ldns_rr_type type, size_t size)
{
    if (RECORD_LEN + size > r->room) {
        ldns_pkt_set_tc(r->packet, ldns_pkt_tc(r->packet) || section == LDNS_SECTION_ANSWER);
        return NULL;
    }
    r->room -= RECORD_LEN + size;
    ldns_rr *rr = ldns_rr_new();
    if (rr != NULL)
        ldns_rr_set_owner(rr, ldns_rdf_clone(owner));
    if (rr == NULL || ldns_rr_owner(rr) == NULL || !ldns_pkt_push_rr(r->packet, section, rr)) {
        ldns_rr_free(rr);
        r->has_failed = true;
        return NULL;
    }
    ldns_rr_set_type(rr, type);
    ldns_rr_set_ttl(rr, 0);
    return rr;
}

static void add_field(struct reply *r, ldns_rr *rr, ldns_rdf *field)
{
    if (field != NULL && ldns_rr_push_rdf(rr, field))
        return;
    ldns_rdf_deep_free(field);
    r->has_failed = true;
}

/* Valid until the next call. */
static const ldns_rdf *name_of(const struct reply *r, uint16_t node)
{
    memcpy(ldns_rdf_data(r->dns->target) + 1, r->topo->nodes[node].id.hex, ZONE_ID_LEN);
    return r->dns->target;
}

/* Skips an address of a family that was not asked for. False if the reply is full. */
static bool add_address(struct reply *r, ldns_pkt_section section, uint16_t node)
{
    const char *ip = hs_catalog_address(r->topo, node);
    uint8_t bytes[LDNS_IP6ADDRLEN];
    bool is_v4 = inet_pton(AF_INET, ip, bytes) == 1, is_answer = section == LDNS_SECTION_ANSWER;
    if ((!is_v4 && inet_pton(AF_INET6, ip, bytes) != 1) ||
        ldns_rr_get_type(r->question) == (is_v4 ? LDNS_RR_TYPE_AAAA : LDNS_RR_TYPE_A))
        return true;
    size_t len = is_v4 ? LDNS_IP4ADDRLEN : LDNS_IP6ADDRLEN;
    ldns_rr *rr =
        start_record(r, section, is_answer ? ldns_rr_owner(r->question) : name_of(r, node),
                     is_v4 ? LDNS_RR_TYPE_A : LDNS_RR_TYPE_AAAA,
                     len + (is_answer ? 0 : ZONE_ID_LEN + sizeof(".node")));
    if (rr != NULL)
        add_field(r, rr,
                  ldns_rdf_new_frm_data(is_v4 ? LDNS_RDF_TYPE_A : LDNS_RDF_TYPE_AAAA, len, bytes));
    return rr != NULL;
}

/* Many clients use only the first address, so each reply starts at a random target. */
static void add_addresses(struct reply *r, const struct zone *z)
{
    uint32_t first = hs_prng_below(&r->dns->prng, z->found_n);
    for (uint32_t i = 0; i < z->found_n; i++)
        if (!add_address(r, LDNS_SECTION_ANSWER, z->found[(first + i) % z->found_n].node))
            return;
}

/* HAProxy uses a truncated reply, and replaces its servers whenever that subset changes. The order
 * is therefore stable on one node, and differs between nodes. */
static void add_servers(struct reply *r, const struct zone *z)
{
    uint64_t first =
        hs_hash(&r->topo->nodes[0].id, HS_ID_LEN) % UINT16_MAX * z->found_n / UINT16_MAX;
    for (uint32_t i = 0; i < z->found_n; i++) {
        const struct zone_target *t = &z->found[(first + i) % z->found_n];
        const uint16_t numbers[] = {SRV_PRIORITY, SRV_WEIGHT, t->port};
        ldns_rr *rr =
            start_record(r, LDNS_SECTION_ANSWER, ldns_rr_owner(r->question), LDNS_RR_TYPE_SRV,
                         sizeof(numbers) + ldns_rdf_size(r->dns->target));
        if (rr == NULL)
            return;
        for (size_t k = 0; k < sizeof(numbers) / sizeof(numbers[0]); k++)
            add_field(r, rr, ldns_native2rdf_int16(LDNS_RDF_TYPE_INT16, numbers[k]));
        add_field(r, rr, ldns_rdf_clone(name_of(r, t->node)));
    }
    for (uint32_t i = 0; i < z->found_n; i++)
        if ((i == 0 || z->found[i].node != z->found[i - 1].node) &&
            !add_address(r, LDNS_SECTION_ADDITIONAL, z->found[i].node))
            return;
}

/* With compression, this record fits beside the longest question. */
static void add_soa(struct reply *r, ldns_pkt_section section)
{
    ldns_rr *rr = ldns_rr_clone(r->dns->soa);
    if (rr != NULL && ldns_pkt_push_rr(r->packet, section, rr))
        return;
    ldns_rr_free(rr);
    r->has_failed = true;
}

void records_add(struct reply *r, bool is_apex)
{
    const struct zone *z = &r->dns->zone;
    ldns_rr_type type = ldns_rr_get_type(r->question);
    if (z->found_n > 0 && type == LDNS_RR_TYPE_SRV && z->found[0].port != 0)
        add_servers(r, z);
    else if (z->found_n > 0 &&
             (type == LDNS_RR_TYPE_A || type == LDNS_RR_TYPE_AAAA || type == LDNS_RR_TYPE_ANY))
        add_addresses(r, z);
    if (ldns_pkt_ancount(r->packet) == 0)
        add_soa(r,
                is_apex && type == LDNS_RR_TYPE_SOA ? LDNS_SECTION_ANSWER : LDNS_SECTION_AUTHORITY);
}
