/* gossip.c - compares every entry of a gossip section with the published table.
 *
 * The result has a fixed size, so that it fits into a ring entry. In a section of more than
 * HS_PREFILTER_MARKS entries, neighbours share a mark. That is safe, because the owner may always
 * read more entries than it has to.
 */
#include "table.h"

enum { BATCH = 64 }; /* entries per prefetch batch */

static uint16_t per_mark(uint32_t entries_n)
{
    return (uint16_t)(entries_n / HS_PREFILTER_MARKS + 1);
}

static bool is_suspect(const uint8_t *entry)
{
    return (hs_get16(entry + HS_G_FLAGS) & HS_PREFILTER_TROUBLE) == HS_NODE_PFAIL;
}

static void hash_suspects(const struct hs_prefilter_table *t, const struct hs_view *v,
                          struct hs_parsed *p)
{
    uint32_t from = v->gossip_n;
    uint64_t sum = 0;

    for (; from > 0 && is_suspect(hs_view_gossip(v, from - 1)); from--)
        sum += hs_prefilter_id_hash(t->seed, hs_view_gossip(v, from - 1) + HS_G_ID);
    p->suspects_from = (uint16_t)from;
    p->suspects_hash = sum;
}

static bool differs(const struct hs_prefilter_table *t, const uint8_t *entry, uint64_t hash)
{
    uint64_t slot = table_find(t, hash);

    return slot == 0 || (hs_get16(entry + HS_G_FLAGS) & HS_PREFILTER_TROUBLE) != 0 ||
           hs_get32(entry + HS_G_PONG_RECEIVED) > table_pong_s(t, slot);
}

static void mark_batch(const struct hs_prefilter_table *t, const struct hs_view *v,
                       struct hs_entries e, struct hs_parsed *p)
{
    const uint8_t *first = hs_view_gossip(v, e.from);
    uint64_t hashes[BATCH];

    for (size_t i = 0; i < e.n; i++) {
        hashes[i] = hs_prefilter_id_hash(t->seed, first + i * HS_GOSSIP_LEN + HS_G_ID);
        __builtin_prefetch(&t->slots[hashes[i] & t->mask]);
    }
    for (uint32_t i = 0; i < e.n; i++) {
        if (__builtin_expect(differs(t, first + (size_t)i * HS_GOSSIP_LEN, hashes[i]), false)) {
            uint32_t mark = (e.from + i) / p->per_mark;
            p->marks[mark / 64] |= UINT64_C(1) << mark % 64;
        }
    }
}

void hs_prefilter_gossip(const struct hs_prefilter_table *t, const struct hs_view *v,
                         struct hs_parsed *p)
{
    *p = (struct hs_parsed){.per_mark = 1};
    if (t == NULL || v->gossip_n == 0)
        return;
    p->generation = t->generation;
    hash_suspects(t, v, p);
    p->per_mark = per_mark(p->suspects_from);
    for (uint32_t from = 0; from < p->suspects_from; from += BATCH) {
        uint32_t left = p->suspects_from - from;
        mark_batch(t, v, (struct hs_entries){from, left < BATCH ? left : BATCH}, p);
    }
}

struct hs_parsed hs_prefilter_all(uint16_t n)
{
    return (struct hs_parsed){.marks = {n > 0}, .suspects_from = n, .per_mark = n > 0 ? n : 1};
}

/* The first mark from `from` on that is set, or clear; HS_PREFILTER_MARKS if there is none. */
static uint32_t next_mark(const struct hs_parsed *p, uint32_t from, bool set)
{
    for (; from < HS_PREFILTER_MARKS; from = (from | 63) + 1) {
        uint64_t word = (set ? p->marks[from / 64] : ~p->marks[from / 64]) >> from % 64;
        if (word != 0)
            return from + (uint32_t)__builtin_ctzll(word);
    }
    return HS_PREFILTER_MARKS;
}

bool hs_prefilter_next(const struct hs_parsed *p, struct hs_entries *e)
{
    uint64_t any = 0;

    for (uint32_t i = 0; i < HS_PREFILTER_MARKS / 64; i++)
        any |= p->marks[i];
    if (any == 0 || e->from + e->n >= p->suspects_from)
        return false;
    uint32_t first = next_mark(p, (e->from + e->n) / p->per_mark, true);
    if (first == HS_PREFILTER_MARKS)
        return false;
    uint32_t end = next_mark(p, first, false) * p->per_mark;
    e->from = first * p->per_mark;
    e->n = (end < p->suspects_from ? end : p->suspects_from) - e->from;
    return true;
}
