/* prefilter_state.h - the core's state for the prefilter: the published table (prefilter_table.c),
 * and the detection of repeated failure reports (repeats.c). */
#ifndef HEARSAY_CORE_PARSING_H
#define HEARSAY_CORE_PARSING_H

#include "parts.h"

#include "hearsay/prefilter.h"

/* The suspects that one sender reported last. */
struct repeat {
    uint64_t suspects_hash;
    int64_t until;      /* mono ms at which this record expires */
    uint32_t context;   /* parsing.context before the suspects were applied */
    uint32_t reports_n; /* failure reports that the suspects added or renewed */
};

/* The inputs of the quorum check that do not depend on the suspect. */
struct quorum_terms {
    uint32_t size, node_timeout_ms;
    bool self_votes;
};

struct parsing {
    uint32_t generations_n; /* number of table invalidations */
    uint32_t avoidable_n;   /* gossip entries read since counted_at that a fresh table would skip */
    int64_t counted_at;     /* mono ms */
    uint32_t context;       /* changes whenever a repeated report might have an effect */
    struct quorum_terms terms;
    struct repeat *repeats;               /* indexed by sender */
    uint64_t troubled[HS_NODES_MAX / 64]; /* by node: core_is_troubled() at core_cache_sync() */
};

/* prefilter_table.c */
/* Whether a healthy gossip entry about the node can do more than advance its PONG time. Whatever
 * makes this true must be followed by core_cache_sync(). */
bool core_is_troubled(const struct hs_core *c, uint16_t ix);
void core_table_sync(struct hs_core *c, uint16_t ix);
/* Invalidates the published table, as when a node is removed or a PONG time decreases. */
void core_table_void(struct hs_core *c);
/* Invalidates every struct repeat, after a withdrawn report or a change of a node's flags. */
void core_repeats_void(struct hs_core *c);
bool core_table_is_current(const struct hs_core *c, const struct hs_parsed *p);
/* Counts n gossip entries that the core read, but that a fresh prefilter table would skip. */
void core_table_missed(struct hs_core *c, uint32_t n);
void core_table_check(const struct hs_core *c);

/* messages.c */
/* As core_msg_begin(), but leaves the slot bitmap to core_cache_outline(). */
uint8_t *core_msg_begin_without_slots(struct hs_core *c, uint32_t len_max, uint8_t mflags);

#endif
