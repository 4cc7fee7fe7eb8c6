/* recv_publish.c - passes received PUBLISH and PUBLISHSHARD messages to local subscribers. */
#include "cluster/calls.h"

/* Handles a message that came directly from its publisher, not through the broadcast tree. */
void core_recv_publish(struct hs_core *c, const struct message *m)
{
    if (core_tree_is_duplicate(c, m->view))
        return;
    core_act(c, HS_ACT_DELIVER)->deliver.sharded = m->type == HS_MSG_PUBLISHSHARD;
}
