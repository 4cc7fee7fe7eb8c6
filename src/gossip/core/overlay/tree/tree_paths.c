/* tree_paths.c - the length of the path on which a stream reaches a node, and the node's standby.
 *
 * A path is one number, and a smaller number is shorter. It compares, in this order: the crossings
 * between zones, the depth at which the path entered its last zone, the member at which it entered,
 * and the hops since then. All members of a zone thus prefer one entry, however far away it is.
 */
#include "tree.h"

enum {
    ENTRY_SHIFT = 8,
    ENTRY_MAX = 0x1fff,
    DEPTH_SHIFT = 21,
    DEPTH_MAX = 0x7f,
    CROSSINGS_MAX = 0xf,
    /* Nodes this near to their zone's entry notice for the whole zone that the entry is lost. */
    LOOKOUT_HOPS = 2,
};

/* This node's path with the peer as its parent. */
uint32_t tree_path_via(const struct hs_core *c, const struct stream *s, uint32_t peer)
{
    uint32_t path = s->edges[peer].path;
    uint32_t crossings = path >> PATH_CROSSINGS_SHIFT, hops = path & PATH_HOPS_MAX;

    if (path == HS_PATH_UNKNOWN || hops == PATH_HOPS_MAX || crossings == CROSSINGS_MAX)
        return HS_PATH_UNKNOWN;
    if (!tree_is_remote(c->mesh.tree, peer))
        return path + 1;
    uint32_t depth = (uint32_t)sooner((path >> DEPTH_SHIFT & DEPTH_MAX) + hops, DEPTH_MAX);
    uint32_t entry = (uint32_t)hs_wire_mix(s->key, tree_key_of(c, SELF)) & ENTRY_MAX;

    return (crossings + 1) << PATH_CROSSINGS_SHIFT | depth << DEPTH_SHIFT | entry << ENTRY_SHIFT |
           1;
}

/* The peers that are known to get the stream through this node. */
uint32_t tree_descendants(const struct tree *t, const struct stream *s)
{
    uint32_t found = s->children;

    for (uint32_t left = tree_is_remote(t, s->parent) ? t->open & ~t->remote : 0; left != 0;) {
        uint32_t peer = peers_pop(&left), path = s->edges[peer].path;
        if (path != HS_PATH_UNKNOWN && path >> ENTRY_SHIFT == s->path >> ENTRY_SHIFT)
            found |= peer_bit(peer);
    }
    return found;
}

/* A peer can already be a parent when this node learns its zone. */
void tree_peer_locate(struct hs_core *c, uint32_t peer)
{
    struct tree *t = c->mesh.tree;
    bool was_remote = tree_is_remote(t, peer);

    t->remote &= ~peer_bit(peer);
    t->remote |= core_shares_zone(c, t->peers[peer].node) ? 0 : peer_bit(peer);
    for (uint32_t i = 0; !was_remote && tree_is_remote(t, peer) && i < t->streams_n; i++)
        tree_crossing_list(t, &t->streams[i]);
}

/* Whether this node's path would be better with the peer as its parent. A further entry into the
 * zone costs copies, so it has to save a crossing, or be one of the publisher's few neighbours. A
 * new entry also rebuilds the zone's tree, so one of many streams changes its entry only to save a
 * crossing. */
bool tree_path_improves(const struct hs_core *c, const struct stream *s, uint32_t peer)
{
    const struct tree *t = c->mesh.tree;
    bool adds_entry = tree_is_remote(t, peer) && !tree_is_remote(t, s->parent) &&
                      s->edges[peer].path != HS_PATH_PUBLISHER;
    bool is_too_costly = tree_is_remote(t, peer) && peer != s->parent && tree_is_one_of_many(t, s);
    uint32_t path = tree_path_via(c, s, peer);
    uint32_t shift = adds_entry || is_too_costly ? PATH_CROSSINGS_SHIFT : 0;

    return path != HS_PATH_UNKNOWN &&
           (s->path == HS_PATH_UNKNOWN || path >> shift < s->path >> shift);
}

void tree_path_set(struct hs_core *c, struct stream *s, uint32_t path)
{
    if (path == s->path)
        return;
    for (uint32_t left = s->path == HS_PATH_UNKNOWN ? c->mesh.tree->open : 0; left != 0;)
        tree_peer_locate(c, peers_pop(&left)); /* the peer may have sent no frame yet */
    s->path = path;
    s->told = 0;
    tree_owe_soon(c, s, c->mesh.tree->reads_paths & tree_listeners(c, s));
}

/* Lower is better. A shorter path comes first, because the standby's announcements then lead to the
 * change of parent. */
static uint64_t standby_rank(const struct hs_core *c, const struct stream *s, uint32_t peer)
{
    uint32_t path = tree_path_via(c, s, peer);
    bool is_lookout = tree_path_crosses(s) && tree_path_hops(s) <= LOOKOUT_HOPS;
    bool is_placed_well = is_lookout == tree_is_remote(c->mesh.tree, peer);
    uint64_t kind = tree_path_improves(c, s, peer) ? 0 : is_placed_well ? 1 : 2;

    return kind << 32 | (path == HS_PATH_UNKNOWN ? UINT32_MAX : path);
}

/* The peers that may be the standby. In a minor stream, only an entry has a standby in another
 * zone, and that peer need not have announced the stream. The heralds reveal a lost entry. */
static uint32_t standby_candidates(const struct tree *t, const struct stream *s)
{
    uint32_t sparing = tree_sparing_peers(t, s);
    uint32_t fit =
        tree_is_remote(t, s->parent) ? s->attached | (sparing & ~s->heard) : s->attached & ~sparing;

    return t->reads_paths & fit & ~s->children & ~peer_bit(s->parent);
}

/* Whether the standby is missing, or no longer fits the kind of the stream. */
bool tree_standby_is_due(const struct tree *t, const struct stream *s)
{
    return s->standby == NO_PEER ||
           (tree_sparing_peers(t, s) & ~standby_candidates(t, s) & peer_bit(s->standby)) != 0;
}

/* Chooses the neighbour that announces each message soon, so that a silent parent is noticed. */
void tree_standby_choose(struct hs_core *c, struct stream *s)
{
    uint32_t left = standby_candidates(c->mesh.tree, s);

    if (s->parent == NO_PEER)
        return;
    uint32_t best = (left & peer_bit(s->standby)) != 0 ? s->standby : NO_PEER;
    uint64_t best_rank = best != NO_PEER ? standby_rank(c, s, best) : UINT64_MAX;

    while (left != 0) {
        uint32_t peer = peers_pop(&left);
        uint64_t rank = standby_rank(c, s, peer);
        best = rank < best_rank ? peer : best;
        best_rank = rank < best_rank ? rank : best_rank;
    }
    if (best == s->standby)
        return;
    tree_owe_soon(c, s, peer_bit(best) | peer_bit(s->standby));
    s->standby = (uint8_t)best;
}
