/* threads.c - one thread per reactor, one for the owner, one for the disk, and
 * those that the configuration wants. An inline reactor shares the owner's thread.
 *
 * With cpu-pinning the owner has the first CPU this process may use, and the
 * reactors the following ones, in turn if there are fewer.
 */
#include "daemon_int.h"

#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

/* A host that stops hundreds of processes at once leaves each little time: of 290 on two
 * busy cores dozens needed more than 5 s. Half of what our systemd unit allows. */
enum { REACTOR_STOP_S = 15, JOIN_STEP_NS = 2000000 };

struct reactor_arg {
    struct daemon *d;
    uint32_t reactor;
};

uint32_t daemon_cpus(cpu_set_t *set)
{
    CPU_ZERO(set);
    if (sched_getaffinity(0, sizeof(*set), set) != 0 || CPU_COUNT(set) == 0)
        CPU_SET(0, set);
    return (uint32_t)CPU_COUNT(set);
}

/* The n-th CPU we may use, counted round. */
static void pin(pthread_t thread, uint32_t n)
{
    cpu_set_t all, one;
    n %= daemon_cpus(&all);
    CPU_ZERO(&one);
    for (size_t cpu = 0; cpu < CPU_SETSIZE; cpu++) {
        if (!CPU_ISSET(cpu, &all))
            continue;
        if (n-- == 0) {
            CPU_SET(cpu, &one);
            break;
        }
    }
    int err = pthread_setaffinity_np(thread, sizeof(one), &one);
    if (err != 0)
        hs_log(HS_LOG_WARNING, "cpu-pinning: a thread could not be pinned: %s", strerror(err));
}

static void *run_reactor(void *p)
{
    struct reactor_arg arg = *(struct reactor_arg *)p;
    hs_free(p);
    hs_reactor_run(arg.d->net, arg.reactor);
    return NULL;
}

static void *run_owner(void *p)
{
    struct daemon *d = p;
    d->owner_tid = gettid();
    hs_owner_run(d->owner);
    return NULL;
}

static void *run_owner_and_reactor(void *p)
{
    struct daemon *d = p;
    if (!hs_reactor_open(d->net, 0))
        return NULL;
    hs_owner_run(d->owner);
    hs_reactor_finish(d->net, 0);
    return NULL;
}

static void *run_store(void *p)
{
    hs_store_run(p);
    return NULL;
}

static void *run_watch(void *p)
{
    hs_events_run(p);
    return NULL;
}

static void *run_script(void *p)
{
    hs_script_run(p);
    return NULL;
}

static void *run_metrics(void *p)
{
    hs_http_run(p);
    return NULL;
}

static int start_reactor(struct daemon *d, uint32_t r)
{
    char name[16];
    snprintf(name, sizeof(name), "reactor-%u", (unsigned)(r & 0xff));
    struct reactor_arg *arg = hs_alloc(sizeof(*arg));
    if (arg == NULL)
        return daemon_fail(d, DAEMON_REFUSED, "Cannot start the thread '%s': no memory.", name);
    *arg = (struct reactor_arg){.d = d, .reactor = r};
    int code = hs_server_start_thread(&d->server, &d->reactor_threads[r], name, run_reactor, arg);
    if (code != DAEMON_OK) {
        hs_free(arg);
        return code;
    }
    d->reactors_started++;
    if (d->conf.cpu_pinning)
        pin(d->reactor_threads[r], r + 1);
    return DAEMON_OK;
}

static int await_reactors(struct daemon *d)
{
    int err = hs_net_await_open(d->net);
    if (err != 0)
        return daemon_fail(d, DAEMON_REFUSED,
                           "A reactor could not start its %s: %s. Allow the process more memory "
                           "and open files, or use fewer 'reactors'.",
                           hs_net_backend(d->net), strerror(-err));
    if (!d->epoll && strcmp(hs_net_backend(d->net), "epoll") == 0)
        snprintf(
            d->net_offers, sizeof(d->net_offers),
            "epoll (no io_uring: no memory for the rings of all reactors)" DAEMON_RINGS_ADVICE);
    return DAEMON_OK;
}

static int start_reactors(struct daemon *d)
{
    int code = DAEMON_OK;
    for (uint32_t r = 0; r < d->reactors_n && code == DAEMON_OK; r++)
        code = start_reactor(d, r);
    return code == DAEMON_OK ? await_reactors(d) : code;
}

static int start_owner(struct daemon *d)
{
    bool is_inline = d->conf.inline_reactor;
    int code = is_inline
                   ? hs_server_start_thread(&d->server, &d->owner_thread, "owner",
                                            run_owner_and_reactor, d)
                   : hs_server_start_thread(&d->server, &d->owner_thread, "owner", run_owner, d);
    d->owner_started = code == DAEMON_OK;
    if (d->owner_started && d->conf.cpu_pinning)
        pin(d->owner_thread, 0);
    return d->owner_started && is_inline ? await_reactors(d) : code;
}

