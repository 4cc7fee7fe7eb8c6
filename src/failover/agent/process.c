/* process.c - reads /proc.
 *
 * The last thread of a process frees its memory, and only then closes its sockets. Every other
 * thread ends at once, so of any two threads at least one gives an early signal.
 */
#include "process.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

enum {
    PF_EXITING = 0x4,      /* in the flags of a task, since before Linux 2.6 */
    FLAGS_FIELD = 7,       /* of stat, counted from the end of the name */
    THREAD_PIDFD = O_EXCL, /* PIDFD_THREAD */
    ROUNDING_US = 5,
    STATUS_MAX = 4096,
    STAT_MAX = 256,
    PATH_LEN = 64,
};

/* The beginning of a file, terminated. 0 or a negative errno. */
static int read_text(int dir, const char *path, char *text, size_t n)
{
    int fd = openat(dir, path, O_RDONLY | O_CLOEXEC);
    ssize_t got = fd < 0 ? -1 : read(fd, text, n - 1);
    int err = got < 0 ? -errno : 0;
    text[got < 0 ? 0 : got] = '\0';
    if (fd >= 0)
        close(fd);
    return err;
}

static DIR *open_dir(int parent, const char *path)
{
    int fd = openat(parent, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *d = fd < 0 ? NULL : fdopendir(fd);
    if (d == NULL && fd >= 0)
        close(fd);
    return d;
}

/* The next entry that is a number; 0 at the end. */
static pid_t next_id(DIR *d)
{
    for (const struct dirent *e; (e = readdir(d)) != NULL;) {
        long id = strtol(e->d_name, NULL, 10);
        if (id > 0)
            return (pid_t)id;
    }
    return 0;
}

/* ---- which process ---- */

/* The last number of NSpid. A kernel without PID namespaces has no such line. */
static int64_t innermost_pid(int proc, pid_t pid)
{
    char path[PATH_LEN], text[STATUS_MAX];
    snprintf(path, sizeof(path), "%d/status", (int)pid);
    read_text(proc, path, text, sizeof(text));
    const char *line = strstr(text, "\nNSpid:\t");
    if (line == NULL)
        return pid;
    const char *last = memrchr(line, '\t', 1 + strcspn(line + 1, "\n"));
    return strtol(last, NULL, 10);
}

/* -1 if the process is gone. */
static int64_t cpu_us_of(pid_t pid)
{
    clockid_t clock;
    struct timespec t;
    if (clock_getcpuclockid(pid, &clock) != 0 || clock_gettime(clock, &t) != 0)
        return -1;
    return (int64_t)t.tv_sec * 1000000 + t.tv_nsec / 1000;
}

/* If /proc belongs to another PID namespace, its numbers mean other processes to the kernel. */
static bool is_own_proc(void)
{
    char self[PATH_LEN] = "";
    return readlink("/proc/self", self, sizeof(self) - 1) > 0 && strtol(self, NULL, 10) == getpid();
}

void process_suspects(int64_t own_pid, struct suspects *out)
{
    DIR *proc = is_own_proc() ? open_dir(AT_FDCWD, "/proc") : NULL;
    out->n = 0;
    if (proc == NULL)
        return;
    for (pid_t pid; out->n < SUSPECTS_MAX && (pid = next_id(proc)) != 0;)
        if (pid != getpid() && innermost_pid(dirfd(proc), pid) == own_pid)
            out->v[out->n++].pid = pid;
    closedir(proc);
    for (uint32_t i = 0; i < out->n; i++)
        out->v[i].cpu_us = cpu_us_of(out->v[i].pid);
}

pid_t process_identify(const struct suspects *s, int64_t cpu_us)
{
    pid_t found = 0;
    for (uint32_t i = 0; i < s->n; i++) {
        int64_t before = s->v[i].cpu_us, after = cpu_us_of(s->v[i].pid);
        if (before < 0 || after == before || cpu_us < before - ROUNDING_US ||
            cpu_us > after + ROUNDING_US)
            continue;
        if (found != 0)
            return 0;
        found = s->v[i].pid;
    }
    return found;
}

/* Each network namespace has its own inode for this file. */
bool process_compare_network(pid_t pid, bool *is_shared)
{
    char path[PATH_LEN];
    struct stat ours, theirs;
    snprintf(path, sizeof(path), "/proc/%d/net/dev", (int)pid);
    if (stat("/proc/thread-self/net/dev", &ours) != 0 || stat(path, &theirs) != 0)
        return false;
    *is_shared = ours.st_ino == theirs.st_ino;
    return true;
}

/* ---- its exit ---- */

bool process_open(struct process *p, pid_t pid)
{
    char path[PATH_LEN];
    snprintf(path, sizeof(path), "/proc/%d", (int)pid);
    *p = (struct process){open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC), {-1, -1}};
    return p->dir >= 0;
}

static void unsubscribe(struct process *p)
{
    for (size_t i = 0; i < PROCESS_THREADS; i++) {
        if (p->threads[i] >= 0)
            close(p->threads[i]);
        p->threads[i] = -1;
    }
}

void process_close(struct process *p)
{
    unsubscribe(p);
    if (p->dir >= 0)
        close(p->dir);
    p->dir = -1;
}

bool process_subscribe(struct process *p)
{
    DIR *tasks = open_dir(p->dir, "task");
    size_t n = 0;
    unsubscribe(p);
    if (tasks == NULL)
        return false;
    next_id(tasks); /* the main thread signals only when all others have ended */
    for (pid_t tid; n < PROCESS_THREADS && (tid = next_id(tasks)) != 0;) {
        p->threads[n] = (int)syscall(SYS_pidfd_open, tid, THREAD_PIDFD);
        n += p->threads[n] >= 0;
    }
    closedir(tasks);
    if (n < PROCESS_THREADS)
        unsubscribe(p);
    return n == PROCESS_THREADS;
}

/* Any other failure, such as a lack of descriptors, says nothing about the task. */
static bool is_gone(int err)
{
    return err == -ESRCH || err == -ENOENT;
}

static bool task_is_exiting(int dir, const char *path)
{
    char text[STAT_MAX];
    int err = read_text(dir, path, text, sizeof(text));
    const char *field = strrchr(text, ')');
    for (int i = 0; i < FLAGS_FIELD && field != NULL; i++)
        field = strchr(field + 1, ' ');
    return field != NULL ? (strtoul(field, NULL, 10) & PF_EXITING) != 0 : is_gone(err);
}

/* hidepid makes a process disappear from /proc when it changes its user, with ENOENT. Only a
 * process that has been reaped gives ESRCH. */
static bool is_reaped(const struct process *p)
{
    char text[STAT_MAX];
    return read_text(p->dir, "stat", text, sizeof(text)) == -ESRCH;
}

bool process_is_exiting(const struct process *p)
{
    if (!task_is_exiting(p->dir, "stat"))
        return false;
    DIR *tasks = open_dir(p->dir, "task");
    if (tasks == NULL)
        return is_reaped(p);
    bool all = true;
    for (pid_t tid; all && (tid = next_id(tasks)) != 0;) {
        char path[PATH_LEN];
        snprintf(path, sizeof(path), "%d/stat", (int)tid);
        all = task_is_exiting(dirfd(tasks), path);
    }
    closedir(tasks);
    return all;
}

bool process_is_dumping(const struct process *p)
{
    char text[STATUS_MAX];
    read_text(p->dir, "status", text, sizeof(text));
    return strstr(text, "\nCoreDumping:\t1") != NULL;
}
