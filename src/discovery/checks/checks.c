/* checks.c - the thread that schedules the checks and announces their results. */
#include "checks_int.h"

#include "hearsay/catalog.h"
#include "hearsay/published.h"

enum {
    TIMEOUT_MS = 2000,
    ADDRESS_RETRY_MS = 100, /* a joining node learns its address from the first peer */
    OWNER_RETRY_MS = 1,     /* while the owner has not accepted or published an announcement */
    MEMORY_RETRY_MS = 100,
    SLEEP_MAX_MS = 60000,
};

struct hs_checks *hs_checks_create(const struct hs_checks_conf *conf)
{
    struct hs_checks *k = hs_reserve(sizeof(*k));
    if (k == NULL || hs_wake_init(&k->wake) != 0) {
        hs_free(k);
        return NULL;
    }
    k->conf = *conf;
    k->registry.lock = hs_lock_create();
    if (k->registry.lock != NULL)
        return k;
    hs_checks_destroy(k);
    return NULL;
}

static void drop_checks(struct hs_checks *k, struct check **v, uint32_t n)
{
    for (uint32_t i = 0; i < n; i++) {
        if (v[i] != NULL)
            probe_close(&v[i]->probe, &k->transfers);
        hs_free(v[i]);
    }
}

void hs_checks_destroy(struct hs_checks *k)
{
    if (k == NULL)
        return;
    drop_checks(k, k->v, k->n);
    transfers_fini(&k->transfers);
    hs_definitions_drop(k->announcements[0].definitions);
    hs_definitions_drop(k->announcements[1].definitions);
    hs_definitions_drop(k->all);
    hs_definitions_drop(k->public);
    hs_lock_destroy(k->registry.lock);
    hs_wake_fini(&k->wake);
    hs_free(k);
}

void hs_checks_stop(struct hs_checks *k)
{
    atomic_store(&k->stop, true);
    hs_wake_force(&k->wake);
}

/* A flapping check is logged once, until it passes again. */
static void log_change(struct check *c)
{
    char buf[HS_CHECK_ERROR_SIZE];
    if (c->is_flapping && c->damping.announced != HS_CHECK_PASSED)
        return;
    c->is_flapping = hs_services_is_damped(c->damping.announced);
    if (c->damping.announced == HS_CHECK_PASSED)
        hs_log(HS_LOG_NOTICE, "The service %s on port %u is passing.", c->instance->name,
               c->instance->port);
    else
        hs_log(HS_LOG_WARNING, "The service %s at %s is failing: %s.", c->instance->name,
               c->probe.target[0] != '\0' ? c->probe.target : c->id,
               hs_services_error(c->damping.announced, buf));
}

/* ---- following the registry ---- */

/* Removes the check with that ID and port from the running checks. NULL if there is none. */
static struct check *take_over(struct hs_checks *k, const char *id, uint16_t port)
{
    for (uint32_t i = 0; i < k->n; i++) {
        struct check *c = k->v[i];
        if (c != NULL && c->instance->port == port && strcmp(c->id, id) == 0) {
            k->v[i] = NULL;
            return c;
        }
    }
    return NULL;
}

/* An unchanged check keeps its connection and its schedule. */
static void redefine(struct hs_checks *k, struct check *c, const struct hs_definition *instance,
                     struct hs_fields f, int64_t default_interval_ms)
{
    int64_t interval_ms = hs_fields_ms(f, "interval=", default_interval_ms);
    uint16_t result = (uint16_t)hs_fields_number(f, "result=", HS_CHECK_PENDING);
    bool is_new = c->instance == NULL;
    if (is_new || c->interval_ms != interval_ms || c->fields.end - c->fields.p != f.end - f.p ||
        memcmp(c->fields.p, f.p, (size_t)(f.end - f.p)) != 0 ||
        strcmp(c->instance->address, instance->address) != 0) {
        probe_close(&c->probe, &k->transfers);
        c->next_at = 0;
    }
    c->instance = instance;
    c->fields = f;
    c->id = hs_fields_get(f, "check=", "");
    c->interval_ms = interval_ms;
    c->ttl_ms = hs_fields_ms(f, "ttl=", 0);
    c->deregister_ms = hs_fields_ms(f, "deregister-after=", 0);
    c->thresholds = (struct thresholds){(uint32_t)hs_fields_number(f, "fall=", 0),
                                        (uint32_t)hs_fields_number(f, "rise=", 0),
                                        (uint32_t)hs_fields_number(f, "warn-after=", 0)};
    if (!is_new && (c->ttl_ms == 0 || c->damping.announced == result))
        return;
    c->damping = (struct damping){.announced = result};
    c->is_flapping = false;
    if (!is_new)
        log_change(c);
    if (c->ttl_ms != 0)
        c->next_at = 0; /* so that the next pass notes the result */
}

