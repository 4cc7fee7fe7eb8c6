/* tree_parent.c - from which peer a node gets a stream, and how it repairs a gap.
 *
 * A node asks only a peer that is ahead, or that has the same messages on a shorter path. Neither
 * is usually true of its descendants, so parents form no lasting cycle.
 *
 * A stream's first message builds its tree. From 16 streams, a minor stream's tree takes fewer
 * frames:
 * - The node announces its new parent together with its offers. An ask or a checkpoint sends the
 *   remaining announcements at once.
 * - A gate sends a notice only if the requested run is 100 ms late. A repair always has a notice.
 * - The zone keeps its first entry, unless another entry saves a crossing. The path can be a few
 *   hops longer than a major stream's path.
 *
 * An offer, a request and a run are the least that a first message needs. A run cannot replace the
 * offer: it has neither the stream's age nor the sender's path, and relays forward it unchanged. A
 * restarted member needs the age to avoid a second delivery, and a node drops the run of an unknown
 * stream. Nor can one member publish for its whole zone: a change of that member needs a number per
 * origin, which 1.10.0 cannot check.
 */
#include "tree.h"

enum {
    SKIP_MS = 600,     /* wait for all peers' announcements before declaring a loss */
    SETTLE_MS = 5000,  /* time for all peers to reconnect after a partition */
    DOUBLINGS_MAX = 5, /* limit of the repair back-off; retries do not help a slow receiver */
    FLOWING_MS = 1000, /* longest packet gap on a congested link, with one retransmission */
    SILENT_MS = 20,    /* the shortest wait for a parent that sends nothing */
    CALM_MS = 10000,   /* after a repair, the shorter path may be the slow path */
};

static bool holds_next(const struct stream *s, uint32_t peer)
{
    return s->edges[peer].oldest <= s->next && s->next < s->edges[peer].next;
}

/* The peers, apart from the parent, that have announced a message which this node lacks. */
static uint32_t peers_ahead(const struct tree *t, const struct stream *s)
{
    uint32_t ahead = 0;

    for (uint32_t left = t->open & ~peer_bit(s->parent); left != 0;) {
        uint32_t peer = peers_pop(&left);
        ahead |= s->edges[peer].next > s->next ? peer_bit(peer) : 0;
    }
    return ahead;
}

/* Whether another node has announced a crossing, and has brought the missing messages into the zone
 * while this entry's link was silent. */
static bool is_entry_replaced(const struct hs_core *c, const struct stream *s, uint32_t ahead)
{
    const struct tree *t = c->mesh.tree;

    return (ahead & ~t->remote & ~tree_descendants(t, s)) != 0 &&
           s->noticed_at > later(s->active_at, s->gap.asked_at) &&
           !tree_crossing_is_busy(c, s->parent);
}

/* Whether the missing messages have to come from another zone. An entry does not follow a peer that
 * is merely ahead: that peer may be getting the last runs of a crossing that it has given up. */
