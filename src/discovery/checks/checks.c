/* checks.c - the thread that follows the registry, runs the checks and announces them. */
#include "checks_int.h"

#include "hearsay/catalog.h"
#include "hearsay/deadline.h"
#include "hearsay/published.h"

enum {
    OWNER_RETRY_MS = 1, /* while the owner has not accepted or published an announcement */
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
    results_init(k);
    k->registry = hs_registry_create(&(struct hs_registry_conf){
        &k->wake, conf->progress, conf->replaces_on_reuse, conf->why_narrow, conf->ctx});
    if (k->registry != NULL)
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
    hs_free(atomic_load(&k->next_tls));
    hs_definitions_drop(k->announcements[0].definitions);
    hs_definitions_drop(k->announcements[1].definitions);
    hs_definitions_drop(k->all);
    hs_definitions_drop(k->public);
    hs_definitions_drop(k->member);
    hs_registry_destroy(k->registry);
    hs_wake_fini(&k->wake);
    hs_free(k);
}

struct hs_registry *hs_checks_registry(struct hs_checks *k)
{
    return k->registry;
}

void hs_checks_ignore_probes(struct hs_checks *k)
{
    atomic_store(&k->ignores_probes, true);
}

void hs_checks_stop(struct hs_checks *k, bool restarts, hs_mono deadline)
{
    k->deadline = deadline;
    atomic_store(&k->restarts, restarts);
    atomic_store(&k->stop, true);
    hs_wake_force(&k->wake);
}

void hs_checks_moved(struct hs_checks *k)
{
    atomic_store(&k->has_moved, true);
    hs_wake_force(&k->wake);
}

bool hs_checks_set_tls(struct hs_checks *k, const struct hs_check_tls *tls)
{
    struct hs_check_tls *copy = hs_alloc_raw(sizeof(*copy));
    if (copy == NULL)
        return false;
    *copy = *tls;
    hs_free(atomic_exchange(&k->next_tls, copy));
    return true;
}

static void follow_tls(struct hs_checks *k)
{
    struct hs_check_tls *next = atomic_exchange(&k->next_tls, NULL);
    if (next == NULL)
        return;
    hs_free(k->transfers.tls);
    k->transfers.tls = next;
}

/* Other hosts reach the API if it listens on the address that they know of this node. */
static void announce_api(struct hs_checks *k)
{
    if (k->conf.api_port == 0)
        return;
    const struct hs_published *p = hs_snapshot_begin(k->conf.snapshot, k->conf.reader);
    bool is_reached = p != NULL && hs_conf_binds(k->conf.api_bind, hs_catalog_address(p->topo, 0));
    hs_snapshot_end(k->conf.snapshot, k->conf.reader);
    hs_registry_announce_api(k->registry, is_reached ? k->conf.api_port : 0);
}

/* ---- following the registry ---- */

/* Removes the check of that target from the running checks. NULL if there is none. */
static struct check *take_over(struct hs_checks *k, uint64_t target)
{
    for (uint32_t i = 0; i < k->n; i++) {
        struct check *c = k->v[i];
        if (c != NULL && c->target == target) {
            k->v[i] = NULL;
            return c;
        }
    }
    return NULL;
}

/* An unchanged check keeps its connection and its schedule. A changed check is probed at once,
 * unless that would hasten a threshold. */
static void redefine(struct hs_checks *k, struct check *c, const struct hs_definition *instance,
                     struct hs_fields f, const struct hs_beat *b, int64_t default_interval_ms)
{
    int64_t interval_ms = hs_fields_ms(f, "interval=", default_interval_ms);
    bool is_new = c->instance == NULL;
    if (is_new || b->ttl_ms != 0 || c->interval_ms != interval_ms ||
        !hs_fields_equal(c->fields, f)) {
        probe_close(&c->probe, &k->transfers);
        c->next_at = damping_is_counting(&c->damping) ? c->started_at + interval_ms : 0;
    }
    if (is_new || c->registered_at != b->registered_at)
        schedule_await(c, hs_clock().mono.ms);
    c->registered_at = b->registered_at;
    if (c->failing_at != 0) /* a check that was removed and added again has a new beat */
        hs_registry_note_failure(k->registry, b->target, c->failing_at);
    c->instance = instance;
    c->fields = f;
    c->id = hs_fields_get(f, "check=", "");
    c->target = b->target;
    c->interval_ms = interval_ms;
    c->ttl_ms = b->ttl_ms;
    c->deregister_ms = hs_fields_ms(f, "deregister-after=", 0);
    c->thresholds = (struct thresholds){(uint32_t)hs_fields_number(f, "fall=", 0),
                                        (uint32_t)hs_fields_number(f, "rise=", 0),
                                        (uint32_t)hs_fields_number(f, "warn-after=", 0)};
    if (!is_new && (c->ttl_ms == 0 || c->damping.announced == b->result))
        return;
    c->damping.announced = b->result;
    if (!is_new)
        schedule_log(c);
}

