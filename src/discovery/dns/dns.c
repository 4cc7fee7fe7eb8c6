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
    WAITING_MS = 50,            /* between looks at the queries that wait for a look-up */
    TCP_SEND_BUFFER = 64 << 10, /* bounds the kernel's memory for a client that does not read */
};

struct hs_dns *hs_dns_create(const char *domain, struct hs_snapshot *snapshot, uint32_t reader)
{
    struct hs_dns *d = hs_reserve(sizeof(*d));
    if (d == NULL || hs_wake_init(&d->stop) != 0) {
        hs_free(d);
        return NULL;
    }
    if (hs_wake_init(&d->news) != 0) {
        hs_wake_fini(&d->stop);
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

void hs_dns_close(struct hs_dns *d)
{
    if (d->is_closed)
        return;
    overflow_finish(d);
    for (uint32_t i = 0; i < d->clients_end; i++)
        tcp_close(&d->clients[i]);
    for (uint32_t i = 0; i < d->listeners_n; i++) {
        close(d->listeners[i].udp);
        close(d->listeners[i].tcp);
    }
}

void hs_dns_destroy(struct hs_dns *d)
{
    if (d == NULL)
        return;
    if (d->lock != NULL)
        hs_dns_close(d);
    for (uint32_t i = 0; i < d->listeners_n; i++)
        hs_free(d->listeners[i].batch);
    ldns_rdf_deep_free(d->domain);
    ldns_buffer_free(d->reply);
    hs_lock_destroy(d->lock);
    hosts_fini(d);
    hs_wake_fini(&d->news);
    hs_wake_fini(&d->stop);
    hs_free(d);
}

/* Only a wildcard socket needs each query's destination. The kernel caps the buffer at
 * net.core.rmem_max. */
static bool prepare_udp(int fd)
{
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    } a = {0};
    if (getsockname(fd, &a.any, &(socklen_t){sizeof(a)}) != 0 ||
        !hs_socket_set(fd, SOL_SOCKET, SO_RCVBUF, UDP_RECEIVE_BUFFER))
        return false;
    return a.any.sa_family == AF_INET6
               ? hs_socket_set(fd, IPPROTO_IPV6, IPV6_RECVPKTINFO,
                               IN6_IS_ADDR_UNSPECIFIED(&a.v6.sin6_addr))
               : hs_socket_set(fd, IPPROTO_IP, IP_PKTINFO, a.v4.sin_addr.s_addr == INADDR_ANY);
}

static bool prepare_tcp(int fd)
{
    return hs_socket_set(fd, SOL_SOCKET, SO_SNDBUF, TCP_SEND_BUFFER) &&
           hs_socket_set(fd, IPPROTO_TCP, TCP_NODELAY, 1) && hs_socket_unblock(fd) == 0;
}

int hs_dns_listen(struct hs_dns *d, int udp, int tcp)
{
    HS_ASSERT(d->listeners_n < HS_DNS_BIND_MAX);
    struct listener *l = &d->listeners[d->listeners_n++];
    *l = (struct listener){udp, tcp, udp_batch_create()};
    if (l->batch == NULL)
        return -ENOMEM;
    overflow_inherit(d, udp);
    return prepare_udp(udp) && prepare_tcp(tcp) ? 0 : -errno;
}

static void serve_tcp(struct hs_dns *d, bool accepts, int timeout_ms)
{
    struct pollfd fds[2 + HS_DNS_BIND_MAX + HS_DNS_CLIENTS_MAX];
    struct pollfd *listeners = fds + 2, *clients = listeners + d->listeners_n;
    fds[0] = (struct pollfd){.fd = accepts ? d->stop.fd : -1, .events = POLLIN};
    fds[1] = (struct pollfd){.fd = d->news.fd, .events = POLLIN};
    for (uint32_t i = 0; i < d->listeners_n; i++)
        listeners[i] = (struct pollfd){.fd = accepts ? d->listeners[i].tcp : -1, .events = POLLIN};
    bool waits = tcp_prepare(d, clients) || d->waiting_n > 0;
    hs_retry_poll(fds, (nfds_t)(clients - fds) + d->clients_end,
                  waits                            ? (int)hs_min(timeout_ms, WAITING_MS)
                  : d->clients_end > 0 || !accepts ? timeout_ms
                                                   : -1);
    if (fds[1].revents != 0)
        hs_wake_clear(&d->news);
    if (d->waiting_n > 0)
        udp_resume(d);
    for (uint32_t i = 0; i < d->clients_end; i++)
        if (clients[i].revents != 0 || d->clients[i].state == CLIENT_WAITING)
            tcp_serve(d, &d->clients[i]);
    for (uint32_t i = 0; i < d->listeners_n; i++)
        if (listeners[i].revents != 0)
            tcp_accept(d, listeners[i].fd);
}

/* The next process gets the connections that are still queued, but not the accepted ones. */
static void run_tcp(struct hs_dns *d)
{
    while (!atomic_load(&d->is_stopping))
        serve_tcp(d, true, SWEEP_MS);
    udp_resume(d); /* no query waits any more */
    serve_tcp(d, false, 0);
    for (int64_t ms; tcp_owes_reply(d) && (ms = d->deadline.ms - hs_clock().mono.ms) > 0;)
        serve_tcp(d, false, (int)ms);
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

void hs_dns_stop(struct hs_dns *d, hs_mono deadline)
{
    d->deadline = deadline;
    atomic_store(&d->is_stopping, true);
    hs_wake_force(&d->stop);
}

uint64_t hs_dns_value(const struct hs_dns *d, enum hs_dns_counter i)
{
    if (i == HS_DNS_OVERFLOWED)
        return overflow_count(d);
    return atomic_load_explicit(&d->counters[i], memory_order_relaxed);
}

const char *hs_dns_counter_name(enum hs_dns_counter i)
{
    static const char *const names[HS_DNS_COUNTERS] = {
        "noerror", "formerr",   "servfail", "nxdomain",   "notimp",     "refused",
        "dropped", "truncated", "evicted",  "overflowed", "unresolved",
    };
    HS_ASSERT(i < HS_DNS_COUNTERS);
    return names[i];
}
