/* recv_tree.c - receives tree frames: a peer's acknowledgements and announcements. */
#include "tree.h"

/* Batches dropped from a full send queue are never acknowledged. If a peer requests messages after
 * this long without progress, its count of unacknowledged bytes is reset. */
enum { DROPPED_MS = 2000 };

/* Records a dropped frame from a non-peer, so that new peers are asked to announce again. */
void core_tree_ignored(struct hs_core *c, const struct hs_view *v)
{
    if (c->mesh.tree != NULL && v->type == HS_MSG_TREE)
        c->mesh.tree->has_ignored = true;
}

/* A client may have subscribed since this process started. The peer's times and its buffer cannot
 * prove that the skipped messages of a stream are older, unless the stream has been idle since. */
static void note_skip(struct hs_core *c, int64_t active_at)
{
    if (c->conf.reap_after_ms != 0 && active_at >= c->state.started_at)
        c->mesh.tree->has_skipped = true;
}

/* Decides from which message this node starts to receive a newly discovered stream. */
static struct stream *learn_stream(struct hs_core *c, struct stream *s, uint32_t peer,
                                   const struct hs_announcement *a)
{
    const struct tree *t = c->mesh.tree;

    s->kind = (a->flags & HS_TREE_TICKETS) != 0    ? STREAM_TICKETS
              : hs_tree_has_counts(a->incarnation) ? STREAM_COUNTS
                                                   : STREAM_MESSAGES;
    s->born_at = c->now.mono.ms - a->age_ms;
    s->active_at = c->now.mono.ms - a->idle_ms;
    if (s->born_at < t->owed_from || a->age_ms == UINT32_MAX) {
        bool has_forgotten = t->owed_from != t->joined_at;
        bool is_owed = (a->flags & HS_TREE_SINCE_JOIN) != 0 && !has_forgotten;
        s->witness.whole_from = s->oldest = s->next = a->next - (is_owed ? a->held_n : 0);
        s->unknown = s->next > 0 ? t->open : 0;
        if (s->next > 0 && s->kind == STREAM_MESSAGES)
            note_skip(c, s->active_at);
        bool is_idle = a->has_path && (a->flags & HS_TREE_IDLE) != 0;

        /* Without a reply, the peer offers the next message as it would to any node. */
        tree_owe_now(c, s, tree_listeners(c, s) & ~(is_idle ? peer_bit(peer) : 0));
    } else if (s->kind == STREAM_MESSAGES && (a->flags & HS_TREE_ENDED) == 0) {
        tree_report_if_abandoned(c, s);
        tree_witness_begin(c, s);
    }
    return s;
}

/* Skips messages published before this node joined, without counting them as lost. A node that
 * has taken a run from a lagging peer must go on without a gap. */
static void skip_unowed(struct hs_core *c, struct stream *s, const struct hs_announcement *a)
{
    int64_t active_at = c->now.mono.ms - a->idle_ms;

    if (a->next <= s->next || s->runs_end != 0 || active_at >= c->mesh.tree->joined_at)
        return;
    if (s->kind == STREAM_MESSAGES)
        note_skip(c, active_at);
    s->witness.whole_from = s->oldest = s->next = a->next;
    s->active_at = later(s->active_at, active_at);
    tree_owe(c, s, tree_listeners(c, s));
}

/* Records that a stream has ended; `s` is NULL if unknown. Even streams older than this node are
 * recorded, because all other nodes may restart before a partitioned node returns to ask. */
static void read_end(struct hs_core *c, struct stream *s, uint32_t peer,
                     const struct hs_announcement *a)
{
    const struct tree *t = c->mesh.tree;

    if (s == NULL && c->now.mono.ms - a->age_ms < t->owed_from &&
        (a->idle_ms >= REMEMBER_MS || t->streams_n >= t->streams_max / 2))
        return;
    if (s == NULL)
        s = learn_stream(c, tree_stream_add(c, a->key, a->incarnation), peer, a);
    skip_unowed(c, s, a);
    if (!s->has_ended)
        tree_stream_end(c, s);
    tree_stream_skip(c, s, a->next);
}

/* The stream that an announcement is about; NULL if that stream has ended. */
static struct stream *announced_stream(struct hs_core *c, uint32_t peer,
                                       const struct hs_announcement *a)
{
    struct stream *s = tree_stream_find_exact(c->mesh.tree, a->key, a->incarnation);
    bool has_ended = (a->flags & HS_TREE_ENDED) != 0;

    if (tree_own_kind(c, a->key) != STREAM_KINDS) {
        if (s != NULL && is_own(c->mesh.tree, s) && a->next <= s->next && !has_ended)
            return s;
        if (!tree_own_heard(c, a) || c->own.is_copied)
            return NULL;
        s = tree_stream_find_exact(c->mesh.tree, a->key, a->incarnation);
    }
    struct stream *present = tree_stream_find(c->mesh.tree, a->key);
    bool is_outdated = present != NULL && a->incarnation < present->incarnation;

    if (is_outdated && !has_ended)
        tree_owe_now(c, present, peer_bit(peer));
    if (has_ended || (s != NULL && s->has_ended)) {
        if (s != NULL && (!has_ended || a->next < s->next))
            tree_owe(c, s, peer_bit(peer));
        read_end(c, s, peer, a);
        return NULL;
    }
    if (s != NULL || is_outdated)
        return s;
    return learn_stream(c, tree_stream_start(c, a->key, a->incarnation), peer, a);
}

