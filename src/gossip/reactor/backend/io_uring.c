/* io_uring.c - implements io.h with io_uring.
 *
 * The ring is single-issuer, so the reactor's own thread creates it. One system call submits an
 * iteration's requests and waits for completions.
 */
#include "backend/uring_ring.h"
#include "bus/bus.h"
#include "dispatch.h"

#include "hearsay/retry.h"

#include <errno.h>
#include <poll.h>

enum {
    CQES_PER_TURN = 2048,
    LINK_BUFS = 4,    /* buffers per multishot receive, so that no link drains the pool */
    SESSION_BUFS = 4, /* buffers per multishot receive of a client */
    SCRATCH_N = 64,   /* sends prepared between two submissions */
    /* Bytes per direct receive, about 90 packets. After 128 wake-ups, the kernel would move the
     * receive to a worker thread, which would block on the peer. */
    STRAIGHT_MAX = 128 * 1024,
};

/* The operation of a completion. user_data is packed as op:8 | gen:24 | ix:32. */
enum op { OP_WAKE, OP_ACCEPT, OP_RECV, OP_SEND, OP_CONNECT, OP_CANCEL };
enum { GEN_SHIFT = 32, OP_SHIFT = 56 };

struct uring {
    struct uring_ring queues;
    struct scratch scratch[SCRATCH_N];
    uint32_t scratch_n; /* entries of `scratch` used since the last submission */
    bool recv_limited;  /* the kernel supports a byte limit on multishot receives */
    bool wake_armed;
};

static uint64_t user_data(enum op op, const struct conn *c)
{
    return (uint64_t)op << OP_SHIFT | (uint64_t)c->gen << GEN_SHIFT | c->ix;
}

static int create_ring(struct hs_reactor *r)
{
    struct uring *u = hs_reserve(sizeof(*u));

    if (u == NULL)
        return -ENOMEM;
    int rc = uring_ring_open(&u->queues, r->net == NULL ? 0 : r->net->conf.cqes_max);
    if (rc < 0) {
        hs_free(u);
        return rc;
    }
    u->recv_limited = true;
    u->wake_armed = r->net != NULL && uring_ring_wake_on(&u->queues, r->wake.fd);
    r->uring = u;
    return 0;
}

static int register_buffers(struct hs_reactor *r)
{
    struct io_uring *ring = &r->uring->queues.ring;
    int rc = bufs_open(ring, &r->bufs[0], 0, BUS_BUFS, BUS_BUF);

    return rc == 0 ? bufs_open(ring, &r->bufs[1], 1, CLIENT_BUFS, CLIENT_BUF) : rc;
}

static int open_ring(struct hs_reactor *r)
{
    int rc = create_ring(r);

    return rc == 0 ? register_buffers(r) : rc;
}

static void close_ring(struct hs_reactor *r)
{
    if (r->uring != NULL)
        uring_ring_close(&r->uring->queues); /* first, because the ring references the buffers */
    bufs_close(&r->bufs[0]);
    bufs_close(&r->bufs[1]);
    hs_free(r->uring);
    r->uring = NULL;
}

/* The kernel copies msghdr and iovecs on submission, so their storage can then be reused. */
static void free_scratch(struct uring *u)
{
    if (io_uring_sq_ready(&u->queues.ring) == 0)
        u->scratch_n = 0;
}

static void fill_rings(struct hs_reactor *r)
{
    bufs_fill(&r->bufs[0]);
    bufs_fill(&r->bufs[1]);
}

static void submit(struct hs_reactor *r)
{
    fill_rings(r);
    int rc = io_uring_submit(&r->uring->queues.ring);

    /* EBUSY and EAGAIN only mean that completions must be reaped first. */
    if (rc < 0 && rc != -EBUSY && rc != -EAGAIN && rc != -EINTR)
        count_add(r->counts, COUNT_submit_errors, 1);
    free_scratch(r->uring);
}

/* Returns NULL if the queue is still full after a submission. Retry in the next iteration. */
static struct io_uring_sqe *get_sqe(struct hs_reactor *r, uint64_t data)
{
    struct io_uring_sqe *sqe = io_uring_get_sqe(&r->uring->queues.ring);

