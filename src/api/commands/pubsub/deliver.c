/* deliver.c - messages to the subscribers of one reactor, on its thread.
 *
 * A message is encoded once per topic and protocol and shared by the
 * subscribers' output buffers. One who leaves too much of it unread is closed by net,
 * which counts it; the others do not notice. */
#include "ask.h"

/* One push message in each protocol, made when the first subscriber wants it. */
struct encoded {
    const char *word;
    const struct topic *topic;
    const struct hs_publish *p;
    struct hs_shared *shared[2];
};

enum { FRAMING_MAX = 80 }; /* the header of a push, its first word and three lengths */

/* Output buffers copy a message of this size anyway, so its encoding needs no heap block. */
enum { SMALL_MAX = 2048 };

/* `ctx` points to the end of the bytes so far. */
static void append(void *ctx, const void *p, size_t n)
{
    char **end = ctx;
    *end = mempcpy(*end, p, n);
}

static size_t size_max(const struct encoded *e)
{
    return FRAMING_MAX + e->topic->n + e->p->channel_len + e->p->message_len;
}

static uint32_t write_push(const struct encoded *e, int proto, char *to)
{
    char *end = to;
    struct hs_resp_sink out = {.put = append, .ctx = &end, .proto = proto};
    bool by_pattern = e->topic->kind == TOPIC_PATTERN;
    hs_resp_push(&out, by_pattern ? 4 : 3);
    hs_resp_bulk_str(&out, e->word);
    if (by_pattern)
        hs_resp_bulk(&out, e->topic->name, e->topic->n);
    hs_resp_bulk(&out, e->p->channel, e->p->channel_len);
    hs_resp_bulk(&out, e->p->message, e->p->message_len);
    return (uint32_t)(end - to);
}

static void free_encoded(struct hs_shared *s)
{
    hs_free(s);
}

/* NULL if there is no memory. */
static struct hs_shared *encode(struct encoded *e, int proto)
{
    if (e->shared[proto == 3] != NULL)
        return e->shared[proto == 3];
    struct hs_shared *t = hs_alloc_raw(sizeof(*t) + size_max(e));
    if (t == NULL)
        return NULL;
    *t = (struct hs_shared){.bytes = t + 1, .refs = 1, .last = free_encoded};
    e->shared[proto == 3] = t;
    t->len = write_push(e, proto, (char *)(t + 1));
    return t;
}

static uint32_t deliver_small(struct hs_commands *a, const struct encoded *e)
{
    char bytes[2][SMALL_MAX]; /* by protocol */
    uint32_t len[2] = {0}, n = 0;
    for (const struct subscription *sub = e->topic->first; sub != NULL; sub = sub->next) {
        int proto = sub->session->sink.proto, k = proto == 3;
        len[k] = len[k] != 0 ? len[k] : write_push(e, proto, bytes[k]);
        n += hs_client_push(*a->conf.net, sub->session->info.conn, bytes[k], len[k]);
    }
    return n;
}

static uint32_t deliver_topic(struct hs_commands *a, const struct topic *topic, const char *word,
                              const struct hs_publish *p)
{
    struct encoded e = {.word = word, .topic = topic, .p = p};
    uint32_t n = 0;
    if (size_max(&e) <= SMALL_MAX)
        return deliver_small(a, &e);
    for (const struct subscription *sub = topic->first; sub != NULL; sub = sub->next) {
        struct hs_shared *t = encode(&e, sub->session->sink.proto);
        if (t == NULL) /* a closed connection is a gap that the subscriber can see */
            hs_client_kill(*a->conf.net, sub->session->info.conn);
        else if (hs_client_push_shared(*a->conf.net, sub->session->info.conn, t))
            n++;
    }
    for (int k = 0; k < 2; k++)
        if (e.shared[k] != NULL)
            hs_shared_release(e.shared[k]);
    return n;
}

