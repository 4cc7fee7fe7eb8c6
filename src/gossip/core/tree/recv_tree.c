/* recv_tree.c - runs, announcements, and the numbered copies that a direct member gets.
 */
#include "tree.h"

/* A full queue drops runs, and the peer never acknowledges those. A peer that asks for more after
 * so long without progress has nothing in flight. */
enum { DROPPED_MS = 2000 };

/* The sender of this frame is no peer yet. It has to repeat its announcements when it is. */
void core_tree_ignored(struct hs_core *c, const struct hs_view *v)
{
    if (c->mesh.tree != NULL && v->type == HS_MSG_TREE)
        c->mesh.tree->has_ignored = true;
}

static void acknowledge(struct tree *t, uint32_t peer, uint32_t len)
{
    t->peers[peer].received += len + HS_RUN_COST;
    if (t->peers[peer].received >= ACK_BYTES)
        t->urgent |= peer_bit(peer);
}

/* Stores, forwards and delivers a run that contains our next message. */
static void take_run(struct hs_core *c, struct stream *s, const struct hs_run *run,
                     const struct hs_view *v)
{
    uint64_t end = run->first + run->messages_n;

    core_act(c, HS_ACT_DELIVER)->number = (int64_t)(s->next - run->first);
    c->received[HS_MSG_PUBLISH] += end - s->next;
    memcpy(tree_buffer_append(c, s, v->len, end, run->messages_n), v->frame, v->len);
    tree_stream_advance(c, s, end);
    if (run->is_marked) {
        tree_pace_mark(s);
        tree_pace_report(c, s);
    }
}

void core_recv_run(struct hs_core *c, uint16_t sender, const struct hs_view *v)
{
    struct tree *t = c->mesh.tree;
    uint32_t peer = tree_peer_of(t, sender);
    struct hs_run run;

    if (peer == NO_PEER)
        return;
    acknowledge(t, peer, v->len);
    hs_wire_run(v, &run);
    struct stream *s = tree_stream_find(t, run.key);
    uint64_t end = run.first + run.messages_n;

    if (s == NULL || s == own_stream(t) || s->incarnation != run.incarnation)
        return;
    struct edge *e = &s->edges[peer];

    e->next = end > e->next ? end : e->next;
    if (end <= s->next) {
        c->counters[COUNT_tree_duplicates] += run.messages_n;
        return;
    }
    if (peer == s->parent && s->may_skip) {
        tree_stream_skip(c, s, run.first);
        s->may_skip = false;
    }
    if (run.first <= s->next) {
        take_run(c, s, &run, v);
    } else if (peer == s->parent) {
        e->oldest = run.first;
        tree_parent_drop(c, s);
        tree_parent_offered(c, s, peer);
    }
}

static struct stream *learn_stream(struct hs_core *c, const struct hs_announcement *a)
{
    struct stream *s = tree_stream_start(c, a->key, a->incarnation);

    s->born_at = c->now.mono.ms - a->age_ms;
    if (s->born_at < c->mesh.tree->joined_at) {
        s->oldest = s->next = a->next;
        tree_owe_now(c, s, c->mesh.tree->open);
    }
    return s;
}

/* The stream that an announcement is about; NULL if that stream has ended. */
static struct stream *announced_stream(struct hs_core *c, uint32_t peer,
                                       const struct hs_announcement *a)
{
    struct stream *s = tree_stream_find(c->mesh.tree, a->key);

    if (a->key == c->mesh.entries[SELF].key) {
        if (s != NULL && a->incarnation == s->incarnation && a->next <= s->next)
            return s;
        tree_own_heard(c, a);
        return NULL;
    }
    if (s == NULL || a->incarnation > s->incarnation)
        return learn_stream(c, a);
    if (a->incarnation == s->incarnation)
        return s;
    tree_owe_now(c, s, peer_bit(peer));
    return NULL;
}

/* The peer gets the stream from this position on. */
static void adopt(struct hs_core *c, struct stream *s, uint32_t peer, uint64_t position)
{
    struct tree *t = c->mesh.tree;
    struct tree_peer *p = &t->peers[peer];
    uint64_t seq = tree_buffer_find(t, s, position);

    s->children |= peer_bit(peer);
    s->edges[peer].sent = position;
    s->edges[peer].moved_at = c->now.mono.ms;
    p->cursor = seq < p->cursor ? seq : p->cursor;
    if (c->now.mono.ms - p->moved_at >= DROPPED_MS)
        p->in_flight = 0;
    t->backlog |= peer_bit(peer);
    t->is_own_shared = t->is_own_shared || s == own_stream(t);
}

