/* guard_client.c - asks another guard, and checks who answers.
 *
 * With requirepass, questions are signed (see channel.h). Without it there is no key, and they are
 * sent with HEARSAY GUARD ASK.
 */
#include "guard_io_int.h"

static bool has_key(const struct hs_guard_io *p)
{
    return p->settings.requirepass[0] != '\0';
}

bool guard_io_open_channel(struct hs_guard_io *p, struct conn *c)
{
    struct hs_channel_command hello;
    if (!has_key(p) || c->channel.is_open)
        return true;
    if (!hs_session_is_pending(&c->session, ASKED_HELLO) &&
        hs_channel_hello(&c->channel, &p->self, &hs_guard_node(p->guard, c->node)->id, &hello))
        guard_io_send_args(p, c, &(struct hs_session_request){.kind = ASKED_HELLO}, hello.args,
                           hello.args_n);
    return false;
}

static void send_unsigned(struct hs_guard_io *p, struct conn *c,
                          const struct hs_session_request *asked, struct hs_arg line)
{
    struct hs_arg args[3 + QUESTION_ARGS] = {{"HEARSAY", 7}, {"GUARD", 5}, {"ASK", 3}};
    guard_io_split(line.p, line.n, args + 3);
    guard_io_send_args(p, c, asked, args, 3 + QUESTION_ARGS);
}

void guard_io_ask_guard(struct hs_guard_io *p, const struct hs_guard_action *a)
{
    struct conn *c = guard_io_command_conn(p, a->node);
    struct hs_guard_question q = {.verb = a->verb};
    char line[HS_CHANNEL_TEXT_LEN];
    if (c == NULL)
        return;
    hs_guard_question(hs_guard_io_begin(p), a->master, a->replica, &q);
    hs_guard_io_end(p);
    struct hs_arg text = {line, guard_io_put_question(line, &q)};
    struct hs_session_request asked = {
        .kind = ASKED_GUARD, .detail = (int)a->verb, .about = q.master};
    if (!has_key(p))
        send_unsigned(p, c, &asked, text);
    else if (guard_io_open_channel(p, c)) /* otherwise the guard repeats its question */
        guard_io_send_request(p, c, &asked, text);
    guard_io_push(p, c);
}

/* A node that refuses this guard may still be a guard, and goes on counting as one. Otherwise
 * each half of the guards would take itself for all of them while the password is changed. */
static void refused(struct hs_guard_io *p, struct conn *c, enum hs_guard_io_link why)
{
    p->lanes[c->node].status.link = why;
    guard_io_emit(p, c->node, HS_GUARD_EV_ALIVE);
}

static bool is_error(const struct hs_reply *r, const char *prefix)
{
    return r->type == HS_REPLY_ERROR && hs_reply_starts(r, prefix);
}

void guard_io_got_hello(struct hs_guard_io *p, struct conn *c, const struct hs_reply *r)
{
    if (hs_channel_open(&c->channel, r)) {
        guard_io_emit(p, c->node, HS_GUARD_EV_ALIVE);
    } else if (is_error(r, "NOKEY")) {
        refused(p, c, HS_GUARD_IO_LINK_OTHER_KEY);
    } else if (is_error(r, "ERR ") && !is_error(r, "ERR unknown subcommand")) {
        p->lanes[c->node].status.is_no_guard = true;
        guard_io_emit(p, c->node, HS_GUARD_EV_NOGUARD);
    } else {
        refused(p, c, HS_GUARD_IO_LINK_UNSIGNED);
    }
}

void guard_io_got_answer(struct hs_guard_io *p, struct conn *c, const struct hs_session_request *q,
                         const struct hs_reply *r)
{
    struct event e = {
        .e = {.type = HS_GUARD_EV_ANSWER, .node = c->node, .verb = (enum hs_guard_verb)q->detail}};
    struct hs_arg text;
    enum hs_channel_result result =
        hs_channel_reply(&c->channel, p->settings.requirepass, r, &text);
    p->lanes[c->node].status.is_no_guard = result == HS_CHANNEL_UNSERVED;
    if (result == HS_CHANNEL_UNSERVED) {
        e.e.type = HS_GUARD_EV_NOGUARD;
    } else if (result == HS_CHANNEL_REFUSED) {
        refused(p, c, HS_GUARD_IO_LINK_OTHER_KEY);
        return;
    } else if (!guard_io_get_answer(text.p, text.n, &e.answer)) {
        e.e.type = HS_GUARD_EV_ALIVE; /* it has just started */
    } else {
        bool is_same = memcmp(&e.answer.id, &hs_guard_node(p->guard, c->node)->id, HS_ID_LEN) == 0;
        e.e.type = is_same ? HS_GUARD_EV_ANSWER : HS_GUARD_EV_NOGUARD;
    }
    e.e.master = hs_guard_find(p->guard, &q->about);
    guard_io_tell(p, &e);
}
