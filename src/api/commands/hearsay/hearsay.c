/* hearsay.c - HEARSAY: what stock servers do not have. */
#include "commands_int.h"
#include "report.h"

/* The store that this node speaks for tells how far it has replicated, so that
 * among replicas the one with the freshest data is elected first. */
void commands_hearsay_offset(struct call *c)
{
    int64_t offset;
    if (!commands_call_int(c, &c->argv[2], &offset))
        return;
    if (offset < 0) {
        commands_error(c->s, "ERR the replication offset must not be negative");
        return;
    }
    struct commands_request *r = commands_request_new(c, HS_REQ_COMMAND);
    if (r == NULL)
        return;
    r->base.cmd.type = HS_CMD_OFFSET;
    r->base.cmd.offset = offset;
    r->answer = commands_answer_ok;
}

static void answer_restore(struct hs_resp_sink *out, struct session *s, struct commands_request *r)
{
    if (r->base.err == HS_CMD_OK)
        hs_resp_simple(out, "OK");
    else
        commands_error(s, "ERR This node is a replica. Restore the store of the shard's master");
}

void commands_hearsay_restore(struct call *c)
{
    struct commands_request *r = commands_request_new(c, HS_REQ_COMMAND);
    if (r == NULL)
        return;
    r->base.cmd.type = HS_CMD_RESTORE;
    r->answer = answer_restore;
}

/* The reply comes at once. HEARSAY STATUS shows when the leave is complete. */
void commands_hearsay_leave(struct call *c)
{
    if (!hs_conf_is_fleet(&c->view->conf)) {
        commands_error(c->s, "ERR This node is not in a fleet. Use 'hearsayctl leave'");
        return;
    }
    struct commands_request *r = commands_request_new(c, HS_REQ_COMMAND);
    if (r == NULL)
        return;
    r->base.cmd.type = HS_CMD_LEAVE;
    r->answer = commands_answer_ok;
}

enum { DRAIN_REASON_MAX = 255 }; /* each instance announces a copy */

static void answer_drain(struct hs_resp_sink *out, struct session *s, struct commands_request *r)
{
    if (r->base.err == HS_CMD_OK)
        hs_resp_simple(out, "OK");
    else if (r->base.err == HS_CMD_ERR_NOT_SAVED)
        commands_error(s, "ERR The change is in effect, but a restart would undo it: nodes.conf "
                          "cannot be saved. See hearsay_save_error in INFO persistence");
    else
        commands_error(s, "ERR Nothing has changed: too many commands are waiting for the disk");
}

void commands_hearsay_drain(struct call *c)
{
    char reason[DRAIN_REASON_MAX + 1] = "";
    if (c->argc > 3) {
        commands_wrong_arity(c);
        return;
    }
    if (c->argc == 3 && c->argv[2].n > DRAIN_REASON_MAX) {
        commands_error(c->s, "ERR The reason may have at most %d bytes", DRAIN_REASON_MAX);
        return;
    }
    if (c->argc == 3)
        commands_arg_text(&c->argv[2], reason, sizeof(reason));
    /* Other commands take a member or a service in this place. */
    if (reason[0] != '\0' && (services_know_member(c->view->topo, &c->argv[2]) ||
                              hs_catalog_find(c->view->topo, reason) != NULL)) {
        commands_error(c->s,
                       "ERR Nothing has changed: the reason is the name of a member or a "
                       "service, but DRAIN affects all services of the node that receives it. "
                       "Send it to the member to drain, without a reason or with a longer one");
        return;
    }
    struct commands_request *r = commands_request_new(c, HS_REQ_COMMAND);
    if (r == NULL)
        return;
    r->base.cmd.type = HS_CMD_DRAIN;
    r->base.cmd.is_drained = commands_arg_is(&c->argv[1], "drain");
    r->answer = answer_drain;
    /* A repeated drain without a reason keeps its reason. */
    bool keeps = c->argc == 2 && r->base.cmd.is_drained && c->view->topo->nodes[0].is_drained;
    if (c->a->conf.explain_drain != NULL && !keeps)
        c->a->conf.explain_drain(reason);
}
