/* bottleneck.c - the link that all connections from one zone into another share.
 *
 * The link has a bandwidth, and a queue that is measured in time. Connections with waiting frames
 * take turns to add a segment whenever the queue has room, which is how TCP shares a link. A bulk
 * transfer therefore keeps the queue full, and a heartbeat of another connection waits for one
 * queue. No segment is lost, and no frame overtakes another on its connection.
 */
#include "sim_int.h"

enum {
    SEGMENT_BYTES = 4096,
    PROGRESS_BYTES = 16 * 1024, /* as in src/gossip/reactor, only longer frames report progress, */
    PROGRESS_US = 100000,       /* at this interval */
};

struct flow { /* one direction of a connection that has waiting events */
    struct flow *next;
    uint32_t first, last; /* a list through event.next */
    uint32_t carried;     /* bytes of the first event's frame */
    int64_t reported_at;  /* when that frame began to arrive, or last reported its progress */
};

struct bottleneck {
    struct flow *flows; /* the next turn first */
    int64_t free_at;    /* when the queue is empty */
};

static struct flow **end_of(struct bottleneck *b)
{
    struct flow **end = &b->flows;

    while (*end != NULL)
        end = &(*end)->next;
    return end;
}

static void add_event(struct hs_sim *s, struct bottleneck *b, uint32_t ev)
{
    const struct event *e = event_at(s, ev);

    for (struct flow *f = b->flows; f != NULL; f = f->next) {
        struct event *last = event_at(s, f->last);
        if (last->node == e->node && last->link.ix == e->link.ix && last->link.gen == e->link.gen) {
            f->last = last->next = ev;
            return;
        }
    }
    struct flow *f = must(hs_alloc(sizeof(*f)));

    *f = (struct flow){.first = ev, .last = ev};
    *end_of(b) = f;
}

bool bottleneck_takes(struct hs_sim *s, uint32_t ev)
{
    struct event *e = event_at(s, ev);

    if (s->opts.bottleneck_kb_s == 0 || e->has_crossed ||
        (e->type != EV_FRAME && e->type != EV_DOWN) || net_end(s, e->node, e->link) == NULL)
        return false;
    uint32_t from = zone_of_host(s, net_end(s, e->node, e->link)->peer);
    uint32_t to = zone_of_host(s, e->node), zones_n = s->opts.zones_n;

    if (from == to)
        return false;
    if (s->bottlenecks == NULL)
        s->bottlenecks = must(hs_reserve((size_t)zones_n * zones_n * sizeof(*s->bottlenecks)));
    struct bottleneck *b = &s->bottlenecks[from * zones_n + to];
    bool was_idle = b->flows == NULL;

    e->has_crossed = true;
    add_event(s, b, ev);
    if (was_idle)
        bottleneck_carry(s, from * zones_n + to);
    return true;
}

static void report_progress(struct hs_sim *s, struct flow *f, int64_t at)
{
    const struct event *e = event_at(s, f->first);

    if (e->frame->len <= PROGRESS_BYTES || at - f->reported_at < PROGRESS_US)
        return;
    uint32_t ev = event_take(s, EV_RECEIVING, e->node);

    event_at(s, ev)->link = e->link;
    event_push(s, ev, at);
    f->reported_at = at;
}

/* Queues the flow's next segment. The frames of a closed connection take no time. */
static void carry_segment(struct hs_sim *s, struct bottleneck *b, struct flow *f)
{
    uint32_t ev = f->first;
    struct event *e = event_at(s, ev);
    bool has_bytes = e->frame != NULL && net_end(s, e->node, e->link) != NULL;
    int64_t left = has_bytes ? e->frame->len - f->carried : 0, len = hs_min(left, SEGMENT_BYTES);

    b->free_at = hs_max(b->free_at, s->now) + len * MS / s->opts.bottleneck_kb_s;
    f->reported_at = f->carried == 0 ? b->free_at : f->reported_at;
    f->carried += (uint32_t)len;
    if (len < left) {
        report_progress(s, f, b->free_at);
        return;
    }
    f->first = e->next;
    f->carried = 0;
    e->next = HS_NIL;
    event_push(s, ev, b->free_at);
}

void bottleneck_carry(struct hs_sim *s, uint32_t link_ix)
{
    struct bottleneck *b = &s->bottlenecks[link_ix];

    while (b->flows != NULL && b->free_at - s->now <= s->opts.queue_us) {
        struct flow *f = b->flows;
        b->flows = f->next;
        f->next = NULL;
        carry_segment(s, b, f);
        if (f->first != HS_NIL)
            *end_of(b) = f;
        else
            hs_free(f);
    }
    if (b->flows == NULL)
        return;
    uint32_t ev = event_take(s, EV_CARRY, HS_NIL);

    event_at(s, ev)->number = link_ix;
    event_push(s, ev, b->free_at - s->opts.queue_us);
}

void bottleneck_fini(struct hs_sim *s)
{
    for (size_t i = 0; s->bottlenecks != NULL && i < (size_t)s->opts.zones_n * s->opts.zones_n;
         i++) {
        for (struct flow *f = s->bottlenecks[i].flows, *next; f != NULL; f = next) {
            next = f->next;
            hs_free(f);
        }
    }
    hs_free(s->bottlenecks);
}
