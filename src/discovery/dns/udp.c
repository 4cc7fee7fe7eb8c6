/* udp.c - queries over UDP. Under a flood, the kernel drops what the socket's buffer cannot hold.
 */
#include "dns_int.h"

#include <netinet/in.h>
#include <sys/socket.h>

enum { BATCH_MAX = 32 }; /* datagrams before the other sockets get their turn */

union peer {
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

static bool is_loopback(const union peer *p)
{
    return p->v4.sin_family == AF_INET ? ntohl(p->v4.sin_addr.s_addr) >> 24 == IN_LOOPBACKNET
                                       : IN6_IS_ADDR_LOOPBACK(&p->v6.sin6_addr);
}

/* On a wildcard socket, the reply must come from the address that was asked. The query's packet
 * information selects that address. Routing chooses the interface. */
static void clear_interface(struct msghdr *m)
{
    struct cmsghdr *c = CMSG_FIRSTHDR(m);
    if (c != NULL)
        memset(CMSG_DATA(c) + (c->cmsg_level == IPPROTO_IP
                                   ? offsetof(struct in_pktinfo, ipi_ifindex)
                                   : offsetof(struct in6_pktinfo, ipi6_ifindex)),
               0, sizeof(int));
}

void udp_serve(struct hs_dns *d, int fd)
{
    uint8_t query[QUERY_MAX];
    alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(struct in6_pktinfo))] = {0};
    for (int i = 0; i < BATCH_MAX; i++) {
        union peer peer = {0};
        struct iovec data = {query, sizeof(query)};
        struct msghdr m = {.msg_name = &peer,
                           .msg_namelen = sizeof(peer),
                           .msg_iov = &data,
                           .msg_iovlen = 1,
                           .msg_control = control,
                           .msg_controllen = sizeof(control)};
        ssize_t n = recvmsg(fd, &m, MSG_TRUNC); /* returns the length of an oversized datagram */
        if (n < 0)
            return;
        data.iov_len = query_answer(d, query, (size_t)n,
                                    is_loopback(&peer) ? REPLY_LOOPBACK_MAX : REPLY_REMOTE_MAX);
        data.iov_base = ldns_buffer_begin(d->reply);
        clear_interface(&m);
        if (data.iov_len > 0 && sendmsg(fd, &m, 0) < 0)
            dns_count(d, HS_DNS_DROPPED);
    }
}