/* Allocates a spare for each check first, so that a failure changes nothing. */
static bool follow(struct hs_checks *k, const struct hs_definitions *all, int64_t interval_ms)
{
    struct check *spares[HS_CHECKS_MAX] = {NULL}, *next[HS_CHECKS_MAX];
    uint32_t n = 0;
    bool ok = true;
    for (uint32_t i = 0; ok && i < all->checks_n; i++)
        ok = (spares[i] = hs_alloc(sizeof(*spares[i]))) != NULL;
    for (const struct hs_definition *d = all->v; ok && d < all->v + all->n; d++) {
        for (struct hs_fields rest = d->fields, f; hs_fields_shift(&rest, "check=", &f); n++) {
            next[n] = take_over(k, hs_fields_get(f, "check=", ""), d->port);
            if (next[n] == NULL) {
                next[n] = spares[n];
                spares[n] = NULL;
            }
            HS_ASSERT(next[n] != NULL);
            redefine(k, next[n], d, f, interval_ms);
        }
    }
    drop_checks(k, spares, all->checks_n);
    if (!ok)
        return false;
    drop_checks(k, k->v, k->n);
    for (k->n = 0; k->n < n; k->n++)
        k->v[k->n] = next[k->n];
    return true;
}

/* False if out of memory. */
static bool adopt(struct hs_checks *k)
{
    struct registry *r = &k->registry;
    struct hs_definitions *all = NULL, *public = NULL;
    hs_lock_take(r->lock);
    uint64_t changes_n = r->changes_n;
    uint32_t interval_ms = r->interval_ms;
    if (changes_n != k->adopted) {
        hs_fields_clear(&r->scratch);
        hs_fields_append(&r->scratch, hs_fields_of(&r->configured));
        hs_fields_append(&r->scratch, hs_fields_of(&r->registered));
        all = hs_definitions_create(hs_fields_of(&r->scratch));
    }
    if (all != NULL) {
        hs_fields_clear(&r->scratch);
        hs_definitions_put_public(&r->scratch, all->fields);
        public = hs_definitions_create(hs_fields_of(&r->scratch));
    }
    hs_lock_release(r->lock);
    bool is_adopted = public != NULL && follow(k, all, interval_ms);
    hs_definitions_drop(is_adopted ? k->all : all);
    hs_definitions_drop(is_adopted ? k->public : public);
    if (is_adopted) {
        k->all = all;
        k->public = public;
        k->adopted = changes_n;
        k->must_announce = true;
    }
    return changes_n == k->adopted;
}

/* ---- running the checks ---- */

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

/* The time at which the instance is due for removal, or INT64_MAX. */
static int64_t deadline_of(const struct check *c)
{
    return c->failing_at != 0 && c->deregister_ms != 0 ? c->failing_at + c->deregister_ms
                                                       : INT64_MAX;
}

/* `seen_at` is the latest time at which `result` is known to be true. The mere passing of time
 * removes no instance. */
static void note_result(struct hs_checks *k, struct check *c, uint16_t result, int64_t seen_at,
                        int64_t now)
{
    bool fails = damping_is_critical(result) && damping_is_critical(c->damping.announced);
    c->failing_at = !fails ? 0 : c->failing_at != 0 ? c->failing_at : now;
    if (seen_at >= deadline_of(c) && registry_reap(k, c->instance->id, c->id, &c->failing_at))
        hs_log(HS_LOG_WARNING, "Deregistered the instance %s: its check %s has failed for %u s.",
               c->instance->id, c->id, (unsigned)(c->deregister_ms / 1000));
}

static void end_probe(struct hs_checks *k, struct check *c, uint16_t result, int64_t now)
{
    probe_close(&c->probe, &k->transfers);
    if (result == HS_CHECK_NO_RESOURCES && !c->is_starved)
        hs_log(HS_LOG_WARNING,
               "Cannot check the service %s: this node lacks file descriptors or memory. A passing "
               "instance stays in rotation. Raise 'ulimit -n'.",
               c->instance->name);
    c->is_starved = result == HS_CHECK_NO_RESOURCES;
    if (damping_step(&c->damping, c->thresholds, result)) {
        log_change(c);
        k->must_announce = true;
    }
    note_result(k, c, result, c->started_at, now);
    c->next_at = hs_min(c->next_at, deadline_of(c));
}

