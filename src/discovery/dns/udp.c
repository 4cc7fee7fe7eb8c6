/* udp.c - queries over UDP, in batches of what has arrived.
 *
 * Each socket has a thread. Under a flood, the kernel drops what the socket's buffer cannot hold.
 * The next process may use the same socket, so a stop neither shuts it down nor drops a query.
 */
#include "dns_int.h"

#include "hearsay/retry.h"

#include <errno.h>
#include <netinet/in.h>
#include <sys/socket.h>

enum { BATCH_MAX = 32 }; /* datagrams before the other sockets get their turn */

struct datagram {
    union peer peer;
    struct iovec data; /* the query, and then its reply */
    alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(struct in6_pktinfo))];
    uint8_t query[QUERY_MAX];
};

struct udp_batch {
    struct mmsghdr queries[BATCH_MAX], replies[BATCH_MAX];
    struct datagram datagrams[BATCH_MAX];
    uint8_t reply_bytes[BATCH_MAX * REPLY_PRIVATE_MAX]; /* without gaps, to touch few pages */
};

/* A copy of a query that waits for the look-up of a host name. */
struct waiting_query {
    struct waiting_query *next;
    int fd;
    int64_t since_ms;
    struct msghdr header;
    struct datagram datagram;
};

struct udp_batch *udp_batch_create(void)
{
    return hs_reserve(sizeof(struct udp_batch));
}

/* A forged source address directs the reply at a victim. The Internet routes none of these
 * networks, which are loopback and the word 'private' of the configuration. */
size_t udp_reply_max(const union peer *p)
{
    static const struct {
        uint32_t network, bits;
    } networks[] = {{0x7f000000, 8},  {0x0a000000, 8},  {0xac100000, 12},
                    {0xc0a80000, 16}, {0x64400000, 10}, {0xa9fe0000, 16}};
    enum { IPV4_BITS = 32, UNIQUE_LOCAL = 0xfc };
    const struct in6_addr *v6 = &p->v6.sin6_addr;
    bool is_v6 = p->any.sa_family == AF_INET6;
    bool is_private = is_v6 && (IN6_IS_ADDR_LOOPBACK(v6) || IN6_IS_ADDR_LINKLOCAL(v6) ||
                                (v6->s6_addr[0] & ~1) == UNIQUE_LOCAL);
    for (size_t i = 0; !is_v6 && i < sizeof(networks) / sizeof(networks[0]); i++)
        is_private |= (ntohl(p->v4.sin_addr.s_addr) ^ networks[i].network) >>
                          (IPV4_BITS - networks[i].bits) ==
                      0;
    return is_private ? REPLY_PRIVATE_MAX : REPLY_PUBLIC_MAX;
}

/* On a wildcard socket, the reply must come from the address that was asked. The query's packet
 * information selects that address. Routing chooses the interface, except for a link-local address,
 * which is valid only on the query's interface. */
static void clear_interface(struct msghdr *m)
{
    struct cmsghdr *c = CMSG_FIRSTHDR(m);
    struct in6_pktinfo v6;
    if (c == NULL)
        return;
    if (c->cmsg_level == IPPROTO_IP) {
        memset(CMSG_DATA(c) + offsetof(struct in_pktinfo, ipi_ifindex), 0, sizeof(int));
        return;
    }
    memcpy(&v6, CMSG_DATA(c), sizeof(v6));
    if (!IN6_IS_ADDR_LINKLOCAL(&v6.ipi6_addr))
        memset(CMSG_DATA(c) + offsetof(struct in6_pktinfo, ipi6_ifindex), 0, sizeof(int));
}

/* Makes the first n places ready to receive. */
static void prepare(struct udp_batch *b, int n)
{
    for (int i = 0; i < n; i++) {
        struct datagram *g = &b->datagrams[i];
        g->data = (struct iovec){g->query, sizeof(g->query)};
        b->queries[i].msg_hdr = (struct msghdr){.msg_name = &g->peer,
                                                .msg_namelen = sizeof(g->peer),
                                                .msg_iov = &g->data,
                                                .msg_iovlen = 1,
                                                .msg_control = g->control,
                                                .msg_controllen = sizeof(g->control)};
    }
}

