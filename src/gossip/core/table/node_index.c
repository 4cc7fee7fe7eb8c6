/* node_index.c - a hash table from node ID to position in the gossip cache.
 *
 * The table uses linear probing. A slot holds 16 bits of the hash and a 16-bit position, so 10,000
 * nodes take 128 KiB. cache.tags has the full hash, so a typical gossip entry touches three cache
 * lines: slot, tag and summary. The hash is seeded, because IDs come from the network.
 *
 * Gossip from a hearsayd is in the order of our own cache, so most of its entries need no lookup.
 */
#include "table/table.h"

enum {
    NEAR = 256,        /* up to this many nodes fit the L1 cache, and need no prefetch */
    AHEAD = 32,        /* prefetch distance in entries, which covers the memory latency */
    STRAYS_PART = 8,   /* a section counts as sorted with up to 1/8 out of order */
    STRAYS_ALWAYS = 1, /* additional allowance for the first entry */
};

uint64_t core_index_hash(const struct hs_core *c, const void *id)
{
    return hs_prefilter_id_hash(c->index.seed, id);
}

/* The first slot to probe. */
static uint32_t home(const struct hs_core *c, uint64_t h)
{
    return (uint32_t)h & c->index.mask;
}

static uint32_t fingerprint(uint64_t h)
{
    return (uint32_t)(h >> 48) << 16;
}

/* The first slot from i on that is empty or has the fingerprint of h. */
static uint32_t likely(const struct hs_core *c, uint64_t h, uint32_t i)
{
    uint32_t fp = fingerprint(h);

    while (c->index.slots[i] != 0 && (c->index.slots[i] & 0xffff0000U) != fp)
        i = (i + 1) & c->index.mask;
    return i;
}

/* The cache position of the node with hash h, or NIL16. Also compares `id` unless it is NULL. */
static uint16_t probe(const struct hs_core *c, uint64_t h, const void *id)
{
    uint32_t i = likely(c, h, home(c, h));

    for (; c->index.slots[i] != 0; i = likely(c, h, (i + 1) & c->index.mask)) {
        uint16_t pos = (uint16_t)((c->index.slots[i] & 0xffff) - 1);
        if (c->cache.tags[pos] == h &&
            (id == NULL || memcmp(c->hot[c->cache.nodes[pos]].id.hex, id, HS_ID_LEN) == 0))
            return pos;
    }
    return NIL16;
}

uint16_t core_index_find(const struct hs_core *c, const void *id)
{
    uint16_t pos = probe(c, core_index_hash(c, id), id);

    return pos == NIL16 ? NIL16 : c->cache.nodes[pos];
}

static const uint8_t *id_at(const uint8_t *entries, uint32_t i)
{
    return entries + (size_t)i * HS_GOSSIP_LEN + HS_G_ID;
}

/* Looks up the leading gossip entries for as long as they follow the order of the local cache, and
 * returns their number. */
static uint32_t find_in_order(const struct hs_core *c, const uint8_t *entries, uint32_t n,
                              uint16_t *found)
{
    uint32_t strays = 0, next = 0;

    for (uint32_t i = 0; i < n; i++) {
        uint64_t h = core_index_hash(c, id_at(entries, i));
        if (next >= c->nodes_n || c->cache.tags[next] != h) {
            if (strays++ > i / STRAYS_PART + STRAYS_ALWAYS)
                return i;
            uint16_t pos = probe(c, h, NULL);
            next = pos == NIL16 ? next : pos;
            found[i] = pos;
            next += pos != NIL16;
            continue;
        }
        found[i] = (uint16_t)next++;
    }
    return n;
}

/* Returns the node's probable cache position, and prefetches its tag and summary. */
static uint16_t expect(const struct hs_core *c, uint64_t h)
{
    uint32_t slot = c->index.slots[likely(c, h, home(c, h))];
    uint32_t pos = slot == 0 ? 0 : (slot & 0xffff) - 1;

    __builtin_prefetch(&c->cache.tags[pos]);
    __builtin_prefetch(&c->cache.summaries[pos]);
    return (uint16_t)pos;
}

/* Looks up unsorted entries. Pipelined prefetches of slots and tags overlap the cache misses. */
static void find_anywhere(const struct hs_core *c, const uint8_t *entries, uint32_t n,
                          uint16_t *found)
{
    uint64_t h[2 * AHEAD]; /* a ring of the hashes in the pipeline */

    if (c->nodes_n <= NEAR) {
        for (uint32_t i = 0; i < n; i++)
            found[i] = probe(c, core_index_hash(c, id_at(entries, i)), NULL);
        return;
    }
    for (uint32_t i = 0; i < n + 2 * AHEAD; i++) {
        uint64_t *at = &h[i % (2 * AHEAD)];
        if (i >= 2 * AHEAD && c->cache.tags[found[i - 2 * AHEAD]] != *at)
            found[i - 2 * AHEAD] = probe(c, *at, NULL);
        if (i < n) {
            *at = core_index_hash(c, id_at(entries, i));
            __builtin_prefetch(&c->index.slots[home(c, *at)]);
        }
        if (i >= AHEAD && i - AHEAD < n)
            found[i - AHEAD] = expect(c, h[(i - AHEAD) % (2 * AHEAD)]);
    }
}