/* Makes the peer a child: this node forwards the stream to it, starting at `position`. */
static void adopt(struct hs_core *c, struct stream *s, uint32_t peer, uint64_t position)
{
    struct tree *t = c->mesh.tree;
    struct tree_peer *p = &t->peers[peer];
    uint64_t seq = tree_buffer_find(t, s, position);

    s->children |= peer_bit(peer);
    s->edges[peer].sent = s->edges[peer].adopted_at = position;
    s->edges[peer].moved_at = c->now.mono.ms;
    p->cursor = seq < p->cursor ? seq : p->cursor;
    if (c->now.mono.ms - p->moved_at >= DROPPED_MS)
        p->in_flight = 0;
    t->backlog |= peer_bit(peer);
    t->sources[s->kind].is_shared |= is_own(t, s);
    /* Tell the peer that those messages are gone, or tell it the path before the messages. */
    if (position < s->oldest || (t->reads_paths & ~s->told & peer_bit(peer)) != 0)
        tree_owe_now(c, s, peer_bit(peer));
}

static void read_position(struct hs_core *c, struct stream *s, uint32_t peer, uint64_t position)
{
    struct tree *t = c->mesh.tree;
    struct edge *e = &s->edges[peer];

    if (position > e->next)
        e->moved_at = t->peers[peer].progress_at = c->now.mono.ms;
    if (s == own_stream(t) && position > t->confirmed)
        t->confirmed = position;
    e->next = position;
}

/* Reads whether the peer has a parent, and whether this node is its parent or its standby. */
static void read_role(struct hs_core *c, struct stream *s, uint32_t peer,
                      const struct hs_announcement *a)
{
    uint32_t bit = peer_bit(peer);
    bool is_orphan = (a->flags & HS_TREE_ORPHAN) != 0, is_child = (a->flags & HS_TREE_PARENT) != 0;
    bool is_covered = a->has_path && !is_child && (a->flags & HS_TREE_STANDBY) != 0;

    s->unknown &= ~bit;
    s->attached = is_orphan ? s->attached & ~bit : s->attached | bit;
    /* The peer may have forgotten this node's path, or may have missed a message meanwhile. */
    if (a->has_path && ((!is_child && (s->children & bit) != 0) ||
                        (is_covered && (s->covered & bit) == 0 && a->next < s->next)))
        tree_owe_soon(c, s, bit);
    s->covered = is_covered ? s->covered | bit : s->covered & ~bit;
    if (!is_child)
        s->children &= ~bit;
    else if ((a->flags & HS_TREE_RESEND) != 0 || (s->children & bit) == 0)
        adopt(c, s, peer, a->next);
    s->served |= bit;
    if (is_orphan && a->next >= s->next)
        s->served &= ~bit;
    else if (is_orphan)
        tree_owe_now(c, s, bit);
}

/* A peer that becomes a listener by its first announcement has missed this node's role. */
static void note_heard(struct hs_core *c, struct stream *s, uint32_t peer)
{
    if ((s->heard & peer_bit(peer)) != 0)
        return;
    uint32_t earlier = tree_listeners(c, s);

    s->heard |= peer_bit(peer);
    if ((s->parent != NO_PEER || is_own(c->mesh.tree, s)) && (tree_listeners(c, s) & ~earlier) != 0)
        tree_owe_now(c, s, peer_bit(peer));
}

static void read_full(struct hs_core *c, uint32_t peer, const struct hs_announcement *a)
{
    struct stream *s = announced_stream(c, peer, a);

    if (s == NULL)
        return;
    struct edge *e = &s->edges[peer];

    skip_unowed(c, s, a);
    read_position(c, s, peer, a->next);
    if ((a->flags & HS_TREE_ASK) != 0)
        tree_owe_now(c, s, peer_bit(peer));
    note_heard(c, s, peer);
    tree_witness_offer(c, s, peer, a->next);
    e->oldest = a->next - a->held_n;
    memcpy(e->lows, a->lows, sizeof(e->lows));
    e->key_sum = a->key_sum;
    e->path = a->path;
    read_role(c, s, peer, a);
    if (a->has_path && (a->flags & HS_TREE_ORPHAN) != 0)
        tree_parent_orphan_heard(c, s, peer);
    tree_parent_offered(c, s, peer);
    tree_parent_shorten(c, s, peer);
    tree_standby_choose(c, s);
    tree_pace_report(c, s, false);
}

/* A brief announcement updates the peer's last full announcement. If this node has dropped that
 * announcement, it asks for another. */
