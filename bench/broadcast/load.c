/* load.c - the phases of a broadcast run: subscribe, warm up, measure. Paces the
 * publishers. */
#include "broadcast.h"

#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <time.h>
#include <unistd.h>

enum { OTHER_FILES = 32, WAIT_MS = 10 };
enum {
    WAIT_NS_MIN = 100000
}; /* higher rates are sent in batches, or the tool would only wake up */

struct period {
    const char *name;
    int64_t began_ns, ends_ns;
    int64_t tried_ns; /* the publishers have had their turn for all messages due before this time */
    uint64_t messages_max;
};

/* Publishers take turns, so this is how many of the first n messages belong to one of them. */
static uint64_t share(const struct broadcast *b, const struct session *s, uint64_t n)
{
    return n / b->publishers_n + (s->ix < n % b->publishers_n);
}

/* How many of the publisher's messages were due by that time. Needs a --rate. */
static uint64_t count_due(const struct broadcast *b, const struct session *s,
                          const struct period *p, int64_t at_ns)
{
    uint64_t n = 1 + (uint64_t)((double)(at_ns - p->began_ns) * b->o->rate / 1e9);
    return share(b, s, n < p->messages_max ? n : p->messages_max);
}

/* Sends what is due. False when the publisher has nothing left to send or to wait for. */
static bool publish(struct broadcast *b, struct session *s, const struct period *p, int64_t now_ns)
{
    const struct options *o = b->o;
    struct tally *t = &s->tally;
    uint64_t room = o->window - tally_in_flight(t, now_ns - o->loss_ms * NS_PER_MS);
    uint64_t sent = t->sent - s->first, n = share(b, s, p->messages_max) - sent;
    if (s->state == SESSION_CLOSED)
        return t->settled < t->acknowledged;
    if (t->acknowledged < t->sent && now_ns - s->waiting_ns > o->loss_ms * NS_PER_MS) {
        session_fail(b, s,
                     o->has_asks ? "HEARSAY ASK got no reply within --loss-timeout"
                                 : "PUBLISH got no reply within --loss-timeout");
        return true;
    }
    if (n == 0 || p->tried_ns >= p->ends_ns)
        return t->settled < t->sent;
    if (o->rate > 0)
        n = count_due(b, s, p, now_ns < p->ends_ns ? now_ns : p->ends_ns - 1) - sent;
    if (o->rate > 0 || room >= o->window / 2) /* a flood is sent in batches */
        session_publish(b, s, n < room ? n : room);
    return true;
}

/* The time until the next message is due. An overdue message waits for a reply instead. */
static int64_t wait_ns(const struct broadcast *b, int64_t now_ns)
{
    int64_t ns = WAIT_MS * NS_PER_MS;
    for (uint32_t i = 0; b->o->rate > 0 && i < b->publishers_n; i++) {
        int64_t left_ns = session_due_ns(b, &b->publishers[i]) - now_ns;
        ns = left_ns >= 0 && left_ns < ns ? left_ns : ns;
    }
    return ns > WAIT_NS_MIN ? ns : WAIT_NS_MIN;
}

static uint64_t count_unsent(const struct broadcast *b, const struct period *p)
{
    uint64_t n = 0;
    for (uint32_t i = 0; b->o->rate > 0 && i < b->publishers_n; i++) {
        const struct session *s = &b->publishers[i];
        n += count_due(b, s, p, (p->tried_ns < p->ends_ns ? p->tried_ns : p->ends_ns - 1)) -
             (s->tally.sent - s->first);
    }
    return n;
}

static void sample(struct broadcast *b, const struct period *p, int64_t now_ns)
{
    struct histogram_copy all = histogram_read(&b->totals.latency);
    sampler_add(&b->sampler, &b->result, &all, all.total, now_ns);
    struct sample s = b->sampler.latest;
    if (b->o->progress)
        fprintf(stderr, "%-10s %6.1f s %9.0f deliveries/s, p99 %8s\r", p->name, (double)s.at_s,
                (double)s.rate, TIME_TEXT(s.p99_us));
}

