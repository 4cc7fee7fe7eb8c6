/* tree_parents.c - the publishers, and the relays that bring their messages to the target.
 *
 *     DETACHED -> OFFERED -> ADOPTED, and back to DETACHED if the target names no parent
 *
 * As in a real tree, the target's reports about its subtree limit the publishers.
 */
#include "tree.h"

#include <string.h>

enum {                         /* the limits of a real member */
       WINDOW_BYTES = 1 << 20, /* busy publishers share the large send window */
       WINDOW_BYTES_MIN = 16 << 10,
       LINK_BYTES = 1 << 20,
};

enum { RELAY_PATH = HS_PATH_PUBLISHER + 2 }; /* the publisher is two hops behind the relay */

static struct tree_peer *relay_of(const struct fleet *f, uint32_t ix)
{
    return &f->tree->peers[ix % f->relays_n];
}

void parent_announce(struct fleet *f, uint32_t ix, uint8_t flags)
{
    peer_announce(f, relay_of(f, ix), ix,
                  (struct hs_announcement){
                      .next = f->tree->streams.all[ix].next, .path = RELAY_PATH, .flags = flags});
}

/* The position of the target's subtree. A publisher does not wait for a lost host. */
static uint64_t subtree_position(const struct fleet *f, const struct hs_announcement *a)
{
    uint32_t down_n = 0;

    for (const struct tree_peer *p = f->tree->peers; p < f->tree->peers + TREE_PEERS; p++)
        down_n += p->edges != NULL && peer_is_down(f, p);
    uint64_t position = a->lows[hs_min(down_n, HS_TREE_LOWS - 1)];

    return position < a->next ? position : a->next;
}

void parent_read(struct fleet *f, uint32_t ix, const struct hs_announcement *a)
{
    struct message_stream *s = &f->tree->streams.all[ix];
    bool is_child = (a->flags & HS_TREE_PARENT) != 0;
    bool is_adopted = is_child && (s->feed != FEED_ADOPTED || (a->flags & HS_TREE_RESEND) != 0);

    streams_set_pending(&f->tree->streams, ix);
    s->heard = a->next;
    s->confirmed = is_child ? subtree_position(f, a) : a->next;
    s->feed = is_child ? FEED_ADOPTED : FEED_DETACHED;
    if (is_adopted || a->next > s->sent)
        s->sent = a->next;
    if (is_adopted || (a->flags & HS_TREE_ASK) != 0)
        parent_announce(f, ix, 0);
    if (is_adopted) /* a child must have its parent's path before the messages */
        peer_flush(f, relay_of(f, ix));
}

static uint32_t quarter_bytes(const struct fleet *f)
{
    return (uint32_t)hs_max(WINDOW_BYTES / f->tree->streams.publishers_n, WINDOW_BYTES_MIN) /
           WINDOW_MARKS;
}

/* Of waiting_n messages, those that fit into one run. */
static uint32_t batch_n(const struct fleet *f, uint64_t waiting_n)
{
    int64_t fitting_n = hs_max(quarter_bytes(f) / hs_wire_body_len(f->tree->batch), 1);

    return (uint32_t)hs_min((int64_t)waiting_n, hs_min(fitting_n, RUN_MESSAGES));
}

/* Accounts for a run that ends at s->sent. Returns whether the run is a checkpoint. */
static bool mark(const struct fleet *f, struct message_stream *s, uint32_t len)
{
    if (s->sent <= s->marks[0])
        return s->sent == s->marks[0];
    s->unmarked_bytes += len + HS_RUN_COST;
    if (s->unmarked_bytes < quarter_bytes(f))
        return false;
    memmove(s->marks + 1, s->marks, (WINDOW_MARKS - 1) * sizeof(s->marks[0]));
    s->marks[0] = s->sent;
    s->unmarked_bytes = 0;
    return true;
}

static void put_stamp(const struct fleet *f, uint8_t *message, uint32_t ix, uint64_t number)
{
    const struct streams *streams = &f->tree->streams;
    struct inbox_stamp stamp = {ix, (uint32_t)number, f->now_ns};

    if (f->audience == NULL) {
        memcpy(message, &number, stamp_len(f));
        return;
    }
    if (number > 0 && number >= streams->all[ix].planned_from) /* a first message has no plan */
        stamp.planned_ns = streams_message_ns(streams, ix, number);
    memcpy(message, &stamp, sizeof(stamp));
}

static bool send_run(struct fleet *f, uint32_t ix)
{
    struct message_stream *s = &f->tree->streams.all[ix];
    struct tree_peer *p = relay_of(f, ix);
    struct hs_run run = {.key = s->key,
                         .incarnation = f->tree->streams.incarnation,
                         .first = s->sent,
                         .stable = s->confirmed < s->sent ? s->confirmed : s->sent,
                         .messages_n = (uint16_t)batch_n(f, s->next - s->sent)};
    uint32_t body_len = hs_wire_body_len(f->tree->batch);
    uint32_t len = HS_RUN_HDR_LEN + run.messages_n * body_len;
    bool may_send = s->feed == FEED_ADOPTED && p->link != NULL && p->in_flight < LINK_BYTES;
    uint8_t *frame = may_send ? link_room(f, p->link, len) : NULL;

    if (frame == NULL)
        return false;
    s->sent += run.messages_n;
    run.is_marked = mark(f, s, len);
    hs_wire_build_run(frame, &run, f->tree->batch);
    uint8_t *message = frame + HS_RUN_HDR_LEN + body_len - f->o->payload_len;

    for (uint64_t number = run.first; number < s->sent; number++, message += body_len)
        put_stamp(f, message, ix, number);
    link_send(f, p->link, len);
    p->in_flight += len + HS_RUN_COST;
    p->edges[ix].unannounced_bytes += len;
    return true;
}

bool parent_publish(struct fleet *f, uint32_t ix, uint64_t due_n)
{
    struct message_stream *s = &f->tree->streams.all[ix];

    do {
        if (due_n > 0 && s->sent == s->next && s->confirmed >= s->marks[WINDOW_MARKS - 1]) {
            uint32_t n = batch_n(f, due_n);
            s->born_ns = s->next == 0 ? f->now_ns : s->born_ns;
            s->active_ns = f->now_ns;
            s->next += n;
            due_n -= n;
            f->counts[N_MESSAGES] += n;
        }
    } while (s->sent < s->next && send_run(f, ix));
    if (s->feed == FEED_DETACHED && s->heard < s->next && relay_of(f, ix)->link != NULL) {
        s->feed = FEED_OFFERED;
        /* A target that has every message names no parent, but the publisher needs its position. */
        parent_announce(f, ix, s->sent > 0 ? HS_TREE_ASK : 0);
    }
    return due_n == 0 && s->sent == s->next;
}