/* Stores the cache position for each of n gossip entries, or NIL16 for an unknown node. */
void core_index_find_all(const struct hs_core *c, const uint8_t *entries, uint32_t n,
                         uint16_t *found)
{
    uint32_t done = find_in_order(c, entries, n, found);

    if (done < n)
        find_anywhere(c, entries + (size_t)done * HS_GOSSIP_LEN, n - done, found + done);
}

/* ---- prefetching ---- */

static void prefetch(const void *from, size_t len)
{
    const uint8_t *p = from;

    for (size_t k = 0; k < len; k += 64)
        __builtin_prefetch(p + k);
    __builtin_prefetch(p + len - 1);
}

/* Each stage reads only memory that the previous stage has prefetched. */
void hs_core_expect(const struct hs_core *c, struct hs_link l, const uint8_t *frame, uint32_t len,
                    uint32_t ahead)
{
    if (ahead >= 2) {
        prefetch(c, offsetof(struct hs_core, ext) + 64);
        __builtin_prefetch(&c->conf);
        __builtin_prefetch(&c->saves);
        __builtin_prefetch(&c->wheel);
        return;
    }
    bool has_gossip = frame != NULL && len >= HS_HDR_LEN + HS_GOSSIP_LEN;
    uint64_t h = has_gossip ? core_index_hash(c, frame + HS_HDR_LEN + HS_G_ID) : 0;
    if (ahead == 1) {
        __builtin_prefetch(&c->links[l.ix]);
        __builtin_prefetch(&c->hot[SELF]);
        prefetch(cold_of(c, SELF), sizeof(struct cold));
        bool may_have_digest =
            !c->mesh.is_sparse && len > HS_HDR_LEN + hs_wire_ext_digest_len(c->members.n);
        if (may_have_digest)
            prefetch(c->cache.summaries, c->nodes_n * sizeof(*c->cache.summaries));
        __builtin_prefetch(&c->index.slots[home(c, h)]);
        return;
    }
    uint16_t ix = c->links[l.ix].node;
    if (has_gossip)
        expect(c, h);
    if (ix != NIL16) {
        __builtin_prefetch(&c->hot[ix]);
        prefetch(cold_of(c, ix), sizeof(struct cold));
        prefetch(&c->shards[ix], sizeof(*c->shards));
    }
}

/* ---- changes ---- */

static uint32_t slot_of(const struct hs_core *c, uint32_t pos)
{
    uint32_t i = home(c, c->cache.tags[pos]);

    while ((c->index.slots[i] & 0xffff) != pos + 1) {
        HS_ASSERT(c->index.slots[i] != 0);
        i = (i + 1) & c->index.mask;
    }
    return i;
}

void core_index_add(struct hs_core *c, uint32_t pos)
{
    uint64_t h = c->cache.tags[pos];
    uint32_t i = home(c, h);

    while (c->index.slots[i] != 0)
        i = (i + 1) & c->index.mask;
    c->index.slots[i] = fingerprint(h) | (pos + 1);
}

/* Uses backward-shift deletion, so the table needs no tombstones. */
void core_index_remove(struct hs_core *c, uint32_t pos)
{
    uint32_t hole = slot_of(c, pos);

    for (uint32_t i = (hole + 1) & c->index.mask; c->index.slots[i] != 0;
         i = (i + 1) & c->index.mask) {
        uint32_t from = home(c, c->cache.tags[(c->index.slots[i] & 0xffff) - 1]);
        if (((i - from) & c->index.mask) >= ((i - hole) & c->index.mask)) {
            c->index.slots[hole] = c->index.slots[i];
            hole = i;
        }
    }
    c->index.slots[hole] = 0;
}

/* Call before swapping the cache entries at positions a and b. */
void core_index_swap(struct hs_core *c, uint32_t a, uint32_t b)
{
    uint32_t of_a = slot_of(c, a), of_b = slot_of(c, b);

    c->index.slots[of_a] = (c->index.slots[of_a] & 0xffff0000U) | (b + 1);
    c->index.slots[of_b] = (c->index.slots[of_b] & 0xffff0000U) | (a + 1);
}

/* Remaps every cache position below n to to[position]. */
void core_index_moved(struct hs_core *c, const uint16_t *to, uint32_t n)
{
    for (uint32_t i = 0; i <= c->index.mask; i++) {
        uint32_t slot = c->index.slots[i];
        if (slot != 0 && (slot & 0xffff) - 1 < n)
            c->index.slots[i] = (slot & 0xffff0000U) | (to[(slot & 0xffff) - 1] + 1U);
    }
}

/* The node's position in the ID-ordered member list, or its insertion point. */
uint32_t core_member_rank(const struct hs_core *c, uint16_t ix)
{
    uint32_t from = 0, to = c->members.n;

    while (from < to) {
        uint32_t mid = (from + to) / 2;
        if (memcmp(c->hot[c->members.nodes[mid]].id.hex, c->hot[ix].id.hex, HS_ID_LEN) < 0)
            from = mid + 1;
        else
            to = mid;
    }
    return from;
}
