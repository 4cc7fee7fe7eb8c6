/* tree_streams.c - the table of streams, their positions, and the announcements that are owed.
 *
 * The table is independent of the member table, so a node can relay and deliver the messages of a
 * publisher whose record has not arrived yet.
 */
#include "tree.h"

enum { TICK_MIN_MS = 50, TICK_SPREAD_MS = 100 }; /* random, or all nodes would tick together */

void tree_schedule(struct hs_core *c)
{
    struct tree *t = c->mesh.tree;

    if (t->tick_at == 0)
        t->tick_at = c->now.mono.ms + TICK_MIN_MS + tree_slack_ms(c) / 8 +
                     hs_prng_below(&c->prng, TICK_SPREAD_MS);
}

/* These peers get the stream's announcement with their next tree frame. */
void tree_owe(struct hs_core *c, const struct stream *s, uint32_t peers)
{
    struct tree *t = c->mesh.tree;

    t->owes[s - t->streams] |= peers;
    t->owed |= peers;
    if (peers != 0)
        tree_schedule(c);
}

void tree_owe_now(struct hs_core *c, const struct stream *s, uint32_t peers)
{
    tree_owe(c, s, peers);
    c->mesh.tree->urgent |= peers;
}

struct stream *tree_stream_find(const struct tree *t, uint64_t key)
{
    uint32_t place = t->buckets[key % t->streams_max];

    while (place != 0 && t->streams[place - 1].key != key)
        place = t->streams[place - 1].chain;
    return place == 0 ? NULL : &t->streams[place - 1];
}

static struct stream *evict(struct hs_core *c)
{
    struct tree *t = c->mesh.tree;
    struct stream *idlest = NULL;

    for (struct stream *s = t->streams; s < t->streams + t->streams_n; s++)
        if (s != own_stream(t) && (idlest == NULL || s->active_at < idlest->active_at))
            idlest = s;
    HS_ASSERT(idlest != NULL);
    uint32_t *place = &t->buckets[idlest->key % t->streams_max];

    while (&t->streams[*place - 1] != idlest)
        place = &t->streams[*place - 1].chain;
    *place = idlest->chain;
    tree_stream_skip(c, idlest, idlest->highest);
    COUNT(c, tree_streams_evicted);
    return idlest;
}

/* An empty stream at position 0, which replaces any other incarnation. */
struct stream *tree_stream_start(struct hs_core *c, uint64_t key, uint64_t incarnation)
{
    struct tree *t = c->mesh.tree;
    struct stream *s = tree_stream_find(t, key);

    if (s != NULL) {
        tree_stream_skip(c, s, s->highest);
    } else {
        s = t->streams_n < t->streams_max ? &t->streams[t->streams_n++] : evict(c);
        s->chain = t->buckets[key % t->streams_max];
        t->buckets[key % t->streams_max] = (uint32_t)(s - t->streams) + 1;
    }
    *s = (struct stream){.key = key,
                         .incarnation = incarnation,
                         .runs_from = t->runs_end,
                         .born_at = c->now.mono.ms,
                         .active_at = c->now.mono.ms,
                         .chain = s->chain,
                         .parent = NO_PEER};
    t->owes[s - t->streams] = 0;
    return s;
}

/* Gives up the messages before this position, and counts them. */
void tree_stream_skip(struct hs_core *c, struct stream *s, uint64_t position)
{
    if (position <= s->next)
        return;
    c->counters[COUNT_mesh_relays_dropped] += position - s->next;
    s->oldest = s->next = position;
}

/* A run up to this position has been stored. Children get the run, and the others hear of it. */
void tree_stream_advance(struct hs_core *c, struct stream *s, uint64_t position)
{
    struct tree *t = c->mesh.tree;
    uint32_t offers = 0;

    for (uint32_t left = t->open; left != 0;) {
        uint32_t peer = peers_pop(&left);
        struct edge *e = &s->edges[peer];
        if (e->next >= s->next)
            e->moved_at = c->now.mono.ms;
        if (e->next < position)
            offers |= peer_bit(peer) & ~(s->served | s->children);
    }
    s->next = position;
    s->active_at = c->now.mono.ms;
    s->served |= offers;
    t->backlog |= s->children;
    tree_owe(c, s, t->open);
    t->urgent |= offers;
}