    if (sqe == NULL) {
        count_add(r->counts, COUNT_sqe_full, 1);
        submit(r);
        sqe = io_uring_get_sqe(&r->uring->queues.ring);
    }
    if (sqe != NULL) /* io_uring_prep_*() preserves user_data */
        sqe->user_data = data;
    return sqe;
}

static bool begin_accept(struct hs_reactor *r, uint32_t listener)
{
    struct io_uring_sqe *sqe = get_sqe(r, (uint64_t)OP_ACCEPT << OP_SHIFT | listener);

    if (sqe == NULL)
        return false;
    io_uring_prep_multishot_accept(sqe, r->net->listeners[listener].fd, NULL, NULL, SOCK_CLOEXEC);
    return true;
}

static void stop_accept(struct hs_reactor *r, uint32_t listener)
{
    struct io_uring_sqe *sqe = get_sqe(r, (uint64_t)OP_CANCEL << OP_SHIFT);

    if (sqe != NULL)
        io_uring_prep_cancel64(sqe, (uint64_t)OP_ACCEPT << OP_SHIFT | listener, 0);
    submit(r);
}

static bool begin_connect(struct hs_reactor *r, struct conn *c, socklen_t len)
{
    struct io_uring_sqe *sqe = get_sqe(r, user_data(OP_CONNECT, c));

    if (sqe == NULL)
        return false;
    io_uring_prep_connect(sqe, c->fd, (struct sockaddr *)&c->addr, len);
    return true;
}

/* A multishot receive is limited to a few buffers of w.len bytes each. Without that limit, it would
 * take buffers for as long as its socket has data, so older kernels get one read per request. Such
 * requests cost up to a tenth more CPU time for short commands. */
static bool begin_receive(struct hs_reactor *r, struct conn *c)
{
    const struct buf_group *g = recv_group(r, c);
    struct io_uring_sqe *sqe = get_sqe(r, user_data(OP_RECV, c));

    if (sqe == NULL)
        return false;
    struct recv_plan w = recv_wanted(r, c);
    HS_ASSERT(w.to == NULL || w.once);
    if (w.to != NULL)
        c->recv_mode = MODE_DIRECT;
    else
        c->recv_mode = !w.once && r->uring->recv_limited ? MODE_LIMITED : MODE_POOLED;
    if (c->recv_mode != MODE_LIMITED)
        io_uring_prep_recv(sqe, c->fd, w.to, w.len < STRAIGHT_MAX ? w.len : STRAIGHT_MAX,
                           c->recv_mode == MODE_DIRECT ? MSG_WAITALL : 0);
    else
        io_uring_prep_recv_multishot(sqe, c->fd, NULL, c->recv_mode == MODE_LIMITED ? w.len : 0, 0);
    if (c->recv_mode == MODE_LIMITED) /* newer headers call this field optlen */
        sqe->file_index = (c->kind == CONN_CLIENT ? SESSION_BUFS : LINK_BUFS) * w.len;
    if (c->recv_mode != MODE_LIMITED && c->poll == SOCKET_DRAINED) /* a read would find nothing */
        sqe->ioprio |= IORING_RECVSEND_POLL_FIRST;
    if (c->recv_mode == MODE_DIRECT)
        return true;
    sqe->flags |= IOSQE_BUFFER_SELECT;
    sqe->buf_group = g->id;
    return true;
}

/* Also ensures that an SQE is free. A submission between this call and the send would mark the
 * scratch as free, and a later send would overwrite it. */
static struct scratch *get_scratch(struct hs_reactor *r)
{
    struct uring *u = r->uring;

    if (u->scratch_n == SCRATCH_N || io_uring_sq_space_left(&u->queues.ring) == 0)
        submit(r);
    if (u->scratch_n == SCRATCH_N || io_uring_sq_space_left(&u->queues.ring) == 0)
        return NULL;
    return &u->scratch[u->scratch_n++];
}

/* A send through the ring costs an extra iteration for its completion, which pays off only for a
 * batch. Long ciphertext is not batched either, so that the next link can reuse its buffer. Returns
 * false if the send belongs to a batch, or if the socket is full. */
