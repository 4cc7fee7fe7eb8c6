/* guard_peers.c - the subcommands of HEARSAY GUARD that guards and agents send to each other.
 *
 * channel.h describes them. An ERR reply tells the sender that this node does not have the role
 * that the request is for. That is how an agent is never counted as a guard.
 */
#include "handlers.h"

static void refuse(struct hs_call *c)
{
    hs_call_error(c, "ERR invalid guard request");
}

static void ask(struct hs_call *c)
{
    char text[HS_CHANNEL_TEXT_LEN];
    if (hs_guard_io_ask(hs_failover.guard, c->argv + 3, c->argc - 3, text))
        hs_resp_bulk_str(c->out, text);
    else
        refuse(c);
}

/* `signer` is NULL if the request was not signed. */
static bool answer_lease(const struct hs_node_id *signer, struct hs_arg line,
                         char text[HS_CHANNEL_TEXT_LEN])
{
    struct hs_lease_request q;
    struct hs_lease_reply reply = {0};
    if (!hs_channel_get_request(line, &q) ||
        (signer != NULL && memcmp(signer, &q.from, HS_ID_LEN) != 0))
        return false;
    bool is_served =
        q.is_for_witness
            ? hs_failover.agent != NULL && hs_agent_answer(hs_failover.agent, &q, &reply)
            : hs_failover.guard != NULL && hs_guard_io_lease(hs_failover.guard, &q, &reply);
    if (is_served)
        hs_channel_put_reply(&reply, text);
    return is_served;
}

static void lease(struct hs_call *c)
{
    char text[HS_CHANNEL_TEXT_LEN];
    if (c->view->conf.requirepass[0] != '\0')
        hs_call_error(c, "NOAUTH lease requests must be signed: all guards and agents need the "
                         "same requirepass");
    else if (answer_lease(NULL, c->argv[3], text))
        hs_resp_bulk_str(c->out, text);
    else
        refuse(c);
}

static void hello(struct hs_call *c)
{
    struct hs_channel *ch = hs_call_state(c, sizeof(*ch));
    if (ch == NULL)
        return;
    if (c->view->conf.requirepass[0] == '\0')
        hs_call_error(c, "NOKEY this node has no requirepass");
    else if (hs_channel_accept(ch, &c->view->topo->nodes[0].id, &c->argv[3], &c->argv[4]))
        hs_resp_bulk(c->out, ch->nonces[1], HS_CHANNEL_NONCE_LEN);
    else
        hs_call_error(c, "ERR HELLO takes the ID of another node and a nonce of %d characters",
                      HS_CHANNEL_NONCE_LEN);
}

static void answer_signed(struct hs_call *c)
{
    struct hs_channel *ch = hs_call_state(c, sizeof(*ch));
    if (ch == NULL)
        return;
    const char *key = c->view->conf.requirepass;
    char reply[HS_CHANNEL_SIGNATURE_LEN + HS_CHANNEL_TEXT_LEN];
    char *text = reply + HS_CHANNEL_SIGNATURE_LEN;
    if (!hs_channel_verify(ch, key, &c->argv[3], c->argv[4])) {
        hs_call_log_denial(c);
        hs_call_error(c, "WRONGPASS invalid signature: all guards and agents need the same "
                         "requirepass");
        return;
    }
    bool is_answered = answer_lease(&ch->asker, c->argv[4], text) ||
                       (hs_failover.guard != NULL &&
                        hs_guard_io_ask_signed(hs_failover.guard, &ch->asker, c->argv[4], text));
    if (is_answered && hs_channel_sign(ch, key, (struct hs_arg){text, strlen(text)}, reply))
        hs_resp_bulk_str(c->out, reply);
    else
        refuse(c);
}

bool failover_guard_serve_peer(struct hs_call *c)
{
    if (c->argc < 3 || (hs_failover.guard == NULL && hs_failover.agent == NULL))
        return false;
    if (hs_call_is(c, 2, "signed") && c->argc == 5)
        answer_signed(c);
    else if (hs_call_is(c, 2, "lease") && c->argc == 4)
        lease(c);
    else if (hs_call_is(c, 2, "hello") && c->argc == 5)
        hello(c);
    else if (hs_call_is(c, 2, "ask") && hs_failover.guard != NULL)
        ask(c);
    else
        return false;
    return true;
}
