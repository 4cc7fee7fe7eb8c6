/* signals.c - signals are read by the main thread, one at a time.
 *
 * They are blocked before any thread exists, so every thread inherits that, and
 * nothing but the end of a crash ever runs in signal context.
 *
 * The first process of a container becomes the parent of every orphan in it: of
 * what the notification script left behind, of what was run beside us. Each is a
 * zombie until somebody takes its status.
 */
#include "daemon_int.h"

#include "hearsay/retry.h"

#include <errno.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

enum { CRASHES_N = 4 };

static struct {
    int signal;
    struct sigaction before;
} crashes[CRASHES_N] = {
    {.signal = SIGSEGV}, {.signal = SIGBUS}, {.signal = SIGILL}, {.signal = SIGFPE}};

static sigset_t waited_for(void)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGTERM);
    sigaddset(&set, SIGINT);
    sigaddset(&set, SIGHUP);
    sigaddset(&set, SIGUSR1);
    sigaddset(&set, SIGUSR2);
    if (getpid() == 1)
        sigaddset(&set, SIGCHLD);
    return set;
}

/* A broken invariant has its line in the log already; what is left is to end with
 * the code that says so. */
static void on_abort(int signal)
{
    (void)signal;
    hs_log_flush();
    _exit(DAEMON_BROKEN);
}

/* The last lines may say why. Then the signal comes again, for whom it was before: the kernel,
 * or a sanitizer. A fault does so by itself. */
static void on_crash(int signal, siginfo_t *info, void *context)
{
    (void)context;
    hs_log_flush();
    for (size_t i = 0; i < CRASHES_N; i++)
        if (crashes[i].signal == signal)
            sigaction(signal, &crashes[i].before, NULL);
    if (info->si_code <= 0)
        raise(signal);
}

/* Never runs, because SIGUSR1 is blocked. The rule for logrotate looks in /proc for this handler,
 * because SIGUSR1 would end a process without it. */
static void on_blocked(int signal)
{
    (void)signal;
}

void daemon_signals_defer(void)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGHUP);
    sigaddset(&set, SIGUSR1);
    sigaddset(&set, SIGUSR2);
    pthread_sigmask(SIG_BLOCK, &set, NULL);
    struct sigaction blocked = {.sa_handler = on_blocked};
    sigaction(SIGUSR1, &blocked, NULL);
}

void daemon_signals_init(void)
{
    sigset_t set = waited_for();
    pthread_sigmask(SIG_BLOCK, &set, NULL);
    struct sigaction ignore = {.sa_handler = SIG_IGN};
    sigaction(SIGPIPE, &ignore, NULL);
    struct sigaction broken = {.sa_handler = on_abort};
    sigaction(SIGABRT, &broken, NULL);
    struct sigaction crash = {.sa_sigaction = on_crash, .sa_flags = SA_SIGINFO};
    for (size_t i = 0; i < CRASHES_N; i++)
        sigaction(crashes[i].signal, &crash, &crashes[i].before);
    /* Whoever started us may have ignored it: then nobody's exit status is kept. */
    struct sigaction child = {.sa_handler = SIG_DFL};
    sigaction(SIGCHLD, &child, NULL);
}

/* The next signal, or -1 at due_ms. */
static int next_signal(const sigset_t *set, int64_t due_ms)
{
    int64_t left_ms = due_ms - hs_clock().mono.ms;
    if (left_ms < 0)
        left_ms = 0;
    struct timespec wait = {.tv_sec = left_ms / 1000, .tv_nsec = left_ms % 1000 * 1000000L};
    return sigtimedwait(set, NULL, &wait);
}

/* The script's thread has children of its own, and knows which they are. */
static void reap(struct daemon *d)
{
    if (d->script != NULL) {
        hs_script_reap(d->script);
        return;
    }
    while (waitpid(-1, NULL, WNOHANG) > 0)
        ;
}

static void note_stop(struct daemon *d, int signal)
{
    d->stop = signal == SIGUSR2                                     ? DAEMON_RESTARTS
              : signal == SIGTERM && !atomic_load(&d->has_shutdown) ? DAEMON_TERMINATES
                                                                    : DAEMON_ENDS;
    hs_log(HS_LOG_WARNING, "Received a request to stop (%s).",
           signal == SIGUSR2  ? "SIGUSR2, for a restart"
           : signal == SIGINT ? "SIGINT"
                              : "SIGTERM or SHUTDOWN");
}

int daemon_signals_wait(struct daemon *d)
{
    sigset_t set = waited_for();
    uint32_t beat_ms = daemon_watchdog_ms(&d->conf);
    int64_t due_ms = beat_ms != 0 ? hs_clock().mono.ms + beat_ms : INT64_MAX, review_ms = 0;
    int64_t throttling_ms = 0;
    for (;;) {
        if (hs_clock().mono.ms >= throttling_ms) {
            throttling_ms = daemon_throttling_review(d);
            daemon_saturation_review(d);
            daemon_self_report_review(d);
            if (review_ms == INT64_MAX)
                daemon_status_review(d, STATUS_RUNS);
        }
        if (hs_clock().mono.ms >= review_ms && daemon_readiness_review(d, &review_ms) != DAEMON_OK)
            return DAEMON_REFUSED;
        int64_t next_ms = hs_min(throttling_ms, daemon_review_keys(d));
        next_ms = hs_min(next_ms, daemon_knock_review(d));
        int signal = next_signal(&set, hs_min(hs_min(due_ms, review_ms), next_ms));
        if (signal < 0 && errno != EAGAIN)
            hs_retry_pause("wait for signals", errno, -1);
        /* Signals do not put it off, however many come. */
        if (hs_clock().mono.ms >= due_ms) {
            daemon_watchdog_beat(d);
            due_ms = hs_clock().mono.ms + beat_ms;
        }
        if (signal == SIGHUP)
            daemon_reload_for_callers(d);
        if (signal == SIGUSR1)
            hs_log_reopen();
        if (signal == SIGCHLD)
            reap(d);
        if (signal == SIGTERM || signal == SIGINT || signal == SIGUSR2) {
            note_stop(d, signal);
            return DAEMON_OK;
        }
    }
}

void daemon_signals_stop(void *daemon)
{
    atomic_store(&((struct daemon *)daemon)->has_shutdown, true);
    kill(getpid(), SIGTERM);
}

void daemon_signals_last(void)
{
    struct sigaction end = {.sa_handler = SIG_DFL};
    sigaction(SIGINT, &end, NULL);
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGINT);
    pthread_sigmask(SIG_UNBLOCK, &set, NULL);
}
