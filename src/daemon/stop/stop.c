/* stop.c - the stop of the process: one deadline, and the steps in their order.
 *
 * A stop takes at most DAEMON_STOP_MS. A planned restart must leave time for the next process
 * within its grace, so it takes at most four fifths of that grace, but may always take STOP_MIN_MS.
 *
 * A step that waits for peers or for a disk takes at most half of the remaining time (deadline.h).
 * Each plug-in gets such a share as the deadline of its waits (plugins.c).
 * A step that waits for a thread needs no limit of its own: at the deadline, the thread 'stop' logs
 * the late step, closes the ports and ends the process.
 *
 * The steps must end 0.5 s before the time that users are promised. The exit code is 3 if a thread
 * hangs or state is unsaved. A thread that the kernel holds on a frozen disk delays the exit
 * itself, but no port stays open. The lock on nodes.conf lasts until that exit, so no successor
 * races with a late write.
 *
 * The steps, with the limits that they have besides the deadline:
 * 1. The announcement dismisses the clients. A fleet member drains its broadcasts (2 s), and
 *    announces its leave or restart (two node timeouts, or 10 s).
 * 2. Discovery closes its ports, and saves registrations and results (2 s). An agent ends its lease
 *    (2.3 s). The lease ignores the plug-in's deadline, because only a fleet's stop can be short.
 * 3. The owner drains broadcasts, submits the last save, answers all requests, and orders the
 *    reactors to flush (2 s each for peers and for reactors). With inline-reactor, the owner's
 *    thread signals the owner's end, and then flushes.
 * 4. A planned restart saves its checkpoint (1 s for each write).
 * 5. The stop waits for the guard and the monitor (2 s), and for nodes.conf (2.5 s in a fleet). The
 *    state is thus saved before the main thread waits for any backlog.
 * 6. The events and their script end.
 * 7. The stop waits for the reactors, which have been flushing since step 3 (8 s).
 * 8. Ports and files are released, and the log is written (5 s).
 *
 * tests/daemon/test_stop_deadline.py relates the deadline to the unit, the chart and the grace.
 * tests/discovery/test_host_faults.py stops a member beside a silent peer, slow clients and hung
 * saves.
 */
#include "daemon_int.h"

#include "hearsay/deadline.h"

#include <time.h>
#include <unistd.h>

enum {
    STOP_MIN_MS = 4000, /* a busy host needs this long for an ordinary stop */
    LAST_LINE_MS = 250, /* for the log's thread, after the deadline of the steps */
    EXIT_MS = 250,
    POLL_MS = 2,
};

/* The thread 'stop' reads these fields. */
static struct {
    const struct daemon *d;
    int code;
    int64_t limit_ms;
    _Atomic(const struct step *) step;
} stop;

static void sleep_ms(int64_t ms)
{
    nanosleep(&(struct timespec){.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000}, NULL);
}

/* ---- the steps ---- */

static void announce(struct daemon *d)
{
    daemon_lock_stop(d);
    daemon_plugins_stop(d, HS_STOP_BEGIN);
    daemon_leave(d);
}

static void finish_plugins(struct daemon *d)
{
    daemon_join_stop(d);
    daemon_plugins_stop(d, HS_STOP_FINISH);
    if (d->metrics_thread.is_started)
        hs_http_stop(d->metrics);
    hs_server_join_thread(&d->metrics_thread);
}

/* The owner's last act orders the reactors to flush, which they do beside the next steps. */
static void stop_owner(struct daemon *d)
{
    hs_net_limit_stop(d->net, d->deadline);
    hs_owner_limit_stop(d->owner, d->deadline);
    if (d->owner_thread.is_started) {
        hs_net_dismiss_clients(d->net);
        hs_owner_stop(d->owner);
        while (sem_wait(&d->owner_stopped) != 0)
            ; /* interrupted by a signal */
    } else if (d->reactor_threads[0].is_started) {
        hs_owner_stop(d->owner); /* after a failed start, the owner runs here only for that act */
        hs_owner_run(d->owner);
    }
}

/* A fleet member's nodes.conf is a cache, so the member does not wait for a hanging disk. */
static void await_cache(struct daemon *d)
{
    int64_t until_ms = hs_clock().mono.ms + hs_deadline_share_ms(d->deadline, INT64_MAX);

    while (pthread_tryjoin_np(d->store_thread.id, NULL) != 0) {
        if (hs_store_hangs(d->store) || hs_clock().mono.ms >= until_ms) {
            hs_log(HS_LOG_WARNING,
                   "The disk does not respond, so this member stops without saving.");
            return;
        }
        sleep_ms(POLL_MS);
    }
    d->store_thread.is_started = false;
}

static void save_state(struct daemon *d)
{
    if (d->store_thread.is_started)
        hs_store_stop(d->store);
    daemon_plugins_stop(d, HS_STOP_JOIN);
    if (d->store_thread.is_started && hs_conf_is_fleet(&d->conf))
        await_cache(d);
    else
        hs_server_join_thread(&d->store_thread);
}

