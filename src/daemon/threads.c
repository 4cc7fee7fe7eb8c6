/* threads.c - one thread per reactor, one for the owner, one for the disk, and
 * those that the configuration wants. stop.c ends them. An inline reactor shares the owner's
 * thread.
 *
 * With cpu-pinning the owner has the first CPU this process may use, and the
 * reactors the following ones, in turn if there are fewer.
 */
#include "daemon_int.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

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
    sem_post(&d->owner_stopped);
    return NULL;
}

static void *run_owner_and_reactor(void *p)
{
    struct daemon *d = p;
    bool is_open = hs_reactor_open(d->net, 0);
    if (is_open)
        hs_owner_run(d->owner);
    sem_post(&d->owner_stopped);
    if (is_open)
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
    if (d->conf.cpu_pinning)
        pin(d->reactor_threads[r].id, r + 1);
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
    sem_init(&d->owner_stopped, 0, 0);
    int code = is_inline
                   ? hs_server_start_thread(&d->server, &d->owner_thread, "owner",
                                            run_owner_and_reactor, d)
                   : hs_server_start_thread(&d->server, &d->owner_thread, "owner", run_owner, d);
    if (code == DAEMON_OK && d->conf.cpu_pinning)
        pin(d->owner_thread.id, 0);
    return code == DAEMON_OK && is_inline ? await_reactors(d) : code;
}

int daemon_start_threads(struct daemon *d)
{
    int log_err = hs_log_start();
    if (log_err != 0)
        return daemon_fail(d, DAEMON_REFUSED, "Cannot start the thread 'log': %s.",
                           strerror(-log_err));
    int code = hs_server_start_thread(&d->server, &d->store_thread, "store", run_store, d->store);
    if (code == DAEMON_OK && !d->conf.inline_reactor)
        code = start_reactors(d);
    if (code == DAEMON_OK)
        code = hs_server_start_thread(&d->server, &d->events_thread, "watch", run_watch, d->watch);
    if (code == DAEMON_OK && d->script != NULL) {
        code =
            hs_server_start_thread(&d->server, &d->script_thread, "script", run_script, d->script);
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
    return hs_server_start_thread(&d->server, &d->metrics_thread, "metrics", run_metrics,
                                  d->metrics);
}
