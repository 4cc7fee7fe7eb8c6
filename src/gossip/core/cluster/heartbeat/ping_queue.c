/* ping_queue.c - extra PINGs, sent in the next tick regardless of the ping interval. */
#include "cluster/calls.h"

enum { DISCOVERY_PINGS_MAX = 128 }; /* a token bucket that refills at one per second */

bool core_can_ping_node(const struct hs_core *c, uint16_t ix)
{
    return ix != SELF && cold_of(c, ix)->link_state == LINK_UP && c->hot[ix].ping_sent == 0 &&
           !has_flag(c, ix, HS_NODE_HANDSHAKE) && !is_overlay(c, ix);
}

/* Pings a random node for its gossip, because a peer's member list differs. The rate is limited,
 * because the difference can be permanent. */
void core_discover_members(struct hs_core *c)
{
    uint16_t ix = c->cache.nodes[hs_prng_below(&c->prng, c->nodes_n)];

    if (c->ping_queue.n == 0 && c->ping_queue.discovery_n < DISCOVERY_PINGS_MAX &&
        core_can_ping_node(c, ix)) {
        c->ping_queue.discovery_n++;
        core_queue_ping(c, ix, 1);
    }
}
