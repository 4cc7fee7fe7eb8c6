/* tree_pace.c - backpressure from the whole cluster to a publisher.
 *
 * Each node reports the lowest positions of its subtree to its parent. The publisher marks one
 * batch per quarter of its send window as a checkpoint. Passing a checkpoint triggers a report.
 *
 * A neighbour without a parent also counts, but only at a position that it has stated. After a new
 * link, or while announcements to that neighbour are spared, its position is a guess, which holds
 * no publisher back (tree_sparing.c). Only a ticket awaits a new link's position, because a turn
 * must be exclusive. An idle publisher asks each new peer for its position.
 *
 * A report has the four lowest positions. Before the publisher leaves a slow node behind, a node in
 * another zone gets more time, because its reports may wait behind its own runs. So does a node
 * that advances in other streams. Either gets at most 30 s.
 *
 * Above 512 members, the windows add up to more than 8 MiB. A publisher then also counts the runs
 * of all other publishers, with 512 bytes of overhead each. It requests a report after each 8 MiB
 * of those runs, and PUBLISH waits if that report is still missing 8 MiB later.
 */
#include "tree.h"

enum {
    SHARES_PART = 4,       /* all default send windows together get 1/4 of the repair buffer */
    WINDOW_MIN = 16 << 10, /* with a smaller send window, reports would outnumber messages */
    STRAGGLER_MS = 300,    /* time allowed to receive WINDOW_MAX / 4 bytes: about 1 MB/s */
    MEMBERS_PER_SLOW = 32, /* a publisher may outrun one slow node per this many members */
    /* A checkpoint may come early by this part of its batch. A full batch is just under a quarter
     * of the largest window, so checkpoints would otherwise be half a window apart. */
    EARLY_PART = 4,
};

static void insert(uint64_t lows[HS_TREE_LOWS], uint64_t position)
{
    for (uint32_t k = 0; k < HS_TREE_LOWS; k++) {
        uint64_t higher = lows[k] > position ? lows[k] : position;
        lows[k] = lows[k] < position ? lows[k] : position;
        position = higher;
    }
}

/* The position that the peer must have reported by now. Between two checkpoints, an on-demand peer
 * reports only after many bytes. */
static uint64_t due_position(const struct tree *t, const struct stream *s, uint32_t peer)
{
    return (tree_on_demand_peers(t) & peer_bit(peer)) != 0 ? s->marks[0] : s->next;
}

/* Call before this node's position or its checkpoints advance. */
void tree_pace_advance(struct hs_core *c, struct stream *s)
{
    for (uint32_t left = c->mesh.tree->open; left != 0;) {
        uint32_t peer = peers_pop(&left);
        if (s->edges[peer].next >= due_position(c->mesh.tree, s, peer))
            s->edges[peer].moved_at = c->now.mono.ms;
    }
}

/* A peer that advances in other streams is busy, and has not stalled. That excuse has a limit, so
 * that no peer holds a publisher for ever. */
static int64_t ms_without_progress(const struct hs_core *c, const struct stream *s, uint32_t peer)
{
    int64_t moved_at = s->edges[peer].moved_at;
    int64_t busy_at = sooner(c->mesh.tree->peers[peer].progress_at, moved_at + PATIENCE_MS);

    return c->now.mono.ms - later(moved_at, busy_at);
}

/* Whether the peer's report may be waiting behind its runs. A peer can also keep sending after it
 * has stopped receiving, so the wait has a limit. */
static bool may_report_late(const struct hs_core *c, const struct stream *s, uint32_t peer)
{
    return tree_crossing_is_busy(c, peer) && ms_without_progress(c, s, peer) < PATIENCE_MS;
}

/* For how long the peer has been behind without progress. */
static int64_t still_ms_of(const struct hs_core *c, const struct stream *s, uint32_t peer)
{
    if (s->edges[peer].next >= due_position(c->mesh.tree, s, peer) || may_report_late(c, s, peer))
        return 0;
    return ms_without_progress(c, s, peer) - tree_slack_ms(c);
}

bool tree_pace_is_stuck(const struct hs_core *c, const struct stream *s, uint32_t peer)
{
    return still_ms_of(c, s, peer) >= STUCK_MS / 2;
}

/* Whether a peer without a parent has had the time to ask for the stream. A new entry of a zone has
 * nothing to offer yet. */
static bool is_late(const struct hs_core *c, const struct stream *s, uint32_t peer)
{
    const struct edge *e = &s->edges[peer];

    if (may_report_late(c, s, peer) || (s->next == 0 && tree_is_remote(c->mesh.tree, s->parent)))
        return false;
    return e->next > 0 || c->now.mono.ms - e->moved_at >= REPAIR_MS + tree_slack_ms(c);
}

