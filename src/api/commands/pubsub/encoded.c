/* encoded.c - stores a series of messages once, for all subscribers on all reactors.
 *
 * A push has a head, which depends on the protocol and the topic, and a tail with the channel and
 * the message. The stored copy has the head that was needed first, unless that head names a
 * pattern. Subscribers reference a view, which belongs to one reactor and can replace the head.
 * Only the views therefore need atomic reference counts. A question's head extends to the end of
 * its ID, so each subscriber has its own view.
 *
 * The copy counts towards maxmemory-clients while it has a view. Otherwise the delivery log bounds
 * it.
 */
#include "encoded.h"

enum {
    HEAD_MAX = 40, /* without the pattern */
    TAIL_MAX = 24, /* without the channel and the message, which have at most 1 MiB */
};

struct encoded {
    struct hs_encoded base;
    _Atomic uint32_t views_n;
    uint32_t size, head_n, series_n;
    char *bytes;
    uint32_t starts[]; /* of each push, and the end of the last push */
};

struct view {
    struct hs_shared shared; /* first, because the callbacks get this part */
    struct encoded *encoded;
    struct reactor *reactor;
    uint32_t first, n, size, head_n;
    char head[];
};

static char *write_length(char *to, uint32_t n)
{
    *to++ = '$';
    for (uint32_t rest = n; rest >= 10; rest /= 10)
        to++;
    char *digit = to++;

    for (uint32_t rest = n; digit == to - 1 || rest > 0; rest /= 10)
        *digit-- = (char)('0' + rest % 10);
    return mempcpy(to, "\r\n", 2);
}

/* Like hs_resp_bulk(), whose three calls through a sink cost more than a short message. */
static char *write_bulk(char *to, const void *p, uint32_t n)
{
    to = write_length(to, n);
    return mempcpy(n > 0 ? mempcpy(to, p, n) : to, "\r\n", 2);
}

static size_t head_max(const struct pushes *p)
{
    size_t question_n = p->series->is_question
                            ? TAIL_MAX + (size_t)p->series->message.channel_len + HS_ASK_TOKEN_LEN
                            : 0;

    return HEAD_MAX + question_n + (p->topic->kind == TOPIC_PATTERN ? (size_t)p->topic->n : 0);
}

static size_t tail_max(const struct hs_publish *m)
{
    return TAIL_MAX + (size_t)m->channel_len + m->message_len;
}

static char *write_question_head(char *to, const struct hs_publish *m, uint32_t subscriber)
{
    to = write_length(write_bulk(to, m->channel, m->channel_len), m->message_len);
    hs_wire_ask_token_assign(memcpy(to, m->message, HS_ASK_TOKEN_LEN), subscriber);
    return to + HS_ASK_TOKEN_LEN;
}

static char *write_head(char *to, const struct pushes *p)
{
    static const char *const WORDS[TOPIC_KINDS] = {
        [TOPIC_CHANNEL] = "3\r\n$7\r\nmessage\r\n",
        [TOPIC_PATTERN] = "4\r\n$8\r\npmessage\r\n",
        [TOPIC_SHARD] = "3\r\n$8\r\nsmessage\r\n",
        [TOPIC_EVENTS] = "3\r\n$13\r\nhearsay-event\r\n",
    };

    *to++ = p->proto == 3 ? '>' : '*';
    to = mempcpy(to, WORDS[p->topic->kind], strlen(WORDS[p->topic->kind]));
    if (p->topic->kind == TOPIC_PATTERN)
        to = write_bulk(to, p->topic->name, p->topic->n);
    return p->series->is_question ? write_question_head(to, &p->series->message, p->subscriber)
                                  : to;
}

static char *write_tail(char *to, const struct hs_delivery *d)
{
    const struct hs_publish *m = &d->message;

    if (d->is_question) {
        to = mempcpy(to, m->message + HS_ASK_TOKEN_LEN, m->message_len - HS_ASK_TOKEN_LEN);
        return mempcpy(to, "\r\n", 2);
    }
    return write_bulk(write_bulk(to, m->channel, m->channel_len), m->message, m->message_len);
}

size_t commands_pushes_copy(const struct pushes *p, char *to, size_t max)
{
    const struct hs_delivery *d = &p->series[p->first];

    if (p->n > 1 || head_max(p) + tail_max(&d->message) > max)
        return 0;
    return (size_t)(write_tail(write_head(to, p), d) - to);
}

