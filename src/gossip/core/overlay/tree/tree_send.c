/* tree_send.c - sends pending broadcast frames after each event, and runs the tree timer.
 *
 * Other files only mark frames as pending. If the output buffer fills, the timer sends the rest.
 */
#include "tree.h"

enum {
    FRAME_BYTES = 16 * 1024, /* size limit of a tree frame: about 500 announcements */
    STEP_RUNS = 256,
    ACTIONS_KEPT = 16, /* output actions reserved for the rest of the core's step */
    ACTIVE_MS = 1000,
    /* A batch queued on one link pins a whole send buffer that other links share. Sending to a peer
     * therefore pauses if this many bytes are stored while its acknowledgement is due. */
    PINNED_BYTES = 8 << 20,
};

static bool has_action(const struct hs_core *c)
{
    return c->out->n + ACTIONS_KEPT < c->out->max;
}

static uint32_t put_announcement(struct hs_core *c, struct stream *s, uint32_t peer, uint8_t *dst)
{
    const struct tree *t = c->mesh.tree;
    struct hs_announcement a = {
        .key = s->key,
        .incarnation = s->incarnation,
        .next = s->next,
        .held_n = (uint32_t)(s->next - s->oldest),
        .age_ms = (uint32_t)sooner(c->now.mono.ms - s->born_at, UINT32_MAX),
    };

    if (peer == s->parent) {
        a.flags = HS_TREE_PARENT | (s->asks_resend ? HS_TREE_RESEND : 0);
        s->asks_resend = false;
        tree_pace_lows(c, s, s->reported);
        memcpy(a.lows, s->reported, sizeof(a.lows));
        a.has_key_sum = (t->modern & peer_bit(peer)) != 0;
        a.key_sum = tree_key_sum(c, s, a.lows[0]);
    } else if (s->parent == NO_PEER && !is_own(t, s)) {
        a.flags = HS_TREE_ORPHAN;
    }
    if ((t->modern & ~s->heard & peer_bit(peer)) != 0) {
        int64_t joined_at = c->links[t->peers[peer].link.ix].joined_at;
        a.flags |= HS_TREE_SINCE_JOIN;
        if (joined_at > s->born_at)
            a.held_n = (uint32_t)(s->next - tree_buffer_position_at(c, s, joined_at));
    }
    if (a.held_n == 0 && (t->modern & peer_bit(peer)) != 0) {
        a.flags |= HS_TREE_IDLE;
        a.idle_ms = (uint32_t)sooner(c->now.mono.ms - s->active_at, UINT32_MAX);
    }
    a.flags |= s->has_ended ? HS_TREE_ENDED : 0;
    a.flags |= s->has_tickets ? HS_TREE_TICKETS : 0;
    a.flags |= t->is_flushing && s == own_stream(t) ? HS_TREE_ASK : 0;
    return hs_wire_put_announcement(dst, &a);
}

/* Sends one frame of pending announcements. If some do not fit, the peer stays in tree.urgent. */
static void announce(struct hs_core *c, uint32_t peer)
{
    struct tree *t = c->mesh.tree;
    struct tree_peer *p = &t->peers[peer];
    uint8_t *frame = c->out->bytes + c->out->bytes_n;
    uint32_t len = HS_TREE_HDR_LEN, i = 0;

    for (; i < t->streams_n && len + HS_ANNOUNCEMENT_MAX <= FRAME_BYTES; i++) {
        if ((t->owes[i] & peer_bit(peer)) != 0)
            len += put_announcement(c, &t->streams[i], peer, frame + len);
        t->owes[i] &= ~peer_bit(peer);
    }
    uint32_t acknowledged = t->has_backlog ? 0 : p->received;
    uint8_t flags = p->owes_reset ? HS_TREE_RESET : 0;

    flags |= (t->chosen & peer_bit(peer)) != 0 ? HS_TREE_WANTED : 0;
    flags |= p->owes_receiving ? HS_TREE_RECEIVING : 0;
    flags |= (t->modern & peer_bit(peer)) != 0 ? HS_TREE_KEY_SUMS : 0;
    hs_wire_finish_tree(frame, acknowledged, flags, len);
    p->received -= acknowledged;
    p->owes_reset = p->owes_receiving = false;
    if (i == t->streams_n) {
        t->urgent &= ~peer_bit(peer);
        t->owed &= ~peer_bit(peer);
    }
    struct hs_action *a = core_act(c, HS_ACT_SEND);

    a->link = p->link;
    a->off = core_msg_end(c, len);
    a->len = len;
    a->control = true;
    COUNT(c, tree_frames_sent);
    tree_peer_review(c, peer);
}

