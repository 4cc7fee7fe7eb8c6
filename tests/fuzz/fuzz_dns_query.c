/* Any query gets a well-formed reply within the size that its sender accepts. A query that is
 * read in place means the same to ldns. */
#include "dns_int.h"

#include "hearsay/published.h"

enum { MEMBERS = 40 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static struct hs_published view;

static struct hs_dns *create_server(void)
{
    struct hs_snapshot *snapshot = hs_snapshot_create(1, hs_published_destroy);
    struct hs_topo *t = view.topo = hs_topo_create(MEMBERS, 0, 0);
    HS_ASSERT(snapshot != NULL && t != NULL);
    for (uint32_t i = 0; i < MEMBERS; i++) {
        struct hs_topo_node *n = &t->nodes[t->nodes_n++];
        memset(n->id.hex, 'a', HS_ID_LEN);
        n->id.hex[0] = (char)('0' + i / 10);
        n->id.hex[1] = (char)('0' + i % 10);
        snprintf(n->ip, sizeof(n->ip), "%s%u", i % 2 == 0 ? "10.0.0." : "fd00::", i);
        n->nodename = i < 2 ? "" : "a.b";
        n->services = i < 9 ? "web 80 0\ndb 1 0\nx 1 2\n" : "web 80 0\n";
    }
    t->has_list = true;
    hs_catalog_attach(t);
    HS_ASSERT(hs_catalog_update(&t->catalog, NULL, t, true));
    HS_ASSERT(hs_snapshot_publish(snapshot, &view));
    return hs_dns_create("hearsay", snapshot, 0);
}

static void compare_parsers(const uint8_t *data, size_t n)
{
    struct query a, b;
    if (!parse_in_place(data, n, &a))
        return;
    ldns_pkt *packet = parse_with_ldns(data, n, &b);
    HS_ASSERT(packet != NULL && b.is_question);
    HS_ASSERT(a.name_n == b.name_n && memcmp(a.name, b.name, a.name_n) == 0);
    HS_ASSERT(a.type == b.type && a.class == b.class && a.has_edns == b.has_edns);
    HS_ASSERT(a.udp_size == b.udp_size && a.version == b.version);
    HS_ASSERT(a.wants_dnssec == b.wants_dnssec);
    ldns_pkt_free(packet);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    static struct hs_dns *d;
    ldns_pkt *query = NULL, *reply = NULL;
    d = d != NULL ? d : create_server();
    view.published_ms = hs_clock().mono.ms;
    query_begin(d);
    size_t len =
        query_answer(d, &(union peer){.v6 = {AF_INET6, .sin6_addr = IN6ADDR_LOOPBACK_INIT}}, data,
                     n, REPLY_PRIVATE_MAX);
    query_end(d);
    HS_ASSERT((len > 0) == (n >= LDNS_HEADER_SIZE && LDNS_QR_WIRE(data) == 0));
    if (len == 0)
        return 0;
    compare_parsers(data, n);
    HS_ASSERT(ldns_wire2pkt(&reply, ldns_buffer_begin(d->reply), len) == LDNS_STATUS_OK);
    HS_ASSERT(ldns_pkt_id(reply) == LDNS_ID_WIRE(data));
    HS_ASSERT(len <= REPLY_PLAIN_MAX || (ldns_wire2pkt(&query, data, n) == LDNS_STATUS_OK &&
                                         len <= ldns_pkt_edns_udp_size(query)));
    ldns_pkt_free(query);
    ldns_pkt_free(reply);
    return 0;
}
