/* tree_crossing.c - when a node may fetch a stream from another zone.
 *
 * All connections between two zones may share one link. If that link is full, a second request only
 * delays the first. A node therefore crosses only after the stream has stopped entering its zone.
 * Runs show that the stream still enters. Between two runs, the entry floods its zone with notices.
 *
 * - The stream has stopped entering when no run has come for 500 ms, and no notice for 1 s.
 * - A node sends a notice when it requests a stream from another zone. An entry also sends notices
 *   while it waits behind a long frame or other streams of its parent, for up to 30 s without a
 *   message. Such a frame visits only the streams that enter the zone at this node.
 * - The nodes take turns by their distance from the entry.
 * - A few nodes do not wait if they have no parent and no recent notice: the publisher's two gates,
 *   the entry and the entry's children. A first message thus enters a zone twice. Without links
 *   within zones, and outside a fleet, every node is a gate.
 * - After another node's notice, an entry whose link is silent takes the message from its own zone.
 * - tree_paths.c and tree_parent.c restrict moves to a shorter path through another zone.
 */
#include "tree.h"

enum {
    CROSS_MS = 500, /* covers two reports of progress and a retransmission by TCP */
    TURN_MS = 20,   /* in which a notice reaches the whole zone */
    TURNS = 8,      /* nodes cross in turns, so that the first node's notice stops the others */
    LATE_MS = 100,  /* a requested run that takes longer needs a notice, well before CROSS_MS */
};

/* Whether runs keep arriving from a peer in another zone. The peer's reports and its other streams
 * may wait behind those runs, so their absence proves no fault. */
bool tree_crossing_is_busy(const struct hs_core *c, uint32_t peer)
{
    const struct tree *t = c->mesh.tree;

    return tree_is_remote(t, peer) && c->now.mono.ms - t->peers[peer].received_at < CROSS_MS;
}

/* Whether this node takes an offer from another zone as soon as it has no parent. */
bool tree_crosses_at_once(const struct hs_core *c, const struct stream *s)
{
    return !tree_is_noticed(c, s) &&
           (core_is_gate(c, tree_origin_of(s)) || (tree_path_crosses(s) && tree_path_hops(s) <= 1));
}

/* After a notice, a run is on its way, and may have to wait in the link's queue. */
static int64_t pause_ms(const struct stream *s)
{
    return (int64_t)CROSS_MS << later(s->parent == NO_PEER ? 0 : s->gap.tries,
                                      s->noticed_at > s->active_at);
}

/* When the stream has stopped entering this zone, and it is this node's turn to fetch it. After a
 * loss of hosts, the announcement may be much younger than the message. */
int64_t tree_crossing_at(const struct hs_core *c, const struct stream *s)
{
    bool is_alarmed = s->gap.since < c->mesh.alarm_until && s->gap.tries == 0;
    int64_t missed_at = later(s->gap.since - (is_alarmed ? CROSS_MS : 0), s->active_at);
    int64_t turn = s->path != HS_PATH_UNKNOWN
                       ? tree_path_hops(s)
                       : (int64_t)(hs_wire_mix(s->key, tree_key_of(c, SELF)) % TURNS);

    return later(missed_at, s->noticed_at) + pause_ms(s) + TURN_MS * sooner(turn, TURNS);
}

bool tree_is_noticed(const struct hs_core *c, const struct stream *s)
{
    return s->notice != 0 && c->now.mono.ms - s->noticed_at < CROSS_MS;
}

/* A node passes on only a notice with a new highest number, so the flood ends. */
void tree_notice_heard(struct hs_core *c, struct stream *s, uint64_t number, uint32_t from)
{
    const struct tree *t = c->mesh.tree;

    if (number <= s->notice)
        return;
    s->notice = number;
    s->noticed_at = c->now.mono.ms;
    s->owes_notice = false;
    tree_owe_notice(c, s, t->reads_paths & ~t->remote & ~peer_bit(from));
}

/* Tells the zone that a run is on its way in. The clock lets a restarted node be heard. */
void tree_notify_zone(struct hs_core *c, struct stream *s)
{
    uint64_t number = (uint64_t)later((int64_t)s->notice + 1, c->now.wall.ms);

    tree_notice_heard(c, s, number % HS_TREE_NUMBER_MAX, NO_PEER);
}

/* Lists the stream if its parent is in another zone. tree_crossing_is_slow() prunes the list. */
void tree_crossing_list(struct tree *t, struct stream *s)
{
    if (s->is_entering || !tree_is_remote(t, s->parent))
        return;
    s->is_entering = true;
    t->entering[t->entering_n++] = (uint16_t)(s - t->streams);
}

/* Call when this node has asked a parent in another zone. A notice costs more frames than a run, so
 * one of many streams gets a notice only for a repair, or once the run is late. */
void tree_crossing_begins(struct hs_core *c, struct stream *s)
{
    tree_crossing_list(c->mesh.tree, s);
    if (s->is_repairing || !tree_is_one_of_many(c->mesh.tree, s))
        tree_notify_zone(c, s);
    else
        s->owes_notice = s->highest > s->next;
}

/* When the run that this node has requested from another zone is late, or NEVER. */
int64_t tree_late_notice_at(const struct tree *t, const struct stream *s)
{
    return s->owes_notice && tree_is_remote(t, s->parent) ? s->gap.asked_at + LATE_MS : NEVER;
}

/* A stream that gets nothing for PATIENCE_MS is repaired while the peers still hold it. */
bool tree_crossing_may_wait(const struct hs_core *c, const struct stream *s)
{
    return s->highest <= s->next ||
           c->now.mono.ms - later(s->gap.since, s->active_at) < PATIENCE_MS;
}

/* A long frame is arriving from the peer. It may belong to any stream that enters the zone on this
 * link. */
void tree_crossing_is_slow(struct hs_core *c, uint32_t peer)
{
    struct tree *t = c->mesh.tree;

    for (uint32_t i = 0; tree_is_remote(t, peer) && i < t->entering_n;) {
        struct stream *s = &t->streams[t->entering[i]];
        if (s->parent == peer && tree_crossing_may_wait(c, s))
            tree_notify_zone(c, s);
        s->is_entering = tree_is_remote(t, s->parent);
        if (s->is_entering)
            i++;
        else
            t->entering[i] = t->entering[--t->entering_n];
    }
}
