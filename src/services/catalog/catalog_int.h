/* catalog_int.h - what the catalog's look-ups and its update share: the orders, and the states. */
#ifndef HEARSAY_CATALOG_INT_H
#define HEARSAY_CATALOG_INT_H

#include "hearsay/catalog.h"

enum { NAME_BY_ID, NAME_BY_NAME }; /* the `port` of an element of hs_catalog.names */

typedef int catalog_order(const struct hs_topo *t, const struct hs_instance *a,
                          const struct hs_instance *b);
catalog_order catalog_order_instances, catalog_order_names;
/* Ignores case, as the order of names does. */
uint32_t catalog_name_hash(const struct hs_topo *t, const struct hs_instance *in);

/* The index of the first service from `low` on whose name is not below the n bytes of `name`. */
uint32_t catalog_bisect(const struct hs_catalog *c, uint32_t low, const char *name, size_t n);
/* Like strcmp(s->name, name), for a name that is not terminated. */
int catalog_compare_name(const struct hs_catalog_service *s, const char *name, size_t n);
/* The standing of an instance with that result, and of the member itself. */
enum hs_standing catalog_standing(const struct hs_topo_node *n, uint16_t result);
enum hs_standing catalog_member_standing(const struct hs_topo_node *n);

static inline const char *catalog_zone(const struct hs_topo_node *n)
{
    return n->zone != NULL ? n->zone : "";
}

static inline bool catalog_is_reserve(enum hs_standing standing)
{
    return standing == HS_STANDING_HELD_DOWN || standing == HS_STANDING_DAMPED;
}

/* Whether the state of such an instance depends on the other instances. */
static inline bool catalog_is_fallback(enum hs_standing standing)
{
    return catalog_is_reserve(standing) || standing == HS_STANDING_WARNING;
}

/* Whether a selection without a filter and a zone lists the service's reserve. */
static inline bool catalog_lists_reserve(const struct hs_catalog_service *s)
{
    return s->needs_reserve || s->reserve_n > s->ready_n;
}

/* The same for the instances with a warning. */
static inline bool catalog_lists_warnings(const struct hs_catalog_service *s)
{
    return s->ready_n == 0 && s->reserve_n == 0;
}

/* A service without instances. NULL: no memory. */
struct hs_catalog_service *catalog_service_create(const char *name, size_t n);
void catalog_service_destroy(struct hs_catalog_service *s);

#endif
