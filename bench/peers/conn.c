/* conn.c - a link between a peer and the target: connecting, closing and sending.
 *
 * A message is never assembled. It consists of three or four pieces of memory that exist already:
 * the prefix, the peer's header, a window of the shuffled board, and the suspects. One sendmsg()
 * takes all queued messages.
 */
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include "bench.h"

enum {
    ACCEPTS_MAX = 512,
    PIECES = 4,
    IOV_BATCH = 64 * PIECES,
};

static bool watch(struct worker *w, struct conn *c, int op, uint32_t events)
{
    struct epoll_event ev = {.events = events, .data.ptr = c};

    return epoll_ctl(w->epoll_fd, op, c->stream.fd, &ev) == 0;
}

/* Gives the socket to the worker. Closes the socket on failure. */
static struct conn *conn_new(struct worker *w, int fd, uint32_t peer, bool inbound)
{
    struct stream stream = {.fd = fd};
    struct conn *c = calloc(1, sizeof(*c));
    int one = 1;

    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one));
    bool ok = c != NULL && target_secure_link(&w->b->target, &stream, inbound);
    if (ok) {
        c->handle.kind = HANDLE_CONN;
        c->stream = stream;
        c->peer = peer;
        c->inbound = inbound;
        c->opened_at_ns = mono_ns();
        c->connecting = c->blocked = !inbound || stream.ssl != NULL;
        pthread_mutex_lock(&w->conns_lock);
        ok = watch(w, c, EPOLL_CTL_ADD, inbound ? EPOLLIN : EPOLLIN | EPOLLOUT);
        if (ok)
            LIST_INSERT_HEAD(&w->conns, c, of_worker);
        pthread_mutex_unlock(&w->conns_lock);
    }
    if (ok)
        return c;
    stream_close(&stream);
    free(c);
    return NULL;
}

struct conn *conn_dial(struct worker *w, uint32_t peer)
{
    int fd = endpoint_dial(&w->b->endpoints, peer, &w->b->target);

    if (fd < 0)
        return NULL;
    w->out[peer] = conn_new(w, fd, peer, false);
    return w->out[peer];
}

static void reset_on_close(int fd)
{
    struct linger now = {.l_onoff = 1};

    (void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &now, sizeof(now));
}

static bool has_crashed(const struct bench *b, uint32_t peer)
{
    return atomic_load(&b->suspected[peer]) != ALIVE;
}

