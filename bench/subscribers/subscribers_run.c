/* subscribers_run.c - the phases of subscribers mode: connect, warm up, measure, drain. */
#include "subscribers.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

enum { OTHER_FILES = 32 };

static void send_for(struct fanout *f, const char *phase, uint32_t ms, struct result *r,
                     struct sample *samples)
{
    int64_t now_ns = mono_ns();
    struct sampler s = {
        .samples = samples, .last = readers_latency(f), .began_ns = now_ns, .last_ns = now_ns};

    s.last_n = s.last.total;
    r->samples_n = 0;
    while (now_ns < s.began_ns + ms * NS_PER_MS && f->failed_n == 0 && !is_interrupted) {
        reader_wait(&f->readers[0], publishers_send(f, now_ns));
        now_ns = mono_ns();
        if (now_ns - s.last_ns < SAMPLE_MS * NS_PER_MS)
            continue;
        struct histogram_copy all = readers_latency(f);

        sampler_add(&s, r, &all, all.total, now_ns);
        if (f->o->progress)
            fprintf(stderr, "%-10s %6.1f s %9.0f deliveries/s, p99 %8s\r", phase,
                    (double)s.latest.at_s, (double)s.latest.rate, TIME_TEXT(s.latest.p99_us));
    }
}

static void measure(struct fanout *f, struct result *r, struct sample *samples)
{
    struct usage before = {0}, after = {0};

    r->target_known = target_usage(&f->target, &before);
    double own_s = proc_own_cpu_s(), busy_s = proc_busy_s();
    double cpu_s[THREADS_MAX] = {0};

    for (uint32_t ix = 0; ix < f->readers_n; ix++)
        cpu_s[ix] = reader_cpu_s(&f->readers[ix]);
    int64_t began_ns = mono_ns();
    uint64_t accepted_n = publishers_sum(f, began_ns).accepted_n;
    struct histogram_copy warmup = readers_latency(f);

    send_for(f, "measuring", f->o->duration_ms, r, samples);
    struct histogram_copy latency = readers_latency(f);
    struct publisher_totals totals = publishers_sum(f, mono_ns());

    r->measured_s = (double)(mono_ns() - began_ns) / 1e9;
    for (uint32_t ix = 0; ix < f->readers_n; ix++)
        r->busiest = fmax(r->busiest, (reader_cpu_s(&f->readers[ix]) - cpu_s[ix]) / r->measured_s);
    r->target_known = r->target_known && target_usage(&f->target, &after);
    result_set_usage(r, &before, r->target_known ? &after : &before, proc_own_cpu_s() - own_s,
                     proc_busy_s() - busy_s);
    r->rss_kb = after.rss_kb;
    r->peak_kb = after.peak_kb;
    histogram_subtract(&latency, &warmup);
    result_set_latencies(r, &latency);
    r->counts[N_PUBLISHED] = latency.total;
    r->counts[N_MESSAGES] = totals.accepted_n - accepted_n;
    r->counts[N_UNSENT] = totals.unsent_n;
}

/* Returns the number of lost deliveries. A backlog is no loss, so any progress extends the wait. */
static uint64_t drain(struct fanout *f)
{
    uint64_t progress_n = 0;

    for (int64_t progress_ns = mono_ns(); f->failed_n == 0 && !is_interrupted;) {
        int64_t now_ns = mono_ns();
        reader_wait(&f->readers[0], NS_PER_MS);
        struct publisher_totals t = publishers_sum(f, now_ns);

        if (t.awaited_n + t.unanswered_n == 0)
            break;
        if (t.passed_n + t.accepted_n != progress_n)
            progress_ns = now_ns;
        progress_n = t.passed_n + t.accepted_n;
        if (now_ns - progress_ns <= f->o->loss_ms * NS_PER_MS)
            continue;
        if (t.unanswered_n == 0)
            return t.awaited_n;
        fanout_fail(f, "publisher", "PUBLISH got no reply within --loss-timeout");
    }
    return 0;
}

static int benchmark(struct fanout *f, struct result *r, struct sample *samples)
{
    const struct options *o = f->o;
    uint32_t files_n = o->subscribers + o->publishers + o->threads + OTHER_FILES;
    int64_t began_ns = mono_ns();

    if (target_attach(&f->target, o) != 0)
        return 2;
    target_describe(&f->target, r);
    if (proc_raise_files(files_n) < files_n)
        return refuse("this tool needs %u file descriptors. Raise the limit (ulimit -n), or use "
                      "fewer --subscribers.",
                      files_n);
    memcpy(mempcpy(f->tail, o->payload, o->payload_len - BROADCAST_PAYLOAD_MIN), "\r\n", 3);
    for (uint32_t ix = 0; ix < o->channels; ix++) /* several runs may share a server */
        inbox_channel_init(&f->channels[ix], (uint32_t)began_ns, ix, o->payload_len);
    if (readers_open(f) != 0 || publishers_open(f) != 0)
        return 2;
    f->began_ns = mono_ns();
    r->form_s = (double)(f->began_ns - began_ns) / 1e9;
    r->is_from_info = f->target.pid == 0;
    send_for(f, "warming up", o->warmup_ms, r, samples);
    if (f->failed_n == 0 && !is_interrupted)
        measure(f, r, samples);
    r->clients.lost_n = drain(f);
    if (o->progress)
        fprintf(stderr, "%*s\r", 60, "");
    return publishers_sum(f, f->began_ns).accepted_n > 0 ? 0 : refuse("no message was published");
}

static int count_faults(const struct fanout *f, struct result *r)
{
    for (uint32_t ix = 0; ix < f->readers_n; ix++) {
        r->clients.lost_n += f->readers[ix].group.skipped_n;
        r->clients.out_of_order_n += f->readers[ix].group.out_of_order_n;
    }
    r->clients.failed_n = f->failed_n;
    r->faults = r->clients.lost_n + r->clients.out_of_order_n + r->clients.failed_n;
    r->is_complete = true;
    return r->faults > 0;
}

int subscribers_run(const struct options *o, struct result *r, struct sample *samples)
{
    struct fanout f = {.o = o,
                       .channels = calloc(o->channels, sizeof(*f.channels)),
                       .subscribers = calloc(o->subscribers, sizeof(*f.subscribers)),
                       .publishers = calloc(o->publishers, sizeof(*f.publishers)),
                       .readers = calloc(o->threads, sizeof(*f.readers)),
                       .tail = malloc(o->payload_len)};
    int status;

    *r = (struct result){0};
    if (f.channels == NULL || f.subscribers == NULL || f.publishers == NULL || f.readers == NULL ||
        f.tail == NULL) {
        status = refuse("not enough memory");
        goto out;
    }
    status = benchmark(&f, r, samples);
    readers_close(&f);
    for (uint32_t ix = 0; ix < o->publishers; ix++)
        pipeline_close(&f.publishers[ix].pipeline);
    target_close(&f.target);
    if (status == 0)
        status = count_faults(&f, r);
out:
    free(f.channels);
    free(f.subscribers);
    free(f.publishers);
    free(f.readers);
    free(f.tail);
    return status;
}
