/* identity.c - the state of a node that starts without nodes.conf: its random IDs. */
#include "daemon_int.h"

#include <sys/random.h>

static bool draw_id(char hex[HS_ID_LEN])
{
    static const char digits[] = "0123456789abcdef";
    uint8_t bytes[HS_ID_LEN];
    if (getrandom(bytes, sizeof(bytes), 0) != (ssize_t)sizeof(bytes))
        return false;
    for (int i = 0; i < HS_ID_LEN; i++)
        hex[i] = digits[bytes[i] & 15];
    return true;
}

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
    if (draw_id(self->id.hex) && draw_id(self->shard_id))
        return t;
    hs_topo_destroy(t);
    return NULL;
}
