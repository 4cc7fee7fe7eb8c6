/* recv_run.c - receives message batches (runs) and numbered PUBLISH frames. */
#include "tree.h"

/* A long frame delays the heartbeats behind it. Its bytes show that the peer is alive, and the
 * reply shows the peer that this node is alive. */
void core_tree_receiving(struct hs_core *c, struct hs_link l)
{
    const struct link *link = core_link(c, l);
    struct tree *t = c->mesh.tree;
    uint32_t peer = t == NULL || link == NULL ? NO_PEER : tree_peer_of(t, link->node);

    if (peer == NO_PEER || t->streams_n == 0)
        return;
    t->peers[peer].received_at = t->peers[peer].heard_at = c->now.mono.ms;
    edit_cold(c, link->node)->data_received[link->outbound] = c->now.mono.ms;
    t->peers[peer].owes_receiving = true;
    t->urgent |= peer_bit(peer);
    tree_crossing_is_slow(c, peer);
}

static void acknowledge(struct tree *t, uint32_t peer, uint32_t len)
{
    t->peers[peer].received += len + HS_RUN_COST;
    if (t->peers[peer].received >= ACK_BYTES && !t->has_backlog)
        t->urgent |= peer_bit(peer);
}

/* Stores, forwards and delivers a batch that contains the next expected message. */
static void take_run(struct hs_core *c, struct stream *s, const struct hs_run *run,
                     const struct hs_event *ev, uint32_t peer)
{
    const struct hs_view *v = ev->recv.msg;
    uint64_t end = run->first + run->messages_n;

    tree_report_gap(c, s);
    if (s->kind == STREAM_TICKETS) {
        tree_ticket_read(c, s, v);
    } else if (tree_may_be_echo(c, s)) {
        tree_stream_lose(c, s, core_may_have_clones(c) ? end - s->next : 0);
    } else {
        core_act(c, HS_ACT_DELIVER)->deliver.skipped_n = (uint32_t)(s->next - run->first);
        c->received[HS_MSG_PUBLISH] += end - s->next;
        tree_ask_run(c, v, peer, true);
    }
    s->stable = run->stable > s->stable ? run->stable : s->stable;
    uint8_t *stored = tree_buffer_append(c, s, v->len, end, run->messages_n);

    tree_fingerprint_add(c->mesh.tree, v->frame);
    if (ev->recv.caller_stores)
        core_act(c, HS_ACT_STORE)->store_off = (uint32_t)(stored - c->mesh.tree->bytes);
    else
        memcpy(stored, v->frame, v->len);
    tree_stream_advance(c, s, end, v->len);
    if (run->is_marked || hs_wire_ask_mark(v->frame).timeout_ms != 0)
        tree_owed_hurry(c->mesh.tree, s);
    if (run->is_marked) {
        tree_pace_mark(s);
        tree_pace_report(c, s, false);
    }
}

void core_recv_run(struct hs_core *c, uint16_t sender, const struct hs_event *ev)
{
    const struct hs_view *v = ev->recv.msg;
    struct tree *t = c->mesh.tree;
    uint32_t peer = tree_peer_of(t, sender);
    struct hs_run run;

    if (peer == NO_PEER)
        return;
    linger_count(&t->relaying, c->now.mono.ms, hs_read_pause_ms(c->conf.linger_ms), c->own.process);
    acknowledge(t, peer, v->len);
    t->peers[peer].received_at = t->peers[peer].heard_at = c->now.mono.ms;
    hs_wire_run(v, &run);
    struct stream *s = tree_stream_find(t, run.key);
    uint64_t end = run.first + run.messages_n;

    if (s == NULL || is_own(t, s) || s->incarnation != run.incarnation)
        return;
    struct edge *e = &s->edges[peer];

    e->next = end > e->next ? end : e->next;
    if (end <= s->next) {
        tree_ask_run(c, v, peer, false);
        c->counters[COUNT_tree_duplicates] += run.messages_n;
        return;
    }
    if (ev->recv.cannot_deliver && s->kind != STREAM_TICKETS) {
        COUNT(c, tree_runs_refused);
        s->may_skip = false;
        tree_parent_offered(c, s, peer);
        return;
    }
    if (peer == s->parent && s->may_skip) {
        tree_stream_skip(c, s, run.first);
        s->may_skip = false;
    }
    if (run.first <= s->next) {
        tree_parent_delivers(c, s, peer, end);
        take_run(c, s, &run, ev, peer);
    } else if (peer == s->parent) {
        e->oldest = run.first;
        tree_parent_drop(c, s);
        tree_parent_offered(c, s, peer);
    }
}

/* A publisher numbers a direct PUBLISH while it does not know whether the receiver takes part in
 * the trees. The tree has delivered, or will deliver, such a message. */
bool core_tree_is_duplicate(const struct hs_core *c, const struct hs_view *v)
{
    return c->mesh.tree != NULL && v->type == HS_MSG_PUBLISH && (v->marks & HS_VIEW_LIGHT) == 0 &&
           (hs_wire_marks(v->frame).abilities & HS_ABLE_STREAMS) != 0 &&
           hs_wire_publish_end(v->frame) != 0;
}
