/* recv_fail.c - FAIL: a peer announces that a quorum has reported a node as failing. */
#include "cluster/calls.h"

void core_recv_fail(struct hs_core *c, uint16_t sender, const struct message *m)
{
    uint16_t ix = core_index_find(c, m->view->frame + HS_HDR_LEN);

    /* The sender used the smaller quorum of a slotless cluster, which must not start a failover. */
    if (cold_of(c, sender)->confirms && !is_slotless(c))
        return;
    if (ix != NIL16 && ix != SELF && !has_flag(c, ix, HS_NODE_FAIL | HS_NODE_HANDSHAKE))
        core_mark_fail(c, ix, sender, 0);
}
