/* tree_memory.c - the trees' part of the core's memory, its reset, and its invariants.
 *
 * Nothing beyond struct tree is touched before a message is published.
 */
#include "tree.h"

enum { BLOCKS_MIN = 2 };       /* one block is dropped while the other is filled */
enum { STREAMS_PER_NODE = 3 }; /* few members have every kind of stream, and an ended stream too */

_Static_assert(STREAMS_PER_NODE *HS_NODES_MAX <= UINT16_MAX, "a run names its stream in 16 bits");

static uint32_t blocks_of(const struct hs_core_opts *opts)
{
    return opts->repair_mib < BLOCKS_MIN ? BLOCKS_MIN : opts->repair_mib;
}

size_t core_tree_size(const struct hs_core_opts *opts)
{
    if (opts->repair_mib == 0 && opts->mesh_nodes == 0)
        return 0;
    size_t index_bytes = 2 * sizeof(uint32_t) + (PEERS_MAX + 1) * sizeof(uint16_t); /* per stream */

    return sizeof(struct tree) + index_bytes * STREAMS_PER_NODE * opts->nodes_max +
           blocks_of(opts) * (BLOCK_RUNS * sizeof(struct stored_run) + BLOCK_BYTES) +
           (size_t)HS_LENT_BLOCKS_MAX * BLOCK_BYTES;
}

size_t core_tree_streams_size(const struct hs_core_opts *opts)
{
    return core_tree_size(opts) == 0 ? 0
                                     : sizeof(struct stream) * STREAMS_PER_NODE * opts->nodes_max;
}

/* `mem` and `streams` must point to zeroed memory of those two sizes. */
struct tree *core_tree_init(void *mem, void *streams, const struct hs_core_opts *opts)
{
    struct tree *t = mem;

    t->blocks_max = blocks_of(opts);
    HS_ASSERT(t->blocks_max <= BLOCKS_MAX);
    HS_ASSERT((t->blocks_max & (t->blocks_max - 1)) == 0);
    t->streams_max = STREAMS_PER_NODE * opts->nodes_max;
    t->streams = streams;
    t->runs = (struct stored_run *)(t + 1);
    t->buckets = (uint32_t *)(t->runs + (size_t)t->blocks_max * BLOCK_RUNS);
    t->listed = t->buckets + t->streams_max;
    t->queues = (uint16_t *)(t->listed + t->streams_max);
    t->entering = queue_of(t, PEERS_MAX);
    t->bytes = (uint8_t *)(t->entering + t->streams_max);
    return t;
}

uint8_t *hs_core_runs(const struct hs_core *c)
{
    return c->mesh.tree->bytes;
}

/* Discards all streams, so that a reset node cannot carry messages into another cluster. */
void core_tree_stop(struct hs_core *c)
{
    struct tree *t = c->mesh.tree;

    for (uint32_t i = 0; i < t->streams_n; i++)
        t->buckets[t->streams[i].key % t->streams_max] = 0;
    memset(t, 0, offsetof(struct tree, blocks_max));
}

static void check_stream(const struct tree *t, const struct stream *s)
{
    HS_ASSERT(s->has_ended || tree_stream_find(t, s->key) == s);
    HS_ASSERT(!s->has_ended || (s->parent == NO_PEER && s->children == 0 && !is_own(t, s)));
    HS_ASSERT(s->oldest <= s->next);
    HS_ASSERT(s->oldest == s->next || s->runs_end > t->runs_from);
    HS_ASSERT(((s->children | s->served | s->told | s->covered | s->queued) & ~t->open) == 0);
    HS_ASSERT((s->owed & ~(t->owed & s->queued)) == 0);
    HS_ASSERT(s->parent == NO_PEER || (t->open & peer_bit(s->parent)) != 0);
    HS_ASSERT(s->parent == NO_PEER || !is_own(t, s));
    HS_ASSERT(s->is_listed || (s->highest <= s->next && s->missed_n == 0 && s->ticket == 0));
}

void core_tree_check(const struct hs_core *c)
{
    const struct tree *t = c->mesh.tree;

    HS_ASSERT(((t->urgent | t->owed | t->backlog | t->chosen | t->choosers) & ~t->open) == 0);
    HS_ASSERT(((t->timed | t->due | t->reads_paths | t->unintroduced) & ~t->open) == 0);
    HS_ASSERT((uint32_t)__builtin_popcountll(t->places) == t->blocks_n);
    HS_ASSERT(t->runs_end - t->runs_from <= (uint64_t)t->blocks_n * BLOCK_RUNS);
    for (uint32_t left = t->open; left != 0;) {
        const struct tree_peer *p = &t->peers[peers_pop(&left)];
        const struct link *link = &c->links[p->link.ix];
        HS_ASSERT(link->up && link->gen == p->link.gen && link->node == p->node);
    }
    HS_ASSERT(((t->supply.claimed | t->supply.supplied | t->supply.doubting) & ~t->open) == 0);
    HS_ASSERT(t->owed == 0 || t->lazy_at != 0 || (t->owed & ~t->due) == 0);
    uint32_t listed_n = 0, entering_n = 0, queued_n = 0;

    for (uint32_t i = 0; i < t->streams_n; i++) {
        check_stream(t, &t->streams[i]);
        listed_n += t->streams[i].is_listed;
        entering_n += t->streams[i].is_entering;
        queued_n += (uint32_t)__builtin_popcount(t->streams[i].queued);
    }
    for (uint32_t peer = 0; peer < PEERS_MAX; peer++)
        queued_n -= t->queued_n[peer];
    HS_ASSERT(queued_n == 0);
    HS_ASSERT(listed_n == t->listed_n);
    HS_ASSERT(entering_n == t->entering_n);
}
