/* pubsub.c - the commands of pub/sub.
 *
 * Subscribing is the reactor's affair: its own set of channels, and a count in
 * the directory. Publishing is the owner's, which knows the other nodes; the
 * reply is how many clients of this node got the message. */
#include "ask.h"

#include <stdio.h>
#include <stdlib.h>

static enum topic_kind kind_of(const struct call *c)
{
    const char *name = c->cmd->name;
    if (strcmp(name, "psubscribe") == 0 || strcmp(name, "punsubscribe") == 0)
        return TOPIC_PATTERN;
    bool shard = name[0] == 's' && strcmp(name, "subscribe") != 0;
    return shard ? TOPIC_SHARD : TOPIC_CHANNEL;
}

/* ---- what a subscriber reads ---- */

static void push_put(void *ctx, const void *p, size_t n)
{
    struct session *s = ctx;
    HS_ASSERT(s->out != NULL);
    hs_outbuf_put(s->out, p, n);
}

/* Pushes are no replies: CLIENT REPLY does not silence them. */
static struct hs_resp_sink push_sink(struct session *s)
{
    return (struct hs_resp_sink){.put = push_put, .ctx = s, .proto = s->sink.proto};
}

/* The count that belongs to a kind: shard channels are counted apart. */
static uint32_t shown_n(const struct session *s, enum topic_kind kind)
{
    if (kind == TOPIC_SHARD)
        return s->listening.kinds[TOPIC_SHARD].n;
    return s->listening.kinds[TOPIC_CHANNEL].n + s->listening.kinds[TOPIC_PATTERN].n;
}

/* name NULL: there was nothing to end. */
static void confirm(struct call *c, const struct hs_arg *name)
{
    struct hs_resp_sink out = push_sink(c->s);
    hs_resp_push(&out, 3);
    hs_resp_bulk_str(&out, c->cmd->name);
    if (name != NULL)
        hs_resp_bulk(&out, name->p, name->n);
    else
        hs_resp_null(&out);
    hs_resp_int(&out, shown_n(c->s, kind_of(c)));
}

/* A cache that subscribes during a partition has missed the event that began it. */
static void repeat_cut_off(struct call *c, const struct hs_arg *channel)
{
    static const char name[] = EVENTS_PREFIX "+cut-off";
    struct hs_resp_sink out = push_sink(c->s);
    char text[sizeof("node=") + HS_ID_LEN];
    if (channel->n != sizeof(name) - 1 || memcmp(channel->p, name, channel->n) != 0)
        return;
    snprintf(text, sizeof(text), "node=%.*s", HS_ID_LEN, c->view->topo->nodes[0].id.hex);
    hs_resp_push(&out, 3);
    hs_resp_bulk_str(&out, "message");
    hs_resp_bulk_str(&out, name);
    hs_resp_bulk_str(&out, text);
}

/* ---- subscribing ---- */

void commands_cmd_subscribe(struct call *c)
{
    enum topic_kind kind = kind_of(c);
    if (kind == TOPIC_SHARD ? !commands_shard_served(c) : !commands_may_subscribe(c, kind))
        return;
    for (size_t i = 1; i < c->argc; i++) {
        if (!commands_subscribe(c, kind, &c->argv[i]))
            return;
        confirm(c, &c->argv[i]);
        if (kind == TOPIC_CHANNEL && hs_rights_of(c->view->topo->standing).is_apart)
            repeat_cut_off(c, &c->argv[i]);
    }
}

/* Without names: everything of that kind. The name is confirmed before its
 * subscription is gone, since it may be the last to hold it. */
static void unsubscribe_kind(struct call *c, enum topic_kind kind)
{
    struct session *s = c->s;
    if (s->listening.kinds[kind].first == NULL)
        confirm(c, NULL);
    while (s->listening.kinds[kind].first != NULL) {
        struct subscription *sub = s->listening.kinds[kind].first;
        struct hs_resp_sink out = push_sink(s);
        hs_resp_push(&out, 3);
        hs_resp_bulk_str(&out, c->cmd->name);
        hs_resp_bulk(&out, sub->topic->name, sub->topic->n);
        commands_unsubscribe(s, sub);
        hs_resp_int(&out, shown_n(s, kind));
    }
}

