/* parse.c - reads the question and the EDNS fields of a query.
 *
 * Resolvers send one question and at most an OPT record. Such a query is read in place, because
 * ldns would make about ten allocations for it. ldns reads every other message.
 */
#include "dns_int.h"

enum {
    RECORDS_MAX = 8,  /* a query with more is not parsed */
    QUESTION_LEN = 4, /* after the name */
    OPT_TYPE_OFF = 1,
    OPT_SIZE_OFF = 3,
    OPT_VERSION_OFF = 6,
    OPT_FLAGS_OFF = 7,
    OPT_DATA_LEN_OFF = 9,
};

static bool asks_one_question(const uint8_t *p)
{
    return LDNS_QDCOUNT(p) == 1 && LDNS_ANCOUNT(p) == 0 && LDNS_NSCOUNT(p) == 0 &&
           LDNS_ARCOUNT(p) <= 1;
}

bool parse_in_place(const uint8_t *p, size_t n, struct query *q)
{
    size_t at = LDNS_HEADER_SIZE;
    while (at < n && p[at] != 0 && p[at] <= LDNS_MAX_LABELLEN)
        at += 1 + (size_t)p[at];
    size_t name_n = at + 1 - LDNS_HEADER_SIZE, end = at + 1 + QUESTION_LEN;
    if (!asks_one_question(p) || end > n || p[at] != 0 || name_n > LDNS_MAX_DOMAINLEN)
        return false;
    *q = (struct query){.is_question = true,
                        .name = p + LDNS_HEADER_SIZE,
                        .name_n = name_n,
                        .type = hs_get16(p + at + 1),
                        .class = hs_get16(p + at + 3)};
    if (LDNS_ARCOUNT(p) == 0)
        return end == n;
    const uint8_t *opt = p + end;
    if (n - end < OPT_LEN || opt[0] != 0 || hs_get16(opt + OPT_TYPE_OFF) != LDNS_RR_TYPE_OPT ||
        hs_get16(opt + OPT_DATA_LEN_OFF) != n - end - OPT_LEN)
        return false;
    q->has_edns = true;
    q->udp_size = hs_get16(opt + OPT_SIZE_OFF);
    q->version = opt[OPT_VERSION_OFF];
    q->wants_dnssec = (hs_get16(opt + OPT_FLAGS_OFF) & EDNS_DO) != 0;
    return true;
}

ldns_pkt *parse_with_ldns(const uint8_t *p, size_t n, struct query *q)
{
    ldns_pkt *packet = NULL;
    *q = (struct query){0};
    /* The counts are checked first, which bounds the work of ldns. */
    if (LDNS_QDCOUNT(p) + LDNS_ANCOUNT(p) + LDNS_NSCOUNT(p) + LDNS_ARCOUNT(p) > RECORDS_MAX ||
        ldns_wire2pkt(&packet, p, n) != LDNS_STATUS_OK)
        return NULL;
    q->has_edns = ldns_pkt_edns(packet);
    q->udp_size = ldns_pkt_edns_udp_size(packet);
    q->version = ldns_pkt_edns_version(packet);
    q->wants_dnssec = ldns_pkt_edns_do(packet);
    q->is_question = asks_one_question(p);
    if (q->is_question) {
        const ldns_rr *question = ldns_rr_list_rr(ldns_pkt_question(packet), 0);
        q->name = ldns_rdf_data(ldns_rr_owner(question));
        q->name_n = ldns_rdf_size(ldns_rr_owner(question));
        q->type = (uint16_t)ldns_rr_get_type(question);
        q->class = (uint16_t)ldns_rr_get_class(question);
    }
    return packet;
}
