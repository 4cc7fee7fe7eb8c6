/* commands.c - executes administrative commands. Slot commands are in slot_commands.c. */
#include "core_int.h"

/* Applies c->conf to this node's address, names, flags and extensions. */
void core_conf_apply(struct hs_core *c)
{
    const struct hs_core_conf *k = &c->conf;
    struct names *mine = &c->names[SELF];
    uint16_t port = k->tls_cluster ? k->tls_port : k->port;
    uint16_t pport = k->tls_cluster ? k->port : k->tls_port;
    char ip[HS_IP_LEN];

    hs_wire_ip((const uint8_t *)k->announce_ip, ip);
    if (ip[0] == '\0')
        memcpy(ip, core_known_address(c, SELF).ip,
               HS_IP_LEN); /* keep the learned or saved address */
    if (!core_node_address_is(c, SELF, ip, port, pport, k->cport))
        c->mesh.must_refute = true; /* the mesh relays an address only with a new record */
    core_node_address(c, SELF, ip, port, pport, k->cport);
    memcpy(mine->hostname, k->hostname, sizeof(mine->hostname));
    memcpy(mine->nodename, k->nodename, sizeof(mine->nodename));
    memcpy(mine->client_ipv4, k->client_ipv4, sizeof(mine->client_ipv4));
    memcpy(mine->client_ipv6, k->client_ipv6, sizeof(mine->client_ipv6));
    memcpy(mine->zone, k->zone, sizeof(mine->zone));
    mine->client_port = k->client_port;
    mine->client_tls_port = k->client_tls_port;
    core_node_flags(c, SELF, k->replica_no_failover ? HS_NODE_NOFAILOVER : 0,
                    k->replica_no_failover ? 0 : HS_NODE_NOFAILOVER);
    core_ext_build(c);
    if (k->watch_only)
        core_watch_only(c);
    c->hdr_due = true;
    c->state.is_due = true;
    core_want_save(c);
}

static enum hs_cmd_err configure(struct hs_core *c, const struct hs_core_conf *conf)
{
    bool retime = conf->node_timeout_ms != c->conf.node_timeout_ms ||
                  conf->ping_interval_ms != c->conf.ping_interval_ms;
    bool had_ip = c->conf.announce_ip[0] != '\0';
    struct ext names = c->ext;

    if (conf->node_timeout_ms != c->conf.node_timeout_ms)
        core_reports_reset(c);
    if (conf->change_rate != c->conf.change_rate)
        core_budget_convert(c, conf->change_rate);
    c->conf = *conf;
    if (is_fleet(c))
        core_fleet_conf_address(c);
    if (had_ip && c->conf.announce_ip[0] == '\0') {
        core_node_address(c, SELF, "", 0, 0, 0); /* relearn the address from peers */
        c->own_ip_learned = false;
    }
    core_conf_apply(c);
    if (memcmp(&names, &c->ext, sizeof(names)) != 0)
        core_budget_change(c);
    for (uint16_t i = 1; retime && i < c->nodes_hi; i++)
        if (is_used(c, i))
            core_reschedule(c, i);
    return HS_CMD_OK;
}

static enum hs_cmd_err meet(struct hs_core *c, const struct hs_cmd *cmd)
{
    if (cmd->meet.port == 0 || cmd->meet.cport == 0 || !hs_wire_ip_valid(cmd->meet.ip))
        return HS_CMD_ERR_BAD_ADDRESS;
    if (c->nodes_n == c->opts.nodes_max)
        return HS_CMD_ERR_TABLE_FULL;
    if (!cmd->meet.is_automatic && !c->fleet.is_stopping)
        core_life_event(c, LIFE_MEET);
    if (core_is_departing(c))
        return HS_CMD_OK;
    if (!is_fleet(c))
        c->mesh.must_refute = true; /* the peer may have forgotten our present record */
    uint16_t ix =
        core_handshake_start(c, cmd->meet.ip, cmd->meet.port, cmd->meet.cport, HS_NODE_MEET);
    if (ix != NIL16 && cmd->meet.is_automatic)
        edit_past(c, ix)->meet = MEET_SEED;
    return HS_CMD_OK; /* even if a handshake with that address is already running */
}

