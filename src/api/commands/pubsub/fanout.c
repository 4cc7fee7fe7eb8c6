/* fanout.c - finds one reactor's subscribers for a series of messages, in resumable steps.
 *
 * Most clients get the whole series as one reference, in the first pass. A client that can match a
 * channel twice must get all pushes of a message before the next message. The first pass gives
 * such clients one message, and lists their matches. Later passes visit only that list. A client
 * with one match then gets the rest at once, and the others take one pass per message.
 */
#include "ask.h"
#include "encoded.h"

/* A message for a topic's only subscriber is copied up to this size, where sharing needs about
 * twice the memory. */
enum { COPY_MAX = 256 };

/* One call's part of a fan-out. */
struct slice {
    struct reactor *reactor;
    struct fanout *progress;
    struct pattern_search *search;
    struct hs_delivery *series;
    uint32_t n;
    int32_t steps_n;
};

static bool can_match_twice(const struct subscription *sub)
{
    const struct listening *l = &sub->session->listening;
    uint32_t patterns_n = l->kinds[TOPIC_PATTERN].n;

    return patterns_n > 0 && patterns_n + l->kinds[TOPIC_CHANNEL].n > 1;
}

/* *shared caches the result of commands_pushes_share(). Returns false if the client is gone. */
static bool push(struct reactor *r, const struct session *s, const struct pushes *p,
                 struct hs_shared **shared)
{
    struct hs_net *net = *r->admin->conf.net;
    char copy[COPY_MAX];
    size_t n = p->topic->listeners_n == 1 || p->series->is_question
                   ? commands_pushes_copy(p, copy, sizeof(copy))
                   : 0;

    if (n > 0)
        return hs_client_push(net, s->info.conn, copy, n);
    if (*shared == NULL)
        *shared = commands_pushes_share(r, p);
    if (*shared != NULL)
        return hs_client_push_shared(net, s->info.conn, *shared);
    hs_client_kill(net, s->info.conn); /* a closed connection is a gap that the client can see */
    return false;
}

static void count(struct hs_delivery *first, uint32_t n, uint32_t receivers_n)
{
    for (uint32_t i = 0; i < n && receivers_n > 0; i++)
        atomic_fetch_add_explicit(&first[i].receivers_n, receivers_n, memory_order_relaxed);
}

static void prefetch(const struct subscription *sub)
{
    if (sub == NULL)
        return;
    __builtin_prefetch(sub->next);
    __builtin_prefetch(&sub->session->sink.proto);
    __builtin_prefetch(&sub->session->listening.kinds[TOPIC_PATTERN].n);
}

/* Returns whether the subscription gets the rest of the series now, or else lists it again. */
static bool takes_rest(struct fanout *f, struct subscription *sub, uint32_t rest_n)
{
    struct listening *l = &sub->session->listening;

    if (f->pass == 0 && (rest_n == 1 || !can_match_twice(sub)))
        return true;
    if (f->pass > 0 && (rest_n == 1 || l->matches_n == 1)) {
        l->matches_n = 0;
        return true;
    }
    l->matches_n += f->pass == 0;
    sub->again_next = NULL;
    *(f->again_first == NULL ? &f->again_first : &f->again_last->again_next) = sub;
    f->again_last = sub;
    return false;
}

static void serve_topic(struct slice *s)
{
    struct fanout *f = s->progress;
    struct pushes p = {
        .series = s->series, .series_n = s->n, .first = f->pass, .topic = f->next->topic};
    struct hs_shared *shared[4] = {0}; /* by is_rest and protocol */
    uint32_t receivers_n[2] = {0};     /* by is_rest */
    uint32_t rest_n = s->n - f->pass;

    for (; f->next != NULL && f->next->topic == p.topic && s->steps_n > 0; s->steps_n--) {
        struct subscription *sub = f->next;
        f->next = f->pass == 0 ? sub->next : sub->again_next;
        prefetch(f->next);
        bool is_rest = takes_rest(f, sub, rest_n);
        p.n = is_rest ? rest_n : 1;
        p.proto = sub->session->sink.proto;
        receivers_n[is_rest] +=
            push(s->reactor, sub->session, &p, &shared[2 * is_rest + (p.proto == 3)]);
    }
    count(s->series + f->pass, rest_n, receivers_n[true]);
    count(s->series + f->pass, 1, receivers_n[false]);
    for (int k = 0; k < 4; k++)
        if (shared[k] != NULL)
            hs_shared_release(shared[k]);
}

/* The count numbers the subscribers of all reactors. A client that the push closes has a number
 * too, so the ask reports its reply as missing. */
