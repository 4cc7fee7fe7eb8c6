/* tree_send.c - sends pending broadcast frames after each event, and runs the tree timer.
 *
 * Other files only mark frames as pending. If the output buffer fills, the timer sends the rest.
 */
#include "tree.h"

enum {
    STEP_RUNS = 256,
    ACTIONS_KEPT = 16, /* output actions reserved for the rest of the core's step */
    FADE_MS = 100,     /* in which the lateness of parents fades by 1/32 */
    FADE_STEPS_MAX = 256,
    /* A batch queued on one link pins a whole send buffer that other links share. Sending to a peer
     * therefore pauses if this many bytes are stored while its acknowledgement is due. */
    PINNED_BYTES = 8 << 20,
};

static bool has_action(const struct hs_core *c)
{
    return c->out->n + ACTIONS_KEPT < c->out->max;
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

    a->relay.link = p->link;
    a->relay.off = r->off;
    a->relay.len = r->len;
    a->relay.messages_n = r->messages_n;
    a->relay.is_backlog = (uint32_t)c->now.mono.ms - r->at >= STUCK_MS;
    s->edges[peer].sent = r->end;
    if (p->in_flight < ACK_BYTES)
        p->waits_at = t->stored;
    p->in_flight += r->len + HS_RUN_COST;
    p->moved_at = c->now.mono.ms;
    c->sent[HS_MSG_PUBLISH] += s->kind == STREAM_TICKETS ? 0 : r->messages_n;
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

static bool has_output(const struct tree *t)
{
    return (t->urgent | t->due | t->backlog) != 0;
}

void core_tree_step_end(struct hs_core *c)
{
    struct tree *t = c->mesh.tree;

    if (t == NULL)
        return;
    core_tree_join(c);
    if (t->is_streaming && tree_choose_peers(c))
        tree_schedule(c);
    if (c->now.mono.ms >= tree_batch_due_at(c))
        core_tree_send_batch(c);
    tree_ticket_review(c);
    if (!has_output(t))
        return;
    tree_buffer_expire(c);
    for (uint32_t left = t->urgent | t->due;
         left != 0 && has_action(c) && core_bytes_left(c) >= TREE_FRAME_BYTES;)
        tree_announce(c, peers_pop(&left));
    uint32_t actions_max = c->out->n + STEP_RUNS;

    for (uint32_t left = t->backlog; left != 0;)
        relay(c, peers_pop(&left), actions_max);
}

static int64_t timer_at(const struct tree *t)
{
    return sooner(t->tick_at == 0 ? NEVER : t->tick_at, tree_frames_at(t));
}

int64_t core_tree_tick_at(const struct hs_core *c)
{
    const struct tree *t = c->mesh.tree;

    if (t == NULL)
        return NEVER;
    return has_output(t) ? c->now.mono.ms
                         : later(sooner(timer_at(t), tree_batch_due_at(c)), c->now.mono.ms);
}

static void fade_parent_lateness(struct hs_core *c)
{
    struct tree *t = c->mesh.tree;
    int64_t steps_n = (c->now.mono.ms - t->faded_at) / FADE_MS;

    t->faded_at += steps_n * FADE_MS;
    for (int64_t k = sooner(steps_n, FADE_STEPS_MAX); k > 0; k--)
        t->parent_late_ms = t->parent_late_ms * 31 / 32;
}

/* Whether an active stream stays listed between its runs. Most minor streams need one review. */
static bool needs_watching(const struct tree *t, const struct stream *s)
{
    for (uint32_t left = s->children; left != 0;)
        if (s->edges[peers_pop(&left)].next < s->marks[0])
            return true;
    return tree_is_major(t, s) || is_own(t, s);
}

/* Returns whether the stream has further work. */
static bool review_stream(struct hs_core *c, struct stream *s)
{
    struct tree *t = c->mesh.tree;
    bool is_active = c->now.mono.ms - s->active_at < ACTIVE_MS && needs_watching(t, s);
    bool has_work = tree_parent_review(c, s);

    has_work |= tree_pace_report(c, s, true);
    if (!tree_report_missed(c, s))
        tree_schedule(c);
    return has_work || is_active || s->missed_n > 0 || s->ticket != 0;
}

static void review(struct hs_core *c)
{
    struct tree *t = c->mesh.tree;

    t->tick_at = 0;
    t->window.is_count_due = true;
    tree_activity_review(c);
    for (uint32_t i = 0; i < t->listed_n;) {
        struct stream *s = &t->streams[t->listed[i]];
        s->is_listed = review_stream(c, s);
        if (s->is_listed)
            i++;
        else
            t->listed[i] = t->listed[--t->listed_n];
    }
    tree_pace_watch(c);
    if (t->is_flushing && own_stream(t) != NULL && !hs_core_is_flushed(c))
        tree_flush_ask(c);
    if (!tree_report_merged(c) || !hs_core_may_publish(c, 0))
        tree_schedule(c);
}

void core_tree_tick(struct hs_core *c)
{
    struct tree *t = c->mesh.tree;
    int64_t now = c->now.mono.ms;

    if (t == NULL)
        return;
    tree_supply_review(c);
    if (!t->is_streaming && t->tick_at == 0)
        return;
    fade_parent_lateness(c);
    if ((t->tick_at != 0 && now >= t->tick_at) || (t->lazy_at != 0 && now >= t->lazy_at))
        review(c);
    tree_introduction_tick(c);
    tree_frames_tick(c);
}