static uint16_t start_probe(struct hs_checks *k, struct check *c, int64_t now)
{
    const struct hs_definition *d = c->instance;
    char ip[HS_IP_LEN] = "";
    if (d->address[0] == '\0' && probe_needs_host(c->fields) && !read_address(k, ip)) {
        c->next_at = now + ADDRESS_RETRY_MS;
        return CHECK_RUNS;
    }
    c->started_at = now;
    c->next_at = now + c->interval_ms;
    c->timeout_at = now + hs_fields_ms(c->fields, "timeout=", TIMEOUT_MS);
    return probe_start(&c->probe, &k->transfers, c->fields, d->address[0] != '\0' ? d->address : ip,
                       d->port);
}

static void advance(struct hs_checks *k, struct check *c, bool is_ready, int64_t now)
{
    uint16_t result = CHECK_RUNS;
    if (c->ttl_ms != 0) {
        if (now >= c->next_at)
            c->next_at = registry_expire(k, c->id, c->ttl_ms, now);
        note_result(k, c, c->damping.announced, now, now);
    } else if (c->probe.state != PROBE_IDLE) {
        result = probe_continue(&c->probe, is_ready);
        result = result == CHECK_RUNS && now >= c->timeout_at ? HS_CHECK_TIMED_OUT : result;
    } else if (now >= c->next_at) {
        result = start_probe(k, c, now);
    }
    if (result != CHECK_RUNS)
        end_probe(k, c, result, now);
}

static void announce(struct hs_checks *k)
{
    struct hs_checks_announcement *a = &k->announcements[k->free_ix];
    uint16_t results[HS_CHECKS_MAX];
    for (uint32_t i = 0; i < k->n; i++)
        results[i] = k->v[i]->damping.announced;
    hs_definitions_drop(a->definitions);
    announcement_write(a, k->public, results);
    if (a->definitions != NULL)
        hs_definitions_keep(a->definitions);
    k->must_announce = !k->conf.announce(k->conf.ctx, a);
    if (!k->must_announce)
        k->free_ix ^= 1;
}

/* Whether the snapshot has all changes, or nobody waits for them. */
static bool is_shown(struct hs_checks *k)
{
    if (k->conf.progress == NULL || atomic_load(&k->shown) == k->adopted)
        return true;
    const struct hs_published *p = hs_snapshot_begin(k->conf.snapshot, k->conf.reader);
    const char *own = p->topo->nodes[0].services;
    bool is = strcmp(own != NULL ? own : "", k->announcements[k->free_ix ^ 1].services) == 0;
    hs_snapshot_end(k->conf.snapshot, k->conf.reader);
    if (is) {
        atomic_store(&k->shown, k->adopted);
        hs_wake_force(k->conf.progress);
    }
    return is;
}

/* fds gets one entry per check, followed by the wake-up descriptor. */
static void wait_for_work(struct hs_checks *k, struct pollfd *fds, int64_t ms)
{
    int64_t now = hs_clock().mono.ms;
    if (k->file.retry_at != 0)
        ms = hs_min(ms, k->file.retry_at - now);
    for (uint32_t i = 0; i < k->n; i++) {
        const struct check *c = k->v[i];
        bool is_connecting = c->probe.state == PROBE_CONNECTING;
        fds[i] = (struct pollfd){.fd = is_connecting ? c->probe.fd : -1, .events = POLLOUT};
        ms = hs_min(ms, (c->probe.state == PROBE_IDLE ? c->next_at : c->timeout_at) - now);
        if (c->ttl_ms != 0)
            ms = hs_min(ms, deadline_of(c) - now);
    }
    fds[k->n] = (struct pollfd){.fd = k->wake.fd, .events = POLLIN};
    transfers_poll(&k->transfers, fds, k->n + 1, (int)hs_max(ms, 0));
    if (fds[k->n].revents != 0)
        hs_wake_clear(&k->wake);
}

void hs_checks_run(struct hs_checks *k)
{
    struct pollfd fds[HS_CHECKS_MAX + 1];
    while (!atomic_load(&k->stop)) {
        int64_t ms = adopt(k) ? SLEEP_MAX_MS : MEMORY_RETRY_MS;
        if (k->must_announce)
            announce(k);
        registry_file_advance(k, hs_clock().mono.ms);
        wait_for_work(k, fds, k->must_announce || !is_shown(k) ? OWNER_RETRY_MS : ms);
        int64_t now = hs_clock().mono.ms;
        for (uint32_t i = 0; i < k->n; i++)
            advance(k, k->v[i], fds[i].revents != 0, now);
    }
    registry_file_fini(k);
}