void commands_cmd_unsubscribe(struct call *c)
{
    enum topic_kind kind = kind_of(c);
    if (kind == TOPIC_SHARD && !commands_shard_served(c))
        return;
    if (c->argc == 1)
        unsubscribe_kind(c, kind);
    for (size_t i = 1; i < c->argc; i++) {
        const struct hs_arg *name = &c->argv[i];
        struct subscription *sub =
            channels_subscription(&c->s->reactor->channels, kind, c->s, name->p, name->n);
        if (sub != NULL)
            commands_unsubscribe(c->s, sub);
        confirm(c, name);
    }
}

/* ---- publishing ---- */

/* PUBLISH and SPUBLISH. The bound is that of a frame: peers close the link of
 * one who sends more than they take, and a node of ours takes no more. */
void commands_cmd_publish(struct call *c)
{
    const struct hs_arg *channel = &c->argv[1], *message = &c->argv[2];
    bool sharded = c->cmd->first != 0;
    if (sharded && !commands_shard_served(c))
        return;
    if (commands_may_publish(c, channel, message->n))
        commands_batch_begin(c, sharded);
}

/* ---- PUBSUB ---- */

static enum topic_kind asked_kind(const struct call *c)
{
    return strncmp(c->cmd->name, "shard", 5) == 0 ? TOPIC_SHARD : TOPIC_CHANNEL;
}

static bool is_listed(const struct topic *t, const struct hs_arg *pattern)
{
    struct hs_arg name = {.p = t->name, .n = t->n};
    return pattern == NULL || commands_glob(pattern, &name, false);
}

/* Names of arbitrary length go through a text of their own, so that the lock is
 * not held while a reply grows. */
void commands_pubsub_channels(struct call *c)
{
    if (c->argc > 3) {
        commands_sub_syntax(c);
        return;
    }
    const struct hs_arg *pattern = c->argc == 3 ? &c->argv[2] : NULL;
    struct hs_buffer names = {0};
    struct hs_resp_sink out = commands_text_sink(&names, c->out->proto);
    size_t n = 0;
    hs_lock_take(c->a->directory_lock);
    const struct topic *t = c->a->directory.kinds[asked_kind(c)].first;
    for (; t != NULL; t = t->next) {
        if (!is_listed(t, pattern))
            continue;
        hs_resp_bulk(&out, t->name, t->n);
        n++;
    }
    hs_lock_release(c->a->directory_lock);
    if (names.failed) {
        commands_error(c->s, "ERR out of memory");
    } else {
        hs_resp_array(c->out, n);
        if (n > 0)
            c->out->put(c->out->ctx, names.p, names.n);
    }
    hs_buffer_free(&names);
}

static uint32_t directory_n(struct hs_commands *a, enum topic_kind kind, const struct hs_arg *name)
{
    hs_lock_take(a->directory_lock);
    const struct topic *t = channels_find(&a->directory, kind, name->p, name->n);
    uint32_t n = t != NULL ? t->listeners_n : 0;
    hs_lock_release(a->directory_lock);
    return n;
}

void commands_pubsub_numsub(struct call *c)
{
    if (c->view->conf.count_scope == HS_COUNT_FLEET && asked_kind(c) == TOPIC_CHANNEL &&
        c->argc > 2) {
        commands_count_fleet(c);
        return;
    }
    hs_resp_array(c->out, (c->argc - 2) * 2);
    for (size_t i = 2; i < c->argc; i++) {
        hs_resp_bulk(c->out, c->argv[i].p, c->argv[i].n);
        hs_resp_int(c->out, directory_n(c->a, asked_kind(c), &c->argv[i]));
    }
}

/* As the stock server: patterns, not subscriptions to them. */
void commands_pubsub_numpat(struct call *c)
{
    hs_lock_take(c->a->directory_lock);
    uint32_t n = c->a->directory.kinds[TOPIC_PATTERN].by_name.n;
    hs_lock_release(c->a->directory_lock);
    hs_resp_int(c->out, n);
}
