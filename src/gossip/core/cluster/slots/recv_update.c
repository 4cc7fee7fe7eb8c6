/* recv_update.c - UPDATE: a newer slot claim, sent by a third node.
 */
#include "cluster/calls.h"

/* Unlike Redis, ignores an UPDATE about this node, so that no peer can set its slots or epoch. */
void core_recv_update(struct hs_core *c, uint16_t sender, const struct message *m)
{
    uint64_t epoch = core_read_epoch(m->view->frame + HS_HDR_LEN);
    uint16_t ix = core_index_find(c, m->view->frame + HS_HDR_LEN + 8);

    (void)sender;
    if (ix == NIL16 || ix == SELF || has_flag(c, ix, HS_NODE_HANDSHAKE) ||
        epoch <= cold_of(c, ix)->config_epoch)
        return;
    if (!has_flag(c, ix, HS_NODE_MASTER))
        core_node_become_master(c, ix);
    core_node_epoch(c, ix, epoch);
    core_claim(c, ix, epoch, m->view->frame + HS_HDR_LEN + 8 + HS_ID_LEN);
}
