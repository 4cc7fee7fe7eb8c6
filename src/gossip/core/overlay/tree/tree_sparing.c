/* tree_sparing.c - keeps the announcements of minor streams within their zones.
 *
 * Half of all links cross zones, so an announcement on each link would cost more than the message.
 * A node that has all the links on which gates and zone rings rely is supplied. Between
 * two supplied nodes, a minor stream is announced only to relatives, to gates, and by the stream's
 * three heralds. A message thus causes the same traffic between zones at any size of the fleet.
 */
#include "tree.h"

enum {
    QUIET_MS = 500,  /* with many publishers, every link within a zone has frames more often */
    DOUBT_MS = 3000, /* in which a loss is suspected, and in which new links replace lost links */
};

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
 * when they have one. */
uint32_t tree_awaited_peers(const struct hs_core *c, const struct stream *s, uint32_t peers)
{
    peers &= ~s->attached;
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
 * once. Only the major streams are announced again, except to older versions in other zones. */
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

static bool has_failing_zone_link(const struct hs_core *c)
{
    const struct tree *t = c->mesh.tree;

    for (uint32_t left = t->open & ~t->remote; left != 0;)
        if (c->now.mono.ms - t->peers[peers_pop(&left)].heard_at >= QUIET_MS)
            return true;
    return c->now.mono.ms < t->supply.unlinked_until;
}

/* The ring of a zone survives one lost host. Two lost hosts can split the zone, and each part then
 * has a node with a failing link. */
static bool may_be_cut_off(const struct hs_core *c)
{
    uint32_t lost_n = 0;

    if (c->fleet.suspects_n < 2 || !c->mesh.tree->is_streaming || !has_failing_zone_link(c))
        return false;
    for (uint32_t k = 0; k < c->fleet.suspects_n && lost_n < 2; k++)
        lost_n += core_shares_zone(c, c->fleet.suspects[k]);
    return lost_n == 2;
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

    if (c->fleet.zone_link.has_gap || may_be_cut_off(c))
        u->doubts_until = c->now.mono.ms + DOUBT_MS;
    for (uint32_t left = c->now.mono.ms >= u->doubts_until ? t->open : 0; left != 0;) {
        uint32_t peer = peers_pop(&left);
        uint16_t place = c->mesh.is_sparse ? c->mesh.entries[t->peers[peer].node].neighbour : 0;
        claimed |= place != 0 && c->mesh.neighbours[place - 1].is_suppressed ? peer_bit(peer) : 0;
    }
    t->urgent |= t->is_streaming ? claimed ^ u->told : 0;
    u->claimed = claimed;
}
