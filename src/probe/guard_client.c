/* guard_client.c - asks another guard, and checks who answers.
 *
 *     HEARSAY GUARD HELLO ASKER NONCE           ->  NONCE
 *     HEARSAY GUARD SIGNED SIGNATURE QUESTION   ->  SIGNATURE and ANSWER, as one string
 *
 * Without requirepass there is no key, and questions are sent unsigned with HEARSAY GUARD ASK.
 */
#include "probe_int.h"

static bool has_key(const struct hs_probe *p)
{
    return p->settings.requirepass[0] != '\0';
}

static void send_hello(struct hs_probe *p, struct conn *c)
{
    struct hs_probe_channel *ch = &c->channel;
    const struct hs_arg args[] = {{"HEARSAY", 7},
                                  {"GUARD", 5},
                                  {"HELLO", 5},
                                  {ch->asker.hex, HS_ID_LEN},
                                  {ch->nonces[0], HS_PROBE_NONCE_LEN}};
    if (probe_is_pending(c, ASKED_HELLO))
        return;
    *ch = (struct hs_probe_channel){.asker = p->self,
                                    .answerer = hs_guard_node(p->guard, c->node)->id};
    if (probe_nonce(ch->nonces[0]))
        probe_send_args(p, c, &(struct question){.what = ASKED_HELLO}, args, 5);
}

void probe_greet_guard(struct hs_probe *p, struct conn *c)
{
    if (has_key(p))
        send_hello(p, c);
    else
        probe_send(p, c, ASKED_PING, (const char *const[]){"PING"}, 1);
}

static void send_signed(struct hs_probe *p, struct conn *c, struct question *asked,
                        const struct question_text *t)
{
    char text[PROBE_TEXT_LEN], signature[PROBE_SIGNATURE_LEN];
    struct message m = {
        DIRECTION_QUESTION, c->channel.sequence, {text, probe_join_question(t, text)}};
    const struct hs_arg args[] = {
        {"HEARSAY", 7}, {"GUARD", 5}, {"SIGNED", 6}, {signature, sizeof(signature)}, m.text};
    asked->sequence = m.sequence;
    if (probe_sign(&c->channel, p->settings.requirepass, &m, signature) &&
        probe_send_args(p, c, asked, args, 5))
        c->channel.sequence++;
}

static void send_unsigned(struct hs_probe *p, struct conn *c, const struct question *asked,
                          const struct question_text *t)
{
    struct hs_arg args[3 + QUESTION_ARGS] = {{"HEARSAY", 7}, {"GUARD", 5}, {"ASK", 3}};
    memcpy(args + 3, t->args, sizeof(t->args));
    probe_send_args(p, c, asked, args, 3 + QUESTION_ARGS);
}

void probe_ask_guard(struct hs_probe *p, const struct hs_guard_action *a)
{
    struct conn *c = probe_command_conn(p, a->node);
    struct hs_guard_question q = {.verb = a->verb};
    struct question_text text;
    if (c == NULL)
        return;
    hs_probe_begin(p);
    hs_guard_question(p->guard, a->master, a->replica, &q);
    hs_probe_end(p);
    probe_put_question(&text, &q);
    struct question asked = {.what = ASKED_GUARD, .verb = a->verb, .master = q.master};
    if (!has_key(p))
        send_unsigned(p, c, &asked, &text);
    else if (c->channel.is_open)
        send_signed(p, c, &asked, &text);
    else
        send_hello(p, c); /* the guard repeats its question */
    probe_push(p, c);
}

/* A node that refuses this guard may still be a guard, and goes on counting as one. Otherwise
 * each half of the guards would take itself for all of them while the password is changed. */
static void refused(struct hs_probe *p, struct conn *c, enum hs_probe_link why)
{
    p->lanes[c->node].status.link = why;
    probe_emit(p, c->node, HS_GUARD_EV_ALIVE);
}

static bool is_error(const struct hs_reply *r, const char *prefix)
{
    return r->type == HS_REPLY_ERROR && hs_reply_starts(r, prefix);
}

void probe_got_hello(struct hs_probe *p, struct conn *c, const struct hs_reply *r)
{
    if (r->type == HS_REPLY_BULK && r->n == HS_PROBE_NONCE_LEN) {
        memcpy(c->channel.nonces[1], r->text, r->n);
        c->channel.is_open = true;
        probe_emit(p, c->node, HS_GUARD_EV_ALIVE);
    } else if (is_error(r, "NOKEY")) {
        refused(p, c, HS_PROBE_LINK_OTHER_KEY);
    } else if (is_error(r, "ERR ") && !is_error(r, "ERR unknown subcommand")) {
        probe_emit(p, c->node, HS_GUARD_EV_NOGUARD);
    } else {
        refused(p, c, HS_PROBE_LINK_UNSIGNED);
    }
}

/* Removes the signature from *text. False if it is not valid. */
static bool unwrap(const struct hs_probe *p, const struct conn *c, const struct question *q,
                   struct hs_arg *text)
{
    struct hs_arg signature = {text->p, PROBE_SIGNATURE_LEN};
    if (text->n < PROBE_SIGNATURE_LEN)
        return false;
    *text = (struct hs_arg){text->p + signature.n, text->n - signature.n};
    return probe_verify(&c->channel, p->settings.requirepass,
                        &(struct message){DIRECTION_ANSWER, q->sequence, *text}, &signature);
}

void probe_got_answer(struct hs_probe *p, struct conn *c, const struct question *q,
                      const struct hs_reply *r)
{
    struct event e = {.e = {.type = HS_GUARD_EV_ANSWER, .node = c->node, .verb = q->verb}};
    struct hs_arg text = {r->text, r->n};
    if (is_error(r, "ERR ")) {
        e.e.type = HS_GUARD_EV_NOGUARD;
    } else if (r->type != HS_REPLY_BULK || (has_key(p) && !unwrap(p, c, q, &text))) {
        refused(p, c, HS_PROBE_LINK_OTHER_KEY);
        return;
    } else if (!probe_get_answer(text.p, text.n, &e.answer)) {
        e.e.type = HS_GUARD_EV_ALIVE; /* it has just started */
    } else {
        bool is_same = memcmp(&e.answer.id, &hs_guard_node(p->guard, c->node)->id, HS_ID_LEN) == 0;
        e.e.type = is_same ? HS_GUARD_EV_ANSWER : HS_GUARD_EV_NOGUARD;
    }
    e.e.master = hs_guard_find(p->guard, &q->master);
    probe_tell(p, &e);
}
