/* reset.c - CLUSTER RESET: the node forgets all other nodes and its slots.
 *
 * A fleet member first leaves, or the others would serve its instances until they detect a failure.
 * The reset and its reply wait for that leave, but only while a neighbour can still hear it.
 */
#include "core_int.h"

/* CLUSTER RESET forgets all nodes and slots, and leaves the shard. A master with its former shard
 * ID would look like that shard's successor. HARD also changes the ID and zeroes the epochs. */
static void reset(struct hs_core *c, const struct hs_cmd_reset *cmd, uint64_t token)
{
    if (!i_am_master(c))
        core_become_master(c);
    c->manual.end_at = 0;
    core_comparison_end(c);
    core_close_slots(c);
    for (uint32_t s = 0; s < HS_SLOTS; s++)
        core_slot_set(c, s, NIL16);
    for (uint16_t i = 1; i < c->nodes_hi; i++)
        if (is_used(c, i))
            core_node_remove(c, i);
    for (uint32_t i = 0; i < c->opts.links_max && cmd->hard; i++)
        if (c->links[i].up) /* peers associate these links with the old node ID */
            core_close(c, (struct hs_link){i, c->links[i].gen});
    core_mesh_stop(c);
    core_life_event(c, LIFE_RESET);
    c->fleet.is_reset = true;
    c->contacts.n = 0;
    if (is_fleet(c)) {
        core_fleet_list_reset(c);
        fleet_follow_leave(c);
    } else {
        core_list_reset(c, false);
    }
    c->blacklist.n = c->blacklist.ping_ix = 0;
    c->failed_handshakes_n = 0;
    if (cmd->hard) {
        c->current_epoch = 0;
        c->sent_epoch = 0;
        c->vote.last_epoch = 0;
        c->election = (struct election){0};
        edit_cold(c, SELF)->config_epoch = 0;
        core_node_rename(c, SELF, (const uint8_t *)cmd->id.hex);
    }
    core_set_shard(c, SELF, cmd->shard_id);
    core_node_flags(c, SELF, 0, HS_NODE_MIGRATE_TO);
    core_hdr_build(c);
    c->state.is_due = true;
    core_want_sync(c);
    core_reply(c, token, HS_CMD_OK, 0);
}

static bool can_announce_leave(const struct hs_core *c)
{
    return is_fleet(c) && c->own.life != HS_LIFE_LEFT && fleet_has_working_link(c);
}

static void finish_waiting_reset(struct hs_core *c)
{
    struct waiting_reset *w = &c->fleet.waiting_reset;

    w->is_set = false;
    reset(c, &w->cmd, w->token);
}

void core_cmd_reset(struct hs_core *c, const struct hs_cmd *cmd)
{
    if (c->fleet.waiting_reset.is_set)
        finish_waiting_reset(c);
    if (!can_announce_leave(c)) {
        reset(c, &cmd->reset, cmd->token);
        return;
    }
    c->fleet.waiting_reset = (struct waiting_reset){cmd->reset, cmd->token, true};
    core_fleet_leave(c, false);
}

/* A stopping process waits for the end of its leave, so a reset must not cut that leave short. */
void core_reset_step_end(struct hs_core *c)
{
    if (c->fleet.waiting_reset.is_set && !can_announce_leave(c) &&
        (!c->fleet.is_stopping || c->own.life == HS_LIFE_LEFT))
        finish_waiting_reset(c);
}
