/* counts.c - PUBSUB NUMSUB for a whole fleet.
 *
 * A count takes a round trip through the fleet, and the connection's later commands wait for it. A
 * faster client would build an unbounded backlog, so pipelined counts share their asks:
 * - Consecutive commands go to the owner as one request.
 * - A result also answers the later counts of its channel that had arrived before it was requested.
 *   Socket.IO needs that, because it publishes between its counts. Such recent counts end with a
 *   change of the member list, and with any command that could change them.
 */
#include "ask.h"

#include "hearsay/counts.h"

enum {
    NAME_MAX_LEN = HS_PUBLISH_MAX - (sizeof(COUNT_CHANNEL) - 1),
    JOINED_MAX = 256, /* channels of further commands in one request */
    JOINED_BYTES_MAX = 64 * 1024,
    RECENT_MAX = 64, /* the oldest count makes room */
    RECENT_NAME_MAX = 240,
};

struct recent_count {
    uint64_t covered_n; /* bytes of input that had arrived when the count was requested */
    uint32_t subscribers_n, name_len;
    char name[RECENT_NAME_MAX];
};

struct recent_counts {
    uint64_t version; /* of the member list, plus 1; 0 until the first command after a result */
    uint64_t added_n;
    struct recent_count v[RECENT_MAX];
};

static const struct hs_arg count_channel = {.p = COUNT_CHANNEL, .n = sizeof(COUNT_CHANNEL) - 1};

/* The bytes of input up to the end of the last command that was parsed. */
static uint64_t parsed_n(const struct session *s)
{
    return s->place.fed_n - (s->parser.len - s->parser.cmd);
}

size_t commands_counts_bytes(const struct session *s)
{
    return s->recent_counts != NULL ? sizeof(*s->recent_counts) : 0;
}

void commands_counts_review(const struct call *c)
{
    struct recent_counts *recent = c->s->recent_counts;
    bool is_harmless = strcmp(c->cmd->name, "publish") == 0 || strcmp(c->cmd->name, "numsub") == 0;

    if (recent->version == 0)
        recent->version = c->view->topo->version + 1;
    if (is_harmless && recent->version == c->view->topo->version + 1 &&
        parsed_n(c->s) <= recent->v[(recent->added_n - 1) % RECENT_MAX].covered_n)
        return;
    hs_free(recent);
    c->s->recent_counts = NULL;
}

static const struct recent_count *find_recent(const struct session *s, const struct hs_arg *name)
{
    const struct recent_counts *recent = s->recent_counts;

    for (uint64_t i = 0; recent != NULL && i < recent->added_n && i < RECENT_MAX; i++) {
        const struct recent_count *count = &recent->v[i];
        if (parsed_n(s) <= count->covered_n && count->name_len == name->n &&
            memcmp(count->name, name->p, name->n) == 0)
            return count;
    }
    return NULL;
}

/* Without memory, the later counts ask for themselves. */
static void remember(struct session *s, uint64_t covered_n, const struct hs_arg *name, uint32_t n)
{
    if (parsed_n(s) >= covered_n || name->n > RECENT_NAME_MAX || find_recent(s, name) != NULL)
        return;
    if (s->recent_counts == NULL) {
        s->recent_counts = hs_alloc_raw(sizeof(*s->recent_counts));
        if (s->recent_counts == NULL)
            return;
        s->recent_counts->version = s->recent_counts->added_n = 0;
    }
    struct recent_count *count = &s->recent_counts->v[s->recent_counts->added_n++ % RECENT_MAX];

    count->covered_n = covered_n;
    count->subscribers_n = n;
    count->name_len = (uint32_t)name->n;
    memcpy(count->name, name->p, name->n);
}

static bool answer_from_recent(struct call *c)
{
    for (size_t i = 2; i < c->argc; i++)
        if (find_recent(c->s, &c->argv[i]) == NULL)
            return false;
    hs_resp_array(c->out, 2 * (c->argc - 2));
    for (size_t i = 2; i < c->argc; i++) {
        hs_resp_bulk(c->out, c->argv[i].p, c->argv[i].n);
        hs_resp_int(c->out, find_recent(c->s, &c->argv[i])->subscribers_n);
    }
    return true;
}

