/* checks.c - the thread that schedules the checks and announces their results. */
#include "checks_int.h"

#include "hearsay/catalog.h"
#include "hearsay/published.h"

#include <poll.h>

enum {
    TIMEOUT_MS = 2000,
    ADDRESS_RETRY_MS = 100, /* a joining node learns its address from the first peer */
    ANNOUNCE_RETRY_MS = 5,
    SLEEP_MAX_MS = 60000,
};

struct check {
    struct hs_conf_service service;
    struct damping damping;
    struct probe probe;
    int64_t next_at, timeout_at; /* monotonic ms */
};

struct hs_checks {
    struct hs_checks_conf conf;
    struct hs_wake wake;
    atomic_bool stop;
    struct hs_lock *lock;
    struct hs_conf_services wanted; /* under the lock */
    struct check v[HS_SERVICES_MAX];
    uint32_t n, interval_ms;
    bool must_announce;
    char lists[2][HS_SERVICES_SIZE]; /* the receiver may still read the last announced list */
    uint32_t free_list;
};

struct hs_checks *hs_checks_create(const struct hs_checks_conf *conf)
{
    struct hs_checks *k = hs_alloc(sizeof(*k));
    if (k == NULL || hs_wake_init(&k->wake) != 0) {
        hs_free(k);
        return NULL;
    }
    k->conf = *conf;
    k->lock = hs_lock_create();
    if (k->lock != NULL)
        return k;
    hs_checks_destroy(k);
    return NULL;
}

void hs_checks_destroy(struct hs_checks *k)
{
    if (k == NULL)
        return;
    for (uint32_t i = 0; i < k->n; i++)
        probe_close(&k->v[i].probe);
    hs_lock_destroy(k->lock);
    hs_wake_fini(&k->wake);
    hs_free(k);
}

void hs_checks_configure(struct hs_checks *k, const struct hs_conf_services *services)
{
    hs_lock_take(k->lock);
    k->wanted = *services;
    hs_lock_release(k->lock);
    hs_wake_force(&k->wake);
}

void hs_checks_stop(struct hs_checks *k)
{
    atomic_store(&k->stop, true);
    hs_wake_force(&k->wake);
}

/* Takes over the state of the same service. An unchanged check also keeps its connection. */
static struct check inherit(struct hs_checks *k, const struct hs_conf_service *s)
{
    struct check c = {.service = *s, .damping.announced = HS_CHECK_PENDING};
    for (struct check *old = k->v; old < k->v + k->n; old++) {
        if (old->service.port != s->port || strcmp(old->service.name, s->name) != 0)
            continue;
        c.damping = old->damping;
        if (old->service.check == s->check && strcmp(old->service.path, s->path) == 0) {
            c.probe = old->probe;
            c.timeout_at = old->timeout_at;
            old->probe.state = PROBE_IDLE;
        }
    }
    return c;
}

static void adopt_services(struct hs_checks *k)
{
    struct check next[HS_SERVICES_MAX];
    hs_wake_clear(&k->wake);
    hs_lock_take(k->lock);
    for (uint32_t i = 0; i < k->wanted.n; i++)
        next[i] = inherit(k, &k->wanted.v[i]);
    for (uint32_t i = 0; i < k->n; i++)
        probe_close(&k->v[i].probe);
    k->n = k->wanted.n;
    k->interval_ms = k->wanted.interval_ms;
    hs_lock_release(k->lock);
    memcpy(k->v, next, k->n * sizeof(next[0]));
    k->must_announce = true;
}

/* A check uses the address that consumers get, so a service that listens elsewhere fails. If this
 * host does not own that address, as behind NAT, the check must not reach the host that does. */
