/* gossip_cache.c - keeps each node's gossip entry in wire format, for gossip_writer.c to copy.
 *
 * The array has three regions:
 * 1. healthy_n candidates for random gossip, sorted by ID (gossip_sort.c).
 * 2. pfail_n entries for every section: PFAIL nodes, and FAIL masters without an address.
 * 3. The rest: this node, handshakes, nodes without an address, unreachable nodes without slots.
 *
 * PONG times change constantly, so they live in struct summary and are patched into each copy.
 *
 * A fleet member rarely sends gossip. It keeps the regions, but encodes an entry only to send it.
 */
#include "table/table.h"

static bool keeps_entries(const struct hs_core *c)
{
    return c->conf.reap_after_ms == 0;
}

struct place core_cache_take(const struct hs_core *c, uint32_t pos)
{
    struct place p = {
        .tag = c->cache.tags[pos], .summary = c->cache.summaries[pos], .ix = c->cache.nodes[pos]};

    if (keeps_entries(c))
        memcpy(p.entry, cache_at(c, pos), sizeof(p.entry));
    return p;
}

/* The caller must update the ID index. */
void core_cache_put(struct hs_core *c, uint32_t pos, const struct place *p)
{
    if (keeps_entries(c))
        memcpy(cache_at(c, pos), p->entry, sizeof(p->entry));
    c->cache.tags[pos] = p->tag;
    c->cache.summaries[pos] = p->summary;
    c->cache.nodes[pos] = p->ix;
    c->hot[p->ix].cache_pos = (uint16_t)pos;
}

static void swap(struct hs_core *c, uint32_t a, uint32_t b)
{
    if (a == b)
        return;
    struct place of_a = core_cache_take(c, a), of_b = core_cache_take(c, b);
    c->cache.frozen.valid = false;
    core_index_swap(c, a, b);
    core_cache_put(c, a, &of_b);
    core_cache_put(c, b, &of_a);
}

enum region { HEALTHY, IN_PFAIL, REST };

static enum region wanted(const struct hs_core *c, uint16_t ix)
{
    uint16_t flags = c->hot[ix].flags;

    if ((flags & (HS_NODE_MYSELF | HS_NODE_HANDSHAKE)) != 0)
        return REST;
    if ((flags & HS_NODE_PFAIL) != 0)
        return IN_PFAIL; /* without an address too: see core_wrong_id() */
    if ((flags & HS_NODE_NOADDR) != 0) {
        /* Keep reporting the master: a replica that took over its address may have missed FAIL. */
        return (flags & HS_NODE_FAIL) != 0 && cold_of(c, ix)->slots_n > 0 ? IN_PFAIL : REST;
    }
    if (cold_of(c, ix)->link_state != LINK_UP && cold_of(c, ix)->slots_n == 0 &&
        (!is_overlay(c, ix) || (flags & HS_NODE_FAIL) != 0))
        return REST;
    return HEALTHY;
}

static enum region current(const struct hs_core *c, uint32_t pos)
{
    return pos < c->cache.healthy_n                      ? HEALTHY
           : pos < c->cache.healthy_n + c->cache.pfail_n ? IN_PFAIL
                                                         : REST;
}

/* Moves the node's entry to the correct region, across one boundary per iteration. */
void core_cache_move(struct hs_core *c, uint16_t ix)
{
    enum region to = wanted(c, ix);

    for (;;) {
        uint32_t pos = c->hot[ix].cache_pos;
        enum region from = current(c, pos);
        if (from == to)
            return;
        c->cache.frozen.valid = false;
        c->order.unsorted_n += from == HEALTHY || to == HEALTHY;
        if (from == HEALTHY) { /* to the start of the PFAIL region */
            swap(c, pos, --c->cache.healthy_n);
            c->cache.pfail_n++;
        } else if (from == IN_PFAIL && to == HEALTHY) {
            swap(c, pos, c->cache.healthy_n++);
            c->cache.pfail_n--;
        } else if (from == IN_PFAIL) {
            swap(c, pos, c->cache.healthy_n + --c->cache.pfail_n);
        } else { /* to the end of the PFAIL region */
            swap(c, pos, c->cache.healthy_n + c->cache.pfail_n++);
        }
    }
}

/* Converts to Unix seconds. Returns 0 for "never" and for times before 1970. */
static uint32_t wall_s(const struct hs_core *c, int64_t mono_ms)
{
    int64_t wall_ms = mono_ms + c->wall_ahead_ms;

    return mono_ms == 0 || wall_ms < 0 ? 0 : (uint32_t)(wall_ms / 1000);
}

enum {
    GOSSIPED_FLAGS = HS_NODE_MASTER | HS_NODE_SLAVE | HS_NODE_PFAIL | HS_NODE_FAIL |
                     HS_NODE_NOADDR | HS_NODE_NOFAILOVER,
};

/* No server adds an unknown node that is gossiped without an address. */
static uint16_t gossiped_flags(const struct hs_core *c, uint16_t ix)
{
    return (uint16_t)((c->hot[ix].flags & GOSSIPED_FLAGS) |
                      (core_is_withheld(c, ix) ? HS_NODE_NOADDR : 0));
}

