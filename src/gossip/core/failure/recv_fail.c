/* recv_fail.c - FAIL: a peer has failure reports of a majority about a node.
 */
#include "core_int.h"

void core_recv_fail(struct hs_core *c, uint16_t sender, const struct message *m)
{
    uint16_t ix = core_index_find(c, m->view->frame + HS_HDR_LEN);

    /* A few confirmations must not replace a master. Their sender has yet to learn of the slots. */
    if (c->cold[sender].confirms && !is_slotless(c))
        return;
    if (ix != NIL16 && ix != SELF && !has_flag(c, ix, HS_NODE_FAIL | HS_NODE_HANDSHAKE))
        core_mark_fail(c, ix, sender, 0);
}
