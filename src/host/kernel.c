/* kernel.c - lists the host's addresses through netlink, which alone tells their age and kind. */
#include "hearsay/host.h"

#include <arpa/inet.h>
#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/rtnetlink.h>
#include <stdalign.h>
#include <string.h>

enum { REPLY_MAX = 8192 }; /* the kernel's smallest unit of a dump, on any page size */

struct attributes {
    const struct nlattr *v[IFA_MAX + 1];
};

static int take_attribute(const struct nlattr *a, void *attributes)
{
    if (mnl_attr_get_type(a) <= IFA_MAX)
        ((struct attributes *)attributes)->v[mnl_attr_get_type(a)] = a;
    return MNL_CB_OK;
}

/* The kernel lists IPv4 addresses from the oldest on, and IPv6 addresses from the newest on. The
 * list has the IPv6 addresses first. At its limit, a family loses its newest address. */
static struct hs_host_address *make_room(struct hs_host_addresses *out, bool is_ipv6)
{
    bool is_full = (is_ipv6 ? out->ipv6_n : out->n - out->ipv6_n) == HS_HOST_ADDRESSES_MAX;
    out->omitted_n += is_full;
    if (!is_ipv6)
        return is_full ? NULL : &out->v[out->n++];
    memmove(out->v + 1, out->v, (is_full ? out->ipv6_n - 1 : out->n) * sizeof(out->v[0]));
    out->n += !is_full;
    out->ipv6_n += !is_full;
    return out->v;
}

static int take_address(const struct nlmsghdr *h, void *addresses)
{
    struct hs_host_addresses *out = addresses;
    const struct ifaddrmsg *m = mnl_nlmsg_get_payload(h);
    struct attributes found = {0};
    struct ifa_cacheinfo times = {0};
    if (mnl_nlmsg_get_payload_len(h) < sizeof(*m) ||
        (m->ifa_family != AF_INET && m->ifa_family != AF_INET6) || m->ifa_scope >= RT_SCOPE_LINK ||
        (m->ifa_flags & (IFA_F_TENTATIVE | IFA_F_DADFAILED)) != 0)
        return MNL_CB_OK;
    mnl_attr_parse(h, sizeof(*m), take_attribute, &found);
    bool is_ipv6 = m->ifa_family == AF_INET6;
    /* On a point-to-point link, IFA_ADDRESS is the other end. */
    const struct nlattr *ip = found.v[found.v[IFA_LOCAL] != NULL ? IFA_LOCAL : IFA_ADDRESS];
    const struct nlattr *cache = found.v[IFA_CACHEINFO];
    if (ip == NULL || mnl_attr_get_payload_len(ip) !=
                          (is_ipv6 ? sizeof(struct in6_addr) : sizeof(struct in_addr)))
        return MNL_CB_OK;
    if (cache != NULL && mnl_attr_get_payload_len(cache) >= sizeof(times))
        memcpy(&times, mnl_attr_get_payload(cache), sizeof(times));
    struct hs_host_address *a = make_room(out, is_ipv6);
    if (a == NULL)
        return MNL_CB_OK;
    *a = (struct hs_host_address){
        .prefix_n = m->ifa_prefixlen,
        .is_temporary = is_ipv6 && (m->ifa_flags & IFA_F_TEMPORARY) != 0, /* IPv4 reuses the bit */
        .is_deprecated = (m->ifa_flags & IFA_F_DEPRECATED) != 0,
        .interface = m->ifa_index,
        .created_cs = times.cstamp,
    };
    inet_ntop(m->ifa_family, mnl_attr_get_payload(ip), a->ip, sizeof(a->ip));
    return MNL_CB_OK;
}

/* The kernel produces each part of a dump inside the call before it, so no read has to wait. */
static int dump(struct mnl_socket *nl, struct hs_host_addresses *out)
{
    alignas(struct nlmsghdr) char buf[REPLY_MAX];
    struct nlmsghdr *h = mnl_nlmsg_put_header(buf);
    h->nlmsg_type = RTM_GETADDR;
    h->nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
    mnl_nlmsg_put_extra_header(h, sizeof(struct ifaddrmsg));
    int status = mnl_socket_sendto(nl, h, h->nlmsg_len) < 0 ? MNL_CB_ERROR : MNL_CB_OK;
    while (status == MNL_CB_OK) {
        ssize_t n = mnl_socket_recvfrom(nl, buf, sizeof(buf));
        status = n < 0 ? MNL_CB_ERROR : mnl_cb_run(buf, (size_t)n, 0, 0, take_address, out);
    }
    return status == MNL_CB_STOP ? 0 : -errno;
}

int hs_host_read(struct hs_host_addresses *out)
{
    out->n = out->ipv6_n = out->omitted_n = 0;
    struct mnl_socket *nl = mnl_socket_open2(NETLINK_ROUTE, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (nl == NULL)
        return -errno;
    int err = dump(nl, out);
    mnl_socket_close(nl);
    if (err != 0)
        out->n = 0;
    return err;
}
