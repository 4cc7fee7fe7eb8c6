/* hosts.c - finds a host or zone whose loss would take a whole shard, or the majority of the
 * voters.
 *
 * A host is identified by a tag, or else by its address. Nodes behind NAT share an address, so a
 * cluster with a single location gets no warning. A node without a known location never counts as
 * co-located.
 */
#include "hearsay/tags.h"
#include "hearsay/topo.h"

#include <string.h>

struct bits {
    uint64_t word[(HS_TOPO_NONE + 1) / 64];
};

static void set(struct bits *b, uint32_t i)
{
    b->word[i / 64] |= UINT64_C(1) << i % 64;
}

static bool is_set(const struct bits *b, uint32_t i)
{
    return (b->word[i / 64] >> i % 64 & 1) != 0;
}

struct hs_topo_place hs_topo_place(const struct hs_topo_node *n, enum hs_topo_places by)
{
    struct hs_tag host;
    if (by == HS_TOPO_ZONES)
        return (struct hs_topo_place){n->zone, strlen(n->zone)};
    if (hs_tags_find(hs_topo_tags(n), HS_TOPO_HOST_TAG, strlen(HS_TOPO_HOST_TAG), &host) &&
        host.value_n > 0)
        return (struct hs_topo_place){host.value, host.value_n};
    return (struct hs_topo_place){n->ip, strlen(n->ip)};
}

static bool is_together(const struct hs_topo *t, enum hs_topo_places by, uint32_t a, uint32_t b)
{
    struct hs_topo_place x = hs_topo_place(&t->nodes[a], by), y = hs_topo_place(&t->nodes[b], by);
    return x.name_n > 0 && x.name_n == y.name_n && memcmp(x.name, y.name, x.name_n) == 0;
}

/* Whoever is not there cannot take over. */
static bool is_replica(const struct hs_topo_node *n)
{
    return n->master != HS_TOPO_NONE && (n->flags & HS_NODE_FAIL) == 0;
}

static void find_shards(const struct hs_topo *t, enum hs_topo_places by, struct hs_topo_crowd *out)
{
    struct bits together = {0}, apart = {0};
    for (uint32_t i = 0; i < t->nodes_n; i++)
        if (is_replica(&t->nodes[i]))
            set(is_together(t, by, i, t->nodes[i].master) ? &together : &apart, t->nodes[i].master);
    for (uint32_t i = 0; i < t->nodes_n; i++) {
        if (t->nodes[i].slots_n == 0 || !is_set(&together, i) || is_set(&apart, i))
            continue;
        if (out->shards_n < HS_TOPO_CROWD_SHOWN)
            out->shards[out->shards_n] = (uint16_t)i;
        out->shards_n++;
    }
}

static uint32_t count_masters(const struct hs_topo *t, enum hs_topo_places by, uint32_t with)
{
    uint32_t n = 0;
    for (uint32_t i = 0; i < t->nodes_n; i++)
        n += t->nodes[i].slots_n > 0 && is_together(t, by, with, i);
    return n;
}

/* The Misra-Gries algorithm with two counters: a location with half of the voters is one of its two
 * candidates, so only those two are counted exactly. */
static void find_masters(const struct hs_topo *t, enum hs_topo_places by, struct hs_topo_crowd *out)
{
    uint32_t left[2] = {0}, one[2] = {0};
    for (uint32_t i = 0; i < t->nodes_n; i++) {
        if (t->nodes[i].slots_n == 0)
            continue;
        out->voters_n++;
        uint32_t k = 0;
        while (k < 2 && (left[k] == 0 || !is_together(t, by, one[k], i)))
            k++;
        if (k == 2)
            k = left[0] == 0 ? 0 : left[1] == 0 ? 1 : 2;
        if (k == 2) {
            left[0]--;
            left[1]--;
            continue;
        }
        one[k] = i;
        left[k]++;
    }
    for (int k = 0; k < 2; k++) {
        uint32_t n = left[k] > 0 ? count_masters(t, by, one[k]) : 0;
        if (2 * n < out->voters_n || n <= out->masters_n)
            continue;
        out->masters_n = n;
        out->master = (uint16_t)one[k];
    }
}

/* The best of the first few replicas whose master is in the crowd. A promotion must not move the
 * crowd to another place. */
static uint16_t find_relief(const struct hs_topo *t, enum hs_topo_places by,
                            const struct hs_topo_crowd *crowd)
{
    enum { CANDIDATES_MAX = 32 }; /* each costs a pass over all nodes */
    uint32_t fewest_n = crowd->masters_n - 1, candidates_n = 0;
    uint16_t best = HS_TOPO_NONE;
    for (uint32_t i = 0; i < t->nodes_n && candidates_n < CANDIDATES_MAX; i++) {
        const struct hs_topo_node *n = &t->nodes[i];
        if (!is_replica(n) || hs_topo_member_state(n) != HS_MEMBER_OK ||
            t->nodes[n->master].slots_n == 0 || hs_topo_place(n, by).name_n == 0 ||
            !is_together(t, by, n->master, crowd->master) || is_together(t, by, i, crowd->master))
            continue;
        candidates_n++;
        uint32_t masters_n = count_masters(t, by, i);
        best = masters_n < fewest_n ? (uint16_t)i : best;
        fewest_n = masters_n < fewest_n ? masters_n : fewest_n;
    }
    return best;
}

/* Whether servers are in more than one place. */
static bool is_spread(const struct hs_topo *t, enum hs_topo_places by)
{
    uint32_t first = HS_TOPO_NONE;
    for (uint32_t i = 0; i < t->nodes_n; i++) {
        if ((t->nodes[i].slots_n == 0 && t->nodes[i].master == HS_TOPO_NONE) ||
            hs_topo_place(&t->nodes[i], by).name_n == 0)
            continue;
        if (first != HS_TOPO_NONE && !is_together(t, by, first, i))
            return true;
        first = i;
    }
    return false;
}

void hs_topo_crowd(const struct hs_topo *t, enum hs_topo_places by, struct hs_topo_crowd *out)
{
    *out = (struct hs_topo_crowd){.is_spread = is_spread(t, by), .relief = HS_TOPO_NONE};
    if (!out->is_spread)
        return;
    find_shards(t, by, out);
    find_masters(t, by, out);
    if (out->voters_n < 3) /* without one of them there is no election anyway */
        out->masters_n = 0;
    if (out->masters_n > 0)
        out->relief = find_relief(t, by, out);
}
