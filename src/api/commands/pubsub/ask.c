/* ask.c - HEARSAY ASK and HEARSAY REPLY.
 *
 * An ask is a PUBLISH request with a mark. The owner answers it with a result for each message.
 */
#include "ask.h"

#include "hearsay/asks.h"
#include "hearsay/catalog.h"

#include <inttypes.h>

/* Replies to an ask without a result. `err` is HS_CMD_OK if the message was published. */
static void put_failure(struct session *s, enum hs_cmd_err err)
{
    if (s->erred) /* the session counts only one failure */
        commands_cmdstats_failed_late(s);
    if (err == HS_CMD_ERR_STOPPING)
        commands_stopping(s);
    else if (err == HS_CMD_ERR_ASKS_FULL)
        commands_error(s,
                       "ERR too many open asks: a member takes %d, with %d MiB of replies. The "
                       "message was not published. Try again later",
                       HS_ASKS_OPEN_MAX, HS_ASKS_ROOMY_BYTES >> 20);
    else if (err == HS_CMD_ERR_ASK_HELD)
        commands_error(s, "ERR other members were behind until the timeout. The message was not "
                          "published. Try again with a longer TIMEOUT");
    else if (err == HS_CMD_ERR_NO_LIST)
        commands_error(s, "ERR " HS_CATALOG_NO_LIST ". The message was not published");
    else
        commands_error(s, "ERR out of memory: the message was published, but its result is lost");
}

static void put_count(struct hs_resp_sink *out, const char *name, uint64_t n)
{
    hs_resp_bulk_str(out, name);
    hs_resp_int(out, (int64_t)n);
}

static void put_replies(struct hs_resp_sink *out, const struct hs_ask_result *result)
{
    hs_resp_bulk_str(out, "replies");
    hs_resp_array(out, result->answers_n);
    for (uint32_t i = 0; i < result->answers_n; i++) {
        const struct hs_ask_answer *a = &result->answers[i];
        hs_resp_array(out, 3);
        hs_resp_bulk(out, a->bytes, a->len);
        hs_resp_int(out, (int64_t)a->count);
        hs_resp_array(out, a->names_n);
        for (uint32_t k = 0; k < a->names_n; k++)
            hs_resp_bulk_str(out, a->names[k]);
    }
}

static void put_result(struct hs_resp_sink *out, const struct hs_ask_result *result)
{
    uint32_t missing_n = result->members_n - result->confirmed_n;

    hs_resp_map(out, 8);
    put_count(out, "members", result->members_n);
    put_count(out, "confirmed", result->confirmed_n);
    put_count(out, "subscribers", result->subscribers_n);
    hs_resp_bulk_str(out, "missing");
    hs_resp_array(out, missing_n);
    for (uint32_t i = 0; i < missing_n; i++) {
        hs_resp_array(out, 2);
        hs_resp_bulk_str(out, result->missing[i].name);
        hs_resp_bulk_str(out, hs_ask_reason_name(result->missing[i].reason));
    }
    put_replies(out, result);
    put_count(out, "truncated", result->is_truncated);
    hs_resp_bulk_str(out, "unanswered");
    hs_resp_array(out, result->unanswered_n);
    for (uint32_t i = 0; i < result->unanswered_n; i++) {
        hs_resp_array(out, 2);
        put_count(out, result->unanswered[i].name, result->unanswered[i].owed_n);
    }
    hs_resp_bulk_str(out, "unasked");
    hs_resp_array(out, result->unasked_n);
    for (uint32_t i = 0; i < result->unasked_n; i++)
        hs_resp_bulk_str(out, result->unasked[i]);
}

static void answer_asks(struct hs_resp_sink *out, struct session *s, struct commands_request *r)
{
    int64_t published_n = r->batch->n - (r->base.err != HS_CMD_OK ? r->base.number : 0);

    for (uint32_t i = 0; i < r->batch->n; i++)
        if (r->batch->receivers[i].result != NULL)
            put_result(out, r->batch->receivers[i].result);
        else
            put_failure(s, i < published_n ? HS_CMD_OK : r->base.err);
}

enum options_verdict { OPTIONS_VALID, OPTIONS_BAD_SYNTAX, OPTIONS_BAD_TIMEOUT };

static enum options_verdict read_options(const struct hs_arg *argv, size_t argc,
                                         struct hs_ask_mark *mark)
{
    int64_t ms = HS_ASK_TIMEOUT_MS;

