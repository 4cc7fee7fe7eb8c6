/* cache_copies.c - frozen copies of the core's gossip cache, for gossip that is not copied.
 *
 * Reactors hand windows of the current one to the kernel while the core goes on
 * changing its own. A copy is written again only when nothing borrows from it.
 *
 * Bound: OWNER_CACHES. While all are borrowed from there is no new one, and the
 * core, which stops naming an old one, copies: nothing is lost, nobody waits, and it is
 * counted.
 */
#include "owner_int.h"

void owner_caches_init(struct owner_caches *p, uint32_t size)
{
    *p = (struct owner_caches){.size = size};
    for (uint32_t i = 0; i < OWNER_CACHES; i++)
        p->v[i].cache = true;
}

void owner_caches_fini(struct owner_caches *p)
{
    for (uint32_t i = 0; i < OWNER_CACHES; i++)
        hs_free(p->v[i].bytes);
    *p = (struct owner_caches){0};
}

/* Memory comes with the first use: small clusters have none. */
static struct hs_chunk *unused(struct owner_caches *p)
{
    for (uint32_t i = 0; i < OWNER_CACHES; i++) {
        struct hs_chunk *b = &p->v[i];
        if (b->refs != b->done)
            continue;
        if (b->bytes == NULL)
            b->bytes = hs_alloc(p->size);
        if (b->bytes == NULL)
            return NULL;
        b->size = p->size;
        b->refs = b->done = 0;
        return b;
    }
    return NULL;
}

void owner_cache_renew(struct hs_owner *o)
{
    struct owner_caches *p = &o->caches;
    if (!hs_core_cache_due(o->core))
        return;
    struct hs_chunk *b = unused(p);
    if (b == NULL) {
        o->counters[HS_OWNER_CACHES_BUSY]++;
        return;
    }
    b->used = hs_core_cache_freeze(o->core, b->bytes);
    HS_ASSERT(b->used <= b->size);
    p->current = b;
}

void owner_table_renew(struct hs_owner *o)
{
    if (!hs_core_table_due(o->core))
        return;
    struct hs_prefilter_table *t = hs_alloc(hs_core_table_size(o->core));
    if (t != NULL)
        hs_core_table_write(o->core, t);
    if (t == NULL || !hs_net_publish_table(o->net, t))
        o->counters[HS_OWNER_NO_MEMORY]++; /* the core goes on reading whole sections */
}

uint64_t owner_caches_out(const struct owner_caches *p)
{
    uint64_t n = 0;
    for (uint32_t i = 0; i < OWNER_CACHES; i++)
        n += p->v[i].refs - p->v[i].done;
    return n;
}
