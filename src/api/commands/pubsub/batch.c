/* batch.c - pipelined PUBLISH or ASK commands of one client go to the owner as one request.
 *
 * A batch costs one round trip to the owner, and one send and one wake-up at every other node. A
 * command joins the batch only if it cannot fail, because replies must stay in order. All commands
 * are answered when the last message has been delivered locally.
 *
 * Bound: BATCH_MAX commands and BATCH_BYTES_MAX, except for a larger first command. Further
 * commands wait in the parser. */
#include "ask.h"

enum {
    BATCH_MAX = 256,
    BATCH_MIN = 8, /* spare places, for commands that are shorter than the first */
    BATCH_BYTES_MAX = 256 * 1024,
    COMMAND_MIN = 10, /* bytes of an inline PUBLISH without its arguments */
};

static size_t least(size_t a, size_t b)
{
    return a < b ? a : b;
}

bool commands_may_publish(struct call *c, const struct hs_arg *channel, size_t message_n)
{
    if (c->cmd->first == 0 && commands_is_event_channel(channel->p, channel->n)) {
        commands_error(c->s,
                       "ERR channels that begin with __hearsay__: are for events of this node");
        return false;
    }
    if (channel->n > HS_PUBLISH_MAX || message_n > HS_PUBLISH_MAX - channel->n) {
        commands_error(
            c->s,
            "ERR channel and message are longer than %d bytes, the most that the cluster "
            "bus carries",
            HS_PUBLISH_MAX);
        return false;
    }
    return true;
}

struct commands_request *commands_batch_request(struct call *c, enum hs_request_kind kind,
                                                uint32_t max, size_t bytes)
{
    size_t size = sizeof(struct batch) +
                  max * (sizeof(struct hs_publish) + sizeof(struct hs_receivers)) + bytes;
    struct batch *b = hs_alloc_raw(size);
    struct commands_request *r = b != NULL ? commands_request_new(c, kind) : NULL;
    if (r == NULL) {
        if (b == NULL)
            commands_error(c->s, "ERR out of memory");
        hs_free(b);
        return NULL;
    }
    *b = (struct batch){.size = size, .bytes_max = bytes, .max = max};
    b->receivers = (struct hs_receivers *)(b->messages + max);
    b->bytes = (uint8_t *)(b->receivers + max);
    r->batch = b;
    r->base.cmd.type = HS_CMD_PUBLISH;
    r->base.cmd.publish.v = b->messages;
    r->base.receivers = b->receivers;
    return r;
}

uint8_t *commands_batch_add(struct commands_request *r, const struct hs_arg *channel,
                            size_t message_n)
{
    struct batch *b = r->batch;
    uint8_t *to = b->bytes + b->bytes_n;
    b->receivers[b->n] = (struct hs_receivers){.of = &r->base};
    b->messages[b->n++] = (struct hs_publish){
        .channel = memcpy(to, channel->p, channel->n),
        .message = to + channel->n,
        .channel_len = (uint32_t)channel->n,
        .message_len = (uint32_t)message_n,
    };
    b->bytes_n += channel->n + message_n;
    r->base.cmd.publish.n = b->n;
    return to + channel->n;
}

static void put(struct commands_request *r, const struct hs_arg *channel,
                const struct hs_arg *message)
{
    memcpy(commands_batch_add(r, channel, message->n), message->p, message->n);
}

static void answer(struct hs_resp_sink *out, struct session *s, struct commands_request *r)
{
    uint32_t left = r->base.err != HS_CMD_OK ? (uint32_t)r->base.number : 0;
    for (uint32_t i = 0; i < r->batch->n - left; i++)
        hs_resp_int(out, r->batch->receivers[i].n);
    if (left > 0 && r->base.err == HS_CMD_ERR_STOPPING)
        commands_stopping(s);
    for (; left > 0 && r->base.err != HS_CMD_ERR_STOPPING; left--)
        commands_publish_excluded(s, r->base.err);
}

