/* events.c - the thread: a look at each published view, at its own pace.
 */
#include "events_int.h"

#include "hearsay/published.h"
#include "hearsay/tls.h"

#include <string.h>

static const char *const counter_names[WATCH_COUNTERS_N] = {
#define X(name) [WATCH_##name] = #name,
    WATCH_COUNTERS(X)
#undef X
};

static const char *const condition_names[2 * WATCH_CONDITION_KINDS] = {
    "split",
    "split_now",
    "equal_epochs",
    "equal_epochs_now",
    "sub_replica",
    "sub_replica_now",
    "foreign",
    "foreign_now",
    "twin",
    "twin_now",
    "one_way",
    "one_way_now",
    "tls_refused",
    "tls_refused_now",
    "follower",
    "follower_now",
    "disk",
    "disk_now",
    "certificate_ends",
    "certificate_ends_now",
    "certificate_expired",
    "certificate_expired_now",
};

uint32_t hs_watch_counters_n(void)
{
    return WATCH_COUNTERS_N + 2 * WATCH_CONDITION_KINDS;
}

const char *hs_watch_counter_name(uint32_t i)
{
    HS_ASSERT(i < hs_watch_counters_n());
    return i < WATCH_COUNTERS_N ? counter_names[i] : condition_names[i - WATCH_COUNTERS_N];
}

uint64_t hs_watch_counter(const struct hs_watch *w, uint32_t i)
{
    HS_ASSERT(i < hs_watch_counters_n());
    if (i < WATCH_COUNTERS_N)
        return atomic_load_explicit(&w->counters[i], memory_order_relaxed);
    i -= WATCH_COUNTERS_N;
    return atomic_load_explicit(i % 2 == 0 ? &w->begun[i / 2] : &w->now[i / 2],
                                memory_order_relaxed);
}

/* ---- life ---- */

struct hs_watch *hs_watch_create(const struct hs_watch_conf *conf)
{
    struct hs_watch *w = hs_reserve(sizeof(*w));
    if (w == NULL)
        return NULL;
    w->conf = *conf;
    w->wake.fd = -1;
    w->was = hs_reserve(conf->nodes_max * sizeof(w->was[0]));
    w->is = hs_reserve(conf->nodes_max * sizeof(w->is[0]));
    w->buckets = hs_reserve((4 * (size_t)conf->nodes_max + 16) * sizeof(w->buckets[0]));
    /* Microseconds of the clock: more than a run before could have told. */
    uint64_t before_first = (uint64_t)hs_clock().wall.ms * 1000;
    w->announced = before_first;
    bool ok = journal_init(&w->journal, before_first) && w->was != NULL && w->is != NULL &&
              w->buckets != NULL && hs_wake_init(&w->wake) == 0;
    if (!ok) {
        hs_watch_destroy(w);
        return NULL;
    }
    return w;
}

void hs_watch_destroy(struct hs_watch *w)
{
    if (w == NULL)
        return;
    if (w->wake.fd >= 0)
        hs_wake_fini(&w->wake);
    journal_fini(&w->journal);
    hs_published_drop(w->seen);
    hs_free(w->was);
    hs_free(w->is);
    hs_free(w->buckets);
    hs_free(w);
}

struct hs_wake *hs_watch_wake(struct hs_watch *w)
{
    return &w->wake;
}

void hs_watch_stop(struct hs_watch *w)
{
    atomic_store(&w->stop, true);
    hs_wake_force(&w->wake);
}

/* ---- a look ---- */

void hs_watch_asked_for_data(struct hs_watch *w)
{
    atomic_store_explicit(&w->asked_for_data_ms, hs_clock().mono.ms, memory_order_relaxed);
}

void watch_look(struct hs_watch *w, const struct look *k)
{
    HS_ASSERT(k->new->nodes_n <= w->conf.nodes_max);
    WATCH_COUNT(w, looks);
    if (k->old != NULL && k->old->version == k->new->version) {
        watch_moving(w, k);
    } else if (k->old != NULL) {
        watch_match(w, k);
        watch_diff(w, k);
    }
    watch_check(w, k);
}

