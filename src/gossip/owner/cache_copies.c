/* cache_copies.c - immutable copies of the core's gossip cache, for zero-copy sends.
 *
 * Reactors send ranges of the current copy while the core updates the original. A copy is reused
 * only when it has no references. If all OWNER_CACHES copies are busy, a counter rises and the core
 * copies gossip into each message instead. Nothing is lost or delayed.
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

/* Returns an unreferenced buffer, or NULL. Allocation is lazy, because small clusters need none. */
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
        o->counters[HS_OWNER_NO_MEMORY]++; /* the core falls back to reading all gossip entries */
}

uint64_t owner_caches_out(const struct owner_caches *p)
{
    uint64_t n = 0;
    for (uint32_t i = 0; i < OWNER_CACHES; i++)
        n += p->v[i].refs - p->v[i].done;
    return n;
}
