/* conn.c - connections: dialed without waiting, and closed without a trace.
 */
#include "guard_io_int.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

/* No keepalive: a silent connection has to stay silent. None of them waits in the
 * kernel after its end, since there may be dozens a second. */
static int open_socket(const struct hs_guard_io *p, enum use use, int family)
{
    struct sockaddr_in6 source;
    struct linger at_once = {.l_onoff = 1};
    int on = 1, gone_ms = GUARD_IO_GONE_MS;
    int fd = socket(family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0)
        return -1;
    setsockopt(fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof(at_once));
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    /* A host that vanished may be back elsewhere, or reachable again, while the kernel still
     * sends what was asked again, at ever longer intervals. */
    if (use == USE_ASK)
        setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &gone_ms, sizeof(gone_ms));
    socklen_t len = hs_socket_address(p->settings.bind_source_addr, 0, &source);
    if (len == 0 || source.sin6_family != family)
        return fd;
    setsockopt(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &on, sizeof(on));
    if (bind(fd, (struct sockaddr *)&source, len) == 0)
        return fd;
    close(fd);
    return -1;
}

static bool watch(const struct hs_guard_io *p, struct conn *c, int how, bool wants_out)
{
    if (how == EPOLL_CTL_MOD && c->wants_out == wants_out)
        return true;
    c->wants_out = wants_out;
    struct epoll_event e = {.events = EPOLLIN | EPOLLRDHUP | (wants_out ? EPOLLOUT : 0),
                            .data.ptr = c};
    return epoll_ctl(p->epoll, how, c->fd, &e) == 0;
}

bool guard_io_talks(const struct conn *c)
{
    return c->use == USE_ASK || c->use == USE_TELL;
}

/* What is not due is a lane's, and needs no look until it ends: there may be thousands. */
void guard_io_set_due(struct hs_guard_io *p, struct conn *c, bool due)
{
    if (c->is_due == due)
        return;
    c->is_due = due;
    if (due) {
        c->prev = NULL;
        c->next = p->due;
        if (p->due != NULL)
            p->due->prev = c;
        p->due = c;
        return;
    }
    if (c->prev != NULL)
        c->prev->next = c->next;
    else
        p->due = c->next;
    if (c->next != NULL)
        c->next->prev = c->prev;
}

static struct conn *make(struct hs_guard_io *p, enum use use, int fd)
{
    struct conn *c = hs_alloc(sizeof(*c));
    if (c == NULL)
        return NULL;
    c->fd = fd;
    c->use = use;
    c->since = p->now;
    hs_reply_init(&c->replies, GUARD_IO_REPLY_MAX);
    guard_io_set_due(p, c, true);
    return c;
}

struct conn *guard_io_dial(struct hs_guard_io *p, enum use use, hs_ix node, uint16_t port, bool tls,
                           bool *refused)
{
    const struct hs_guard_node *n = hs_guard_node(p->guard, node);
    struct sockaddr_in6 to;
    socklen_t len = hs_socket_address(n->ip, port, &to);
    *refused = false;
    if (len == 0 || port == 0)
        return NULL;
    int fd = open_socket(p, use, to.sin6_family);
    if (fd < 0)
        return NULL;
    GUARD_IO_COUNT(p, DIALS);
    bool begun = connect(fd, (struct sockaddr *)&to, len) == 0 || errno == EINPROGRESS;
    *refused = !begun && errno == ECONNREFUSED;
    struct conn *c = begun ? make(p, use, fd) : NULL;
    if (c == NULL) {
        close(fd);
        return NULL;
    }
    c->node = node;
    c->life = n->life;
    if (tls)
        c->tls = hs_tls_open(p->conf.tls, HS_TLS_BUS_OUT);
    if (watch(p, c, EPOLL_CTL_ADD, true) && (!tls || c->tls != NULL))
        return c;
    guard_io_close(p, c);
    return NULL;
}

void guard_io_close(struct hs_guard_io *p, struct conn *c)
{
    if (c == NULL || c->closed)
        return;
    close(c->fd);
    c->closed = true;
    guard_io_set_due(p, c, true);
    struct lane *l = &p->lanes[c->node];
    struct conn **places[] = {&l->ask, &l->silent, &l->fresh, &l->tries[0], &l->tries[1]};
    for (size_t i = 0; i < sizeof(places) / sizeof(places[0]); i++)
        if (*places[i] == c)
            *places[i] = NULL;
}

/* ---- bytes ---- */

bool guard_io_is_acknowledged(const struct conn *c)
{
    struct tcp_info info;
    socklen_t len = sizeof(info);
    return getsockopt(c->fd, IPPROTO_TCP, TCP_INFO, &info, &len) == 0 && info.tcpi_unacked == 0;
}

/* How many went; -1: the connection failed. */
static ssize_t put(const struct conn *c, const uint8_t *bytes, size_t n)
{
    ssize_t sent = n == 0 ? 0 : send(c->fd, bytes, n, MSG_NOSIGNAL);
    return sent < 0 && errno == EAGAIN ? 0 : sent;
}

static bool flush_secure(struct conn *c)
{
    size_t n;
    if (c->secured && c->out_n > 0) {
        if (!hs_tls_write(c->tls, c->out, c->out_n))
            return false;
        c->out_n = 0;
    }
    while (hs_tls_pending(c->tls) > 0) {
        const uint8_t *bytes = hs_tls_flight(c->tls, &n);
        ssize_t sent = put(c, bytes, n);
        if (sent <= 0)
            return sent == 0;
        hs_tls_sent(c->tls, (size_t)sent);
    }
    return true;
}

bool guard_io_flush(struct hs_guard_io *p, struct conn *c)
{
    bool ok = true;
    if (!guard_io_talks(c))
        return watch(p, c, EPOLL_CTL_MOD, false);
    if (c->tls != NULL) {
        ok = flush_secure(c);
    } else {
        ssize_t sent = put(c, c->out, c->out_n);
        ok = sent >= 0;
        if (sent > 0) {
            c->out_n -= (size_t)sent;
            memmove(c->out, c->out + sent, c->out_n);
        }
    }
    bool waits = c->out_n > 0 || (c->tls != NULL && hs_tls_pending(c->tls) > 0);
    return ok && watch(p, c, EPOLL_CTL_MOD, waits);
}
