/* events.c - the thread: a look at each published view, at its own pace. */
#include "events_int.h"

#include "hearsay/published.h"
#include "hearsay/tls.h"

#include <string.h>

static const char *const counter_names[EVENTS_COUNTERS_N] = {
#define X(name) [EVENTS_##name] = #name,
    EVENTS_COUNTERS(X)
#undef X
};

static const char *const condition_names[2 * HS_CONDITIONS] = {
#define CONDITION(problem, event, counter, ...) counter, counter "_now",
#include "hearsay/problems.def"
};

uint32_t hs_events_counters_n(void)
{
    return EVENTS_COUNTERS_N + 2 * HS_CONDITIONS;
}

const char *hs_events_counter_name(uint32_t i)
{
    HS_ASSERT(i < hs_events_counters_n());
    return i < EVENTS_COUNTERS_N ? counter_names[i] : condition_names[i - EVENTS_COUNTERS_N];
}

uint64_t hs_events_counter(const struct hs_events *w, uint32_t i)
{
    HS_ASSERT(i < hs_events_counters_n());
    if (i < EVENTS_COUNTERS_N)
        return atomic_load_explicit(&w->counters[i], memory_order_relaxed);
    i -= EVENTS_COUNTERS_N;
    return atomic_load_explicit(i % 2 == 0 ? &w->begun[i / 2] : &w->now[i / 2],
                                memory_order_relaxed);
}

/* ---- life ---- */

struct hs_events *hs_events_create(const struct hs_events_conf *conf)
{
    struct hs_events *w = hs_reserve(sizeof(*w));
    if (w == NULL)
        return NULL;
    w->conf = *conf;
    w->wake.fd = -1;
    w->look_lock = hs_lock_create();
    w->was = hs_reserve(conf->nodes_max * sizeof(w->was[0]));
    w->is = hs_reserve(conf->nodes_max * sizeof(w->is[0]));
    w->buckets = hs_reserve((4 * (size_t)conf->nodes_max + 16) * sizeof(w->buckets[0]));
    w->timeline = timeline_create(conf->nodes_max);
    /* Microseconds of the clock: more than a run before could have told. */
    uint64_t before_first = (uint64_t)hs_clock().wall.ms * 1000;
    w->announced = before_first;
    bool ok = journal_init(&w->journal, before_first) && w->was != NULL && w->is != NULL &&
              w->buckets != NULL && w->timeline != NULL && w->look_lock != NULL &&
              hs_wake_init(&w->wake) == 0;
    if (!ok) {
        hs_events_destroy(w);
        return NULL;
    }
    return w;
}

void hs_events_destroy(struct hs_events *w)
{
    if (w == NULL)
        return;
    if (w->wake.fd >= 0)
        hs_wake_fini(&w->wake);
    journal_fini(&w->journal);
    timeline_destroy(w->timeline);
    hs_lock_destroy(w->look_lock);
    hs_published_drop(w->seen);
    hs_free(w->was);
    hs_free(w->is);
    hs_free(w->buckets);
    hs_free(w);
}

struct hs_wake *hs_events_wake(struct hs_events *w)
{
    return &w->wake;
}

void hs_events_stop(struct hs_events *w)
{
    atomic_store(&w->stop, true);
    hs_wake_force(&w->wake);
}

/* ---- a look ---- */

void hs_events_asked_for_data(struct hs_events *w)
{
    atomic_store_explicit(&w->asked_for_data_ms, hs_clock().mono.ms, memory_order_relaxed);
}

void events_tell_differences(struct hs_events *w, const struct look *k)
{
    if (k->old->version == k->new->version) {
        events_moving(w, k);
    } else {
        events_match(w, k);
        events_diff(w, k);
    }
}

void events_look(struct hs_events *w, const struct look *k)
{
    HS_ASSERT(k->new->nodes_n <= w->conf.nodes_max);
    EVENTS_COUNT(w, looks);
    timeline_look(w, k); /* before the events, whose readers may ask about their moments */
    if (k->old != NULL && k->old != k->new)
        events_tell_differences(w, k);
    /* That search visits every node, so the patches of a large fleet share it. */
    if (k->new->is_patch && k->new->nodes_n > EVENTS_CHECK_NODES_MIN && k->old != NULL &&
        k->old->clones_n == k->new->clones_n && k->now.mono.ms < w->check_ms)
        return;
    w->check_ms = k->now.mono.ms + k->new->nodes_n / EVENTS_CHECK_NODES_PER_MS;
    events_check(w, k);
}

static int64_t clock_ms(void)
{
    return hs_clock().mono.ms;
}

