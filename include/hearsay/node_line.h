/* node_line.h - the flag words and slot ranges of a line of CLUSTER NODES or nodes.conf.
 *
 * Threads: any; nothing is shared.
 */
#ifndef HEARSAY_NODE_LINE_H
#define HEARSAY_NODE_LINE_H

#include "hearsay/buffer.h"
#include "hearsay/topo.h"

/* The flag of a word of n bytes, or 0. Valkey's "primary" and "replica" count too. */
uint16_t hs_node_flag_parse(const char *word, size_t n);
/* Removes the next flag that has a word from *flags, in Redis's order. NULL at the end. */
const char *hs_node_flags_shift(uint16_t *flags);
/* Writes "myself,master", or "noflags". */
void hs_node_flags_put(struct hs_buffer *out, uint16_t flags);

/* Consecutive slots with one owner. */
struct hs_owned_range {
    uint16_t first, last, node;
    const struct hs_owned_range *next; /* of the same node, or NULL */
};

/* A list of all nodes' slots needs only this one pass over the slots, instead of one per node. */
struct hs_owned_ranges {
    struct hs_owned_range *v; /* ascending */
    uint32_t n;
    const struct hs_owned_range **of_node; /* each node's lowest range, or NULL */
};

/* False without memory. */
bool hs_owned_ranges_init(struct hs_owned_ranges *r, const struct hs_topo *t);
void hs_owned_ranges_fini(struct hs_owned_ranges *r);
/* Writes a node's slots, as in " 0-99 101". */
void hs_owned_ranges_put(struct hs_buffer *out, const struct hs_owned_ranges *r, uint32_t node);

/* A time as CLUSTER NODES and nodes.conf show it. After a reset of the clock, a time can lie before
 * 1970, but parsers expect no sign, and take 0 for "never". */
static inline uint64_t hs_topo_shown_ms(int64_t ms)
{
    return ms < 0 ? 1 : (uint64_t)ms;
}

#endif
