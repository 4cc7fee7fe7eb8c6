/* fleet_commands.c - executes a fleet member's commands. It refuses those on slots and roles. */
#include "fleet/fleet_calls.h"

static enum hs_cmd_err configure(struct hs_core *c, const struct hs_core_conf *conf)
{
    bool had_ip = core_conf_take(c, conf);

    core_fleet_conf_address(c);
    core_conf_changed(c, had_ip);
    return HS_CMD_OK;
}

/* Adds a placeholder, which the next review dials (attempts.c). */
static enum hs_cmd_err meet(struct hs_core *c, const struct hs_cmd_meet *m)
{
    enum hs_cmd_err err = core_check_meet(c, m);

    if (err == HS_CMD_OK && !m->is_automatic && !c->fleet.is_stopping)
        core_life_event(c, LIFE_MEET);
    if (err != HS_CMD_OK || core_is_departing(c))
        return err;
    core_handshake_start(c, m->ip, m->port, m->cport, HS_NODE_MEET);
    fleet_review_soon(c);
    return HS_CMD_OK;
}

static void reset(struct hs_core *c, const struct hs_cmd_reset *cmd, uint64_t token)
{
    core_reset_members(c, cmd);
    core_overlay_stop(c);
    core_life_event(c, LIFE_RESET);
    c->fleet.is_reset = true;
    core_fleet_list_reset(c);
    fleet_follow_leave(c);
    core_reset_self(c, cmd, token);
}

static bool can_announce_leave(const struct hs_core *c)
{
    return c->own.life != HS_LIFE_LEFT && fleet_has_working_link(c);
}

static void finish_waiting_reset(struct hs_core *c)
{
    struct waiting_reset *w = &c->fleet.waiting_reset;

    w->is_set = false;
    reset(c, &w->cmd, w->token);
}

/* A member first leaves, or the others would serve its instances until they detect a failure. The
 * reset and its reply wait for that leave, but only while a neighbour can still hear it. */
static void begin_reset(struct hs_core *c, const struct hs_cmd *cmd)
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
void fleet_continue_reset(struct hs_core *c)
{
    if (c->fleet.waiting_reset.is_set && !can_announce_leave(c) &&
        (!c->fleet.is_stopping || c->own.life == HS_LIFE_LEFT))
        finish_waiting_reset(c);
}

static void reply_reports(struct hs_core *c, const struct hs_cmd *cmd)
{
    uint16_t ix = core_index_find(c, cmd->id.hex);
    struct hs_topo_node n = {0};

    if (ix != NIL16)
        core_fleet_show_reports(c, ix, &n);
    core_reply(c, cmd->token, ix == NIL16 ? HS_CMD_ERR_UNKNOWN_NODE : HS_CMD_OK, n.reports_n);
}

/* Returns the members that should get the messages. A member is the only node of its shard. */
static uint32_t publish(struct hs_core *c, const struct hs_cmd *cmd)
{
    if (cmd->publish.sharded || !core_tree_has_readers(c))
        return 0;
    core_tree_publish(c, cmd);
    return c->mesh.overlay_n > c->mesh.down_n ? c->mesh.overlay_n - c->mesh.down_n : 0;
}

/* Returns false for any other command. */
static bool take_order(struct hs_core *c, const struct hs_cmd *cmd)
{
    if (cmd->type == HS_CMD_LEAVE)
        core_fleet_leave(c, cmd->is_stopping);
    else if (cmd->type == HS_CMD_RESTART)
        core_fleet_restart(c, (uint32_t)cmd->restart.grace_ms, cmd->restart.leaves_after_grace);
    else if (cmd->type == HS_CMD_SEEDS)
        core_fleet_set_seeds(c, cmd);
    else if (cmd->type == HS_CMD_ADDRESS)
        core_fleet_take_address(c, cmd);
    else if (cmd->type == HS_CMD_TEST_PORT)
        core_fleet_test_port(c, cmd->test_ip);
    else
        return false;
    return true;
}

void fleet_command(struct hs_core *c, const struct hs_cmd *cmd)
{
    if (cmd->type == HS_CMD_PUBLISH)
        core_reply(c, cmd->token, HS_CMD_OK, publish(c, cmd));
    else if (cmd->type == HS_CMD_MEET)
        core_reply(c, cmd->token, meet(c, &cmd->meet), 0);
    else if (cmd->type == HS_CMD_CONF)
        core_reply(c, cmd->token, configure(c, cmd->conf), 0);
    else if (cmd->type == HS_CMD_RESET)
        begin_reset(c, cmd);
    else if (cmd->type == HS_CMD_COUNT_REPORTS)
        reply_reports(c, cmd);
    else if (take_order(c, cmd))
        core_reply(c, cmd->token, HS_CMD_OK, 0);
    else
        core_common_command(c, cmd);
}
