/* sink.c - where log lines go: to a file, or to standard output, which may be a terminal, a
 * pipe or the journal.
 *
 * Any of them may hang: a disk for seconds, a terminal that nobody reads for ever. So once the
 * log has a thread, that one alone writes, and opens files, and the others leave their lines in a
 * queue. Before that, and in programs without it, whoever logs writes.
 */
#include "base_int.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

enum {
    PATIENCE_MS = 100, /* for who lags, once */
    FLUSH_MS = 5000,   /* the log's thread may have to wait for a core that long */
    BLOCKED_MS = 5000, /* a write that takes longer counts as failed */
    RETRY_S = 5,       /* after a failed write */
};

static struct {
    atomic_int fd;                   /* where lines go */
    atomic_bool journal;             /* standard output is systemd's journal */
    atomic_bool hangs;               /* that has cost a line, and none was written since */
    atomic_bool queued;              /* there is a thread that writes */
    atomic_bool reopen;              /* it is to open the file again */
    atomic_int error;                /* the errno of the last write; 0 if that has succeeded */
    atomic_bool is_torn;             /* a failed write has left a line without its end */
    _Atomic int64_t writes_since_ms; /* mono; 0 unless the log's thread is in a write */
    sem_t work;                      /* of that thread: lines, and files to open */
    char path[PATH_MAX];
} sink = {.fd = STDOUT_FILENO};

static void sleep_ms(void)
{
    nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
}

/* Standard output that is the journal: it takes a level in front of a line. */
static bool is_journal(void)
{
    const char *stream = getenv("JOURNAL_STREAM");
    unsigned long long dev, ino;
    struct stat st;
    return stream != NULL && sscanf(stream, "%llu:%llu", &dev, &ino) == 2 &&
           fstat(STDOUT_FILENO, &st) == 0 && st.st_dev == dev && st.st_ino == ino;
}

bool base_sink_is_file(void)
{
    return atomic_load_explicit(&sink.fd, memory_order_relaxed) != STDOUT_FILENO;
}

bool base_sink_is_journal(void)
{
    return atomic_load_explicit(&sink.journal, memory_order_relaxed) && !base_sink_is_file();
}

/* 0, or a negative errno and all stays as it was. */
static int open_file(const char *path)
{
    int fd = path[0] == '\0'
                 ? STDOUT_FILENO
                 : open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NOCTTY, 0644);
    if (fd < 0)
        return -errno;
    int before = atomic_exchange(&sink.fd, fd);
    if (before != STDOUT_FILENO)
        close(before);
    return 0;
}

int hs_log_open(const char *path)
{
    HS_ASSERT(!atomic_load(&sink.queued));
    size_t n = strlen(path) + 1;
    if (n > sizeof(sink.path))
        return -ENAMETOOLONG;
    int err = open_file(path);
    if (err == 0)
        memcpy(sink.path, path, n);
    atomic_store(&sink.journal, is_journal());
    return err;
}

/* False: the write failed, or within so long (negative: for ever) there was no room for all of it.
 * Of a file's disk the kernel says that there is, and waits. */
static bool write_line(const char *line, size_t n, int patience_ms)
{
    struct pollfd p = {.fd = atomic_load(&sink.fd), .events = POLLOUT};
    if (atomic_load(&sink.is_torn) && write(p.fd, "\n", 1) == 1)
        atomic_store(&sink.is_torn, false);
    for (size_t done = 0; done < n;) {
        if (poll(&p, 1, patience_ms) == 0)
            return false;
        ssize_t written = write(p.fd, line + done, n - done);
        if (written < 0 && errno != EAGAIN && errno != EINTR) {
            atomic_store(&sink.error, errno);
            if (done > 0)
                atomic_store(&sink.is_torn, true);
            return false;
        }
        done += written < 0 ? 0 : (size_t)written;
    }
    atomic_store(&sink.error, 0);
    return true;
}

int hs_log_error(void)
{
    int64_t since_ms = atomic_load(&sink.writes_since_ms);
    bool is_blocked = since_ms != 0 && hs_clock().mono.ms - since_ms > BLOCKED_MS;
    return is_blocked ? EAGAIN : atomic_load(&sink.error);
}

static bool add_line(const char *line, size_t n, int patience_ms)
{
    int64_t until_ms = hs_clock().mono.ms + patience_ms;
    while (!base_queue_add(line, n)) {
        if (hs_clock().mono.ms >= until_ms)
            return false;
        sleep_ms();
    }
    sem_post(&sink.work);
    return true;
}

bool base_sink_put(const char *line, size_t n)
{
    int patience_ms = atomic_load(&sink.hangs) ? 0 : PATIENCE_MS;
    bool is_queued = atomic_load(&sink.queued);
    bool done = is_queued ? add_line(line, n, patience_ms) : write_line(line, n, patience_ms);
    if (!done || !is_queued)
        atomic_store(&sink.hangs, !done);
    return done;
}

/* ---- the log's thread ---- */

int base_sink_start(void *(*run)(void *))
{
    pthread_t thread;
    sem_init(&sink.work, 0, 0);
    int err = pthread_create(&thread, NULL, run, NULL);
    if (err != 0)
        return -err;
    pthread_detach(thread);
    atomic_store(&sink.queued, true);
    return 0;
}

bool base_sink_wait(void)
{
    struct timespec until;
    clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_sec += RETRY_S;
    bool has_failed = atomic_load(&sink.error) != 0;
    while ((has_failed ? sem_clockwait(&sink.work, CLOCK_MONOTONIC, &until)
                       : sem_wait(&sink.work)) != 0)
        if (errno == ETIMEDOUT)
            return false;
    return true;
}

bool base_sink_write(const char *line, size_t n)
{
    atomic_store(&sink.writes_since_ms, hs_clock().mono.ms);
    bool is_written = write_line(line, n, -1);
    atomic_store(&sink.writes_since_ms, 0);
    return is_written;
}

int base_sink_turn(unsigned *lost_n)
{
    int err = 0;
    const char *line;
    do {
        size_t n;
        line = base_queue_first(&n);
        /* After that look, so that what is logged after a rotation is in the new file. */
        if (atomic_exchange(&sink.reopen, false))
            err = open_file(sink.path);
        if (line != NULL) {
            *lost_n += !base_sink_write(line, n);
            atomic_store(&sink.hangs, false);
            base_queue_remove_first();
        }
    } while (line != NULL);
    return err;
}

void hs_log_reopen(void)
{
    HS_ASSERT(atomic_load(&sink.queued));
    atomic_store(&sink.reopen, true);
    sem_post(&sink.work);
}

void hs_log_flush(void)
{
    uint64_t end = base_queue_end();
    int64_t until_ms = hs_clock().mono.ms + FLUSH_MS;
    while (!base_queue_is_past(end) && hs_clock().mono.ms < until_ms)
        sleep_ms();
}
