/* subscriptions.c - who listens to what: a session's own, its reactor's set of channels, and
 * a count of all in the directory.
 *
 * Subscriptions never compete with input or output for memory. Each client has ALLOWANCE_BYTES for
 * them, and all clients share a further maxmemory-clients. Beyond that, a subscription is refused.
 */
#include "commands_int.h"

#include <inttypes.h>

enum {
    ALLOWANCE_BYTES = HS_COMMANDS_SUBSCRIPTIONS_BYTES,
    ENDS_AT_CLOSE = 64, /* subscriptions that end with their connection; the rest ends in slices */
    ENDS_PER_TURN = 2048, /* about a millisecond */
};

static uint32_t subscriptions_n(const struct session *s)
{
    uint32_t n = 0;
    for (int k = 0; k < TOPIC_KINDS; k++)
        n += s->listening.kinds[k].n;
    return n;
}

bool commands_is_subscriber(const struct session *s)
{
    return subscriptions_n(s) > 0;
}

bool commands_allowed_to_subscriber(struct call *c)
{
    if (c->s->sink.proto != 2 || (c->cmd->flags & SUBSCRIBED) != 0 ||
        !commands_is_subscriber(c->s) || c->s->executes)
        return true;
    bool is_sub = c->top != c->cmd;
    commands_error(
        c->s,
        "ERR Can't execute '%s%s%s': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT "
        "/ RESET are allowed in this context",
        c->top->name, is_sub ? "|" : "", is_sub ? c->cmd->name : "");
    return false;
}

/* What others may read of it, after a change. */
static void tell(struct session *s, enum topic_kind kind)
{
    struct reactor *r = s->reactor;
    atomic_store_explicit(&s->listening_n[kind], s->listening.kinds[kind].n, memory_order_relaxed);
    hs_net_set_subscribers(*s->admin->conf.net, s->info.reactor, r->channels.n > 0);
}

static void directory_down(struct hs_commands *a, enum topic_kind kind, const char *name, size_t n)
{
    hs_lock_take(a->directory_lock);
    channels_count_down(&a->directory, kind, name, n);
    hs_lock_release(a->directory_lock);
}

static bool directory_up(struct hs_commands *a, enum topic_kind kind, const char *name, size_t n)
{
    hs_lock_take(a->directory_lock);
    bool counted = channels_count_up(&a->directory, kind, name, n);
    hs_lock_release(a->directory_lock);
    return counted;
}

bool commands_is_event_channel(const void *channel, size_t n)
{
    return n >= sizeof(EVENTS_PREFIX) - 1 &&
           memcmp(channel, EVENTS_PREFIX, sizeof(EVENTS_PREFIX) - 1) == 0;
}

bool commands_names_events(const struct hs_arg *pattern)
{
    return pattern->n >= sizeof(EVENTS_NAME) - 1 &&
           memcmp(pattern->p, EVENTS_NAME, sizeof(EVENTS_NAME) - 1) == 0;
}

/* The topic of HEARSAY EVENTS is a list of patterns with a blank between them. */
bool commands_events_include(const struct topic *t, const char *name)
{
    struct hs_arg subject = {.p = name, .n = strlen(name)};
    for (size_t at = 0; at < t->n;) {
        const char *end = memchr(t->name + at, ' ', t->n - at);
        size_t len = end != NULL ? (size_t)(end - t->name) - at : t->n - at;
        if (commands_glob(&(struct hs_arg){.p = t->name + at, .n = len}, &subject, false))
            return true;
        at += len + 1;
    }
    return false;
}

void commands_events_catch_up(struct hs_commands *a, struct reactor *r)
{
    r->events_seen = hs_events_newest(a->conf.watch);
    r->order.event.waits = false;
}

/* At most: the subscription, and a topic in both the reactor's table and the directory. */
static size_t bytes_of(size_t name_len)
{
    const size_t allocation = 16; /* a block's padding and a hash bucket */
    return sizeof(struct subscription) + 2 * (sizeof(struct topic) + name_len) + 3 * allocation;
}

static size_t excess(size_t bytes)
{
    return bytes > ALLOWANCE_BYTES ? bytes - ALLOWANCE_BYTES : 0;
}

