/* cluster_write.c - CLUSTER subcommands that change something but slots.
 *
 * The arguments are checked here as far as they can be without the state; the
 * owner decides the rest, and its verdict becomes the stock server's words. */
#include "commands_int.h"

#include <inttypes.h>

/* What the owner said, as an error; text is the argument in question. */
static void put_verdict(struct session *s, const struct commands_request *r)
{
    long long number = (long long)r->base.number;
    switch (r->base.err) {
    case HS_CMD_ERR_SLOT_BUSY:
        commands_error(s, "ERR Slot %lld is already busy", number);
        return;
    case HS_CMD_ERR_SLOT_UNASSIGNED:
        commands_error(s, "ERR Slot %lld is already unassigned", number);
        return;
    case HS_CMD_ERR_SLOT_TWICE:
        commands_error(s, "ERR Slot %lld specified multiple times", number);
        return;
    case HS_CMD_ERR_NOT_OWNER:
        commands_error(s, "ERR I'm not the owner of hash slot %lld", number);
        return;
    case HS_CMD_ERR_ALREADY_OWNER:
        commands_error(s, "ERR I'm already the owner of hash slot %lld", number);
        return;
    case HS_CMD_ERR_BAD_SLOT: /* text is the whole sentence if it is not the usual one */
        commands_error(s, "ERR %s", r->text[0] != '\0' ? r->text : "Invalid or out of range slot");
        return;
    case HS_CMD_ERR_UNKNOWN_NODE:
        commands_error(s, "ERR Unknown node %s", r->text);
        return;
    case HS_CMD_ERR_DONT_KNOW_NODE:
        commands_error(s, "ERR I don't know about node %s", r->text);
        return;
    case HS_CMD_ERR_BAD_ADDRESS:
        commands_error(s, "ERR Invalid node address specified: %s", r->text);
        return;
    case HS_CMD_ERR_CUT_OFF: /* Valkey's word for it */
        commands_error(s,
                       "NOREPLICAS This master cannot move slots now, because a replica is taking "
                       "over or may have replaced it. Retry at the shard's current master when "
                       "cluster_state is ok");
        return;
    default:
        break;
    }
    static const char *const texts[] = {
        [HS_CMD_ERR_TARGET_NOT_MASTER] = "Target node is not a master",
        [HS_CMD_ERR_NOT_MASTER] = "Please use SETSLOT only with masters.",
        [HS_CMD_ERR_FORGET_MYSELF] = "I tried hard but I can't forget myself...",
        [HS_CMD_ERR_FORGET_MASTER] = "Can't forget my master!",
        [HS_CMD_ERR_REPLICATE_MYSELF] = "Can't replicate myself",
        [HS_CMD_ERR_REPLICATE_REPLICA] = "I can only replicate a master, not a replica.",
        [HS_CMD_ERR_NOT_EMPTY] =
            "To set a master the node must be empty and without assigned slots.",
        [HS_CMD_ERR_WATCH_ONLY] =
            "This node only watches (cluster-watch-only): it takes no slots and no master",
        [HS_CMD_ERR_EPOCH_KNOWN_NODES] =
            ("The user can assign a config epoch only when the node does not know any "
             "other node."),
        [HS_CMD_ERR_EPOCH_SET] = "Node config epoch is already non-zero",
        [HS_CMD_ERR_FAILOVER_ON_MASTER] = "You should send CLUSTER FAILOVER to a replica",
        [HS_CMD_ERR_MASTER_UNKNOWN] = "I'm a replica but my master is unknown to me",
        [HS_CMD_ERR_NO_VOTERS] =
            "No master has slots, so no node can vote: use CLUSTER FAILOVER TAKEOVER",
        [HS_CMD_ERR_MASTER_DOWN] = "Master is down or failed, please use CLUSTER FAILOVER FORCE",
        [HS_CMD_ERR_SAVES_WAITING] = "Too many SAVECONFIG commands are waiting for the disk",
        [HS_CMD_ERR_NOT_SAVED] =
            "error saving the cluster node config: see hearsay_save_error in INFO persistence",
        [HS_CMD_ERR_TABLE_FULL] =
            "The table of nodes is full: FORGET what is gone, or raise cluster-nodes-max",
    };
    bool known = r->base.err < sizeof(texts) / sizeof(texts[0]) && texts[r->base.err] != NULL;
    commands_error(s, "ERR %s", known ? texts[r->base.err] : "The command was refused");
}

