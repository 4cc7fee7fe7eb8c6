/* conn_events.c - what becomes of a connection: it comes up, it brings something, it ends or takes
 * too long.
 */
#include "guard_io_int.h"

#include <errno.h>
#include <sys/epoll.h>
#include <sys/socket.h>

static void destroy(struct hs_guard_io *p, struct conn *c)
{
    guard_io_set_due(p, c, false);
    hs_tls_close(c->tls);
    hs_reply_fini(&c->replies);
    hs_free(c);
}

static bool is_trial(const struct conn *c)
{
    return c->use == USE_TRY_CLIENT || c->use == USE_TRY_BUS;
}

static void accept_trial(struct hs_guard_io *p, struct conn *c)
{
    guard_io_tried(p, c->node, c->use == USE_TRY_BUS, HS_GUARD_ACCEPTED);
    guard_io_close(p, c);
}

static void reap_by(struct hs_guard_io *p, int64_t at)
{
    p->reap_at = at < p->reap_at ? at : p->reap_at;
}

void guard_io_reap(struct hs_guard_io *p)
{
    p->reap_at = INT64_MAX;
    for (struct conn *c = p->due, *next; c != NULL; c = next) {
        next = c->next;
        int64_t limit = is_trial(c) ? GUARD_IO_TRY_MS : GUARD_IO_DIAL_MS;
        if (!c->closed && !c->up && p->now - c->since > limit)
            guard_io_ended(p, c, false);
        if (c->use == USE_TELL && c->up && p->now - c->since > GUARD_IO_TELL_MS)
            guard_io_close(p, c);
        if (!c->closed && c->up && is_trial(c)) {
            if (p->now - c->since >= GUARD_IO_HOLD_MS)
                accept_trial(p, c);
            else
                reap_by(p, c->since + GUARD_IO_HOLD_MS);
        }
        if (c->closed)
            destroy(p, c);
    }
}

/* False: this is no server. */
static bool take_replies(struct hs_guard_io *p, struct conn *c)
{
    struct hs_reply r;
    enum hs_reply_status status = HS_REPLY_MORE;
    while (!c->closed && (status = hs_reply_next(&c->replies, &r)) == HS_REPLY_OK)
        guard_io_reply(p, c, &r);
    return status != HS_REPLY_INVALID;
}

static bool take_secure(struct hs_guard_io *p, struct conn *c, const uint8_t *in, size_t n)
{
    enum hs_tls_result result = HS_TLS_OK;
    size_t used = 0, got = 0, room;
    while (result == HS_TLS_OK && !c->closed) {
        if (!c->secured) {
            result = hs_tls_handshake(c->tls, in, n, &used);
            c->secured = result == HS_TLS_OK;
        } else {
            char *to = hs_reply_room(&c->replies, &room);
            if (to == NULL)
                return false;
            result = hs_tls_read(c->tls, in, n, &used, (uint8_t *)to, room, &got);
            hs_reply_add(&c->replies, got);
            if (!take_replies(p, c))
                return false;
        }
        in += used;
        n -= used;
    }
    return result != HS_TLS_FAILED && result != HS_TLS_CLOSED;
}

/* 1: there may be more; 0: not now; -1: it ended. */
static int receive(struct hs_guard_io *p, struct conn *c)
{
    uint8_t bytes[GUARD_IO_REPLY_MAX];
    size_t room = sizeof(bytes);
    uint8_t *to = bytes;
    if (guard_io_talks(c) && c->tls == NULL)
        to = (uint8_t *)hs_reply_room(&c->replies, &room);
    if (to == NULL)
        return -1;
    ssize_t n = recv(c->fd, to, room, 0);
    c->has_fin = n == 0;
    if (n == 0 || (n < 0 && errno != EAGAIN))
        return -1;
    if (n > 0 && is_trial(c))
        accept_trial(p, c);
    if (n < 0 || !guard_io_talks(c))
        return n < 0 ? 0 : 1;
    if (c->tls != NULL)
        return take_secure(p, c, bytes, (size_t)n) ? 1 : -1;
    hs_reply_add(&c->replies, (size_t)n);
    return take_replies(p, c) ? (size_t)n == room : -1;
}

static void is_up(struct hs_guard_io *p, struct conn *c)
{
    if (c->use == USE_ASK) {
        guard_io_greet(p, c);
    } else if (is_trial(c)) {
        struct lane *l = &p->lanes[c->node];
        if (l->was_refused && l->ask == NULL) /* it has restarted, perhaps without its data */
            l->ask_at = p->now;
        l->was_refused = false;
        reap_by(p, c->since + GUARD_IO_HOLD_MS);
    }
}

void guard_io_ready(struct hs_guard_io *p, struct conn *c, uint32_t epoll_events)
{
    int err = 0;
    socklen_t len = sizeof(err);
    if (c->closed)
        return;
    if (!c->up) {
        getsockopt(c->fd, SOL_SOCKET, SO_ERROR, &err, &len);
        c->up = is_trial(c) && (err == ECONNRESET || err == EPIPE); /* accepted, then reset */
        if (err != 0 || (epoll_events & EPOLLOUT) == 0) {
            guard_io_ended(p, c, err == ECONNREFUSED);
            return;
        }
        c->up = true;
        c->since = p->now;
        guard_io_set_due(p, c, c->use == USE_TELL || is_trial(c));
        is_up(p, c);
        if (!c->closed && guard_io_talks(c) && c->tls != NULL && !take_secure(p, c, c->out, 0))
            guard_io_ended(p, c, false);
    }
    int more = 1;
    while (!c->closed && more > 0)
        more = receive(p, c);
    if (!c->closed && (more < 0 || !guard_io_flush(p, c)))
        guard_io_ended(p, c, false);
}
