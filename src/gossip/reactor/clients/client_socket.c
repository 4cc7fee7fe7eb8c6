/* client_socket.c - bounds what the kernel holds for a client.
 *
 * A stalled client must lag in this node's queue, which stores a message once for all clients.
 * Small buffers would limit the rate of a distant client, so a few such clients keep the kernel's
 * sizes.
 */
#include "clients/clients.h"

#include "hearsay/tcp_sample.h"

#include <linux/sockios.h>
#include <sys/ioctl.h>

enum { DISTANT_US = 3000 }; /* the fixed buffers allow about 30 MB/s at this round trip */

static bool takes_distant_place(struct hs_reactor *r, const struct conn *c)
{
    if (hs_tcp_sample_of(c->fd).rtt_us < DISTANT_US)
        return false;
    if (atomic_fetch_add(&r->net->distant_n, 1) < HS_DISTANT_CLIENTS_MAX)
        return true;
    atomic_fetch_sub(&r->net->distant_n, 1);
    count_add(r->counts, COUNT_clients_distant_limited, 1);
    return false;
}

void client_socket_open(struct hs_reactor *r, struct conn *c)
{
    c->client->is_distant = takes_distant_place(r, c);
    (c->client->is_distant ? hs_socket_limit_unsent : hs_socket_limit_buffers)(c->fd);
}

bool client_socket_is_stalled(const struct conn *c)
{
    int unsent_n = 0;

    return ioctl(c->fd, SIOCOUTQNSD, &unsent_n) == 0 && unsent_n > 0;
}
