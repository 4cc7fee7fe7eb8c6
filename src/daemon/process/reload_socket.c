/* reload_socket.c - tells `hearsayd --reload PID` how the reload has ended, as a signal cannot.
 *
 * The caller connects to an abstract Unix socket that is named after the PID, and then sends
 * SIGHUP. The node accepts the waiting callers before it reads any file, so each caller gets the
 * outcome of a reload that began after its edit. The node never reads from a caller.
 */
#include "daemon_int.h"

#include "hearsay/file.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

enum { CALLERS_MAX = 8 };    /* per reload, and in the backlog; a further caller gets no answer */
enum { ANSWER_WAIT_S = 50 }; /* longer than a reload's own waits, and below the unit's timeout */

static socklen_t address_of(pid_t pid, struct sockaddr_un *a)
{
    *a = (struct sockaddr_un){.sun_family = AF_UNIX};
    int n = snprintf(a->sun_path + 1, sizeof(a->sun_path) - 1, "hearsayd-reload-%ld", (long)pid);
    return (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + (size_t)n);
}

static struct ucred peer_of(int fd)
{
    struct ucred peer = {.uid = (uid_t)-1};
    socklen_t n = sizeof(peer);
    getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &n);
    return peer;
}

/* ---- the node ---- */

/* The name is taken if containers share a network and a PID. SIGHUP then works without answers. */
int daemon_reload_listen(void)
{
    struct sockaddr_un a;
    socklen_t n = address_of(getpid(), &a);
    int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0 || (bind(fd, (struct sockaddr *)&a, n) == 0 && listen(fd, CALLERS_MAX - 1) == 0))
        return fd;
    close(fd);
    return -1;
}

/* An error may quote the configuration, so only those who may send the signal get an answer. */
void daemon_reload_for_callers(struct daemon *d)
{
    int callers[CALLERS_MAX], n = 0;
    while (n < CALLERS_MAX && (callers[n] = accept4(d->reload_fd, NULL, NULL, SOCK_CLOEXEC)) >= 0)
        n++;
    struct hs_status_reload outcome = daemon_reload(d);
    for (int i = 0; i < n; i++) {
        uid_t uid = peer_of(callers[i]).uid;
        if (uid == 0 || uid == geteuid())
            send(callers[i], &outcome, sizeof(outcome), MSG_DONTWAIT | MSG_NOSIGNAL);
        close(callers[i]);
    }
}

/* ---- the caller ---- */

static int await_outcome(int fd, pid_t pid)
{
    struct hs_status_reload outcome = {0};
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){.tv_sec = ANSWER_WAIT_S},
               sizeof(struct timeval));
    if (recv(fd, &outcome, sizeof(outcome), 0) <= 0) {
        fprintf(stderr, "hearsayd: process %ld has not confirmed the reload; see its log.\n",
                (long)pid);
        return DAEMON_REFUSED;
    }
    if (outcome.restart_for[0] != '\0')
        printf("These edits need a restart: %.*s.\n", (int)sizeof(outcome.restart_for),
               outcome.restart_for);
    if (outcome.error[0] == '\0')
        return DAEMON_OK;
    fprintf(stderr, "hearsayd: the reload has failed: %.*s.\n", (int)sizeof(outcome.error),
            outcome.error);
    return DAEMON_BAD_CONF;
}

/* SIGHUP ends most other programs. */
static bool is_hearsayd(pid_t pid)
{
    char path[32], name[32];
    snprintf(path, sizeof(path), "/proc/%ld/comm", (long)pid);
    return hs_file_read(path, name, sizeof(name)) == sizeof("hearsayd") &&
           memcmp(name, "hearsayd\n", sizeof("hearsayd")) == 0;
}

int daemon_ask_for_reload(pid_t pid)
{
    struct sockaddr_un a;
    socklen_t n = address_of(pid, &a);
    int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0), code = DAEMON_REFUSED;
    setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &(struct timeval){.tv_sec = 1}, sizeof(struct timeval));
    int err = fd >= 0 && connect(fd, (struct sockaddr *)&a, n) == 0 ? 0 : errno;
    bool is_silent = err == ECONNREFUSED || (err == 0 && peer_of(fd).pid != pid);
    if (is_silent && !is_hearsayd(pid))
        fprintf(stderr, "hearsayd: process %ld is not a running hearsayd.\n", (long)pid);
    else if (kill(pid, SIGHUP) != 0)
        fprintf(stderr, "hearsayd: cannot signal process %ld: %s.\n", (long)pid, strerror(errno));
    else if (is_silent)
        fprintf(stderr, "hearsayd: sent SIGHUP, but process %ld reports no outcome; see its log.\n",
                (long)pid);
    else
        code = await_outcome(fd, pid);
    if (fd >= 0)
        close(fd);
    return code;
}
