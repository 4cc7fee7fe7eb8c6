/* measure.c - the phases of a run: form the cluster, open the links, warm up and measure. */
#include "bench.h"

enum {
    KILL_AFTER_MS = 1000, /* of measuring, so that the plot shows a healthy cluster first */
    /* A target that has not connected to any peer by then cannot reach this machine. */
    FIRST_PEER_MS = 15000,
};

struct watch {
    struct bench *b;
    struct result *r;
    struct sampler sampler;
    uint64_t accepted;
};

/* Sleeps in short steps. Returns false if the run was interrupted. */
static bool pause_ms(uint32_t ms)
{
    for (uint32_t step; ms > 0 && !is_interrupted; ms -= step) {
        step = ms < SAMPLE_MS ? ms : SAMPLE_MS;
        sleep_ms(step);
    }
    return !is_interrupted;
}

static void progress(const struct watch *w, const char *what, uint64_t n, uint64_t of)
{
    if (w->b->o->progress) {
        fprintf(stderr, "\r%-9s %10llu of %llu   ", what, (unsigned long long)n,
                (unsigned long long)of);
    }
}

static void see_accepts(struct watch *w)
{
    uint64_t n = count_sum(w->b, N_ACCEPTED);

    if (n - w->accepted > w->r->accept_max)
        w->r->accept_max = n - w->accepted;
    w->accepted = n;
}

/* Waits until a counter reaches n. Returns false after limit_ms, or if interrupted. */
static bool wait_for(struct watch *w, enum count c, uint64_t n, uint32_t limit_ms, const char *what)
{
    int64_t until = mono_ns() + (int64_t)limit_ms * 1000000;
    uint32_t steps = 0;

    while (count_sum(w->b, c) < n) {
        if (mono_ns() > until || !pause_ms(SAMPLE_MS / 10))
            return false;
        if (++steps % 10 == 0) {
            see_accepts(w);
            progress(w, what, count_sum(w->b, c), n);
        }
    }
    see_accepts(w);
    return true;
}

static void latencies(const struct bench *b, struct histogram_copy *h)
{
    *h = (struct histogram_copy){0};
    for (uint32_t i = 0; i < b->workers_n; i++)
        histogram_add(h, &b->workers[i].latency);
}

static void take_sample(struct watch *w)
{
    struct histogram_copy all;

    latencies(w->b, &all);
    sampler_add(&w->sampler, w->r, &all, count_sum(w->b, result_counts(w->b->o, w->r)), mono_ns());
}

static void kill_some(struct bench *b)
{
    for (uint32_t peer = 0; peer < b->world.peers_n; peer++)
        if (b->world.doomed[peer])
            atomic_store(&b->suspected[peer], DEAD);
    atomic_store(&b->killed_at_ns, mono_ns());
}

/* Crashes the peers of --suspect. The target suspects them about a node timeout later. */
static bool await_suspicion(struct watch *w)
{
    struct bench *b = w->b;
    int64_t until = mono_ns() + (2 * (int64_t)b->o->node_timeout_ms + b->o->form_ms) * 1000000;
    struct members m = {0};

    kill_some(b);
    while (m.suspected_n < b->world.killed_n) {
        if (mono_ns() > until || !pause_ms(2 * SAMPLE_MS) || !target_members(&b->target, &m))
            return false;
        progress(w, "suspected", m.suspected_n, b->world.killed_n);
    }
    return true;
}

static void sampling(struct watch *w)
{
    const struct options *o = w->b->o;
    int64_t end = w->sampler.began_ns + (int64_t)o->duration_ms * 1000000;
    bool storm = o->mode == MODE_STORM;

    for (uint32_t steps = 1; mono_ns() < end && pause_ms(SAMPLE_MS); steps++) {
        take_sample(w);
        see_accepts(w);
        if (storm && steps == KILL_AFTER_MS / SAMPLE_MS)
            kill_some(w->b);
        if (storm && steps % 10 == 0 && count_sum(w->b, N_FAILS) == w->b->world.killed_n)
            break;
        if (steps % 10 == 0 && o->progress) {
            fprintf(stderr, "\r%5.1f s  %10.0f /s   p99 %8s   ", (double)w->sampler.latest.at_s,
                    (double)w->sampler.latest.rate, TIME_TEXT(w->sampler.latest.p99_us));
        }
    }
}

