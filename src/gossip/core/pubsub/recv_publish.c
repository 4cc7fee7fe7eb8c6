/* recv_publish.c - PUBLISH and PUBLISHSHARD: a message for our subscribers.
 */
#include "core_int.h"

/* Never forwarded: the publisher's node sends it to everybody itself. */
void core_recv_publish(struct hs_core *c, uint16_t sender, const struct message *m)
{
    if (core_mesh_is_duplicate(c, sender, m->view))
        return;
    struct hs_action *a = core_act(c, HS_ACT_DELIVER);

    a->node = sender;
    a->sharded = m->type == HS_MSG_PUBLISHSHARD;
}
