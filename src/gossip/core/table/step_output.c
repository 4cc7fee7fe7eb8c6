/* step_output.c - the largest output of one step. */
#include "table/table.h"

enum { STEP_PINGS = 5 }; /* maximum-length PINGs per step; zero-copy entries need no space */
_Static_assert((int)STEP_PINGS > (int)PING_KINDS, "a PONG fits for each kind, and for hearsayd");

/* The output bytes that a step may need in addition to those PINGs. */
#define STEP_BYTES (80 * 1024)
_Static_assert(STEP_BYTES >= HS_HDR_LEN + EXT_BYTES_MAX + FAIL_BATCH_MAX * HS_FAIL_LEN,
               "an answer fits, and the FAIL messages for one that was away");
_Static_assert(STEP_BYTES >= (int)VOTES_PENDING_MAX * (int)HS_HDR_LEN +
                                 (int)STEP_PINGS * (int)NEWEST_MAX * (int)HS_GOSSIP_LEN,
               "one save may let go all votes that wait, and name the newest members");

/* Allows two messages per node, closing every link (RESET HARD), dials, notes and a margin. */
uint32_t hs_core_actions_max(const struct hs_core_opts *opts)
{
    return 2 * opts->nodes_max + opts->links_max + opts->connects_max + 2 * NOTES_MAX + 512;
}

static uint32_t ping_len_max(uint32_t entries)
{
    return HS_HDR_LEN + EXT_BYTES_MAX + entries * HS_GOSSIP_LEN;
}

/* A PING may gossip about every node. */
uint32_t hs_core_bytes_max(const struct hs_core_opts *opts)
{
    return STEP_BYTES + STEP_PINGS * ping_len_max(opts->nodes_max + GOSSIP_ENTRIES_MIN);
}

/* Assumes that at most half of the table is PFAIL. build_ping() truncates a longer section, as on a
 * partitioned node that suspects all others. */
static uint32_t entries_max(const struct hs_core *c)
{
    int64_t suspects_n = sooner(c->cache.pfail_n, c->opts.nodes_max / 2);

    return (uint32_t)sooner(core_gossip_entries(c) + suspects_n, c->nodes_n + GOSSIP_ENTRIES_MIN);
}

uint32_t hs_core_bytes_need(const struct hs_core *c)
{
    return STEP_BYTES + STEP_PINGS * ping_len_max(entries_max(c));
}