uint32_t commands_deliver_channel(struct hs_commands *a, const struct channels *channels,
                                  const struct hs_publish *p)
{
    struct hs_arg channel = {.p = (const char *)p->channel, .n = p->channel_len};
    const struct topic *t = channels_find(channels, TOPIC_CHANNEL, channel.p, channel.n);
    uint32_t n = t != NULL ? deliver_topic(a, t, "message", p) : 0;
    bool is_event = commands_is_event_channel(channel.p, channel.n);
    for (t = channels->kinds[TOPIC_PATTERN].first; t != NULL; t = t->next) {
        struct hs_arg pattern = {.p = t->name, .n = t->n};
        if ((!is_event || commands_names_events(&pattern)) &&
            commands_glob(&pattern, &channel, false))
            n += deliver_topic(a, t, "pmessage", p);
    }
    return n;
}

/* Returns the subscribers that a message on COUNT_CHANNEL asks for. Other events are forged. */
static uint32_t deliver_event(struct reactor *r, const struct hs_publish *p)
{
    if (p->channel_len != sizeof(COUNT_CHANNEL) - 1 ||
        memcmp(p->channel, COUNT_CHANNEL, p->channel_len) != 0) {
        atomic_fetch_add_explicit(&r->events_forged, 1, memory_order_relaxed);
        return 0;
    }
    const struct topic *t =
        channels_find(&r->channels, TOPIC_CHANNEL, (const char *)p->message, p->message_len);
    return t != NULL ? t->listeners_n : 0;
}

uint32_t commands_deliver(void *ctx, uint32_t reactor, const struct hs_publish *p, bool sharded)
{
    struct hs_commands *a = ctx;
    struct reactor *r = &a->reactors[reactor];
    if (!sharded && commands_is_event_channel(p->channel, p->channel_len))
        return deliver_event(r, p);
    if (!sharded)
        return commands_deliver_channel(a, &r->channels, p);
    const struct topic *t =
        channels_find(&r->channels, TOPIC_SHARD, (const char *)p->channel, p->channel_len);
    return t != NULL ? deliver_topic(a, t, "smessage", p) : 0;
}

/* ---- shard channels whose slot has gone ---- */

/* Ends one subscription, and tells its client, who is in no call of its own. */
static void end_shard(struct hs_commands *a, struct subscription *sub)
{
    struct session *s = sub->session;
    struct text text = {0};
    struct hs_resp_sink out = commands_text_sink(&text, s->sink.proto);
    hs_resp_push(&out, 3);
    hs_resp_bulk_str(&out, "sunsubscribe");
    hs_resp_bulk(&out, sub->topic->name, sub->topic->n);
    commands_unsubscribe(s, sub);
    hs_resp_int(&out, s->listening.kinds[TOPIC_SHARD].n);
    if (!text.failed)
        hs_client_push(*a->conf.net, s->info.conn, text.p, text.n);
    commands_text_free(&text);
}

static void end_shards_gone(struct hs_commands *a, struct channels *channels,
                            const struct hs_topo *topo)
{
    struct topic *next;
    for (struct topic *t = channels->kinds[TOPIC_SHARD].first; t != NULL; t = next) {
        next = t->next;
        uint16_t owner = topo->owner[commands_key_slot(t->name, t->n)];
        if (owner == 0 || (owner != HS_TOPO_NONE && owner == topo->nodes[0].master))
            continue;
        /* With its last subscription the topic is gone. */
        for (uint32_t left = t->listeners_n; left > 0; left--)
            end_shard(a, t->first);
    }
}

void commands_changed(void *ctx, uint32_t reactor)
{
    struct hs_commands *a = ctx;
    struct reactor *r = &a->reactors[reactor];
    const struct hs_published *view = hs_snapshot_begin(a->conf.snapshot, reactor);
    if (view != NULL && view->topo->version != r->slots_seen) {
        r->slots_seen = view->topo->version;
        end_shards_gone(a, &r->channels, view->topo);
    }
    hs_snapshot_end(a->conf.snapshot, reactor);
}
