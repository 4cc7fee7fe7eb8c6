/* heap.c - what is going to happen, in order, and the memory it takes.
 *
 * Events are kept in a pool and named by index; the heap holds (time, number)
 * and the name. The number settles who is first at one moment, so order never
 * depends on where something lies in memory. Frames come from lists of sizes.
 */
#include "sim_int.h"

enum { FAN = 4 }; /* children of a place: a flatter heap misses the cache less */

#define FRAME_MIN 160 /* a mesh frame with an item; 16 times as much holds an ordinary PING */

bool heap_init(struct heap *h, uint32_t max)
{
    h->max = h->events_max = max;
    h->v = hs_alloc((size_t)max * sizeof(*h->v));
    h->events = hs_alloc((size_t)max * sizeof(*h->events));
    h->free_event = HS_NIL;
    return h->v != NULL && h->events != NULL;
}

void heap_fini(struct heap *h)
{
    hs_free(h->v);
    hs_free(h->events);
}

uint32_t event_take(struct hs_sim *s, enum event_type type, uint32_t node)
{
    struct heap *h = &s->heap;
    uint32_t ev = h->free_event;

    if (ev != HS_NIL) {
        h->free_event = h->events[ev].next;
        if (h->free_event != HS_NIL)
            __builtin_prefetch(&h->events[h->free_event]);
    } else {
        HS_ASSERT(h->events_hi < h->events_max);
        ev = h->events_hi++;
    }
    h->events[ev] = (struct event){.type = (uint8_t)type,
                                   .node = node,
                                   .life = node == HS_NIL ? 0 : s->nodes[node].life,
                                   .next = HS_NIL};
    return ev;
}

void event_drop(struct hs_sim *s, uint32_t ev)
{
    struct event *e = event_at(s, ev);

    if (e->frame != NULL)
        frame_drop(s, e->frame);
    e->frame = NULL;
    e->next = s->heap.free_event;
    s->heap.free_event = ev;
}

static bool before(const struct heap_entry *a, const struct heap_entry *b)
{
    return a->at < b->at || (a->at == b->at && a->seq < b->seq);
}

static void heap_insert(struct heap *h, struct heap_entry e)
{
    uint32_t i = h->n++;

    HS_ASSERT(h->n <= h->max);
    while (i > 0 && before(&e, &h->v[(i - 1) / FAN])) {
        h->v[i] = h->v[(i - 1) / FAN];
        i = (i - 1) / FAN;
    }
    h->v[i] = e;
}

static struct heap_entry heap_take(struct heap *h)
{
    struct heap_entry first = h->v[0], last = h->v[--h->n];
    uint32_t i = 0;

    for (;;) {
        uint32_t child = i * FAN + 1, best = child;
        if (child >= h->n)
            break;
        for (uint32_t k = child + 1; k < child + FAN && k < h->n; k++)
            best = before(&h->v[k], &h->v[best]) ? k : best;
        if (!before(&h->v[best], &last))
            break;
        h->v[i] = h->v[best];
        i = best;
    }
    h->v[i] = last;
    return first;
}

/* The next few stand in a row, the soonest last; all others are in the heap. */
static void insert(struct heap *h, struct heap_entry e)
{
    uint32_t i = h->soon_n;

    if (i == 0 || !before(&e, &h->soon[0])) {
        heap_insert(h, e);
        return;
    }
    if (i == SOON) {
        heap_insert(h, h->soon[0]);
        h->soon_n = --i;
        memmove(&h->soon[0], &h->soon[1], i * sizeof(e));
    }
    for (; i > 0 && before(&h->soon[i - 1], &e); i--)
        h->soon[i] = h->soon[i - 1];
    h->soon[i] = e;
    h->soon_n++;
}

void event_push(struct hs_sim *s, uint32_t ev, int64_t at)
{
    HS_ASSERT(at >= s->now);
    insert(&s->heap, (struct heap_entry){.at = at, .seq = s->heap.seq++, .ev = ev});
}