struct commands_request *commands_batch_open(struct call *c, size_t first,
                                             bool (*join)(struct session *s,
                                                          const struct hs_arg *argv, size_t argc))
{
    /* ASKING applies to one command only. */
    size_t queued = c->s->queue_bytes;
    size_t rest =
        c->asking || first >= BATCH_BYTES_MAX ? 0 : queued + c->s->parser.len - c->s->parser.cmd;
    size_t max = least(rest == 0 ? 1 : BATCH_MIN + rest / (COMMAND_MIN + first), BATCH_MAX);
    size_t bytes = rest == 0 ? first : least(first + rest, BATCH_BYTES_MAX);
    struct commands_request *r = commands_batch_request(c, HS_REQ_PUBLISH, (uint32_t)max, bytes);
    if (r != NULL)
        r->batch->join = join;
    return r;
}

bool commands_batch_takes(const struct session *s, const struct hs_arg *channel, size_t message_n)
{
    const struct batch *b = s->request->batch;
    if (channel->n + message_n > b->bytes_max - b->bytes_n)
        return false;
    /* A user with channel restrictions was checked only for the first channel. */
    if (s->free_in == 0 &&
        (channel->n != b->messages[0].channel_len || memcmp(channel->p, b->bytes, channel->n) != 0))
        return false;
    if (!s->request->base.cmd.publish.sharded)
        return !commands_is_event_channel(channel->p, channel->n);
    return commands_key_slot(channel->p, channel->n) ==
           commands_key_slot((const char *)b->bytes, b->messages[0].channel_len);
}

static bool join_publish(struct session *s, const struct hs_arg *argv, size_t argc)
{
    if (argc != 3 || !commands_batch_takes(s, &argv[1], argv[2].n))
        return false;
    put(s->request, &argv[1], &argv[2]);
    return true;
}

void commands_batch_begin(struct call *c, bool sharded)
{
    struct commands_request *r = commands_batch_open(c, c->argv[1].n + c->argv[2].n, join_publish);
    if (r == NULL)
        return;
    r->answer = answer;
    r->base.cmd.publish.sharded = sharded;
    put(r, &c->argv[1], &c->argv[2]);
}

/* CLIENT REPLY SKIP omits only one reply. */
static bool may_grow(const struct session *s)
{
    const struct batch *b = s->request->batch;
    return s->reply != REPLY_SKIP && !s->closing && !s->leaves && b->n < b->max &&
           b->bytes_n < BATCH_BYTES_MAX;
}

static bool joins(struct session *s, const struct hs_arg *argv, size_t argc)
{
    const struct commands_cmd *cmd = atomic_load_explicit(&s->last_cmd, memory_order_relaxed);
    return commands_is_named(cmd, &argv[0]) && s->request->batch->join(s, argv, argc);
}

static bool join_queued(struct session *s)
{
    struct queued *q = s->executing;
    if (!joins(s, q->argv, q->argc))
        return false;
    s->executing = q->next;
    commands_queued_free(s, q);
    return true;
}

static bool join_parsed(struct session *s)
{
    /* The transaction's reply ends first, and its subscriptions may forbid the next command. */
    if (s->waits_in_exec || hs_resp_next(&s->parser) != HS_RESP_OK)
        return false;
    if (joins(s, s->parser.args, s->parser.args_n))
        return true;
    hs_resp_put_back(&s->parser);
    return false;
}

void commands_batch_fill(struct session *s)
{
    struct commands_request *r = s->request;
    if (r == NULL || r->batch == NULL || r->batch->join == NULL)
        return;
    uint32_t n = 0;
    while (may_grow(s) && (s->executing != NULL ? join_queued(s) : join_parsed(s)))
        n++;
    if (n == 0)
        return;
    atomic_fetch_add_explicit(&s->reactor->commands, n, memory_order_relaxed);
    commands_cmdstats_repeated(s, n, (uint64_t)(hs_clock_ns() - s->clock_ns));
}
