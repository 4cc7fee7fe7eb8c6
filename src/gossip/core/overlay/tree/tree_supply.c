/* tree_supply.c - whether a node can rely on its own zone for minor streams (tree_sparing.c).
 *
 * A node is supplied while it has the links on which gates and zone rings rely. Each tree frame
 * says so. A node that may be cut off withdraws that claim, and gets all announcements again.
 *
 * A node is not supplied in these cases:
 * - Its zone has fewer than eight members, or the node has no link to its successor in the zone.
 * - For three heartbeats, the node has had no link to an adjacent member on the first ring or in
 *   its zone. A path is then broken.
 * - Two members of its zone are suspected, and a link within the zone is silent or has just closed.
 *   The zone may then be split.
 *
 * The neighbours of a node that is no longer supplied announce their streams of the last minute to
 * that node.
 */
#include "tree.h"

enum {
    QUIET_MS = 500,  /* with many publishers, every link within a zone has frames more often */
    DOUBT_MS = 3000, /* in which a loss is suspected, and in which new links replace lost links */
};

static void announce_after_suspicion(struct hs_core *c, struct stream *s)
{
    const struct tree *t = c->mesh.tree;
    uint32_t peers = tree_is_major(t, s) ? t->open : 0;

    for (uint32_t left = t->open & ~t->supply.supplied; left != 0;) {
        uint32_t peer = peers_pop(&left);
        peers |= tree_peer_is_suppressed(c, s, peer) ? peer_bit(peer) : 0;
    }
    if (peers != 0)
        tree_owe_now(c, s, peers);
}

/* After a suspicion, a peer may have lost both parent and standby. Pending announcements leave at
 * once. Only the major streams are announced again, except to peers that are not supplied. */
void core_tree_announce_active(struct hs_core *c)
{
    struct tree *t = c->mesh.tree;

    if (t == NULL)
        return;
    for (uint64_t end = t->runs_end;
         end > t->runs_from && (uint32_t)c->now.mono.ms - run_at(t, end - 1)->at < ACTIVE_MS;
         end--) {
        struct stream *s = stream_of_run(t, end - 1);
        if (s != NULL && s->runs_end == end)
            announce_after_suspicion(c, s);
    }
    t->due |= t->owed;
}

/* The peer may have missed any message that is still worth delivering, or the end of a stream. */
static void announce_recent(struct hs_core *c, uint32_t peer)
{
    const struct tree *t = c->mesh.tree;

    for (struct stream *s = t->streams; s < t->streams + t->streams_n; s++)
        if (s->next > 0 && c->now.mono.ms - s->active_at < RETENTION_MS)
            tree_owe_now(c, s, peer_bit(peer));
}

/* The flag for the frame that the peer gets now. */
uint8_t tree_supply_flag(struct tree *t, uint32_t peer)
{
    struct supply *u = &t->supply;

    u->told = (u->told & ~peer_bit(peer)) | (u->claimed & peer_bit(peer));
    return (u->told & peer_bit(peer)) != 0 ? HS_TREE_SUPPLIED : 0;
}

/* Call for each tree frame. */
void tree_supply_read(struct hs_core *c, uint32_t peer, bool is_supplied)
{
    struct supply *u = &c->mesh.tree->supply;
    uint32_t bit = peer_bit(peer);

    c->mesh.tree->urgent |= (u->claimed ^ u->told) & bit;
    if (is_supplied) {
        u->supplied |= bit;
        u->doubting &= ~bit;
    } else if ((u->supplied & bit) != 0) {
        u->supplied &= ~bit;
        u->doubting |= bit;
        announce_recent(c, peer);
    }
}

/* Call when the peer's link is closed or replaced. */
void tree_supply_forget(struct hs_core *c, uint32_t peer)
{
    struct supply *u = &c->mesh.tree->supply;

    u->supplied &= ~peer_bit(peer);
    u->doubting &= ~peer_bit(peer);
    u->claimed &= ~peer_bit(peer);
    u->told &= ~peer_bit(peer);
}

/* Each part of a split zone has a node for which this holds. */
static bool has_failing_zone_link(const struct hs_core *c)
{
    const struct tree *t = c->mesh.tree;

    for (uint32_t left = t->open & ~t->remote; left != 0;)
        if (c->now.mono.ms - t->peers[peers_pop(&left)].heard_at >= QUIET_MS)
            return true;
    return c->now.mono.ms < t->supply.unlinked_until;
}

/* Call when the link to a peer in this zone has closed. */
void tree_supply_unlinked(struct hs_core *c)
{
    c->mesh.tree->supply.unlinked_until = c->now.mono.ms + DOUBT_MS;
}

/* Decides which peers get HS_TREE_SUPPLIED. A peer hears of a change at once. */
void tree_supply_review(struct hs_core *c)
{
    struct tree *t = c->mesh.tree;
    struct supply *u = &t->supply;
    uint32_t claimed = 0;

    if (c->mesh.has_ring_gap || (c->mesh.may_zone_split && has_failing_zone_link(c)))
        u->doubts_until = c->now.mono.ms + DOUBT_MS;
    for (uint32_t left = c->now.mono.ms >= u->doubts_until ? t->open : 0; left != 0;) {
        uint32_t peer = peers_pop(&left);
        uint16_t place = c->mesh.is_sparse ? c->mesh.entries[t->peers[peer].node].neighbour : 0;
        claimed |= place != 0 && c->mesh.neighbours[place - 1].is_suppressed ? peer_bit(peer) : 0;
    }
    t->urgent |= t->is_streaming ? claimed ^ u->told : 0;
    u->claimed = claimed;
}
