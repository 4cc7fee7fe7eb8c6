/* socket_address.c - numeric addresses in the form that the kernel takes. */
#include "hearsay/base.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/in6.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* By the interface's name or its number. 0 for one that does not exist. */
static uint32_t scope(const char *name)
{
    uint32_t ix = if_nametoindex(name);
    return ix != 0 ? ix : (uint32_t)strtoul(name, NULL, 10);
}

uint32_t hs_socket_address(const char *ip, uint16_t port, struct sockaddr_in6 *out)
{
    struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_port = htons(port)};
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6, .sin6_port = htons(port)};
    const char *percent = strchr(ip, '%'); /* fe80::1%eth0 */
    char bare[INET6_ADDRSTRLEN];

    if (percent != NULL) {
        v6.sin6_scope_id = scope(percent + 1);
        if (v6.sin6_scope_id == 0 || (size_t)(percent - ip) >= sizeof(bare))
            return 0;
        snprintf(bare, sizeof(bare), "%.*s", (int)(percent - ip), ip);
        ip = bare;
    }
    if (inet_pton(AF_INET, ip, &v4.sin_addr) == 1) {
        memcpy(out, &v4, sizeof(v4));
        return sizeof(v4);
    }
    if (inet_pton(AF_INET6, ip, &v6.sin6_addr) == 1) {
        *out = v6;
        return sizeof(v6);
    }
    return 0;
}

bool hs_address_is_wildcard(const char *ip)
{
    return ip[strspn(ip, "0.:")] == '\0';
}

void hs_socket_avoid_temporary(int fd, int family)
{

    if (family == AF_INET6)
        hs_socket_set(fd, IPPROTO_IPV6, IPV6_ADDR_PREFERENCES, IPV6_PREFER_SRC_PUBLIC);
}

/* Returns 0 or a negative errno. Connecting a UDP socket sends nothing, but looks up the route. */
static int find_route(const char *from, const char *to, struct sockaddr_in6 *source)
{
    enum { ANY_PORT = 9 };
    struct sockaddr_in6 target;
    socklen_t len = hs_socket_address(to, ANY_PORT, &target);
    int fd = len == 0 ? -1 : socket(target.sin6_family, SOCK_DGRAM | SOCK_CLOEXEC, 0), err = 0;

    if (fd < 0)
        return len == 0 ? -EINVAL : -errno;
    hs_socket_avoid_temporary(fd, target.sin6_family);
    if ((from != NULL && (hs_socket_address(from, 0, source) != len ||
                          bind(fd, (struct sockaddr *)source, len) != 0)) ||
        connect(fd, (struct sockaddr *)&target, len) != 0 ||
        getsockname(fd, (struct sockaddr *)source, &len) != 0)
        err = -errno;
    close(fd);
    return err;
}

bool hs_address_towards(const char *peer, char ip[46])
{
    struct sockaddr_in6 source = {0};
    const struct sockaddr_in *v4 = (const struct sockaddr_in *)(const void *)&source;

    return find_route(NULL, peer, &source) == 0 &&
           inet_ntop(source.sin6_family,
                     source.sin6_family == AF_INET ? (const void *)&v4->sin_addr
                                                   : &source.sin6_addr,
                     ip, INET6_ADDRSTRLEN) != NULL;
}

/* Binding proves nothing where ip_nonlocal_bind is set. IPv4 then still refuses to connect from a
 * foreign address. IPv6 does not, but it reaches each of its own addresses from that address. */
bool hs_address_is_local(const char *ip)
{
    struct sockaddr_in6 source = {0}, target = {0};
    bool is_ipv6 = hs_socket_address(ip, 0, &target) == sizeof(target) &&
                   !IN6_IS_ADDR_V4MAPPED(&target.sin6_addr);
    int err = find_route(is_ipv6 ? NULL : ip, ip, &source);

    if (err == 0 && is_ipv6)
        return memcmp(&source.sin6_addr, &target.sin6_addr, sizeof(target.sin6_addr)) == 0;
    return err == 0 || err == -EMFILE || err == -ENFILE || err == -ENOBUFS || err == -ENOMEM;
}
