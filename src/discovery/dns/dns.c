/* dns.c - the DNS server's set-up, its listening sockets and its threads. */
#include "dns_int.h"

#include "hearsay/retry.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
    SWEEP_MS = 1000,            /* between searches for idle TCP clients */
    TCP_SEND_BUFFER = 64 << 10, /* bounds the kernel's memory for a client that does not read */
};

struct hs_dns *hs_dns_create(const char *domain, struct hs_snapshot *snapshot, uint32_t reader)
{
    struct hs_dns *d = hs_reserve(sizeof(*d));
    if (d == NULL || hs_wake_init(&d->stop) != 0) {
        hs_free(d);
        return NULL;
    }
    d->snapshot = snapshot;
    d->reader = reader;
    d->lock = hs_lock_create();
    d->reply = ldns_buffer_new(REPLY_TCP_MAX);
    hs_prng_seed(&d->prng, (uint64_t)hs_clock_ns());
    d->domain = ldns_dname_new_frm_str(domain);
    if (d->lock != NULL && d->reply != NULL && d->domain != NULL) {
        ldns_dname2canonical(d->domain);
        return d;
    }
    hs_dns_destroy(d);
    return NULL;
}

void hs_dns_destroy(struct hs_dns *d)
{
    if (d == NULL)
        return;
    for (uint32_t i = 0; i < d->clients_end; i++)
        tcp_close(&d->clients[i]);
    for (uint32_t i = 0; i < d->listeners_n; i++) {
        close(d->listeners[i].udp);
        close(d->listeners[i].tcp);
        hs_free(d->listeners[i].batch);
    }
    ldns_rdf_deep_free(d->domain);
    ldns_buffer_free(d->reply);
    hs_lock_destroy(d->lock);
    hs_wake_fini(&d->stop);
    hs_free(d);
}

static bool set_option(int fd, int level, int name, int value)
{
    return setsockopt(fd, level, name, &value, sizeof(value)) == 0;
}

static bool set_options(int fd, int type, bool is_v6, bool is_wildcard)
{
    if (is_v6 && !set_option(fd, IPPROTO_IPV6, IPV6_V6ONLY, 1))
        return false;
    if (type == SOCK_DGRAM)
        return is_v6 ? set_option(fd, IPPROTO_IPV6, IPV6_RECVPKTINFO, is_wildcard)
                     : set_option(fd, IPPROTO_IP, IP_PKTINFO, is_wildcard);
    return set_option(fd, SOL_SOCKET, SO_REUSEADDR, 1) &&
           set_option(fd, SOL_SOCKET, SO_SNDBUF, TCP_SEND_BUFFER) &&
           set_option(fd, IPPROTO_TCP, TCP_NODELAY, 1);
}

/* The socket, or a negative errno. */
static int open_socket(const char *ip, uint16_t port, int type)
{
    struct sockaddr_in6 address;
    uint32_t len = hs_socket_address(ip, port, &address);
    if (len == 0)
        return -EINVAL;
    bool is_v6 = address.sin6_family == AF_INET6;
    bool is_wildcard =
        is_v6 ? IN6_IS_ADDR_UNSPECIFIED(&address.sin6_addr) : strcmp(ip, "0.0.0.0") == 0;
    int fd = socket(address.sin6_family,
                    type | SOCK_CLOEXEC | (type == SOCK_STREAM ? SOCK_NONBLOCK : 0), 0);
    if (fd < 0)
        return -errno;
    if (set_options(fd, type, is_v6, is_wildcard) &&
        bind(fd, (struct sockaddr *)&address, len) == 0 &&
        (type == SOCK_DGRAM || listen(fd, SOMAXCONN) == 0))
        return fd;
    int err = -errno;
    close(fd);
    return err;
}

int hs_dns_listen(struct hs_dns *d, const char *ip, uint16_t port)
{
    HS_ASSERT(d->listeners_n < HS_DNS_BIND_MAX);
    int udp = open_socket(ip, port, SOCK_DGRAM);
    if (udp < 0)
        return udp;
    int tcp = open_socket(ip, port, SOCK_STREAM);
    if (tcp < 0) {
        close(udp);
        return tcp;
    }
    struct listener *l = &d->listeners[d->listeners_n];
    *l = (struct listener){udp, tcp, udp_batch_create()};
    if (l->batch == NULL) {
        close(udp);
        close(tcp);
        return -ENOMEM;
    }
    d->listeners_n++;
    return 0;
}

static void run_tcp(struct hs_dns *d)
{
    struct pollfd fds[1 + HS_DNS_BIND_MAX + HS_DNS_CLIENTS_MAX] = {{d->stop.fd, POLLIN, 0}};
    struct pollfd *listeners = fds + 1, *clients = listeners + d->listeners_n;
    for (uint32_t i = 0; i < d->listeners_n; i++)
        listeners[i] = (struct pollfd){.fd = d->listeners[i].tcp, .events = POLLIN};
    while (!atomic_load(&d->is_stopping)) {
        tcp_prepare(d, clients);
        hs_retry_poll(fds, (nfds_t)(clients - fds) + d->clients_end,
                      d->clients_end > 0 ? SWEEP_MS : -1);
        for (uint32_t i = 0; i < d->clients_end; i++)
            if (clients[i].revents != 0)
                tcp_serve(d, &d->clients[i]);
        for (uint32_t i = 0; i < d->listeners_n; i++)
            if (listeners[i].revents != 0)
                tcp_accept(d, listeners[i].fd);
    }
}

uint32_t hs_dns_threads(const struct hs_dns *d)
{
    return d->listeners_n + 1;
}

void hs_dns_run(struct hs_dns *d)
{
    uint32_t i = atomic_fetch_add(&d->running_n, 1);
    HS_ASSERT(i < hs_dns_threads(d));
    if (i < d->listeners_n)
        udp_run(d, &d->listeners[i]);
    else
        run_tcp(d);
}

void hs_dns_stop(struct hs_dns *d)
{
    atomic_store(&d->is_stopping, true);
    hs_wake_force(&d->stop);
    /* Linux reports ENOTCONN, but ends this and every later wait for a datagram. */
    for (uint32_t i = 0; i < d->listeners_n; i++)
        (void)shutdown(d->listeners[i].udp, SHUT_RD);
}

uint64_t hs_dns_value(const struct hs_dns *d, enum hs_dns_counter i)
{
    return atomic_load_explicit(&d->counters[i], memory_order_relaxed);
}

const char *hs_dns_counter_name(enum hs_dns_counter i)
{
    static const char *const names[HS_DNS_COUNTERS] = {
        "noerror", "formerr", "servfail",  "nxdomain", "notimp",
        "refused", "dropped", "truncated", "evicted",
    };
    HS_ASSERT(i < HS_DNS_COUNTERS);
    return names[i];
}
