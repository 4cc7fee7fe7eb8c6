/* invariants.c - checks all invariants of a core. For tests and the simulator only. */
#include "core_int.h"

struct counts {
    uint32_t nodes, voters, voters_down, slots_failed, handshakes, with_replicas, deserted,
        assigned, stock;
};

static void check_node(const struct hs_core *c, uint16_t ix, struct counts *t)
{
    const struct hot *h = &c->hot[ix];
    const struct cold *n = cold_of(c, ix);
    uint8_t entry[HS_GOSSIP_LEN];

    HS_ASSERT(core_index_find(c, h->id.hex) == ix);
    HS_ASSERT(c->cache.nodes[h->cache_pos] == ix);
    core_cache_copy(c, entry, h->cache_pos, 1);
    HS_ASSERT(memcmp(entry + HS_G_ID, h->id.hex, HS_ID_LEN) == 0);
    HS_ASSERT(memcmp(entry + HS_G_IP, core_known_address(c, ix).ip, HS_IP_LEN) == 0);
    HS_ASSERT((h->flags & (HS_NODE_PFAIL | HS_NODE_FAIL)) != (HS_NODE_PFAIL | HS_NODE_FAIL));
    HS_ASSERT((h->flags & (HS_NODE_MASTER | HS_NODE_SLAVE)) != (HS_NODE_MASTER | HS_NODE_SLAVE));
    HS_ASSERT(((h->flags & HS_NODE_MYSELF) != 0) == (ix == SELF));
    HS_ASSERT(h->row == NIL16 || c->reports.rows[h->row].suspect == ix);
    HS_ASSERT(n->master == NIL16 || is_used(c, n->master));
    HS_ASSERT(n->master != ix);
    HS_ASSERT(n->config_epoch <= c->current_epoch);
    if (n->link_state == LINK_UP) {
        HS_ASSERT(c->links[n->outbound.ix].up && c->links[n->outbound.ix].gen == n->outbound.gen);
        HS_ASSERT(c->links[n->outbound.ix].node == ix && c->links[n->outbound.ix].outbound);
    }
    if (n->has_inbound) {
        HS_ASSERT(c->links[n->inbound.ix].up && c->links[n->inbound.ix].gen == n->inbound.gen);
        HS_ASSERT(c->links[n->inbound.ix].node == ix && !c->links[n->inbound.ix].outbound);
    }
    t->nodes++;
    t->voters += is_voter(c, ix);
    t->voters_down += is_voter(c, ix) && has_flag(c, ix, HS_NODE_PFAIL | HS_NODE_FAIL);
    t->slots_failed += has_flag(c, ix, HS_NODE_FAIL) ? n->slots_n : 0U;
    t->handshakes += has_flag(c, ix, HS_NODE_HANDSHAKE);
    t->with_replicas += n->replicas_n > 0;
    t->deserted +=
        n->replicas_n > 0 && n->slots_n == 0 && has_flag(c, ix, HS_NODE_SLAVE | HS_NODE_FAIL);
    t->assigned += n->slots_n;
    t->stock += n->peer == PEER_STOCK;
}

static bool is_lost_master(const struct hs_core *c, uint16_t ix)
{
    return has_flag(c, ix, HS_NODE_FAIL) && has_flag(c, ix, HS_NODE_NOADDR) &&
           cold_of(c, ix)->slots_n > 0;
}

static void check_cache(const struct hs_core *c)
{
    uint32_t suspects_n = 0;

    HS_ASSERT(c->cache.healthy_n + c->cache.pfail_n <= c->nodes_n);
    for (uint32_t pos = 0; pos < c->nodes_n; pos++) {
        uint16_t ix = c->cache.nodes[pos], expected_flags = c->cache.summaries[pos].expected_flags;
        HS_ASSERT(is_used(c, ix));
        HS_ASSERT(c->cache.tags[pos] == core_index_hash(c, c->hot[ix].id.hex));
        HS_ASSERT(expected_flags == 0 ||
                  (c->hot[ix].ping_sent == 0 && c->hot[ix].row == NIL16 &&
                   !has_flag(c, ix, HS_NODE_PFAIL | HS_NODE_FAIL) && !is_out_of_reach(c, ix)));
        HS_ASSERT(c->hot[ix].cache_pos == pos);
        suspects_n += c->hot[ix].row != NIL16;
        HS_ASSERT((pos >= c->cache.healthy_n && pos < c->cache.healthy_n + c->cache.pfail_n) ==
                  ((has_flag(c, ix, HS_NODE_PFAIL) || is_lost_master(c, ix)) &&
                   !has_flag(c, ix, HS_NODE_MYSELF | HS_NODE_HANDSHAKE)));
    }
    HS_ASSERT(suspects_n == c->reports.suspects_n);
}

