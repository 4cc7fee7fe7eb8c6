/* ownership.c - lets a topology own a catalog and listings, although it knows neither type. */
#include "hearsay/catalog.h"

static void drop_services(struct hs_topo *t)
{
    hs_catalog_destroy(t->catalog);
    for (uint32_t i = 0; t->listings != NULL && i < t->nodes_max; i++)
        hs_listing_drop(t->listings[i]);
    hs_free(t->listings);
    t->catalog = NULL;
    t->listings = NULL;
}

void hs_catalog_attach(struct hs_topo *t)
{
    t->drop_services = drop_services;
}

bool hs_catalog_add_listings(struct hs_topo *t)
{
    hs_catalog_attach(t);
    t->listings = hs_alloc(t->nodes_max * sizeof(struct hs_listing *));
    return t->listings != NULL;
}

struct hs_topo *hs_catalog_clone_topo(const struct hs_topo *t, bool with_catalog)
{
    struct hs_topo *copy = hs_topo_clone(t);
    if (copy == NULL)
        return NULL;
    hs_catalog_attach(copy);
    if ((with_catalog && t->catalog != NULL &&
         (copy->catalog = hs_catalog_clone(t->catalog)) == NULL) ||
        (t->listings != NULL && !hs_catalog_add_listings(copy))) {
        hs_topo_destroy(copy);
        return NULL;
    }
    for (uint32_t i = 0; t->listings != NULL && i < t->nodes_n; i++)
        hs_listing_assign(&copy->listings[i], t->listings[i]);
    return copy;
}
