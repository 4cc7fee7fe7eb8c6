/* tree_owed.c - which announcements are pending, and when their frames are due.
 *
 * A frame carries all pending announcements of its peer, so the earliest deadline counts. A frame
 * visits only the streams in its peer's queue. The timer visits only the listed streams: major
 * streams, and streams with unfinished work. A new link, a lost link and a lost supply
 * (tree_supply.c) each visit all streams.
 *
 * A new message is announced at once to neighbours without a parent, soon to those that have this
 * node as their standby, and later to the others. In a full mesh, every neighbour gets each
 * position within 400 ms. A fleet member sends positions to another zone only to parents, children,
 * the publisher's gates, and the nodes of which it is the standby. Minor streams cross less
 * (tree_sparing.c).
 */
#include "tree.h"

enum {
    TICK_MIN_MS = 50,
    TICK_SPREAD_MS = 100, /* jitter keeps nodes from ticking together */
    SOON_STREAMS_MAX = 4, /* each active stream adds STANDBY_MS, so that streams share frames */
    STEADY_MS = 100,      /* a stream is steady while its runs are closer than this */
    ROUTINE_MS = 400,     /* well below the time after which a peer counts as stuck */
    LAZY_MS = 500,        /* the least delay of an announcement that sets no timer */
    /* After this much of a stream, the peers need its position to free their repair buffers. */
    ANNOUNCED_BYTES = 4096,
};

/* Returns up to half more than `least`, by this node's ID. All nodes get the same messages at the
 * same time, so equal limits would make their announcements one burst, which delays a message. */
static uint32_t staggered(const struct hs_core *c, uint32_t least)
{
    return least + (uint32_t)(tree_key_of(c, SELF) % (least / 2));
}

void tree_schedule_at(struct hs_core *c, int64_t at)
{
    struct tree *t = c->mesh.tree;

    t->tick_at = t->tick_at == 0 ? at : sooner(t->tick_at, at);
}

void tree_schedule(struct hs_core *c)
{
    int64_t at = c->now.mono.ms + TICK_MIN_MS + tree_slack_ms(c) / 8;
    int64_t armed_at = c->mesh.tree->tick_at;

    if (armed_at == 0 || armed_at >= at + TICK_SPREAD_MS)
        tree_schedule_at(c, at + hs_prng_below(&c->prng, TICK_SPREAD_MS));
}

/* The stream stays listed until a review finds nothing left to do. */
void tree_stream_list(struct hs_core *c, struct stream *s)
{
    struct tree *t = c->mesh.tree;

    if (t->lazy_at == 0)
        t->lazy_at = c->now.mono.ms + LAZY_MS;
    if (!s->is_listed)
        t->listed[t->listed_n++] = (uint32_t)(s - t->streams);
    s->is_listed = true;
}

/* The announcement waits for a frame, or for the first tick after tree.lazy_at. */
static uint32_t owe_lazily(struct hs_core *c, struct stream *s, uint32_t peers)
{
    struct tree *t = c->mesh.tree;

    peers &= t->open;
    for (uint32_t left = peers & ~s->queued; left != 0;) {
        uint32_t peer = peers_pop(&left);
        queue_of(t, peer)[t->queued_n[peer]++] = (uint16_t)(s - t->streams);
    }
    s->queued |= peers;
    s->owed |= peers;
    t->owed |= peers;
    tree_stream_list(c, s);
    return peers;
}

static void owe_within(struct hs_core *c, struct stream *s, uint32_t peers, int64_t ms)
{
    struct tree *t = c->mesh.tree;

    for (uint32_t left = owe_lazily(c, s, peers); left != 0;) {
        uint32_t peer = peers_pop(&left);
        int64_t *at = &t->peers[peer].due_at;
        *at = sooner((t->timed & peer_bit(peer)) != 0 ? *at : NEVER, c->now.mono.ms + ms);
        t->timed |= peer_bit(peer);
    }
}

