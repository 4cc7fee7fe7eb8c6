/* tree_peers.c - the members that take part in the trees.
 *
 * The state of a peer lasts as long as the link used to send to it. The two nodes may send on
 * different links, so a node that resets the state sends HS_TREE_RESET.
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

/* Clears the peer's state. An open peer then gets all announcements again. */
void tree_peer_reset(struct hs_core *c, uint32_t peer)
{
    struct tree *t = c->mesh.tree;
    uint32_t bit = peer_bit(peer);

    t->queued_n[peer] = 0;
    t->peers[peer].cursor = t->runs_end;
    t->peers[peer].in_flight = t->peers[peer].received = 0;
    for (uint32_t i = 0; i < t->streams_n; i++) {
        struct stream *s = &t->streams[i];
        if (c->now.mono.ms - s->born_at > REPAIR_MS + tree_slack_ms(c))
            t->changed_at = c->now.mono.ms; /* ignore peers added as a new stream starts */
        s->edges[peer] = (struct edge){.moved_at = c->now.mono.ms};
        s->children &= ~bit;
        s->served &= ~bit;
        s->heard &= ~bit;
        /* A ticket must await even a guess, or too many publishers would take a turn at once. */
        s->unknown |= s->next > 0 && s->kind != STREAM_TICKETS ? bit : 0;
        s->attached &= ~bit;
        s->told &= ~bit;
        s->covered &= ~bit;
        s->standby = s->standby == peer ? NO_PEER : s->standby;
        s->owed &= ~bit;
        s->queued &= ~bit;
        if (s->parent == peer)
            tree_parent_drop(c, s);
    }
    if ((t->open & bit) != 0)
        tree_introduce(c, peer);
}

/* Makes the node a peer, or moves a peer to another link. NO_PEER if the peer table is full. */
uint32_t tree_peer_open(struct hs_core *c, uint16_t node, struct hs_link link)
{
    struct tree *t = c->mesh.tree;
    uint32_t peer = tree_peer_of(t, node);

    if (peer == NO_PEER)
        peer = (uint32_t)__builtin_ctz(~t->open);
    if (peer == NO_PEER) {
        COUNT(c, tree_peers_full);
        return NO_PEER;
    }
    /* A cluster in which nobody publishes sends no tree frame. */
    bool owes_reset = t->is_streaming || t->has_ignored;
    uint32_t bit = peer_bit(peer);

    t->peers[peer] = (struct tree_peer){.link = link,
                                        .chosen_on = t->peers[peer].chosen_on,
                                        .awaited_at = owes_reset ? c->now.mono.ms : 0,
                                        .heard_at = c->now.mono.ms,
                                        .node = node,
                                        .owes_reset = owes_reset};
    t->open |= bit;
    t->reads_paths &= ~bit;
    t->refusers &= ~bit;
    t->timed &= ~bit;
    tree_supply_forget(c, peer);
    t->urgent |= owes_reset ? bit : 0;
    tree_peer_reset(c, peer);
    return peer;
}

/* Called when a node becomes a mesh neighbour, or when a neighbour's link is replaced. */
void core_tree_link(struct hs_core *c, const struct neighbour *n)
{
    tree_peer_open(c, n->node, n->link);
}

static bool is_up(const struct hs_core *c, struct hs_link l)
{
    return c->links[l.ix].up && c->links[l.ix].gen == l.gen;
}

/* Removes a peer, and gives its table entry to a mesh neighbour that did not fit before. */
static void close_peer(struct hs_core *c, uint32_t peer)
{
    struct tree *t = c->mesh.tree;

    t->open &= ~peer_bit(peer);
    t->urgent &= t->open;
    t->owed &= t->open;
    t->timed &= t->open;
    t->due &= t->open;
    t->reads_paths &= t->open;
    t->unintroduced &= t->open;
    t->backlog &= t->open;
    t->chosen &= t->open;
    t->is_choice_due = true;
    tree_supply_forget(c, peer);
    if (!tree_is_remote(t, peer))
        tree_supply_unlinked(c);
    tree_peer_reset(c, peer);
    for (uint32_t i = 0; i < c->mesh.neighbours_hi; i++) {
        const struct neighbour *n = &c->mesh.neighbours[i];
        if (n->node != SELF && tree_peer_of(t, n->node) == NO_PEER) {
            core_tree_link(c, n);
            return;
        }
    }
}

/* Closes a peer that has no link left, or that neither side wants. */
void tree_peer_review(struct hs_core *c, uint32_t peer)
{
    struct tree *t = c->mesh.tree;
    const struct tree_peer *p = &t->peers[peer];
    uint32_t bit = peer_bit(peer);

    if (!is_up(c, p->chosen_on))
        t->choosers &= ~bit;
    if (c->mesh.is_sparse && c->mesh.entries[p->node].neighbour != 0)
        return;
    if (!is_up(c, p->link) && (t->choosers & bit) != 0)
        tree_peer_open(c, p->node, p->chosen_on);
    else if (!is_up(c, p->link) || ((t->chosen | t->choosers) & bit) == 0)
        close_peer(c, peer);
}

/* Called when a link to `node` closes. Moves the peer to another link, or removes the peer. */
void core_tree_relink(struct hs_core *c, uint16_t node)
{
    uint32_t peer = c->mesh.tree == NULL ? NO_PEER : tree_peer_of(c->mesh.tree, node);

    if (peer != NO_PEER)
        tree_peer_review(c, peer);
}
