/* renderer.c - a queue of renderings, the thread that works through it, and their memory.
 *
 *     QUEUED -> RUNNING -> DONE -> dropped, and freed by the thread
 *
 * One lock protects the lists, the states and the counts. Nobody holds it while rendering or
 * freeing a text, because unmapping a large text takes many milliseconds.
 *
 * The thread pauses once it has used up its share of CPU time. A client that repeats a query
 * without rest should not make all others wait, so a query that has been rare skips the pause.
 */
#include "hearsay/renderer.h"

#include <pthread.h>
#include <sched.h>
#include <stdalign.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/queue.h>

enum {
    WAIT_MS = 2000,        /* less than the timeouts of hearsayctl and Prometheus */
    OVERDUE_MS = 1000,     /* less than WAIT_MS, so that stalled readers fail no other client */
    READ_BYTES = 25000000, /* in each further OVERDUE_MS: 200 Mbit/s */
    CREDIT_MS = 1000,      /* a dozen of the longest lists need not wait */
    REMIND_MS = 100,       /* while memory is short, so that the port looks for overdue readers */
    HALVINGS = 3, /* of the readers' time, one for each reminder, so that the oldest go first */
};

/* Queries fall into classes by their hash. A class is rare again after REST times the CPU time of
 * its last rendering, so all rare queries together cannot exceed the share either. */
enum { CLASSES = 64, REST = CLASSES * HS_RENDER_SHARES };

enum state { QUEUED, RUNNING, DONE };

struct hs_rendering {
    struct hs_quota quota; /* first */
    struct hs_renderer *renderer;
    TAILQ_ENTRY(hs_rendering) link; /* in the list for its state, unless it is RUNNING */
    _Atomic enum state state;
    uint32_t keepers;
    hs_render_function *render;
    uint64_t hash; /* of the arguments */
    size_t args_n, bytes;
    int64_t done_ms; /* mono */
    struct hs_rendered result;
    char limit[160]; /* the error, if the quota has refused */
    alignas(max_align_t) char args[];
};

struct hs_renderer {
    struct hs_renderer_conf conf;
    pthread_mutex_t lock;
    pthread_cond_t news;
    pthread_t thread;
    cpu_set_t cpus;
    bool has_thread, stops;
    _Atomic int64_t short_at_ms; /* mono: since when a rendering waits for memory, or 0 */
    size_t bytes;
    int64_t resume_us, rare_at_ms[CLASSES]; /* mono */
    TAILQ_HEAD(, hs_rendering) queue, done, dropped;
};

struct hs_renderer *hs_renderer_create(const struct hs_renderer_conf *conf)
{
    struct hs_renderer *r = hs_alloc(sizeof(*r));
    pthread_condattr_t clock;
    if (r == NULL)
        return NULL;
    r->conf = *conf;
    r->conf.wait_ms = conf->wait_ms != 0 ? conf->wait_ms : WAIT_MS;
    r->conf.overdue_ms = conf->overdue_ms != 0 ? conf->overdue_ms : OVERDUE_MS;
    r->conf.credit_ms = conf->credit_ms != 0 ? conf->credit_ms : CREDIT_MS;
    pthread_mutex_init(&r->lock, NULL);
    pthread_condattr_init(&clock);
    pthread_condattr_setclock(&clock, CLOCK_MONOTONIC);
    pthread_cond_init(&r->news, &clock);
    pthread_condattr_destroy(&clock);
    sched_getaffinity(0, sizeof(r->cpus), &r->cpus);
    TAILQ_INIT(&r->queue);
    TAILQ_INIT(&r->done);
    TAILQ_INIT(&r->dropped);
    return r;
}

/* ---- the thread. It holds the lock, except where it says otherwise. ---- */

static void free_text(struct hs_renderer *r, struct hs_rendering *x)
{
    pthread_mutex_unlock(&r->lock);
    hs_free(x->result.text);
    pthread_mutex_lock(&r->lock);
    r->bytes -= x->bytes;
    x->result.text = NULL;
    x->result.n = x->bytes = 0;
}

/* False if nothing was dropped. */
static bool free_dropped(struct hs_renderer *r)
{
    struct hs_rendering *x = TAILQ_FIRST(&r->dropped);
    if (x == NULL)
        return false;
    TAILQ_REMOVE(&r->dropped, x, link);
    free_text(r, x);
    hs_free(x);
    return true;
}

static void await_news(struct hs_renderer *r, int64_t ms)
{
    struct timespec until;
    clock_gettime(CLOCK_MONOTONIC, &until);
    int64_t ns = until.tv_nsec + ms * 1000000;
    until = (struct timespec){until.tv_sec + ns / 1000000000, ns % 1000000000};
    pthread_cond_timedwait(&r->news, &r->lock, &until);
}

static size_t allowance(const struct hs_renderer *r, size_t largest)
{
    for (struct hs_rendering *x = TAILQ_FIRST(&r->done); x != NULL; x = TAILQ_NEXT(x, link))
        largest = x->bytes > largest ? x->bytes : largest;
    return hs_render_allowance(largest);
}

