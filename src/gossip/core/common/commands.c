/* commands.c - the commands that both protocols execute alike. */
#include "common/common.h"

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
    c->hdr_due = true;
    c->state.is_due = true;
    core_want_save(c);
}

/* The first half of HS_CMD_CONF. Returns whether the old settings announced an address. */
bool core_conf_take(struct hs_core *c, const struct hs_core_conf *conf)
{
    bool had_ip = c->conf.announce_ip[0] != '\0';

    if (conf->change_rate != c->conf.change_rate)
        core_budget_convert(c, conf->change_rate);
    c->conf = *conf;
    return had_ip;
}

void core_conf_changed(struct hs_core *c, bool had_ip)
{
    struct ext names = c->ext;

    if (had_ip && c->conf.announce_ip[0] == '\0') {
        core_node_address(c, SELF, "", 0, 0, 0); /* relearn the address from peers */
        c->own_ip_learned = false;
    }
    core_conf_apply(c);
    if (memcmp(&names, &c->ext, sizeof(names)) != 0)
        core_budget_change(c);
}

enum hs_cmd_err core_check_meet(const struct hs_core *c, const struct hs_cmd_meet *meet)
{
    if (meet->port == 0 || meet->cport == 0 || !hs_wire_ip_valid(meet->ip))
        return HS_CMD_ERR_BAD_ADDRESS;
    return c->nodes_n == c->opts.nodes_max ? HS_CMD_ERR_TABLE_FULL : HS_CMD_OK;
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
    case HS_CMD_FORGET:
        return forget(c, cmd);
    case HS_CMD_RESETSTAT:
        resetstat(c);
        return HS_CMD_OK;
    case HS_CMD_KEYS:
        core_node_keys(c, SELF, &cmd->keys);
        c->mesh.is_own_due = true;
        c->above->own_changed(c, false);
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
    default: /* a command of the other protocol */
        return HS_CMD_ERR_WATCH_ONLY;
    }
}

void core_common_command(struct hs_core *c, const struct hs_cmd *cmd)
{
    switch (cmd->type) {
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
            c->above->own_changed(c, false);
        break;
    case HS_CMD_DEFINITIONS_ASK:
    case HS_CMD_DEFINITIONS_SEND:
    case HS_CMD_DEFINITIONS_KNOWN:
        core_cmd_definitions(c, cmd);
        break;
    default:
        core_reply(c, cmd->token, simple(c, cmd), 0);
        break;
    }
}
