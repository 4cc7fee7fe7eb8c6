/* tree_catch_up.c - paces a publisher while receivers that have returned work off a backlog.
 *
 * The send window would stop the publisher until those receivers had nearly caught up. Instead, the
 * publisher earns credit for a share of the bytes by which they advance. The backlog thus grows by
 * about one window at most, and then shrinks.
 *
 * The publisher gets one window at once, and then half of those bytes, so local subscribers keep
 * receiving. A link carries runs in their order of arrival, so a stream without a backlog can still
 * wait behind the backlog of other streams. So can a ticket.
 */
#include "tree.h"

enum {
    SHARE_PART = 2,    /* new messages and the backlog each get half of the receivers' rate */
    PACED_WINDOWS = 2, /* the largest ordinary lag: a window, and a batch that overshoots it */
};

/* The bytes of the messages in [from, to). A message that has left the buffer counts like those of
 * the oldest run. */
static uint64_t bytes_between(const struct tree *t, const struct stream *s, uint64_t from,
                              uint64_t to)
{
    uint64_t bytes = 0, each = HS_RUN_COST;

    for (uint64_t end = s->runs_end; end > t->runs_from && to > from;) {
        const struct stored_run *r = run_at(t, end - 1);
        uint64_t first = r->end - r->messages_n > from ? r->end - r->messages_n : from;

        end = r->previous;
        if (first >= to && end > t->runs_from)
            continue;
        each = (r->len + HS_RUN_COST) / r->messages_n;
        if (first < to) {
            bytes += (to - first) * each;
            to = first;
        }
    }
    return bytes + (to - from) * each;
}

/* `position` is what all nodes but a few stragglers have reached. That position falls only when the
 * reports include receivers for which the publisher had stopped waiting. */
void tree_catch_up_watch(struct tree *t, const struct stream *s, uint64_t position, uint64_t window)
{
    struct catch_up *u = &t->catch_up;
    uint64_t most = t->published + window;

    if (position >= s->marks[MARKS - 1]) {
        u->allowed = 0;
    } else if (u->allowed == 0) {
        if (position < u->position &&
            bytes_between(t, s, position, s->next) > PACED_WINDOWS * window)
            u->allowed = most;
    } else if (position > u->position) {
        u->allowed += bytes_between(t, s, u->position, position) / SHARE_PART;
        u->allowed = u->allowed < most ? u->allowed : most;
    }
    u->position = position;
}

bool tree_catch_up_allows(const struct tree *t, uint32_t len)
{
    return t->catch_up.allowed != 0 && t->published + len <= t->catch_up.allowed;
}