static void check_members(const struct hs_core *c)
{
    uint64_t sum = 0;

    HS_ASSERT(c->members.n == c->nodes_n - c->handshakes_n);
    for (uint32_t i = 0; i < c->members.n; i++) {
        HS_ASSERT(is_used(c, c->members.nodes[i]));
        HS_ASSERT(i == 0 || memcmp(c->hot[c->members.nodes[i - 1]].id.hex,
                                   c->hot[c->members.nodes[i]].id.hex, HS_ID_LEN) < 0);
        sum += hs_wire_id_hash(0, c->hot[c->members.nodes[i]].id.hex);
    }
    HS_ASSERT(sum == c->members.hash);
    for (uint32_t i = 0; i < NEWEST_MAX; i++)
        HS_ASSERT(is_used(c, c->members.newest[i]));
}

enum { BLOCK = 128 };

static uint32_t count_open(const uint16_t *slots)
{
    static const uint16_t none[HS_SLOTS];
    uint32_t n = 0;

    if (memcmp(slots, none, sizeof(none)) != 0)
        for (uint32_t s = 0; s < HS_SLOTS; s++)
            n += slots[s] != 0;
    return n;
}

/* A block of slots that repeats the previous block's owners is not checked again. */
static void check_slots(const struct hs_core *c)
{
    uint32_t owned_n = 0, in_block = 0;

    for (uint32_t s = 0; s < HS_SLOTS; s += BLOCK) {
        const uint16_t *owner = &c->slots.owner[s];
        if (s == 0 || memcmp(owner, owner - BLOCK, BLOCK * sizeof(*owner)) != 0) {
            in_block = 0;
            for (uint32_t k = 0; k < BLOCK; k++) {
                HS_ASSERT(owner[k] == NIL16 || is_used(c, owner[k]));
                in_block += owner[k] != NIL16;
            }
        }
        owned_n += in_block;
    }
    HS_ASSERT(owned_n == c->slots.assigned_n);
    HS_ASSERT(count_open(c->slots.migrating) == c->slots.migrating_n);
    HS_ASSERT(count_open(c->slots.importing) == c->slots.importing_n);
}

static void check_replicas(const struct hs_core *c)
{
    uint32_t attached = 0, counted = 0;

    for (uint16_t i = 0; i < c->nodes_hi; i++) {
        if (is_used(c, i)) {
            attached += cold_of(c, i)->master != NIL16;
            counted += cold_of(c, i)->replicas_n;
        }
    }
    HS_ASSERT(attached == counted);
}

void hs_core_check(const struct hs_core *c)
{
    struct counts t = {0};

    for (uint16_t i = 0; i < c->nodes_hi; i++)
        if (is_used(c, i))
            check_node(c, i, &t);
    HS_ASSERT(t.nodes == c->nodes_n);
    HS_ASSERT(t.voters == c->voters_n);
    HS_ASSERT(t.voters_down == c->voters_down_n);
    HS_ASSERT(t.slots_failed == c->slots.failed_n);
    HS_ASSERT(t.handshakes == c->handshakes_n);
    HS_ASSERT(t.with_replicas == c->with_replicas_n);
    HS_ASSERT(t.deserted == c->replaced_masters_n);
    HS_ASSERT(t.assigned == c->slots.assigned_n);
    HS_ASSERT(t.stock == c->stock_n);
    HS_ASSERT(c->fails.queue_n <= c->opts.nodes_max);
    HS_ASSERT(c->vote.last_epoch <= c->current_epoch);
    HS_ASSERT(c->saves.done_seq <= c->saves.seq && c->saves.sync_seq <= c->saves.seq);
    check_cache(c);
    check_members(c);
    core_details_check(c);
    core_table_check(c);
    check_slots(c);
    check_replicas(c);
    core_mesh_check(c);
    c->protocol->check(c);
}

/* Excludes n bytes at p from the comparison, by copying them from the core into `copy`. */
static void ignore(const struct hs_core *c, uint8_t *copy, const void *p, size_t n)
{
    memcpy(copy + ((const uint8_t *)p - (const uint8_t *)c), p, n);
}

/* Compares padding too. Assigning a compound literal can copy stack bytes into unnamed padding, so
 * such structs name their padding. `tools/dev msan` finds a struct that needs such a member. */
void hs_core_check_same(const struct hs_core *c, void *copy)
{
    ignore(c, copy, c->found, c->opts.nodes_max * sizeof(c->found[0]));
    ignore(c, copy, c->parsing.repeats, c->opts.nodes_max * sizeof(struct repeat));
    ignore(c, copy, &c->parsing.avoidable_n, sizeof(c->parsing.avoidable_n));
    ignore(c, copy, &c->counters[COUNT_gossip_unchanged], sizeof(c->counters[0]));
    HS_ASSERT(memcmp(copy, (const void *)c, hs_core_size(&c->opts)) == 0);
}
