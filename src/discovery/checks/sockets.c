/* sockets.c - tells a failure of the service from a failure of this host. */
#include "checks_int.h"

#include <errno.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

/* EADDRNOTAVAIL also means that this host has no source address for the target. */
static bool lacks_ports(void)
{
    struct sockaddr_in any = {.sin_family = AF_INET};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    bool lacks = fd >= 0 && bind(fd, (struct sockaddr *)&any, sizeof(any)) != 0;
    if (fd >= 0)
        close(fd);
    return lacks;
}

/* libcurl and the resolver hide a shortage behind other errors, so this asks the kernel again. */
uint16_t sockets_result_of(int err)
{
    if (err == ECONNREFUSED)
        return HS_CHECK_REFUSED;
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd >= 0)
        close(fd);
    else
        err = errno;
    bool is_short = err == EMFILE || err == ENFILE || err == ENOBUFS || err == ENOMEM ||
                    (err == EADDRNOTAVAIL && lacks_ports());
    return is_short ? HS_CHECK_NO_RESOURCES : HS_CHECK_UNREACHABLE;
}

/* If nothing listens on a local port, the kernel may choose that port as the source port. Such a
 * socket is set to close with a reset, which frees the port at once for the service. */
bool sockets_is_loop(int fd)
{
    struct sockaddr_in6 own = {0}, peer = {0};
    socklen_t own_len = sizeof(own), peer_len = sizeof(peer);
    if (getsockname(fd, (struct sockaddr *)&own, &own_len) != 0 ||
        getpeername(fd, (struct sockaddr *)&peer, &peer_len) != 0 ||
        memcmp(&own, &peer, own_len) != 0)
        return false;
    setsockopt(fd, SOL_SOCKET, SO_LINGER, &(struct linger){.l_onoff = 1}, sizeof(struct linger));
    return true;
}