static bool awaits_crossing(const struct hs_core *c, const struct stream *s)
{
    const struct tree *t = c->mesh.tree;
    uint32_t ahead = (t->remote & t->open) != 0 ? peers_ahead(t, s) : 0;

    if (tree_is_remote(t, s->parent))
        return !is_entry_replaced(c, s, ahead);
    return ahead != 0 && (ahead & ~t->remote) == 0;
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

/* Whether the parent was chosen so long before the gap that the request explains no delay. */
static bool is_parent_settled(const struct hs_core *c, const struct stream *s)
{
    return (c->mesh.tree->reads_paths & peer_bit(s->parent)) != 0 && s->gap.tries == 0 &&
           s->gap.since - s->gap.asked_at >= REPAIR_MS;
}

/* When the missing messages are overdue. A silent parent gets only the time that parents have
 * recently needed. */
static int64_t repair_at(const struct hs_core *c, const struct stream *s)
{
    const struct tree *t = c->mesh.tree;
    int64_t at = s->gap.since + ((int64_t)REPAIR_MS << (s->parent == NO_PEER ? 0 : s->gap.tries));

    if (awaits_crossing(c, s))
        at = tree_crossing_at(c, s);
    else if (is_parent_settled(c, s))
        at = sooner(at, later(s->gap.since, t->peers[s->parent].received_at + STANDBY_MS) +
                            SILENT_MS + 2 * t->parent_late_ms);
    return at + tree_slack_ms(c);
}

static void await_repair(struct hs_core *c, struct stream *s)
{
    int64_t at = sooner(repair_at(c, s), tree_late_notice_at(c->mesh.tree, s));

    tree_stream_list(c, s);
    if (at > c->now.mono.ms)
        tree_schedule_at(c, at);
    else
        tree_schedule(c);
}

/* Tells all listeners that this node is no longer an orphan: they were slowing the publisher for
 * it. In a new tree among many, the offers of the first message carry that news. */
static void announce_attachment(struct hs_core *c, struct stream *s)
{
    if (s->next == 0 && s->kind != STREAM_TICKETS && tree_is_one_of_many(c->mesh.tree, s))
        tree_owe_soon(c, s, tree_listeners(c, s));
    else
        tree_owe_now(c, s, tree_listeners(c, s));
    s->told = 0;
}

/* Makes `peer` the parent and requests the missing messages. `peer` may already be the parent. */
static void ask(struct hs_core *c, struct stream *s, uint32_t peer, bool may_skip)
{
    if (s->parent == NO_PEER)
        announce_attachment(c, s);
    tree_owe_now(c, s, peer_bit(peer) | peer_bit(s->parent));
    s->parent = (uint8_t)peer;
    s->gap.asked_at = c->now.mono.ms;
    s->asks_resend = true;
    s->may_skip = may_skip;
    wait_for_highest(c, s);
    if (tree_is_remote(c->mesh.tree, peer))
        tree_crossing_begins(c, s);
    COUNT(c, tree_grafts);
}

/* An orphan whose zone can reach it only through its children would get no offer. Such an orphan
 * announces an unknown path, which makes the children orphans too. */
static void release_children(struct hs_core *c, struct stream *s)
{
    const struct tree *t = c->mesh.tree;

    if ((s->attached & ~s->children & ~t->remote) != 0 || tree_crosses_at_once(c, s) ||
        s->path == HS_PATH_UNKNOWN)
        return;
    s->path = HS_PATH_UNKNOWN;
    tree_owe_now(c, s, tree_listeners(c, s));
}

/* Detaches from a parent that has disconnected or no longer holds the next needed message. */
void tree_parent_drop(struct hs_core *c, struct stream *s)
{
    /* An entry and its children take the next offer from any zone. */
    tree_owe_now(c, s, tree_crosses_at_once(c, s) ? c->mesh.tree->open : tree_listeners(c, s));
    s->told = 0;
    s->parent = NO_PEER;
    s->may_skip = false;
    release_children(c, s);
}

/* Handles the announcement of a peer without a parent. */
void tree_parent_orphan_heard(struct hs_core *c, struct stream *s, uint32_t peer)
{
    if (peer == s->parent && s->edges[peer].path == HS_PATH_UNKNOWN &&
        s->edges[peer].next <= s->next && s->path != HS_PATH_UNKNOWN)
        tree_parent_drop(c, s);
    else if (s->parent == NO_PEER && !is_own(c->mesh.tree, s))
        release_children(c, s);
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
    if (s->parent == NO_PEER && holds_next(s, peer) &&
        (!tree_is_remote(c->mesh.tree, peer) || tree_crosses_at_once(c, s)))
        ask(c, s, peer, false);
    await_repair(c, s);
}

/* Whether this node may leave its parent for a peer with a shorter path. The move repeats the runs
 * that are on their way, so it must not add to a slow crossing. It may always end a crossing. */
static bool may_shorten(const struct hs_core *c, const struct stream *s, uint32_t peer)
{
    const struct tree *t = c->mesh.tree;
    bool is_behind = s->highest > s->next, may_save_crossing = s->path >> PATH_CROSSINGS_SHIFT > 1;

    if (!tree_is_remote(t, peer) && tree_is_remote(t, s->parent))
        return true;
    if (tree_is_remote(t, peer) && (tree_is_noticed(c, s) || (is_behind && !may_save_crossing)))
        return false;
    return c->now.mono.ms >= s->gap.calm_at && (s->gap.tries == 0 || !is_behind);
}

/* Handles an announcement of a peer that may have a shorter path. The old parent keeps sending
 * until it hears of the change, and the new parent starts at this node's position. */
void tree_parent_shorten(struct hs_core *c, struct stream *s, uint32_t peer)
{
    const struct edge *e = &s->edges[peer];

    if (s->parent == NO_PEER || !tree_path_improves(c, s, peer) || e->next < s->next ||
        e->oldest > s->next || (s->attached & ~s->children & peer_bit(peer)) == 0)
        return;
    if (peer != s->parent && !may_shorten(c, s, peer))
        return;
    if (peer != s->parent) {
        ask(c, s, peer, false);
        COUNT(c, tree_shortcuts);
    }
    tree_path_set(c, s, tree_path_via(c, s, peer));
}

/* Whose path a run from `peer` gets. A new parent that lacks the run may have an outdated path. If
 * that path is too short, the node attracts its own ancestors until the next run, and a minor
 * stream's next run may be far off. */
static uint32_t path_source(const struct tree *t, const struct stream *s, uint32_t peer,
                            uint64_t end)
{
    if (s->parent == NO_PEER || (s->edges[s->parent].next < end && !tree_is_major(t, s)))
        return peer;
    return s->parent;
}

/* Call before this node takes a run that ends at `end`. */
void tree_parent_delivers(struct hs_core *c, struct stream *s, uint32_t peer, uint64_t end)
{
    struct tree *t = c->mesh.tree;
    const struct gap *g = &s->gap;

    tree_path_set(c, s, tree_path_via(c, s, path_source(t, s, peer, end)));
    s->owes_notice = false;
    if (tree_standby_is_due(t, s))
        tree_standby_choose(c, s);
    if (peer == s->parent && s->next < g->target && g->target <= end && is_parent_settled(c, s))
        t->parent_late_ms = later(t->parent_late_ms, sooner(c->now.mono.ms - g->since, REPAIR_MS));
}

/* The most advanced of `peers` that holds the next needed message. */
static uint32_t furthest_holder(const struct stream *s, uint32_t peers)
{
    uint32_t best = NO_PEER;

    while (peers != 0) {
        uint32_t peer = peers_pop(&peers);
        if (holds_next(s, peer) && (best == NO_PEER || s->edges[peer].next > s->edges[best].next))
            best = peer;
    }
    return best;
}

/* Prefers a peer in this zone, then any other peer, and then the parent. A descendant is the last
 * resort: it can be ahead with the last runs of a former parent, and following it forms a cycle. */
static uint32_t best_holder(const struct tree *t, const struct stream *s)
{
    uint32_t above = t->open & ~tree_descendants(t, s), others = above & ~peer_bit(s->parent);
    const uint32_t choices[] = {others & ~t->remote, others, above, t->open};
    uint32_t best = NO_PEER;

    for (size_t k = 0; best == NO_PEER && k < sizeof(choices) / sizeof(choices[0]); k++)
        best = furthest_holder(s, choices[k]);
    return best;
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

/* Called when no peer holds the next needed message. After a timeout, skips the lost messages. If
 * no peer is ahead, waiting delays no delivery, and the holders may only be unreachable. */
static void give_up(struct hs_core *c, struct stream *s, int64_t waited_ms)
{
    uint32_t peer = longest_holder(c->mesh.tree, s);

    /* An on-demand peer may hold the message without having said so. */
    if (s->asked_for != s->next + 1) {
        s->asked_for = s->next + 1;
        s->asked = c->mesh.tree->reads_paths;
        tree_owe_now(c, s, s->asked);
    }
    if (peer == NO_PEER) {
        s->gap.alone_at = c->now.mono.ms;
        if (waited_ms >= RETENTION_MS)
            tree_stream_skip(c, s, s->highest);
    } else if (sooner(waited_ms, c->now.mono.ms - s->gap.alone_at) >=
               (tree_changed_within(c, SETTLE_MS) ? SETTLE_MS : SKIP_MS)) {
        tree_stream_skip(c, s, s->edges[peer].oldest);
        ask(c, s, peer, true);
    }
}

/* If the bytes of a second parent arrive slowly too, this node's own link is the bottleneck.
 * Another request would only add duplicates. */
static bool is_link_saturated(const struct hs_core *c, const struct stream *s)
{
    const struct tree *t = c->mesh.tree;

    return s->gap.tries > 0 && s->parent != NO_PEER && !tree_is_remote(t, s->parent) &&
           holds_next(s, s->parent) &&
           c->now.mono.ms - t->peers[s->parent].received_at < FLOWING_MS &&
           c->now.mono.ms - s->gap.asked_at < PATIENCE_MS;
}

/* Leaves a late parent for `peer`. The parent may be lost, so its path is forgotten. */
static void repair(struct hs_core *c, struct stream *s, uint32_t peer)
{
    struct gap *g = &s->gap;

    g->calm_at = c->now.mono.ms + CALM_MS;
    g->tries = (uint8_t)sooner(g->tries + 1, DOUBLINGS_MAX);
    if (s->parent != NO_PEER && s->parent != peer)
        s->edges[s->parent].path = HS_PATH_UNKNOWN;
    s->is_repairing = true;
    ask(c, s, peer, false);
    tree_standby_choose(c, s);
    COUNT(c, tree_repairs);
}

/* Requests overdue messages. Returns true while announced messages are missing. */
bool tree_parent_review(struct hs_core *c, struct stream *s)
{
    if (s->highest <= s->next)
        return false;
    if (c->now.mono.ms >= tree_late_notice_at(c->mesh.tree, s))
        tree_notify_zone(c, s);
    if (s->gap.target <= s->next || c->mesh.tree->has_backlog) {
        wait_again(c, s, false);
    } else if (c->now.mono.ms >= repair_at(c, s) && !is_link_saturated(c, s)) {
        uint32_t peer = best_holder(c->mesh.tree, s);
        if (tree_crossing_is_busy(c, s->parent) && holds_next(s, s->parent) &&
            tree_crossing_may_wait(c, s))
            tree_notify_zone(c, s);
        else if (peer != NO_PEER)
            repair(c, s, peer);
        else
            give_up(c, s, c->now.mono.ms - s->gap.since - tree_slack_ms(c));
    }
    await_repair(c, s);
    return true;
}
