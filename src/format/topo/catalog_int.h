/* catalog_int.h - what the catalog's look-ups and its update share: the orders, and the states. */
#ifndef HEARSAY_CATALOG_INT_H
#define HEARSAY_CATALOG_INT_H

#include "hearsay/catalog.h"

enum { NAME_BY_ID, NAME_BY_NAME }; /* the `port` of an element of hs_catalog.names */

typedef int catalog_order(const struct hs_topo *t, const struct hs_instance *a,
                          const struct hs_instance *b);
catalog_order catalog_order_instances, catalog_order_names;

/* The index of the first service from `low` on whose name is not below the n bytes of `name`. */
uint32_t catalog_bisect(const struct hs_catalog *c, uint32_t low, const char *name, size_t n);
/* Like strcmp(s->name, name), for a name that is not terminated. */
int catalog_compare_name(const struct hs_catalog_service *s, const char *name, size_t n);
/* The value for hs_instance.state. */
enum hs_instance_state catalog_own_state(const struct hs_topo_node *n, uint16_t result);
/* A service without instances. NULL: no memory. */
struct hs_catalog_service *catalog_service_create(const char *name, size_t n);
void catalog_service_destroy(struct hs_catalog_service *s);

#endif
