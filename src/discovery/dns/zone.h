/* zone.h - which names exist under the domain, and which members and ports they stand for. */
#ifndef DNS_ZONE_H
#define DNS_ZONE_H

#include "hearsay/catalog.h"

/* The candidates for an answer, sorted by address. They lie in the topology's catalog. */
struct zone_entry {
    const struct hs_topo *topo;
    const struct hs_catalog_service *service; /* NULL for the name of a member */
    const struct hs_instance *v;
    uint32_t n;
    const char *tag;            /* only the candidates with this tag count; it lies in the name */
    size_t tag_n;               /* 0 for all candidates */
    struct hs_instance literal; /* the one candidate of HEX.addr */
    uint8_t literal_ipv6[16];
};

/* Returns whether the name exists, which it can do without candidates. `name` is in lower case and
 * without the domain, as in "web.service". */
bool zone_find(const struct hs_topo *t, const char *name, const char *datacenter,
               struct zone_entry *e);
/* Whether candidate i is in service, and repeats no earlier target. With `by_address`, targets that
 * differ only in their port count once. */
bool zone_is_target(const struct zone_entry *e, uint32_t i, bool by_address);

#endif
