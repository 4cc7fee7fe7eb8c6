/* query.c - validates a query, and turns it into its reply. ldns reads and writes the packets. */
#include "dns_int.h"

#include "hearsay/published.h"

#include <ctype.h>

enum {
    QUESTION_LEN = 4, /* without its name */
    OPT_LEN = 11,
    BADVERS_HIGH_BITS = 1,
    STALE_MS = 5000, /* a working owner thread publishes a snapshot every second */
};

/* A dot or a NUL inside a label becomes a blank, which matches no name. */
static char text_of(uint8_t byte)
{
    return (char)(byte == '.' || byte == '\0' ? ' ' : tolower(byte));
}

/* Writes the labels before the domain as lower-case text. False if the name is in another zone. */
static bool read_name(const ldns_rdf *name, const ldns_rdf *domain,
                      char out[LDNS_MAX_DOMAINLEN + 1])
{
    const uint8_t *p = ldns_rdf_data(name), *end = p + ldns_rdf_size(name);
    size_t n = 0, domain_n = ldns_rdf_size(domain);
    if (ldns_rdf_size(name) > LDNS_MAX_DOMAINLEN)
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

static enum hs_dns_counter resolve(struct reply *r, const struct hs_published *view)
{
    char name[LDNS_MAX_DOMAINLEN + 1];
    ldns_rr_type type = ldns_rr_get_type(r->question);
    if (ldns_rr_get_class(r->question) != LDNS_RR_CLASS_IN || type == LDNS_RR_TYPE_AXFR ||
        type == LDNS_RR_TYPE_IXFR ||
        !read_name(ldns_rr_owner(r->question), ldns_rr_owner(r->dns->soa), name))
        return HS_DNS_REFUSED;
    if (view == NULL || !view->topo->has_list || hs_clock().mono.ms - view->published_ms > STALE_MS)
        return HS_DNS_SERVFAIL;
    r->topo = view->topo;
    enum zone_result found = zone_find(&r->dns->zone, r->topo, name, type != LDNS_RR_TYPE_SRV);
    if (found == ZONE_NO_MEMORY)
        return HS_DNS_SERVFAIL;
    ldns_pkt_set_aa(r->packet, true);
    records_add(r, name[0] == '\0');
    return found == ZONE_EXISTS ? HS_DNS_NOERROR : HS_DNS_NXDOMAIN;
}

static size_t size_limit(const ldns_pkt *query, size_t reply_max)
{
    size_t offered = ldns_pkt_edns_udp_size(query);
    if (reply_max == REPLY_TCP_MAX || offered > reply_max)
        return reply_max;
    return offered > REPLY_PLAIN_MAX ? offered : REPLY_PLAIN_MAX;
}

/* Moves the question from the query to the reply, which preserves the case of its name. */
static enum hs_dns_counter answer(struct reply *r, ldns_pkt *query, size_t reply_max)
{
    struct hs_dns *d = r->dns;
    ldns_rr_list *questions = ldns_pkt_question(query);
    ldns_pkt_set_question(query, ldns_pkt_question(r->packet));
    ldns_pkt_set_question(r->packet, questions);
    ldns_pkt_set_qdcount(r->packet, 1);
    r->question = ldns_rr_list_rr(questions, 0);
    r->room = size_limit(query, reply_max) - LDNS_HEADER_SIZE - QUESTION_LEN -
              ldns_rdf_size(ldns_rr_owner(r->question));
    if (ldns_pkt_edns(query)) {
        ldns_pkt_set_edns_udp_size(r->packet, QUERY_MAX);
        ldns_pkt_set_edns_do(r->packet, ldns_pkt_edns_do(query));
        r->room -= OPT_LEN;
    }
    if (ldns_pkt_edns_version(query) != 0) {
        ldns_pkt_set_edns_extended_rcode(r->packet, BADVERS_HIGH_BITS);
        return HS_DNS_NOTIMP;
    }
    enum hs_dns_counter code = resolve(r, hs_snapshot_begin(d->snapshot, d->reader));
    hs_snapshot_end(d->snapshot, d->reader);
    return code;
}

/* The counts are checked first, so ldns parses at most a question and an EDNS record. */
static enum hs_dns_counter fill_reply(struct reply *r, const uint8_t *p, size_t n, size_t reply_max)
{
    ldns_pkt *query = NULL;
    ldns_pkt_set_id(r->packet, LDNS_ID_WIRE(p));
    ldns_pkt_set_qr(r->packet, true);
    ldns_pkt_set_rd(r->packet, LDNS_RD_WIRE(p) != 0);
    ldns_pkt_set_cd(r->packet, LDNS_CD_WIRE(p) != 0);
    ldns_pkt_set_opcode(r->packet, (ldns_pkt_opcode)LDNS_OPCODE_WIRE(p));
    if (n > QUERY_MAX || LDNS_QDCOUNT(p) != 1 || LDNS_ANCOUNT(p) != 0 || LDNS_NSCOUNT(p) != 0 ||
        LDNS_ARCOUNT(p) > 1 || ldns_wire2pkt(&query, p, n) != LDNS_STATUS_OK)
        return HS_DNS_FORMERR;
    enum hs_dns_counter code =
        LDNS_OPCODE_WIRE(p) == LDNS_PACKET_QUERY ? answer(r, query, reply_max) : HS_DNS_NOTIMP;
    ldns_pkt_free(query);
    return code;
}

size_t query_answer(struct hs_dns *d, const uint8_t *query, size_t n, size_t reply_max)
{
    /* A reply to a reply could loop between two servers. */
    bool is_query = n >= LDNS_HEADER_SIZE && LDNS_QR_WIRE(query) == 0;
    struct reply r = {.dns = d, .packet = is_query ? ldns_pkt_new() : NULL};
    if (r.packet == NULL) {
        dns_count(d, HS_DNS_DROPPED);
        return 0;
    }
    enum hs_dns_counter code = fill_reply(&r, query, n, reply_max);
    if (ldns_pkt_edns_extended_rcode(r.packet) == 0)
        ldns_pkt_set_rcode(r.packet, (uint8_t)code);
    ldns_buffer_clear(d->reply);
    bool is_written = !r.has_failed && ldns_pkt2buffer_wire(d->reply, r.packet) == LDNS_STATUS_OK &&
                      ldns_buffer_position(d->reply) <= reply_max;
    dns_count(d, is_written ? code : HS_DNS_DROPPED);
    if (ldns_pkt_tc(r.packet))
        dns_count(d, HS_DNS_TRUNCATED);
    ldns_pkt_free(r.packet);
    return is_written ? ldns_buffer_position(d->reply) : 0;
}
