/* publishers.c - the publishers of subscribers mode, and their send windows. */
#include "subscribers.h"

#include <math.h>
#include <string.h>

enum {
    WAIT_NS_MIN = 100000, /* higher rates are sent in batches, or the tool would only wake up */
    WAIT_NS_MAX = 10000000,
};

_Static_assert(sizeof(struct inbox_stamp) == BROADCAST_PAYLOAD_MIN,
               "a payload starts with a stamp");

void fanout_fail(struct fanout *f, const char *role, const char *why)
{
    if (atomic_fetch_add(&f->failed_n, 1) == 0)
        (void)refuse("a %s failed, which ends the run: %s", role, why);
}

int publishers_open(struct fanout *f)
{
    char why[ERROR_TEXT_MAX];

    for (uint32_t ix = 0; ix < f->o->publishers; ix++) {
        struct pipeline *p = &f->publishers[ix].pipeline;
        if (!target_dial(&f->target, &p->stream, why))
            return refuse("cannot connect publisher %u of %u: %s", ix + 1, f->o->publishers, why);
        if (!pipeline_start(p, f->readers[0].epoll_fd, ix, f->o->payload_len, RECV_MAX))
            return refuse("cannot prepare a publisher: %s", p->error);
    }
    return 0;
}

static uint64_t count_awaited(const struct publisher *p)
{
    uint64_t passed_n = atomic_load(&p->passed_n);

    return p->owed_n > passed_n ? p->owed_n - passed_n : 0;
}

/* A message leaves the window when the target has answered and the average subscriber has it. */
static int64_t room_of(const struct options *o, const struct publisher *p)
{
    uint64_t undelivered_n = (count_awaited(p) * o->channels + o->subscribers - 1) / o->subscribers;

    return o->window - hs_max((int64_t)undelivered_n, (int64_t)(p->sent_n - p->accepted_n));
}

/* The publishers take turns. */
static int64_t due_ns(const struct fanout *f, uint32_t ix, int64_t now_ns)
{
    uint64_t turn = f->publishers[ix].sent_n * f->o->publishers + ix;

    return f->o->rate > 0 ? f->began_ns + (int64_t)((double)turn * 1e9 / f->o->rate) : now_ns;
}

static void queue(struct fanout *f, uint32_t ix, int64_t planned_ns)
{
    const struct options *o = f->o;
    struct publisher *p = &f->publishers[ix];
    uint32_t channel = (uint32_t)((p->sent_n + ix) % o->channels);
    struct inbox_stamp stamp = {ix, (uint32_t)p->sent_n++, planned_ns};
    char *payload =
        pipeline_message(&p->pipeline, PIPELINE_PUBLISH, f->channels[channel].name, o->payload_len);

    memcpy(mempcpy(payload, &stamp, sizeof(stamp)), f->tail, o->payload_len - sizeof(stamp));
    p->owed_n += o->subscribers / o->channels + (channel < o->subscribers % o->channels);
}

int64_t publishers_send(struct fanout *f, int64_t now_ns)
{
    /* Other readers open the windows without an event for this thread. */
    int64_t wait_ns = f->o->threads > 1 ? WAIT_NS_MIN : WAIT_NS_MAX;

    for (uint32_t ix = 0; ix < f->o->publishers; ix++) {
        struct pipeline *p = &f->publishers[ix].pipeline;
        int64_t room = room_of(f->o, &f->publishers[ix]);
        if (p->is_blocked || (f->o->rate == 0 && room < f->o->window / 2))
            continue; /* a flood is sent in batches */
        for (; room > 0 && pipeline_has_room(p) && due_ns(f, ix, now_ns) <= now_ns; room--)
            queue(f, ix, due_ns(f, ix, now_ns));
        if (!pipeline_flush(p))
            fanout_fail(f, "publisher", p->error);
        if (room > 0)
            wait_ns = hs_min(wait_ns, due_ns(f, ix, now_ns) - now_ns);
    }
    return hs_max(wait_ns, WAIT_NS_MIN);
}

static bool take(void *ctx, uint32_t ix, struct hs_reply reply)
{
    struct publisher *p = &((struct fanout *)ctx)->publishers[ix];
    bool is_expected = reply.type == HS_REPLY_INTEGER && p->accepted_n < p->sent_n;

    p->accepted_n += is_expected;
    return is_expected;
}

void publisher_ready(struct fanout *f, uint32_t ix, uint32_t events)
{
    struct pipeline *p = &f->publishers[ix].pipeline;

    if (!pipeline_ready(p, events, take, f))
        fanout_fail(f, "publisher", p->error);
}

struct publisher_totals publishers_sum(const struct fanout *f, int64_t now_ns)
{
    /* The newest messages may only be waiting for the next turn of the event loop. */
    double due_n = (double)(now_ns - WAIT_NS_MAX - f->began_ns) / 1e9 * f->o->rate;
    struct publisher_totals t = {0};

    for (const struct publisher *p = f->publishers; p < f->publishers + f->o->publishers; p++) {
        t.accepted_n += p->accepted_n;
        t.unanswered_n += p->sent_n - p->accepted_n;
        t.passed_n += atomic_load(&p->passed_n);
        t.awaited_n += count_awaited(p);
    }
    t.unsent_n = (uint64_t)fmax(due_n - (double)(t.accepted_n + t.unanswered_n), 0);
    return t;
}