static void stop_events(struct daemon *d)
{
    if (d->events_thread.is_started)
        hs_events_stop(d->watch);
    hs_server_join_thread(&d->events_thread);
    if (d->script_thread.is_started)
        hs_script_stop(d->script);
    hs_server_join_thread(&d->script_thread);
}

static void await_reactors(struct daemon *d)
{
    hs_server_join_thread(&d->owner_thread);
    for (uint32_t r = 0; r < d->reactors_n; r++)
        hs_server_join_thread(&d->reactor_threads[r]);
}

static void release(struct daemon *d)
{
    if (stop.code != DAEMON_OK)
        daemon_sockets_abandon(d);
    if (!d->store_thread.is_started) {
        daemon_demolish(d);
        return;
    }
    daemon_sockets_close(d); /* nothing can be freed while the store's thread hangs */
    daemon_remove_files(d);
}

static void write_log(struct daemon *d)
{
    daemon_report(d, stop.code);
    if (stop.code == DAEMON_OK)
        hs_log(HS_LOG_WARNING, "hearsayd is now ready to exit, bye bye...");
    hs_log_flush();
    if (d->store_thread.is_started)
        _exit(stop.code);
}

static const struct step {
    const char *name;
    void (*run)(struct daemon *d);
    bool is_vital; /* if this step is late, a thread hangs or state is lost: DAEMON_BROKEN */
} STEPS[] = {
    {"announcing the stop", announce, true},
    {"ending discovery, leases and HTTP", finish_plugins, true},
    {"stopping the owner", stop_owner, true},
    {"saving the checkpoint", daemon_checkpoint_save, false},
    {"saving the state", save_state, true},
    {"ending the events and their script", stop_events, false},
    {"sending the clients' backlogs", await_reactors, true},
    {"releasing ports and files", release, false},
    {"writing the log", write_log, false},
};

/* ---- the deadline ---- */

static void *enforce_deadline(void *unused)
{
    (void)unused;
    for (int64_t left_ms; (left_ms = stop.d->deadline.ms - hs_clock().mono.ms) > 0;)
        sleep_ms(left_ms);
    const struct step *late = atomic_load(&stop.step);

    hs_log(HS_LOG_WARNING, "The stop has reached its deadline of %lld ms while %s.",
           (long long)stop.limit_ms, late->name);
    sleep_ms(LAST_LINE_MS);
    daemon_sockets_close(stop.d);
    _exit(late->is_vital && stop.code == DAEMON_OK ? DAEMON_BROKEN : stop.code);
}

/* Returns 0 unless this stop is a planned restart. CONFIG SET may have changed the settings. */
static uint32_t grace_ms_of(struct daemon *d)
{
    if (!hs_conf_is_fleet(&d->conf) || !d->owner_thread.is_started)
        return 0;
    const struct hs_published *view = hs_snapshot_begin(d->snapshot, daemon_reader(d, READER_MAIN));
    bool restarts = d->stop == DAEMON_RESTARTS ||
                    (d->stop == DAEMON_TERMINATES && view->conf.restart_on_terminate);
    uint32_t grace_ms = restarts ? view->conf.restart_grace_ms : 0;

    hs_snapshot_end(d->snapshot, daemon_reader(d, READER_MAIN));
    return grace_ms;
}

static int64_t limit_ms_of(uint32_t grace_ms)
{
    if (grace_ms == 0)
        return DAEMON_STOP_MS;
    return hs_min(hs_max((int64_t)grace_ms * 4 / 5, STOP_MIN_MS), DAEMON_STOP_MS);
}

/* Without a thread, SIGALRM still ends the process in time, but without the last line. */
static void set_deadline(struct daemon *d)
{
    struct hs_thread thread = {0};

    stop.limit_ms = limit_ms_of(d->grace_ms);
    d->deadline.ms = hs_clock().mono.ms + stop.limit_ms - LAST_LINE_MS - EXIT_MS;
    hs_log(HS_LOG_NOTICE, "This stop ends within %lld ms.", (long long)stop.limit_ms);
    if (hs_server_start_thread(&d->server, &thread, "stop", enforce_deadline, NULL) == DAEMON_OK)
        pthread_detach(thread.id);
    else
        alarm((unsigned)(stop.limit_ms / 1000));
}

void daemon_stop(struct daemon *d, int code)
{
    stop.d = d;
    stop.code = code;
    atomic_store(&stop.step, STEPS);
    d->grace_ms = grace_ms_of(d);
    daemon_signals_last();
    set_deadline(d);
    for (const struct step *s = STEPS; s < STEPS + sizeof(STEPS) / sizeof(STEPS[0]); s++) {
        atomic_store(&stop.step, s);
        s->run(d);
    }
}