static void serve_question(struct slice *s)
{
    struct fanout *f = s->progress;
    struct pushes p = {.series = s->series, .series_n = 1, .n = 1, .topic = f->next->topic};

    HS_ASSERT(s->n == 1);
    for (; f->next != NULL && s->steps_n > 0; f->next = f->next->next, s->steps_n--) {
        struct hs_shared *view = NULL;
        p.proto = f->next->session->sink.proto;
        p.subscriber = atomic_fetch_add_explicit(&s->series->receivers_n, 1, memory_order_relaxed);
        push(s->reactor, f->next->session, &p, &view);
        if (view != NULL)
            hs_shared_release(view);
    }
}

static struct hs_arg channel_of(const struct hs_delivery *d)
{
    return (struct hs_arg){.p = (const char *)d->message.channel, .n = d->message.channel_len};
}

/* Neither filter reads the channel's name, which another core has written. */
static bool may_have_channel(const struct channels *c, const struct hs_delivery *d)
{
    return d->channel_hash == 0 || c->filter[hs_channel_class(d->channel_hash)] > 0;
}

static bool may_have_pattern(const struct channels *c, const struct hs_delivery *d)
{
    return !d->is_sharded && patterns_may_match(&c->patterns, d->channel_hash);
}

static void begin(const struct slice *s)
{
    const struct channels *c = &s->reactor->channels;
    const struct hs_delivery *d = s->series;
    struct hs_arg channel = channel_of(d);
    enum topic_kind kind = d->is_sharded ? TOPIC_SHARD : TOPIC_CHANNEL;
    const struct topic *t =
        may_have_channel(c, d) ? channels_find(c, kind, channel.p, channel.n) : NULL;

    s->progress->next = t != NULL ? t->first : NULL;
    if (may_have_pattern(c, d))
        patterns_search(&c->patterns, &channel, s->search);
}

/* Returns the subscriptions of the search's next match, or NULL. */
static struct subscription *search_on(struct slice *s)
{
    struct hs_arg channel = channel_of(s->series);
    const struct topic *t = patterns_next(s->search, &channel, &s->steps_n);

    if (t == NULL || (commands_is_event_channel(channel.p, channel.n) &&
                      !commands_names_events(&(struct hs_arg){.p = t->name, .n = t->n})))
        return NULL;
    return t->first;
}

/* Returns false if the steps ran out. */
static bool run(struct slice *s)
{
    struct fanout *f = s->progress;

    for (;;) {
        if (f->next == NULL && patterns_search_has_ended(s->search)) {
            if (f->again_first == NULL)
                return true;
            f->next = f->again_first;
            f->again_first = NULL;
            f->pass++;
        } else if (s->steps_n <= 0) {
            return false;
        } else if (f->next != NULL && s->series->is_question) {
            serve_question(s);
        } else if (f->next != NULL) {
            serve_topic(s);
        } else {
            f->next = search_on(s);
        }
    }
}

void commands_deliver_event(struct reactor *r, const struct topic *only, const struct hs_publish *p)
{
    struct hs_delivery event = {.message = *p};
    struct fanout progress = {0};
    struct pattern_search search;
    struct slice s = {r, &progress, &search, &event, 1, INT32_MAX};

    patterns_end_search(&search);
    if (only != NULL)
        progress.next = only->first;
    else
        begin(&s);
    run(&s);
    hs_encoded_release(event.encoded);
}

/* Returns the subscribers that a message on COUNT_CHANNEL asks for. Other events are forged. */
static uint32_t count_subscribers(struct reactor *r, const struct hs_publish *p)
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

bool commands_deliver(void *ctx, uint32_t reactor, struct hs_delivery *series, uint32_t n,
                      int32_t *steps_n)
{
    struct reactor *r = &((struct hs_commands *)ctx)->reactors[reactor];
    struct fanout *f = &r->channels.fanout;
    struct slice s = {r, f, &r->channels.search, series, n, *steps_n};

    if (series->is_gap) {
        commands_close_at_gap(r);
        return true;
    }
    if (!f->is_running && !may_have_channel(&r->channels, series) &&
        !may_have_pattern(&r->channels, series))
        return true;
    if (!series->is_sharded &&
        commands_is_event_channel(series->message.channel, series->message.channel_len)) {
        for (uint32_t i = 0; i < n; i++)
            count(&series[i], 1, count_subscribers(r, &series[i].message));
        return true;
    }
    if (!f->is_running) {
        *f = (struct fanout){0};
        begin(&s);
    }
    f->is_running = !run(&s);
    *steps_n = s.steps_n;
    return !f->is_running;
}