static void answer_ok(struct hs_resp_sink *out, struct session *s, struct commands_request *r)
{
    if (r->base.err == HS_CMD_OK)
        hs_resp_simple(out, "OK");
    else
        put_verdict(s, r);
}

static void answer_number(struct hs_resp_sink *out, struct session *s, struct commands_request *r)
{
    if (r->base.err == HS_CMD_OK)
        hs_resp_int(out, r->base.number);
    else
        put_verdict(s, r);
}

static void answer_bump(struct hs_resp_sink *out, struct session *s, struct commands_request *r)
{
    char text[64];
    if (r->base.err != HS_CMD_OK && r->base.err != HS_CMD_ERR_STILL) {
        put_verdict(s, r);
        return;
    }
    snprintf(text, sizeof(text), "%s %" PRId64, r->base.err == HS_CMD_OK ? "BUMPED" : "STILL",
             r->base.number);
    hs_resp_simple(out, text);
}

struct commands_request *commands_cluster_command(struct call *c, enum hs_cmd_type type)
{
    struct commands_request *r = commands_request_new(c, HS_REQ_COMMAND);
    if (r != NULL) {
        r->base.cmd.type = type;
        r->answer = answer_ok;
    }
    return r;
}

/* An argument that is no id names no node: ids have no capital letters. */
void commands_cluster_take_id(struct commands_request *r, struct hs_node_id *id,
                              const struct hs_arg *a)
{
    memset(id->hex, 'X', HS_ID_LEN);
    if (a->n == HS_ID_LEN)
        memcpy(id->hex, a->p, HS_ID_LEN);
    commands_arg_text(a, r->text, sizeof(r->text));
}

static struct commands_request *command_about(struct call *c, enum hs_cmd_type type,
                                              const struct hs_arg *id)
{
    struct commands_request *r = commands_cluster_command(c, type);
    if (r != NULL)
        commands_cluster_take_id(r, &r->base.cmd.id, id);
    return r;
}

bool commands_refused_to_watcher(struct call *c, const char *instead)
{
    if (!hs_conf_watches_only(&c->view->conf))
        return false;
    commands_error(c->s, "ERR This node only watches the cluster and keeps no data (%s): %s",
                   c->view->conf.watch_only             ? "cluster-watch-only yes"
                   : c->view->conf.guard != HS_GUARD_NO ? "it is a guard"
                                                        : "it is a monitor",
                   instead);
    return true;
}

static bool is_port(int64_t v)
{
    return v > 0 && v <= UINT16_MAX;
}

void commands_cluster_meet(struct call *c)
{
    char word[64];
    char ip[HS_IP_LEN];
    int64_t port;
    int64_t cport;
    if (c->argc > 5) {
        commands_sub_syntax(c);
        return;
    }
    if (!commands_arg_int(&c->argv[3], &port)) {
        commands_error(c->s, "ERR Invalid base port specified: %s",
                       commands_arg_text(&c->argv[3], word, sizeof(word)));
        return;
    }
    cport = is_port(port) ? port + HS_BUS_PORT_OFFSET : 0;
    if (c->argc == 5 && !commands_arg_int(&c->argv[4], &cport)) {
        commands_error(c->s, "ERR Invalid bus port specified: %s",
                       commands_arg_text(&c->argv[4], word, sizeof(word)));
        return;
    }
    commands_arg_text(&c->argv[2], ip, sizeof(ip));
    if (c->argv[2].n >= sizeof(ip) || !hs_wire_ip_valid(ip) || !is_port(port) || !is_port(cport)) {
        char host[300];
        commands_error(c->s, "ERR Invalid node address specified: %s:%s",
                       commands_arg_text(&c->argv[2], host, sizeof(host)),
                       commands_arg_text(&c->argv[3], word, sizeof(word)));
        return;
    }
    struct commands_request *r = commands_cluster_command(c, HS_CMD_MEET);
    if (r == NULL)
        return;
    memcpy(r->base.cmd.meet.ip, ip, sizeof(ip));
    r->base.cmd.meet.port = (uint16_t)port;
    r->base.cmd.meet.cport = (uint16_t)cport;
    snprintf(r->text, sizeof(r->text), "%s:%u", ip, (unsigned)port);
}

