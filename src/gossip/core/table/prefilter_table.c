/* prefilter_table.c - publishes and invalidates the prefilter's table.
 *
 * The prefilter hides a healthy gossip entry that has no newer PONG time than the table. That is
 * safe while the node is known, is not troubled, and its PONG time has not decreased. Otherwise the
 * generation ends, and the core reads whole sections until it publishes a new table.
 *
 * A new table is due once the avoidable entries read in one second reach the number of nodes.
 * Publishing therefore never costs more than the reading did.
 */
#include "table/table.h"

enum {
    COUNT_MS = 1000,
    AVOIDABLE_MIN = 2048, /* fewer entries take under 20 microseconds, and need no table */
};
_Static_assert(HS_NODES_MAX <= HS_PREFILTER_NODES_MAX, "every node fits into a table");

bool core_is_troubled(const struct hs_core *c, uint16_t ix)
{
    return has_flag(c, ix, HS_NODE_PFAIL | HS_NODE_FAIL) || c->hot[ix].row != NIL16 ||
           is_out_of_reach(c, ix);
}

static bool is_left_out(const struct hs_core *c, uint16_t ix)
{
    return (c->parsing.troubled[ix / 64] >> ix % 64 & 1) != 0;
}

static uint32_t generation(const struct hs_core *c)
{
    return c->parsing.generations_n % UINT32_MAX + 1;
}

void core_table_void(struct hs_core *c)
{
    c->parsing.generations_n++;
}

void core_repeats_void(struct hs_core *c)
{
    c->parsing.context++;
}

void core_table_sync(struct hs_core *c, uint16_t ix)
{
    bool troubled = core_is_troubled(c, ix);

    if (troubled == is_left_out(c, ix))
        return;
    c->parsing.troubled[ix / 64] ^= UINT64_C(1) << ix % 64;
    if (troubled)
        core_table_void(c);
}

bool core_table_is_current(const struct hs_core *c, const struct hs_parsed *p)
{
    return p != NULL && p->generation == generation(c);
}

void core_table_missed(struct hs_core *c, uint32_t n)
{
    if (c->now.mono.ms - c->parsing.counted_at >= COUNT_MS) {
        c->parsing.counted_at = c->now.mono.ms;
        c->parsing.avoidable_n = 0;
    }
    c->parsing.avoidable_n += n;
}

bool hs_core_table_due(const struct hs_core *c)
{
    return c->parsing.avoidable_n >= AVOIDABLE_MIN && c->parsing.avoidable_n >= c->nodes_n;
}

size_t hs_core_table_size(const struct hs_core *c)
{
    return hs_prefilter_table_size(c->nodes_n);
}

void hs_core_table_write(struct hs_core *c, struct hs_prefilter_table *t)
{
    hs_prefilter_table_init(
        t, &(struct hs_prefilter_table_opts){.nodes_max = c->nodes_n,
                                             .generation = generation(c),
                                             .latest_s = (uint32_t)(c->now.wall.ms / 1000 + 1),
                                             .seed = c->index.seed});
    for (uint32_t pos = 0; pos < c->nodes_n; pos++)
        if (!is_left_out(c, c->cache.nodes[pos]))
            hs_prefilter_table_add(t, c->cache.tags[pos], c->cache.summaries[pos].pong_s);
    c->parsing.avoidable_n = 0;
}

void core_table_check(const struct hs_core *c)
{
    for (uint16_t ix = 0; ix < c->nodes_hi; ix++)
        HS_ASSERT(!is_used(c, ix) || !core_is_troubled(c, ix) || is_left_out(c, ix));
}