static bool await_room(struct hs_renderer *r, const struct hs_rendering *x, size_t bytes)
{
    for (int64_t until_ms = hs_clock().mono.ms + r->conf.wait_ms; x->keepers > 0 && !r->stops;) {
        int64_t now_ms = hs_clock().mono.ms;
        if (free_dropped(r)) {
            until_ms = now_ms + r->conf.wait_ms;
            continue;
        }
        if (r->bytes + bytes <= HS_RENDER_SPARE_BYTES ||
            r->bytes + bytes <= allowance(r, x->bytes + bytes))
            return true;
        if (now_ms >= until_ms)
            break;
        if (!hs_renderer_is_short(r))
            atomic_store(&r->short_at_ms, now_ms);
        r->conf.wake(r->conf.ctx);
        await_news(r, hs_min(until_ms - now_ms, REMIND_MS));
    }
    return false;
}

/* The render function calls this without the lock. */
static bool take(struct hs_quota *quota, size_t bytes)
{
    struct hs_rendering *x = (struct hs_rendering *)(void *)quota;
    struct hs_renderer *r = x->renderer;
    bool is_too_large = x->bytes + bytes > HS_RENDER_BYTES_MAX;
    if (x->limit[0] != '\0')
        return false;
    pthread_mutex_lock(&r->lock);
    bool has_room = !is_too_large && await_room(r, x, bytes);
    size_t limit = has_room ? 0 : allowance(r, x->bytes + bytes);
    atomic_store(&r->short_at_ms, 0);
    r->bytes += has_room ? bytes : 0;
    x->bytes += has_room ? bytes : 0;
    pthread_mutex_unlock(&r->lock);
    if (!has_room)
        snprintf(x->limit, sizeof(x->limit),
                 is_too_large ? "the reply exceeds this port's limit of %zu MiB for large replies; "
                                "ask for one service, or add a filter"
                              : "replies that other clients have not read yet fill this port's "
                                "limit of %zu MiB for large replies; try again in a few seconds",
                 limit >> 20);
    return has_room;
}

static void discard(struct hs_renderer *r, struct hs_rendering *x)
{
    TAILQ_REMOVE(&r->done, x, link);
    TAILQ_INSERT_TAIL(&r->dropped, x, link);
}

static void render_one(struct hs_renderer *r, struct hs_rendering *x)
{
    TAILQ_REMOVE(&r->queue, x, link);
    atomic_store(&x->state, RUNNING);
    pthread_mutex_unlock(&r->lock);
    hs_mono began = hs_clock().mono;
    int64_t cpu_ns = hs_clock_cpu_ns();
    x->result = x->render(r->conf.ctx, x->args, &x->quota);
    cpu_ns = hs_clock_cpu_ns() - cpu_ns;
    r->resume_us = hs_render_resume_us(r->resume_us, began, cpu_ns, r->conf.credit_ms);
    r->rare_at_ms[x->hash % CLASSES] = began.ms + REST * cpu_ns / 1000000;
    pthread_mutex_lock(&r->lock);
    x->result.is_at_limit = x->limit[0] != '\0';
    if (x->result.is_at_limit)
        x->result.error = x->limit;
    if (x->result.error != NULL)
        free_text(r, x);
    x->done_ms = hs_clock().mono.ms;
    atomic_store(&x->state, DONE);
    TAILQ_INSERT_TAIL(&r->done, x, link);
    if (x->keepers == 0)
        discard(r, x);
    else
        r->conf.wake(r->conf.ctx);
}

/* The allocator would keep the freed copy of a snapshot for as long as this thread sleeps. */
static void rest(struct hs_renderer *r)
{
    pthread_mutex_unlock(&r->lock);
    hs_forget_freed();
    pthread_mutex_lock(&r->lock);
    if (!r->stops && TAILQ_EMPTY(&r->queue) && TAILQ_EMPTY(&r->dropped))
        pthread_cond_wait(&r->news, &r->lock);
}

/* The oldest rendering that may begin, or NULL. */
static struct hs_rendering *find_due(const struct hs_renderer *r, int64_t now_ms)
{
    struct hs_rendering *x = TAILQ_FIRST(&r->queue);
    while (x != NULL && now_ms < hs_min(r->resume_us / 1000, r->rare_at_ms[x->hash % CLASSES]))
        x = TAILQ_NEXT(x, link);
    return x;
}

static void *run(void *renderer)
{
    struct hs_renderer *r = renderer;
    cpu_set_t inherited; /* from a reactor, which may be pinned */
    pthread_setname_np(pthread_self(), r->conf.name);
    if (sched_getaffinity(0, sizeof(inherited), &inherited) == 0 &&
        !CPU_EQUAL(&inherited, &r->cpus))
        sched_setaffinity(0, sizeof(r->cpus), &r->cpus);
    pthread_mutex_lock(&r->lock);
    while (!r->stops) {
        if (free_dropped(r))
            continue;
        int64_t now_ms = hs_clock().mono.ms;
        struct hs_rendering *x = find_due(r, now_ms);
        if (x != NULL)
            render_one(r, x);
        else if (TAILQ_EMPTY(&r->queue))
            rest(r);
        else
            await_news(r, r->resume_us / 1000 - now_ms);
    }
    pthread_mutex_unlock(&r->lock);
    return NULL;
}

