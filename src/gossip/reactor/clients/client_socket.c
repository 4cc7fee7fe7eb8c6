/* client_socket.c - bounds what the kernel holds for a client.
 *
 * A stalled client must lag in this node's queue, which stores a message once for all clients.
 * Small buffers would limit the rate of a distant client, so the buffers of a few such clients may
 * grow. A busy client takes that right. Quiet clients return the right only when no other client
 * could get it, because a smaller buffer drops what TCP's old window allows.
 *
 * A stop lifts the bound, because only the kernel can deliver a backlog after the exit.
 * net.core.wmem_max limits the growth of a fixed buffer, usually to 416 KiB. A client on this host
 * has no bytes in flight, so a limit on the unsent bytes bounds its socket without a fixed buffer.
 */
#include "clients/clients.h"

#include "hearsay/tcp_sample.h"

#include <linux/socket.h>
#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>

enum {
    DISTANT_US = 3000, /* the fixed buffers allow about 30 MB/s at this round trip */
    INPUT_WEIGHT = 8,
    WINDOW_BYTES = 2 << 20,
    HANDED_MAX = 4 << 20, /* the kernel's default limit in tcp_wmem */
    REVIEW_MS = 1000,     /* a client is quiet if its traffic of this time fits the fixed buffers */
};

/* Lets the kernel choose the sizes again. Fails before Linux 5.14. */
static bool unlock_buffers(int fd)
{
    return setsockopt(fd, SOL_SOCKET, SO_BUF_LOCK, &(int){0}, sizeof(int)) == 0;
}

/* The kernel enlarges a receive buffer only when the rate exceeds the connection's earlier peak. A
 * high SO_RCVLOWAT enlarges the buffer at once, and net.core.rmem_max does not limit that size. The
 * lock then stops further growth, for which new kernels allow 32 MiB. */
static void enlarge_receive_buffer(int fd)
{
    setsockopt(fd, SOL_SOCKET, SO_RCVLOWAT, &(int){WINDOW_BYTES}, sizeof(int));
    setsockopt(fd, SOL_SOCKET, SO_RCVLOWAT, &(int){1}, sizeof(int));
    setsockopt(fd, SOL_SOCKET, SO_BUF_LOCK, &(int){SOCK_RCVBUF_LOCK}, sizeof(int));
}

static bool grow(struct hs_reactor *r, struct conn *c)
{
    if (atomic_fetch_add(&r->net->growing_n, 1) >= HS_DISTANT_CLIENTS_MAX) {
        atomic_fetch_sub(&r->net->growing_n, 1);
        return false;
    }
    r->growing.conns[r->growing.n++] = c;
    c->client->buffers = BUFFERS_GROWING;
    hs_socket_limit_unsent(c->fd);
    return true;
}

void client_socket_open(struct hs_reactor *r, struct conn *c, bool is_local_tcp)
{
    /* A slow TLS client raises the average. Without a sample, the minimum is UINT32_MAX. */
    struct hs_tcp_sample tcp = hs_tcp_sample_of(c->fd);
    bool is_distant = hs_min(tcp.rtt_us, tcp.rtt_min_us) >= DISTANT_US;

    if (is_local_tcp && !is_distant) {
        c->client->buffers = BUFFERS_LOCAL;
        hs_socket_limit_input(c->fd);
        hs_socket_limit_unsent(c->fd);
        return;
    }
    c->client->buffers = is_distant ? BUFFERS_DISTANT : BUFFERS_NEAR;
    /* An old kernel cannot make fixed buffers grow again, so the first clients keep the right. */
    if (!is_distant || unlock_buffers(c->fd) || !grow(r, c))
        hs_socket_limit_buffers(c->fd);
}

/* At a stop, a change of the buffers would undo client_socket_hand_over(). */
static bool keeps_bounds(const struct hs_reactor *r)
{
    return r->phase == RUNNING;
}