static int64_t clock_ms(void)
{
    return hs_clock().mono.ms;
}

/* The caller drops it. NULL before the first publication. */
static const struct hs_published *keep(const struct hs_watch *w, struct hs_snapshot *snapshot)
{
    const struct hs_published *p = hs_snapshot_begin(snapshot, w->conf.reader);
    if (p != NULL)
        hs_published_keep(p);
    hs_snapshot_end(snapshot, w->conf.reader);
    return p;
}

static uint64_t version_of(const struct hs_watch *w, struct hs_snapshot *snapshot)
{
    if (snapshot == NULL)
        return 0;
    const struct hs_published *p = hs_snapshot_begin(snapshot, w->conf.reader);
    uint64_t version = p != NULL ? p->version + 1 : 0;
    hs_snapshot_end(snapshot, w->conf.reader);
    return version;
}

/* Grows with each publication to either snapshot. */
static uint64_t publications(const struct hs_watch *w)
{
    return version_of(w, w->conf.snapshot) + version_of(w, w->conf.monitored);
}

static void wake_listeners(struct hs_watch *w)
{
    uint64_t newest = hs_watch_newest(w);
    if (newest == w->announced)
        return;
    w->announced = newest;
    w->conf.told(w->conf.told_ctx);
}

/* `own` describes this node, and `cluster` is what the events are about. Without `monitor` they
 * are the same publication. */
static void compare(struct hs_watch *w, const struct hs_published *own,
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
        .watches_only = hs_conf_watches_only(&own->conf),
        .asked_for_data_ms = atomic_load_explicit(&w->asked_for_data_ms, memory_order_relaxed),
        .certificate_end_s = w->conf.tls != NULL ? hs_tls_end_s(w->conf.tls) : 0,
        .save_error = own->save_error,
        .save_failures = own->save_failures,
    };
    if (w->conf.tls != NULL)
        k.refusals_n = hs_tls_refusals(w->conf.tls, k.refusals);
    watch_look(w, &k);
    if (is_empty)
        return;
    hs_published_keep(cluster);
    hs_published_drop(w->seen);
    w->seen = cluster;
}

static void take_a_look(struct hs_watch *w)
{
    int64_t from = clock_ms(), cpu_from = hs_clock_cpu_ns();
    uint64_t published = publications(w);
    if (published == w->looked_at)
        return;
    w->looked_at = published;
    const struct hs_published *own = keep(w, w->conf.snapshot);
    const struct hs_published *monitored =
        w->conf.monitored != NULL ? keep(w, w->conf.monitored) : NULL;
    const struct hs_published *cluster = w->conf.monitored != NULL ? monitored : own;
    if (own != NULL && cluster != NULL)
        compare(w, own, cluster);
    hs_published_drop(own);
    hs_published_drop(monitored);
    wake_listeners(w);
    int64_t to = clock_ms();
    /* A second without a core must not cost twenty without events. */
    w->next_ms = to + WATCH_PACE * (hs_clock_cpu_ns() - cpu_from) / 1000000;
    if ((uint64_t)(to - from) > atomic_load(&w->counters[WATCH_look_ms_max]))
        atomic_store(&w->counters[WATCH_look_ms_max], (uint64_t)(to - from));
}

static bool has_work(struct hs_watch *w)
{
    return publications(w) != w->looked_at || atomic_load(&w->stop);
}

void hs_watch_run(struct hs_watch *w)
{
    while (!atomic_load(&w->stop)) {
        int64_t wait_ms = w->next_ms - clock_ms();
        if (wait_ms <= 0)
            take_a_look(w);
        wake_listeners(w); /* for events from other threads */
        hs_doze_begin(&w->wake.doze);
        if (wait_ms > 0)
            hs_wake_wait(&w->wake, (int)wait_ms);
        else if (!has_work(w))
            hs_wake_wait(&w->wake, WATCH_REST_MS);
        hs_doze_end(&w->wake.doze);
    }
}
