/* basics.c - the small commands: connection, state, and those that a server
 * without keys answers the same way every time. */
#include "commands_int.h"

#include <stdlib.h>

/* In RESP2 it has to look like what else such a client reads. */
static void subscriber_pong(struct call *c)
{
    hs_resp_array(c->out, 2);
    hs_resp_bulk_str(c->out, "pong");
    if (c->argc == 2)
        hs_resp_bulk(c->out, c->argv[1].p, c->argv[1].n);
    else
        hs_resp_bulk_str(c->out, "");
}

void commands_cmd_ping(struct call *c)
{
    if (c->argc > 2)
        commands_wrong_arity(c);
    else if (c->s->sink.proto == 2 && commands_is_subscriber(c->s))
        subscriber_pong(c);
    else if (c->argc == 2)
        hs_resp_bulk(c->out, c->argv[1].p, c->argv[1].n);
    else
        hs_resp_simple(c->out, "PONG");
}

void commands_cmd_echo(struct call *c)
{
    hs_resp_bulk(c->out, c->argv[1].p, c->argv[1].n);
}

void commands_cmd_select(struct call *c)
{
    int64_t db;
    if (!commands_call_int(c, &c->argv[1], &db))
        return;
    if (db < INT32_MIN || db > INT32_MAX)
        commands_error(c->s, "ERR value is out of range, value must between %d and %d", INT32_MIN,
                       INT32_MAX);
    else if (db < 0 && c->view->topo->is_fleet)
        commands_error(c->s, "ERR DB index is out of range");
    else if (db != 0 && !c->view->topo->is_fleet) /* channels ignore the database */
        commands_error(c->s, "ERR SELECT is not allowed in cluster mode");
    else
        commands_ok(c);
}

void commands_cmd_quit(struct call *c)
{
    commands_ok(c);
    c->s->closing = true;
}

void commands_cmd_reset(struct call *c)
{
    commands_reset(c->s, c->view);
    hs_resp_simple(c->out, "RESET");
}

void commands_cmd_time(struct call *c)
{
    int64_t now_ms = commands_now_ms();
    char text[32];
    hs_resp_array(c->out, 2);
    snprintf(text, sizeof(text), "%lld", (long long)(now_ms / 1000));
    hs_resp_bulk_str(c->out, text);
    snprintf(text, sizeof(text), "%lld", (long long)(now_ms % 1000 * 1000));
    hs_resp_bulk_str(c->out, text);
}

void commands_cmd_ok(struct call *c)
{
    commands_ok(c);
}

void commands_cmd_zero(struct call *c)
{
    hs_resp_int(c->out, 0);
}

/* Neither here nor on replicas is there a file to wait for. */
void commands_cmd_waitaof(struct call *c)
{
    hs_resp_array(c->out, 2);
    hs_resp_int(c->out, 0);
    hs_resp_int(c->out, 0);
}

void commands_cmd_empty(struct call *c)
{
    hs_resp_array(c->out, 0);
}

void commands_cmd_null(struct call *c)
{
    hs_resp_null(c->out);
}

void commands_cmd_scan(struct call *c)
{
    hs_resp_array(c->out, 2);
    hs_resp_bulk_str(c->out, "0");
    hs_resp_array(c->out, 0);
}

void commands_cmd_flush(struct call *c)
{
    if (c->argc == 1 || (c->argc == 2 && (commands_arg_is(&c->argv[1], "sync") ||
                                          commands_arg_is(&c->argv[1], "async"))))
        commands_ok(c);
    else
        commands_syntax(c);
}

/* READONLY and READWRITE. */
void commands_cmd_readonly(struct call *c)
{
    c->s->readonly = strcmp(c->cmd->name, "readonly") == 0;
    commands_ok(c);
}

void commands_cmd_asking(struct call *c)
{
    c->s->asking = true;
    commands_ok(c);
}

void commands_cmd_migrate(struct call *c)
{
    hs_resp_simple(c->out, "NOKEY");
}

/* Commands that mean something else, or nothing, in a cluster. */
void commands_cmd_refused(struct call *c)
{
    if (strcmp(c->cmd->name, "failover") == 0)
        commands_error(c->s,
                       "ERR FAILOVER not allowed in cluster mode. Use CLUSTER FAILOVER command "
                       "instead.");
    else if (strcmp(c->cmd->name, "swapdb") == 0)
        commands_error(c->s, "ERR SWAPDB is not allowed in cluster mode");
    else
        commands_error(c->s, "ERR REPLICAOF not allowed in cluster mode.");
}

/* A shutdown ends the connection without a word, as it comes back only when the
 * owner stops. */
static void answer_shutdown(struct hs_resp_sink *out, struct session *s, struct commands_request *r)
{
    (void)out;
    (void)s;
    (void)r;
}

void commands_cmd_shutdown(struct call *c)
{
    static const char *const words[] = {"nosave", "save", "now", "force", "abort"};
    enum { NOSAVE, SAVE, NOW, FORCE, ABORT, WORDS };
    bool given[WORDS] = {false};
    for (size_t i = 1; i < c->argc; i++) {
        int w = 0;
        while (w < WORDS && !commands_arg_is(&c->argv[i], words[w]))
            w++;
        if (w == WORDS) {
            commands_syntax(c);
            return;
        }
        given[w] = true;
    }
    if ((given[NOSAVE] && given[SAVE]) || (given[ABORT] && c->argc > 2)) {
        commands_syntax(c);
        return;
    }
    if (given[ABORT]) {
        commands_error(c->s, "ERR No shutdown in progress.");
        return;
    }
    struct commands_request *r = commands_request_new(c, HS_REQ_SHUTDOWN);
    if (r != NULL)
        r->answer = answer_shutdown;
}

void commands_module_refused(struct call *c)
{
    commands_error(c->s, "ERR hearsay has no modules: it cannot load or unload any");
}
