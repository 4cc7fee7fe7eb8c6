/* catalog.c - collects and sorts the service instances of a topology. */
#include "hearsay/catalog.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* Only counts if `out` is NULL. */
static uint32_t collect(const struct hs_topo *t, const char *name, struct hs_instance *out)
{
    uint32_t n = 0;
    for (uint32_t ix = 0; ix < t->nodes_n; ix++) {
        struct hs_instance in = {.node = (uint16_t)ix};
        for (const char *at = hs_topo_services(&t->nodes[ix]);
             hs_services_next(&at, &in.service);) {
            if (name != NULL && strcasecmp(name, in.service.name) != 0)
                continue;
            if (out != NULL)
                out[n] = in;
            n++;
        }
    }
    return n;
}

static int compare(const void *left, const void *right, void *ctx)
{
    const struct hs_instance *a = left, *b = right;
    const struct hs_topo *t = *(const struct hs_topo **)ctx;
    int order = strcmp(a->service.name, b->service.name);
    if (order == 0)
        order = strverscmp(hs_catalog_address(t, a->node), hs_catalog_address(t, b->node));
    if (order == 0)
        order = a->service.port - b->service.port;
    return order != 0 ? order : memcmp(&t->nodes[a->node].id, &t->nodes[b->node].id, HS_ID_LEN);
}

struct hs_catalog *hs_catalog_create(const struct hs_topo *t, const char *name)
{
    uint32_t n = collect(t, name, NULL);
    struct hs_catalog *c = hs_alloc(sizeof(*c) + n * sizeof(c->v[0]));
    if (c == NULL || n == 0)
        return c;
    c->n = collect(t, name, c->v);
    qsort_r(c->v, c->n, sizeof(c->v[0]), compare, (void *)&t);
    return c;
}

/* The first instance for which strcmp(its name, name) is at least `order`. */
static uint32_t bisect(const struct hs_catalog *c, const char *name, int order)
{
    uint32_t low = 0;
    for (uint32_t high = c->n; low < high;) {
        uint32_t middle = (low + high) / 2;
        if (strcmp(c->v[middle].service.name, name) < order)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

const struct hs_instance *hs_catalog_find(const struct hs_catalog *c, const char *name, uint32_t *n)
{
    uint32_t first = bisect(c, name, 0);
    *n = bisect(c, name, 1) - first;
    return c->v + first;
}

enum hs_instance_state hs_catalog_state(const struct hs_topo_node *n, const struct hs_service *s)
{
    if (!hs_catalog_is_in_service(n))
        return HS_INSTANCE_DOWN;
    if (n->is_drained)
        return HS_INSTANCE_DRAINED;
    return s->result == HS_CHECK_PASSED ? HS_INSTANCE_PASSING : HS_INSTANCE_FAILING;
}

const char *hs_catalog_state_name(enum hs_instance_state state)
{
    static const char *const names[] = {"passing", "failing", "drained", "down"};
    HS_ASSERT(state <= HS_INSTANCE_DOWN);
    return names[state];
}

uint32_t hs_catalog_passing(const struct hs_topo *t, const struct hs_instance *first, uint32_t n)
{
    uint32_t passing_n = 0;
    for (const struct hs_instance *in = first; in < first + n; in++)
        passing_n += hs_catalog_state(&t->nodes[in->node], &in->service) == HS_INSTANCE_PASSING;
    return passing_n;
}
