/* zone_links.h - the state of zone_links.c. */
#ifndef REACTOR_ZONE_LINKS_H
#define REACTOR_ZONE_LINKS_H

#include "bus/flow_loss.h"

#include "hearsay/reactor.h"

/* Half of the entries are reserved for links with runs, of which a node has 16. The other links are
 * only a sample. */
enum { ZONE_LINKS_MAX = 32 };
enum { ALGORITHM_LEN = 16 }; /* the kernel's TCP_CA_NAME_MAX */

/* The links to other zones that the current period compares. */
struct zone_links {
    struct zone_link {
        struct hs_conn_id conn;
        struct hs_tcp_sample first, last;
    } v[ZONE_LINKS_MAX];
    uint32_t n;
    int64_t review_ms;
    struct flow_backoff backoff;
    char host_algorithm[ALGORITHM_LEN]; /* what the last link had before BBR */
};

#endif