/* False without room. The TCP thread answers the query later, so that no other query waits. */
static bool defer(struct hs_dns *d, int fd, const struct mmsghdr *m, const struct datagram *g)
{
    struct waiting_query *w = d->waiting_n < WAITING_MAX ? hs_alloc_raw(sizeof(*w)) : NULL;
    if (w == NULL)
        return false;
    *w = (struct waiting_query){d->waiting, fd, d->now.ms, m->msg_hdr, *g};
    w->datagram.data.iov_len = m->msg_len;
    w->header.msg_name = &w->datagram.peer;
    w->header.msg_iov = &w->datagram.data;
    w->header.msg_control = w->datagram.control;
    clear_interface(&w->header);
    d->waiting = w;
    if (atomic_fetch_add(&d->waiting_n, 1) == 0)
        hs_wake_force(&d->news);
    return true;
}

void udp_resume(struct hs_dns *d)
{
    query_begin(d);
    for (struct waiting_query **at = &d->waiting, *w; (w = *at) != NULL;) {
        struct datagram *g = &w->datagram;
        size_t len =
            query_try(d, &g->peer, g->query, g->data.iov_len, udp_reply_max(&g->peer), w->since_ms);
        if (len == QUERY_WAITS) {
            at = &w->next;
            continue;
        }
        g->data = (struct iovec){ldns_buffer_begin(d->reply), len};
        if (sendmsg(w->fd, &w->header, MSG_DONTWAIT) < 0)
            dns_count(d, HS_DNS_DROPPED);
        *at = w->next;
        hs_free(w);
        atomic_fetch_sub(&d->waiting_n, 1);
    }
    query_end(d);
}

/* Returns the number of replies. */
static unsigned answer_all(struct hs_dns *d, int fd, struct udp_batch *b, int n)
{
    uint8_t *end = b->reply_bytes;
    unsigned replies_n = 0;
    query_begin(d);
    for (int i = 0; i < n; i++) {
        struct datagram *g = &b->datagrams[i];
        size_t query_n = b->queries[i].msg_len, reply_max = udp_reply_max(&g->peer);
        size_t len = query_try(d, &g->peer, g->query, query_n, reply_max, d->now.ms);
        if (len == QUERY_WAITS)
            len = defer(d, fd, &b->queries[i], g)
                      ? 0
                      : query_answer(d, &g->peer, g->query, query_n, reply_max);
        if (len == 0)
            continue;
        g->data = (struct iovec){memcpy(end, ldns_buffer_begin(d->reply), len), len};
        end += len;
        clear_interface(&b->queries[i].msg_hdr);
        b->replies[replies_n++] = b->queries[i];
    }
    query_end(d);
    return replies_n;
}

/* The kernel stops at a reply that it cannot send. That reply must not cost the later ones. It gets
 * a call of its own, because a sandbox may have refused only the call for batches. */
static void send_all(struct hs_dns *d, int fd, struct mmsghdr *replies, unsigned n)
{
    for (unsigned done = 0; done < n;) {
        int sent = sendmmsg(fd, replies + done, n - done, MSG_DONTWAIT);
        if (sent <= 0 && sendmsg(fd, &replies[done].msg_hdr, MSG_DONTWAIT) < 0)
            dns_count(d, HS_DNS_DROPPED);
        done += sent > 0 ? (unsigned)sent : 1;
    }
}

/* Returns the number of queries, or a negative errno. With MSG_TRUNC, an oversized datagram shows
 * its whole length. */
static int receive(struct udp_batch *b, int fd)
{
    int n = recvmmsg(fd, b->queries, BATCH_MAX, MSG_DONTWAIT | MSG_TRUNC, NULL);
    return n >= 0 ? n : -errno;
}

void udp_run(struct hs_dns *d, const struct listener *l)
{
    struct udp_batch *b = l->batch;
    struct pollfd fds[] = {{.fd = l->udp, .events = POLLIN}, {.fd = d->stop.fd, .events = POLLIN}};
    for (int n = BATCH_MAX; !atomic_load(&d->is_stopping);) {
        prepare(b, n);
        /* A full batch has probably left further queries, and a failure is retried unasked. */
        if (n == -EAGAIN || (n >= 0 && n < BATCH_MAX))
            hs_retry_poll(fds, 2, -1);
        n = receive(b, l->udp);
        if (n >= 0)
            send_all(d, l->udp, b->replies, answer_all(d, l->udp, b, n));
        else if (n != -EAGAIN)
            hs_retry_pause("receive DNS queries over UDP", -n, -1);
    }
}
