/* io_epoll.c - implements io.h with epoll and non-blocking calls.
 *
 * Sockets are registered once, edge-triggered, so a connection costs one epoll_ctl(). An edge is
 * not repeated, so a socket counts as readable until a short read. Only a connect is ever pending
 * in the kernel.
 */
#include "bus/bus.h"
#include "dispatch.h"

#include "hearsay/retry.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/epoll.h>
#include <unistd.h>

enum {
    EVENTS_N = 512,       /* most events per epoll_wait() */
    ROUNDS_MAX = 16,      /* most such calls per loop iteration */
    ACCEPTS_PER_TURN = 64 /* most accepts per listener and loop iteration */
};

/* The source of an event. epoll_data is packed as of:8 | gen:24 | ix:32. */
enum of { OF_CONN, OF_WAKE, OF_LISTENER };
enum { GEN_SHIFT = 32, OF_SHIFT = 56 };

struct poller {
    int fd;
    int events_n; /* events not yet processed */
    struct epoll_event events[EVENTS_N];
    struct scratch scratch;
};

/* Returns false if the kernel is out of memory or at its limit of epoll watches. */
static bool watch(struct hs_reactor *r, int fd, uint32_t events, uint64_t data)
{
    struct epoll_event e = {.events = events, .data.u64 = data};

    return epoll_ctl(r->poller->fd, EPOLL_CTL_ADD, fd, &e) == 0;
}

static int open_poller(struct hs_reactor *r)
{
    r->poller = hs_reserve(sizeof(*r->poller));
    if (r->poller == NULL)
        return -ENOMEM;
    r->poller->fd = epoll_create1(EPOLL_CLOEXEC);
    if (r->poller->fd < 0)
        return -errno;
    /* Every write to the eventfd triggers an edge, so the eventfd is never read. */
    if (!watch(r, r->wake.fd, EPOLLIN | EPOLLET, (uint64_t)OF_WAKE << OF_SHIFT))
        return -errno;
    int rc = bufs_open(NULL, &r->bufs[0], 0, BUS_BUFS, BUS_BUF);
    return rc == 0 ? bufs_open(NULL, &r->bufs[1], 1, CLIENT_BUFS, CLIENT_BUF) : rc;
}

static void close_poller(struct hs_reactor *r)
{
    if (r->poller != NULL && r->poller->fd >= 0)
        close(r->poller->fd);
    bufs_close(&r->bufs[0]);
    bufs_close(&r->bufs[1]);
    hs_free(r->poller);
    r->poller = NULL;
}

static bool unblock(int fd)
{
    int flags = fcntl(fd, F_GETFL);

    return flags >= 0 && fcntl(fd, F_SETFL, flags | O_NONBLOCK) == 0;
}

static bool watch_conn(struct hs_reactor *r, struct conn *c)
{
    if (c->poll == SOCKET_UNWATCHED && watch(r, c->fd, EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET,
                                             (uint64_t)c->gen << GEN_SHIFT | c->ix))
        c->poll = SOCKET_DRAINED;
    return c->poll != SOCKET_UNWATCHED;
}

static bool begin_connect(struct hs_reactor *r, struct conn *c, socklen_t len)
{
    if (!unblock(c->fd))
        return false;
    int rc = connect(c->fd, (struct sockaddr *)&c->addr, len) == 0 ? 0 : -errno;
    if (rc == -EINPROGRESS)
        return watch_conn(r, c);
    dial_done(r, c, rc);
    return true;
}

static void connected(struct hs_reactor *r, struct conn *c)
{
    int err = 0;
    socklen_t len = sizeof(err);

    if (getsockopt(c->fd, SOL_SOCKET, SO_ERROR, &err, &len) != 0)
        err = errno;
    dial_done(r, c, -err);
}

static bool begin_receive(struct hs_reactor *r, struct conn *c)
{
    if (!watch_conn(r, c))
        conn_close(r, c, ENOMEM);
    else if (c->poll == SOCKET_READABLE)
        list_append(r, &r->readable[c->kind == CONN_CLIENT], c);
    return true;
}

/* A connection with more to read must begin a new receive, behind the other connections. */
static void receive(struct hs_reactor *r, struct conn *c)
{
    struct recv_plan w = recv_wanted(r, c);
    struct buf_group *g = recv_group(r, c);
    uint16_t buf = w.to == NULL ? bufs_take(g) : BUF_NIL;

    if (w.to == NULL && buf == BUF_NIL) {
        recv_done(r, c, -ENOBUFS, BUF_NIL, false);
        return;
    }
    ssize_t n = recv(c->fd, w.to == NULL ? bufs_frame(g, buf)->bytes : w.to, w.len, MSG_DONTWAIT);
    int res = n < 0 ? -errno : (int)n;
    if (res == -EAGAIN) { /* the receive stays armed */
        c->poll = SOCKET_DRAINED;
        if (buf != BUF_NIL)
            bufs_post(g, buf);
        return;
    }
    c->poll = c->hung_up || res == (int)w.len ? SOCKET_READABLE : SOCKET_DRAINED;
    recv_done(r, c, res, buf, c->poll != SOCKET_READABLE);
}

static void receive_some(struct hs_reactor *r, struct list *l, uint32_t max)
{
    struct conn *c;

    for (uint32_t n = l->n < max ? l->n : max; n > 0 && (c = list_first(r, l)) != NULL; n--) {
        list_remove(r, l, c);
        receive(r, c);
    }
}

