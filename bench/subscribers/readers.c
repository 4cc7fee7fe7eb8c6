/* readers.c - the connections of the subscribers, and the threads that read them. */
#include "subscribers.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <time.h>
#include <unistd.h>

enum { EVENTS_MAX = 256, WAIT_MS = 20 };

static void receive(struct reader *r, struct subscriber *s)
{
    ssize_t n = stream_read(&s->stream, r->buf, sizeof(r->buf));

    if (n == -EAGAIN ||
        (n > 0 && inbox_receive(&s->inbox, &r->group, r->buf, (size_t)n, mono_ns())))
        return;
    fanout_fail(r->fanout, "subscriber", n > 0 ? "a message is damaged" : stream_error(n));
    stream_close(&s->stream);
}

void reader_wait(struct reader *r, int64_t timeout_ns)
{
    struct fanout *f = r->fanout;
    struct epoll_event events[EVENTS_MAX];
    int n =
        epoll_wait_for(r->epoll_fd, events, EVENTS_MAX, (struct timespec){.tv_nsec = timeout_ns});

    for (int i = 0; i < n; i++) {
        uint32_t token = events[i].data.u32;
        if (token < f->o->publishers)
            publisher_ready(f, token, events[i].events);
        else
            receive(r, &f->subscribers[token - f->o->publishers]);
    }
    for (uint32_t ix = 0; ix < f->o->publishers; ix++) {
        if (r->group.passed[ix] > 0)
            atomic_fetch_add(&f->publishers[ix].passed_n, r->group.passed[ix]);
        r->group.passed[ix] = 0;
    }
}

static void *read_until_over(void *arg)
{
    struct reader *r = arg;

    while (!atomic_load(&r->fanout->is_over))
        reader_wait(r, WAIT_MS * NS_PER_MS);
    return NULL;
}

static bool init_reader(struct fanout *f, struct reader *r)
{
    enum { PADDING = 16 }; /* counters, so that two threads share no cache line */

    r->fanout = f;
    r->group.publishers_n = f->o->publishers;
    r->group.channels_n = f->o->channels;
    r->group.tail = f->tail;
    r->group.tail_len = f->o->payload_len - BROADCAST_PAYLOAD_MIN + 2;
    r->group.passed = calloc(f->o->publishers + PADDING, sizeof(*r->group.passed));
    r->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    return r->group.passed != NULL && r->epoll_fd >= 0;
}

static int subscribe(struct fanout *f, uint32_t ix)
{
    const struct options *o = f->o;
    struct subscriber *s = &f->subscribers[ix];
    struct reader *r = &f->readers[ix * o->threads / o->subscribers];
    struct epoll_event e = {.events = EPOLLIN, .data.u32 = o->publishers + ix};
    char why[ERROR_TEXT_MAX];

    s->stream.fd = -1;
    s->inbox.channel = &f->channels[ix % o->channels];
    s->inbox.next = calloc(o->publishers, sizeof(*s->inbox.next));
    if (!target_subscribe(&f->target, &s->stream, s->inbox.channel->name, why))
        return refuse("cannot connect subscriber %u of %u: %s", ix + 1, o->subscribers, why);
    if (s->inbox.next == NULL || epoll_ctl(r->epoll_fd, EPOLL_CTL_ADD, s->stream.fd, &e) != 0)
        return refuse("not enough memory for %u subscribers", o->subscribers);
    inbox_start(&s->inbox, &r->group, ix % o->channels);
    if (o->progress && ix % 100 == 0)
        fprintf(stderr, "subscribing %u of %u\r", ix, o->subscribers);
    return 0;
}

int readers_open(struct fanout *f)
{
    while (f->readers_n < f->o->threads)
        if (!init_reader(f, &f->readers[f->readers_n++]))
            return refuse("not enough memory or file descriptors");
    while (f->subscribers_n < f->o->subscribers)
        if (is_interrupted || subscribe(f, f->subscribers_n++) != 0)
            return 2;
    for (struct reader *r = f->readers + 1; r < f->readers + f->readers_n; r++) {
        r->has_thread = pthread_create(&r->thread, NULL, read_until_over, r) == 0;
        if (!r->has_thread)
            return refuse("cannot start a thread");
    }
    return 0;
}

void readers_close(struct fanout *f)
{
    atomic_store(&f->is_over, true);
    for (struct reader *r = f->readers; r < f->readers + f->readers_n; r++) {
        if (r->has_thread)
            pthread_join(r->thread, NULL);
        if (r->epoll_fd >= 0)
            close(r->epoll_fd);
        free(r->group.passed);
    }
    for (uint32_t ix = 0; ix < f->subscribers_n; ix++) {
        stream_close(&f->subscribers[ix].stream);
        free(f->subscribers[ix].inbox.next);
    }
}

double reader_cpu_s(const struct reader *r)
{
    struct timespec used = {0};
    clockid_t clock;

    if (pthread_getcpuclockid(r->has_thread ? r->thread : pthread_self(), &clock) == 0)
        (void)clock_gettime(clock, &used);
    return (double)used.tv_sec + (double)used.tv_nsec / 1e9;
}

struct histogram_copy readers_latency(const struct fanout *f)
{
    struct histogram_copy all = {0};

    for (uint32_t ix = 0; ix < f->readers_n; ix++)
        histogram_add(&all, &f->readers[ix].group.latency);
    return all;
}