    for (size_t i = 4; i < argc; i++)
        if (commands_arg_is(&argv[i], "replies"))
            mark->wants_replies = true;
        else if (!commands_arg_is(&argv[i], "timeout") || ++i == argc)
            return OPTIONS_BAD_SYNTAX;
        else if (!commands_arg_int(&argv[i], &ms) || ms < 1 || ms > HS_ASK_TIMEOUT_MS_MAX)
            return OPTIONS_BAD_TIMEOUT;
    mark->timeout_ms = (uint16_t)ms;
    return OPTIONS_VALID;
}

/* Writes the ID and a space. The run ID is random, and a client has one batch at a time. The prefix
 * tells a question from a message that starts with a hash. */
static void put_token(const struct session *s, uint8_t *dst)
{
    char text[HS_ASK_TOKEN_LEN + 2];
    uint64_t asker = hs_wire_mix(hs_wire_id_hash(s->id, s->admin->run_id), s->request->batch->n);

    snprintf(text, sizeof(text), "ask:%012" PRIx64 " ",
             hs_wire_mix(asker, (uint64_t)hs_clock_ns()) >> 16);
    memcpy(dst, text, HS_ASK_TOKEN_LEN + 1);
}

static size_t prefix_len(struct hs_ask_mark mark)
{
    return mark.wants_replies ? HS_ASK_TOKEN_LEN + 1 : 0;
}

static void add_ask(struct session *s, const struct hs_arg *argv)
{
    size_t prefix_n = prefix_len(s->request->base.cmd.publish.ask);
    uint8_t *dst = commands_batch_add(s->request, &argv[2], prefix_n + argv[3].n);

    if (prefix_n > 0)
        put_token(s, dst);
    memcpy(dst + prefix_n, argv[3].p, argv[3].n);
}

static bool join_ask(struct session *s, const struct hs_arg *argv, size_t argc)
{
    struct hs_ask_mark mark = {0}, first = s->request->base.cmd.publish.ask;

    if (argc < 4 || !commands_arg_is(&argv[1], "ask") ||
        read_options(argv, argc, &mark) != OPTIONS_VALID || mark.timeout_ms != first.timeout_ms ||
        mark.wants_replies != first.wants_replies ||
        !commands_batch_takes(s, &argv[2], prefix_len(mark) + argv[3].n))
        return false;
    add_ask(s, argv);
    return true;
}

void commands_hearsay_ask(struct call *c)
{
    struct hs_ask_mark mark = {0};
    enum options_verdict verdict = read_options(c->argv, c->argc, &mark);
    size_t n = prefix_len(mark) + c->argv[3].n;

    if (verdict == OPTIONS_BAD_SYNTAX)
        commands_syntax(c);
    if (verdict == OPTIONS_BAD_TIMEOUT)
        commands_error(c->s, "ERR TIMEOUT must be between 1 and %d ms", HS_ASK_TIMEOUT_MS_MAX);
    if (verdict != OPTIONS_VALID || !commands_may_publish(c, &c->argv[2], n))
        return;
    struct commands_request *r = commands_batch_open(c, c->argv[2].n + n, join_ask);

    if (r == NULL)
        return;
    r->base.cmd.publish.ask = mark;
    r->answer = answer_asks;
    c->s->asks = &r->base;
    add_ask(c->s, c->argv);
}

static void refuse_reply(struct session *s)
{
    commands_error(s, "ERR no question with this ID awaits a reply here: the ask has ended or was "
                      "evicted, or this subscriber has replied");
}

static void answer_reply(struct hs_resp_sink *out, struct session *s, struct commands_request *r)
{
    if (r->base.err == HS_CMD_OK)
        hs_resp_simple(out, "OK");
    else
        refuse_reply(s);
}

void commands_hearsay_reply(struct call *c)
{
    const struct hs_arg *token = &c->argv[2], none = {.p = ""};
    const struct hs_arg *value = c->argc > 3 ? &c->argv[3] : &none;

    if (c->argc > 4) {
        commands_syntax(c);
        return;
    }
    if (value->n > HS_ASK_VALUE_MAX) {
        commands_error(c->s, "ERR a reply may have %d bytes at most", HS_ASK_VALUE_MAX);
        return;
    }
    if (token->n != HS_ASK_TOKEN_LEN) {
        refuse_reply(c->s);
        return;
    }
    struct commands_request *r = commands_batch_request(c, HS_REQ_REPLY, 1, token->n + value->n);

    if (r == NULL)
        return;
    memcpy(commands_batch_add(r, token, value->n), value->p, value->n);
    r->base.cmd.publish.has_value = value != &none;
    r->answer = answer_reply;
}