void commands_cluster_forget(struct call *c)
{
    command_about(c, HS_CMD_FORGET, &c->argv[2]);
}

void commands_cluster_replicate(struct call *c)
{
    if (!commands_refused_to_watcher(c, "make a node with data a replica"))
        command_about(c, HS_CMD_REPLICATE, &c->argv[2]);
}

void commands_cluster_count_reports(struct call *c)
{
    struct commands_request *r = command_about(c, HS_CMD_COUNT_REPORTS, &c->argv[2]);
    if (r != NULL)
        r->answer = answer_number;
}

void commands_cluster_failover(struct call *c)
{
    enum hs_failover how = HS_FAILOVER_DEFAULT;
    if (c->argc > 3) {
        commands_sub_syntax(c);
        return;
    }
    if (c->argc == 3 && commands_arg_is(&c->argv[2], "force")) {
        how = HS_FAILOVER_FORCE;
    } else if (c->argc == 3 && commands_arg_is(&c->argv[2], "takeover")) {
        how = HS_FAILOVER_TAKEOVER;
    } else if (c->argc == 3) {
        commands_syntax(c);
        return;
    }
    struct commands_request *r = commands_cluster_command(c, HS_CMD_FAILOVER);
    if (r != NULL)
        r->base.cmd.failover = how;
}

void commands_cluster_reset(struct call *c)
{
    bool hard = c->argc == 3 && commands_arg_is(&c->argv[2], "hard");
    if (c->argc > 3) {
        commands_sub_syntax(c);
        return;
    }
    if (c->argc == 3 && !hard && !commands_arg_is(&c->argv[2], "soft")) {
        commands_syntax(c);
        return;
    }
    struct hs_node_id id;
    char shard_id[HS_ID_LEN];
    if (!hs_hex_random(id.hex, HS_ID_LEN) || !hs_hex_random(shard_id, HS_ID_LEN)) {
        commands_error(c->s, "ERR cannot get random bytes for a new node ID");
        return;
    }
    struct commands_request *r = commands_cluster_command(c, HS_CMD_RESET);
    if (r == NULL)
        return;
    r->base.cmd.reset.hard = hard;
    r->base.cmd.reset.id = id;
    memcpy(r->base.cmd.reset.shard_id, shard_id, HS_ID_LEN);
}

void commands_cluster_saveconfig(struct call *c)
{
    commands_cluster_command(c, HS_CMD_SAVECONFIG);
}

void commands_cluster_set_config_epoch(struct call *c)
{
    int64_t epoch;
    if (!commands_call_int(c, &c->argv[2], &epoch))
        return;
    if (epoch < 0) {
        commands_error(c->s, "ERR Invalid config epoch specified: %" PRId64, epoch);
        return;
    }
    struct commands_request *r = commands_cluster_command(c, HS_CMD_SET_CONFIG_EPOCH);
    if (r != NULL)
        r->base.cmd.epoch = epoch;
}

void commands_cluster_bumpepoch(struct call *c)
{
    struct commands_request *r = commands_cluster_command(c, HS_CMD_BUMPEPOCH);
    if (r != NULL)
        r->answer = answer_bump;
}
