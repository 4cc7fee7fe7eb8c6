/* slot_commands.c - CLUSTER ADDSLOTS, DELSLOTS and SETSLOT. */
#include "cluster/calls.h"

/* All arguments are checked, in their order, before anything changes. */
static enum hs_cmd_err check_slots(const struct hs_core *c, const struct hs_cmd *cmd,
                                   uint8_t wanted[HS_SLOTS_BYTES], uint32_t *slot)
{
    bool add = cmd->type == HS_CMD_ADDSLOTS;

    if (add && c->conf.watch_only)
        return HS_CMD_ERR_WATCH_ONLY;
    for (uint32_t i = 0; i < cmd->slots.ranges_n; i++) {
        HS_ASSERT(cmd->slots.ranges[i].first <= cmd->slots.ranges[i].last &&
                  cmd->slots.ranges[i].last < HS_SLOTS);
        for (*slot = cmd->slots.ranges[i].first; *slot <= cmd->slots.ranges[i].last; ++*slot) {
            if (add && c->slots.owner[*slot] != NIL16)
                return HS_CMD_ERR_SLOT_BUSY;
            if (!add && c->slots.owner[*slot] == NIL16)
                return HS_CMD_ERR_SLOT_UNASSIGNED;
            if (hs_slot_test(wanted, *slot))
                return HS_CMD_ERR_SLOT_TWICE;
            hs_slot_set(wanted, *slot);
        }
    }
    return cmd->slots.ranges_bad ? HS_CMD_ERR_BAD_SLOT : HS_CMD_OK;
}

void core_cmd_slots(struct hs_core *c, const struct hs_cmd *cmd)
{
    uint8_t wanted[HS_SLOTS_BYTES] = {0};
    uint32_t slot = 0;
    enum hs_cmd_err err = check_slots(c, cmd, wanted, &slot);

    for (uint32_t s = 0; s < HS_SLOTS && err == HS_CMD_OK; s++) {
        if (hs_slot_test(wanted, s)) {
            if (c->slots.importing[s] != 0)
                core_set_importing(c, s, NIL16);
            core_slot_set(c, s, cmd->type == HS_CMD_ADDSLOTS ? SELF : NIL16);
        }
    }
    core_reply(c, cmd->token, err, slot);
}

static enum hs_cmd_err open_slot(struct hs_core *c, const struct hs_cmd *cmd)
{
    bool migrating = cmd->type == HS_CMD_SETSLOT_MIGRATING;
    uint16_t ix = core_index_find(c, cmd->setslot.id.hex);

    if (migrating && c->slots.owner[cmd->setslot.slot] != SELF)
        return HS_CMD_ERR_NOT_OWNER;
    if (!migrating && c->slots.owner[cmd->setslot.slot] == SELF)
        return HS_CMD_ERR_ALREADY_OWNER;
    if (ix == NIL16)
        return HS_CMD_ERR_DONT_KNOW_NODE;
    if (!has_flag(c, ix, HS_NODE_MASTER))
        return HS_CMD_ERR_TARGET_NOT_MASTER;
    if (!migrating && c->conf.watch_only)
        return HS_CMD_ERR_WATCH_ONLY;
    if (core_is_switching_over(c))
        return HS_CMD_ERR_CUT_OFF; /* before any key moves: a successor does not know the move */
    if (migrating) {
        core_set_migrating(c, cmd->setslot.slot, ix);
    } else {
        core_set_importing(c, cmd->setslot.slot, ix);
        core_handover_ask(c, ix);
    }
    return HS_CMD_OK;
}

/* SETSLOT NODE, which ends a migration on the source or the target. */
static enum hs_cmd_err give_slot(struct hs_core *c, const struct hs_cmd *cmd)
{
    uint16_t ix = core_index_find(c, cmd->setslot.id.hex);
    bool was_mine = c->slots.owner[cmd->setslot.slot] == SELF;
    bool ends_import = ix == SELF && c->slots.importing[cmd->setslot.slot] != 0;

    if (ix == NIL16)
        return HS_CMD_ERR_UNKNOWN_NODE;
    if (!has_flag(c, ix, HS_NODE_MASTER))
        return HS_CMD_ERR_TARGET_NOT_MASTER;
    if (ix == SELF && c->conf.watch_only && !was_mine)
        return HS_CMD_ERR_WATCH_ONLY;
    if (ends_import && core_may_have_successor(c))
        return HS_CMD_ERR_CUT_OFF;
    if (was_mine && core_has_just_replaced(c, ix))
        return HS_CMD_OK; /* the command names this shard by its former master */
    if (c->slots.migrating[cmd->setslot.slot] != 0)
        core_set_migrating(c, cmd->setslot.slot, NIL16);
    if (ends_import)
        core_finish_import(c, cmd->setslot.slot);
    else
        core_slot_set(c, cmd->setslot.slot, ix);
    if (was_mine && ix != SELF && cold_of(c, SELF)->slots_n == 0 && c->conf.allow_replica_migration)
        core_follow(c, ix); /* replicate the node that took this master's last slot */
    return HS_CMD_OK;
}

/* An import must survive a crash before the operator takes the next step. Without the importing
 * mark, SETSLOT NODE takes no new epoch. Without our claim, the source would release a slot that
 * nobody owns. Stock servers also save before they reply. If too many commands wait for the disk,
 * this command does not. */
static void reply_when_saved(struct hs_core *c, const struct hs_cmd *cmd)
{
    if (!core_reply_when_saved(c, cmd->token))
        core_reply(c, cmd->token, HS_CMD_OK, cmd->setslot.slot);
}

void core_cmd_setslot(struct hs_core *c, const struct hs_cmd *cmd)
{
    bool was_importing = cmd->setslot.slot < HS_SLOTS && c->slots.importing[cmd->setslot.slot] != 0;
    enum hs_cmd_err err = HS_CMD_OK;

    if (!i_am_master(c)) {
        err = HS_CMD_ERR_NOT_MASTER;
    } else if (cmd->setslot.slot >= HS_SLOTS) {
        err = HS_CMD_ERR_BAD_SLOT;
    } else if (cmd->type == HS_CMD_SETSLOT_NODE) {
        err = give_slot(c, cmd);
    } else if (cmd->type == HS_CMD_SETSLOT_STABLE) {
        core_set_migrating(c, cmd->setslot.slot, NIL16);
        core_set_importing(c, cmd->setslot.slot, NIL16);
    } else {
        err = open_slot(c, cmd);
    }
    if (err == HS_CMD_OK && (cmd->type == HS_CMD_SETSLOT_IMPORTING ||
                             (was_importing && c->slots.owner[cmd->setslot.slot] == SELF)))
        reply_when_saved(c, cmd);
    else
        core_reply(c, cmd->token, err, cmd->setslot.slot);
}
