/* join_forget.c - a guard removes agents that stay silent from the guards' cluster.
 *
 * Every replaced pod leaves an agent's ID behind. The removal spreads by gossip, so a guard removes
 * only a member that has itself said that it is no guard: anything else could shrink the quorum.
 * An agent that comes back joins again.
 */
#include "join_int.h"

enum { GONE_TIMEOUTS = 3 }; /* node timeouts after the first suspicion, which takes one more */

static bool is_gone(const struct hs_topo_node *n, int64_t since_ms)
{
    return (n->flags & (HS_NODE_PFAIL | HS_NODE_FAIL | HS_NODE_NOADDR)) != 0 &&
           n->pfail_ms < since_ms && n->pong_received_ms < since_ms;
}

uint32_t join_find_gone(const struct daemon *d, struct hs_node_id out[JOIN_GONE_MAX])
{
    uint32_t n = 0;
    const struct hs_published *view = hs_snapshot_begin(d->snapshot, d->join_reader);
    const struct hs_topo *t = view->topo;
    int64_t since_ms = t->taken_ms - (int64_t)GONE_TIMEOUTS * view->conf.node_timeout_ms;
    for (uint32_t i = 1; i < t->nodes_n && n < JOIN_GONE_MAX; i++)
        if (is_gone(&t->nodes[i], since_ms) && daemon_may_forget(d, &t->nodes[i].id))
            out[n++] = t->nodes[i].id;
    hs_snapshot_end(d->snapshot, d->join_reader);
    return n;
}
