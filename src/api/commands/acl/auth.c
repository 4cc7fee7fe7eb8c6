/* auth.c - AUTH and HELLO: who is speaking, and in which protocol. */
#include "commands_int.h"

static void authenticated(struct session *s)
{
    s->authenticated = true;
    s->parser.limited = false;
}

static bool login(struct call *c, const struct hs_arg *user, const struct hs_arg *password)
{
    if (commands_may_log_in(&c->view->conf, user, password)) {
        commands_set_user(c->s, user);
        c->s->is_guest = false;
        authenticated(c->s);
        return true;
    }
    commands_acl_denied(c, COMMANDS_DENIED_AUTH, user, commands_now_ms());
    commands_error(c->s, "WRONGPASS invalid username-password pair or user is disabled.");
    return false;
}

void commands_cmd_auth(struct call *c)
{
    static const struct hs_arg user = {.p = "default", .n = 7};
    if (c->argc > 3) {
        commands_syntax(c);
        return;
    }
    if (c->argc == 2 && commands_needs_no_password(&c->view->conf)) {
        commands_error(c->s, "ERR AUTH <password> called without any password configured for the "
                             "default user. Are you sure your configuration is correct?");
        return;
    }
    if (login(c, c->argc == 3 ? &c->argv[1] : &user, &c->argv[c->argc - 1]))
        commands_ok(c);
}

static void put_hello(struct call *c)
{
    bool replica = (c->view->topo->nodes[0].flags & HS_NODE_SLAVE) != 0;
    const char *zone = c->view->conf.availability_zone;
    hs_resp_map(c->out, zone[0] != '\0' ? 8 : 7);
    report_text(c->out, "server", "redis");
    report_text(c->out, "version", HS_COMMANDS_REDIS_VERSION);
    report_number(c->out, "proto", c->out->proto);
    report_number(c->out, "id", (int64_t)c->s->id);
    report_text(c->out, "mode", hs_commands_mode(c->view->topo));
    report_text(c->out, "role", replica ? "replica" : "master");
    hs_resp_bulk_str(c->out, "modules");
    hs_resp_array(c->out, 0);
    if (zone[0] != '\0')
        report_text(c->out, "availability_zone", zone);
}

/* What follows the version. False after an error reply. */
static bool hello_options(struct call *c, const struct hs_arg **name)
{
    char word[129];
    for (size_t i = 2; i < c->argc; i++) {
        size_t more = c->argc - 1 - i;
        if (commands_arg_is(&c->argv[i], "auth") && more >= 2) {
            if (!login(c, &c->argv[i + 1], &c->argv[i + 2]))
                return false;
            i += 2;
        } else if (commands_arg_is(&c->argv[i], "setname") && more >= 1) {
            *name = &c->argv[++i];
            if (!commands_client_name_ok(c, "Client names", *name))
                return false;
        } else {
            commands_error(c->s, "ERR Syntax error in HELLO option '%s'",
                           commands_arg_text(&c->argv[i], word, sizeof(word)));
            return false;
        }
    }
    return true;
}

void commands_cmd_hello(struct call *c)
{
    int64_t proto = c->s->sink.proto;
    const struct hs_arg *name = NULL;
    if (c->argc >= 2) {
        if (!commands_arg_int(&c->argv[1], &proto)) {
            commands_error(c->s, "ERR Protocol version is not an integer or out of range");
            return;
        }
        if (proto < 2 || proto > 3) {
            commands_error(c->s, "NOPROTO unsupported protocol version");
            return;
        }
    }
    if (!hello_options(c, &name))
        return;
    if (!c->s->authenticated) {
        commands_error(c->s, "NOAUTH HELLO must be called with the client already authenticated, "
                             "otherwise the HELLO <proto> AUTH <user> <pass> option can be used to "
                             "authenticate the client and select the RESP protocol version at the "
                             "same time");
        return;
    }
    if (name != NULL)
        commands_client_set_name(c->s, name);
    if (proto < 3)
        commands_events_off(c->s); /* they are pushes: RESP2 would take them for replies */
    c->s->sink.proto = (int)proto;
    c->s->flags_proto = (int)proto;
    put_hello(c);
}