static void set_bytes(struct session *s, size_t bytes)
{
    atomic_fetch_add_explicit(&s->admin->subscriptions_bytes,
                              excess(bytes) - excess(s->subscriptions_bytes), memory_order_relaxed);
    s->subscriptions_bytes = bytes;
}

/* False after an error reply. */
static bool has_room(struct call *c, size_t name_len)
{
    struct session *s = c->s;
    uint64_t max = c->view->conf.maxmemory_clients;
    size_t more =
        excess(s->subscriptions_bytes + bytes_of(name_len)) - excess(s->subscriptions_bytes);

    if (subscriptions_n(s) >= COMMANDS_SUBSCRIPTIONS_MAX)
        commands_error(s, "ERR a client may have %d subscriptions at most",
                       COMMANDS_SUBSCRIPTIONS_MAX);
    else if (max > 0 && more > 0 && c->a->subscriptions_bytes + more > max)
        commands_error(s,
                       "ERR the subscriptions of all clients exceed maxmemory-clients (%" PRIu64
                       " bytes). Raise that limit",
                       max);
    else
        return true;
    atomic_fetch_add_explicit(&s->reactor->subscriptions_refused, 1, memory_order_relaxed);
    return false;
}

bool commands_subscribe(struct call *c, enum topic_kind kind, const struct hs_arg *name)
{
    struct session *s = c->s;
    struct channels *channels = &s->reactor->channels;
    if (channels_subscription(channels, kind, s, name->p, name->n) != NULL)
        return true;
    if (!has_room(c, name->n))
        return false;
    if (channels->n == 0)
        commands_events_catch_up(s->admin, s->reactor);
    bool counted = directory_up(s->admin, kind, name->p, name->n);
    if (counted && channels_subscribe(channels, kind, s, &s->listening, name->p, name->n) != NULL) {
        set_bytes(s, s->subscriptions_bytes + bytes_of(name->n));
        tell(s, kind);
        return true;
    }
    if (counted)
        directory_down(s->admin, kind, name->p, name->n);
    commands_error(s, "ERR out of memory");
    return false;
}

static void end(struct session *s, struct subscription *sub)
{
    set_bytes(s, s->subscriptions_bytes - bytes_of(sub->topic->n));
    directory_down(s->admin, sub->topic->kind, sub->topic->name, sub->topic->n);
    channels_unsubscribe(&s->reactor->channels, &s->listening, sub);
}

void commands_unsubscribe(struct session *s, struct subscription *sub)
{
    enum topic_kind kind = sub->topic->kind;
    end(s, sub);
    tell(s, kind);
}

void commands_unsubscribe_all(struct session *s)
{
    for (int k = 0; k < TOPIC_KINDS; k++)
        while (s->listening.kinds[k].first != NULL)
            commands_unsubscribe(s, s->listening.kinds[k].first);
}

void commands_departed_end(struct reactor *r, uint32_t n)
{
    for (struct session *s; (s = r->departed) != NULL; hs_free(s)) {
        for (int k = 0; k < TOPIC_KINDS; k++)
            for (; n > 0 && s->listening.kinds[k].first != NULL; n--)
                end(s, s->listening.kinds[k].first);
        if (commands_is_subscriber(s))
            return;
        r->departed = s->next;
    }
}

static void end_some(struct hs_commands *a, uint32_t reactor, uint32_t n)
{
    struct reactor *r = &a->reactors[reactor];

    commands_departed_end(r, n);
    hs_net_set_subscribers(*a->conf.net, reactor, r->channels.n > 0);
}

void commands_depart(struct session *s)
{
    struct reactor *r = s->reactor;
    uint32_t reactor = s->info.reactor;

    s->next = r->departed;
    r->departed = s;
    if (channels_are_amid(&r->channels))
        return; /* commands_settle() follows the series */
    end_some(r->admin, reactor, ENDS_AT_CLOSE);
    if (r->departed != NULL)
        hs_net_wake(*r->admin->conf.net, reactor);
}

void commands_departed_turn(struct hs_commands *a, uint32_t reactor)
{
    if (a->reactors[reactor].departed != NULL)
        end_some(a, reactor, ENDS_PER_TURN);
}
