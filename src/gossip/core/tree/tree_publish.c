/* tree_publish.c - this node's own stream: its runs, and its incarnation.
 */
#include "tree.h"

enum { RUN_BYTES = 64 * 1024 }; /* fits into a receive buffer; a longer message gets its own run */

static struct stream *start_own(struct hs_core *c)
{
    struct tree *t = c->mesh.tree;
    uint64_t by_clock = (uint64_t)later(c->now.wall.ms, 1);
    struct stream *s =
        tree_stream_start(c, c->mesh.entries[SELF].key,
                          by_clock > t->incarnation_min ? by_clock : t->incarnation_min);

    t->own = (uint32_t)(s - t->streams) + 1;
    t->is_own_shared = false;
    t->unmarked = 0;
    return s;
}

/* Publishes as many of the messages as fit into one run, and returns their number. */
static uint32_t publish_run(struct hs_core *c, struct stream *s, const struct hs_publish *messages,
                            uint32_t max)
{
    struct hs_run run = {.key = s->key, .incarnation = s->incarnation, .first = s->next};
    uint32_t len = HS_RUN_HDR_LEN;

    do
        len += hs_wire_body_len(&messages[run.messages_n++]);
    while (run.messages_n < max && len + hs_wire_body_len(&messages[run.messages_n]) <= RUN_BYTES);
    uint8_t *frame = tree_buffer_append(c, s, len, run.first + run.messages_n, run.messages_n);

    tree_stream_advance(c, s, run.first + run.messages_n);
    run.is_marked = tree_pace_published(c->mesh.tree, s, len);
    hs_wire_build_run(frame, &run, messages);
    return run.messages_n;
}

void core_tree_publish(struct hs_core *c, const struct hs_cmd *cmd)
{
    struct stream *s = own_stream(c->mesh.tree);

    if (s == NULL || s->incarnation < c->mesh.tree->incarnation_min)
        s = start_own(c);
    for (uint32_t done = 0; done < cmd->publish_n;)
        done += publish_run(c, s, cmd->publish + done, cmd->publish_n - done);
}

/* `frames` are the n messages that were just published, with ordinary headers. */
void core_tree_number(struct hs_core *c, uint8_t *frames, uint32_t n)
{
    const struct stream *s = own_stream(c->mesh.tree);

    c->mesh.tree->is_own_shared = true;
    for (uint32_t i = 0; i < n; i++, frames += hs_get32(frames + HS_OFF_TOTLEN)) {
        hs_put64(frames + HS_OFF_PUBLISH_INCARNATION, s->incarnation);
        hs_put64(frames + HS_OFF_PUBLISH_END, s->next - n + i + 1);
    }
}

/* No other node has any of our messages, so they can move to the new incarnation. */
static void rename_own(struct hs_core *c, struct stream *s)
{
    struct tree *t = c->mesh.tree;

    s->incarnation = t->incarnation_min;
    for (uint64_t end = s->runs_end; end > t->runs_from; end = run_at(t, end - 1)->previous)
        hs_put64(t->bytes + run_at(t, end - 1)->off + HS_OFF_RUN_INCARNATION, s->incarnation);
    tree_owe_now(c, s, t->open);
}

/* A peer announces a stream with our key that is not our present stream. An earlier process with a
 * later clock may have published it. Peers would then ignore our messages. */
void tree_own_heard(struct hs_core *c, const struct hs_announcement *a)
{
    struct tree *t = c->mesh.tree;
    struct stream *s = own_stream(t);

    if (a->incarnation < t->incarnation_min || a->incarnation + 1 >= HS_TREE_NUMBER_MAX)
        return;
    t->incarnation_min = a->incarnation + 1;
    if (s != NULL && s->incarnation < t->incarnation_min && !t->is_own_shared)
        rename_own(c, s);
}
