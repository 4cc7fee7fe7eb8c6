/* own_commands.c - a single-entry mailbox for internal commands from any thread.
 *
 * The sender does not wait. The result appears in the snapshot.
 */
#include "owner_int.h"

enum { FREE, WRITTEN_TO, GIVEN };

bool hs_owner_order(struct hs_owner *o, const struct hs_cmd *cmd)
{
    int expected = FREE;
    HS_ASSERT(cmd->token == 0);
    if (!atomic_compare_exchange_strong(&o->order_state, &expected, WRITTEN_TO))
        return false;
    o->order = *cmd;
    atomic_store(&o->order_state, GIVEN);
    hs_wake_post(o->wake);
    return true;
}

bool owner_order_waits(struct hs_owner *o)
{
    return atomic_load(&o->order_state) == GIVEN;
}

void owner_order_take(struct hs_owner *o)
{
    if (o->order.type == HS_CMD_SERVICES)
        hs_topo_builder_announce(o->builder, o->now.mono, o->order.offer);
    else
        owner_step(o, &(struct hs_event){.type = HS_EV_COMMAND, .cmd = &o->order});
    atomic_store(&o->order_state, FREE);
}

uint32_t hs_owner_leaves(const struct hs_owner *o)
{
    return atomic_load(&o->leaves_n);
}