void client_socket_count(struct hs_reactor *r, struct conn *c, uint32_t bytes)
{
    struct client *cl = c->client;

    cl->moved_bytes = (uint32_t)hs_min((int64_t)cl->moved_bytes + bytes, HS_SOCKET_BUFFER_BYTES);
    if (cl->buffers != BUFFERS_DISTANT || cl->moved_bytes < HS_SOCKET_BUFFER_BYTES ||
        !keeps_bounds(r))
        return;
    if (grow(r, c) && unlock_buffers(c->fd)) {
        enlarge_receive_buffer(c->fd);
        return;
    }
    client_socket_release(r, c);
    cl->moved_bytes = 0;
    count_add(r->counts, COUNT_clients_distant_limited, 1);
}

/* The client may still have the window of an earlier large buffer. Input counts several times, so
 * that the buffer grows before TCP's slow start overruns the buffer. */
void client_socket_count_input(struct hs_reactor *r, struct conn *c, uint32_t bytes)
{
    client_socket_count(r, c, INPUT_WEIGHT * bytes);
}

void client_socket_release(struct hs_reactor *r, struct conn *c)
{
    struct growing *g = &r->growing;
    uint32_t i = 0;

    if (c->client->buffers != BUFFERS_GROWING)
        return;
    while (g->conns[i] != c)
        i++;
    g->conns[i] = g->conns[--g->n];
    c->client->buffers = BUFFERS_DISTANT;
    atomic_fetch_sub(&r->net->growing_n, 1);
}

static int queued_bytes(const struct conn *c, unsigned long queue)
{
    int n = 0;

    return ioctl(c->fd, queue, &n) == 0 ? n : 0;
}

static bool is_quiet(const struct conn *c)
{
    return c->client->moved_bytes < HS_SOCKET_BUFFER_BYTES &&
           queued_bytes(c, SIOCOUTQ) <= HS_SOCKET_SEND_BYTES &&
           queued_bytes(c, SIOCINQ) <= HS_SOCKET_BUFFER_BYTES;
}

void client_sockets_review(struct hs_reactor *r)
{
    struct growing *g = &r->growing;

    if (g->n == 0 || r->now_ms - g->reviewed_ms < REVIEW_MS || !keeps_bounds(r))
        return;
    g->reviewed_ms = r->now_ms;
    bool is_short = r->net->growing_n >= HS_DISTANT_CLIENTS_MAX;

    for (uint32_t i = g->n; i-- > 0;) {
        struct conn *c = g->conns[i];
        if (is_short && is_quiet(c) && unlock_buffers(c->fd)) { /* false on an old kernel */
            hs_socket_limit_buffers(c->fd);
            client_socket_release(r, c);
        }
        c->client->moved_bytes = 0;
    }
}

bool client_socket_is_stalled(const struct conn *c)
{
    return queued_bytes(c, SIOCOUTQNSD) > 0;
}

/* The worst case of --explain has a receive buffer for each of maxclients. A stop needs no more
 * input, so backlogs take that memory. */
static bool reserve(struct hs_reactor *r, int64_t bytes)
{
    int64_t limit = (int64_t)NET_TUNE(r, clients_max) * HS_SOCKET_BUFFER_BYTES;

    if (atomic_fetch_add(&r->net->handed_bytes, bytes) + bytes <= limit)
        return true;
    atomic_fetch_sub(&r->net->handed_bytes, bytes);
    return false;
}

void client_socket_hand_over(struct hs_reactor *r, const struct conn *c)
{
    const struct client *cl = c->client;
    int64_t backlog = (int64_t)cl->out.len + cl->deferred.len;

    if ((backlog == 0 && !client_socket_is_stalled(c)) || !reserve(r, hs_min(backlog, HANDED_MAX)))
        return;
    setsockopt(c->fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &(int){HANDED_MAX}, sizeof(int));
    if (cl->buffers == BUFFERS_LOCAL || cl->buffers == BUFFERS_GROWING)
        return;
    setsockopt(c->fd, SOL_SOCKET, SO_SNDBUF, &(int){HANDED_MAX / 2}, sizeof(int));
    unlock_buffers(c->fd);
}
