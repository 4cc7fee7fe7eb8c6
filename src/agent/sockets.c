/* sockets.c - queries sock_diag, which filters by port and state in the kernel. */
#include "sockets.h"

#include "netlink.h"

#include <errno.h>
#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>

struct visitor {
    void (*visit)(const struct inet_diag_msg *socket, void *ctx);
    void *ctx;
};

static void take(const struct nlmsghdr *h, void *visitor)
{
    const struct visitor *v = visitor;
    if (mnl_nlmsg_get_payload_len(h) >= sizeof(struct inet_diag_msg))
        v->visit(mnl_nlmsg_get_payload(h), v->ctx);
}

static int each_socket(uint16_t port, uint32_t states, struct visitor v)
{
    struct {
        struct nlmsghdr header;
        struct inet_diag_req_v2 body;
    } request = {
        {.nlmsg_len = sizeof(request),
         .nlmsg_type = SOCK_DIAG_BY_FAMILY,
         .nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP},
        {.sdiag_family = AF_INET,
         .sdiag_protocol = IPPROTO_TCP,
         .idiag_states = states,
         .id.idiag_sport = htons(port)},
    };
    struct mnl_socket *nl = netlink_open(NETLINK_SOCK_DIAG);
    if (nl == NULL)
        return -errno;
    int err = netlink_call(nl, &request, sizeof(request), take, &v);
    request.body.sdiag_family = AF_INET6;
    if (err == 0)
        err = netlink_call(nl, &request, sizeof(request), take, &v);
    mnl_socket_close(nl);
    return err;
}

struct choice {
    bool is_made;
    struct in6_addr address;
};

static void choose_listener(const struct inet_diag_msg *s, void *choice)
{
    struct choice *c = choice;
    struct in6_addr a = ip_from(s->idiag_family, s->id.idiag_src);
    if (s->idiag_family == AF_INET && s->id.idiag_src[0] == INADDR_ANY)
        a = ip_from(AF_INET, &(uint32_t){htonl(INADDR_LOOPBACK)});
    else if (IN6_IS_ADDR_UNSPECIFIED(&a))
        a = in6addr_loopback;
    if (!c->is_made || (ip_is_loopback(&a) && !ip_is_loopback(&c->address)))
        *c = (struct choice){true, a};
}

int sockets_listener(uint16_t port, char ip[HS_IP_LEN])
{
    struct choice c = {0};
    int err = each_socket(port, 1U << TCP_LISTEN, (struct visitor){choose_listener, &c});
    if (err == 0 && c.is_made)
        ip_text(&c.address, ip);
    return err != 0 || c.is_made ? err : -ECONNREFUSED;
}

struct tally {
    const struct addresses *replicas;
    struct backlog *backlog;
};

static void count_unacknowledged(const struct inet_diag_msg *s, void *tally)
{
    const struct tally *t = tally;
    struct in6_addr peer = ip_from(s->idiag_family, s->id.idiag_dst);
    uint32_t i = addresses_find(t->replicas, &peer);
    bool has_fin = s->idiag_state != TCP_ESTABLISHED && s->idiag_state != TCP_CLOSE_WAIT;
    uint32_t bytes = s->idiag_wqueue - (has_fin && s->idiag_wqueue > 0); /* a FIN counts as one */
    if (i == HS_NIL) {
        t->backlog->others += bytes;
    } else {
        t->backlog->of[i] += bytes;
        t->backlog->is_found[i] = true;
    }
}

int sockets_backlog(const struct ports *ports, const struct addresses *replicas,
                    struct backlog *out)
{
    const uint32_t sending = 1U << TCP_ESTABLISHED | 1U << TCP_CLOSE_WAIT | 1U << TCP_FIN_WAIT1 |
                             1U << TCP_CLOSING | 1U << TCP_LAST_ACK;
    struct tally t = {replicas, out};
    int err = 0;
    *out = (struct backlog){0};
    for (uint32_t i = 0; i < ports->n && err == 0; i++)
        err = each_socket(ports->v[i], sending, (struct visitor){count_unacknowledged, &t});
    return err;
}
