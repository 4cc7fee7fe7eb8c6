/* growing.h - the large tables whose memory is committed as they fill.
 *
 * Strict overcommit charges all writable memory, used or not. A table that cannot grow is full.
 */
#ifndef HEARSAY_CORE_GROWING_H
#define HEARSAY_CORE_GROWING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct hs_core;

enum growing_table {
    GROWING_NAMES,
    GROWING_TAGS,
    GROWING_SERVICES,
    GROWING_TALLY_BITS,
    GROWING_BY_NODES, /* the tables above have an equal share for each node */
    GROWING_STAMPS = GROWING_BY_NODES,
    GROWING_SINCE,
    GROWING_ARENA,
    GROWING_STREAMS,
    GROWING_TABLES
};

struct growing {
    uint8_t *bytes;
    size_t size, committed;
};

/* Makes the first n bytes of a table writable. */
bool core_grow(struct hs_core *c, enum growing_table table, size_t n);
bool core_grow_for_nodes(struct hs_core *c, uint32_t nodes_n);

#endif