/* ---- the port's side ---- */

void hs_renderer_stop(struct hs_renderer *r)
{
    pthread_mutex_lock(&r->lock);
    bool joins = r->has_thread && !r->stops;
    r->stops = true;
    pthread_cond_signal(&r->news);
    pthread_mutex_unlock(&r->lock);
    if (joins)
        pthread_join(r->thread, NULL);
}

bool hs_renderer_is_short(const struct hs_renderer *r)
{
    return atomic_load(&r->short_at_ms) != 0;
}

bool hs_renderer_is_overdue(const struct hs_renderer *r, int64_t since_ms, size_t n)
{
    int64_t allowed_ms = r->conf.overdue_ms + r->conf.overdue_ms * (int64_t)n / READ_BYTES;
    int64_t short_at_ms = atomic_load(&r->short_at_ms), now_ms = hs_clock().mono.ms;
    int64_t halvings_left = hs_max(HALVINGS - (now_ms - short_at_ms) / REMIND_MS, 0);
    return short_at_ms != 0 && now_ms - since_ms >= allowed_ms * (INT64_C(1) << halvings_left);
}

void hs_renderer_destroy(struct hs_renderer *r)
{
    if (r == NULL)
        return;
    hs_renderer_stop(r);
    pthread_mutex_lock(&r->lock);
    while (free_dropped(r))
        continue;
    HS_ASSERT(TAILQ_EMPTY(&r->queue));
    HS_ASSERT(r->bytes == 0);
    pthread_mutex_unlock(&r->lock);
    pthread_cond_destroy(&r->news);
    pthread_mutex_destroy(&r->lock);
    hs_free(r);
}

static struct hs_rendering *find_queued(const struct hs_renderer *r, const struct hs_rendering *new)
{
    struct hs_rendering *x = TAILQ_FIRST(&r->queue);
    while (x != NULL && (x->hash != new->hash || x->render != new->render ||
                         x->args_n != new->args_n || memcmp(x->args, new->args, x->args_n) != 0))
        x = TAILQ_NEXT(x, link);
    return x;
}

struct hs_rendering *hs_rendering_start(struct hs_renderer *r, hs_render_function *render,
                                        const void *args, size_t args_n)
{
    struct hs_rendering *new = hs_alloc(sizeof(*new) + args_n);
    if (new == NULL)
        return NULL;
    new->quota.take = take;
    new->renderer = r;
    new->render = render;
    new->hash = hs_hash(args, args_n) >> 32; /* its low bits ignore the high bits of each byte */
    new->args_n = args_n;
    memcpy(new->args, args, args_n);
    pthread_mutex_lock(&r->lock);
    if (!r->has_thread && !r->stops)
        r->has_thread = pthread_create(&r->thread, NULL, run, r) == 0;
    struct hs_rendering *x = find_queued(r, new);
    if (x == NULL && r->has_thread) {
        TAILQ_INSERT_TAIL(&r->queue, new, link);
        pthread_cond_signal(&r->news);
        x = new;
    }
    if (x != NULL)
        x->keepers++;
    pthread_mutex_unlock(&r->lock);
    if (x != new)
        hs_free(new);
    return x;
}

const struct hs_rendered *hs_rendering_result(const struct hs_rendering *x)
{
    return atomic_load(&x->state) == DONE ? &x->result : NULL;
}

const void *hs_rendering_args(const struct hs_rendering *x)
{
    HS_ASSERT(atomic_load(&x->state) == DONE);
    return x->args;
}

bool hs_rendering_is_overdue(const struct hs_rendering *x)
{
    return hs_rendering_result(x) != NULL &&
           hs_renderer_is_overdue(x->renderer, x->done_ms, x->result.n);
}

struct hs_rendering *hs_rendering_keep(struct hs_rendering *x)
{
    pthread_mutex_lock(&x->renderer->lock);
    x->keepers++;
    pthread_mutex_unlock(&x->renderer->lock);
    return x;
}

void hs_rendering_drop(struct hs_rendering *x)
{
    if (x == NULL)
        return;
    struct hs_renderer *r = x->renderer;
    pthread_mutex_lock(&r->lock);
    enum state state = atomic_load(&x->state);
    bool is_last = --x->keepers == 0;
    if (is_last && state == QUEUED)
        TAILQ_REMOVE(&r->queue, x, link);
    if (is_last && state == DONE)
        discard(r, x);
    if (is_last)
        pthread_cond_signal(&r->news);
    pthread_mutex_unlock(&r->lock);
    if (is_last && state == QUEUED)
        hs_free(x);
}