/* INFO can be slow under load, so the counters are read after each reply. */
static void measure(struct watch *w)
{
    struct bench *b = w->b;
    struct result *r = w->r;
    struct usage before = {0}, after = {0};
    uint64_t counts[COUNTS], cpu[THREADS_MAX + 1];
    bool has_before = target_usage(&b->target, &before);
    double own = proc_own_cpu_s(), busy = proc_busy_s();

    for (uint32_t c = 0; c < COUNTS; c++)
        counts[c] = count_sum(b, (enum count)c);
    for (uint32_t i = 0; i < b->workers_n; i++)
        cpu[i] = atomic_load(&b->workers[i].counts[N_CPU_NS]);
    w->sampler.began_ns = w->sampler.last_ns = mono_ns();
    w->sampler.last_n = counts[result_counts(b->o, r)];
    atomic_store(&b->phase, PHASE_MEASURE);
    sampling(w);
    if (!target_usage(&b->target, &after) || !has_before)
        after = before;
    r->measured_s = (double)(mono_ns() - w->sampler.began_ns) / 1e9;
    for (uint32_t c = 0; c < COUNTS; c++)
        r->counts[c] = count_sum(b, (enum count)c) - counts[c];
    for (uint32_t i = 0; i < b->workers_n; i++) {
        double share = (double)(atomic_load(&b->workers[i].counts[N_CPU_NS]) - cpu[i]) / 1e9;
        r->busiest = share / r->measured_s > r->busiest ? share / r->measured_s : r->busiest;
    }
    result_set_usage(r, &before, &after, proc_own_cpu_s() - own, proc_busy_s() - busy);
}

static int refuse_unreachable(const struct bench *b)
{
    const struct endpoints *e = &b->endpoints;
    union address first = endpoint_address(e, 0);
    char ip[HS_IP_LEN];

    if (count_sum(b, N_TLS_FAILED) > 0) {
        return refuse("TLS handshakes on the bus failed. The certificate of --cert must be valid "
                      "for servers as well as for clients. See the target's log.");
    }
    return refuse("the target did not connect to any peer. It must be able to reach %s, ports %u "
                  "to %u, without address translation. Check firewalls and the target's log.",
                  address_ip(&first, ip), endpoint_port(e, 0), endpoint_port(e, e->peers_n - 1));
}

/* A sparse target connects to few peers, so its own count shows which peers it knows. Topology
 * replies also need that count, because a target shows a peer only some time after it connects. */
static uint64_t wait_for_members(struct watch *w, uint32_t limit_ms)
{
    struct bench *b = w->b;
    int64_t until = mono_ns() + (int64_t)limit_ms * 1000000;
    uint64_t known = 0;

    if (!b->o->is_overlay && b->o->mode != MODE_TOPOLOGY) {
        (void)wait_for(w, N_FORMED, b->o->peers, limit_ms, "joined");
        return count_sum(b, N_FORMED);
    }
    while (known < b->o->peers && mono_ns() < until && pause_ms(SAMPLE_MS / 10)) {
        const char *info = TARGET_CALL(&b->target, "CLUSTER", "INFO");
        known = info == NULL ? 0 : (uint64_t)info_number(info, "cluster_size");
    }
    see_accepts(w);
    return known;
}

static int form(struct watch *w)
{
    struct bench *b = w->b;
    struct usage before = {0}, after = {0};
    uint32_t limit_ms = b->o->form_ms;
    int64_t from = mono_ns();

    (void)target_usage(&b->target, &before);
    if (!wait_for(w, N_FORMED, 1, limit_ms < FIRST_PEER_MS ? limit_ms : FIRST_PEER_MS, "joined"))
        return is_interrupted ? 2 : refuse_unreachable(b);
    w->r->formed = wait_for_members(w, limit_ms);
    w->r->form_s = (double)(mono_ns() - from) / 1e9;
    if (w->r->formed < b->o->peers) {
        return is_interrupted
                   ? 2
                   : refuse("the target joined only %llu of %u peers in time. "
                            "Check its log, cluster-nodes-max, its descriptor limit and firewalls.",
                            (unsigned long long)w->r->formed, b->o->peers);
    }
    if (target_usage(&b->target, &after))
        w->r->form_cpu_s = after.cpu_s - before.cpu_s;
    atomic_store(&b->phase, PHASE_LINK);
    if (!wait_for(w, N_LINKED, b->o->links, limit_ms, "linked"))
        return is_interrupted ? 2 : refuse("the target did not reply on every link. See its log.");
    w->r->linked = count_sum(b, N_LINKED);
    return 0;
}

int measure_run(struct bench *b, struct result *r, struct sample *samples)
{
    struct histogram_copy last = {0};
    struct watch w = {.b = b, .r = r, .sampler.samples = samples};

    if (form(&w) != 0)
        return 2;
    if (b->o->suspect_percent > 0 && !await_suspicion(&w))
        return is_interrupted ? 2 : refuse("the target did not suspect the crashed peers in time");
    if (b->o->mode != MODE_JOIN)
        atomic_store(&b->phase, PHASE_WARM);
    /* In join mode, this pause lets the workers check the target's last messages. */
    if (pause_ms(b->o->warmup_ms) && b->o->mode != MODE_JOIN)
        measure(&w);
    latencies(b, &last);
    result_set_latencies(r, &last);
    last = (struct histogram_copy){0};
    for (uint32_t i = 0; i < b->workers_n; i++)
        histogram_add(&last, &b->workers[i].lateness);
    r->late_p999_us = histogram_quantile(&last, 0.999) / 1000;
    r->late_max_us = histogram_quantile(&last, 1) / 1000;
    return is_interrupted ? 2 : 0;
}