/* Fills `lows` with the lowest positions in this node's subtree, ascending; UINT64_MAX pads. */
void tree_pace_lows(const struct hs_core *c, const struct stream *s, uint64_t lows[HS_TREE_LOWS])
{
    const struct tree *t = c->mesh.tree;
    /* Also count peers without a parent: no subtree reports their progress yet, and they may soon
     * become children of this node. */
    uint32_t left = s->children | tree_awaited_peers(c, s, t->open);
    bool is_rootless = s->children == 0 && is_own(t, s);

    left = is_rootless ? t->open : left;
    memset(lows, 0xff, HS_TREE_LOWS * sizeof(lows[0]));
    lows[0] = s->next;
    while (left != 0) {
        uint32_t peer = peers_pop(&left);
        const struct edge *e = &s->edges[peer];
        int64_t still_ms = still_ms_of(c, s, peer);
        bool is_child = (s->children & peer_bit(peer)) != 0;
        if (still_ms >= STUCK_MS || (!is_child && !is_rootless && is_late(c, s, peer)))
            continue;
        /* The subtree of a silent child finds other parents, which takes longer in another zone. */
        if (still_ms >= (tree_is_remote(t, peer) ? STUCK_MS / 2 : REPAIR_MS) || !is_child) {
            insert(lows, e->next);
            continue;
        }
        for (uint32_t k = 0; k < HS_TREE_LOWS; k++)
            insert(lows, e->lows[k]);
    }
}

/* Records the current position as a checkpoint, at which progress is reported to the parent. */
void tree_pace_mark(struct stream *s)
{
    memmove(s->marks + 1, s->marks, (MARKS - 1) * sizeof(s->marks[0]));
    s->marks[0] = s->next;
}

uint32_t hs_core_publish_window(const struct hs_core *c)
{
    if (!core_tree_has_readers(c) || c->mesh.tree->window.state == TURN_HELD)
        return WINDOW_MAX;
    return (uint32_t)later(
        sooner(c->mesh.tree->blocks_max * (BLOCK_BYTES / SHARES_PART) / c->members.n, WINDOW_MAX),
        WINDOW_MIN);
}

/* The runs of all streams that this node has stored, in bytes of the repair buffer. */
static uint64_t load_of(const struct tree *t)
{
    return t->stored + t->runs_end * HS_RUN_COST;
}

/* Whether all publishers together have filled the windows' share of the buffer since checkpoint k.
 * That matters only among so many members that the smallest windows exceed the share. */
static bool is_crowded_out(const struct hs_core *c, uint32_t k)
{
    const struct tree *t = c->mesh.tree;
    uint64_t share = (uint64_t)t->blocks_max * (BLOCK_BYTES / SHARES_PART);

    return (uint64_t)c->members.n * WINDOW_MIN > share && load_of(t) - t->load_at_mark[k] >= share;
}

/* Accounts for a published batch of `len` bytes. True if the batch becomes a checkpoint. */
bool tree_pace_published(struct hs_core *c, struct stream *s, uint32_t len)
{
    struct tree *t = c->mesh.tree;

    if (s->kind != STREAM_TICKETS) {
        bool begins_turn = t->window.state == TURN_HELD && t->published == t->window.bytes_from;
        t->published += len + HS_RUN_COST;
        uint64_t unmarked = t->published - t->published_at_mark[0];
        /* Always mark the first batch in a large window: its release needs a progress report. */
        if (!begins_turn && !is_crowded_out(c, 0) &&
            unmarked + len / EARLY_PART < hs_core_publish_window(c) / MARKS)
            return false;
        memmove(t->published_at_mark + 1, t->published_at_mark, (MARKS - 1) * sizeof(t->published));
        t->published_at_mark[0] = t->published;
        memmove(t->load_at_mark + 1, t->load_at_mark, (MARKS - 1) * sizeof(t->load_at_mark[0]));
        t->load_at_mark[0] = load_of(t);
        t->window.needed_at = c->now.mono.ms;
    }
    tree_pace_mark(s);
    return true;
}

/* The number of messages between the last two checkpoints: a quarter of the send window. */
static uint64_t quarter_of(const struct stream *s)
{
    return s->marks[0] > s->marks[1] ? s->marks[0] - s->marks[1] : 1;
}

static bool passes_mark(const struct stream *s, uint64_t from, uint64_t to)
{
    for (uint32_t k = 0; k < MARKS; k++)
        if (from < s->marks[k] && s->marks[k] <= to)
            return true;
    return from < to && to < s->marks[MARKS - 1] && to - from >= quarter_of(s);
}

/* A parent must know whether a position is that of one slow node, or that of a subtree. */
static bool has_same_size(const uint64_t lows[HS_TREE_LOWS], const uint64_t reported[HS_TREE_LOWS])
{
    for (uint32_t k = 0; k < HS_TREE_LOWS; k++)
        if ((lows[k] == UINT64_MAX) != (reported[k] == UINT64_MAX))
            return false;
    return true;
}

/* Schedules a progress report to the parent if the subtree's positions have changed. Returns true
 * while a descendant is behind, because a timeout alone may then change the report. */