static enum hs_cmd_err forget(struct hs_core *c, const struct hs_cmd *cmd)
{
    uint16_t ix = core_index_find(c, cmd->id.hex);

    if (ix == NIL16) /* forgetting a blacklisted node again is no error */
        return core_blacklisted(c, cmd->id.hex) ? HS_CMD_OK : HS_CMD_ERR_UNKNOWN_NODE;
    if (ix == SELF)
        return HS_CMD_ERR_FORGET_MYSELF;
    if (ix == cold_of(c, SELF)->master)
        return HS_CMD_ERR_FORGET_MASTER;
    core_blacklist_add(c, cmd->id.hex, (int64_t)c->conf.blacklist_ttl_s * 1000);
    core_note_id(c, HS_NOTE_FORGOTTEN, cmd->id.hex, HS_NIL, c->conf.blacklist_ttl_s);
    core_node_remove(c, ix);
    c->state.is_due = true;
    return HS_CMD_OK;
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

static void saveconfig(struct hs_core *c, const struct hs_cmd *cmd)
{
    if (!core_reply_when_saved(c, cmd->token))
        core_reply(c, cmd->token, HS_CMD_ERR_SAVES_WAITING, 0);
}

/* DEBUG CLUSTERLINK KILL. */
static enum hs_cmd_err kill_link(struct hs_core *c, const struct hs_cmd *cmd)
{
    uint16_t ix = core_index_find(c, cmd->kill_link.id.hex);