static bool takes_runs(const struct tree *t, const struct tree_peer *p)
{
    return p->in_flight < ACK_BYTES ||
           (p->in_flight < LINK_BYTES && t->stored - p->waits_at < PINNED_BYTES);
}

/* Sends stored batch `seq` if the peer is a child in that stream and still needs the batch. */
static void offer_run(struct hs_core *c, uint32_t peer, uint64_t seq)
{
    struct tree *t = c->mesh.tree;
    struct tree_peer *p = &t->peers[peer];
    const struct stored_run *r = run_at(t, seq);
    struct stream *s = stream_of_run(t, seq);

    if (s == NULL || (s->children & peer_bit(peer)) == 0 || r->end <= s->edges[peer].sent)
        return;
    struct hs_action *a = core_act(c, HS_ACT_RELAY);

    a->link = p->link;
    a->off = r->off;
    a->len = r->len;
    a->number = r->messages_n;
    s->edges[peer].sent = r->end;
    if (p->in_flight < ACK_BYTES)
        p->waits_at = t->stored;
    p->in_flight += r->len + HS_RUN_COST;
    p->moved_at = c->now.mono.ms;
    c->sent[HS_MSG_PUBLISH] += s->has_tickets ? 0 : r->messages_n;
}

static void relay(struct hs_core *c, uint32_t peer, uint32_t actions_max)
{
    struct tree *t = c->mesh.tree;
    struct tree_peer *p = &t->peers[peer];

    p->cursor = p->cursor > t->runs_from ? p->cursor : t->runs_from;
    for (; p->cursor < t->runs_end && takes_runs(t, p); p->cursor++) {
        if (c->out->n >= actions_max || !has_action(c))
            return;
        offer_run(c, peer, p->cursor);
    }
    t->backlog &= ~peer_bit(peer);
}

void core_tree_step_end(struct hs_core *c)
{
    struct tree *t = c->mesh.tree;

    if (t == NULL)
        return;
    core_tree_join(c);
    if (t->is_streaming && tree_choose_peers(c))
        tree_schedule(c);
    tree_ticket_review(c);
    if ((t->urgent | t->backlog) == 0)
        return;
    tree_buffer_expire(c);
    uint32_t actions_max = c->out->n + STEP_RUNS;

    for (uint32_t left = t->backlog; left != 0;)
        relay(c, peers_pop(&left), actions_max);
    for (uint32_t left = t->urgent;
         left != 0 && has_action(c) && core_bytes_left(c) >= FRAME_BYTES;)
        announce(c, peers_pop(&left));
}

int64_t core_tree_tick_at(const struct hs_core *c)
{
    const struct tree *t = c->mesh.tree;

    if (t == NULL)
        return NEVER;
    if ((t->urgent | t->backlog) != 0)
        return c->now.mono.ms;
    return t->tick_at == 0 ? NEVER : later(t->tick_at, c->now.mono.ms);
}

void core_tree_tick(struct hs_core *c)
{
    struct tree *t = c->mesh.tree;
    bool is_pending = false;

    if (t == NULL || t->tick_at == 0 || c->now.mono.ms < t->tick_at)
        return;
    t->late_ms = later(t->late_ms * 7 / 8, sooner(c->now.mono.ms - t->tick_at, SLACK_MAX_MS));
    t->tick_at = 0;
    t->window.is_count_due = true;
    t->active_n = 0;
    for (struct stream *s = t->streams; s < t->streams + t->streams_n; s++) {
        t->active_n += !s->has_tickets && c->now.mono.ms - s->active_at < ACTIVE_MS;
        is_pending |= tree_parent_review(c, s);
        is_pending |= tree_pace_report(c, s, true);
        is_pending |= !tree_report_missed(c, s);
    }
    is_pending |= !tree_report_missed(c, NULL);
    tree_pace_watch(c);
    if (t->is_flushing && own_stream(t) != NULL && !hs_core_is_flushed(c))
        tree_owe_now(c, own_stream(t), t->open);
    if (t->owed != 0) {
        uint32_t after = t->owed & ~(peer_bit(t->turn + 1) - 1);
        t->turn = (uint32_t)__builtin_ctz(after != 0 ? after : t->owed);
        t->urgent |= peer_bit(t->turn);
    }
    if (is_pending || (t->owed & ~t->urgent) != 0 || !hs_core_may_publish(c, 0))
        tree_schedule(c);
}
