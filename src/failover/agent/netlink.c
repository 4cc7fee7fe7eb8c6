/* netlink.c - the kernel handles a request inside sendto(), and produces each further part of a
 * dump inside the recv() before it. An empty socket therefore means that the reply is complete.
 */
#include "netlink.h"

#include <errno.h>
#include <stdalign.h>
#include <string.h>

enum { REPLY_MAX = 8192 }; /* the kernel's smallest unit of a dump, on any page size */

struct mnl_socket *netlink_open(int bus)
{
    struct mnl_socket *nl = mnl_socket_open2(bus, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (nl != NULL) /* errors need not repeat the request */
        mnl_socket_setsockopt(nl, NETLINK_CAP_ACK, &(int){1}, sizeof(int));
    return nl;
}

/* NLMSG_ERROR and NLMSG_DONE both begin with a negative errno, or 0. */
static int error_of(const struct nlmsghdr *h)
{
    int err = 0;
    if (mnl_nlmsg_get_payload_len(h) >= sizeof(err))
        memcpy(&err, mnl_nlmsg_get_payload(h), sizeof(err));
    return err < 0 ? err : 0;
}

int netlink_call(struct mnl_socket *nl, const void *messages, size_t n,
                 void (*take)(const struct nlmsghdr *reply, void *ctx), void *ctx)
{
    alignas(struct nlmsghdr) char buf[REPLY_MAX];
    int first = 0;
    if (mnl_socket_sendto(nl, messages, n) < 0)
        return -errno;
    for (;;) {
        int left = (int)mnl_socket_recvfrom(nl, buf, sizeof(buf));
        if (left < 0 && errno != ENOBUFS && errno != ENOSPC)
            return first != 0 || errno == EAGAIN ? first : -errno;
        if (left < 0 && first == 0)
            first = -errno; /* replies were lost; the rest must still be read */
        for (const struct nlmsghdr *h = (const void *)buf; left > 0 && mnl_nlmsg_ok(h, left);
             h = mnl_nlmsg_next(h, &left))
            if (h->nlmsg_type == NLMSG_ERROR || h->nlmsg_type == NLMSG_DONE)
                first = first != 0 ? first : error_of(h);
            else if (take != NULL)
                take(h, ctx);
    }
}
