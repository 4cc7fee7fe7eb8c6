/* sample_fleet.h - a small fleet with members in every state, for the tests and the fuzzer of
 * views.
 *
 *     m1   east   shop-7 (canary, at 192.0.2.77), db-1 (primary)
 *     m2   east   shop-8 (metadata), db-2 (one of two checks fails)
 *     m3   west   a plain list: shop, and shop:81, which fails
 *     m10  west   unstable      m4  west  failed      m5  west  left
 */
#ifndef SAMPLE_FLEET_H
#define SAMPLE_FLEET_H

#include "hearsay/dashboard_view.h"

#include <stdio.h>
#include <string.h>

#define SAMPLE_LONG_TAG "the-quick-brown_fox/jumps@over{the}lazy-dog"

enum { SAMPLE_MEMBERS = 6 };

struct sample_fleet {
    struct hs_topo *topo;
    struct hs_health_facts facts;
    struct hs_health_node nodes[SAMPLE_MEMBERS];
    struct hs_health_report report;
    struct hs_dashboard_about about;
    struct hs_view_source source;
};

static inline struct hs_listing *sample_listing(const char *fields, size_t size,
                                                const uint16_t *results)
{
    struct hs_definitions *d = hs_definitions_create((struct hs_fields){fields, fields + size});
    struct hs_listing *l = hs_listing_create(d, results);
    hs_definitions_drop(d);
    return l;
}

static inline struct hs_topo *sample_topo(void)
{
    static const char first[] = "service=shop\0id=shop-7\0port=80\0address=192.0.2.77\0tag=canary\0"
                                "check=a\0service=db\0id=db-1\0port=5432\0tag=primary\0check=b";
    static const char second[] =
        "service=Shop\0id=shop-8\0port=80\0meta.owner=ann\0"
        "tag=" SAMPLE_LONG_TAG "\0check=a\0service=db\0id=db-2\0port=5432\0"
        "check=alive\0check=disk\0check-name=Disk";
    static const struct hs_topo_node nodes[SAMPLE_MEMBERS] = {
        {.nodename = "m1", .services = "#1", .flags = HS_NODE_MYSELF},
        {.nodename = "m2", .services = "#2"},
        {.nodename = "m3", .services = "shop 80 0\nshop 81 2\n", .tags = "rack=r7\n"},
        {.nodename = "m10", .services = "shop 80 0\n", .is_unstable = true, .is_doubted = true},
        {.nodename = "m4", .services = "shop 80 0\n", .flags = HS_NODE_FAIL},
        {.nodename = "m5", .services = "shop 80 0\n", .flags = HS_NODE_FAIL, .has_left = true},
    };
    struct hs_topo *t = hs_topo_create(SAMPLE_MEMBERS, 0, 0);
    HS_ASSERT(t != NULL && hs_catalog_add_listings(t));
    for (uint32_t i = 0; i < SAMPLE_MEMBERS; i++) {
        struct hs_topo_node *n = &t->nodes[t->nodes_n++];
        *n = nodes[i];
        n->hostname = "";
        n->zone = i < 2 ? "east" : "west";
        n->master = HS_TOPO_NONE;
        n->port = 6379;
        memset(n->id.hex, 'a' + (int)i, HS_ID_LEN);
        snprintf(n->ip, sizeof(n->ip), "10.0.0.%u", i + 1);
    }
    t->listings[0] = sample_listing(first, sizeof(first), (uint16_t[]){0, 0});
    t->listings[1] = sample_listing(second, sizeof(second), (uint16_t[]){0, 0, HS_CHECK_REFUSED});
    t->is_fleet = t->has_list = true;
    HS_ASSERT(hs_catalog_update(&t->catalog, NULL, t, true));
    return t;
}

static inline void sample_fleet_init(struct sample_fleet *f)
{
    f->topo = sample_topo();
    f->facts = (struct hs_health_facts){.topo = f->topo, .node_timeout_ms = 3000};
    hs_health_assess(&f->facts, f->nodes, &f->report);
    f->about = (struct hs_dashboard_about){
        .facts = &f->facts, .report = &f->report, .self = &f->topo->nodes[0]};
    f->source = (struct hs_view_source){.topo = f->topo,
                                        .about = &f->about,
                                        .cache = hs_view_cache_create(),
                                        .search_max = SIZE_MAX};
    HS_ASSERT(f->source.cache != NULL);
}

static inline void sample_fleet_fini(struct sample_fleet *f)
{
    hs_view_cache_destroy(f->source.cache);
    hs_topo_destroy(f->topo);
}

#endif
