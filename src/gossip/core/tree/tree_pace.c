/* tree_pace.c - backpressure from the whole cluster to a publisher.
 *
 * Each node reports the lowest positions of its subtree to its parent. The publisher marks one run
 * in each quarter of its window, and a report goes out at once when a position passes a mark.
 */
#include "tree.h"

enum {
    WINDOWS_BYTES = 4 << 20, /* of all publishers together: an eighth of the repair buffer */
    WINDOW_MAX = 1 << 20,    /* 200 MB/s at a round trip of 5 ms through the tree */
    WINDOW_MIN = 64 << 10,   /* one full run */
    STUCK_MS = 2000,
    MEMBERS_PER_SLOW = 32, /* members for each slow node that the publisher does not wait for */
};

static void insert(uint64_t lows[HS_TREE_LOWS], uint64_t position)
{
    for (uint32_t k = 0; k < HS_TREE_LOWS; k++) {
        uint64_t higher = lows[k] > position ? lows[k] : position;
        lows[k] = lows[k] < position ? lows[k] : position;
        position = higher;
    }
}

/* The lowest positions in our subtree, ascending, and UINT64_MAX where it has no more nodes. */
void tree_pace_lows(const struct hs_core *c, const struct stream *s, uint64_t lows[HS_TREE_LOWS])
{
    const struct tree *t = c->mesh.tree;
    /* A publisher also waits for the peers that are about to become its first children. */
    uint32_t left = s->children == 0 && s == own_stream(t) ? t->open : s->children;

    memset(lows, 0xff, HS_TREE_LOWS * sizeof(lows[0]));
    lows[0] = s->next;
    while (left != 0) {
        uint32_t peer = peers_pop(&left);
        const struct edge *e = &s->edges[peer];
        int64_t still_ms = e->next >= s->next ? 0 : c->now.mono.ms - e->moved_at - tree_slack_ms(c);
        if (still_ms >= STUCK_MS)
            continue;
        if (still_ms >= REPAIR_MS || (s->children & peer_bit(peer)) == 0) {
            insert(lows, e->next);
            continue;
        }
        for (uint32_t k = 0; k < HS_TREE_LOWS; k++)
            insert(lows, e->lows[k]);
    }
}

/* The run that led to our position was marked. */
void tree_pace_mark(struct stream *s)
{
    memmove(s->marks + 1, s->marks, (MARKS - 1) * sizeof(s->marks[0]));
    s->marks[0] = s->next;
}

/* Our stream has advanced by a run of `len` bytes. True if that run is marked. */
bool tree_pace_published(struct tree *t, struct stream *s, uint32_t len)
{
    int64_t share = WINDOWS_BYTES / later(t->active_n, 1);
    uint32_t quarter = (uint32_t)later(sooner(share, WINDOW_MAX), WINDOW_MIN) / MARKS;

    t->unmarked += len + HS_RUN_COST;
    uint32_t marks_n = t->unmarked / quarter;

    t->unmarked %= quarter;
    for (uint32_t k = 0; k < marks_n && k < MARKS; k++)
        tree_pace_mark(s);
    return marks_n > 0;
}

static bool passes_mark(const struct stream *s, uint64_t from, uint64_t to)
{
    for (uint32_t k = 0; k < MARKS; k++)
        if (from < s->marks[k] && s->marks[k] <= to)
            return true;
    return false;
}

/* Owes the parent a report if the positions have changed. True while a child is behind, because
 * the report may then change with time alone. */
bool tree_pace_report(struct hs_core *c, struct stream *s)
{
    uint64_t lows[HS_TREE_LOWS];

    if (s->parent == NO_PEER)
        return false;
    tree_pace_lows(c, s, lows);
    for (uint32_t k = 0; k < HS_TREE_LOWS; k++)
        if (passes_mark(s, s->reported[k], lows[k]))
            tree_owe_now(c, s, peer_bit(s->parent));
        else if (lows[k] != s->reported[k])
            tree_owe(c, s, peer_bit(s->parent));
    return lows[0] < s->next;
}

bool hs_core_may_publish(const struct hs_core *c)
{
    const struct stream *s = c->mesh.is_sparse ? own_stream(c->mesh.tree) : NULL;
    uint64_t lows[HS_TREE_LOWS];

    if (s == NULL)
        return true;
    tree_pace_lows(c, s, lows);
    int64_t ignored_n = later(sooner(c->members.n / MEMBERS_PER_SLOW, HS_TREE_LOWS - 1), 1);

    return lows[ignored_n] >= s->marks[MARKS - 1];
}
