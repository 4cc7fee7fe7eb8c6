/* sample_catalog.h - a sequence of topologies, each with the catalog that follows from the last. */
#ifndef SAMPLE_CATALOG_H
#define SAMPLE_CATALOG_H

#include "counted_heap.h"
#include "hearsay/catalog.h"
#include "written_fields.h"

#include <stdio.h>

enum { NODES = 60 };

static inline struct hs_topo_node member(uint32_t number, const char *services)
{
    struct hs_topo_node n = {.nodename = "", .services = services};
    memset(n.id.hex, 'a', HS_ID_LEN);
    snprintf(n.id.hex, HS_CATALOG_ID_LEN, "%08x", number);
    n.id.hex[8] = 'b';
    snprintf(n.ip, sizeof(n.ip), "10.0.0.%u", number % 16);
    return n;
}

/* A copy of t, or an empty topology, as the next patch. */
static inline struct hs_topo *successor(const struct hs_topo *t)
{
    struct hs_topo *next = hs_topo_create(NODES, 0, 0);
    ck_assert_ptr_nonnull(next);
    hs_catalog_attach(next);
    if (t != NULL)
        hs_topo_follow(next, t);
    next->base_serial = t != NULL ? t->serial : 0;
    next->serial = next->base_serial + 1;
    next->has_services = true;
    return next;
}

/* Moves the catalog on to `next`, and returns `next`. */
static inline struct hs_topo *publish(struct hs_topo *t, struct hs_topo *next)
{
    if (t != NULL && t->catalog != NULL)
        ck_assert_ptr_nonnull(next->catalog = hs_catalog_clone(t->catalog));
    ck_assert(hs_catalog_update(&next->catalog, t, next, true));
    hs_topo_destroy(t);
    return next;
}

static inline void ck_same_list(const struct hs_instances *a, const struct hs_instances *b)
{
    ck_assert_uint_eq(a->n, b->n);
    ck_assert(a->n == 0 || memcmp(a->v, b->v, a->n * sizeof(a->v[0])) == 0);
}

static inline void ck_equals_a_new_catalog(const struct hs_topo *t)
{
    struct hs_catalog *fresh = NULL;
    ck_assert(hs_catalog_update(&fresh, NULL, t, true));
    ck_same_list(&fresh->names, &t->catalog->names);
    ck_assert_uint_eq(fresh->services_n, t->catalog->services_n);
    for (uint32_t i = 0; i < fresh->services_n; i++) {
        const struct hs_catalog_service *a = fresh->services[i], *b = t->catalog->services[i];
        ck_assert(b == hs_catalog_find(t, a->name) && a->digest == b->digest &&
                  a->ready_n == b->ready_n && a->kept_n == b->kept_n &&
                  a->reserve_n == b->reserve_n && a->warning_n == b->warning_n);
        ck_same_list(&a->instances, &b->instances);
    }
    hs_catalog_destroy(fresh);
}

/* Gives a member definitions in place of a plain list. */
static inline void define(struct hs_topo *t, uint32_t node, const char *text,
                          const uint16_t *results)
{
    struct hs_definitions *d = definitions_of(text);
    ck_assert(t->listings != NULL || hs_catalog_add_listings(t));
    hs_listing_drop(t->listings[node]);
    ck_assert_ptr_nonnull(t->listings[node] = hs_listing_create(d, results));
    t->nodes[node].services = "#";
    hs_definitions_drop(d);
}

#endif
