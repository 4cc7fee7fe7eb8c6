/* catalog.h - the service instances of all members, sorted for look-up.
 *
 * DNS, the commands, the HTTP API and the health model all take an instance's state from here.
 * A catalog stays valid for every topology with the same version.
 *
 * Threads: a catalog is immutable. Memory: one block; release it with hs_free().
 */
#ifndef HEARSAY_CATALOG_H
#define HEARSAY_CATALOG_H

#include "hearsay/services.h"
#include "hearsay/topo.h"

/* The error while hs_topo.has_list is false. */
#define HS_CATALOG_NO_LIST "this node does not have the cluster's member list yet"

struct hs_instance {
    struct hs_service service;
    uint16_t node; /* an index into the topology's nodes */
};

/* Sorted by service name, address and port. Members that have left have no instances. */
struct hs_catalog {
    uint32_t n;
    struct hs_instance v[];
};

/* Lists the service `name`, in any case, or all services if name is NULL. NULL: no memory. */
struct hs_catalog *hs_catalog_create(const struct hs_topo *t, const char *name);
/* Returns the first instance of the service with that lower-case name, and their number in *n. */
const struct hs_instance *hs_catalog_find(const struct hs_catalog *c, const char *name,
                                          uint32_t *n);

/* Only HS_INSTANCE_PASSING gets traffic. If several states apply, the last in this list wins. */
enum hs_instance_state {
    HS_INSTANCE_PASSING,
    HS_INSTANCE_FAILING,
    HS_INSTANCE_DRAINED,
    HS_INSTANCE_DOWN, /* the member is not in service */
};

static inline bool hs_catalog_is_in_service(const struct hs_topo_node *n)
{
    return hs_topo_member_state(n) == HS_MEMBER_OK || n->is_held;
}

enum hs_instance_state hs_catalog_state(const struct hs_topo_node *n, const struct hs_service *s);
const char *hs_catalog_state_name(enum hs_instance_state state);
/* Counts the passing instances among the n that start at `first`. */
uint32_t hs_catalog_passing(const struct hs_topo *t, const struct hs_instance *first, uint32_t n);

/* The address of a member's services. */
static inline const char *hs_catalog_address(const struct hs_topo *t, uint32_t node)
{
    return node == 0 && t->nodes[0].ip[0] == '\0' ? t->lone_ip : t->nodes[node].ip;
}

#endif
