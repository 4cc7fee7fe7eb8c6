/* tree_sparing.c - keeps the announcements of minor streams within their zones.
 *
 * Half of all links cross zones, so an announcement on each link would cost more than the message.
 * Between two supplied nodes (tree_supply.c), a minor stream is announced only to relatives, to
 * gates, and by the stream's three heralds. A message thus causes a fixed number of announcements
 * between zones, on settled links.
 *
 * Only these announcements cross:
 * - from a gate's predecessor on the first ring to the gate, which answers, so that the stream
 *   enters each zone;
 * - between a parent and its child;
 * - once from each neighbour to an entry, or an entry's child, that has lost its parent, to offer
 *   the next message;
 * - from an entry's standby to the entry, to reveal a lost parent;
 * - from the heralds, which are the publisher and the two gates of its zone, to all their
 *   neighbours. These reveal a lost entry or lost gates, and offer shorter paths.
 *
 * The price shows when many hosts fail at once: a part of a zone that is cut off hears of minor
 * streams only after the suspicions. When 29 of 100 simulated members in three zones fail while 42
 * publish every 2 s, the p99 to the last member is 1.5 s, as a mean of 48 seeds.
 */
#include "tree.h"

/* The peers in other zones with which this node exchanges few announcements of the stream. */
uint32_t tree_sparing_peers(const struct tree *t, const struct stream *s)
{
    return tree_is_major(t, s) ? 0 : t->supply.claimed & t->supply.supplied;
}

/* Whether the peer hears of the stream's messages in its own zone. */
bool tree_peer_is_suppressed(const struct hs_core *c, const struct stream *s, uint32_t peer)
{
    const struct tree *t = c->mesh.tree;
    uint32_t needy = s->children | s->covered | peer_bit(s->parent) | t->supply.doubting;

    if ((tree_on_demand_peers(t) & t->remote & ~needy & peer_bit(peer)) == 0)
        return false;
    uint16_t place = c->mesh.entries[t->peers[peer].node].neighbour;

    return place != 0 && core_is_suppressed(c, &c->mesh.neighbours[place - 1], tree_origin_of(s));
}

/* The peers that expect the stream from their own zones, and need not tell this node about it. */
static uint32_t bystanders(const struct hs_core *c, const struct stream *s)
{
    uint32_t found = 0;

    for (uint32_t left = c->mesh.tree->supply.supplied; left != 0;) {
        uint32_t peer = peers_pop(&left);
        found |= tree_peer_is_suppressed(c, s, peer) ? peer_bit(peer) : 0;
    }
    return found;
}

/* Those of `peers` that have no parent, as far as this node knows, and that will tell this node
 * when they have one. A guessed position must hold no publisher back: the peer may correct it only
 * after the next message, which would then never come. */
uint32_t tree_awaited_peers(const struct hs_core *c, const struct stream *s, uint32_t peers)
{
    peers &= ~(s->attached | s->unknown);
    return (peers & c->mesh.tree->supply.supplied) != 0 ? peers & ~bystanders(c, s) : peers;
}

/* The peers in other zones that get each position because this node is a herald. The heralds of a
 * minor stream are its publisher and the two gates of the publisher's zone. */
uint32_t tree_heralded_peers(const struct hs_core *c, const struct stream *s)
{
    const struct tree *t = c->mesh.tree;

    if (t->supply.supplied == 0 || tree_is_major(t, s) || tree_path_crosses(s))
        return 0;
    return is_own(t, s) || core_is_gate(c, tree_origin_of(s)) ? t->supply.supplied : 0;
}

/* The peers that hear of every change in the stream. A gate also answers the peers that have
 * announced the stream, because those peers wait until the gate has a parent. A peer that has
 * refused this node asks for all streams once it has room. */
uint32_t tree_listeners(const struct hs_core *c, const struct stream *s)
{
    const struct tree *t = c->mesh.tree;

    if (tree_is_major(t, s))
        return t->open;
    uint32_t spared = tree_sparing_peers(t, s);

    if (spared != 0)
        spared &= bystanders(c, s) & ~(core_is_gate(c, tree_origin_of(s)) ? s->heard : 0);
    return t->open & ~(spared | (t->refusers & t->remote));
}