static void read_announcement(struct hs_core *c, uint32_t peer, const struct hs_announcement *a)
{
    struct stream *s = announced_stream(c, peer, a);
    uint32_t bit = peer_bit(peer);

    if (s == NULL)
        return;
    struct edge *e = &s->edges[peer];

    if (a->next > e->next)
        e->moved_at = c->now.mono.ms;
    e->oldest = a->next - a->held_n;
    e->next = a->next;
    memcpy(e->lows, a->lows, sizeof(e->lows));
    if ((a->flags & HS_TREE_PARENT) == 0)
        s->children &= ~bit;
    else if ((a->flags & HS_TREE_RESEND) != 0 || (s->children & bit) == 0)
        adopt(c, s, peer, a->next);
    s->served |= bit;
    if ((a->flags & HS_TREE_ORPHAN) != 0 && a->next >= s->next)
        s->served &= ~bit;
    else if ((a->flags & HS_TREE_ORPHAN) != 0)
        tree_owe_now(c, s, bit);
    tree_parent_offered(c, s, peer);
    tree_pace_report(c, s);
}

void core_recv_tree(struct hs_core *c, uint16_t sender, const struct hs_view *v)
{
    struct tree *t = c->mesh.tree;
    uint32_t peer = tree_peer_of(t, sender), off = HS_TREE_HDR_LEN;
    uint32_t acknowledged = hs_get32(v->frame + HS_OFF_TREE_RECEIVED);
    struct hs_announcement a;

    if (peer == NO_PEER) {
        core_tree_ignored(c, v);
        return;
    }
    struct tree_peer *p = &t->peers[peer];

    if ((v->frame[HS_OFF_TREE_FLAGS] & HS_TREE_RESET) != 0)
        tree_peer_reset(c, peer);
    p->in_flight -= acknowledged < p->in_flight ? acknowledged : p->in_flight;
    p->waits_at = t->stored;
    p->moved_at = acknowledged > 0 ? c->now.mono.ms : p->moved_at;
    t->backlog |= peer_bit(peer);
    tree_buffer_expire(c);
    while (hs_wire_announcement_next(v, &off, &a))
        read_announcement(c, peer, &a);
}

/* Our children need the message too. */
static void store_direct(struct hs_core *c, struct stream *s, const struct hs_publish *message)
{
    struct hs_run run = {
        .key = s->key, .incarnation = s->incarnation, .first = s->next, .messages_n = 1};
    uint32_t len = HS_RUN_HDR_LEN + hs_wire_body_len(message);

    if (!c->mesh.is_sparse || len > BLOCK_BYTES) {
        s->oldest = ++s->next;
        return;
    }
    hs_wire_build_run(tree_buffer_append(c, s, len, s->next + 1, 1), &run, message);
    tree_stream_advance(c, s, s->next + 1);
}

/* A publisher may take us for a direct member before or while our peers relay its stream. True if
 * the tree has delivered this ordinary PUBLISH, or is going to. */
bool core_tree_is_duplicate(struct hs_core *c, uint16_t sender, const struct hs_view *v)
{
    if (!core_mesh_is_enabled(c) || v->type != HS_MSG_PUBLISH || (v->marks & HS_VIEW_LIGHT) != 0 ||
        v->frame[HS_OFF_MESH] != HS_MESH_SPARSE)
        return false;
    uint64_t incarnation = hs_get64(v->frame + HS_OFF_PUBLISH_INCARNATION);
    uint64_t end = hs_get64(v->frame + HS_OFF_PUBLISH_END);
    uint64_t key = core_id_hash(0, c->hot[sender].id.hex);
    struct stream *s = tree_stream_find(c->mesh.tree, key);
    struct hs_publish message;

    if (end == 0 || end >= HS_TREE_NUMBER_MAX || incarnation >= HS_TREE_NUMBER_MAX ||
        (s != NULL && incarnation < s->incarnation))
        return false;
    if (s == NULL || incarnation > s->incarnation) {
        s = tree_stream_start(c, key, incarnation);
        s->oldest = s->next = end - 1;
        s->born_at -= end > 1 ? UINT32_MAX : 0; /* its age is unknown */
    }
    if (end <= s->next || (end > s->next + 1 && s->parent != NO_PEER))
        return true;
    tree_stream_skip(c, s, end - 1);
    hs_wire_publish(v, &message);
    store_direct(c, s, &message);
    return false;
}