static bool is_copy(struct hs_fields check)
{
    return hs_fields_get(check, "member-check=", NULL) != NULL;
}

/* Allocates a spare for each check first, so that a failure changes nothing. */
static bool follow(struct hs_checks *k, const struct hs_definitions *member,
                   const struct hs_definitions *all, struct hs_beats *beats, int64_t interval_ms)
{
    struct check *spares[HS_CHECKS_MAX] = {NULL}, *next[HS_CHECKS_MAX];
    uint32_t n = 0, spares_n = member->checks_n + all->checks_n - all->n * member->checks_n;
    bool ok = true;
    HS_ASSERT(spares_n <= HS_CHECKS_MAX);
    for (uint32_t i = 0; ok && i < spares_n; i++)
        ok = (spares[i] = hs_alloc(sizeof(*spares[i]))) != NULL;
    for (uint32_t i = 0; ok && i <= all->n; i++) {
        const struct hs_definition *d = i == 0 ? member->v : &all->v[i - 1];
        for (struct hs_fields rest = d->fields, f;
             hs_fields_shift(&rest, "check=", &f) && !is_copy(f); n++) {
            const struct hs_beat *b = hs_beats_find(beats, hs_fields_get(f, "check=", ""));
            HS_ASSERT(b != NULL);
            next[n] = take_over(k, b->target);
            if (next[n] == NULL) {
                next[n] = spares[n];
                spares[n] = NULL;
            }
            HS_ASSERT(next[n] != NULL);
            redefine(k, next[n], d, f, b, interval_ms);
        }
    }
    drop_checks(k, spares, spares_n);
    if (!ok)
        return false;
    drop_checks(k, k->v, k->n);
    for (k->n = 0; k->n < n; k->n++)
        k->v[k->n] = next[k->n];
    return true;
}

/* Keeps either the old or the new definitions in *place. */
static void settle(struct hs_definitions **place, struct hs_definitions *next, bool is_adopted)
{
    hs_definitions_drop(is_adopted ? *place : next);
    *place = is_adopted ? next : *place;
}

/* False if out of memory. */
static bool adopt(struct hs_checks *k)
{
    struct hs_registry_state s;
    if (!hs_registry_read(k->registry, k->adopted, &s))
        return true;
    bool is_adopted = s.all != NULL && s.member != NULL && s.public != NULL &&
                      follow(k, s.member, s.all, &s.beats, s.interval_ms);
    settle(&k->all, s.all, is_adopted);
    settle(&k->member, s.member, is_adopted);
    settle(&k->public, s.public, is_adopted);
    if (is_adopted) {
        k->adopted = s.number;
        k->must_announce = true;
    }
    return is_adopted;
}

/* ---- the loop ---- */

/* False if out of memory. */
static bool list_member(struct hs_checks *k)
{
    uint16_t results[HS_CHECKS_MAX];
    for (uint32_t i = 0; i < k->member->checks_n; i++)
        results[i] = k->v[i]->damping.announced;
    struct hs_listing *l = k->member->checks_n > 0 ? hs_listing_create(k->member, results) : NULL;
    hs_registry_set_member_checks(k->registry, l);
    hs_listing_drop(l);
    return l != NULL || k->member->checks_n == 0;
}

/* Each instance has its own checks, and then the copies of the member's checks. */
static void collect_results(const struct hs_checks *k, uint16_t *results)
{
    uint32_t copies_n = k->member->checks_n, next = copies_n;
    for (const struct hs_definition *d = k->all->v; d < k->all->v + k->all->n; d++) {
        for (uint32_t i = copies_n; i < d->checks_n; i++)
            *results++ = k->v[next++]->damping.announced;
        for (uint32_t i = 0; i < copies_n; i++)
            *results++ = k->v[i]->damping.announced;
    }
}