/* Later, but still before what was posted after it. */
void event_push_again(struct hs_sim *s, struct heap_entry e, int64_t at)
{
    e.at = at;
    insert(&s->heap, e);
}

bool event_pop(struct hs_sim *s, struct heap_entry *out)
{
    struct heap *h = &s->heap;

    for (; h->soon_n < SOON && h->n > 0; h->soon_n++) {
        memmove(&h->soon[1], &h->soon[0], h->soon_n * sizeof(*out));
        h->soon[0] = heap_take(h);
    }
    if (h->soon_n == 0)
        return false;
    *out = h->soon[--h->soon_n];
    return true;
}

static void expect(struct hs_sim *s, const struct event *ev, uint32_t ahead)
{
    const struct node *n = &s->nodes[ev->node];
    const struct frame *f = ev->type == EV_FRAME ? ev->frame : NULL;

    if (ahead == SOON - 3) {
        __builtin_prefetch(n);
        __builtin_prefetch((const uint8_t *)(n + 1) - 1);
        if (f != NULL) {
            __builtin_prefetch(f);
            __builtin_prefetch(f->bytes);
            __builtin_prefetch(f->bytes + (f->len > HS_HDR_LEN ? HS_HDR_LEN : 0));
        }
        return;
    }
    if (n->core == NULL)
        return;
    hs_core_expect(n->core, ev->link, f == NULL ? NULL : f->bytes, f == NULL ? 0 : f->len, ahead);
    if (f != NULL)
        __builtin_prefetch(&n->ends[ev->link.ix]);
}

/* An event finds nothing of its node in the caches: the last one of its own was
 * hundreds of others ago, and memory takes as long as a tenth of a step. So what the
 * next ones will need is asked for now, each time what was asked for before leads to. */
void event_expect(struct hs_sim *s)
{
    const struct heap *h = &s->heap;

    for (uint32_t ahead = 0; ahead < h->soon_n; ahead++) {
        const struct event *ev = event_at(s, h->soon[h->soon_n - 1 - ahead].ev);
        if (ahead == SOON - 2) {
            __builtin_prefetch(ev);
            __builtin_prefetch((const uint8_t *)(ev + 1) - 1);
        } else if (ev->type == EV_FRAME || ev->type == EV_TICK) {
            expect(s, ev, ahead);
        }
    }
}

/* ---- frames ---- */

static size_t class_size(uint32_t class_ix)
{
    return (size_t)FRAME_MIN << class_ix;
}

struct frame *frame_take(struct hs_sim *s, uint32_t len)
{
    uint32_t class_ix = 0;
    struct frame *f;

    while (class_size(class_ix) < len)
        class_ix++;
    HS_ASSERT(class_ix < sizeof(s->free_frames) / sizeof(s->free_frames[0]));
    f = s->free_frames[class_ix];
    if (f != NULL) {
        s->free_frames[class_ix] = f->next;
        __builtin_prefetch(f->next);
    } else {
        f = must(hs_alloc(sizeof(*f) + class_size(class_ix)));
    }
    f->refs = 1;
    f->len = len;
    f->class_ix = class_ix;
    f->checked = false;
    s->in_flight += len;
    if (s->in_flight > s->r.bytes_max_in_flight)
        s->r.bytes_max_in_flight = s->in_flight;
    return f;
}

void frame_drop(struct hs_sim *s, struct frame *f)
{
    if (--f->refs > 0)
        return;
    s->in_flight -= f->len;
    f->next = s->free_frames[f->class_ix];
    s->free_frames[f->class_ix] = f;
}

void frames_fini(struct hs_sim *s)
{
    for (uint32_t k = 0; k < sizeof(s->free_frames) / sizeof(s->free_frames[0]); k++) {
        while (s->free_frames[k] != NULL) {
            struct frame *f = s->free_frames[k];
            s->free_frames[k] = f->next;
            hs_free(f);
        }
    }
}