static struct scratch *get_scratch(struct hs_reactor *r)
{
    return &r->poller->scratch;
}

/* If the socket is full, the send stays in progress until epoll reports EPOLLOUT. */
static void begin_send(struct hs_reactor *r, struct conn *c, struct scratch *s, uint32_t n)
{
    s->msg = (struct msghdr){.msg_iov = s->iov, .msg_iovlen = n};
    ssize_t sent = sendmsg(c->fd, &s->msg, MSG_NOSIGNAL | MSG_DONTWAIT);

    if (sent >= 0 || errno != EAGAIN)
        send_done(r, c, sent < 0 ? -errno : (int)sent);
    else if (!watch_conn(r, c))
        send_done(r, c, -ENOMEM);
}

/* begin_send() queues nothing. */
static void submit_nothing(struct hs_reactor *r)
{
    (void)r;
}

static void stop_receive(struct hs_reactor *r, struct conn *c)
{
    if (list_has(c, LINK_IO))
        list_remove(r, &r->readable[c->kind == CONN_CLIENT], c);
    recv_done(r, c, -ECANCELED, BUF_NIL, false);
}

static void end(struct hs_reactor *r, struct conn *c)
{
    if (list_has(c, LINK_IO))
        list_remove(r, &r->readable[c->kind == CONN_CLIENT], c);
    conn_forget_io(c);
    /* Discard unread input. Otherwise close() sends a reset, and our last output may be lost. */
    ssize_t n = recv(c->fd, NULL, INT_MAX, MSG_DONTWAIT | MSG_TRUNC);
    (void)n;
}

static bool begin_accept(struct hs_reactor *r, uint32_t listener)
{
    int fd = r->net->listeners[listener].fd;

    return unblock(fd) && watch(r, fd, EPOLLIN, (uint64_t)OF_LISTENER << OF_SHIFT | listener);
}

static void stop_accept(struct hs_reactor *r, uint32_t listener)
{
    epoll_ctl(r->poller->fd, EPOLL_CTL_DEL, r->net->listeners[listener].fd, NULL);
}

static void accept_some(struct hs_reactor *r, uint32_t listener)
{
    int at = r->net->listeners[listener].fd;

    for (int n = ACCEPTS_PER_TURN; n > 0; n--) {
        int fd = accept4(at, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
        int res = fd < 0 ? -errno : fd;
        if (res == -EAGAIN)
            return;
        if (res < 0)
            stop_accept(r, listener);
        accept_done(r, listener, res, res >= 0);
        if (res < 0)
            return;
    }
}

static void happened(struct hs_reactor *r, const struct epoll_event *e)
{
    uint32_t gen = (uint32_t)(e->data.u64 >> GEN_SHIFT) & GEN_MAX;
    uint32_t ix = (uint32_t)e->data.u64;
    enum of of = (enum of)(e->data.u64 >> OF_SHIFT);

    if (of == OF_LISTENER)
        accept_some(r, ix);
    if (of != OF_CONN)
        return;
    struct conn *c = &r->conns[ix];
    if (c->kind == CONN_FREE || c->gen != gen)
        return; /* stale event for a closed connection */
    HS_ASSERT(c->poll != SOCKET_UNWATCHED);
    c->hung_up = c->hung_up || (e->events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) != 0;
    if (c->hung_up || (e->events & EPOLLIN) != 0)
        c->poll = SOCKET_READABLE;
    if (c->setup == SETUP_CONNECTING) {
        connected(r, c);
        return;
    }
    if (c->sending && (c->hung_up || (e->events & EPOLLOUT) != 0))
        send_done(r, c, 0); /* an empty completion retries the send */
    if (c->recv != RECV_IDLE && c->poll == SOCKET_READABLE && !list_has(c, LINK_IO))
        list_append(r, &r->readable[c->kind == CONN_CLIENT], c);
}

/* A link's event may be queued behind the events of thousands of clients. */
static void take(struct hs_reactor *r)
{
    struct poller *p = r->poller;

    for (int rounds_n = ROUNDS_MAX; p->events_n > 0; rounds_n--) {
        for (int i = 0; i < p->events_n; i++)
            happened(r, &p->events[i]);
        p->events_n =
            p->events_n == EVENTS_N && rounds_n > 1 ? epoll_wait(p->fd, p->events, EVENTS_N, 0) : 0;
    }
    receive_some(r, &r->readable[0], UINT32_MAX);
    receive_some(r, &r->readable[1], CLIENT_BUFS);
}

static void wait_events(struct hs_reactor *r, int64_t timeout_ms)
{
    struct poller *p = r->poller;
    bool at_once = r->readable[0].n + r->readable[1].n > 0 || r->flush.n > 0;
    int n = epoll_wait(p->fd, p->events, EVENTS_N, at_once ? 0 : (int)timeout_ms);

    if (n < 0 && errno != EINTR) {
        count_add(r->counts, COUNT_submit_errors, 1);
        hs_retry_pause("wait with epoll_wait()", errno, (int)timeout_ms);
    }
    p->events_n = n < 0 ? 0 : n;
}

const struct io io_by_epoll = {
    .open = open_poller,
    .close = close_poller,
    .accept = begin_accept,
    .connect = begin_connect,
    .receive = begin_receive,
    .scratch = get_scratch,
    .send = begin_send,
    .submit = submit_nothing,
    .stop_accept = stop_accept,
    .stop_receive = stop_receive,
    .end = end,
    .take = take,
    .wait = wait_events,
};