static void announce(struct hs_checks *k)
{
    struct hs_offer *a = &k->announcements[k->free_ix];
    uint16_t results[HS_CHECKS_MAX];
    if (!list_member(k))
        return;
    collect_results(k, results);
    hs_definitions_drop(a->definitions);
    hs_offer_write(a, k->public, results);
    if (a->definitions != NULL)
        hs_definitions_keep(a->definitions);
    hs_saved_file_mark(&k->results.file, 0);
    k->must_announce = !k->conf.announce(k->conf.ctx, a);
    if (!k->must_announce)
        k->free_ix ^= 1;
}

/* Whether the snapshot has all changes, or nobody waits for them. */
static bool is_shown(struct hs_checks *k)
{
    if (k->conf.progress == NULL || hs_registry_is_shown(k->registry, k->adopted))
        return true;
    const struct hs_published *p = hs_snapshot_begin(k->conf.snapshot, k->conf.reader);
    const char *own = p->topo->nodes[0].services;
    bool is = strcmp(own != NULL ? own : "", k->announcements[k->free_ix ^ 1].services) == 0;
    hs_snapshot_end(k->conf.snapshot, k->conf.reader);
    if (is)
        hs_registry_set_shown(k->registry, k->adopted);
    return is;
}

/* fds gets one entry per check, followed by the wake-up descriptor. */
static void wait_for_work(struct hs_checks *k, struct pollfd *fds, int64_t ms, int64_t save_at)
{
    int64_t now = hs_clock().mono.ms;
    ms = hs_min(ms, save_at - now);
    for (uint32_t i = 0; i < k->n; i++) {
        const struct check *c = k->v[i];
        bool is_connecting = c->probe.state == PROBE_CONNECTING;
        fds[i] = (struct pollfd){.fd = is_connecting ? c->probe.fd : -1, .events = POLLOUT};
        ms = hs_min(ms, schedule_next_at(c) - now);
    }
    fds[k->n] = (struct pollfd){.fd = k->wake.fd, .events = POLLIN};
    transfers_poll(&k->transfers, fds, k->n + 1, (int)hs_max(ms, 0));
    if (fds[k->n].revents != 0)
        hs_wake_clear(&k->wake);
}

bool hs_checks_resume(struct hs_checks *k, uint32_t pause_ms)
{
    announce_api(k);
    if (!adopt(k))
        return false;
    results_restore(k, pause_ms);
    announce(k);
    return !k->must_announce && k->all->n > 0;
}

bool hs_checks_start_resolver(struct hs_checks *k)
{
    if (k->transfers.lookups == NULL)
        k->transfers.lookups = lookups_create(k->wake.fd);
    return k->transfers.lookups != NULL;
}

void hs_checks_run(struct hs_checks *k)
{
    struct pollfd fds[HS_CHECKS_MAX + 1];
    announce_api(k);
    while (!atomic_load(&k->stop)) {
        int64_t ms = adopt(k) ? SLEEP_MAX_MS : MEMORY_RETRY_MS;
        if (k->must_announce)
            announce(k);
        int64_t save_at = hs_min(hs_registry_save(k->registry, hs_clock().mono.ms),
                                 hs_saved_file_step(&k->results.file, hs_clock().mono.ms));
        wait_for_work(k, fds, k->must_announce || !is_shown(k) ? OWNER_RETRY_MS : ms, save_at);
        int64_t now = hs_clock().mono.ms;
        follow_tls(k);
        if (atomic_exchange(&k->has_moved, false)) {
            schedule_follow_move(k);
            announce_api(k);
        }
        uint32_t starved_n = 0;
        for (uint32_t i = 0; i < k->n; i++) {
            schedule_advance(k, k->v[i], fds[i].revents != 0, now);
            starved_n += k->v[i]->is_starved;
        }
        atomic_store(&k->starved_n, starved_n);
    }
    /* The results are only a cache, so the registrations get most of the time. */
    results_finish(k, atomic_load(&k->restarts), hs_deadline_part(k->deadline, 4));
    hs_registry_finish_saves(k->registry, k->deadline);
}

uint32_t hs_checks_starved(const struct hs_checks *k)
{
    return atomic_load(&k->starved_n);
}
