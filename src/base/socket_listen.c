/* socket_listen.c - opens the sockets on which servers receive. */
#include "hearsay/base.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

int hs_socket_listen(const struct hs_listening *l)
{
    struct sockaddr_in6 address;
    socklen_t len = hs_socket_address(l->ip, l->port, &address);

    if (len == 0)
        return strchr(l->ip, '%') != NULL ? -ENODEV : -EINVAL;
    int fd =
        socket(address.sin6_family, (l->is_datagram ? SOCK_DGRAM : SOCK_STREAM) | SOCK_CLOEXEC, 0);

    if (fd < 0)
        return -errno;
    if (!l->is_datagram)
        hs_socket_set(fd, SOL_SOCKET, SO_REUSEADDR, 1);
    if (address.sin6_family == AF_INET6 && !l->is_dual_stack)
        hs_socket_set(fd, IPPROTO_IPV6, IPV6_V6ONLY, 1);
    if (bind(fd, (struct sockaddr *)&address, len) == 0 &&
        (l->is_datagram || listen(fd, l->backlog) == 0))
        return fd;
    int err = -errno;

    close(fd);
    return err;
}

int hs_socket_unblock(int fd)
{
    return fcntl(fd, F_SETFL, O_NONBLOCK) == 0 ? 0 : -errno;
}
