/* gossip_cache.c - the gossip entry of each node, ready to copy.
 *
 * In wire form, kept up to date as the node changes, in three regions:
 *
 *     [0, healthy_n)          may be picked for a gossip section
 *     [healthy_n, + pfail_n)  PFAIL: in every section, after the picks;
 *                             and masters that are FAIL and have no address
 *     the rest                ourselves, handshakes, nodes without an address,
 *                             and unreachable nodes that own nothing
 *
 * Gossip sections are copied from it (gossip_writer.c). The first region is kept in the
 * order of ids (gossip_sort.c). The last PONG of a node changes all the time: it stands
 * apart, in struct summary, and is put into what is copied.
 */
#include "core_int.h"

struct place core_cache_take(const struct hs_core *c, uint32_t pos)
{
    struct place p = {
        .tag = c->cache.tags[pos], .summary = c->cache.summaries[pos], .ix = c->cache.nodes[pos]};

    memcpy(p.entry, cache_at(c, pos), sizeof(p.entry));
    return p;
}

/* The index is the caller's affair. */
void core_cache_put(struct hs_core *c, uint32_t pos, const struct place *p)
{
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
        /* A replica that missed the FAIL, because it is at that address now
         * and was just being connected to anew, has to learn of it from reports. */
        return (flags & HS_NODE_FAIL) != 0 && c->cold[ix].slots_n > 0 ? IN_PFAIL : REST;
    }
    if (c->cold[ix].link_state != LINK_UP && c->cold[ix].slots_n == 0 &&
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

/* Each step moves the entry over one border. */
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
        if (from == HEALTHY) { /* becomes the first of PFAIL */
            swap(c, pos, --c->cache.healthy_n);
            c->cache.pfail_n++;
        } else if (from == IN_PFAIL && to == HEALTHY) {
            swap(c, pos, c->cache.healthy_n++);
            c->cache.pfail_n--;
        } else if (from == IN_PFAIL) {
            swap(c, pos, c->cache.healthy_n + --c->cache.pfail_n);
        } else { /* becomes the last of PFAIL */
            swap(c, pos, c->cache.healthy_n + c->cache.pfail_n++);
        }
    }
}

/* 0 for never, and for what was before 1970 on a clock that was put back. */
static uint32_t wall_s(const struct hs_core *c, int64_t mono_ms)
{
    int64_t wall_ms = mono_ms + c->wall_ahead_ms;

    return mono_ms == 0 || wall_ms < 0 ? 0 : (uint32_t)(wall_ms / 1000);
}

/* The entry as it has to be on the wire, with the flags that gossip has. */
void core_cache_sync(struct hs_core *c, uint16_t ix)
{
    const uint16_t gossiped = HS_NODE_MASTER | HS_NODE_SLAVE | HS_NODE_PFAIL | HS_NODE_FAIL |
                              HS_NODE_NOADDR | HS_NODE_NOFAILOVER;
    const uint16_t unusual =
        HS_NODE_MYSELF | HS_NODE_HANDSHAKE | HS_NODE_PFAIL | HS_NODE_FAIL | HS_NODE_NOADDR;
    struct hot *n = &c->hot[ix];
    struct summary *b = &c->cache.summaries[n->cache_pos];
    uint8_t *entry = cache_of(c, ix);
    bool is_usual = (n->flags & unusual) == 0 && n->ping_sent == 0 && n->row == NIL16 &&
                    !shares_our_master(c, ix) && !is_out_of_reach(c, ix);
    /* No server adds an unknown node that is gossiped without an address. */
    uint16_t flags =
        (uint16_t)((n->flags & gossiped) | (core_is_withheld(c, ix) ? HS_NODE_NOADDR : 0));

    if (hs_get16(entry + HS_G_FLAGS) != flags) {
        c->cache.frozen.valid = false;
        core_repeats_void(c);
    }
    hs_put32(entry + HS_G_PING_SENT, wall_s(c, n->ping_sent));
    hs_put16(entry + HS_G_FLAGS, flags);
    n->pong_received = pong_at(c, ix);
    if (wall_s(c, n->pong_received) < b->pong_s)
        core_table_void(c);
    b->pong_s = wall_s(c, n->pong_received);
    core_table_sync(c, ix);
    b->expected_flags = is_usual ? n->flags & gossiped : 0;
}

/* The wall clock is so far ahead of the monotonic one now. PONGs were when they
 * were; the times in the entries are put right. */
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
    core_changed(c); /* all moments that a view shows */
    for (uint32_t pos = 0; pos < c->nodes_n; pos++)
        core_cache_sync(c, c->cache.nodes[pos]);
}

static void put_id(struct hs_core *c, uint16_t ix)
{
    uint32_t pos = c->hot[ix].cache_pos;

    memcpy(cache_at(c, pos) + HS_G_ID, c->hot[ix].id.hex, HS_ID_LEN);
    c->cache.tags[pos] = core_index_hash(c, c->hot[ix].id.hex);
    c->cache.summaries[pos].header_fingerprint = 0;
    core_index_add(c, pos);
    c->cache.frozen.valid = false; /* a section has one more, perhaps */
}

void core_cache_add(struct hs_core *c, uint16_t ix)
{
    uint32_t pos = c->nodes_n - 1; /* counted already; the last region grows */

    c->cache.summaries[pos] = (struct summary){0};
    c->cache.nodes[pos] = ix;
    c->hot[ix].cache_pos = (uint16_t)pos;
    memset(cache_at(c, pos), 0, HS_GOSSIP_LEN);
    put_id(c, ix);
    core_cache_sync(c, ix);
    core_cache_move(c, ix);
}

/* Needs a node whose flags put it in the last region. */
void core_cache_remove(struct hs_core *c, uint16_t ix)
{
    HS_ASSERT(current(c, c->hot[ix].cache_pos) == REST);
    swap(c, c->hot[ix].cache_pos, c->nodes_n - 1);
    core_index_remove(c, c->nodes_n - 1);
    core_table_void(c);
    core_repeats_void(c);
}

/* It turned out to have another id. */
void core_cache_rename(struct hs_core *c, uint16_t ix)
{
    core_index_remove(c, c->hot[ix].cache_pos);
    core_table_void(c);
    core_repeats_void(c);
    put_id(c, ix);
}
