/* sockets.c - queries sock_diag, which filters by port and state in the kernel. */
#include "sockets.h"

#include "netlink.h"

#include <errno.h>
#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>
#include <string.h>

enum {
    SENDING_STATES = 1U << TCP_ESTABLISHED | 1U << TCP_CLOSE_WAIT | 1U << TCP_FIN_WAIT1 |
                     1U << TCP_CLOSING | 1U << TCP_LAST_ACK,
};

struct visitor {
    void (*visit)(const struct inet_diag_msg *socket, void *ctx);
    void *ctx;
};

static void take(const struct nlmsghdr *h, void *visitor)
{
    const struct visitor *v = visitor;
    if (v->visit != NULL && mnl_nlmsg_get_payload_len(h) >= sizeof(struct inet_diag_msg))
        v->visit(mnl_nlmsg_get_payload(h), v->ctx);
}

struct request {
    struct nlmsghdr header;
    struct inet_diag_req_v2 body;
};

static struct request request_for(uint16_t type, uint16_t flags, struct inet_diag_req_v2 body)
{
    body.sdiag_protocol = IPPROTO_TCP;
    return (struct request){{.nlmsg_len = sizeof(struct request),
                             .nlmsg_type = type,
                             .nlmsg_flags = NLM_F_REQUEST | flags},
                            body};
}

static int call(struct request q, struct visitor v)
{
    struct mnl_socket *nl = netlink_open(NETLINK_SOCK_DIAG);
    if (nl == NULL)
        return -errno;
    int err = netlink_call(nl, &q, sizeof(q), take, &v);
    mnl_socket_close(nl);
    return err;
}

static int each_socket(uint16_t port, uint32_t states, struct visitor v)
{
    struct inet_diag_req_v2 body = {
        .sdiag_family = AF_INET, .idiag_states = states, .id.idiag_sport = htons(port)};
    if (states == 1U << TCP_LISTEN) /* for is_multipath() */
        body.idiag_ext = 1U << (INET_DIAG_INFO - 1);
    int err = call(request_for(SOCK_DIAG_BY_FAMILY, NLM_F_DUMP, body), v);
    body.sdiag_family = AF_INET6;
    return err != 0 ? err : call(request_for(SOCK_DIAG_BY_FAMILY, NLM_F_DUMP, body), v);
}

static struct connection connection_of(const struct inet_diag_msg *s)
{
    return (struct connection){ip_from(s->idiag_family, s->id.idiag_src),
                               ip_from(s->idiag_family, s->id.idiag_dst), ntohs(s->id.idiag_sport),
                               ntohs(s->id.idiag_dport)};
}

/* Without such a connection, the kernel answers with the port's listener. */
static void note_established(const struct inet_diag_msg *s, void *is_established)
{
    *(bool *)is_established = s->idiag_state == TCP_ESTABLISHED;
}

bool sockets_has(const struct connection *c)
{
    bool is_established = false;
    struct inet_diag_req_v2 body = {
        .id = {.idiag_sport = htons(c->port),
               .idiag_dport = htons(c->peer_port),
               .idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}}};
    body.sdiag_family = (uint8_t)ip_bytes(&c->local, body.id.idiag_src);
    ip_bytes(&c->peer, body.id.idiag_dst);
    call(request_for(SOCK_DIAG_BY_FAMILY, 0, body),
         (struct visitor){note_established, &is_established});
    return is_established;
}

struct search {
    const struct in6_addr *peer;
    uint16_t own_port;
    struct connections *found;
    uint32_t n;
};

static void collect(const struct inet_diag_msg *s, void *search)
{
    struct search *q = search;
    struct connection c = connection_of(s);
    if (!IN6_ARE_ADDR_EQUAL(&c.peer, q->peer) ||
        (c.peer_port == q->own_port && IN6_ARE_ADDR_EQUAL(&c.peer, &c.local)))
        return;
    connections_add(q->found, &c);
    q->n++;
}

uint32_t sockets_from(const struct ports *ports, const struct in6_addr *peer, uint16_t own_port,
                      struct connections *out)
{
    struct search q = {peer, own_port, out, 0};
    *out = (struct connections){0};
    for (uint32_t i = 0; i < ports->n; i++)
        if (each_socket(ports->v[i], 1U << TCP_ESTABLISHED, (struct visitor){collect, &q}) != 0)
            return 0;
    return q.n;
}

