/* tree_witness.c - gathers the facts that show whether a loss is a fleet member's own (own_gap.h).
 *
 * A node that was left behind and a node whose publisher was isolated both find that
 * nobody holds their next message. Only in the first case did others have that message. A node that
 * had the message therefore says so: it is a witness. The publisher had all its messages, so its
 * word counts only for a node that has no other neighbour.
 */
#include "own_gap.h"
#include "tree.h"

/* Losses within this time count as one, which a witness must cover from its start: a publisher's
 * overflow leaves every buffer full, so a late node can lose a few more messages than its
 * neighbours. A witness may also follow the loss by this time. */
enum { EPISODE_MS = 10000 };

/* Judges the stream's last loss. */
static void judge(struct hs_core *c, struct stream *s)
{
    struct losses *l = &c->mesh.tree->losses;
    struct witness *w = &s->witness;
    bool is_own_gap = gap_is_own(
        (struct gap_facts){.is_counted = w->lost_end > w->lost_first,
                           .was_absent = l->is_cut_off || c->now.mono.ms < l->absent_until,
                           .is_witnessed = w->first <= w->lost_first && w->lost_first < w->end,
                           .publisher_was_absent = c->now.mono.ms < w->publisher_absent_until});

    if (is_own_gap) {
        w->lost_first = w->lost_end;
        l->has_own_gap = true;
        tree_schedule(c);
    }
}

/* Call before the stream skips the messages below `position`. */
void tree_witness_skip(struct hs_core *c, struct stream *s, uint64_t position)
{
    struct witness *w = &s->witness;

    if (w->lost_first == w->lost_end || c->now.mono.ms - w->lost_at >= EPISODE_MS) {
        w->lost_first = s->next;
        w->lost_at = c->now.mono.ms;
    }
    w->whole_from = w->lost_end = position;
    if (core_may_have_clones(c) && s->kind == STREAM_MESSAGES)
        judge(c, s);
}

/* Call for a peer's full announcement of its position. */
void tree_witness_offer(struct hs_core *c, struct stream *s, uint32_t peer, uint64_t position)
{
    if (core_may_have_clones(c) && s->kind == STREAM_MESSAGES && position < s->oldest &&
        s->witness.whole_from <= position) {
        s->witness.owed |= peer_bit(peer);
        tree_owe_now(c, s, peer_bit(peer));
    }
}

/* `s` may be NULL. The item follows the peer's announcement of its position. On a slow link, it can
 * come after the loss. */
void tree_witness_read(struct hs_core *c, struct stream *s, uint32_t peer, uint64_t first)
{
    const struct tree *t = c->mesh.tree;

    if (s == NULL || !core_may_have_clones(c) || s->kind != STREAM_MESSAGES ||
        (s->heard & peer_bit(peer)) == 0 ||
        (s->key == tree_key_of(c, t->peers[peer].node) && t->open != peer_bit(peer)))
        return;
    struct witness *w = &s->witness;

    if (first <= w->first || w->end <= s->next) {
        w->first = first;
        w->end = s->edges[peer].next;
    }
    if (c->now.mono.ms - w->lost_at < EPISODE_MS)
        judge(c, s);
}

void core_tree_cut_off(struct hs_core *c, bool is_cut_off)
{
    if (c->mesh.tree == NULL)
        return;
    c->mesh.tree->losses.is_cut_off = is_cut_off;
    c->mesh.tree->losses.absent_until = c->now.mono.ms + ABSENCE_ECHO_MS;
}

void core_tree_stalled(struct hs_core *c, int64_t stall_ms)
{
    if (c->mesh.tree != NULL && stall_ms >= STUCK_MS)
        c->mesh.tree->losses.absent_until = c->now.mono.ms + ABSENCE_ECHO_MS;
}

/* Call for a new stream that is owed to this node. An old stream may have begun in isolation. */
void tree_witness_begin(const struct hs_core *c, struct stream *s)
{
    if (c->now.mono.ms - s->born_at >= c->conf.node_timeout_ms)
        s->witness.publisher_absent_until = c->now.mono.ms + ABSENCE_ECHO_MS;
}