    if (ix == NIL16)
        return HS_CMD_ERR_UNKNOWN_NODE;
    if (cmd->kill_link.to && ix != SELF)
        core_close_outbound(c, ix, c->now.mono.ms);
    if (cmd->kill_link.from && ix != SELF)
        core_close_inbound(c, ix);
    return HS_CMD_OK;
}

/* DEBUG DROP-CLUSTER-PACKET-FILTER. Redis repeats a lost PING only on a new link, and keeps the old
 * link while this node sends anything. The end of a filter for PINGs therefore closes that link. */
static void set_filter(struct hs_core *c, int64_t type)
{
    bool dropped_pings = core_is_filtered(c, HS_MSG_PING);

    c->drop.type = type;
    if (!dropped_pings || core_is_filtered(c, HS_MSG_PING))
        return;
    for (uint16_t i = 1; i < c->nodes_hi; i++)
        if (is_used(c, i))
            core_close_inbound(c, i);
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

static void resetstat(struct hs_core *c)
{
    memset(c->sent, 0, sizeof(c->sent));
    memset(c->received, 0, sizeof(c->received));
    core_changed(c);
}

/* Executes the commands that reply immediately, with only a status code. */
static enum hs_cmd_err simple(struct hs_core *c, const struct hs_cmd *cmd)
{
    switch (cmd->type) {
    case HS_CMD_MEET:
        return meet(c, cmd);
    case HS_CMD_FORGET:
        return forget(c, cmd);
    case HS_CMD_REPLICATE:
        return replicate(c, cmd);
    case HS_CMD_SET_CONFIG_EPOCH:
        return set_config_epoch(c, cmd);
    case HS_CMD_CONF:
        return configure(c, cmd->conf);
    case HS_CMD_RESETSTAT:
        resetstat(c);
        return HS_CMD_OK;
    case HS_CMD_FLUSHSLOTS:
        core_slots_clear(c, SELF);
        return HS_CMD_OK;
    case HS_CMD_FAILOVER:
        return core_failover(c, cmd->failover);
    case HS_CMD_OFFSET:
        core_offset(c, cmd->offset);
        return HS_CMD_OK;
    case HS_CMD_RESTORE:
        return core_restore(c);
    case HS_CMD_LEAVE:
        core_fleet_leave(c, cmd->is_stopping);
        return HS_CMD_OK;
    case HS_CMD_RESTART:
        core_fleet_restart(c, (uint32_t)cmd->restart.grace_ms, cmd->restart.leaves_after_grace);
        return HS_CMD_OK;
    case HS_CMD_KEYS:
        core_node_keys(c, SELF, &cmd->keys);
        c->mesh.is_own_due = true;
        core_announce_unsaved(c);
        return HS_CMD_OK;
    case HS_CMD_NO_SEED:
        core_list_no_seed(c);
        return HS_CMD_OK;
    case HS_CMD_SEEDS:
        core_fleet_set_seeds(c, cmd);
        return HS_CMD_OK;
    case HS_CMD_ADDRESS:
        core_fleet_take_address(c, cmd);
        return HS_CMD_OK;
    case HS_CMD_TEST_PORT:
        core_fleet_test_port(c, cmd->test_ip);
        return HS_CMD_OK;
    case HS_CMD_KILL_LINK:
        return kill_link(c, cmd);
    case HS_CMD_SAVE_FAILED:
        core_save_failed(c);
        return HS_CMD_OK;
    case HS_CMD_PUBLISH_WAITS:
    case HS_CMD_BACKLOG:
    case HS_CMD_FLUSH:
        core_tree_command(c, cmd);
        return HS_CMD_OK;
    case HS_CMD_DROP_FILTER:
        set_filter(c, cmd->dropped_type);
        return HS_CMD_OK;
    case HS_CMD_DROP_CLOSES:
        c->drop.closes_link = cmd->closes_link;
        return HS_CMD_OK;
    default: /* run() handles the other commands */
        return HS_CMD_OK;
    }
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
        core_cmd_reset(c, cmd);
        break;
    case HS_CMD_SAVECONFIG:
        saveconfig(c, cmd);
        break;
    case HS_CMD_TAGS_SET:
    case HS_CMD_TAGS_DEL:
        core_cmd_tags(c, cmd);
        break;
    case HS_CMD_FILE_TAGS:
        core_cmd_file_tags(c, cmd->tag_layers);
        break;
    case HS_CMD_SERVICES:
    case HS_CMD_DRAIN:
        core_cmd_services(c, cmd);
        break;
    case HS_CMD_SELF_REPORT:
        if (core_self_report_set(c, cmd->self_report))
            core_announce_unsaved(c);
        break;
    case HS_CMD_DEFINITIONS_ASK:
    case HS_CMD_DEFINITIONS_SEND:
    case HS_CMD_DEFINITIONS_KNOWN:
        core_cmd_definitions(c, cmd);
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
    default:
        core_reply(c, cmd->token, simple(c, cmd), 0);
        break;
    }
}

/* Whether the command can change this node's slots or epoch, which peers must learn promptly. */
static bool is_about_slots(enum hs_cmd_type type)
{
    return type == HS_CMD_ADDSLOTS || type == HS_CMD_DELSLOTS || type == HS_CMD_FLUSHSLOTS ||
           type == HS_CMD_SETSLOT_NODE || type == HS_CMD_BUMPEPOCH;
}

static bool is_for_cluster(enum hs_cmd_type type)
{
    return is_about_slots(type) || type == HS_CMD_SETSLOT_MIGRATING ||
           type == HS_CMD_SETSLOT_IMPORTING || type == HS_CMD_SETSLOT_STABLE ||
           type == HS_CMD_REPLICATE || type == HS_CMD_FAILOVER || type == HS_CMD_SET_CONFIG_EPOCH;
}

void core_command(struct hs_core *c, const struct hs_cmd *cmd)
{
    if (is_fleet(c) && is_for_cluster(cmd->type)) {
        core_reply(c, cmd->token, HS_CMD_ERR_WATCH_ONLY, 0);
        return;
    }
    run(c, cmd);
    if (is_about_slots(cmd->type) && c->hdr_due && c->nodes_n > 1)
        core_announce(c, false);
}