/* The cookie in `id` keeps the kernel from taking another socket, such as the listener. */
static int destroy(uint8_t family, const struct inet_diag_sockid *id)
{
    struct inet_diag_req_v2 body = {.sdiag_family = family, .id = *id};
    return call(request_for(SOCK_DESTROY, 0, body), (struct visitor){0});
}

/* No socket has port 0. */
bool sockets_can_reset(void)
{
    return destroy(AF_INET, &(struct inet_diag_sockid){0}) == -ENOENT;
}

struct sweep {
    bool (*is_spared)(const struct connection *c, void *ctx);
    void *ctx;
    uint32_t n;
};

static void reset_if_waiting(const struct inet_diag_msg *s, void *sweep)
{
    struct sweep *w = sweep;
    struct connection c = connection_of(s);
    if (s->idiag_wqueue > 0 && !w->is_spared(&c, w->ctx))
        w->n += destroy(s->idiag_family, &s->id) == 0;
}

/* A dump can skip sockets while others vanish, so it is repeated until it finds none. */
uint32_t sockets_reset_waiting(const struct ports *ports,
                               bool (*is_spared)(const struct connection *c, void *ctx), void *ctx)
{
    enum { ROUNDS_MAX = 8 };
    struct sweep w = {is_spared, ctx, 0};
    for (uint32_t round = 0, before = HS_NIL; round < ROUNDS_MAX && w.n != before; round++) {
        before = w.n;
        for (uint32_t i = 0; i < ports->n; i++)
            each_socket(ports->v[i], SENDING_STATES, (struct visitor){reset_if_waiting, &w});
    }
    return w.n;
}

static int note_multipath(const struct nlattr *a, void *is_found)
{
    if (mnl_attr_get_type(a) == INET_ULP_INFO_NAME &&
        mnl_attr_validate(a, MNL_TYPE_NUL_STRING) == 0)
        *(bool *)is_found = strcmp(mnl_attr_get_str(a), "mptcp") == 0;
    return MNL_CB_OK;
}

static int visit_upper_layer(const struct nlattr *a, void *is_found)
{
    if (mnl_attr_get_type(a) == INET_DIAG_ULP_INFO)
        mnl_attr_parse_nested(a, note_multipath, is_found);
    return MNL_CB_OK;
}

/* `s` must still be the payload of its netlink message. */
static bool is_multipath(const struct inet_diag_msg *s)
{
    const struct nlmsghdr *h = (const void *)((const char *)s - sizeof(*h));
    bool is_found = false;
    mnl_attr_parse(h, sizeof(*s), visit_upper_layer, &is_found);
    return is_found;
}

struct choice {
    const struct addresses *ignored;
    struct in6_addr preferred;
    struct listener *best;
    int rank; /* of `best`; 0: none */
};

static void choose_listener(const struct inet_diag_msg *s, void *choice)
{
    struct choice *c = choice;
    struct in6_addr a = ip_from(s->idiag_family, s->id.idiag_src);
    if (s->idiag_family == AF_INET && s->id.idiag_src[0] == INADDR_ANY)
        a = ip_from(AF_INET, &(uint32_t){htonl(INADDR_LOOPBACK)});
    else if (IN6_IS_ADDR_UNSPECIFIED(&a))
        a = in6addr_loopback;
    int rank = IN6_ARE_ADDR_EQUAL(&a, &c->preferred) ? 3 : 1 + ip_is_loopback(&a);
    if (rank <= c->rank || addresses_find(c->ignored, &a) != HS_NIL)
        return;
    c->rank = rank;
    *c->best = (struct listener){.inode = s->idiag_inode, .is_multipath = is_multipath(s)};
    ip_text(&a, c->best->ip);
}

int sockets_listener(uint16_t port, const char *preferred, const struct addresses *ignored,
                     struct listener *out)
{
    struct choice c = {.ignored = ignored, .best = out};
    *out = (struct listener){0};
    ip_parse(preferred, strlen(preferred), &c.preferred);
    int err = each_socket(port, 1U << TCP_LISTEN, (struct visitor){choose_listener, &c});
    return err != 0 || c.rank > 0 ? err : -ECONNREFUSED;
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
    struct tally t = {replicas, out};
    int err = 0;
    *out = (struct backlog){0};
    for (uint32_t i = 0; i < ports->n && err == 0; i++)
        err = each_socket(ports->v[i], SENDING_STATES, (struct visitor){count_unacknowledged, &t});
    return err;
}
