/* recv_mfstart.c - MFSTART: a replica of this node starts a manual failover, or this node's master
 * asks for a successor. */
#include "cluster/calls.h"

void core_recv_mfstart(struct hs_core *c, struct hs_link l, uint16_t sender)
{
    if (sender == cold_of(c, SELF)->master)
        core_take_over_if_ahead(c);
    if (!i_am_master(c) || cold_of(c, sender)->master != SELF)
        return;
    core_manual_start(c, sender);
    c->manual.replica = sender;
    core_ping_on(c, l, sender); /* tells the replica the offset at which writes paused */
}
