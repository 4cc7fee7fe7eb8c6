/* client_output.c - sends a client's output queue.
 *
 * The bytes are gathered for one non-blocking call, so all clients share one scratch buffer, and a
 * full socket pins no memory. The back end then gets only the next byte, whose completion tells
 * that the socket has room again.
 */
#include "clients/clients.h"
#include "tls/secure.h"

#include <errno.h>

enum {
    ALONE_MAX = 2 << 20, /* bytes per send if no other client has output */
    RECORDS_N = 2,       /* TLS records per send, which a full socket can leave with the client */
};

/* Splitting a long reply into several sends costs up to 50% more. Sends are therefore large, and
 * shrink only when other clients have output. */
static size_t send_max(const struct hs_reactor *r)
{
    return (size_t)hs_max(ALONE_MAX / (conn_queued_clients(r) + 1), FLIGHT_MAX);
}

static struct gather gather(struct hs_reactor *r, const struct client *cl, struct iovec *iov,
                            size_t max)
{
    struct gather g = {.iov = iov,
                       .iov_max = IOV_MAX_N,
                       .scratch = r->gathered,
                       .scratch_n = GATHER_BYTES,
                       .left_n = max};

    outbuf_gather(&cl->out, &g);
    return g;
}

static void consume(struct client *cl, uint32_t n)
{
    outbuf_advance(&cl->out, n);
    cl->owed_n -= n < cl->owed_n ? n : cl->owed_n;
    cl->pushed_bytes -= n < cl->pushed_bytes ? n : cl->pushed_bytes;
    cl->pushed_refs_n = 0;
    if (cl->out.len == 0)
        cl->reply_soft_ms = cl->push_soft_ms = 0;
}

/* Returns false after a TLS error. */
static bool encrypt(struct hs_reactor *r, struct conn *c)
{
    struct iovec iov[IOV_MAX_N];
    struct client *cl = c->client;

    if (hs_tls_pending(c->secure->tls) > 0)
        return true;
    for (int i = 0; i < RECORDS_N && cl->out.len > 0; i++) {
        struct gather g = gather(r, cl, iov, sizeof(r->plain));
        if (g.iov_n > 1)
            hs_prefilter_assemble(iov, g.iov_n, r->plain, sizeof(r->plain));
        if (!hs_tls_write(c->secure->tls, g.iov_n == 1 ? iov[0].iov_base : r->plain, g.len))
            return false;
        consume(cl, (uint32_t)g.len);
    }
    if (cl->out.len == 0 && conn_drains(c) && !cl->awaits_exit)
        hs_tls_goodbye(c->secure->tls);
    return true;
}

/* The next bytes for the socket, which are ciphertext under TLS. */
static struct gather unsent(struct hs_reactor *r, struct conn *c, struct iovec *iov, size_t max)
{
    size_t n;

    if (c->secure == NULL)
        return gather(r, c->client, iov, max);
    iov->iov_base = (void *)(uintptr_t)hs_tls_flight(c->secure->tls, &n);
    iov->iov_len = n;
    return (struct gather){.iov_n = 1, .len = n};
}

static void advance(struct hs_reactor *r, struct conn *c, uint32_t sent)
{
    if (c->secure != NULL)
        hs_tls_sent(c->secure->tls, sent);
    else
        consume(c->client, sent);
    client_touch(r, c);
}

static void await_room(struct hs_reactor *r, struct conn *c)
{
    struct scratch *s = r->io->scratch(r);

    if (s == NULL) {
        conn_want_flush(r, c); /* retry in the next iteration */
        return;
    }
    unsent(r, c, s->iov, 1);
    c->client->probe = *(const uint8_t *)s->iov[0].iov_base;
    s->iov[0] = (struct iovec){&c->client->probe, 1};
    send_begin(r, c, s, 1);
    client_track_stall(r, c); /* an error does not free the client */
}

void client_flush(struct hs_reactor *r, struct conn *c)
{
    struct iovec iov[IOV_MAX_N];

    if (c->life == LIFE_BROKEN)
        return;
    if (c->secure != NULL && !encrypt(r, c)) {
        secure_fail(r, c);
        return;
    }
    struct gather g = unsent(r, c, iov, send_max(r));

    if (g.len == 0) {
        if (conn_drains(c))
            client_end(r, c, END_SENT);
        return;
    }
    ssize_t sent = sendmsg(c->fd, &(struct msghdr){.msg_iov = iov, .msg_iovlen = g.iov_n},
                           MSG_NOSIGNAL | MSG_DONTWAIT);

    if (sent < 0 && errno != EAGAIN) {
        client_break(r, c);
        return;
    }
    if (sent > 0) {
        count_add(r->counts, COUNT_bytes_out, (uint64_t)sent);
        advance(r, c, (uint32_t)sent);
    }
    if (sent < (ssize_t)g.len)
        await_room(r, c);
    else
        client_want_send(r, c, c->client->pushed_bytes > 0 ? QUEUE_PUSHES : QUEUE_REPLIES);
}

void client_sent(struct hs_reactor *r, struct conn *c, uint32_t n)
{
    if (c->life == LIFE_DOOMED)
        return; /* its output may be gone */
    if (c->life != LIFE_BROKEN)
        advance(r, c, n);
    client_track_stall(r, c);
    client_want_send(r, c, QUEUE_REPLIES);
}
