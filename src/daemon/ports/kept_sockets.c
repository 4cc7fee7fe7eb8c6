/* kept_sockets.c - listening sockets that outlast the process, in systemd's descriptor store.
 *
 * Queries wait in the kernel while no process runs. The next process takes over each socket whose
 * address it needs, and has systemd close the others.
 */
#include "daemon_int.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum {
    FIRST_FD = 3, /* of LISTEN_FDS */
    /* The kernel takes a killed process's io_uring apart a moment after the exit, and systemd
     * closes a released socket a moment after the request. The port is in use until then. */
    BIND_RETRY_MS = 2000,
    BIND_STEP_MS = 20,
};

static long number_in(const char *variable)
{
    const char *text = getenv(variable);
    return text != NULL ? strtol(text, NULL, 10) : 0;
}

void daemon_sockets_inherit(struct daemon *d)
{
    const char *names = getenv("LISTEN_FDNAMES");
    long n = number_in("LISTEN_PID") == (long)getpid() ? number_in("LISTEN_FDS") : 0;

    for (int fd = FIRST_FD; fd - FIRST_FD < n && fcntl(fd, F_SETFD, FD_CLOEXEC) == 0; fd++) {
        int name_n = names != NULL ? (int)strcspn(names, ":") : 0;
        if (d->inherited_n == DAEMON_INHERITED_MAX) {
            close(fd);
            continue;
        }
        struct daemon_inherited *s = &d->inherited[d->inherited_n++];
        s->fd = fd;
        snprintf(s->name, sizeof(s->name), "%.*s", name_n, names != NULL ? names : "");
        names = names != NULL && names[name_n] == ':' ? names + name_n + 1 : NULL;
    }
    unsetenv("LISTEN_PID");
    unsetenv("LISTEN_FDS");
    unsetenv("LISTEN_FDNAMES");
}

/* The name says everything about a socket, and is the key of its removal from the store. */
static void name_socket(const struct hs_listening *l, char name[DAEMON_SOCKET_NAME_SIZE])
{
    struct sockaddr_in6 address = {0};
    uint32_t len = hs_socket_address(l->ip, l->port, &address);
    bool is_dual_stack = l->is_dual_stack && address.sin6_family == AF_INET6;

    snprintf(name, DAEMON_SOCKET_NAME_SIZE, "%s-%u-%016" PRIx64,
             l->is_datagram  ? "udp"
             : is_dual_stack ? "tcp46"
                             : "tcp",
             (unsigned)l->port, hs_hash(&address, len));
}

static void release(struct daemon *d, uint32_t i)
{
    close(d->inherited[i].fd);
    daemon_supervise_unstore(d->inherited[i].name);
    d->inherited[i] = d->inherited[--d->inherited_n];
}

void daemon_sockets_release(struct daemon *d)
{
    while (d->inherited_n > 0)
        release(d, d->inherited_n - 1);
}

void daemon_sockets_abandon(struct daemon *d)
{
    daemon_sockets_release(d);
    while (d->stored_n > 0)
        daemon_supervise_unstore(d->stored[--d->stored_n]);
}

static void note_stored(struct daemon *d, const char *name)
{
    HS_ASSERT(d->stored_n < DAEMON_INHERITED_MAX);
    snprintf(d->stored[d->stored_n++], DAEMON_SOCKET_NAME_SIZE, "%s", name);
}

/* A socket on another address of the same port may be in the way, as a wildcard is. */
static void release_port(struct daemon *d, uint16_t port)
{
    for (uint32_t i = d->inherited_n; i-- > 0;) {
        struct sockaddr_in6 a = {0}; /* both families have the port in the same place */
        if (getsockname(d->inherited[i].fd, (struct sockaddr *)&a, &(socklen_t){sizeof(a)}) == 0 &&
            ntohs(a.sin6_port) == port)
            release(d, i);
    }
}

/* Returns the socket as hs_socket_listen() would, or -1. */
static int take_over(struct daemon *d, const struct hs_listening *l, const char *name)
{
    for (uint32_t i = 0; i < d->inherited_n; i++) {
        int fd = d->inherited[i].fd;
        if (strcmp(d->inherited[i].name, name) != 0 || fcntl(fd, F_SETFL, 0) != 0 ||
            (!l->is_datagram && listen(fd, l->backlog) != 0))
            continue;
        d->inherited[i] = d->inherited[--d->inherited_n];
        d->defers_clients = true;
        note_stored(d, name);
        return fd;
    }
    return -1;
}

/* Returns 0 unless the descriptor is a socket. */
static ino_t inode_of(int fd)
{
    struct stat st;

    return fstat(fd, &st) == 0 && S_ISSOCK(st.st_mode) ? st.st_ino : 0;
}

int daemon_socket(struct daemon *d, const struct hs_listening *l, bool is_kept)
{
    char name[DAEMON_SOCKET_NAME_SIZE];

    name_socket(l, name);
    int fd = is_kept ? take_over(d, l, name) : -1;

    if (fd >= 0)
        return fd;
    for (int ms = 0; (fd = hs_socket_listen(l)) == -EADDRINUSE && ms < BIND_RETRY_MS;
         ms += BIND_STEP_MS) {
        release_port(d, l->port);
        nanosleep(&(struct timespec){.tv_nsec = BIND_STEP_MS * 1000000L}, NULL);
    }
    if (fd >= 0 && is_kept) {
        daemon_supervise_store(fd, name);
        note_stored(d, name);
    } else if (fd >= 0) {
        HS_ASSERT(d->ports_n < DAEMON_PORTS_MAX);
        d->ports[d->ports_n++] = (struct daemon_port){fd, inode_of(fd)};
    }
    return fd;
}

/* An io_uring keeps a listener open after close(2), so the shutdown is needed too. */
void daemon_sockets_close(const struct daemon *d)
{
    for (const struct daemon_port *p = d->ports; p < d->ports + d->ports_n; p++) {
        if (inode_of(p->fd) != p->inode)
            continue;
        shutdown(p->fd, SHUT_RDWR);
        close(p->fd);
    }
}
