/* tree_children.c - the neighbours that get a stream from the target, and check every message.
 *
 * Each child is a leaf. It reports at the publisher's checkpoints, as a real member does.
 */
#include "tree.h"

#include <string.h>

static void report(struct fleet *f, struct tree_peer *p, uint32_t ix, uint8_t flags)
{
    const struct edge *e = &p->edges[ix];
    struct hs_announcement a = {.next = e->receipt.next,
                                .key_sum = f->roster.members[p->place].entry.key,
                                .path = e->path,
                                .flags = HS_TREE_PARENT | flags,
                                .has_key_sum = true};

    memset(a.lows, 0xff, sizeof(a.lows));
    a.lows[0] = a.next;
    peer_announce(f, p, ix, a);
}

void child_announce(struct fleet *f, struct tree_peer *p, uint32_t ix)
{
    if (p->edges[ix].state == CHILD_ATTACHED)
        report(f, p, ix, 0);
}

void child_read(struct fleet *f, struct tree_peer *p, uint32_t ix, const struct hs_announcement *a)
{
    struct edge *e = &p->edges[ix];

    e->path = a->path == HS_PATH_UNKNOWN ? HS_PATH_UNKNOWN : a->path + 1;
    if (e->state == CHILD_ATTACHED) {
        if ((a->flags & HS_TREE_ASK) != 0)
            report(f, p, ix, 0);
        return;
    }
    if (e->state == CHILD_UNAWARE) /* its former parent has brought the earlier messages */
        e->receipt.next = a->next;
    if (ix >= f->tree->streams.publishers_n && e->receipt.next > 0)
        return; /* nothing follows an idle stream's message */
    e->state = CHILD_ATTACHED;
    e->receipt.may_repeat = e->has_asked;
    e->has_asked = true;
    report(f, p, ix, HS_TREE_RESEND);
}

static bool has_stamp(const struct fleet *f, const uint8_t *message, uint32_t ix, uint64_t number)
{
    struct inbox_stamp stamp;

    if (f->audience == NULL)
        return memcmp(message, &number, stamp_len(f)) == 0;
    memcpy(&stamp, message, sizeof(stamp));
    return stamp.publisher == ix && stamp.number == (uint32_t)number;
}

static bool is_intact(const struct fleet *f, const struct hs_publish *m, uint32_t ix,
                      uint64_t number)
{
    const struct hs_publish *sent = f->tree->batch;
    size_t n = stamp_len(f);

    return m->channel_len == sent->channel_len && m->message_len == sent->message_len &&
           memcmp(m->channel, sent->channel, m->channel_len) == 0 &&
           has_stamp(f, m->message, ix, number) &&
           memcmp(m->message + n, sent->message + n, m->message_len - n) == 0;
}

static void take_message(struct fleet *f, struct receipt *receipt, uint32_t ix, uint64_t number)
{
    const struct streams *streams = &f->tree->streams;
    enum arrival arrival = receipt_take(receipt, number);

    f->tree->out_of_order_n += arrival == ARRIVAL_OUT_OF_ORDER;
    if (arrival != ARRIVAL_NEW)
        return;
    f->counts[N_PUBLISHED]++;
    if (number >= streams->all[ix].timed_from)
        histogram_record(&f->relay_times,
                         (uint64_t)hs_max(f->now_ns - streams_message_ns(streams, ix, number), 0));
}

void child_read_run(struct fleet *f, struct tree_peer *p, const struct hs_view *v)
{
    const struct streams *streams = &f->tree->streams;
    uint32_t off = HS_RUN_HDR_LEN;
    struct hs_run run;

    hs_wire_run(v, &run);
    uint32_t ix = streams_find(streams, run.key);
    uint64_t end = run.first + run.messages_n;

    if (ix == HS_NIL || run.incarnation != streams->incarnation || end > streams->all[ix].next ||
        !p->edges[ix].has_asked) {
        fleet_fault(f, "the target relayed a message that was not published, or not asked for");
        return;
    }
    for (uint64_t number = run.first; number < end; number++) {
        struct hs_publish message;
        off += hs_wire_read_body(v->frame + off, &message);
        if (!is_intact(f, &message, ix, number))
            fleet_fault(f, "the target relayed message %llu with another content",
                        (unsigned long long)number);
        take_message(f, &p->edges[ix].receipt, ix, number);
    }
    p->edges[ix].unannounced_bytes += v->len;
    if (run.is_marked || run.first == 0) /* the first message sets the child's path */
        child_announce(f, p, ix);
}
