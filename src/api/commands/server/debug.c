/* debug.c - DEBUG: what test suites do to a node to see how others take it. */
#include "commands_int.h"

#include <stdlib.h>

static bool debug_allowed(struct call *c)
{
    const struct hs_conf *conf = &c->view->conf;
    bool local = c->s->info.loopback || c->s->info.unix_socket;
    if (conf->debug_access == HS_DEBUG_YES || (conf->debug_access == HS_DEBUG_LOCAL && local))
        return true;
    commands_error(c->s, "ERR DEBUG command not allowed. If the enable-debug-command option is set "
                         "to \"local\", you can run it from a local connection, otherwise you need "
                         "to set this option in the configuration file, and then restart the "
                         "server.");
    return false;
}

void commands_debug_sleep(struct call *c)
{
    enum { SLEEP_MAX_S = 3600 }; /* longer sleeps are cut to this */
    char text[32];
    char *end;
    if (!debug_allowed(c))
        return;
    double seconds = strtod(commands_arg_text(&c->argv[2], text, sizeof(text)), &end);
    if (!(seconds > 0))
        seconds = 0;
    struct commands_request *r = commands_request_new(c, HS_REQ_SLEEP);
    if (r == NULL)
        return;
    r->base.number = (int64_t)((seconds < SLEEP_MAX_S ? seconds : SLEEP_MAX_S) * 1000);
    r->answer = commands_answer_ok;
}

void commands_debug_log(struct call *c)
{
    char text[512];
    if (!debug_allowed(c))
        return;
    hs_log(HS_LOG_WARNING, "DEBUG LOG: %s", commands_arg_text(&c->argv[2], text, sizeof(text)));
    commands_ok(c);
}

void commands_debug_help(struct call *c)
{
    if (debug_allowed(c))
        commands_help(c);
}

/* ---- the bus ---- */

static void answer_link(struct hs_resp_sink *out, struct session *s, struct commands_request *r)
{
    if (r->base.err == HS_CMD_OK)
        hs_resp_simple(out, "OK");
    else
        commands_error(s, "ERR Unknown node %s", r->text);
}

/* DEBUG CLUSTERLINK KILL to|from|all <node> */
void commands_debug_clusterlink(struct call *c)
{
    if (!debug_allowed(c))
        return;
    bool all = commands_arg_is(&c->argv[3], "all");
    bool to = all || commands_arg_is(&c->argv[3], "to");
    bool from = all || commands_arg_is(&c->argv[3], "from");
    if (!commands_arg_is(&c->argv[2], "kill") || (!to && !from)) {
        commands_sub_syntax(c);
        return;
    }
    char text[HS_ID_LEN + 1];
    commands_arg_text(&c->argv[4], text, sizeof(text));
    if (c->argv[4].n != HS_ID_LEN) {
        commands_error(c->s, "ERR Unknown node %s", text);
        return;
    }
    struct commands_request *r = commands_request_new(c, HS_REQ_COMMAND);
    if (r == NULL)
        return;
    r->base.cmd.type = HS_CMD_KILL_LINK;
    r->base.cmd.kill_link.to = to;
    r->base.cmd.kill_link.from = from;
    memcpy(r->base.cmd.kill_link.id.hex, text, HS_ID_LEN);
    memcpy(r->text, text, sizeof(text));
    r->answer = answer_link;
}

/* DEBUG DROP-CLUSTER-PACKET-FILTER <type>: -1 none, -2 all */
void commands_debug_drop(struct call *c)
{
    int64_t type;
    if (!debug_allowed(c) || !commands_call_int(c, &c->argv[2], &type))
        return;
    struct commands_request *r = commands_request_new(c, HS_REQ_COMMAND);
    if (r == NULL)
        return;
    r->base.cmd.type = HS_CMD_DROP_FILTER;
    r->base.cmd.dropped_type = type;
    r->answer = commands_answer_ok;
}

/* DEBUG CLOSE-CLUSTER-LINK-ON-PACKET-DROP <0|1> */
void commands_debug_drop_closes(struct call *c)
{
    int64_t on;
    if (!debug_allowed(c) || !commands_call_int(c, &c->argv[2], &on))
        return;
    struct commands_request *r = commands_request_new(c, HS_REQ_COMMAND);
    if (r == NULL)
        return;
    r->base.cmd.type = HS_CMD_DROP_CLOSES;
    r->base.cmd.closes_link = on != 0;
    r->answer = commands_answer_ok;
}
