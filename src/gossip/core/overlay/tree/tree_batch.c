/* tree_batch.c - keeps this node's messages until they are sent as one run (see linger.c).
 *
 * A message gets its number only then, so no peer knows of a message that waits.
 */
#include "tree.h"

/* Waiting messages do not count towards the window, so they get only a part of its size. */
static bool has_room(const struct hs_core *c, const struct hs_cmd *cmd)
{
    const struct tree *t = c->mesh.tree;
    int64_t bytes = t->batch_bytes;

    for (uint32_t i = 0; i < cmd->publish.n; i++)
        bytes += cmd->publish.v[i].channel_len + cmd->publish.v[i].message_len;
    return t->batch_n + cmd->publish.n < HS_LINGER_MESSAGES &&
           bytes < sooner(HS_LINGER_BYTES, hs_core_publish_window(c) / MARKS);
}

static const uint8_t *keep_bytes(struct tree *t, const uint8_t *p, uint32_t n)
{
    uint8_t *to = t->batch_text + t->batch_bytes;

    t->batch_bytes += n;
    return n > 0 ? memcpy(to, p, n) : to;
}

static void keep(struct tree *t, const struct hs_cmd *cmd)
{
    for (uint32_t i = 0; i < cmd->publish.n; i++) {
        struct hs_publish m = cmd->publish.v[i];
        m.channel = keep_bytes(t, m.channel, m.channel_len);
        m.message = keep_bytes(t, m.message, m.message_len);
        t->batch[t->batch_n++] = m;
    }
}

void core_tree_send_batch(struct hs_core *c)
{
    struct tree *t = c->mesh.tree;

    if (t->batch_n == 0)
        return;
    tree_publish_now(c, t->batch, t->batch_n, (struct hs_ask_mark){0});
    t->batch_n = t->batch_bytes = 0;
}

int64_t tree_batch_due_at(const struct hs_core *c)
{
    const struct tree *t = c->mesh.tree;

    return t->batch_n > 0 ? t->batch_due_at : NEVER;
}

static bool may_wait(const struct hs_core *c)
{
    return c->mesh.tree != NULL && !c->mesh.tree->is_flushing && c->conf.linger_ms > 0;
}

hs_mono hs_core_busy_until(const struct hs_core *c)
{
    return (hs_mono){may_wait(c) ? c->mesh.tree->relaying.busy_until : 0};
}

void core_tree_publish(struct hs_core *c, const struct hs_cmd *cmd)
{
    struct tree *t = c->mesh.tree;
    int64_t now = c->now.mono.ms;

    if (cmd->publish.ask.is_count) {
        tree_publish_count(c, cmd->publish.v, cmd->publish.ask);
        return;
    }
    linger_count(&t->publishing, now, c->conf.linger_ms, c->own.process);
    int64_t busy_until = may_wait(c) ? t->publishing.busy_until : 0;
    bool may_join = cmd->publish.ask.timeout_ms == 0 && has_room(c, cmd);

    if (may_join && now < busy_until) {
        if (t->batch_n == 0)
            t->batch_due_at = hs_period_end_ms(now, busy_until, c->conf.linger_ms);
        c->counters[COUNT_tree_lingered] += cmd->publish.n;
        keep(t, cmd);
    } else if (may_join && t->batch_n > 0) {
        keep(t, cmd);
        core_tree_send_batch(c);
    } else {
        core_tree_send_batch(c);
        tree_publish_now(c, cmd->publish.v, cmd->publish.n, cmd->publish.ask);
    }
}
