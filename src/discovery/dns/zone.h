/* zone.h - which names exist under the domain, and which members and ports they stand for. */
#ifndef DNS_ZONE_H
#define DNS_ZONE_H

#include "hearsay/selection.h"

/* The addresses that a reply can carry. */
enum zone_family { ZONE_IPV4 = 1, ZONE_IPV6 = 2, ZONE_NUMERIC = 3, ZONE_HOST = 4, ZONE_ANY = 7 };

/* A name, and the candidates for its answer. They lie in the topology's catalog. */
struct zone_entry {
    struct hs_query query;
    struct hs_selection selection; /* from zone_select() */
    const char *tag; /* only the candidates with this tag count; it lies in the name */
    size_t tag_n;    /* 0 for all candidates */
    uint64_t tag_key;
    const char *datacenter; /* NULL unless the name includes it */
    enum zone_family family;
    struct hs_instance literal; /* the one candidate of HEX.addr */
    uint8_t literal_ipv6[16];
};

/* Rules out most candidates that the query does not want, and reads nothing but the candidate. */
static inline bool zone_may_want(const struct zone_entry *e, const struct hs_instance *in)
{
    enum zone_family family = in->ipv4 != 0 ? ZONE_IPV4 : in->is_ipv6 ? ZONE_IPV6 : ZONE_HOST;
    return (e->family & family) != 0 && (e->tag_n == 0 || hs_instance_may_have_tag(in, e->tag_key));
}

/* Returns whether the name exists, which it can do without candidates. `name` is in lower case and
 * without the domain, as in "web.service". */
bool zone_find(const struct hs_topo *t, const char *name, const char *datacenter,
               struct zone_entry *e);

/* Whether the name is that of the service of the Consul API. */
bool zone_names_api(const char *name, const char *datacenter);
/* Makes the numeric address the only candidate. Returns whether it is valid. */
bool zone_find_address(const struct hs_topo *t, const char *ip, struct zone_entry *e);

enum { ZONE_MEMORIES = 4096 }; /* queries that share a place forget each other's shortages */

/* Chooses among the candidates with an address of that family. `memories` is NULL unless the node
 * prefers its own availability zone. */
void zone_select(struct zone_entry *e, enum zone_family family, struct hs_zone_memory *memories,
                 hs_mono now);
/* The rank of candidate i, which is omitted if it repeats an earlier target. With `by_address`,
 * targets that differ only in their port count once. */
enum hs_rank zone_rank(const struct zone_entry *e, uint32_t i, bool by_address);

#endif