/* The result has one reference, for the delivery log. */
static struct encoded *encode(const struct pushes *p, const char *head, uint32_t head_n)
{
    size_t size = sizeof(struct encoded) + (p->series_n + 1) * sizeof(uint32_t);

    for (uint32_t i = 0; i < p->series_n; i++)
        size += head_n + tail_max(&p->series[i].message);
    struct encoded *e = hs_alloc_plain(size);

    if (e == NULL)
        return NULL;
    char *end = (char *)&e->starts[p->series_n + 1];

    *e = (struct encoded){.base.refs = 1,
                          .size = (uint32_t)size,
                          .head_n = head_n,
                          .series_n = p->series_n,
                          .bytes = end};
    e->starts[0] = 0;
    for (uint32_t i = 0; i < p->series_n; i++) {
        end = write_tail(mempcpy(end, head, head_n), &p->series[i]);
        e->starts[i + 1] = (uint32_t)(end - e->bytes);
    }
    return e;
}

/* If two reactors encode a series at the same time, the slower reactor discards its copy. */
static struct encoded *find_or_encode(const struct pushes *p, const struct view *v)
{
    struct hs_encoded *found = atomic_load_explicit(&p->series->encoded, memory_order_acquire);

    if (found == NULL) {
        struct encoded *e = encode(p, v->head, p->topic->kind == TOPIC_PATTERN ? 0 : v->head_n);
        if (e == NULL || atomic_compare_exchange_strong(&p->series->encoded, &found, &e->base))
            return e;
        hs_free_plain(e);
    }
    return (struct encoded *)(void *)found;
}

/* Where push i of the view begins. */
static uint64_t offset_of(const struct view *v, uint32_t i)
{
    const struct encoded *e = v->encoded;

    return e->starts[v->first + i] - e->starts[v->first] - i * e->head_n + (uint64_t)i * v->head_n;
}

static uint32_t parts(const struct hs_shared *s, uint32_t off, struct iovec *iov, uint32_t max)
{
    const struct view *v = (const struct view *)(const void *)s;
    const struct encoded *e = v->encoded;
    uint32_t i = 0, n = 0;

    while (offset_of(v, i + 1) <= off)
        i++;
    for (off -= (uint32_t)offset_of(v, i); i < v->n && n < max; i++, off = 0) {
        uint32_t tail = e->starts[v->first + i] + e->head_n;
        if (off < v->head_n)
            iov[n++] = (struct iovec){(void *)(uintptr_t)(v->head + off), v->head_n - off};
        else
            tail += off - v->head_n;
        if (n < max)
            iov[n++] = (struct iovec){e->bytes + tail, e->starts[v->first + i + 1] - tail};
    }
    return n;
}

static void destroy(struct hs_shared *s)
{
    struct view *v = (struct view *)(void *)s;
    struct encoded *e = v->encoded;
    bool is_last = atomic_fetch_sub_explicit(&e->views_n, 1, memory_order_relaxed) == 1;

    commands_charge(v->reactor, -(int64_t)(v->size + (is_last ? e->size : 0)));
    hs_encoded_release(&e->base);
    hs_free_plain(v);
}

struct hs_shared *commands_pushes_share(struct reactor *r, const struct pushes *p)
{
    size_t size = sizeof(struct view) + head_max(p);
    struct view *v = hs_alloc_plain(size);

    if (v == NULL)
        return NULL;
    *v = (struct view){.reactor = r, .first = p->first, .n = p->n, .size = (uint32_t)size};
    v->head_n = (uint32_t)(write_head(v->head, p) - v->head);
    struct encoded *e = v->encoded = find_or_encode(p, v);

    HS_ASSERT(e == NULL || e->series_n == p->series_n); /* the reactors agree on each series */
    if (e == NULL || offset_of(v, v->n) > INT32_MAX) {  /* far above every output limit */
        hs_free_plain(v);
        return NULL;
    }
    v->shared = (struct hs_shared){
        .parts = parts, .len = (uint32_t)offset_of(v, v->n), .refs = 1, .last = destroy};
    if (v->head_n == e->head_n && memcmp(v->head, e->bytes, v->head_n) == 0)
        v->shared.bytes = e->bytes + e->starts[v->first];
    atomic_fetch_add_explicit(&e->base.refs, 1, memory_order_relaxed);
    bool is_first = atomic_fetch_add_explicit(&e->views_n, 1, memory_order_relaxed) == 0;

    commands_charge(r, v->size + (is_first ? e->size : 0));
    return &v->shared;
}
