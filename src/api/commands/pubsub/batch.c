/* batch.c - PUBLISH commands of one client that go to the owner together.
 *
 * A session has one request with the owner at a time. Were that one PUBLISH,
 * every message would cost a way there and back, and a send of its own to each
 * peer, however many the client has sent without waiting. So commands of the
 * same kind that follow it join the request, as long as nothing can be wrong
 * with them: an error would have to be answered before those that went ahead.
 * All are answered when the last is delivered.
 *
 * Bound: COMMANDS_BATCH_MAX commands that have BATCH_BYTES_MAX together, but for a first
 * one that is larger. What is beyond, and any other command, waits in the parser
 * for the answer. */
#include "commands_int.h"

enum { BATCH_BYTES_MAX = 64 * 1024 };

/* False: no memory, and nothing more can be put. */
static bool put(struct batch *b, const struct hs_arg *channel, const struct hs_arg *message)
{
    commands_text_put(&b->bytes, channel->p, channel->n);
    commands_text_put(&b->bytes, message->p, message->n);
    if (b->bytes.failed)
        return false;
    b->messages[b->n++] = (struct hs_publish){
        .channel_len = (uint32_t)channel->n,
        .message_len = (uint32_t)message->n,
    };
    return true;
}

static void answer(struct hs_resp_sink *out, struct session *s, struct commands_request *r)
{
    uint32_t left = r->base.err == HS_CMD_ERR_STOPPING ? (uint32_t)r->base.number : 0;
    for (uint32_t i = 0; i < r->batch->n - left; i++)
        hs_resp_int(out, r->batch->receivers[i].n);
    for (; left > 0; left--) {
        commands_stopping(s);
        if (left > 1) /* the last one is the session's to count */
            commands_cmdstats_failed_late(s);
    }
}

void commands_batch_begin(struct call *c, bool sharded)
{
    struct batch *b = hs_alloc(sizeof(*b));
    bool ok = b != NULL && put(b, &c->argv[1], &c->argv[2]);
    struct commands_request *r = ok ? commands_request_new(c, HS_REQ_PUBLISH) : NULL;
    if (r == NULL) {
        if (!ok)
            commands_error(c->s, "ERR out of memory");
        commands_batch_free(b);
        return;
    }
    /* ASKING may be why this one is served here, and the next would not be. */
    b->max = c->asking ? 1 : COMMANDS_BATCH_MAX;
    r->batch = b;
    r->answer = answer;
    r->base.cmd.type = HS_CMD_PUBLISH;
    r->base.cmd.sharded = sharded;
}

/* Whether the command that the parser has just given is one more of the same, and
 * certain to be taken by the owner as the first was. */
static bool is_alike(const struct session *s, const struct commands_cmd *cmd)
{
    const struct hs_arg *argv = s->parser.args;
    const struct batch *b = s->request->batch;
    if (s->parser.args_n != 3 || !commands_is_named(cmd, &argv[0]))
        return false;
    if (argv[1].n + argv[2].n > BATCH_BYTES_MAX - b->bytes.n)
        return false;
    /* Who may not use every channel may use that of the first. */
    if (s->free_in == 0 &&
        (argv[1].n != b->messages[0].channel_len || memcmp(argv[1].p, b->bytes.p, argv[1].n) != 0))
        return false;
    if (!s->request->base.cmd.sharded)
        return !commands_is_event_channel(argv[1].p, argv[1].n);
    return commands_key_slot(argv[1].p, argv[1].n) ==
           commands_key_slot(b->bytes.p, b->messages[0].channel_len);
}

static bool join(struct session *s)
{
    const struct commands_cmd *cmd = atomic_load_explicit(&s->last_cmd, memory_order_relaxed);
    struct call c = {.s = s, .a = s->admin, .top = cmd, .cmd = cmd};
    int64_t began_ns = hs_clock_ns();
    if (!is_alike(s, cmd) || !put(s->request->batch, &s->parser.args[1], &s->parser.args[2]))
        return false;
    atomic_fetch_add_explicit(&s->reactor->commands, 1, memory_order_relaxed);
    commands_cmdstats_ran(&c, (uint64_t)(hs_clock_ns() - began_ns), false);
    return true;
}

/* Between the commands of EXEC nothing else is to come, and one answer only is to
 * be left out after CLIENT REPLY SKIP. */
static bool may_grow(const struct session *s)
{
    const struct batch *b = s->request->batch;
    return s->executing == NULL && s->reply != REPLY_SKIP && !s->closing && b->n < b->max &&
           b->bytes.n < BATCH_BYTES_MAX;
}

void commands_batch_fill(struct session *s)
{
    struct commands_request *r = s->request;
    if (r == NULL || r->batch == NULL)
        return;
    while (may_grow(s) && hs_resp_next(&s->parser) == HS_RESP_OK) {
        if (!join(s)) {
            hs_resp_put_back(&s->parser);
            break;
        }
    }
    struct batch *b = r->batch;
    const uint8_t *p = (const uint8_t *)b->bytes.p;
    for (uint32_t i = 0; i < b->n; i++) {
        b->messages[i].channel = p;
        b->messages[i].message = p + b->messages[i].channel_len;
        p = b->messages[i].message + b->messages[i].message_len;
        b->receivers[i].of = &r->base;
    }
    r->base.cmd.publish = b->messages;
    r->base.cmd.publish_n = b->n;
    r->base.receivers = b->receivers;
}
