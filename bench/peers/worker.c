/* worker.c - one thread's loop: events, timers, then one send for each link with queued
 * messages. */
#include <stdlib.h>
#include <sys/epoll.h>
#include <time.h>
#include <unistd.h>

#include "bench.h"

enum {
    EVENTS_MAX = 256,
    TICK_MS = 5,
};

static void note_cpu(struct worker *w)
{
    struct timespec ts;

    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &ts);
    atomic_store_explicit(&w->counts[N_CPU_NS],
                          (uint64_t)ts.tv_sec * 1000000000 + (uint64_t)ts.tv_nsec,
                          memory_order_relaxed);
}

static void handle(struct worker *w, const struct epoll_event *ev)
{
    struct handle *h = ev->data.ptr;

    w->now_ns = mono_ns();
    switch (h->kind) {
    case HANDLE_LISTEN:
        conn_accept_all(w, ev->data.ptr);
        break;
    case HANDLE_CONN:
        if (conn_ready(w, ev->data.ptr, ev->events))
            recv_ready(w, ev->data.ptr);
        break;
    case HANDLE_CLIENT:
        client_ready(w, ev->data.ptr, ev->events);
        break;
    case HANDLE_PORT:
        servers_accept(w);
        break;
    case HANDLE_SERVER:
        server_ready(w, ev->data.ptr);
        break;
    case HANDLE_HEARER:
    case HANDLE_WATCHER: /* fleet mode has no workers */
        break;
    }
}

static void *work(void *arg)
{
    struct worker *w = arg;
    struct epoll_event events[EVENTS_MAX];
    int64_t tick_at_ns = 0;

    while (atomic_load_explicit(&w->b->phase, memory_order_relaxed) != PHASE_STOP) {
        struct timespec rest = {.tv_nsec = beat_rest_ns(w, TICK_MS * 1000000)};
        int n = epoll_wait_for(w->epoll_fd, events, EVENTS_MAX, rest);
        /* An event may name a link that another worker is still handing over. */
        pthread_mutex_lock(&w->conns_lock);
        pthread_mutex_unlock(&w->conns_lock);
        for (int i = 0; i < n; i++)
            handle(w, &events[i]);
        w->now_ns = mono_ns();
        if (w->now_ns >= tick_at_ns) {
            tick_at_ns = w->now_ns + TICK_MS * 1000000;
            beat_tick(w);
            storm_tick(w);
            clients_start(w);
            note_cpu(w);
        }
        beat_due(w);
        conn_flush_all(w);
    }
    return NULL;
}

static bool watch_listener(const struct worker *w, struct listener *l)
{
    struct epoll_event ev = {.events = EPOLLIN, .data.ptr = l};

    return epoll_ctl(w->epoll_fd, EPOLL_CTL_ADD, l->fd, &ev) == 0;
}

bool worker_init(struct bench *b, uint32_t ix)
{
    struct endpoints *e = &b->endpoints;
    struct worker *w = &b->workers[ix];
    uint32_t n = b->world.peers_n;

    w->b = b;
    w->ix = ix;
    w->dials_from = ix % b->o->threads;
    w->dials_step = b->workers_n == b->o->threads ? b->o->threads : ix == b->o->threads;
    pthread_mutex_init(&w->conns_lock, NULL);
    hs_prng_seed(&w->prng, b->o->seed + ix + 1);
    w->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    w->seen = calloc(n, sizeof(*w->seen));
    w->buf = malloc(FRAME_MAX + RECV_MAX);
    w->out = calloc(n, sizeof(*w->out));
    w->linked = calloc(n, sizeof(*w->linked));
    w->now_ns = mono_ns();
    if (w->epoll_fd < 0 || w->seen == NULL || w->buf == NULL || w->out == NULL ||
        w->linked == NULL || !board_renew(w))
        return false;
    for (uint32_t i = ix; ix < b->o->threads && i < e->listeners_n; i += b->o->threads)
        if (!watch_listener(w, &e->listeners[i]))
            return false;
    return ix != 0 || e->client.port == 0 || watch_listener(w, &e->client);
}

bool worker_start(struct worker *w)
{
    return pthread_create(&w->thread, NULL, work, w) == 0;
}

void worker_join(struct worker *w)
{
    if (w->thread != 0)
        pthread_join(w->thread, NULL);
}

void worker_fini(struct worker *w)
{
    if (w->b == NULL)
        return;
    clients_stop(w);
    conn_close_all(w);
    conn_flush_all(w);
    servers_end(w);
    board_destroy(w->board);
    free(w->seen);
    free(w->buf);
    free(w->out);
    pthread_mutex_destroy(&w->conns_lock);
    free(w->linked);
    close(w->epoll_fd);
}
