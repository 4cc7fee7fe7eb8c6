/* monitor.c - the monitor's thread: one poll() over its few connections. */
#include "monitor_int.h"

#include "hearsay/events.h"
#include "hearsay/retry.h"

#include <poll.h>
#include <string.h>

enum {
    PUBLISH_MS = 1000, /* if only times and counters have changed */
    BUSY_STEP_MS = 5,  /* while a lookup or a poll ahead of its turn is pending */
    SEARCH_STEP_MS = 50,
    REPLY_BYTES_PER_NODE = 1024,
    REPLY_BYTES_MIN = 2 << 20, /* every slot open, or in a range of its own */
};

_Static_assert(offsetof(struct hs_monitor, shared) == 0, "shared.c casts to it");

static void init_sources(struct hs_monitor *m)
{
    const struct hs_conf *c = &m->own.conf;
    m->sources_n = SEATS + c->monitor_n;
    for (uint32_t i = 0; i < m->sources_n; i++) {
        m->sources[i].seed = i >= SEATS ? &c->monitor[i - SEATS] : NULL;
        hs_session_init(&m->sources[i].session,
                        REPLY_BYTES_MIN + (size_t)c->nodes_max * REPLY_BYTES_PER_NODE);
    }
}

struct hs_monitor *hs_monitor_create(const struct hs_monitor_conf *conf)
{
    uint64_t seed = (uint64_t)hs_clock_ns();
    HS_ASSERT(conf->conf->monitor_n > 0);
    struct hs_monitor *m = hs_reserve(sizeof(*m));
    if (m == NULL)
        return NULL;
    m->wiring = *conf;
    m->now = hs_clock();
    m->started_at = m->now.mono;
    hs_conf_copy(&m->own.conf, conf->conf);
    m->own.started_ms = m->now.wall.ms;
    m->own.started_at = m->now.mono;
    hs_prng_seed(&m->panel.random, seed); /* guards are to choose different servers */
    init_sources(m);
    m->shared.lock = hs_lock_create();
    if (hs_wake_init(&m->shared.wake) != 0 || m->shared.lock == NULL ||
        !resolver_init(&m->resolver, 2 * m->own.conf.nodes_max + HS_JOIN_MAX) ||
        !publish_snapshot(m)) {
        hs_monitor_destroy(m);
        return NULL;
    }
    problems_update(m);
    return m;
}

void hs_monitor_destroy(struct hs_monitor *m)
{
    if (m == NULL)
        return;
    for (uint32_t i = 0; i < m->sources_n; i++)
        source_close(&m->sources[i]);
    view_destroy(m->known);
    view_destroy(m->settings.zones);
    resolver_fini(&m->resolver);
    hs_wake_fini(&m->shared.wake);
    hs_lock_destroy(m->shared.lock);
    hs_free(m);
}

void hs_monitor_stop(struct hs_monitor *m, hs_mono deadline)
{
    m->deadline = deadline;
    atomic_store(&m->stop, true);
    hs_wake_force(&m->shared.wake);
}

static bool has_same_login(const struct hs_conf *a, const struct hs_conf *b)
{
    return strcmp(a->guard_auth_user, b->guard_auth_user) == 0 &&
           strcmp(a->guard_auth_pass, b->guard_auth_pass) == 0;
}

/* The owner wakes only the monitor, which passes that on to the event thread. */
static void read_own_snapshot(struct hs_monitor *m)
{
    const struct hs_published *p = hs_snapshot_begin(m->wiring.snapshot, m->wiring.reader);
    bool is_new = p != NULL && p->version != m->own.version;
    bool is_login_new = is_new && !has_same_login(&p->conf, &m->own.conf);
    if (is_new) {
        m->is_stale = m->is_stale || p->conf_n != m->own.conf_n || m->own.version == 0;
        publish_copy(&m->own, p);
    }
    hs_snapshot_end(m->wiring.snapshot, m->wiring.reader);
    if (is_new)
        hs_wake_post(hs_events_wake(m->wiring.watch));
    if (!is_login_new)
        return;
    m->settings.denied_at = m->panel.refused_at = (hs_mono){0};
    for (uint32_t i = 0; i < m->sources_n; i++) {
        source_close(&m->sources[i]);
        m->sources[i].failed_at = (hs_mono){0};
    }
}

static void serve(struct hs_monitor *m, struct source *s, short revents)
{
    struct view *v = NULL;
    enum outcome outcome = source_step(m, s, revents, &v);
    if (outcome == OUTCOME_NONE || (outcome == OUTCOME_VIEW && follow_view(m, s, v)))
        return;
    if (s->seed != NULL)
        seeds_failed(m, s);
    else
        panel_failed(m, s);
}

static int sleep_ms(const struct hs_monitor *m)
{
    bool is_busy = resolver_is_busy(&m->resolver);
    for (uint32_t i = 0; i < m->sources_n; i++)
        is_busy = is_busy || (m->sources[i].is_wanted && m->sources[i].state == SOURCE_IDLE);
    if (is_busy)
        return BUSY_STEP_MS;
    if (m->state != HS_MONITOR_FOLLOWING)
        return SEARCH_STEP_MS;
    int64_t left_ms = panel_interval_ms(m) - monitor_since(m, m->panel.polled_at);
    return left_ms > 0 ? (int)left_ms : 0;
}

static void wait_and_serve(struct hs_monitor *m)
{
    struct pollfd fds[SOURCES + 1];
    struct hs_wake *wake = &m->shared.wake;
    for (uint32_t i = 0; i < m->sources_n; i++)
        fds[i] = (struct pollfd){m->sources[i].session.transport.fd,
                                 hs_transport_events(&m->sources[i].session.transport), 0};
    fds[m->sources_n] = (struct pollfd){wake->fd, POLLIN, 0};
    hs_retry_poll(fds, m->sources_n + 1, sleep_ms(m));
    if (fds[m->sources_n].revents != 0)
        hs_wake_clear(wake);
    /* Never lowered, so that a post during the iteration wakes the next one. */
    hs_doze_begin(&wake->doze);
    m->now = hs_clock();
    for (uint32_t i = 0; i < m->sources_n; i++)
        serve(m, &m->sources[i], fds[i].revents);
}

static void step(struct hs_monitor *m)
{
    struct shared *shared = &m->shared;
    read_own_snapshot(m);
    if (resolver_step(&m->resolver, m->now.mono))
        m->is_stale = true;
    follow_step(m);
    hs_lock_take(shared->lock);
    struct refreshes refreshes = shared->refreshes;
    shared->refreshes.ids_n = 0;
    shared->refreshes.any = false;
    shared->answered_at = m->answered_at.ms;
    hs_lock_release(shared->lock);
    panel_step(m, &refreshes);
    seeds_step(m);
    if (m->is_stale || monitor_since(m, m->published_at) >= PUBLISH_MS) {
        m->is_stale = !publish_snapshot(m);
        problems_update(m);
    }
    state_file_step(m);
}

void hs_monitor_run(struct hs_monitor *m)
{
    state_file_load(m);
    m->now = hs_clock();
    m->started_at = m->now.mono;
    while (!atomic_load(&m->stop)) {
        step(m);
        wait_and_serve(m);
    }
    state_file_finish(m);
}
