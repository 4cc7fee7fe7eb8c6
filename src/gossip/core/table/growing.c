/* growing.c - commits the memory of large tables in steps. */
#include "table/table.h"

enum { STEP_BYTES_MIN = 64 * 1024 }; /* a system call for every few dozen entries */

bool core_grow(struct hs_core *c, enum growing_table table, size_t n)
{
    struct growing *g = &c->growing[table];

    if (c->opts.commit == NULL || n <= g->committed || g->committed == g->size)
        return true;
    size_t end = n + STEP_BYTES_MIN < g->size ? n + STEP_BYTES_MIN : g->size;

    if (!c->opts.commit(g->bytes + g->committed, end - g->committed))
        return false;
    g->committed = end;
    return true;
}

bool core_grow_for_nodes(struct hs_core *c, uint32_t nodes_n)
{
    for (enum growing_table t = 0; t < GROWING_BY_NODES; t++)
        if (!core_grow(c, t, c->growing[t].size / c->opts.nodes_max * nodes_n))
            return false;
    return true;
}
