/* endpoints.c - the addresses at which the target reaches the peers, and their listening sockets.
 *
 * For a target on IPv4 loopback, every peer has its own address in 127.1.0.0/16, and one socket
 * accepts for all peers. Any other target knows a route to only one address of this machine. The
 * peers then share that address, and each peer listens on its own port.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "bench.h"

#define FIRST_ADDRESS 0x7f010000u /* 127.1.0.0 */
#define HOSTS_PER_NET 250u        /* .1 to .250 */

enum { BACKLOG = 4096 };

static uint32_t loopback_address(uint32_t peer)
{
    return FIRST_ADDRESS + (peer / HOSTS_PER_NET << 8) + peer % HOSTS_PER_NET + 1;
}

union address endpoint_address(const struct endpoints *e, uint32_t peer)
{
    union address a = e->local;

    if (e->is_loopback) {
        a.v4 = (struct sockaddr_in){.sin_family = AF_INET,
                                    .sin_addr.s_addr = htonl(loopback_address(peer))};
    }
    return address_with_port(&a, 0);
}

uint16_t endpoint_port(const struct endpoints *e, uint32_t peer)
{
    return e->listeners[e->is_loopback ? 0 : peer].port;
}

uint32_t endpoint_peer_at(const struct endpoints *e, uint32_t address)
{
    uint32_t off = address - FIRST_ADDRESS, peer = (off >> 8) * HOSTS_PER_NET + (off & 255U) - 1;

    return off < 1U << 16 && peer < e->peers_n && loopback_address(peer) == address ? peer : HS_NIL;
}

uint32_t endpoint_peer(const struct endpoints *e, const struct listener *l, int fd)
{
    struct sockaddr_in self = {0};
    socklen_t len = sizeof(self);

    if (!e->is_loopback)
        return (uint32_t)(l - e->listeners);
    if (getsockname(fd, (struct sockaddr *)&self, &len) != 0)
        return HS_NIL;
    return endpoint_peer_at(e, ntohl(self.sin_addr.s_addr));
}

int endpoint_dial(const struct endpoints *e, uint32_t peer, const struct target *t)
{
    union address from = endpoint_address(e, peer);
    union address to = address_with_port(&t->address, t->bus_port);
    int one = 1;
    int fd = socket(to.any.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

    if (fd < 0)
        return -1;
    (void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one));
    (void)setsockopt(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &one, sizeof(one));
    if (bind(fd, &from.any, address_len(&from)) != 0 ||
        (connect(fd, &to.any, address_len(&to)) != 0 && errno != EINPROGRESS)) {
        close(fd);
        return -1;
    }
    return fd;
}

/* Returns 0 or a negative errno. On loopback, port 0 asks for any free port. */
static int open_listener(const struct endpoints *e, struct listener *l, uint32_t port)
{
    union address any = {.v4.sin_family = AF_INET};
    union address at = address_with_port(e->is_loopback ? &any : &e->local, port);
    socklen_t len = address_len(&at);
    int one = 1;
    int fd = socket(at.any.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

    if (fd < 0)
        return -errno;
    (void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one));
    if ((e->is_loopback && setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, "lo", 3) != 0) ||
        bind(fd, &at.any, len) != 0 || listen(fd, BACKLOG) != 0 ||
        getsockname(fd, &at.any, &len) != 0) {
        int err = -errno;
        close(fd);
        return err;
    }
    l->fd = fd;
    l->port = port != 0 ? (uint16_t)port : ntohs(at.v4.sin_port);
    return 0;
}

int endpoints_open(struct endpoints *e, const struct target *t, uint32_t peers_n)
{
    const struct options *o = t->o;
    bool is_loopback = address_is_ipv4_loopback(&t->address);
    uint32_t wanted = is_loopback ? 1 : peers_n;
    char ip[HS_IP_LEN];

    if (is_loopback && options_has(o, "peer-port"))
        fputs("hearsay-bench: this run ignores --peer-port, because the target is on loopback.\n",
              stderr);
    *e = (struct endpoints){.is_loopback = is_loopback, .local = t->local, .peers_n = peers_n};
    e->listeners = calloc(wanted, sizeof(*e->listeners));
    if (e->listeners == NULL)
        return refuse("not enough memory for %u peers", peers_n);
    for (uint32_t port = is_loopback ? 0 : o->peer_port; e->listeners_n < wanted; port++) {
        if (port > UINT16_MAX)
            return refuse("fewer than %u ports are free from --peer-port %u", wanted, o->peer_port);
        struct listener *l = &e->listeners[e->listeners_n];
        int err = open_listener(e, l, port);
        if (err != 0 && err != -EADDRINUSE)
            return refuse("cannot listen on %s: %s", address_ip(&e->local, ip), strerror(-err));
        l->handle.kind = HANDLE_LISTEN;
        e->listeners_n += err == 0;
    }
    e->client.handle.kind = HANDLE_PORT;
    int err = o->answer ? open_listener(e, &e->client, PEER_CLIENT_PORT) : 0;
    if (err != 0)
        return refuse("--answer cannot listen on port %d: %s", PEER_CLIENT_PORT, strerror(-err));
    return 0;
}

void endpoints_close(struct endpoints *e)
{
    for (uint32_t i = 0; i < e->listeners_n; i++)
        close(e->listeners[i].fd);
    if (e->client.port != 0)
        close(e->client.fd);
    free(e->listeners);
}