/* The caller drops it. NULL before the first publication. */
static const struct hs_published *keep(const struct hs_events *w, struct hs_snapshot *snapshot)
{
    const struct hs_published *p = hs_snapshot_begin(snapshot, w->conf.reader);
    if (p != NULL)
        hs_published_keep(p);
    hs_snapshot_end(snapshot, w->conf.reader);
    return p;
}

static uint64_t version_of(const struct hs_events *w, struct hs_snapshot *snapshot)
{
    if (snapshot == NULL)
        return 0;
    const struct hs_published *p = hs_snapshot_begin(snapshot, w->conf.reader);
    uint64_t version = p != NULL ? p->version + 1 : 0;
    hs_snapshot_end(snapshot, w->conf.reader);
    return version;
}

/* Grows with each publication to either snapshot. */
static uint64_t publications(const struct hs_events *w)
{
    return version_of(w, w->conf.snapshot) + version_of(w, w->conf.monitored);
}

void events_wake_listeners(struct hs_events *w)
{
    uint64_t newest = hs_events_newest(w);
    if (atomic_exchange(&w->announced, newest) != newest)
        w->conf.told(w->conf.told_ctx);
}

void events_remember(struct hs_events *w, const struct hs_published *p)
{
    hs_published_keep(p);
    hs_published_drop(w->seen);
    w->seen = p;
}

/* `own` describes this node, and `cluster` is what the events are about. Without `monitor` they
 * are the same publication. */
static void compare(struct hs_events *w, const struct hs_published *own,
                    const struct hs_published *cluster)
{
    /* A monitor that knows no cluster has not seen nodes leave, and the first cluster that it
     * finds is a baseline, not a recovery. */
    bool is_empty = cluster->topo->nodes_n == 0;
    struct look k = {
        .old = w->seen != NULL && !is_empty ? w->seen->topo : NULL,
        .new = cluster->topo,
        .now = hs_clock(),
        .timeout_ms = cluster->conf.node_timeout_ms,
        .has_dashboard = own->conf.metrics_port != 0,
        .is_outdated = cluster->is_outdated,
        .watches_only = hs_conf_watches_only(&own->conf),
        .asked_for_data_ms = atomic_load_explicit(&w->asked_for_data_ms, memory_order_relaxed),
        .certificate_end_s = w->conf.tls != NULL ? hs_tls_active_dates(w->conf.tls).end_s : 0,
        .save_error = own->save_error,
        .troubles = own->troubles,
        .save_failures = own->save_failures,
    };
    if (w->conf.tls != NULL)
        k.refusals_n = hs_tls_refusals(w->conf.tls, k.refusals);
    events_look(w, &k);
    if (!is_empty)
        events_remember(w, cluster);
}

static void take_a_look(struct hs_events *w)
{
    int64_t from = clock_ms(), cpu_from = hs_clock_cpu_ns();
    uint64_t published = publications(w);
    if (published == w->looked_at)
        return;
    w->looked_at = published;
    hs_lock_take(w->look_lock); /* first, or the owner could overtake the kept view */
    const struct hs_published *own = keep(w, w->conf.snapshot);
    const struct hs_published *monitored =
        w->conf.monitored != NULL ? keep(w, w->conf.monitored) : NULL;
    const struct hs_published *cluster = w->conf.monitored != NULL ? monitored : own;
    if (own != NULL && cluster != NULL)
        compare(w, own, cluster);
    hs_lock_release(w->look_lock);
    /* A fleet's next snapshot waits for this thread, and its owner sets the pace. */
    int64_t pace = cluster != NULL && cluster->topo->is_fleet ? 0 : EVENTS_PACE;
    hs_published_drop(own);
    hs_published_drop(monitored);
    events_wake_listeners(w);
    int64_t to = clock_ms();
    /* A second without a core must not cost twenty without events. */
    w->next_ms = to + pace * (hs_clock_cpu_ns() - cpu_from) / 1000000;
    if ((uint64_t)(to - from) > atomic_load(&w->counters[EVENTS_look_ms_max]))
        atomic_store(&w->counters[EVENTS_look_ms_max], (uint64_t)(to - from));
}

static bool has_work(struct hs_events *w)
{
    return publications(w) != w->looked_at || atomic_load(&w->stop);
}

void hs_events_run(struct hs_events *w)
{
    while (!atomic_load(&w->stop)) {
        int64_t wait_ms = w->next_ms - clock_ms();
        if (wait_ms <= 0)
            take_a_look(w);
        events_wake_listeners(w); /* for events from other threads */
        hs_doze_begin(&w->wake.doze);
        if (wait_ms > 0)
            hs_wake_wait(&w->wake, (int)wait_ms);
        else if (!has_work(w))
            hs_wake_wait(&w->wake, EVENTS_REST_MS);
        hs_doze_end(&w->wake.doze);
    }
}