static void read_brief(struct hs_core *c, uint32_t peer, const struct hs_announcement *a)
{
    struct tree *t = c->mesh.tree;
    struct stream *s = tree_stream_find(t, a->key);

    if (a->next == 0) {
        if (s != NULL)
            tree_owe_now(c, s, peer_bit(peer));
    } else if (s == NULL || (s->heard & peer_bit(peer)) == 0 ||
               (is_own(t, s) && a->next > s->next)) {
        t->peers[peer].unknown_key = a->key;
        t->urgent |= peer_bit(peer);
    } else {
        read_position(c, s, peer, a->next);
        tree_parent_offered(c, s, peer);
        tree_parent_shorten(c, s, peer);
    }
}

static void read_notice(struct hs_core *c, uint32_t peer, const struct hs_announcement *a)
{
    struct stream *s = tree_stream_find(c->mesh.tree, a->key);

    if (s != NULL && !tree_is_remote(c->mesh.tree, peer))
        tree_notice_heard(c, s, a->next, peer);
}

static void read_digest(struct hs_core *c, uint32_t peer, const struct hs_announcement *a,
                        struct stream_digest *digest)
{
    if (a->flags == HS_TREE_DIGEST) {
        digest->idle = a->key;
        tree_introduction_digest(c, peer, digest);
    } else if (a->next < HS_TREE_DIGEST_PARTS) {
        digest->parts[a->next] = a->key;
        digest->has_parts = true;
    }
}

static void read_announcements(struct hs_core *c, uint32_t peer, const struct hs_view *v)
{
    struct stream_digest digest = {0};
    struct hs_announcement a, previous = {0};

    for (uint32_t off = HS_TREE_HDR_LEN; hs_wire_announcement_next(v, &off, &a); previous = a)
        if (!hs_announcement_is_short(&a))
            read_full(c, peer, &a);
        else if (a.flags == HS_TREE_FINGERPRINT)
            tree_fingerprint_read(c, &previous, &a);
        else if (a.flags == HS_TREE_BRIEF)
            read_brief(c, peer, &a);
        else if (a.flags == HS_TREE_DIGEST_PART || a.flags == HS_TREE_DIGEST)
            read_digest(c, peer, &a, &digest);
        else if (a.flags == HS_TREE_NOTICE)
            read_notice(c, peer, &a);
        else if (a.flags == HS_TREE_WITNESS)
            tree_witness_read(c, tree_stream_find(c->mesh.tree, a.key), peer, a.next);
}

static void read_flags(struct hs_core *c, uint32_t peer, uint8_t flags)
{
    struct tree *t = c->mesh.tree;
    struct tree_peer *p = &t->peers[peer];
    uint32_t bit = peer_bit(peer);

    t->choosers = (flags & HS_TREE_WANTED) != 0 ? t->choosers | bit : t->choosers & ~bit;
    t->reads_paths |= bit;
    tree_peer_locate(c, peer);
    if ((flags & HS_TREE_RESET) != 0)
        tree_peer_reset(c, peer);
    if ((flags & HS_TREE_RECEIVING) != 0)
        p->progress_at = p->moved_at = c->now.mono.ms;
    tree_supply_read(c, peer, (flags & HS_TREE_SUPPLIED) != 0);
    tree_introduction_frame(c, peer);
}

void core_recv_tree(struct hs_core *c, uint16_t sender, const struct hs_event *ev)
{
    const struct hs_view *v = ev->recv.msg;
    bool is_wanted = (v->frame[HS_OFF_TREE_FLAGS] & HS_TREE_WANTED) != 0;
    struct tree *t = c->mesh.tree;
    uint32_t peer = tree_peer_of(t, sender);
    uint32_t acknowledged = hs_get32(v->frame + HS_OFF_TREE_RECEIVED);

    t->refusers &= ~peer_bit(peer);
    if ((v->frame[HS_OFF_TREE_FLAGS] & HS_TREE_FULL) != 0) {
        t->refusers |= peer_bit(peer) & t->open;
        return;
    }
    t->is_streaming |= is_wanted;
    if (peer == NO_PEER && is_wanted)
        peer = tree_peer_open(c, sender, ev->recv.link);
    if (peer == NO_PEER) {
        core_tree_ignored(c, v);
        tree_ask_refuse(c, ev->recv.link);
        return;
    }
    struct tree_peer *p = &t->peers[peer];

    p->awaited_at = 0;
    p->heard_at = c->now.mono.ms;
    p->chosen_on = ev->recv.link;
    read_flags(c, peer, v->frame[HS_OFF_TREE_FLAGS]);
    p->in_flight -= acknowledged < p->in_flight ? acknowledged : p->in_flight;
    p->waits_at = t->stored;
    p->moved_at = acknowledged > 0 ? c->now.mono.ms : p->moved_at;
    t->backlog |= peer_bit(peer);
    tree_buffer_expire(c);
    read_announcements(c, peer, v);
    if (t->has_skipped) {
        core_note(c, HS_NOTE_EARLIER_SKIPPED, HS_NIL, HS_NIL, 0);
        core_act(c, HS_ACT_MISSED);
    }
    t->has_skipped = false;
    tree_pace_watch(c);
    tree_peer_review(c, peer);
}