void conn_accept_all(struct worker *w, const struct listener *l)
{
    for (uint32_t i = 0; i < ACCEPTS_MAX; i++) {
        int fd = accept4(l->fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (fd < 0)
            return;
        uint32_t peer = endpoint_peer(&w->b->endpoints, l, fd);
        if (peer == HS_NIL || has_crashed(w->b, peer)) {
            reset_on_close(fd);
            close(fd);
        } else if (conn_new(&w->b->workers[peer % w->b->o->threads], fd, peer, true) != NULL) {
            count_add(w, N_ACCEPTED, 1);
        }
    }
}

static void mark_dirty(struct worker *w, struct conn *c)
{
    if (!c->is_dirty) {
        c->is_dirty = true;
        c->next_dirty = w->dirty;
        w->dirty = c;
    }
}

/* Pending events may still name the link, so conn_flush_all() frees it. */
void conn_close(struct worker *w, struct conn *c, bool reset)
{
    if (c->closed)
        return;
    if (reset)
        reset_on_close(c->stream.fd);
    stream_close(&c->stream);
    c->closed = true;
    if (!c->inbound)
        w->out[c->peer] = NULL;
    mark_dirty(w, c);
}

void conn_close_crashed(struct worker *w)
{
    pthread_mutex_lock(&w->conns_lock);
    for (struct conn *c = LIST_FIRST(&w->conns); c != NULL; c = LIST_NEXT(c, of_worker))
        if (has_crashed(w->b, c->peer))
            conn_close(w, c, true);
    pthread_mutex_unlock(&w->conns_lock);
}

void conn_close_all(struct worker *w)
{
    for (struct conn *c = LIST_FIRST(&w->conns); c != NULL; c = LIST_NEXT(c, of_worker))
        conn_close(w, c, true);
}

/* Returns true once the TCP connection and the TLS handshake are complete. */
static bool finish_connecting(struct worker *w, struct conn *c)
{
    int awaited = stream_handshake(&c->stream);

    if (awaited < 0) {
        count_add(w, N_TLS_FAILED, 1);
        conn_close(w, c, true);
    } else if (awaited > 0) {
        (void)watch(w, c, EPOLL_CTL_MOD, (uint32_t)awaited);
    }
    c->connecting = awaited != 0;
    return !c->connecting;
}

bool conn_ready(struct worker *w, struct conn *c, uint32_t events)
{
    bool is_writable = (events & EPOLLOUT) != 0 || c->connecting;

    if (c->inbound && has_crashed(w->b, c->peer))
        conn_close(w, c, true); /* it was accepted while its peer crashed */
    if (c->closed || (c->connecting && !finish_connecting(w, c)))
        return false;
    if (c->blocked && is_writable) {
        c->blocked = false;
        (void)watch(w, c, EPOLL_CTL_MOD, EPOLLIN);
        mark_dirty(w, c);
    }
    return (events & (EPOLLIN | EPOLLHUP | EPOLLERR)) != 0;
}

/* A window that does not name the sender. */
static uint32_t random_window(struct worker *w, uint32_t peer)
{
    const struct board *b = w->board;
    uint32_t from = hs_prng_below(&w->prng, b->n);
    uint32_t own = b->place[peer];

    if (own != HS_NIL && (own + b->n - from) % b->n < b->window_n)
        from = (own + 1) % b->n;
    return from;
}

/* Returns NULL if the link is closed. */
static struct out_msg *enqueue(struct worker *w, struct conn *c, enum out_kind kind, uint32_t len)
{
    if (c->out_n == OUT_MAX)
        conn_close(w, c, true);
    if (c->closed)
        return NULL;
    struct out_msg *m = &c->out[(c->out_head + c->out_n++) % OUT_MAX];
    m->kind = kind;
    m->len = len;
    count_add(w, N_TX, 1);
    count_add(w, N_TX_BYTES, len);
    mark_dirty(w, c);
    return m;
}

void conn_send_heartbeat(struct worker *w, struct conn *c, uint64_t flags)
{
    struct out_msg *m = enqueue(w, c, OUT_HEARTBEAT, HS_MESH_HDR_LEN);

    if (m == NULL)
        return;
    hs_wire_finish_mesh(m->own,
                        &(struct hs_mesh_hdr){.flags = flags,
                                              .hash = atomic_load(&w->b->mesh_hash),
                                              .current_epoch = w->b->world.peers_n,
                                              .wall_s = peer_wall_s()},
                        HS_MESH_HDR_LEN);
}

void conn_send_leaf(struct worker *w, struct conn *c, struct hs_announcement *a)
{
    struct leaf *leaf = c->leaf;
    uint8_t frame[sizeof(leaf->frames[0])];

    memset(a->lows, 0xff, sizeof(a->lows));
    a->lows[0] = a->next;
    uint32_t len = HS_TREE_HDR_LEN + hs_wire_put_announcement(frame + HS_TREE_HDR_LEN, a);
    const struct out_msg *m = enqueue(w, c, OUT_TREE, len);

    if (m == NULL)
        return;
    hs_wire_finish_tree(frame, leaf->received, HS_TREE_KEY_SUMS | HS_TREE_PATHS, len);
    memcpy(leaf->frames[m - c->out], frame, len);
    leaf->received = 0;
}

void conn_send_records(struct worker *w, struct conn *c)
{
    (void)enqueue(w, c, OUT_RECORDS, w->b->world.records_len);
}

void conn_send(struct worker *w, struct conn *c, uint16_t type, uint32_t window)
{
    const struct board *b = w->board;
    uint32_t suspects_n = c->peer < w->b->world.reporters_n ? b->suspects_n : 0;
    uint32_t entries_n = b->window_n + suspects_n;
    struct out_msg *m = enqueue(w, c, OUT_GOSSIP, HS_HDR_LEN + entries_n * HS_GOSSIP_LEN);

    if (m == NULL)
        return;
    m->board = b;
    m->suspects_n = suspects_n;
    m->window = window == HS_NIL ? random_window(w, c->peer) : window;
    memcpy(m->own, "RCmb", 4);
    hs_put32(m->own + HS_OFF_TOTLEN, m->len);
    hs_put16(m->own + HS_OFF_VER, 1);
    hs_put16(m->own + HS_OFF_PORT, PEER_CLIENT_PORT);
    hs_put16(m->own + HS_OFF_TYPE, type);
    hs_put16(m->own + HS_OFF_COUNT, (uint16_t)entries_n);
    count_add(w, N_TX_ENTRIES, entries_n);
}

bool conn_ping(struct worker *w, struct conn *c, int64_t planned_ns)
{
    if (c->closed || c->flight_n == WINDOW_MAX)
        return false;
    c->flight[(c->flight_head + c->flight_n++) % WINDOW_MAX] = planned_ns;
    if (!c->is_meshed)
        conn_send(w, c, HS_MSG_PING, HS_NIL);
    else /* the first peers stand for the target's predecessors */
        conn_send_heartbeat(
            w, c, HS_MESH_WANTS_REPLY | (c->peer < OVERLAY_RINGS ? HS_MESH_NEIGHBOUR : 0));
    return true;
}

static void add_piece(struct iovec *iov, int *n, const uint8_t *p, size_t len, size_t *skip)
{
    if (*skip >= len) {
        *skip -= len;
        return;
    }
    iov[(*n)++] = (struct iovec){(void *)(uintptr_t)(p + *skip), len - *skip};
    *skip = 0;
}

static int gather(const struct worker *w, const struct conn *c, struct iovec *iov)
{
    const struct world *world = &w->b->world;
    const uint8_t *hdr = world->headers + (size_t)c->peer * HS_HDR_LEN;
    size_t skip = c->out_sent;
    int n = 0;

    for (uint32_t i = 0; i < c->out_n && n + PIECES <= IOV_BATCH; i++) {
        const struct out_msg *m = &c->out[(c->out_head + i) % OUT_MAX];
        if (m->kind == OUT_RECORDS) {
            add_piece(iov, &n, world->records, m->len, &skip);
            continue;
        }
        if (m->kind == OUT_TREE) {
            add_piece(iov, &n, c->leaf->frames[m - c->out], m->len, &skip);
            continue;
        }
        if (m->kind == OUT_HEARTBEAT) {
            add_piece(iov, &n, m->own, HS_MESH_HDR_LEN, &skip);
            continue;
        }
        add_piece(iov, &n, m->own, 16, &skip);
        add_piece(iov, &n, hdr + 16, HS_HDR_LEN - 16, &skip);
        add_piece(iov, &n, m->board->entries + (size_t)m->window * HS_GOSSIP_LEN,
                  (size_t)m->board->window_n * HS_GOSSIP_LEN, &skip);
        add_piece(iov, &n, m->board->suspects, (size_t)m->suspects_n * HS_GOSSIP_LEN, &skip);
    }
    return n;
}

static void sent(struct conn *c, size_t n)
{
    while (c->out_n > 0) {
        uint32_t left = c->out[c->out_head].len - c->out_sent;
        if (n < left) {
            c->out_sent += (uint32_t)n;
            return;
        }
        n -= left;
        c->out_sent = 0;
        c->out_head = (c->out_head + 1) % OUT_MAX;
        c->out_n--;
    }
}

static void flush(struct worker *w, struct conn *c)
{
    while (!c->closed && !c->blocked && c->out_n > 0) {
        struct iovec iov[IOV_BATCH];
        ssize_t n = stream_write(&c->stream, iov, (size_t)gather(w, c, iov));
        if (n > 0) {
            sent(c, (size_t)n);
        } else if (n == -EAGAIN) {
            c->blocked = true;
            (void)watch(w, c, EPOLL_CTL_MOD, EPOLLIN | EPOLLOUT);
        } else {
            count_add(w, N_CLOSED, 1);
            conn_close(w, c, false);
        }
    }
}

void conn_flush_all(struct worker *w)
{
    struct conn *c = w->dirty;

    w->dirty = NULL;
    while (c != NULL) {
        struct conn *next = c->next_dirty;
        flush(w, c);
        c->is_dirty = false;
        if (c->closed) {
            pthread_mutex_lock(&w->conns_lock);
            LIST_REMOVE(c, of_worker);
            pthread_mutex_unlock(&w->conns_lock);
            free(c->leaf);
            free(c->part);
            free(c);
        }
        c = next;
    }
}