static void put_counts(struct hs_resp_sink *out, struct session *s, const struct batch *b,
                       uint32_t first, uint32_t end)
{
    hs_resp_array(out, 2 * (size_t)(end - first));
    for (uint32_t i = first; i < end; i++) {
        struct hs_arg name = {.p = (const char *)b->messages[i].message,
                              .n = b->messages[i].message_len};
        hs_resp_bulk(out, name.p, name.n);
        hs_resp_int(out, b->receivers[i].n);
        remember(s, b->covered_n, &name, b->receivers[i].n);
    }
}

static void put_failure(struct session *s, enum hs_cmd_err err)
{
    if (s->erred) /* the session counts only one failure */
        commands_cmdstats_failed_late(s);
    if (err == HS_CMD_ERR_ASK_HELD)
        commands_error(s, "ERR a member that is ok has not answered the count in time. HEARSAY ASK "
                          "names the members that do not answer");
    else
        commands_error(s, "ERR the count was given up, for lack of memory or after the client's "
                          "end of input");
}

static void answer_counts(struct hs_resp_sink *out, struct session *s, struct commands_request *r)
{
    const struct batch *b = r->batch;
    bool is_known = true;

    for (uint32_t i = 0, first = 0; i < b->n; i++) {
        is_known = is_known && b->receivers[i].has_count;
        if (!b->receivers[i].ends_command)
            continue;
        if (!is_known && r->base.err == HS_CMD_ERR_STOPPING) {
            commands_stopping(s);
            return;
        }
        if (is_known)
            put_counts(out, s, b, first, i + 1);
        else
            put_failure(s, r->base.err);
        first = i + 1;
        is_known = true;
    }
}

/* The bytes that the command's channels take in a batch, or SIZE_MAX if a name is too long. */
static size_t bytes_of(const struct hs_arg *argv, size_t argc)
{
    size_t bytes = 0;

    for (size_t i = 2; i < argc; i++) {
        if (argv[i].n > NAME_MAX_LEN)
            return SIZE_MAX;
        bytes += count_channel.n + argv[i].n;
    }
    return bytes;
}

static void add_channels(struct commands_request *r, const struct hs_arg *argv, size_t argc)
{
    for (size_t i = 2; i < argc; i++)
        memcpy(commands_batch_add(r, &count_channel, argv[i].n), argv[i].p, argv[i].n);
    r->batch->receivers[r->batch->n - 1].ends_command = true;
}

static bool join_count(struct session *s, const struct hs_arg *argv, size_t argc)
{
    const struct batch *b = s->request->batch;

    if (argc < 3 || !commands_arg_is(&argv[1], "numsub") || argc - 2 > b->max - b->n ||
        bytes_of(argv, argc) > b->bytes_max - b->bytes_n)
        return false;
    add_channels(s->request, argv, argc);
    return true;
}

void commands_count_fleet(struct call *c)
{
    struct session *s = c->s;
    size_t bytes = bytes_of(c->argv, c->argc);

    if (bytes == SIZE_MAX) {
        commands_error(s, "ERR a channel of more than %d bytes cannot be counted in a fleet",
                       (int)NAME_MAX_LEN);
        return;
    }
    if (answer_from_recent(c))
        return;
    int64_t rest = c->asking ? 0 : (int64_t)(s->queue_bytes + s->parser.len - s->parser.cmd);
    int64_t joined_n = hs_min(rest / 2, JOINED_MAX);

    bytes += (size_t)joined_n * count_channel.n + (size_t)hs_min(rest, JOINED_BYTES_MAX);
    struct commands_request *r = commands_batch_request(
        c, HS_REQ_PUBLISH, (uint32_t)(c->argc - 2 + (size_t)joined_n), bytes);

    if (r == NULL)
        return;
    add_channels(r, c->argv, c->argc);
    r->batch->join = join_count;
    r->batch->covered_n = s->place.fed_n;
    r->base.cmd.publish.ask =
        (struct hs_ask_mark){.timeout_ms = HS_COUNT_TIMEOUT_MS, .is_count = true};
    r->answer = answer_counts;
    s->asks = &r->base;
}
