/* shared_files.c - the Unix socket, the pid file and the directory, which a running server may be
 * using.
 *
 * A guard or an agent may be started with a server's redis.conf. It must neither take these files
 * from that server at start, nor remove the server's at exit.
 */
#include "daemon_int.h"

#include "hearsay/file.h"
#include "hearsay/server_text.h"

#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

enum {
    START_FIELD = 22,  /* of /proc/PID/stat: clock ticks from boot to the start of the process */
    SLACK_S = 2,       /* both times are rounded to seconds */
    ENTRIES_MAX = 256, /* of the directory; further ones are not read */
    NODES_FILE_MAX = 256 * 1024, /* bytes read of each file: about 1,000 nodes */
};

/* A busy server's full accept queue answers EAGAIN. */
static bool has_listener(const char *path)
{
    struct sockaddr_un a = {.sun_family = AF_UNIX};
    if (strlen(path) >= sizeof(a.sun_path))
        return false;
    memcpy(a.sun_path, path, strlen(path));
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return false;
    bool is_used = connect(fd, (struct sockaddr *)&a, sizeof(a)) == 0 || errno == EAGAIN;
    close(fd);
    return is_used;
}

/* Reads and terminates the start of a file, and returns its length. That is 0 if the file cannot be
 * read. Does not block on a FIFO. */
static size_t read_start(const char *path, char *text, size_t size)
{
    struct stat st;
    bool is_regular = stat(path, &st) == 0 && S_ISREG(st.st_mode);
    size_t n = is_regular ? (size_t)hs_max(hs_file_read(path, text, size - 1), 0) : 0;
    text[n] = '\0';
    return n;
}

static pid_t read_pid(const char *path)
{
    char line[32];
    long pid = read_start(path, line, sizeof(line)) > 0 ? strtol(line, NULL, 10) : 0;
    return pid > 0 && pid <= INT32_MAX ? (pid_t)pid : 0;
}

/* Whether the process is a zombie, or got its PID after that time. False if /proc hides it. */
static bool is_other_process(pid_t pid, time_t written_at)
{
    char path[32], line[1024];
    struct timespec boot;
    snprintf(path, sizeof(path), "/proc/%ld/stat", (long)pid);
    const char *p = read_start(path, line, sizeof(line)) > 0 ? strrchr(line, ')') : NULL;
    if (p != NULL && strncmp(p, ") Z", 3) == 0)
        return true;
    for (int field = 2; p != NULL && field < START_FIELD; field++)
        p = strchr(p + 1, ' ');
    if (p == NULL || clock_gettime(CLOCK_BOOTTIME, &boot) != 0)
        return false;
    int64_t age_s = boot.tv_sec - strtoll(p, NULL, 10) / sysconf(_SC_CLK_TCK);
    return hs_clock().wall.ms / 1000 - age_s > written_at + SLACK_S;
}

/* The running process that wrote the pid file, or 0. */
static pid_t pidfile_owner(const char *path)
{
    struct stat st;
    pid_t pid = read_pid(path);
    if (pid == 0 || pid == getpid() || (kill(pid, 0) != 0 && errno != EPERM) ||
        stat(path, &st) != 0)
        return 0;
    return is_other_process(pid, st.st_mtime) ? 0 : pid;
}

/* The file's lock is not tested, because that could make a starting server fail. */
static bool is_servers_nodes_file(const char *name, char *text)
{
    struct hs_nodes_line self;
    size_t n = read_start(name, text, NODES_FILE_MAX);
    return hs_nodes_self((struct hs_arg){text, n}, &self) &&
           (self.slots_n > 0 || (self.flags & HS_NODE_SLAVE) != 0);
}

/* The node takes no file from such a server, so it starts all the same. */
static void warn_of_shared_dir(const struct hs_conf *c)
{
    char *text = hs_alloc(NODES_FILE_MAX);
    DIR *dir = text != NULL ? opendir(".") : NULL;
    const struct dirent *e;
    for (int i = 0; dir != NULL && i < ENTRIES_MAX && (e = readdir(dir)) != NULL; i++) {
        if (strstr(e->d_name, ".conf") == NULL || strcmp(e->d_name, c->cluster_config_file) == 0 ||
            !is_servers_nodes_file(e->d_name, text))
            continue;
        hs_log(HS_LOG_WARNING,
               "The directory '%s' belongs to a server, whose cluster-config-file is '%s'. This "
               "node loses its state if that server's data is removed. Give it its own 'dir'.",
               c->dir, e->d_name);
        break;
    }
    if (dir != NULL)
        closedir(dir);
    hs_free(text);
}

int daemon_check_shared_files(struct daemon *d)
{
    const struct hs_conf *c = &d->conf;
    pid_t owner = c->pidfile[0] != '\0' ? pidfile_owner(c->pidfile) : 0;
    d->skips_pidfile = owner != 0;
    d->skips_unixsocket = c->unixsocket[0] != '\0' && has_listener(c->unixsocket);
    if (d->skips_unixsocket && !is_beside_servers(c))
        return daemon_fail(
            d, DAEMON_REFUSED,
            "A running process listens on the socket '%s'. Stop it, or change 'unixsocket'.",
            c->unixsocket);
    if (d->skips_unixsocket)
        hs_log(HS_LOG_WARNING,
               "A running process listens on the socket '%s'. This node runs without a Unix "
               "socket. Change 'unixsocket' if it needs one.",
               c->unixsocket);
    if (d->skips_pidfile)
        hs_log(HS_LOG_WARNING,
               "The pid file '%s' belongs to the running process %ld. This node runs without a pid "
               "file. Change 'pidfile' if it needs one.",
               c->pidfile, (long)owner);
    if (is_beside_servers(c))
        warn_of_shared_dir(c);
    return DAEMON_OK;
}

void daemon_own_file(struct daemon_file *f, const char *path)
{
    f->is_ours = lstat(path, &f->stat) == 0;
}

/* A server that started later has replaced the socket, or overwritten the pid file. */
static void remove_own(const struct daemon_file *f, const char *path)
{
    struct stat st;
    if (f->is_ours && lstat(path, &st) == 0 && st.st_ino == f->stat.st_ino &&
        st.st_mtim.tv_sec == f->stat.st_mtim.tv_sec &&
        st.st_mtim.tv_nsec == f->stat.st_mtim.tv_nsec)
        unlink(path);
}

void daemon_remove_files(struct daemon *d)
{
    remove_own(&d->unixsocket, d->conf.unixsocket);
    remove_own(&d->pidfile, d->conf.pidfile);
}
