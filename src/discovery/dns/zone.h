/* zone.h - which names exist under the domain, and which members and ports they stand for. */
#ifndef DNS_ZONE_H
#define DNS_ZONE_H

#include "hearsay/catalog.h"

enum { ZONE_ID_LEN = 12 }; /* a prefix of the node ID names a member, because names can repeat */

struct zone_target {
    uint16_t node, port; /* port is 0 for the name of a member */
};

struct zone_name {
    const char *text; /* not terminated; points into zone.texts */
    uint16_t n, node;
};

/* Indexes of one topology version. Starts zeroed. */
struct zone {
    uint64_t version;
    struct hs_catalog *catalog; /* NULL: nothing is indexed */
    struct zone_name *names;    /* built by the first query for a member */
    uint32_t names_n;
    char *texts;
    struct zone_target *found; /* the result of the last look-up */
    uint32_t found_n;
};

enum zone_result { ZONE_EXISTS, ZONE_NO_NAME, ZONE_NO_MEMORY };

/* Fills z->found. `name` is in lower case and without the domain, as in "web.service". A name can
 * exist without targets. With `by_address`, targets that differ only in their port count once. */
enum zone_result zone_find(struct zone *z, const struct hs_topo *t, const char *name,
                           bool by_address);
void zone_fini(struct zone *z);

#endif