int daemon_start_threads(struct daemon *d)
{
    int log_err = hs_log_start();
    if (log_err != 0)
        return daemon_fail(d, DAEMON_REFUSED, "Cannot start the thread 'log': %s.",
                           strerror(-log_err));
    int code = hs_server_start_thread(&d->server, &d->store_thread, "store", run_store, d->store);
    d->store_started = code == DAEMON_OK;
    if (code == DAEMON_OK && !d->conf.inline_reactor)
        code = start_reactors(d);
    if (code == DAEMON_OK) {
        code = hs_server_start_thread(&d->server, &d->events_thread, "watch", run_watch, d->watch);
        d->events_started = code == DAEMON_OK;
    }
    if (code == DAEMON_OK && d->script != NULL) {
        code =
            hs_server_start_thread(&d->server, &d->script_thread, "script", run_script, d->script);
        d->script_started = code == DAEMON_OK;
    }
    if (code != DAEMON_OK)
        return code;
    code = start_owner(d);
    int err = code == DAEMON_OK && d->metrics != NULL ? hs_http_start(d->metrics) : 0;
    if (err != 0)
        return daemon_fail(d, DAEMON_REFUSED, "Cannot serve metrics: %s. Set 'metrics-port 0'.",
                           strerror(-err));
    return code;
}

int daemon_start_metrics(struct daemon *d)
{
    if (d->metrics == NULL)
        return DAEMON_OK;
    int code =
        hs_server_start_thread(&d->server, &d->metrics_thread, "metrics", run_metrics, d->metrics);
    d->metrics_started = code == DAEMON_OK;
    return code;
}

/* By the monotonic clock, which pthread_timedjoin_np() does not know; thread sanitizers do
 * not know pthread_clockjoin_np(). */
static bool join_until(pthread_t thread, int64_t until_ms)
{
    while (pthread_tryjoin_np(thread, NULL) != 0) {
        if (hs_clock().mono.ms >= until_ms)
            return false;
        nanosleep(&(struct timespec){.tv_nsec = JOIN_STEP_NS}, NULL);
    }
    return true;
}

/* A reactor that hangs must not keep the state off the disk, nor the process
 * alive; what it holds cannot be freed then. */
static bool join_reactors(struct daemon *d)
{
    int64_t until_ms = hs_clock().mono.ms + REACTOR_STOP_S * INT64_C(1000);
    bool all = true;
    for (uint32_t r = 0; r < d->reactors_started; r++)
        all = join_until(d->reactor_threads[r], until_ms) && all;
    return all;
}

static void stop_watch(struct daemon *d)
{
    if (d->events_started) {
        hs_events_stop(d->watch);
        pthread_join(d->events_thread, NULL);
    }
    if (d->script_started) {
        hs_script_stop(d->script);
        pthread_join(d->script_thread, NULL);
    }
}

/* A fleet member does not wait for a hanging disk. The thread still uses the store, so nothing can
 * be freed. */
static void stop_store(struct daemon *d)
{
    hs_store_stop(d->store);
    while (!join_until(d->store_thread, hs_clock().mono.ms + 100)) {
        if (!hs_store_hangs(d->store))
            continue;
        hs_log(HS_LOG_WARNING, "The disk does not respond, so this member stops without saving.");
        daemon_remove_files(d);
        hs_log_flush();
        _exit(DAEMON_OK);
    }
}

void daemon_stop_threads(struct daemon *d)
{
    bool stopped = true;
    if (d->metrics_started) {
        hs_http_stop(d->metrics);
        pthread_join(d->metrics_thread, NULL);
    }
    if (d->owner != NULL && d->reactors_started > 0 && !d->owner_started) {
        /* The owner alone can tell reactors to stop: it runs here, just for that. */
        hs_owner_stop(d->owner);
        hs_owner_run(d->owner);
    } else if (d->owner_started) {
        hs_net_dismiss_clients(d->net);
        hs_owner_stop(d->owner);
        pthread_join(d->owner_thread, NULL);
    }
    daemon_checkpoint_save(d);
    daemon_plugins_stop(d, HS_STOP_JOIN);
    stop_watch(d);
    stopped = join_reactors(d);
    if (d->store_started)
        stop_store(d);
    if (!stopped) {
        hs_log(HS_LOG_WARNING, "A reactor did not stop within %d s. The state was saved.",
               REACTOR_STOP_S);
        daemon_remove_files(d);
        hs_log_flush();
        _exit(DAEMON_BROKEN);
    }
}
