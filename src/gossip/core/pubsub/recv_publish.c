/* recv_publish.c - PUBLISH and PUBLISHSHARD: a message for our subscribers.
 */
#include "core_int.h"

/* The publisher's node has sent this copy to us directly. */
void core_recv_publish(struct hs_core *c, uint16_t sender, const struct message *m)
{
    if (core_tree_is_duplicate(c, sender, m->view))
        return;
    struct hs_action *a = core_act(c, HS_ACT_DELIVER);

    a->node = sender;
    a->sharded = m->type == HS_MSG_PUBLISHSHARD;
}