bool tree_pace_report(struct hs_core *c, struct stream *s, bool is_tick)
{
    uint64_t lows[HS_TREE_LOWS];

    if (s->parent == NO_PEER)
        return false;
    tree_pace_lows(c, s, lows);
    /* While the whole subtree keeps up, one report per checkpoint is enough. */
    bool has_straggler = is_tick || s->kind == STREAM_TICKETS || lows[0] < s->marks[MARKS / 2];
    uint64_t due = due_position(c->mesh.tree, s, s->parent);

    if (lows[0] >= due && s->reported[0] >= due && due < s->next &&
        has_same_size(lows, s->reported))
        return false;

    for (uint32_t k = 0; k < HS_TREE_LOWS; k++)
        if ((k == 0 || has_straggler) && passes_mark(s, s->reported[k], lows[k]))
            tree_owe_now(c, s, peer_bit(s->parent));
        else if (lows[k] != s->reported[k])
            tree_owe(c, s, peer_bit(s->parent));
    if (lows[0] >= due)
        return false;
    /* Without this node's own position, the parent would take the subtree for one silent node. */
    if (is_tick)
        tree_owe_now(c, s, s->stale & peer_bit(s->parent));
    tree_stream_list(c, s);
    tree_schedule(c);
    return true;
}

/* The position that all nodes but a few stragglers have reached. */
static uint64_t bulk_of(const struct hs_core *c, const uint64_t lows[HS_TREE_LOWS])
{
    return lows[later(sooner(c->members.n / MEMBERS_PER_SLOW, HS_TREE_LOWS - 1), 1)];
}

/* Time allowed for the slowest node to receive a quarter of every active publisher's window. */
static int64_t straggler_ms(const struct hs_core *c)
{
    int64_t bytes = tree_active_n(c->mesh.tree) * hs_core_publish_window(c);

    return sooner(STRAGGLER_MS * bytes / WINDOW_MAX, STUCK_MS) + tree_slack_ms(c);
}

/* A silent peer that misses less than half of the send window delays no publisher. */
static void count_stalls(struct hs_core *c, const struct stream *s)
{
    struct tree *t = c->mesh.tree;
    uint32_t stalled = 0;

    uint32_t others = /* they do not report */
        tree_on_demand_peers(t) & ~s->children & ~tree_awaited_peers(c, s, t->open);

    for (uint32_t left = t->open & ~others; left != 0;) {
        uint32_t peer = peers_pop(&left);
        if (s->edges[peer].next < s->marks[MARKS / 2] && tree_pace_is_stuck(c, s, peer))
            stalled |= peer_bit(peer);
    }
    t->stalls_n += (uint64_t)__builtin_popcount(stalled & ~t->stalled);
    t->stalled = stalled;
}

uint64_t hs_core_publish_stalls(const struct hs_core *c)
{
    return c->mesh.tree != NULL ? c->mesh.tree->stalls_n : 0;
}

/* Measures the slowest receiver's rate. Publishing runs at half that rate until it catches up. */
void tree_pace_watch(struct hs_core *c)
{
    const struct stream *s = own_stream(c->mesh.tree);
    struct straggler *g = &c->mesh.tree->straggler;
    uint64_t lows[HS_TREE_LOWS];

    if (s == NULL)
        return;
    count_stalls(c, s);
    tree_pace_lows(c, s, lows);
    tree_catch_up_watch(c->mesh.tree, s, bulk_of(c, lows), hs_core_publish_window(c));
    if (lows[0] >= s->marks[0] || lows[0] == bulk_of(c, lows)) {
        *g = (struct straggler){.position = lows[0], .since = c->now.mono.ms};
    } else if (lows[0] < g->position) {
        g->position = lows[0];
        g->is_too_slow |= lows[0] < s->marks[MARKS - 1]; /* a node has returned far behind */
    } else if (lows[0] - g->position >= quarter_of(s)) {
        uint64_t progress = lows[0] - g->position;
        int64_t quarter_ms = (c->now.mono.ms - g->since) / (int64_t)(progress / quarter_of(s));
        *g = (struct straggler){.position = lows[0],
                                .allowed = s->next + progress / 2,
                                .since = c->now.mono.ms,
                                .is_too_slow = quarter_ms > straggler_ms(c)};
    }
}

/* Whether all receivers, except those too slow to wait for, have reached `position`. */
bool tree_pace_has_spread(const struct hs_core *c, const struct stream *s, uint64_t position)
{
    const struct straggler *g = &c->mesh.tree->straggler;
    uint64_t lows[HS_TREE_LOWS];

    tree_pace_lows(c, s, lows);
    if (bulk_of(c, lows) < position)
        return false;
    return lows[0] >= position || s->kind == STREAM_TICKETS || g->is_too_slow ||
           s->next < g->allowed || c->now.mono.ms - g->since >= straggler_ms(c);
}

bool hs_core_may_publish(const struct hs_core *c, uint32_t len)
{
    const struct tree *t = c->mesh.tree;
    uint32_t window = hs_core_publish_window(c), k = MARKS - 1;

    if (len > window)
        return false;
    if (t == NULL || own_stream(t) == NULL || tree_catch_up_allows(t, len))
        return true;
    while (k > 0 &&
           (t->published - t->published_at_mark[k] + len > window || is_crowded_out(c, k - 1)))
        k--;
    return tree_pace_has_spread(c, own_stream(t), own_stream(t)->marks[k]);
}
