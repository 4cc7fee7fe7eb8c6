/* cluster_commands.c - executes a cluster node's commands. Slot commands are in slot_commands.c. */
#include "cluster/calls.h"

static enum hs_cmd_err configure(struct hs_core *c, const struct hs_core_conf *conf)
{
    bool retime = conf->node_timeout_ms != c->conf.node_timeout_ms ||
                  conf->ping_interval_ms != c->conf.ping_interval_ms;

    if (conf->node_timeout_ms != c->conf.node_timeout_ms)
        core_reports_reset(c);
    core_conf_changed(c, core_conf_take(c, conf));
    if (conf->watch_only)
        core_watch_only(c);
    for (uint16_t i = 1; retime && i < c->nodes_hi; i++)
        if (is_used(c, i))
            core_reschedule(c, i);
    return HS_CMD_OK;
}

static enum hs_cmd_err meet(struct hs_core *c, const struct hs_cmd_meet *m)
{
    enum hs_cmd_err err = core_check_meet(c, m);

    if (err == HS_CMD_OK && !m->is_automatic)
        cluster_keep_out(c, false);
    if (err != HS_CMD_OK || core_is_departing(c))
        return err;
    c->mesh.must_refute = true; /* the peer may have forgotten our present record */
    uint16_t ix = core_handshake_start(c, m->ip, m->port, m->cport, HS_NODE_MEET);

    if (ix != NIL16 && m->is_automatic)
        edit_past(c, ix)->meet = MEET_SEED;
    return HS_CMD_OK; /* even if a handshake with that address is already running */
}

static void reset(struct hs_core *c, const struct hs_cmd *cmd)
{
    if (!i_am_master(c))
        core_become_master(c);
    c->manual.end_at = 0;
    core_comparison_end(c);
    core_close_slots(c);
    for (uint32_t s = 0; s < HS_SLOTS; s++)
        core_slot_set(c, s, NIL16);
    core_reset_members(c, &cmd->reset);
    core_mesh_stop(c);
    cluster_keep_out(c, true);
    core_list_reset(c, false);
    core_reset_self(c, &cmd->reset, cmd->token);
}

static enum hs_cmd_err replicate(struct hs_core *c, const struct hs_cmd *cmd)
{
    uint16_t ix = core_index_find(c, cmd->id.hex);

    if (ix == NIL16)
        return HS_CMD_ERR_UNKNOWN_NODE;
    if (ix == SELF)
        return HS_CMD_ERR_REPLICATE_MYSELF;
    if (!has_flag(c, ix, HS_NODE_MASTER))
        return HS_CMD_ERR_REPLICATE_REPLICA;
    if (c->conf.watch_only)
        return HS_CMD_ERR_WATCH_ONLY;
    if (i_am_master(c) && cold_of(c, SELF)->slots_n > 0)
        return HS_CMD_ERR_NOT_EMPTY;
    if (cold_of(c, SELF)->master != ix)
        core_follow(c, ix);
    return HS_CMD_OK;
}

static enum hs_cmd_err set_config_epoch(struct hs_core *c, const struct hs_cmd *cmd)
{
    if (c->nodes_n > 1)
        return HS_CMD_ERR_EPOCH_KNOWN_NODES;
    if (cold_of(c, SELF)->config_epoch != 0)
        return HS_CMD_ERR_EPOCH_SET;
    core_node_epoch(c, SELF, (uint64_t)cmd->epoch);
    core_want_sync(c);
    return HS_CMD_OK;
}

static void reply_reports(struct hs_core *c, const struct hs_cmd *cmd)
{
    uint16_t ix = core_index_find(c, cmd->id.hex);

    if (ix == NIL16)
        core_reply(c, cmd->token, HS_CMD_ERR_UNKNOWN_NODE, 0);
    else
        core_reply(c, cmd->token, HS_CMD_OK, core_reports_n(c, ix));
}

static void bumpepoch(struct hs_core *c, const struct hs_cmd *cmd)
{
    bool changed = core_epoch_bump(c);

    core_reply(c, cmd->token, changed ? HS_CMD_OK : HS_CMD_ERR_STILL,
               (int64_t)cold_of(c, SELF)->config_epoch);
}

static void run(struct hs_core *c, const struct hs_cmd *cmd)
{
    switch (cmd->type) {
    case HS_CMD_ADDSLOTS:
    case HS_CMD_DELSLOTS:
        core_cmd_slots(c, cmd);
        break;
    case HS_CMD_SETSLOT_MIGRATING:
    case HS_CMD_SETSLOT_IMPORTING:
    case HS_CMD_SETSLOT_NODE:
    case HS_CMD_SETSLOT_STABLE:
        core_cmd_setslot(c, cmd);
        break;
    case HS_CMD_RESET:
        reset(c, cmd);
        break;
    case HS_CMD_COUNT_REPORTS:
        reply_reports(c, cmd);
        break;
    case HS_CMD_BUMPEPOCH:
        bumpepoch(c, cmd);
        break;
    case HS_CMD_PUBLISH:
        core_reply(c, cmd->token, HS_CMD_OK, core_publish(c, cmd));
        break;
    case HS_CMD_MEET:
        core_reply(c, cmd->token, meet(c, &cmd->meet), 0);
        break;
    case HS_CMD_REPLICATE:
        core_reply(c, cmd->token, replicate(c, cmd), 0);
        break;
    case HS_CMD_SET_CONFIG_EPOCH:
        core_reply(c, cmd->token, set_config_epoch(c, cmd), 0);
        break;
    case HS_CMD_CONF:
        core_reply(c, cmd->token, configure(c, cmd->conf), 0);
        break;
    case HS_CMD_FAILOVER:
        core_reply(c, cmd->token, core_failover(c, cmd->failover), 0);
        break;
    case HS_CMD_RESTORE:
        core_reply(c, cmd->token, core_restore(c), 0);
        break;
    case HS_CMD_FLUSHSLOTS:
        core_slots_clear(c, SELF);
        core_reply(c, cmd->token, HS_CMD_OK, 0);
        break;
    case HS_CMD_OFFSET:
        core_offset(c, cmd->offset);
        core_reply(c, cmd->token, HS_CMD_OK, 0);
        break;
    case HS_CMD_NO_SEED:
        core_list_no_seed(c);
        core_reply(c, cmd->token, HS_CMD_OK, 0);
        break;
    default:
        core_common_command(c, cmd);
        break;
    }
}

/* Whether the command can change this node's slots or epoch, which peers must learn promptly. */
static bool is_about_slots(enum hs_cmd_type type)
{
    return type == HS_CMD_ADDSLOTS || type == HS_CMD_DELSLOTS || type == HS_CMD_FLUSHSLOTS ||
           type == HS_CMD_SETSLOT_NODE || type == HS_CMD_BUMPEPOCH;
}

void cluster_command(struct hs_core *c, const struct hs_cmd *cmd)
{
    run(c, cmd);
    if (is_about_slots(cmd->type) && c->hdr_due && c->nodes_n > 1)
        core_announce(c, false);
}
