/* tree_publish.c - this node's own streams: their runs and incarnations.
 */
#include "tree.h"

enum { RUN_BYTES = 64 * 1024 }; /* fits into a receive buffer; a longer message gets its own run */

/* The stream for our next message, which begins now if necessary. */
static struct stream *open_source(struct hs_core *c, bool has_tickets)
{
    struct tree *t = c->mesh.tree;
    struct source_stream *source = &t->sources[has_tickets];
    struct stream *s = source_of(t, has_tickets);

    if (s != NULL && s->incarnation >= source->incarnation_min)
        return s;
    uint64_t by_clock = (uint64_t)later(c->now.wall.ms, 1), key = tree_key_of(c, SELF);

    s = tree_stream_start(c, has_tickets ? ~key : key,
                          by_clock > source->incarnation_min ? by_clock : source->incarnation_min);
    s->has_tickets = has_tickets;
    source->place = (uint32_t)(s - t->streams) + 1;
    source->is_shared = false;
    if (!has_tickets)
        t->confirmed = t->window.last_mark = 0;
    return s;
}

/* Publishes as many of the messages as fit into one run, and returns their number. */
static uint32_t publish_run(struct hs_core *c, struct stream *s, const struct hs_publish *messages,
                            uint32_t max)
{
    struct hs_run run = {
        .key = s->key, .incarnation = s->incarnation, .first = s->next, .is_sole_copy = true};
    uint32_t len = HS_RUN_HDR_LEN;

    do
        len += hs_wire_body_len(&messages[run.messages_n++]);
    while (run.messages_n < max && len + hs_wire_body_len(&messages[run.messages_n]) <= RUN_BYTES);
    uint8_t *frame = tree_buffer_append(c, s, len, run.first + run.messages_n, run.messages_n);

    tree_stream_advance(c, s, run.first + run.messages_n);
    run.is_marked = tree_pace_published(c, s, len);
    hs_wire_build_run(frame, &run, messages);
    return run.messages_n;
}

void core_tree_publish(struct hs_core *c, const struct hs_cmd *cmd)
{
    struct stream *s = open_source(c, false);

    tree_pace_watch(c);
    for (uint32_t done = 0; done < cmd->publish_n;)
        done += publish_run(c, s, cmd->publish + done, cmd->publish_n - done);
}

void tree_publish_ticket(struct hs_core *c, uint64_t ticket)
{
    struct stream *s = open_source(c, true);
    uint8_t bytes[sizeof(ticket)];

    hs_put64(bytes, ticket);
    s->ticket = ticket;
    publish_run(
        c, s,
        &(struct hs_publish){.channel = bytes, .message = bytes, .message_len = sizeof(bytes)}, 1);
}

/* `frames` are the n messages that were just published, with ordinary headers. */
void core_tree_number(struct hs_core *c, uint8_t *frames, uint32_t n)
{
    const struct stream *s = own_stream(c->mesh.tree);

    c->mesh.tree->sources[false].is_shared = true;
    for (uint32_t i = 0; i < n; i++, frames += hs_get32(frames + HS_OFF_TOTLEN)) {
        frames[HS_OFF_MESH] = HS_MESH_SPARSE; /* version 1.3 reads the number only then */
        hs_put64(frames + HS_OFF_PUBLISH_INCARNATION, s->incarnation);
        hs_put64(frames + HS_OFF_PUBLISH_END, s->next - n + i + 1);
    }
}

/* No other node has any of our messages, so they can move to the new incarnation. */
static void rename_own(struct hs_core *c, struct stream *s)
{
    struct tree *t = c->mesh.tree;

    s->incarnation = t->sources[s->has_tickets].incarnation_min;
    for (uint64_t end = s->runs_end; end > t->runs_from; end = run_at(t, end - 1)->previous)
        hs_put64(t->bytes + run_at(t, end - 1)->off + HS_OFF_RUN_INCARNATION, s->incarnation);
    tree_owe_now(c, s, t->open);
}

/* A peer announces a stream with our key that is not our present stream. An earlier process with a
 * later clock may have published it. Peers would then ignore our messages. */
void tree_own_heard(struct hs_core *c, const struct hs_announcement *a)
{
    struct tree *t = c->mesh.tree;
    bool has_tickets = a->key != tree_key_of(c, SELF);
    struct source_stream *source = &t->sources[has_tickets];
    struct stream *s = source_of(t, has_tickets);

    if (a->incarnation < source->incarnation_min || a->incarnation + 1 >= HS_TREE_NUMBER_MAX)
        return;
    source->incarnation_min = a->incarnation + 1;
    if (s != NULL && s->incarnation < source->incarnation_min && !source->is_shared)
        rename_own(c, s);
}
