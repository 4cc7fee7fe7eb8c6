/* link_up.c - announces a new link to the owner. */
#include "bus/bus.h"

#include "hearsay/link_facts.h"

#include <errno.h>

void conn_up(struct hs_reactor *r, struct conn *c)
{
    struct hs_conn_up *up = hs_alloc(sizeof(*up));
    uint16_t port;

    if (up == NULL) {
        conn_close(r, c, ENOMEM);
        return;
    }
    conn_set_setup(c, SETUP_NONE, SETUP_ANNOUNCED);
    up->outbound = c->outbound;
    up->dial = c->dial;
    conn_address(c->fd, true, up->peer_ip, sizeof(up->peer_ip), &port);
    conn_address(c->fd, false, up->local_ip, sizeof(up->local_ip), &port);
    struct hs_in in = {.kind = HS_IN_UP, .up.conn = conn_id(r, c), .up.about = up};
    hs_links_open(r->net->conf.links, in.up.conn.ix, in.up.conn.gen, c->fd);
    to_owner(r, &in);
    if (!c->outbound)
        list_append(r, &r->silent, c);
    if (c->recv == RECV_IDLE) /* a TLS handshake may have left a receive armed */
        conn_set_run(r, c, RUN_REARM);
}
