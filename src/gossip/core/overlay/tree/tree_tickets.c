/* tree_tickets.c - publishers take turns using a few large send windows.
 *
 * If all members sent a large message at once, no repair buffer could hold them. A publisher that
 * needs more than its small window therefore draws a ticket, as in Lamport's bakery algorithm. It
 * broadcasts the ticket in a stream of its own, and waits until the cluster has received it. The
 * lowest tickets get the large windows. Broadcasting ticket 0 releases a window.
 */
#include "tree.h"

enum {
    TURNS_MAX = 6,
    BLOCKS_PER_TURN = 5, /* buffer blocks per large send window; all windows fill under half */
    IDLE_MS = 5000,      /* a large send window is released after this long unused */
    CONTESTED_MS = 20,   /* replaces IDLE_MS while other publishers are waiting */
    EXPIRY_MS = 10000,   /* a large window's holder is presumed dead after this much silence */
};

static uint32_t turns_of(const struct hs_core *c)
{
    return (uint32_t)later(sooner(c->mesh.tree->blocks_max / BLOCKS_PER_TURN, TURNS_MAX), 1);
}

void tree_ticket_read(struct hs_core *c, struct stream *s, const struct hs_view *run)
{
    struct window_turn *w = &c->mesh.tree->window;
    struct hs_publish message;

    hs_wire_read_body(run->frame + HS_RUN_HDR_LEN, &message);
    s->ticket = message.message_len == sizeof(s->ticket)
                    ? hs_get64(message.message) % HS_TREE_NUMBER_MAX
                    : 0;
    s->turn_at = 0;
    w->highest_ticket = s->ticket > w->highest_ticket ? s->ticket : w->highest_ticket;
    w->is_count_due = true;
}

static bool precedes(const struct stream *a, const struct stream *b)
{
    return a->ticket != b->ticket ? a->ticket < b->ticket : a->key < b->key;
}

static void insert(struct stream *lowest[TURNS_MAX], struct stream *s)
{
    for (uint32_t k = 0; k < TURNS_MAX && s != NULL; k++) {
        if (lowest[k] == NULL || precedes(s, lowest[k])) {
            struct stream *displaced = lowest[k];
            lowest[k] = s;
            s = displaced;
        }
    }
}

/* Whether the holder of a large send window has been silent long enough to be presumed dead. */
static bool has_expired(struct hs_core *c, struct stream *s)
{
    const struct stream *messages = tree_stream_find(c->mesh.tree, ~s->key);

    s->turn_at = later(s->turn_at == 0 ? c->now.mono.ms : s->turn_at,
                       messages == NULL ? 0 : messages->active_at);
    return c->now.mono.ms - s->turn_at >= EXPIRY_MS + tree_slack_ms(c);
}

/* Removes failing publishers from the queue, which each would otherwise block for EXPIRY_MS. */
static void drop_tickets_of_failed(struct hs_core *c)
{
    for (uint32_t i = 0; i < c->members.n; i++) {
        uint16_t ix = c->members.nodes[i];
        struct stream *s = tree_stream_find(c->mesh.tree, ~tree_key_of(c, ix));
        if (s != NULL && has_flag(c, ix, HS_NODE_PFAIL | HS_NODE_FAIL))
            s->ticket = 0;
    }
}

static void count_tickets(struct hs_core *c)
{
    struct tree *t = c->mesh.tree;
    struct window_turn *w = &t->window;
    struct stream *own = source_of(t, STREAM_TICKETS), *lowest[TURNS_MAX] = {NULL};

    if (!w->is_count_due)
        return;
    w->is_count_due = false;
    w->tickets_n = w->ahead_n = 0;
    for (uint32_t i = 0; i < t->listed_n; i++) {
        struct stream *s = &t->streams[t->listed[i]];
        if (s->ticket == 0 || s == own)
            continue;
        w->tickets_n++;
        w->ahead_n += own != NULL && precedes(s, own);
        insert(lowest, s);
    }
    for (uint32_t k = 0; k < turns_of(c) && lowest[k] != NULL; k++) {
        if (has_expired(c, lowest[k])) {
            lowest[k]->ticket = 0;
            drop_tickets_of_failed(c);
        }
    }
}

/* Requests a large send window for a blocked PUBLISH, if `len` requires one or one is free. */
void tree_ticket_wanted(struct hs_core *c, uint32_t len)
{
    struct window_turn *w = &c->mesh.tree->window;
    uint32_t window = hs_core_publish_window(c);

    w->needed_at = c->now.mono.ms;
    if (w->state != TURN_NONE)
        return;
    count_tickets(c);
    if (len <= window && (w->tickets_n >= turns_of(c) || window > WINDOW_MAX / 2))
        return;
    w->state = TURN_QUEUED;
    w->is_count_due = true;
    tree_publish_ticket(c, ++w->highest_ticket);
    COUNT(c, tree_tickets);
}

static bool is_turn_over(const struct hs_core *c)
{
    const struct tree *t = c->mesh.tree;
    uint64_t used = t->published - t->window.bytes_from;
    int64_t idle_ms = c->now.mono.ms - t->window.needed_at;

    if (t->window.tickets_n >= turns_of(c) && used > 0)
        return used >= WINDOW_MAX / 2 || idle_ms >= CONTESTED_MS;
    return idle_ms >= IDLE_MS;
}

void tree_ticket_review(struct hs_core *c)
{
    struct tree *t = c->mesh.tree;
    struct window_turn *w = &t->window;
    const struct stream *tickets = source_of(t, STREAM_TICKETS), *messages = own_stream(t);

    count_tickets(c);
    if (w->state == TURN_NONE)
        return;
    if (w->state == TURN_QUEUED && w->ahead_n < turns_of(c) &&
        tree_pace_has_spread(c, tickets, tickets->next)) {
        w->state = TURN_HELD;
        w->bytes_from = t->published;
    }
    if (w->state == TURN_HELD && is_turn_over(c)) {
        w->state = TURN_ENDING;
        w->last_mark = messages == NULL ? 0 : messages->marks[0];
    }
    if (t->is_flushing || (w->state == TURN_ENDING &&
                           (messages == NULL || tree_pace_has_spread(c, messages, w->last_mark)))) {
        w->state = TURN_NONE;
        tree_publish_ticket(c, 0);
    }
    tree_schedule(c);
}
