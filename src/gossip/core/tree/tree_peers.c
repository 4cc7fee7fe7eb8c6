/* tree_peers.c - the neighbours that take part in the trees.
 *
 * The state of a peer lasts as long as the link on which we send to it. The two nodes may send on
 * different links, so a node that starts afresh says so, and the other node does the same.
 */
#include "tree.h"

uint32_t tree_peer_of(const struct tree *t, uint16_t node)
{
    for (uint32_t left = t->open; left != 0;) {
        uint32_t peer = peers_pop(&left);
        if (t->peers[peer].node == node)
            return peer;
    }
    return NO_PEER;
}

/* The empty streams of former members are left out, so that they die with the nodes that know them.
 */
static void introduce_streams(struct hs_core *c, uint32_t peer)
{
    const struct tree *t = c->mesh.tree;

    for (const struct stream *s = t->streams; s < t->streams + t->streams_n; s++)
        if (s->oldest < s->next)
            tree_owe_now(c, s, peer_bit(peer));
    for (uint32_t i = 0; t->streams_n > 0 && i < c->nodes_hi; i++) {
        const struct stream *s = tree_stream_find(t, c->mesh.entries[i].key);
        if (s != NULL)
            tree_owe_now(c, s, peer_bit(peer));
    }
}

/* Forgets what the peer has said. An open peer then hears of the streams again. */
void tree_peer_reset(struct hs_core *c, uint32_t peer)
{
    struct tree *t = c->mesh.tree;
    uint32_t bit = peer_bit(peer);

    t->peers[peer].cursor = t->runs_end;
    t->peers[peer].in_flight = t->peers[peer].received = 0;
    for (uint32_t i = 0; i < t->streams_n; i++) {
        struct stream *s = &t->streams[i];
        s->edges[peer] = (struct edge){.moved_at = c->now.mono.ms};
        s->children &= ~bit;
        s->served &= ~bit;
        t->owes[i] &= ~bit;
        if (s->parent == peer)
            tree_parent_drop(c, s);
    }
    if ((t->open & bit) != 0)
        introduce_streams(c, peer);
}

/* The node has become a neighbour, or its link has been replaced. */
void core_tree_link(struct hs_core *c, const struct neighbour *n)
{
    struct tree *t = c->mesh.tree;
    uint32_t peer = tree_peer_of(t, n->node);

    if (peer == NO_PEER)
        peer = (uint32_t)__builtin_ctz(~t->open);
    if (peer == NO_PEER) {
        COUNT(c, tree_peers_full);
        return;
    }
    /* A cluster in which nobody publishes sends no tree frame. */
    bool owes_reset = t->streams_n > 0 || t->has_ignored;

    t->peers[peer] = (struct tree_peer){.link = n->link, .node = n->node, .owes_reset = owes_reset};
    t->open |= peer_bit(peer);
    t->urgent |= owes_reset ? peer_bit(peer) : 0;
    tree_peer_reset(c, peer);
}

/* The node is no longer a neighbour. A neighbour that has waited takes its place. */
void core_tree_unlink(struct hs_core *c, uint16_t node)
{
    struct tree *t = c->mesh.tree;
    uint32_t peer = tree_peer_of(t, node);

    if (peer == NO_PEER)
        return;
    t->open &= ~peer_bit(peer);
    t->urgent &= t->open;
    t->owed &= t->open;
    t->backlog &= t->open;
    tree_peer_reset(c, peer);
    for (uint32_t i = 0; i < c->mesh.neighbours_hi; i++) {
        const struct neighbour *n = &c->mesh.neighbours[i];
        if (n->node != SELF && tree_peer_of(t, n->node) == NO_PEER) {
            core_tree_link(c, n);
            return;
        }
    }
}
