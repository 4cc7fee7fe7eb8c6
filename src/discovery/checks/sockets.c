/* sockets.c - opens the sockets of probes, and tells the service's failures from this host's. */
#include "checks_int.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

enum { LOOPBACK_MS = 100 }; /* a handshake within one host takes microseconds */

/* The kernel already chooses a loopback source for a loopback address. */
static bool is_own_address(const struct sockaddr *to)
{
    char ip[HS_IP_LEN];
    struct in6_addr v6;
    struct in_addr v4;
    if (to->sa_family == AF_INET6) {
        memcpy(&v6, (const char *)to + offsetof(struct sockaddr_in6, sin6_addr), sizeof(v6));
        return !IN6_IS_ADDR_LOOPBACK(&v6) && inet_ntop(AF_INET6, &v6, ip, sizeof(ip)) != NULL &&
               hs_address_is_local(ip);
    }
    memcpy(&v4, (const char *)to + offsetof(struct sockaddr_in, sin_addr), sizeof(v4));
    return ntohl(v4.s_addr) >> 24 != IN_LOOPBACKNET &&
           inet_ntop(AF_INET, &v4, ip, sizeof(ip)) != NULL && hs_address_is_local(ip);
}

/* MariaDB and MySQL block an address after 100 connections without a login, but never a loopback
 * address. */
int sockets_open(struct probe *p, const struct sockaddr *to)
{
    struct sockaddr_in6 source;
    int fd = socket(to->sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0 || !p->may_use_loopback || !is_own_address(to))
        return fd;
    uint32_t len = hs_socket_address(to->sa_family == AF_INET6 ? "::1" : "127.0.0.1", 0, &source);
    setsockopt(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &(int){1}, sizeof(int));
    if (bind(fd, (struct sockaddr *)&source, len) == 0)
        p->loopback_until = hs_clock().mono.ms + LOOPBACK_MS;
    return fd;
}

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
