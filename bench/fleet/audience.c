/* audience.c - the subscribers on the target, which get the messages of the emulated members. */
#include "tree.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>

struct hearer {
    struct handle handle;
    struct stream stream;
    struct inbox inbox;
};

struct audience {
    struct hearer *hearers;
    uint32_t hearers_n; /* that need cleanup */
    struct inbox_channel channel;
    struct inbox_group group;
    char *tail;
    char buf[RECV_MAX];
};

static int subscribe(struct fleet *f, struct hearer *h)
{
    struct audience *a = f->audience;
    struct epoll_event e = {.events = EPOLLIN, .data.ptr = h};
    char why[ERROR_TEXT_MAX];

    *h = (struct hearer){
        .handle.kind = HANDLE_HEARER, .stream.fd = -1, .inbox.channel = &a->channel};
    h->inbox.next = calloc(a->group.publishers_n, sizeof(*h->inbox.next));
    if (!target_subscribe(&f->target, &h->stream, TREE_CHANNEL, why))
        return refuse("cannot connect subscriber %u of %u: %s", a->hearers_n, f->o->subscribers,
                      why);
    if (h->inbox.next == NULL || epoll_ctl(f->epoll_fd, EPOLL_CTL_ADD, h->stream.fd, &e) != 0)
        return refuse("not enough memory for %u subscribers", f->o->subscribers);
    return 0;
}

int audience_open(struct fleet *f)
{
    const struct options *o = f->o;

    if (o->subscribers == 0)
        return 0;
    struct audience *a = f->audience = calloc(1, sizeof(*a));
    uint32_t rest_len = o->payload_len - (uint32_t)sizeof(struct inbox_stamp);

    if (a != NULL) {
        a->hearers = calloc(o->subscribers, sizeof(*a->hearers));
        a->tail = malloc(o->payload_len);
        a->group.passed = calloc(f->tree->streams.n, sizeof(*a->group.passed));
    }
    if (a == NULL || a->hearers == NULL || a->tail == NULL || a->group.passed == NULL)
        return refuse("not enough memory for %u subscribers", o->subscribers);
    memcpy(mempcpy(a->tail, o->payload, rest_len), "\r\n", 3);
    a->group.publishers_n = f->tree->streams.n;
    a->group.channels_n = 1;
    a->group.tail = a->tail;
    a->group.tail_len = rest_len + 2;
    inbox_channel_name(&a->channel, TREE_CHANNEL, o->payload_len);
    return 0;
}

int audience_add(struct fleet *f)
{
    return subscribe(f, &f->audience->hearers[f->audience->hearers_n++]);
}

void audience_close(struct fleet *f)
{
    struct audience *a = f->audience;

    if (a == NULL)
        return;
    for (uint32_t i = 0; i < a->hearers_n; i++) {
        stream_close(&a->hearers[i].stream);
        free(a->hearers[i].inbox.next);
    }
    free(a->hearers);
    free(a->tail);
    free(a->group.passed);
    free(a);
}

void audience_receive(struct fleet *f, struct hearer *h)
{
    struct audience *a = f->audience;
    ssize_t n = stream_read(&h->stream, a->buf, sizeof(a->buf));

    if (n == -EAGAIN ||
        (n > 0 && inbox_receive(&h->inbox, &a->group, a->buf, (size_t)n, mono_ns())))
        return;
    if (!must_stop(f))
        (void)refuse("a subscriber on the target has failed: %s",
                     n > 0 ? "a message is damaged" : stream_error(n));
    f->is_aborted = true;
    stream_close(&h->stream);
}

void audience_time(struct fleet *f)
{
    if (f->audience != NULL)
        histogram_clear(&f->audience->group.latency);
}

uint64_t audience_passed_n(const struct fleet *f)
{
    uint64_t n = 0;

    for (uint32_t ix = 0; f->audience != NULL && ix < f->audience->group.publishers_n; ix++)
        n += f->audience->group.passed[ix];
    return n;
}

uint64_t audience_awaited_n(const struct fleet *f)
{
    uint64_t owed_n = f->audience != NULL ? f->counts[N_MESSAGES] * f->audience->hearers_n : 0;
    uint64_t passed_n = audience_passed_n(f);

    return owed_n > passed_n ? owed_n - passed_n : 0;
}

void audience_settle(const struct fleet *f, struct relay_result *r)
{
    if (f->audience == NULL)
        return;
    r->lost_n += f->audience->group.skipped_n + audience_awaited_n(f);
    r->out_of_order_n += f->audience->group.out_of_order_n;
    r->subscribed = histogram_read(&f->audience->group.latency);
}