/* Resets the rates and latencies. The faults of the warm-up still count. */
static void reset_figures(struct broadcast *b)
{
    for (uint32_t i = 0; i < b->publishers_n; i++)
        b->publishers[i].first = b->publishers[i].tally.sent;
    b->totals.published = b->totals.delivered = 0;
    memset(&b->totals.latency, 0, sizeof(b->totals.latency));
    memset(&b->totals.reach_all, 0, sizeof(b->totals.reach_all));
    memset(&b->totals.confirmation, 0, sizeof(b->totals.confirmation));
    b->result.samples_n = 0;
}

static void run_period(struct broadcast *b, const char *name, uint32_t ms, uint32_t messages)
{
    int64_t now_ns = mono_ns(), sending_ns = now_ns;
    clock_t cpu = clock();
    struct period p = {name, now_ns, now_ns + ms * NS_PER_MS, now_ns,
                       messages > 0 ? messages : UINT64_MAX};
    reset_figures(b);
    b->began_ns = now_ns;
    b->sampler = (struct sampler){.samples = b->samples, .began_ns = now_ns, .last_ns = now_ns};
    for (bool is_busy = true; is_busy; now_ns = mono_ns()) {
        if (is_interrupted || b->sessions_n[SESSION_SUBSCRIBED] == 0)
            p.ends_ns = p.ends_ns <= now_ns ? p.ends_ns : now_ns + 1;
        if (now_ns < p.ends_ns && b->totals.published < p.messages_max)
            sending_ns = now_ns;
        if (now_ns - b->sampler.last_ns >= SAMPLE_MS * NS_PER_MS)
            sample(b, &p, now_ns);
        is_busy = false;
        for (uint32_t i = 0; i < b->publishers_n; i++)
            is_busy |= publish(b, &b->publishers[i], &p, now_ns);
        p.tried_ns = now_ns;
        sessions_wait(b, wait_ns(b, now_ns));
    }
    b->result.counts[N_UNSENT] = count_unsent(b, &p);
    /* The wait for lost messages does not lower the rate. */
    b->result.measured_s =
        (double)((b->heard_ns > sending_ns ? b->heard_ns : sending_ns) - p.began_ns) / 1e9;
    b->result.own_cpu_s = (double)(clock() - cpu) / CLOCKS_PER_SEC;
}

static int measure(struct broadcast *b)
{
    const struct options *o = b->o;
    if (members_connect(b) != 0)
        return 2;
    int64_t until_ns = mono_ns() + o->loss_ms * NS_PER_MS;
    while (b->sessions_n[SESSION_SUBSCRIBING] > 0 && mono_ns() < until_ns && !is_interrupted)
        sessions_wait(b, WAIT_MS * NS_PER_MS);
    for (uint32_t i = 0; i < b->subscribers_n; i++)
        if (b->subscribers[i].state != SESSION_SUBSCRIBED)
            return refuse("%s did not confirm SUBSCRIBE %s", b->subscribers[i].name, b->channel);
    run_period(b, "warming up", o->warmup_ms, 0);
    run_period(b, "measuring", o->duration_ms, o->messages);
    if (o->progress)
        fprintf(stderr, "%*s\r", 60, "");
    return b->totals.published > 0 ? 0 : refuse("no message was published during the measurement");
}

int broadcast_run(const struct options *o)
{
    uint32_t sessions_n = o->publishers + o->subscribers;
    struct broadcast *b = calloc(1, sizeof(*b));
    struct session *sessions = calloc(sessions_n, sizeof(*sessions));
    int status, epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    if (b == NULL || sessions == NULL || epoll_fd < 0) {
        status = refuse("not enough memory or file descriptors");
        goto out;
    }
    b->o = o;
    b->epoll_fd = epoll_fd;
    b->publishers = sessions;
    b->subscribers = sessions + o->publishers;
    /* Several runs may share a cluster. */
    snprintf(b->channel, sizeof(b->channel), "bench:%08x", (uint32_t)mono_ns());
    (void)proc_raise_files(sessions_n + OTHER_FILES);
    status = measure(b);
    for (uint32_t i = 0; i < sessions_n; i++)
        session_close(b, &sessions[i]);
    target_close(&b->target);
    if (status == 0)
        status = summary_write(b);
out:
    if (epoll_fd >= 0)
        close(epoll_fd);
    free(sessions);
    free(b);
    return status;
}
