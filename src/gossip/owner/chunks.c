/* chunks.c - a bounded pool of send buffers.
 *
 * The core encodes directly into the current chunk, and entries for reactors reference its bytes.
 * Only the owner counts references, so no counter is shared. The first chunk is allocated at
 * start-up, so the owner makes progress even if later allocations fail.
 *
 * At OWNER_CHUNKS_BYTES or `max` chunks, the owner takes no new events, and TCP slows the peers.
 * That wait ends, because reactors close stalled links and return their chunks.
 *
 * Pub/sub may use only half of the pool, so that it cannot block control messages. An oversized
 * message gets a dedicated chunk, of which there are at most OWNER_LARGE_MAX.
 */
#include "owner_int.h"

#include <string.h>

void owner_chunks_fini(struct owner_chunks *p)
{
    for (uint32_t i = 0; i < p->n; i++) {
        hs_free(p->all[i]->bytes);
        hs_free(p->all[i]);
    }
    for (uint32_t i = 0; i < p->large_n; i++) {
        hs_free(p->large[i]->bytes);
        hs_free(p->large[i]);
    }
    *p = (struct owner_chunks){0};
}

static struct hs_chunk *create_of(uint32_t size)
{
    struct hs_chunk *c = hs_alloc(sizeof(*c));
    uint8_t *bytes = hs_reserve(size);
    if (c == NULL || bytes == NULL) {
        hs_free(c);
        hs_free(bytes);
        return NULL;
    }
    *c = (struct hs_chunk){.bytes = bytes, .size = size};
    return c;
}

static struct hs_chunk *create(struct owner_chunks *p)
{
    struct hs_chunk *c = p->n < p->max ? create_of(p->size) : NULL;
    if (c != NULL)
        p->all[p->n++] = c;
    return c;
}

bool owner_chunks_init(struct owner_chunks *p, uint32_t step_max)
{
    HS_ASSERT(step_max > 0 && step_max <= UINT32_MAX / 2);

    /* A chunk holds two maximal steps, so it is at least half full when a step no longer fits. */
    uint32_t size = step_max * 2 > OWNER_CHUNK_MIN ? step_max * 2 : OWNER_CHUNK_MIN;
    uint32_t max = OWNER_CHUNKS_BYTES / (size < OWNER_CHUNK_FILL ? size : OWNER_CHUNK_FILL);
    *p = (struct owner_chunks){
        .size = size,
        .max = max > OWNER_CHUNKS_MIN ? max : OWNER_CHUNKS_MIN,
    };
    HS_ASSERT(p->max <= OWNER_CHUNKS_MAX);
    p->current = create(p);
    return p->current != NULL;
}

static void empty(struct hs_chunk *c)
{
    c->used = 0;
    c->refs = 0;
    c->done = 0;
}

static uint64_t bytes_in_use(const struct owner_chunks *p)
{
    return p->held + p->current->used;
}

/* Returns an empty chunk, or NULL at the pool's limit. */
static struct hs_chunk *another(struct owner_chunks *p)
{
    struct hs_chunk *next = p->free;

    if (p->n >= OWNER_CHUNKS_MIN && bytes_in_use(p) + p->size > OWNER_CHUNKS_BYTES)
        return NULL;
    if (next == NULL)
        return create(p);
    p->free = next->next;
    p->free_n--;
    next->next = NULL;
    return next;
}

struct hs_chunk *owner_chunks_take(struct owner_chunks *p, uint32_t need)
{
    HS_ASSERT(need <= p->size);
    struct hs_chunk *c = p->current;
    if (c->refs == c->done)
        empty(c);
    bool room = c->size - c->used >= need;
    if (room && c->used < OWNER_CHUNK_FILL)
        return c;
    struct hs_chunk *next = another(p);
    /* Without a replacement, the chunk stays current. It is reset when its references return. */
    if (next == NULL)
        return room ? c : NULL;
    p->held += c->used;
    p->current = next;
    return next;
}

void owner_chunks_filled(struct hs_chunk *c, uint32_t n)
{
    HS_ASSERT(n <= c->size - c->used);
    uint32_t aligned = (n + OWNER_CHUNK_ALIGN - 1) / OWNER_CHUNK_ALIGN * OWNER_CHUNK_ALIGN;
    uint32_t room = c->size - c->used;
    c->used += aligned < room ? aligned : room;
}

static struct hs_chunk *take_for_publish(struct owner_chunks *p, uint32_t need)
{
    if (bytes_in_use(p) > OWNER_CHUNKS_BYTES / 2)
        return NULL;
    if (need <= p->size)
        return owner_chunks_take(p, need);
    struct hs_chunk *c = p->large_n < OWNER_LARGE_MAX ? create_of(need) : NULL;
    if (c != NULL) {
        p->large[p->large_n++] = c;
        p->held += need;
    }
    return c;
}

struct hs_chunk *owner_chunks_take_for_publish(struct owner_chunks *p, uint32_t need)
{
    struct hs_chunk *c = take_for_publish(p, need);

    p->is_short = p->is_short || c == NULL;
    return c;
}

bool owner_chunks_copy(struct owner_chunks *p, const uint8_t *bytes, struct hs_out_send *out)
{
    out->chunk = owner_chunks_take_for_publish(p, out->len);
    if (out->chunk == NULL)
        return false;
    out->off = out->chunk->used;
    memcpy(out->chunk->bytes + out->off, bytes, out->len);
    owner_chunks_filled(out->chunk, out->len);
    return true;
}

static void free_large(struct owner_chunks *p, struct hs_chunk *c)
{
    uint32_t i = 0;
    while (p->large[i] != c)
        i++;
    p->large[i] = p->large[--p->large_n];
    p->held -= c->size;
    hs_free(c->bytes);
    hs_free(c);
}

void owner_chunks_unused(struct owner_chunks *p, struct hs_chunk *c)
{
    if (!c->cache && c->size > p->size && c->refs == 0)
        free_large(p, c);
}

void owner_chunks_done(struct owner_chunks *p, struct hs_chunk *c)
{
    HS_ASSERT(c->done < c->refs);
    c->done++;
    if (c->cache || c->done < c->refs || c == p->current)
        return;
    if (c->size > p->size) {
        free_large(p, c);
        return;
    }
    p->held -= c->used;
    empty(c);
    c->next = p->free;
    p->free = c;
    p->free_n++;
}

void owner_chunks_forget(struct owner_chunks *p)
{
    uint32_t n = OWNER_CHUNKS_MIN;
    if (p->current->refs == p->current->done)
        hs_forget(p->current->bytes, p->current->size);
    for (struct hs_chunk *c = p->free; c != NULL && n > 0; c = c->next, n--)
        hs_forget(c->bytes, c->size);
}

uint64_t owner_chunks_out(const struct owner_chunks *p)
{
    uint64_t n = 0;
    for (uint32_t i = 0; i < p->n; i++)
        n += p->all[i]->refs - p->all[i]->done;
    for (uint32_t i = 0; i < p->large_n; i++)
        n += p->large[i]->refs - p->large[i]->done;
    return n;
}
