/* guard_peers.c - the subcommands of HEARSAY GUARD that guards and agents send to each other.
 *
 * channel.h describes them. An ERR reply tells the sender that this node does not have the role
 * that the request is for. That is how an agent is never counted as a guard.
 */
#include "commands_int.h"

static void refuse(struct call *c)
{
    commands_error(c->s, "ERR invalid guard request");
}

static void ask(struct call *c)
{
    char text[HS_CHANNEL_TEXT_LEN];
    if (hs_guard_io_ask(c->a->conf.guard_io, c->argv + 3, c->argc - 3, text))
        hs_resp_bulk_str(c->out, text);
    else
        refuse(c);
}

/* `signer` is NULL if the request was not signed. */
static bool answer_lease(const struct hs_commands_conf *conf, const struct hs_node_id *signer,
                         struct hs_arg line, char text[HS_CHANNEL_TEXT_LEN])
{
    struct hs_lease_request q;
    struct hs_lease_reply reply = {0};
    if (!hs_channel_get_request(line, &q) ||
        (signer != NULL && memcmp(signer, &q.from, HS_ID_LEN) != 0))
        return false;
    bool is_served = q.is_for_witness
                         ? conf->witness != NULL && conf->witness(conf->witness_ctx, &q, &reply)
                         : conf->guard_io != NULL && hs_guard_io_lease(conf->guard_io, &q, &reply);
    if (is_served)
        hs_channel_put_reply(&reply, text);
    return is_served;
}

static void lease(struct call *c)
{
    char text[HS_CHANNEL_TEXT_LEN];
    if (c->view->conf.requirepass[0] != '\0')
        commands_error(c->s, "NOAUTH lease requests must be signed: all guards and agents need the "
                             "same requirepass");
    else if (answer_lease(&c->a->conf, NULL, c->argv[3], text))
        hs_resp_bulk_str(c->out, text);
    else
        refuse(c);
}

static void hello(struct call *c)
{
    struct hs_channel *ch = &c->s->guard_channel;
    if (c->view->conf.requirepass[0] == '\0')
        commands_error(c->s, "NOKEY this node has no requirepass");
    else if (hs_channel_accept(ch, &c->view->topo->nodes[0].id, &c->argv[3], &c->argv[4]))
        hs_resp_bulk(c->out, ch->nonces[1], HS_CHANNEL_NONCE_LEN);
    else
        commands_error(c->s, "ERR HELLO takes the ID of another node and a nonce of %d characters",
                       HS_CHANNEL_NONCE_LEN);
}

static void answer_signed(struct call *c)
{
    const struct hs_commands_conf *conf = &c->a->conf;
    struct hs_channel *ch = &c->s->guard_channel;
    const char *key = c->view->conf.requirepass;
    char reply[HS_CHANNEL_SIGNATURE_LEN + HS_CHANNEL_TEXT_LEN];
    char *text = reply + HS_CHANNEL_SIGNATURE_LEN;
    if (!hs_channel_verify(ch, key, &c->argv[3], c->argv[4])) {
        commands_acl_denied(c, COMMANDS_DENIED_AUTH, &(struct hs_arg){"default", 7},
                            commands_now_ms());
        commands_error(c->s, "WRONGPASS invalid signature: all guards and agents need the same "
                             "requirepass");
        return;
    }
    bool is_answered = answer_lease(conf, &ch->asker, c->argv[4], text) ||
                       (conf->guard_io != NULL &&
                        hs_guard_io_ask_signed(conf->guard_io, &ch->asker, c->argv[4], text));
    if (is_answered && hs_channel_sign(ch, key, (struct hs_arg){text, strlen(text)}, reply))
        hs_resp_bulk_str(c->out, reply);
    else
        refuse(c);
}

bool commands_guard_serve_peer(struct call *c)
{
    const struct hs_commands_conf *conf = &c->a->conf;
    if (c->argc < 3 || (conf->guard_io == NULL && conf->witness == NULL))
        return false;
    if (commands_arg_is(&c->argv[2], "signed") && c->argc == 5)
        answer_signed(c);
    else if (commands_arg_is(&c->argv[2], "lease") && c->argc == 4)
        lease(c);
    else if (commands_arg_is(&c->argv[2], "hello") && c->argc == 5)
        hello(c);
    else if (commands_arg_is(&c->argv[2], "ask") && conf->guard_io != NULL)
        ask(c);
    else
        return false;
    return true;
}
