/* tree_announce.c - writes a peer's pending announcements into a tree frame. */
#include "tree.h"

static void add_role(struct hs_core *c, struct stream *s, uint32_t peer, struct hs_announcement *a)
{
    const struct tree *t = c->mesh.tree;

    if (peer == s->parent) {
        a->flags = HS_TREE_PARENT | (s->asks_resend ? HS_TREE_RESEND : 0);
        s->asks_resend = false;
        tree_pace_lows(c, s, s->reported);
        memcpy(a->lows, s->reported, sizeof(a->lows));
        a->has_key_sum = true;
        a->key_sum = tree_key_sum(c, s, a->lows[0]);
    } else if (s->parent == NO_PEER && !is_own(t, s)) {
        a->flags = HS_TREE_ORPHAN;
    } else if (peer == s->standby && a->has_path) {
        a->flags = HS_TREE_STANDBY;
    }
}

/* The publisher gets a fingerprint with every full announcement but its children's reports. */
static uint32_t put_fingerprint(const struct hs_core *c, const struct stream *s, uint32_t peer,
                                const struct hs_announcement *full, uint8_t *dst)
{
    struct hs_announcement a = {.flags = HS_TREE_FINGERPRINT, .has_path = true};
    bool is_report = (full->flags & (HS_TREE_PARENT | HS_TREE_RESEND)) == HS_TREE_PARENT;

    if (!core_may_have_clones(c) || !full->has_path || is_report || s->has_ended ||
        s->key != tree_key_of(c, c->mesh.tree->peers[peer].node) || !tree_fingerprint(c, s, &a))
        return 0;
    return hs_wire_put_announcement(dst, &a);
}

static uint32_t put_full(struct hs_core *c, struct stream *s, uint32_t peer, uint8_t *dst)
{
    const struct tree *t = c->mesh.tree;
    const struct link *link = &c->links[t->peers[peer].link.ix];
    uint32_t bit = peer_bit(peer);
    struct hs_announcement a = {
        .key = s->key,
        .incarnation = s->incarnation,
        .next = s->next,
        .held_n = (uint32_t)(s->next - s->oldest),
        .age_ms = (uint32_t)sooner(c->now.mono.ms - s->born_at, UINT32_MAX),
        .path = s->path,
        .has_path = (t->reads_paths & bit) != 0,
    };

    add_role(c, s, peer, &a);
    /* A link whose header came before its peer was a member lacks the time of the peer's join. */
    if ((s->heard & bit) == 0 && link->reads_streams) {
        a.flags |= HS_TREE_SINCE_JOIN;
        if (link->joined_at > s->born_at)
            a.held_n = (uint32_t)(s->next - tree_buffer_position_at(c, s, link->joined_at));
    }
    if (a.held_n == 0) {
        a.flags |= HS_TREE_IDLE;
        a.idle_ms = (uint32_t)sooner(c->now.mono.ms - s->active_at, UINT32_MAX);
    }
    a.flags |= s->has_ended ? HS_TREE_ENDED : 0;
    a.flags |= s->kind == STREAM_TICKETS ? HS_TREE_TICKETS : 0;
    a.flags |= (s->asked & bit) != 0 ? HS_TREE_ASK : 0;
    s->asked &= ~bit;
    s->told |= t->reads_paths & bit;
    uint32_t len = hs_wire_put_announcement(dst, &a);

    return len + put_fingerprint(c, s, peer, &a, dst + len);
}

static uint32_t put_short(uint8_t *dst, uint8_t flags, uint64_t key, uint64_t next)
{
    return hs_wire_put_announcement(
        dst, &(struct hs_announcement){.flags = flags, .key = key, .next = next, .has_path = true});
}

/* A peer needs no position if it has the messages, or is being sent them. A peer that hears of them
 * in its own zone needs only a herald's position. */
static bool needs_position(const struct hs_core *c, const struct stream *s, uint32_t peer)
{
    const struct tree *t = c->mesh.tree;
    const struct edge *e = &s->edges[peer];

    if ((tree_on_demand_peers(t) & ~s->covered & peer_bit(peer)) == 0)
        return true;
    if (e->next >= s->next || ((s->children & peer_bit(peer)) != 0 && e->sent >= s->next))
        return false;
    return !tree_peer_is_suppressed(c, s, peer) ||
           (tree_heralded_peers(c, s) & peer_bit(peer)) != 0;
}

static uint32_t put_stream(struct hs_core *c, struct stream *s, uint32_t peer, uint8_t *dst)
{
    bool needs_full = ((~s->told | s->stale) & peer_bit(peer)) != 0;

    s->stale &= ~peer_bit(peer);
    if (needs_full)
        return put_full(c, s, peer, dst);
    return needs_position(c, s, peer) ? put_short(dst, HS_TREE_BRIEF, s->key, s->next) : 0;
}

