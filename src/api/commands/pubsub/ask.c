/* ask.c - HEARSAY ASK, HEARSAY REPLY, and PUBSUB NUMSUB for a whole fleet.
 *
 * An ask is a PUBLISH request with a mark. The owner answers it with a result for each message.
 */
#include "ask.h"

#include "hearsay/asks.h"
#include "hearsay/catalog.h"

#include <inttypes.h>

enum {
    COUNT_TIMEOUT_MS = 1000, /* Socket.IO counts before each request, and allows that 5 s */
    COUNT_CHANNELS_MAX = 256,
};

/* Replies with an error unless every message has a result. */
static bool has_results(struct session *s, const struct commands_request *r)
{
    uint32_t n = 0;

    while (n < r->batch->n && r->batch->receivers[n].result != NULL)
        n++;
    if (r->base.err == HS_CMD_ERR_STOPPING)
        commands_stopping(s);
    else if (r->base.err == HS_CMD_ERR_ASKS_FULL)
        commands_error(s,
                       "ERR too many open asks: a member takes %d, with %d MiB of replies. The "
                       "message was not published. Try again later",
                       HS_ASKS_OPEN_MAX, HS_ASKS_BYTES_MAX >> 20);
    else if (r->base.err == HS_CMD_ERR_ASK_HELD)
        commands_error(s, "ERR other members were behind until the timeout. The message was not "
                          "published. Try again with a longer TIMEOUT");
    else if (r->base.err == HS_CMD_ERR_NO_LIST)
        commands_error(s, "ERR " HS_CATALOG_NO_LIST ". The message was not published");
    else if (n < r->batch->n)
        commands_error(s, "ERR out of memory: the message was published, but its result is lost");
    return r->base.err == HS_CMD_OK && n == r->batch->n;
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

static void answer_ask(struct hs_resp_sink *out, struct session *s, struct commands_request *r)
{
    if (!has_results(s, r))
        return;
    const struct hs_ask_result *result = r->batch->receivers[0].result;
    uint32_t missing_n = result->members_n - result->confirmed_n;

    hs_resp_map(out, 6);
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
}

/* False after an error reply. */
static bool read_options(struct call *c, struct hs_ask_mark *mark)
{
    int64_t ms = HS_ASK_TIMEOUT_MS;

    for (size_t i = 4; i < c->argc; i++) {
        if (commands_arg_is(&c->argv[i], "replies")) {
            mark->wants_replies = true;
        } else if (!commands_arg_is(&c->argv[i], "timeout") || ++i == c->argc) {
            commands_syntax(c);
            return false;
        } else if (!commands_arg_int(&c->argv[i], &ms) || ms < 1 || ms > HS_ASK_TIMEOUT_MS_MAX) {
            commands_error(c->s, "ERR TIMEOUT must be between 1 and %d ms", HS_ASK_TIMEOUT_MS_MAX);
            return false;
        }
    }
    mark->timeout_ms = (uint16_t)ms;
    return true;
}

/* Writes the ID and a space. The run ID is random, and a client has one ask at a time. The prefix
 * tells a question from a message that starts with a hash. */
static void put_token(struct call *c, uint8_t *dst)
{
    char text[HS_ASK_TOKEN_LEN + 2];
    uint64_t asker = hs_wire_id_hash(c->s->id, c->a->run_id);

    snprintf(text, sizeof(text), "ask:%012" PRIx64 " ",
             hs_wire_mix(asker, (uint64_t)hs_clock_ns()) >> 16);
    memcpy(dst, text, HS_ASK_TOKEN_LEN + 1);
}

void commands_hearsay_ask(struct call *c)
{
    const struct hs_arg *channel = &c->argv[2], *message = &c->argv[3];
    struct hs_ask_mark mark = {0};

    if (!read_options(c, &mark))
        return;
    size_t prefix_n = mark.wants_replies ? HS_ASK_TOKEN_LEN + 1 : 0, n = prefix_n + message->n;

    if (!commands_may_publish(c, channel, n))
        return;
    struct commands_request *r = commands_batch_request(c, HS_REQ_PUBLISH, 1, channel->n + n);

    if (r == NULL)
        return;
    uint8_t *dst = commands_batch_add(r, channel, n);

    if (mark.wants_replies)
        put_token(c, dst);
    memcpy(dst + prefix_n, message->p, message->n);
    r->base.cmd.ask = mark;
    r->answer = answer_ask;
}

static void refuse_reply(struct session *s)
{
    commands_error(s, "ERR no question with this ID awaits a reply here: the ask has ended or was "
                      "evicted, or all subscribers of this member have replied");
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
    r->base.cmd.hard = value != &none;
    r->answer = answer_reply;
}

static void answer_counts(struct hs_resp_sink *out, struct session *s, struct commands_request *r)
{
    if (!has_results(s, r))
        return;
    hs_resp_array(out, 2 * (size_t)r->batch->n);
    for (uint32_t i = 0; i < r->batch->n; i++) {
        hs_resp_bulk(out, r->batch->messages[i].message, r->batch->messages[i].message_len);
        hs_resp_int(out, (int64_t)r->batch->receivers[i].result->subscribers_n);
    }
}

void commands_ask_counts(struct call *c)
{
    const struct hs_arg channel = {.p = COUNT_CHANNEL, .n = sizeof(COUNT_CHANNEL) - 1};
    size_t bytes = 0;

    for (size_t i = 2; i < c->argc; i++)
        bytes += channel.n + c->argv[i].n;
    if (c->argc - 2 > COUNT_CHANNELS_MAX || bytes > HS_PUBLISH_MAX) {
        commands_error(c->s,
                       "ERR with 'pubsub-count-scope fleet', NUMSUB takes at most %d channels, and "
                       "%d bytes in total",
                       COUNT_CHANNELS_MAX, HS_PUBLISH_MAX);
        return;
    }
    struct commands_request *r =
        commands_batch_request(c, HS_REQ_PUBLISH, (uint32_t)c->argc - 2, bytes);

    if (r == NULL)
        return;
    for (size_t i = 2; i < c->argc; i++)
        memcpy(commands_batch_add(r, &channel, c->argv[i].n), c->argv[i].p, c->argv[i].n);
    r->base.cmd.ask.timeout_ms = COUNT_TIMEOUT_MS;
    r->answer = answer_counts;
}
