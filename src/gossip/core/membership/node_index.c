/* node_index.c - from a node id to its place in the gossip cache.
 *
 * Open addressing with linear probing over 4-byte slots: 16 bits of the hash
 * beside 16 bits of place, so that 10,000 nodes take 128 KiB. The whole hash is
 * beside the place, and there is all that an ordinary gossip entry needs
 * (struct summary), so such an entry costs three lines of small tables. Ids come from the
 * network, so the hash is seeded.
 *
 * Gossip caches are kept in the order of ids (gossip_sort.c), so a section of another hearsayd
 * names our nodes in the order we have them, and each is found behind the one
 * before it, without a look into the index.
 */
#include "core_int.h"

enum {
    NEAR = 256,        /* nodes whose summaries stay in the fastest cache */
    AHEAD = 32,        /* entries: some hundred ns, as long as memory takes */
    STRAYS_PART = 8,   /* of a section in our order, at most, are elsewhere, */
    STRAYS_ALWAYS = 1, /* and its first one */
};

/* Of all 40 digits: ids that somebody numbered differ in their last ones. Seed 0 is
 * for what nodes show each other: a change of it is one of the protocol. */
uint64_t core_id_hash(uint64_t seed, const void *id)
{
    const uint64_t k[] = {UINT64_C(0x9e3779b97f4a7c15), UINT64_C(0xd6e8feb86659fd93),
                          UINT64_C(0xa0761d6478bd642f), UINT64_C(0xe7037ed1a0b428db),
                          UINT64_C(0x8ebc6af09c88c6e3)};
    const uint8_t *p = id;
    uint64_t a = hs_prefilter_mix(hs_get64(p) ^ seed ^ k[0], hs_get64(p + 8) ^ k[1]);
    uint64_t b = hs_prefilter_mix(hs_get64(p + 16) ^ seed ^ k[2], hs_get64(p + 24) ^ k[3]);

    return hs_prefilter_mix(a ^ k[4], b ^ hs_get64(p + 32) ^ seed);
}

uint64_t core_index_hash(const struct hs_core *c, const void *id)
{
    return hs_prefilter_id_hash(c->index.seed, id);
}

/* Where it is looked for first. */
static uint32_t home(const struct hs_core *c, uint64_t h)
{
    return (uint32_t)h & c->index.mask;
}

static uint32_t fingerprint(uint64_t h)
{
    return (uint32_t)(h >> 48) << 16;
}

/* The first slot from i on with the fingerprint of h, or else the free one behind them. */
static uint32_t likely(const struct hs_core *c, uint64_t h, uint32_t i)
{
    uint32_t fp = fingerprint(h);

    while (c->index.slots[i] != 0 && (c->index.slots[i] & 0xffff0000U) != fp)
        i = (i + 1) & c->index.mask;
    return i;
}

/* The place of a node with that hash, and that id unless it is NULL; or NIL16. */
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

/* Finds the first entries of a section as long as they follow our order, and
 * returns how many. */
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

/* The place that the node has, most likely: what is there is needed soon. */
static uint16_t expect(const struct hs_core *c, uint64_t h)
{
    uint32_t slot = c->index.slots[likely(c, h, home(c, h))];
    uint32_t pos = slot == 0 ? 0 : (slot & 0xffff) - 1;

    __builtin_prefetch(&c->cache.tags[pos]);
    __builtin_prefetch(&c->cache.summaries[pos]);
    return (uint16_t)pos;
}

/* In any order. What an entry needs is asked for ahead: its slot of the index,
 * then its place. So their cache lines come at once and not one after the other. */
static void find_anywhere(const struct hs_core *c, const uint8_t *entries, uint32_t n,
                          uint16_t *found)
{
    uint64_t h[2 * AHEAD]; /* of the entries on their way, in a circle */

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

/* The places of those that n gossip entries are about; NIL16 for who is not known. */
void core_index_find_all(const struct hs_core *c, const uint8_t *entries, uint32_t n,
                         uint16_t *found)
{
    uint32_t done = find_in_order(c, entries, n, found);

    if (done < n)
        find_anywhere(c, entries + (size_t)done * HS_GOSSIP_LEN, n - done, found + done);
}

/* ---- ahead of time ---- */

static void prefetch(const void *from, size_t len)
{
    const uint8_t *p = from;

    for (size_t k = 0; k < len; k += 64)
        __builtin_prefetch(p + k);
    __builtin_prefetch(p + len - 1);
}

/* Each look needs what the one before it has asked for. */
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
        prefetch(&c->cold[SELF], sizeof(*c->cold));
        if (len > HS_HDR_LEN + hs_wire_ext_digest_len(c->members.n)) /* it may have one */
            prefetch(c->cache.summaries, c->nodes_n * sizeof(*c->cache.summaries));
        __builtin_prefetch(&c->index.slots[home(c, h)]);
        return;
    }
    uint16_t ix = c->links[l.ix].node;
    if (has_gossip)
        expect(c, h);
    if (ix != NIL16) {
        __builtin_prefetch(&c->hot[ix]);
        prefetch(&c->cold[ix], sizeof(*c->cold));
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

/* Linear probing without tombstones: whatever could have been pushed past the
 * hole moves back into it. */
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

/* Two nodes are about to change places. */
void core_index_swap(struct hs_core *c, uint32_t a, uint32_t b)
{
    uint32_t of_a = slot_of(c, a), of_b = slot_of(c, b);

    c->index.slots[of_a] = (c->index.slots[of_a] & 0xffff0000U) | (b + 1);
    c->index.slots[of_b] = (c->index.slots[of_b] & 0xffff0000U) | (a + 1);
}

/* Whoever was at a place below n is at to[place] now. */
void core_index_moved(struct hs_core *c, const uint16_t *to, uint32_t n)
{
    for (uint32_t i = 0; i <= c->index.mask; i++) {
        uint32_t slot = c->index.slots[i];
        if (slot != 0 && (slot & 0xffff) - 1 < n)
            c->index.slots[i] = (slot & 0xffff0000U) | (to[(slot & 0xffff) - 1] + 1U);
    }
}

/* The node's place among the members in the order of IDs, or the place where it belongs. */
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