static int64_t soon_ms(const struct tree *t)
{
    return STANDBY_MS * sooner(tree_active_n(t), SOON_STREAMS_MAX);
}

/* These three queue a full announcement of the stream for each of `peers`. */
void tree_owe(struct hs_core *c, struct stream *s, uint32_t peers)
{
    s->told &= ~peers;
    owe_within(c, s, peers, ROUTINE_MS);
}

void tree_owe_soon(struct hs_core *c, struct stream *s, uint32_t peers)
{
    s->told &= ~peers;
    owe_within(c, s, peers, soon_ms(c->mesh.tree));
}

void tree_owe_now(struct hs_core *c, struct stream *s, uint32_t peers)
{
    s->told &= ~peers;
    c->mesh.tree->urgent |= owe_lazily(c, s, peers);
}

void tree_owe_notice(struct hs_core *c, struct stream *s, uint32_t peers)
{
    s->unnoticed |= peers;
    c->mesh.tree->urgent |= owe_lazily(c, s, peers);
}

/* An announcement wakes more threads than a small run does, so the small runs of a steady stream
 * share an announcement. */
static int64_t standby_ms(const struct hs_core *c, const struct stream *s, uint32_t len)
{
    bool shares = len < ANNOUNCED_BYTES && c->now.mono.ms - s->active_at < STEADY_MS;

    return later(soon_ms(c->mesh.tree), shares ? staggered(c, STEADY_MS) : 0);
}

/* Queues the announcements of a new run of `len` bytes. Call before s->active_at is renewed. A
 * child must have this node's path before it gets the run. */
void tree_owe_position(struct hs_core *c, struct stream *s, uint32_t len, uint32_t listeners)
{
    struct tree *t = c->mesh.tree;
    uint32_t heralded = tree_heralded_peers(c, s);

    tree_owe_now(c, s, s->children & t->reads_paths & ~s->told);
    owe_within(c, s, s->covered, standby_ms(c, s, len));
    owe_within(c, s, heralded, STANDBY_MS);
    owe_within(c, s, listeners & ~tree_on_demand_peers(t), ROUTINE_MS);
    owe_lazily(c, s, listeners);
    s->unannounced_bytes += len;
    if (s->unannounced_bytes < staggered(c, ANNOUNCED_BYTES))
        return;
    s->unannounced_bytes = 0;
    for (uint32_t left = t->open & ~s->stale; left != 0;) {
        uint32_t peer = peers_pop(&left);
        s->stale |= tree_peer_is_suppressed(c, s, peer) ? 0 : peer_bit(peer);
    }
    owe_within(c, s, s->stale & t->open, ROUTINE_MS);
}

/* Call for an ask or a checkpoint. Both wait for the news that this node has a parent, and that
 * news may still be pending among many streams (tree_parent.c). */
void tree_owed_hurry(struct tree *t, const struct stream *s)
{
    t->due |= tree_has_many_streams(t) ? s->owed & ~s->told : 0;
}

/* The earliest deadline of a frame, or NEVER. */
int64_t tree_frames_at(const struct tree *t)
{
    int64_t at = NEVER;

    for (uint32_t left = t->timed; left != 0;)
        at = sooner(at, t->peers[peers_pop(&left)].due_at);
    return at;
}

/* Marks the peers whose frames are due. */
void tree_frames_tick(struct hs_core *c)
{
    struct tree *t = c->mesh.tree;

    for (uint32_t left = t->timed; left != 0;) {
        uint32_t peer = peers_pop(&left);
        t->due |= c->now.mono.ms >= t->peers[peer].due_at ? peer_bit(peer) : 0;
    }
    if (t->lazy_at != 0 && c->now.mono.ms >= t->lazy_at) {
        t->due |= t->owed;
        t->lazy_at = t->listed_n > 0 ? c->now.mono.ms + staggered(c, LAZY_MS) : 0;
    }
    t->timed &= ~t->due;
}
