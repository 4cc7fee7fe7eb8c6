/* index.c - what a reader would otherwise visit every node for: a view's hash, a node's position,
 * and the members that are not plain.
 *
 * Nodes stand in another order in every view. So each node's part of the hash, with the slots that
 * it owns, is hashed alone, and the parts are added. A fleet's snapshot keeps these parts, and two
 * bytes for each node, which memchr() searches.
 */
#include "hearsay/topo.h"

#include <string.h>

static uint64_t mix(uint64_t h, uint64_t v)
{
    h = (h ^ v) * 0x9e3779b97f4a7c15U;
    h ^= h >> 32;
    h *= 0xd6e8feb86659fd93U;
    return h ^ h >> 32;
}

static uint64_t mix_id(uint64_t h, const struct hs_node_id *id)
{
    uint64_t word;
    for (size_t i = 0; i < HS_ID_LEN; i += sizeof(word)) {
        memcpy(&word, id->hex + i, sizeof(word));
        h = mix(h, word);
    }
    return h;
}
_Static_assert(HS_ID_LEN % sizeof(uint64_t) == 0, "an id is whole words");

/* Slots are taken in by the node that owns them: the sum of mixed slots and ids
 * needs no room per node. */
static uint64_t hash_slots(const struct hs_topo *t)
{
    uint64_t sum = 0;
    uint64_t owner_hash = 0;
    uint16_t owner = HS_TOPO_NONE;
    for (uint32_t s = 0; s < HS_SLOTS; s++) {
        if (t->owner[s] == HS_TOPO_NONE)
            continue;
        if (t->owner[s] != owner) {
            owner = t->owner[s];
            owner_hash = mix_id(2, &t->nodes[owner].id);
        }
        sum += mix(owner_hash, s);
    }
    return sum;
}

static uint64_t hash_node(const struct hs_topo *t, uint32_t i)
{
    const uint16_t agreed = HS_NODE_MASTER | HS_NODE_SLAVE | HS_NODE_FAIL;
    const struct hs_topo_node *n = &t->nodes[i];
    uint64_t h = mix_id(1, &n->id);
    h = mix(h, n->flags & agreed);
    h = mix(h, (uint64_t)n->port << 32 | (uint64_t)n->tls_port << 16 | n->cport);
    h = mix(h, hs_topo_epoch(t, i));
    if (n->master != HS_TOPO_NONE)
        h = mix_id(h, &t->nodes[n->master].id);
    return h;
}

static enum hs_node_kind kind_of(const struct hs_topo *t, uint32_t ix)
{
    const struct hs_topo_node *n = &t->nodes[ix];

    if (ix >= t->nodes_n)
        return HS_KIND_VACANT;
    if ((n->flags & HS_NODE_HANDSHAKE) != 0)
        return HS_KIND_HANDSHAKE;
    if (n->has_left)
        return HS_KIND_LEFT;
    bool is_steady = hs_topo_member_state(n) == HS_MEMBER_OK && !n->is_unstable &&
                     !n->is_throttled && !n->is_restarting && !n->is_drained;
    bool is_linked = n->link_to_ms != 0 || n->link_from_ms != 0;
    bool has_role = n->slots_n > 0 || n->master < t->nodes_n;

    return t->is_fleet && is_steady && !is_linked && !has_role ? HS_KIND_PLAIN : HS_KIND_NOTABLE;
}

static uint8_t tag_of(const struct hs_node_id *id)
{
    return (uint8_t)mix_id(0, id);
}

/* ---- keeping the index ---- */

static void update_nodes(struct hs_topo *t, struct hs_topo_changes changes)
{
    struct hs_topo_index *x = &t->index;

    for (uint32_t c = 0; c < changes.n; c++) {
        uint32_t ix = hs_topo_changed(changes, c);
        if (ix >= t->nodes_max)
            continue;
        enum hs_node_kind kind = kind_of(t, ix);
        uint64_t hash = kind > HS_KIND_HANDSHAKE ? hash_node(t, ix) : 0;
        x->counts[x->kinds[ix]]--; /* nobody reads the count of vacant places */
        x->counts[kind]++;
        x->hash += hash - x->hashes[ix];
        x->kinds[ix] = (uint8_t)kind;
        x->hashes[ix] = hash;
        x->id_tags[ix] = kind != HS_KIND_VACANT ? tag_of(&t->nodes[ix].id) : 0;
    }
}

/* Two topologies take turns, so the index also lacks the changes of `seen`. */
void hs_topo_update_index(struct hs_topo *t, const struct hs_topo *seen)
{
    struct hs_topo_index *x = &t->index;

    if (!t->is_fleet || t->slots_assigned > 0)
        return;
    if (seen != NULL && seen->is_patch && x->serial != 0 && x->serial == seen->base_serial &&
        t->is_patch && t->base_serial == seen->serial) {
        update_nodes(t, (struct hs_topo_changes){seen->changed, seen->changed_n});
        update_nodes(t, (struct hs_topo_changes){t->changed, t->changed_n});
    } else {
        update_nodes(t, (struct hs_topo_changes){NULL, x->n > t->nodes_n ? x->n : t->nodes_n});
    }
    x->n = t->nodes_n;
    x->serial = t->serial;
}

bool hs_topo_has_index(const struct hs_topo *t)
{
    return t->serial != 0 && t->index.serial == t->serial;
}

/* ---- reading ---- */

/* The position of the first such byte from ix on, or t->nodes_n. */
static uint32_t find_byte(const struct hs_topo *t, const uint8_t *bytes, uint32_t ix, uint8_t byte)
{
    const uint8_t *at = ix < t->nodes_n ? memchr(bytes + ix, byte, t->nodes_n - ix) : NULL;

    return at != NULL ? (uint32_t)(at - bytes) : t->nodes_n;
}

uint32_t hs_topo_next_notable(const struct hs_topo *t, uint32_t ix)
{
    if (hs_topo_has_index(t))
        return find_byte(t, t->index.kinds, ix, HS_KIND_NOTABLE);
    while (ix < t->nodes_n && kind_of(t, ix) != HS_KIND_NOTABLE)
        ix++;
    return ix;
}

uint32_t hs_topo_count(const struct hs_topo *t, enum hs_node_kind kind)
{
    uint32_t n = 0;

    HS_ASSERT(kind != HS_KIND_VACANT);
    if (hs_topo_has_index(t))
        return t->index.counts[kind];
    for (uint32_t ix = 0; ix < t->nodes_n; ix++)
        n += kind_of(t, ix) == kind;
    return n;
}

uint16_t hs_topo_find(const struct hs_topo *t, const struct hs_node_id *id)
{
    bool has_index = hs_topo_has_index(t);
    uint8_t tag = tag_of(id);

    for (uint32_t ix = 0; ix < t->nodes_n; ix++) {
        ix = has_index ? find_byte(t, t->index.id_tags, ix, tag) : ix;
        if (ix < t->nodes_n && memcmp(&t->nodes[ix].id, id, sizeof(*id)) == 0)
            return (uint16_t)ix;
    }
    return HS_TOPO_NONE;
}

uint64_t hs_topo_hash(const struct hs_topo *t)
{
    if (hs_topo_has_index(t))
        return t->index.hash;
    uint64_t sum = hash_slots(t);

    for (uint32_t i = 0; i < t->nodes_n; i++)
        if ((t->nodes[i].flags & HS_NODE_HANDSHAKE) == 0)
            sum += hash_node(t, i);
    return sum;
}
