/* pool.c - runs connection tests on threads, at a limited rate, and keeps their results. */
#include "link_test.h"

#include <pthread.h>
#include <string.h>

enum {
    TESTS_MAX = 8,
    FRESH_MS = 1000, /* a place rests for this long after its test */
    KEPT_MS = 60000, /* an older result is not shown */
};

enum place_state { PLACE_UNUSED, PLACE_RUNNING, PLACE_DONE };

struct place {
    _Atomic enum place_state state; /* while the test runs, only its thread may use probe.result */
    pthread_t thread;
    struct link_probe probe;
    struct hs_link_test previous; /* of the same peer */
};

struct link_tests {
    const struct daemon *d;
    struct hs_lock *lock; /* between reactors */
    atomic_bool stop;
    struct place places[TESTS_MAX];
};

struct link_tests *daemon_link_tests_create(const struct daemon *d)
{
    struct link_tests *all = hs_reserve(sizeof(*all));

    if (all == NULL || (all->lock = hs_lock_create()) == NULL) {
        hs_free(all);
        return NULL;
    }
    all->d = d;
    return all;
}

static void clear(struct place *p)
{
    if (p->state != PLACE_UNUSED)
        pthread_join(p->thread, NULL);
    p->state = PLACE_UNUSED;
}

void daemon_link_tests_destroy(struct link_tests *all)
{
    if (all == NULL)
        return;
    atomic_store(&all->stop, true);
    for (uint32_t i = 0; i < TESTS_MAX; i++)
        clear(&all->places[i]);
    hs_lock_destroy(all->lock);
    hs_free(all);
}

static void *run(void *place)
{
    struct place *p = place;

    pthread_setname_np(pthread_self(), "hs-link-test");
    link_probe_run(&p->probe);
    p->state = PLACE_DONE;
    return NULL;
}

static bool is_for(const struct place *p, const struct hs_topo_node *peer)
{
    return memcmp(&p->probe.id, &peer->id, HS_ID_LEN) == 0;
}

/* The age of the place's result. */
static int64_t idle_ms(const struct place *p)
{
    if (p->state == PLACE_RUNNING)
        return 0;
    return p->probe.result.cause != NULL ? hs_clock().mono.ms - p->probe.result.ended_ms
                                         : INT64_MAX;
}

/* The peer's own place, or else the place with the oldest result. */
static struct place *choose(struct link_tests *all, const struct hs_topo_node *peer)
{
    struct place *oldest = all->places;

    for (struct place *p = all->places; p < all->places + TESTS_MAX; p++) {
        if (is_for(p, peer))
            return p;
        oldest = idle_ms(p) > idle_ms(oldest) ? p : oldest;
    }
    return oldest;
}

static void start(struct link_tests *all, struct place *p, const struct hs_published *view,
                  const struct hs_topo_node *peer, bool pings)
{
    const struct daemon *d = all->d;

    clear(p);
    p->previous =
        is_for(p, peer) && idle_ms(p) < KEPT_MS ? p->probe.result : (struct hs_link_test){0};
    p->previous.is_pending = true;
    p->probe = (struct link_probe){
        .asker = {.conf = &d->conf,
                  .stop = &all->stop,
                  .probe = d->keyring != NULL ? hs_keyring_probe(d->keyring) : NULL,
                  .source_ip = daemon_source_address(d),
                  .bus_allow = view->conf.bus_allow,
                  .admits_unnamed = view->conf.admit_unnamed,
                  .patience_ms = LINK_TEST_REPLY_MS},
        .id = peer->id,
        .port = peer->cport,
        .pings = pings};
    memcpy(p->probe.ip, peer->ip, HS_IP_LEN);
    join_asker_build_ping(&p->probe.asker, view->topo);
    p->state = PLACE_RUNNING;
    int err = pthread_create(&p->thread, NULL, run, p);

    if (err != 0) {
        p->state = PLACE_UNUSED;
        link_probe_end(&p->probe, CAUSE_UNTESTED, "this node cannot start a thread: %s",
                       strerror(err));
    }
}

struct hs_link_test daemon_test_link(void *tests, const struct hs_published *view,
                                     const struct hs_topo_node *peer, bool pings)
{
    struct link_tests *all = tests;
    struct hs_link_test result = {.is_pending = true};

    hs_lock_take(all->lock);
    struct place *p = choose(all, peer);

    if (idle_ms(p) >= FRESH_MS)
        start(all, p, view, peer, pings);
    if (is_for(p, peer) && p->probe.pings == pings)
        result = p->state == PLACE_RUNNING ? p->previous : p->probe.result;
    hs_lock_release(all->lock);
    return result;
}
