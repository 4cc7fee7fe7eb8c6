/* links.c - the connections between hollow members and the target, as streams of frames. */
#include "fleet.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

enum {
    FAULTS_SHOWN = 5,
    ACCEPTS_MAX = 64,
    READ_LEN = 64 << 10,
    QUEUE_MAX = 64 << 20, /* unsent bytes of one link, beyond which it is closed */
};

void fleet_fault(struct fleet *f, const char *fmt, ...)
{
    char text[ERROR_TEXT_MAX];
    va_list ap;

    if (f->faults++ >= FAULTS_SHOWN)
        return;
    va_start(ap, fmt);
    vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    hs_make_printable(text); /* it may quote the target */
    fprintf(stderr, "%swrong reply: %s\n", f->o->progress ? "\n" : "", text);
}

void fleet_check_target(struct fleet *f)
{
    if (must_stop(f) || f->o->allows_restarts || TARGET_CALL(&f->target, "PING") != NULL)
        return;
    (void)refuse("the target has stopped answering: %s", f->target.error);
    f->is_aborted = true;
}

static bool watch(const struct fleet *f, struct link *l, int op, uint32_t events)
{
    struct epoll_event e = {.events = events, .data.ptr = l};

    return epoll_ctl(f->epoll_fd, op, l->stream.fd, &e) == 0;
}

/* Takes over the socket. NULL on failure. */
static struct link *adopt(struct fleet *f, int fd, uint32_t place, enum link_role role)
{
    struct link *l = calloc(1, sizeof(*l));
    bool is_server = role == LINK_ACCEPTED;
    int one = 1;

    if (l == NULL) {
        close(fd);
        return NULL;
    }
    *l = (struct link){.handle = {HANDLE_CONN},
                       .stream = {.fd = fd},
                       .role = role,
                       .place = place,
                       .process = f->roster.members[place].process,
                       .is_connecting = true,
                       .is_blocked = true,
                       .owed_place = HS_NIL};
    LIST_INSERT_HEAD(&f->links, l, all);
    f->connecting_n++;
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one));
    if (target_secure_link(&f->target, &l->stream, is_server) &&
        watch(f, l, EPOLL_CTL_ADD, EPOLLIN | EPOLLOUT))
        return l;
    link_close(f, l);
    return NULL;
}

struct link *link_dial(struct fleet *f, uint32_t place, enum link_role role)
{
    int fd = endpoint_dial(&f->endpoints, place, &f->target);

    return fd < 0 ? NULL : adopt(f, fd, place, role);
}

