/* gossip_sort.c - sorts the healthy region of the gossip cache by ID.
 *
 * All hearsayd nodes use this order, so a receiver walks its own cache sequentially. This is only
 * an optimisation, so the cache is sorted lazily: after many changes, or after a second.
 */
#include "table/table.h"

enum {
    SORT_MS = 1000,
    SORT_PART = 8, /* sort early once 1/8 of the entries have changed */
};

/* Permutes the cache in place, so that position i gets the entry at from[i]. Overwrites from[]. */
static void arrange(struct hs_core *c, uint16_t *from, uint32_t n)
{
    for (uint32_t start = 0; start < n; start++) {
        if (from[start] == start)
            continue;
        struct place first = core_cache_take(c, start);
        uint32_t at = start;
        while (from[at] != start) {
            uint16_t next = from[at];
            struct place p = core_cache_take(c, next);
            core_cache_put(c, at, &p);
            from[at] = (uint16_t)at;
            at = next;
        }
        core_cache_put(c, at, &first);
        from[at] = (uint16_t)at;
    }
}

void core_cache_sort(struct hs_core *c)
{
    uint32_t n = c->cache.healthy_n;
    uint16_t *from = c->order.places, *to = c->order.places + c->opts.nodes_max;

    if (c->order.unsorted_n == 0 ||
        (c->order.unsorted_n <= n / SORT_PART && c->now.mono.ms - c->order.sorted_at < SORT_MS))
        return;
    uint32_t k = 0;
    for (uint32_t i = 0; i < c->members.n; i++) {
        uint16_t pos = c->hot[c->members.nodes[i]].cache_pos;
        if (pos < n) {
            to[pos] = (uint16_t)k;
            from[k++] = pos;
        }
    }
    HS_ASSERT(k == n); /* every gossiped node is a member */
    core_index_moved(c, to, n);
    arrange(c, from, n);
    c->order.unsorted_n = 0;
    c->order.sorted_at = c->now.mono.ms;
    c->cache.frozen.valid = false;
}