static bool read_address(const struct hs_checks *k, char ip[HS_IP_LEN])
{
    const struct hs_published *p = hs_snapshot_begin(k->conf.snapshot, k->conf.reader);
    bool is_known = p != NULL && (p->topo->has_list || p->topo->nodes[0].ip[0] != '\0');
    if (is_known) {
        const char *announced = hs_catalog_address(p->topo, 0), *local = p->topo->local_ip;
        snprintf(ip, HS_IP_LEN, "%s",
                 hs_address_is_local(announced) ? announced
                 : hs_address_is_local(local)   ? local
                                                : p->topo->lone_ip);
    }
    hs_snapshot_end(k->conf.snapshot, k->conf.reader);
    return is_known;
}

static void log_change(const struct check *c)
{
    char buf[HS_CHECK_ERROR_SIZE];
    if (c->damping.announced == HS_CHECK_PASSED)
        hs_log(HS_LOG_NOTICE, "The service %s on port %u is passing.", c->service.name,
               c->service.port);
    else
        hs_log(HS_LOG_WARNING, "The service %s at %s is failing: %s.", c->service.name,
               c->probe.host, hs_services_error(c->damping.announced, buf));
}

static void advance(struct hs_checks *k, struct check *c, bool is_ready, int64_t now)
{
    char ip[HS_IP_LEN];
    uint16_t result = CHECK_RUNS;
    if (c->probe.state != PROBE_IDLE) {
        result = is_ready ? probe_continue(&c->probe, &c->service) : CHECK_RUNS;
        result = result == CHECK_RUNS && now >= c->timeout_at ? HS_CHECK_TIMED_OUT : result;
    } else if (now >= c->next_at && read_address(k, ip)) {
        c->next_at = now + k->interval_ms;
        c->timeout_at = now + TIMEOUT_MS;
        result = probe_start(&c->probe, &c->service, ip);
    } else if (now >= c->next_at) {
        c->next_at = now + ADDRESS_RETRY_MS;
    }
    if (result == CHECK_RUNS)
        return;
    probe_close(&c->probe);
    if (damping_step(&c->damping, result)) {
        log_change(c);
        k->must_announce = true;
    }
}

static void announce(struct hs_checks *k)
{
    char *list = k->lists[k->free_list];
    list[0] = '\0';
    for (const struct check *c = k->v; c < k->v + k->n; c++) {
        struct hs_service s = {.port = c->service.port, .result = c->damping.announced};
        memcpy(s.name, c->service.name, sizeof(s.name));
        hs_services_append(list, &s);
    }
    k->must_announce = !k->conf.announce(k->conf.ctx, list);
    if (!k->must_announce)
        k->free_list ^= 1;
}

/* fds gets one entry per check, followed by the wake-up descriptor. */
static void wait_for_work(const struct hs_checks *k, struct pollfd *fds)
{
    int64_t now = hs_clock().mono.ms, ms = k->must_announce ? ANNOUNCE_RETRY_MS : SLEEP_MAX_MS;
    for (uint32_t i = 0; i < k->n; i++) {
        const struct check *c = &k->v[i];
        bool is_idle = c->probe.state == PROBE_IDLE;
        int64_t due_ms = (is_idle ? c->next_at : c->timeout_at) - now;
        fds[i] = (struct pollfd){.fd = is_idle ? -1 : c->probe.fd,
                                 .events = c->probe.state == PROBE_READING ? POLLIN : POLLOUT};
        ms = due_ms < ms ? due_ms : ms;
    }
    fds[k->n] = (struct pollfd){.fd = k->wake.fd, .events = POLLIN};
    poll(fds, k->n + 1, ms > 0 ? (int)ms : 0);
}

void hs_checks_run(struct hs_checks *k)
{
    struct pollfd fds[HS_SERVICES_MAX + 1] = {0};
    while (!atomic_load(&k->stop)) {
        wait_for_work(k, fds);
        int64_t now = hs_clock().mono.ms;
        for (uint32_t i = 0; i < k->n; i++)
            advance(k, &k->v[i], fds[i].revents != 0, now);
        if (fds[k->n].revents != 0)
            adopt_services(k);
        if (k->must_announce)
            announce(k);
    }
}