void links_accept(struct fleet *f, const struct listener *l)
{
    for (uint32_t i = 0; i < ACCEPTS_MAX; i++) {
        int fd = accept4(l->fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (fd < 0)
            return;
        uint32_t place = endpoint_peer(&f->endpoints, l, fd);
        if (place != HS_NIL && f->roster.members[place].fate == FATE_ALIVE)
            (void)adopt(f, fd, place, LINK_ACCEPTED);
        else
            close(fd);
    }
}

/* Pending events may still name the link, so links_flush() frees it. */
void link_close(struct fleet *f, struct link *l)
{
    if (l->is_closed)
        return;
    stream_close(&l->stream);
    l->is_closed = true;
    f->connecting_n -= l->is_connecting;
    if (l->user != NULL)
        *l->user = NULL;
    for (uint32_t k = 0; k < RELAYS; k++)
        f->relays[k] = f->relays[k] == l ? NULL : f->relays[k];
    if (f->joiners != NULL && f->joiners[l->place].link == l)
        f->joiners[l->place].link = NULL;
}

static uint8_t *room(struct bytes *b, size_t n)
{
    if (b->off > 0 && (b->off == b->n || b->n + n > b->max)) {
        memmove(b->p, b->p + b->off, b->n - b->off);
        b->n -= b->off;
        b->off = 0;
    }
    if (b->n + n > b->max) {
        size_t max = 2 * b->n + n;
        uint8_t *p = b->n < QUEUE_MAX ? realloc(b->p, max) : NULL;
        if (p == NULL)
            return NULL;
        b->p = p;
        b->max = max;
    }
    return b->p + b->n;
}

uint8_t *link_room(struct fleet *f, struct link *l, size_t n)
{
    uint8_t *p = l->is_closed ? NULL : room(&l->out, n);

    if (p == NULL)
        link_close(f, l);
    return p;
}

void link_send(struct fleet *f, struct link *l, uint32_t len)
{
    l->out.n += len;
    f->counts[N_TX]++;
    f->counts[N_TX_BYTES] += len;
}

/* Returns true once the TCP connection and the TLS handshake are complete. */
static bool finish_connecting(struct fleet *f, struct link *l)
{
    int awaited = stream_handshake(&l->stream);

    if (awaited < 0) {
        f->counts[N_TLS_FAILED]++;
        link_close(f, l);
    } else if (awaited > 0) {
        (void)watch(f, l, EPOLL_CTL_MOD, (uint32_t)awaited);
    } else {
        f->counts[N_ACCEPTED]++;
        f->connecting_n--;
    }
    l->is_connecting = awaited != 0;
    return !l->is_connecting;
}

void link_ready(struct fleet *f, struct link *l, uint32_t events)
{
    bool is_writable = (events & EPOLLOUT) != 0 || l->is_connecting;

    if (l->is_closed || (l->is_connecting && !finish_connecting(f, l)))
        return;
    if (l->is_blocked && is_writable) {
        l->is_blocked = false;
        (void)watch(f, l, EPOLL_CTL_MOD, EPOLLIN);
    }
    uint8_t *p = room(&l->in, READ_LEN);
    ssize_t n = p == NULL ? -ENOMEM : stream_read(&l->stream, p, READ_LEN);
    if (n > 0) {
        l->in.n += (size_t)n;
    } else if (n != -EAGAIN) {
        f->counts[N_CLOSED] += l->role == LINK_RELAY;
        link_close(f, l);
    }
}

bool link_next_frame(struct fleet *f, struct link *l, struct hs_view *v)
{
    size_t n = l->in.n - l->in.off;
    uint32_t len;

    if (l->is_closed || n == 0)
        return false;
    const uint8_t *p = l->in.p + l->in.off;
    enum hs_wire_err err = hs_wire_frame_len(p, n, FRAME_MAX, &len);
    if (err == HS_WIRE_MORE || (err == HS_WIRE_OK && len > n))
        return false;
    if (err == HS_WIRE_OK && (err = hs_wire_check(p, len, v)) == HS_WIRE_OK)
        err = hs_view_ext_err(v);
    if (err != HS_WIRE_OK) {
        fleet_fault(f, "a frame that the target sent is malformed: %s", hs_wire_err_str(err));
        link_close(f, l);
        return false;
    }
    l->in.off += len;
    f->counts[N_RX]++;
    f->counts[N_RX_BYTES] += len;
    return true;
}

static void flush(struct fleet *f, struct link *l)
{
    while (!l->is_closed && !l->is_blocked && l->out.off < l->out.n) {
        ssize_t n = stream_write(&l->stream,
                                 &(struct iovec){l->out.p + l->out.off, l->out.n - l->out.off}, 1);
        if (n > 0) {
            l->out.off += (size_t)n;
        } else if (n == -EAGAIN) {
            l->is_blocked = true;
            (void)watch(f, l, EPOLL_CTL_MOD, EPOLLIN | EPOLLOUT);
        } else {
            link_close(f, l);
        }
    }
}

void links_flush(struct fleet *f)
{
    for (struct link *l = LIST_FIRST(&f->links), *next; l != NULL; l = next) {
        next = LIST_NEXT(l, all);
        flush(f, l);
        if (l->is_closed) {
            LIST_REMOVE(l, all);
            free(l->in.p);
            free(l->out.p);
            free(l);
        }
    }
}
