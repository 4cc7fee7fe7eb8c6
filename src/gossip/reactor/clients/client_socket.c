/* client_socket.c - the output that the kernel holds for a client.
 *
 * A stalled client must lag in this node's queue, which stores a message once for all clients, so
 * its socket takes little output (hs_socket_limit_client()). A stop lifts that bound, because only
 * the kernel can deliver a backlog after the exit.
 */
#include "clients/clients.h"

#include <linux/sockios.h>
#include <sys/ioctl.h>

enum { HANDED_MAX = 4 << 20 }; /* the kernel's default limit in tcp_wmem */

bool client_socket_is_stalled(const struct conn *c)
{
    int n = 0;

    return ioctl(c->fd, SIOCOUTQNSD, &n) == 0 && n > 0;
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

    if ((backlog > 0 || client_socket_is_stalled(c)) && reserve(r, hs_min(backlog, HANDED_MAX)))
        hs_socket_widen_output(c->fd, HANDED_MAX);
}