static void encode(const struct hs_core *c, uint16_t ix, uint8_t *entry)
{
    struct address a = core_known_address(c, ix);

    memset(entry, 0, HS_GOSSIP_LEN);
    memcpy(entry + HS_G_ID, c->hot[ix].id.hex, HS_ID_LEN);
    hs_put32(entry + HS_G_PING_SENT, wall_s(c, c->hot[ix].ping_sent));
    memcpy(entry + HS_G_IP, a.ip, HS_IP_LEN);
    hs_put16(entry + HS_G_PORT, a.port);
    hs_put16(entry + HS_G_CPORT, a.cport);
    hs_put16(entry + HS_G_FLAGS, gossiped_flags(c, ix));
    hs_put16(entry + HS_G_PPORT, a.pport);
}

/* Copies the n entries from position `pos` on, without their PONG times. */
void core_cache_copy(const struct hs_core *c, uint8_t *dst, uint32_t pos, uint32_t n)
{
    if (keeps_entries(c)) {
        memcpy(dst, cache_at(c, pos), (size_t)n * HS_GOSSIP_LEN);
        return;
    }
    for (uint32_t i = 0; i < n; i++)
        encode(c, c->cache.nodes[pos + i], dst + (size_t)i * HS_GOSSIP_LEN);
}

/* Updates the node's cached entry after its ID or address has changed. */
void core_cache_encode(struct hs_core *c, uint16_t ix)
{
    if (keeps_entries(c))
        encode(c, ix, cache_of(c, ix));
    c->cache.frozen.valid = false;
}

/* Returns whether the gossiped flags may have changed. */
static bool sync_entry(struct hs_core *c, uint16_t ix)
{
    if (!keeps_entries(c))
        return true;
    uint8_t *entry = cache_of(c, ix);
    uint16_t old_flags = hs_get16(entry + HS_G_FLAGS), flags = gossiped_flags(c, ix);

    hs_put32(entry + HS_G_PING_SENT, wall_s(c, c->hot[ix].ping_sent));
    hs_put16(entry + HS_G_FLAGS, flags);
    return flags != old_flags;
}

/* Updates the node's cached entry and summary after its flags or times have changed. */
void core_cache_sync(struct hs_core *c, uint16_t ix)
{
    const uint16_t unusual =
        HS_NODE_MYSELF | HS_NODE_HANDSHAKE | HS_NODE_PFAIL | HS_NODE_FAIL | HS_NODE_NOADDR;
    struct hot *n = &c->hot[ix];
    struct summary *b = &c->cache.summaries[n->cache_pos];
    bool is_usual = (n->flags & unusual) == 0 && n->ping_sent == 0 && n->row == NIL16 &&
                    !shares_our_master(c, ix) && !is_out_of_reach(c, ix);

    if (sync_entry(c, ix)) {
        c->cache.frozen.valid = false;
        core_repeats_void(c);
    }
    n->pong_received = pong_at(c, ix);
    if (wall_s(c, n->pong_received) < b->pong_s)
        core_table_void(c);
    b->pong_s = wall_s(c, n->pong_received);
    core_table_sync(c, ix);
    b->expected_flags = is_usual ? n->flags & GOSSIPED_FLAGS : 0;
}

/* Recomputes all cached timestamps after a wall clock jump. ahead_ms is wall minus monotonic. */
void core_cache_wall(struct hs_core *c, int64_t ahead_ms)
{
    for (uint32_t pos = 0; pos < c->nodes_n; pos++) {
        uint16_t ix = c->cache.nodes[pos];
        c->hot[ix].pong_received = pong_at(c, ix);
        c->cache.summaries[pos].pong_s = 0;
    }
    c->wall_ahead_ms = ahead_ms;
    c->cache.frozen.valid = false;
    core_table_void(c);
    core_all_nodes_changed(c); /* every displayed timestamp changes */
    for (uint32_t pos = 0; pos < c->nodes_n; pos++)
        core_cache_sync(c, c->cache.nodes[pos]);
}

static void put_id(struct hs_core *c, uint16_t ix)
{
    uint32_t pos = c->hot[ix].cache_pos;

    c->cache.tags[pos] = core_index_hash(c, c->hot[ix].id.hex);
    c->cache.summaries[pos].header_fingerprint = 0;
    core_index_add(c, pos);
    core_cache_encode(c, ix);
}

void core_cache_add(struct hs_core *c, uint16_t ix)
{
    uint32_t pos = c->nodes_n - 1; /* nodes_n already includes the new node */

    c->cache.summaries[pos] = (struct summary){0};
    c->cache.nodes[pos] = ix;
    c->hot[ix].cache_pos = (uint16_t)pos;
    put_id(c, ix);
    core_repeats_void(c);
    core_cache_sync(c, ix);
    core_cache_move(c, ix);
}

void core_cache_remove(struct hs_core *c, uint16_t ix)
{
    HS_ASSERT(current(c, c->hot[ix].cache_pos) == REST);
    swap(c, c->hot[ix].cache_pos, c->nodes_n - 1);
    core_index_remove(c, c->nodes_n - 1);
    core_table_void(c);
    core_repeats_void(c);
}

/* Reindexes the entry after the node's ID has changed. */
void core_cache_rename(struct hs_core *c, uint16_t ix)
{
    core_index_remove(c, c->hot[ix].cache_pos);
    core_table_void(c);
    core_repeats_void(c);
    put_id(c, ix);
}
