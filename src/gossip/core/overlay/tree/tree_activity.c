/* tree_activity.c - how many streams are active, and which streams are major.
 *
 * A major stream has a large share of the runs that this node gets, or a long run among the last
 * few runs. Only a few streams are therefore major at a time, however many members publish. All
 * other streams are minor (tree_sparing.c).
 *
 * A stream becomes major once it has had over a sixteenth of the runs for about 35 runs. A run of 4
 * KiB or more makes its stream major for this node's next 16 runs.
 */
#include "tree.h"

enum {
    MAJOR_PART = 16, /* a stream gains weight while it has more than this part of all runs */
    MAJOR_RUNS = 32, /* a shorter burst would not repay the announcements to all neighbours */
    /* Such runs can fill a link between zones, so the tree must settle before more follow. */
    LONG_RUN_BYTES = 4096,
    MAJOR_WEIGHT = MAJOR_PART * MAJOR_RUNS,
};

/* Each run of a stream adds MAJOR_PART to its weight, and each run of any stream subtracts 1. */
static int64_t weight_of(const struct tree *t, const struct stream *s)
{
    return later((int64_t)s->weightless_at - (int64_t)t->runs_end, 0);
}

/* A stream stays major until it has lost all its weight, so that it seldom changes its kind. */
bool tree_is_major(const struct tree *t, const struct stream *s)
{
    return s->was_heavy && weight_of(t, s) > 0;
}

/* Whether there are so many streams that they cannot all be major. */
bool tree_has_many_streams(const struct tree *t)
{
    return t->streams_n >= MAJOR_PART;
}

/* Whether the stream's tree should be cheap rather than as short as possible. */
bool tree_is_one_of_many(const struct tree *t, const struct stream *s)
{
    return tree_has_many_streams(t) && !tree_is_major(t, s);
}

/* Starts a new period of ACTIVE_MS if the present period is over. */
void tree_activity_review(struct hs_core *c)
{
    struct activity *a = &c->mesh.tree->activity;
    int64_t age_ms = c->now.mono.ms - a->since;

    if (age_ms >= ACTIVE_MS)
        *a = (struct activity){.since = c->now.mono.ms,
                               .earlier_n = age_ms < 2 * (int64_t)ACTIVE_MS ? a->streams_n : 0};
}

/* Call for each run of `len` bytes that this node has stored. */
void tree_activity_count(struct hs_core *c, struct stream *s, uint32_t len)
{
    struct tree *t = c->mesh.tree;
    int64_t weight = sooner(weight_of(t, s) + MAJOR_PART, 2 * (int64_t)MAJOR_WEIGHT);

    s->was_heavy = tree_is_major(t, s) || weight >= MAJOR_WEIGHT || len >= LONG_RUN_BYTES;
    s->weightless_at = t->runs_end + (uint64_t)weight;
    tree_activity_review(c);
    t->activity.streams_n += s->kind != STREAM_TICKETS && s->counted_in != t->activity.since;
    s->counted_in = t->activity.since;
}

/* The streams that had a message in about the last second, and at least 1. */
int64_t tree_active_n(const struct tree *t)
{
    return later(later(t->activity.streams_n, t->activity.earlier_n), 1);
}
