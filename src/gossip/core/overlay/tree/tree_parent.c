/* tree_parent.c - from which peer a node gets a stream, and how it repairs a gap.
 *
 * A node asks only a peer that is ahead. Its descendants are never ahead, so parents form no cycle.
 */
#include "tree.h"

enum {
    SKIP_MS = 600,     /* wait for all peers' announcements before declaring a loss */
    SETTLE_MS = 5000,  /* time for all peers to reconnect after a partition */
    DOUBLINGS_MAX = 5, /* limit of the repair back-off; retries do not help a slow receiver */
    FLOWING_MS = 1000, /* longest packet gap on a congested link, with one retransmission */
};

static bool holds_next(const struct stream *s, uint32_t peer)
{
    return s->edges[peer].oldest <= s->next && s->next < s->edges[peer].next;
}

static void wait_for_highest(struct hs_core *c, struct stream *s)
{
    s->gap.target = s->highest;
    s->gap.since = c->now.mono.ms;
}

/* Restarts the repair timer. The back-off is reset only if this node is keeping up. */
static void wait_again(struct hs_core *c, struct stream *s, bool has_caught_up)
{
    if (has_caught_up || c->now.mono.ms - s->gap.since < REPAIR_MS)
        s->gap.tries = 0;
    wait_for_highest(c, s);
}

/* Makes `peer` the parent and requests the missing messages. `peer` may already be the parent. */
static void ask(struct hs_core *c, struct stream *s, uint32_t peer, bool may_skip)
{
    /* If this node had no parent, tell all peers: they were slowing the publisher for it. */
    tree_owe_now(c, s,
                 s->parent == NO_PEER ? c->mesh.tree->open : peer_bit(peer) | peer_bit(s->parent));
    s->parent = (uint8_t)peer;
    s->gap.asked_at = c->now.mono.ms;
    s->asks_resend = true;
    s->may_skip = may_skip;
    wait_for_highest(c, s);
    COUNT(c, tree_grafts);
}

/* Detaches from a parent that has disconnected or no longer holds the next needed message. */
void tree_parent_drop(struct hs_core *c, struct stream *s)
{
    s->parent = NO_PEER;
    s->may_skip = false;
    tree_owe_now(c, s, c->mesh.tree->open);
}

/* Handles a peer that may be ahead: starts the repair timer, and picks a parent if none is set. */
void tree_parent_offered(struct hs_core *c, struct stream *s, uint32_t peer)
{
    uint64_t position = s->edges[peer].next;

    if (position <= s->next)
        return;
    bool has_caught_up = s->highest <= s->next;

    s->highest = position > s->highest ? position : s->highest;
    if (s->gap.target <= s->next)
        wait_again(c, s, has_caught_up);
    if (s->parent == NO_PEER && holds_next(s, peer))
        ask(c, s, peer, false);
    tree_schedule(c);
}

/* The most advanced peer that holds the next needed message. The parent is the last resort. */
static uint32_t best_holder(const struct tree *t, const struct stream *s)
{
    uint32_t best = NO_PEER;

    for (uint32_t left = t->open & ~peer_bit(s->parent); left != 0;) {
        uint32_t peer = peers_pop(&left);
        if (holds_next(s, peer) && (best == NO_PEER || s->edges[peer].next > s->edges[best].next))
            best = peer;
    }
    return best == NO_PEER && s->parent != NO_PEER && holds_next(s, s->parent) ? s->parent : best;
}

/* Among the peers ahead of this node, the one with the oldest messages, which minimizes loss. */
static uint32_t longest_holder(const struct tree *t, const struct stream *s)
{
    uint32_t best = NO_PEER;

    for (uint32_t left = t->open; left != 0;) {
        uint32_t peer = peers_pop(&left);
        if (s->edges[peer].next > s->next &&
            (best == NO_PEER || s->edges[peer].oldest < s->edges[best].oldest))
            best = peer;
    }
    return best;
}

/* Called when no peer holds the next needed message. After a timeout, skips the lost messages. */
static void give_up(struct hs_core *c, struct stream *s, int64_t waited_ms)
{
    uint32_t peer = longest_holder(c->mesh.tree, s);
    bool may_find_holder = c->mesh.tree->open == 0 || tree_changed_within(c, SETTLE_MS);

    if (peer != NO_PEER && waited_ms >= (tree_changed_within(c, SETTLE_MS) ? SETTLE_MS : SKIP_MS)) {
        tree_stream_skip(c, s, s->edges[peer].oldest);
        ask(c, s, peer, true);
    } else if (waited_ms >= (may_find_holder ? RETENTION_MS : SETTLE_MS)) {
        tree_stream_skip(c, s, s->highest);
    }
}

static bool is_flowing(const struct hs_core *c, const struct stream *s)
{
    return s->parent != NO_PEER && holds_next(s, s->parent) &&
           c->now.mono.ms - c->mesh.tree->peers[s->parent].received_at < FLOWING_MS;
}

/* If two parents in a row send steadily but slowly, this node's own link is the bottleneck. Another
 * request would only add duplicates. The wait ends while the neighbours still hold the message. */
static bool is_link_saturated(const struct hs_core *c, const struct stream *s)
{
    return s->gap.tries > 0 && s->gap.was_flowing && is_flowing(c, s) &&
           c->now.mono.ms - s->gap.asked_at < RETENTION_MS / 2;
}

/* Requests overdue messages on each tick. Returns true while announced messages are missing. */
bool tree_parent_review(struct hs_core *c, struct stream *s)
{
    struct gap *g = &s->gap;
    int64_t waited_ms = c->now.mono.ms - g->since - tree_slack_ms(c);

    if (s->highest <= s->next)
        return false;
    if (g->target <= s->next || c->mesh.tree->has_backlog) {
        wait_again(c, s, false);
        return true;
    }
    if (waited_ms < (int64_t)REPAIR_MS << (s->parent == NO_PEER ? 0 : g->tries) ||
        is_link_saturated(c, s))
        return true;
    uint32_t peer = best_holder(c->mesh.tree, s);

    if (peer == NO_PEER) {
        give_up(c, s, waited_ms);
        return true;
    }
    g->was_flowing = is_flowing(c, s);
    g->tries = (uint8_t)sooner(g->tries + 1, DOUBLINGS_MAX);
    ask(c, s, peer, false);
    COUNT(c, tree_repairs);
    return true;
}