static uint32_t put_notice(struct hs_core *c, struct stream *s, uint32_t peer, uint8_t *dst)
{
    bool is_owed = (s->unnoticed & c->mesh.tree->reads_paths & peer_bit(peer)) != 0;

    s->unnoticed &= ~peer_bit(peer);
    return is_owed ? put_short(dst, HS_TREE_NOTICE, s->key, s->notice) : 0;
}

static uint32_t put_witness(struct hs_core *c, struct stream *s, uint32_t peer, uint8_t *dst)
{
    bool is_owed = (s->witness.owed & c->mesh.tree->reads_paths & peer_bit(peer)) != 0;

    s->witness.owed &= ~peer_bit(peer);
    return is_owed && !s->has_ended ? put_short(dst, HS_TREE_WITNESS, s->key, s->witness.whole_from)
                                    : 0;
}

/* The parts of the digest precede the digest of the idle streams. An empty part is left out. */
static uint32_t put_digest(struct hs_core *c, uint8_t *dst)
{
    struct stream_digest digest;
    uint32_t len = 0;

    tree_digest(c, &digest);
    for (uint32_t k = 0; digest.has_parts && k < HS_TREE_DIGEST_PARTS; k++)
        if (digest.parts[k] != 0)
            len += put_short(dst + len, HS_TREE_DIGEST_PART, digest.parts[k], k);
    return len + put_short(dst + len, HS_TREE_DIGEST, digest.idle, 0);
}

/* The items that are about no stream of this node. */
static uint32_t put_link_items(struct hs_core *c, uint32_t peer, uint8_t *dst)
{
    struct tree_peer *p = &c->mesh.tree->peers[peer];
    uint32_t len = 0;

    if ((c->mesh.tree->reads_paths & peer_bit(peer)) == 0)
        return 0;
    if (p->owes_digest)
        len += put_digest(c, dst);
    if (p->unknown_key != 0)
        len += put_short(dst + len, HS_TREE_BRIEF, p->unknown_key, 0);
    p->owes_digest = false;
    p->unknown_key = 0;
    return len;
}

static void send_frame(struct hs_core *c, uint32_t peer, uint8_t *frame, uint32_t len)
{
    struct tree *t = c->mesh.tree;
    struct tree_peer *p = &t->peers[peer];
    uint32_t bit = peer_bit(peer), acknowledged = t->has_backlog ? 0 : p->received;
    uint8_t flags = HS_TREE_KEY_SUMS | (p->owes_reset ? HS_TREE_RESET : 0);

    flags |= (t->chosen & bit) != 0 ? HS_TREE_WANTED : 0;
    flags |= p->owes_receiving ? HS_TREE_RECEIVING : 0;
    flags |= (t->reads_paths & bit) != 0 ? HS_TREE_PATHS : 0;
    flags |= tree_supply_flag(t, peer);
    hs_wire_finish_tree(frame, acknowledged, flags, len);
    p->received -= acknowledged;
    p->owes_reset = p->owes_receiving = false;
    struct hs_action *a = core_act(c, HS_ACT_SEND);

    a->send.link = p->link;
    a->send.off = core_msg_end(c, len);
    a->send.len = len;
    a->send.control = true;
    COUNT(c, tree_frames_sent);
}

/* Sends one frame of pending announcements. If some do not fit, the peer stays marked. Only an
 * urgent frame is sent without announcements. */
void tree_announce(struct hs_core *c, uint32_t peer)
{
    struct tree *t = c->mesh.tree;
    uint8_t *frame = c->out->bytes + c->out->bytes_n;
    uint16_t *queue = queue_of(t, peer);
    uint32_t bit = peer_bit(peer), i = 0;
    uint32_t len = HS_TREE_HDR_LEN + put_link_items(c, peer, frame + HS_TREE_HDR_LEN);

    for (; i < t->queued_n[peer] && len + 2 * HS_ANNOUNCEMENT_MAX <= TREE_FRAME_BYTES; i++) {
        struct stream *s = &t->streams[queue[i]];
        if ((s->owed & bit) != 0) {
            len += put_stream(c, s, peer, frame + len);
            len += put_notice(c, s, peer, frame + len);
            len += put_witness(c, s, peer, frame + len);
        }
        s->owed &= ~bit;
        s->queued &= ~bit;
    }
    t->queued_n[peer] -= i;
    memmove(queue, queue + i, t->queued_n[peer] * sizeof(*queue));
    if (len > HS_TREE_HDR_LEN || (t->urgent & bit) != 0)
        send_frame(c, peer, frame, len);
    if (t->queued_n[peer] == 0) {
        t->urgent &= ~bit;
        t->due &= ~bit;
        t->timed &= ~bit;
        t->owed &= ~bit;
    }
    tree_peer_review(c, peer);
}