static bool send_alone(struct hs_reactor *r, struct conn *c, const struct msghdr *msg)
{
    bool is_long_ciphertext = c->secure != NULL && msg->msg_iov[0].iov_len > SECURE_FLIGHT;

    if (!is_long_ciphertext && (r->flush.n + r->bulk.n > 0 || r->uring->scratch_n > 1))
        return false;
    ssize_t sent = sendmsg(c->fd, msg, MSG_NOSIGNAL | MSG_DONTWAIT);
    if (sent < 0 && errno == EAGAIN)
        return false;
    send_done(r, c, sent < 0 ? -errno : (int)sent);
    return true;
}

static void begin_send(struct hs_reactor *r, struct conn *c, struct scratch *s, uint32_t n)
{
    s->msg = (struct msghdr){.msg_iov = s->iov, .msg_iovlen = n};
    if (send_alone(r, c, &s->msg))
        return;
    struct io_uring_sqe *sqe = get_sqe(r, user_data(OP_SEND, c));
    HS_ASSERT(sqe != NULL); /* get_scratch() ensured a free SQE */
    io_uring_prep_sendmsg(sqe, c->fd, &s->msg, MSG_NOSIGNAL | MSG_WAITALL);
}

static void submit_sends(struct hs_reactor *r)
{
    if (r->uring->scratch_n > 0)
        submit(r);
}

static void cancel(struct hs_reactor *r, enum op op, const struct conn *c)
{
    struct io_uring_sqe *sqe = get_sqe(r, user_data(OP_CANCEL, c));

    if (sqe != NULL) /* without a cancellation, the operation just completes later */
        io_uring_prep_cancel64(sqe, user_data(op, c), 0);
}

static void stop_receive(struct hs_reactor *r, struct conn *c)
{
    cancel(r, OP_RECV, c);
}

/* Only a connect needs cancelling; shutdown() completes receives and sends. */
static void end(struct hs_reactor *r, struct conn *c)
{
    if (c->setup == SETUP_CONNECTING)
        cancel(r, OP_CONNECT, c);
}

/* Cancels a multishot receive once frames are large enough to be received directly into the
 * slab. */
static void end_if_large(struct hs_reactor *r, struct conn *c)
{
    struct recv_plan w = recv_wanted(r, c);

    if (c->life == LIFE_CLOSING || c->recv != RECV_ARMED || !w.large || w.to == NULL)
        return;
    c->recv = RECV_CANCELLING;
    cancel(r, OP_RECV, c);
}

/* As with epoll, a client's receive stays armed while each read drains the socket. A link's next
 * read depends on the bytes of this read, so bus_input.c rearms links. */
static bool stays_armed(struct hs_reactor *r, struct conn *c)
{
    return c->kind == CONN_CLIENT && c->recv_mode == MODE_POOLED && c->poll == SOCKET_DRAINED &&
           c->recv == RECV_ARMED && conn_is_live(c) && !recv_wanted(r, c).once;
}

static void received(struct hs_reactor *r, struct conn *c, const struct io_uring_cqe *cqe)
{
    bool more = (cqe->flags & IORING_CQE_F_MORE) != 0;
    uint16_t buf = BUF_NIL;
    int res = cqe->res;

    if (cqe->flags & IORING_CQE_F_BUFFER) {
        buf = (uint16_t)(cqe->flags >> IORING_CQE_BUFFER_SHIFT);
        bufs_taken(recv_group(r, c));
    }
    if (res == -ENOBUFS && bufs_missed(recv_group(r, c)))
        res = -EAGAIN;
    if (res == -EINVAL && c->recv_mode == MODE_LIMITED) {
        r->uring->recv_limited = false; /* Linux before 6.17 */
        res = -EAGAIN;
    }
    bool is_drained = res > 0 && res < (int)recv_group(r, c)->size &&
                      (cqe->flags & IORING_CQE_F_SOCK_NONEMPTY) == 0;
    c->poll = is_drained ? SOCKET_DRAINED : SOCKET_READABLE;
    if (stays_armed(r, c))
        more = begin_receive(r, c);
    recv_done(r, c, res, buf, more);
    if (more && c->kind == CONN_BUS) /* the pending receive keeps c allocated */
        end_if_large(r, c);
}

