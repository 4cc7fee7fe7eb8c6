/* identity.c - the state of a node that starts without nodes.conf: its random IDs. */
#include "daemon_int.h"

struct hs_topo *daemon_fresh_topo(void)
{
    struct hs_topo *t = hs_topo_create(1, 0, 0);
    if (t == NULL)
        return NULL;
    struct hs_topo_node *self = &t->nodes[0];
    t->nodes_n = 1;
    self->flags = HS_NODE_MYSELF | HS_NODE_MASTER;
    self->master = HS_TOPO_NONE;
    self->hostname = "";
    self->nodename = "";
    self->client_ipv4 = "";
    self->client_ipv6 = self->zone = "";
    if (hs_hex_random(self->id.hex, HS_ID_LEN) && hs_hex_random(self->shard_id, HS_ID_LEN))
        return t;
    hs_topo_destroy(t);
    return NULL;
}
