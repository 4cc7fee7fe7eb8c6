/* retry.c - the process's table of system calls that keep failing. */
#include "hearsay/retry.h"

#include "base_int.h"

#include <errno.h>
#include <pthread.h>
#include <string.h>
#include <time.h>

enum {
    PAUSE_MS_MAX = 100, /* a thread still notices a stop promptly */
    LASTING_MS = 1000,
    ENDED_MS = 3000,     /* longer than any caller's pause between two tries */
    SHORTAGE_MS = 10000, /* for which one failed allocation is shown */
    NS_PER_MS = 1000000,
};

struct series {
    struct hs_retry_failure failure;
    int64_t first_at, last_at;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct series table[HS_RETRY_SERIES_MAX];

static bool is_running(const struct series *s, int64_t now)
{
    return s->failure.task != NULL && now - s->last_at < ENDED_MS;
}

/* Returns whether the failure starts a series. */
static bool record(struct hs_retry_failure failure, int64_t now)
{
    struct series *oldest = table;
    for (struct series *s = table; s < table + HS_RETRY_SERIES_MAX; s++) {
        if (is_running(s, now) && strcmp(s->failure.task, failure.task) == 0) {
            s->failure = failure;
            s->last_at = now;
            return false;
        }
        oldest = s->last_at < oldest->last_at ? s : oldest;
    }
    *oldest = (struct series){failure, now, now};
    return true;
}

static const char *advice(int error)
{
    if (error == EMFILE || error == ENFILE)
        return "; raise the limit of open files";
    if (error == ENOMEM)
        return "; check the limits of memory";
    return error == EPERM || error == ENOSYS ? "; check the seccomp profile or SystemCallFilter"
                                             : "";
}

void hs_retry_note(const char *task, int error)
{
    if (error == EINTR)
        return;
    pthread_mutex_lock(&lock);
    bool is_first = record((struct hs_retry_failure){task, error}, hs_clock().mono.ms);
    pthread_mutex_unlock(&lock);
    if (is_first)
        hs_log(HS_LOG_WARNING, "Cannot %s: %s. Trying again%s.", task, strerror(error),
               advice(error));
}

void hs_retry_pause(const char *task, int error, int timeout_ms)
{
    if (error == EINTR)
        return;
    int64_t ms = timeout_ms < 0 ? PAUSE_MS_MAX : hs_max(1, hs_min(timeout_ms, PAUSE_MS_MAX));
    hs_retry_note(task, error);
    nanosleep(&(struct timespec){.tv_nsec = ms * NS_PER_MS}, NULL);
}

int hs_retry_poll(struct pollfd *fds, nfds_t n, int timeout_ms)
{
    int ready_n = poll(fds, n, timeout_ms);
    if (ready_n >= 0)
        return ready_n;
    hs_retry_pause("wait with poll()", errno, timeout_ms);
    for (nfds_t i = 0; i < n; i++)
        fds[i].revents = 0;
    return 0;
}

unsigned hs_retry_lasting(struct hs_retry_failure out[HS_RETRY_SERIES_MAX])
{
    int64_t now = hs_clock().mono.ms;
    unsigned n = 0;
    pthread_mutex_lock(&lock);
    for (const struct series *s = table; s < table + HS_RETRY_SERIES_MAX; s++)
        if (is_running(s, now) && s->last_at - s->first_at >= LASTING_MS)
            out[n++] = s->failure;
    pthread_mutex_unlock(&lock);
    int64_t failed_at = base_alloc_failed_at();
    if (failed_at != 0 && now - failed_at < SHORTAGE_MS && n < HS_RETRY_SERIES_MAX)
        out[n++] = (struct hs_retry_failure){"grow the heap", ENOMEM};
    return n;
}
