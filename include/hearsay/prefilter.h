/* prefilter.h - the per-byte work of a heartbeat, which reactors do in place of the owner.
 *
 * Receiving: hs_prefilter_gossip() compares a gossip section with a table that the owner published,
 * and marks the entries that the owner has to read. Sending: the owner describes a heartbeat as an
 * outline, and a reactor gathers the bytes.
 *
 * The staleness rule: a table may be of any age. The core starts a new generation whenever a table
 * could hide an entry that matters, and it ignores the marks of any other generation. Within a
 * generation an old table only marks more entries. A busy owner reads only the marked entries.
 * Marks carry no decision, so the rules for gossip exist only in the core.
 *
 * Threads: a table and an outline are immutable once they are published. Nothing else has state.
 * Errors:  none. A view has passed hs_wire_check().
 * Memory:  the caller owns every object. The module is pure: it allocates nothing.
 */
#ifndef HEARSAY_PREFILTER_H
#define HEARSAY_PREFILTER_H

#include "hearsay/wire.h"

#include <string.h>
#include <sys/uio.h>

/* ---- node IDs ---- */

static inline uint64_t hs_prefilter_word(const uint8_t *p)
{
    uint64_t word;

    memcpy(&word, p, sizeof(word));
    return word;
}

/* Covers all 40 characters, because numbered IDs differ only in their last ones. The value depends
 * on the byte order, so it must not leave the process. */
static inline uint64_t hs_prefilter_id_hash(uint64_t seed, const uint8_t *id)
{
    uint64_t w[] = {hs_prefilter_word(id), hs_prefilter_word(id + 8), hs_prefilter_word(id + 16),
                    hs_prefilter_word(id + 24), hs_prefilter_word(id + 32)};

    return hs_wire_fold(hs_wire_fold(w[0] ^ seed, w[1] ^ UINT64_C(0xd6e8feb86659fd93)) ^ w[4],
                        hs_wire_fold(w[2] ^ seed, w[3] ^ UINT64_C(0xe7037ed1a0b428db)) ^
                            UINT64_C(0x8ebc6af09c88c6e3));
}

/* ---- the published table ---- */

/* The nodes that the owner considers healthy, each with the time of its last PONG. */
struct hs_prefilter_table;

enum { HS_PREFILTER_NODES_MAX = 16384 };

struct hs_prefilter_table_opts {
    uint32_t nodes_max;  /* at most HS_PREFILTER_NODES_MAX */
    uint32_t generation; /* not 0 */
    uint32_t latest_s;   /* PONG times of the 18 hours up to this Unix time are kept exactly */
    uint64_t seed;       /* seed for hs_prefilter_id_hash() */
};

size_t hs_prefilter_table_size(uint32_t nodes_max);
/* Makes an empty table in hs_prefilter_table_size() bytes that are aligned to 8. */
void hs_prefilter_table_init(struct hs_prefilter_table *t,
                             const struct hs_prefilter_table_opts *opts);
void hs_prefilter_table_add(struct hs_prefilter_table *t, uint64_t id_hash, uint32_t pong_s);

/* ---- parsing ---- */

/* A gossip entry with none of these flags reports a healthy node. */
enum { HS_PREFILTER_TROUBLE = HS_NODE_PFAIL | HS_NODE_FAIL | HS_NODE_OVERDUE };

enum { HS_PREFILTER_MARKS = 384 };

/* The entries of a gossip section that the owner must read. A sender appends all its PFAIL nodes to
 * every section, so a hash summarises those suspects. Each earlier entry is marked, unless it
 * reports a node of the table as healthy and has no newer PONG time. */
struct hs_parsed {
    uint64_t marks[HS_PREFILTER_MARKS / 64];
    uint64_t suspects_hash; /* an order-independent hash of the suspects' IDs */
    uint32_t generation;    /* the table's generation; 0 if the section was not parsed */
    uint16_t suspects_from; /* index of the first of the trailing PFAIL entries */
    uint16_t per_mark;      /* consecutive entries that share one mark; at least 1 */
};

/* Consecutive gossip entries. */
struct hs_entries {
    uint32_t from, n;
};

/* Parses the gossip section of any frame. Without a table or a section, the generation is 0. */
void hs_prefilter_gossip(const struct hs_prefilter_table *t, const struct hs_view *v,
                         struct hs_parsed *p);
/* A result that marks all of n entries. */
struct hs_parsed hs_prefilter_all(uint16_t n);
/* Advances *e, which starts as {0}, to the next marked entries. False after the last. */
bool hs_prefilter_next(const struct hs_parsed *p, struct hs_entries *e);

/* ---- outlines ---- */

/* Three pieces for the header, three for each of two gossip cache ranges, one for extensions. */
enum { HS_OUTLINE_PIECES = 10 };

/* A frame as a scatter-gather list. */
struct hs_outline {
    void *lender; /* opaque; the owner records which buffer the frame borrows */
    uint32_t pieces_n;
    struct iovec pieces[HS_OUTLINE_PIECES];
};

/* Appends a piece, unless it is empty. */
void hs_prefilter_outline_add(struct hs_outline *o, void *bytes, size_t len);
/* Lists the frame without its first `skip` bytes. Returns the number of pieces. */
uint32_t hs_prefilter_gather(const struct hs_outline *o, size_t skip,
                             struct iovec out[HS_OUTLINE_PIECES]);
/* Copies at most `max` bytes of n pieces. Returns the number of bytes. */
size_t hs_prefilter_assemble(const struct iovec *pieces, uint32_t n, uint8_t *to, size_t max);

#endif
