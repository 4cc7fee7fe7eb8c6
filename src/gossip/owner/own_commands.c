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

void hs_owner_order_conf(struct hs_owner *o, struct hs_request *req)
{
    HS_ASSERT(!hs_owner_has_conf_order(o));
    atomic_store(&o->conf_order, req);
    hs_wake_post(o->wake);
}

bool hs_owner_has_conf_order(const struct hs_owner *o)
{
    return atomic_load(&o->conf_order) != NULL;
}

bool owner_order_waits(struct hs_owner *o)
{
    return atomic_load(&o->order_state) == GIVEN || hs_owner_has_conf_order(o);
}

void owner_order_take(struct hs_owner *o)
{
    if (hs_owner_has_conf_order(o)) {
        owner_adopt_conf(o, atomic_load(&o->conf_order));
        o->answers_show = o->has_taken_conf_order = true;
        return;
    }
    if (o->order.type == HS_CMD_SERVICES)
        hs_fetcher_announce(o->fetcher, o->now.mono, o->order.offer);
    else
        owner_step(o, &(struct hs_event){.type = HS_EV_COMMAND, .cmd = &o->order});
    atomic_store(&o->order_state, FREE);
}

void owner_order_finish(struct hs_owner *o)
{
    if (o->has_taken_conf_order)
        atomic_store(&o->conf_order, NULL);
    o->has_taken_conf_order = false;
}

uint32_t hs_owner_leaves(const struct hs_owner *o)
{
    return atomic_load(&o->leaves_n);
}