static void complete(struct hs_reactor *r, const struct io_uring_cqe *cqe)
{
    enum op op = (enum op)(cqe->user_data >> OP_SHIFT);
    uint32_t gen = (uint32_t)(cqe->user_data >> GEN_SHIFT) & GEN_MAX;
    uint32_t ix = (uint32_t)cqe->user_data;
    bool more = (cqe->flags & IORING_CQE_F_MORE) != 0;

    if (op == OP_WAKE) { /* a multishot poll is edge-triggered, so the eventfd is not read */
        r->uring->wake_armed = more;
        return;
    }
    if (op == OP_ACCEPT) {
        accept_done(r, ix, cqe->res, more);
        return;
    }
    if (op == OP_CANCEL)
        return; /* the cancelled operation has its own completion */
    struct conn *c = &r->conns[ix];
    HS_ASSERT(ix < r->net->conf.conns_max && c->kind != CONN_FREE && c->gen == gen);
    if (op == OP_RECV)
        received(r, c, cqe);
    else if (op == OP_SEND)
        send_done(r, c, cqe->res);
    else
        dial_done(r, c, cqe->res);
}

static void take(struct hs_reactor *r)
{
    struct io_uring *ring = &r->uring->queues.ring;
    struct io_uring_cqe *at;

    for (int n = CQES_PER_TURN; n > 0 && io_uring_peek_cqe(ring, &at) == 0; n--) {
        struct io_uring_cqe cqe = {.user_data = at->user_data, .res = at->res, .flags = at->flags};
        io_uring_cqe_seen(ring, at);
        complete(r, &cqe);
    }
}

static void arm_wake(struct hs_reactor *r)
{
    struct io_uring_sqe *sqe = r->uring->wake_armed ? NULL : get_sqe(r, (uint64_t)OP_WAKE);

    if (sqe == NULL)
        return;
    io_uring_prep_poll_multishot(sqe, r->wake.fd, POLLIN);
    r->uring->wake_armed = true;
}

static void wait_events(struct hs_reactor *r, int64_t timeout_ms)
{
    struct io_uring *ring = &r->uring->queues.ring;

    arm_wake(r);
    fill_rings(r);
    int rc = timeout_ms == 0 ? io_uring_submit_and_get_events(ring)
                             : uring_ring_sleep(&r->uring->queues, timeout_ms);
    if (rc < 0 && rc != -ETIME && rc != -EINTR && rc != -EBUSY && rc != -EAGAIN) {
        count_add(r->counts, COUNT_submit_errors, 1);
        hs_retry_pause("wait for io_uring", -rc, (int)timeout_ms);
    }
    free_scratch(r->uring);
    if (io_uring_cq_has_overflow(ring))
        count_add(r->counts, COUNT_cq_overflow, 1);
}

const struct io io_by_uring = {
    .open = open_ring,
    .close = close_ring,
    .accept = begin_accept,
    .connect = begin_connect,
    .receive = begin_receive,
    .scratch = get_scratch,
    .send = begin_send,
    .submit = submit_sends,
    .stop_accept = stop_accept,
    .stop_receive = stop_receive,
    .end = end,
    .take = take,
    .wait = wait_events,
};

/* Creates a ring and also enters it, because a seccomp filter may allow only the creation. */
int io_try_uring(const char **step)
{
    struct hs_reactor *r = hs_alloc(sizeof(*r));
    int rc = r == NULL ? -ENOMEM : create_ring(r);

    *step = "io_uring_setup with the flags of Linux 6.1";
    if (rc == 0) {
        *step = "io_uring_register for a buffer ring";
        rc = register_buffers(r);
    }
    if (rc == 0) {
        *step = "io_uring_enter";
        rc = io_uring_submit_and_get_events(&r->uring->queues.ring);
    }
    if (r != NULL)
        close_ring(r);
    hs_free(r);
    return rc < 0 ? rc : 0;
}
