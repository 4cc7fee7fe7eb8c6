/* reserve.c - binds names and ports. */
#include "reserve.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <sys/un.h>
#include <unistd.h>

static int keep_if(bool ok, int fd)
{
    int err = -errno;
    if (!ok && fd >= 0)
        close(fd);
    return ok ? fd : err;
}

/* Abstract socket names belong to the network namespace, as the rules do, and end with their
 * process. */
int reserve_fence(uint16_t port)
{
    struct sockaddr_un name = {.sun_family = AF_UNIX};
    int n = snprintf(name.sun_path + 1, sizeof(name.sun_path) - 1, "hearsay-fence-%u", port);
    socklen_t len = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + (size_t)n);
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    return keep_if(fd >= 0 && bind(fd, (struct sockaddr *)&name, len) == 0, fd);
}

int reserve_command_socket(uint16_t *port)
{
    struct sockaddr_in self = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t len = sizeof(self);
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    bool ok = fd >= 0 && bind(fd, (struct sockaddr *)&self, len) == 0 &&
              getsockname(fd, (struct sockaddr *)&self, &len) == 0 &&
              connect(fd, (struct sockaddr *)&self, len) == 0;
    if (ok)
        setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &(int){0}, sizeof(int));
    *port = ntohs(self.sin_port);
    return keep_if(ok, fd);
}

int reserve_source_port(uint16_t *port)
{
    struct sockaddr_in6 any = {.sin6_family = AF_INET6};
    socklen_t len = sizeof(any);
    int fd = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd >= 0) {
        setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &(int){0}, sizeof(int));
    } else {
        any.sin6_family = AF_INET; /* the port has the same position in both structs */
        fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    }
    /* SO_REUSEPORT comes last: with it, bind() could choose the port of another agent. */
    bool ok = fd >= 0 && bind(fd, (struct sockaddr *)&any, len) == 0 &&
              getsockname(fd, (struct sockaddr *)&any, &len) == 0 &&
              setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &(int){1}, sizeof(int)) == 0;
    *port = ntohs(any.sin6_port);
    return keep_if(ok, fd);
}
