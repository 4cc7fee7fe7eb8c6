/* tree_publish.c - publishes this node's messages, and keeps its streams apart across restarts. */
#include "tree.h"

enum { RUN_BYTES = 256 * 1024 }; /* size limit of a batch; a longer message is sent alone */

/* The limit for accepted stream incarnations, so that a successor's number cannot overflow. */
static const uint64_t INCARNATION_MAX = HS_TREE_NUMBER_MAX - 2 * (uint64_t)PROCESS_TAGS;

/* Returns a stream generation number based on the clock. In fleet mode the low bits identify the
 * process, because nodes cloned with the same ID may start in the same millisecond.
 */
static uint64_t next_incarnation(const struct hs_core *c, enum stream_kind kind)
{
    const struct source_stream *source = &c->mesh.tree->sources[kind];
    int64_t tags = core_may_have_clones(c) ? PROCESS_TAGS : 1;
    int64_t min = ((int64_t)source->incarnation_min + tags - 1) / tags;
    int64_t clock = later(c->now.wall.ms, 1);

    if (kind == STREAM_COUNTS)
        clock =
            (int64_t)(HS_TREE_COUNTS_BASE + (uint64_t)(clock * tags) % HS_TREE_COUNTS_SPAN) / tags;
    return (uint64_t)(later(clock, min) * tags + c->own.process % tags);
}

/* Whether this node may have published the stream before a restart, and so may have delivered it.
 * A stream with this node's ID is a clone's only if it began after this process. The stream's age
 * omits delays on the way, and the wall clock can step, so both must show that. */
bool tree_may_be_echo(const struct hs_core *c, const struct stream *s)
{
    int64_t started_wall_ms = c->now.wall.ms - (c->now.mono.ms - c->state.started_at);

    if (s->key != tree_key_of(c, SELF))
        return false;
    return !core_may_have_clones(c) || s->born_at <= c->state.started_at ||
           tree_is_of_process(s->incarnation, c->own.former_process) ||
           (int64_t)(s->incarnation / PROCESS_TAGS) <= started_wall_ms;
}

/* Returns the stream for this node's next message, and starts a new stream if necessary. */
static struct stream *open_source(struct hs_core *c, enum stream_kind kind)
{
    struct tree *t = c->mesh.tree;
    struct source_stream *source = &t->sources[kind];
    struct stream *s = source_of(t, kind);

    if (s != NULL && s->incarnation >= source->incarnation_min)
        return s;
    s = tree_stream_start(c, tree_key_for(tree_key_of(c, SELF), kind), next_incarnation(c, kind));
    s->kind = (uint8_t)kind;
    s->path = HS_PATH_PUBLISHER;
    source->place = (uint32_t)(s - t->streams) + 1;
    source->first_incarnation = s->incarnation;
    source->is_shared = false;
    if (kind == STREAM_MESSAGES)
        t->confirmed = t->window.last_mark = 0;
    if (kind == STREAM_MESSAGES && core_may_have_clones(c)) {
        c->saves.members_n = 0; /* core_tree_open_stream() is saved at once */
        core_want_sync(c);
    }
    return s;
}

/* Publishes as many of the messages as fit into one batch, and returns their number. */
static uint32_t publish_run(struct hs_core *c, struct stream *s, const struct hs_publish *messages,
                            uint32_t max)
{
    struct hs_run run = {
        .key = s->key, .incarnation = s->incarnation, .first = s->next, .stable = s->stable};
    uint32_t len = HS_RUN_HDR_LEN;

    do
        len += hs_wire_body_len(&messages[run.messages_n++]);
    while (run.messages_n < max && len + hs_wire_body_len(&messages[run.messages_n]) <= RUN_BYTES);
    uint8_t *frame = tree_buffer_append(c, s, len, run.first + run.messages_n, run.messages_n);

    tree_stream_advance(c, s, run.first + run.messages_n, len);
    run.is_marked = s->kind != STREAM_COUNTS && tree_pace_published(c, s, len);
    hs_wire_build_run(frame, &run, messages);
    tree_fingerprint_add(c->mesh.tree, frame);
    return run.messages_n;
}

void tree_publish_now(struct hs_core *c, const struct hs_publish *messages, uint32_t n,
                      struct hs_ask_mark ask)
{
    struct tree *t = c->mesh.tree;
    struct stream *s = open_source(c, STREAM_MESSAGES);

    tree_pace_watch(c);
    tree_stable_update(c, s);
    for (uint32_t done = 0; done < n;)
        done += publish_run(c, s, messages + done, n - done);
    if (ask.timeout_ms != 0) {
        HS_ASSERT(n == 1);
        hs_wire_mark_ask(t->bytes + run_at(t, s->runs_end - 1)->off, ask);
    }
}

void tree_publish_count(struct hs_core *c, const struct hs_publish *message, struct hs_ask_mark ask)
{
    struct tree *t = c->mesh.tree;
    struct stream *s = open_source(c, STREAM_COUNTS);

    publish_run(c, s, message, 1);
    hs_wire_mark_ask(t->bytes + run_at(t, s->runs_end - 1)->off, ask);
}

void tree_publish_ticket(struct hs_core *c, uint64_t ticket)
{
    struct stream *s = open_source(c, STREAM_TICKETS);
    uint8_t bytes[sizeof(ticket)];

    hs_put64(bytes, ticket);
    s->ticket = ticket;
    publish_run(
        c, s,
        &(struct hs_publish){.channel = bytes, .message = bytes, .message_len = sizeof(bytes)}, 1);
}

/* Adds sequence numbers to the n PUBLISH frames just built, so receivers can drop duplicates. */
void core_tree_number(struct hs_core *c, uint8_t *frames, uint32_t n)
{
    const struct stream *s = own_stream(c->mesh.tree);

    c->mesh.tree->sources[STREAM_MESSAGES].is_shared = true;
    for (uint32_t i = 0; i < n; i++, frames += hs_get32(frames + HS_OFF_TOTLEN)) {
        hs_put64(frames + HS_OFF_PUBLISH_INCARNATION, s->incarnation);
        hs_put64(frames + HS_OFF_PUBLISH_END, s->next - n + i + 1);
    }
}

/* Moves this node's stream to a new incarnation. Safe only while no message has been sent. */
static void rename_own(struct hs_core *c, struct stream *s)
{
    struct tree *t = c->mesh.tree;

    s->incarnation = next_incarnation(c, s->kind);
    for (uint64_t end = s->runs_end; end > t->runs_from; end = run_at(t, end - 1)->previous)
        hs_put64(t->bytes + run_at(t, end - 1)->off + HS_OFF_RUN_INCARNATION, s->incarnation);
    s->heard = 0; /* their brief announcements are about another incarnation */
    tree_owe_now(c, s, t->open);
}

/* Ends a stream of this node, and announces its final position so that peers can report losses. */
static void end_source(struct hs_core *c, struct stream *s)
{
    struct tree *t = c->mesh.tree;
    struct source_stream *source = &t->sources[s->kind];

    source->place = 0;
    if (source->incarnation_min <= s->incarnation)
        source->incarnation_min = s->incarnation + 1;
    tree_stream_end(c, s);
    tree_owe_now(c, s, t->open);
}

/* Whether the announcement has a position or a stream of this process that it never wrote. */
static bool is_unwritten(const struct hs_core *c, const struct hs_announcement *a)
{
    const struct tree *t = c->mesh.tree;
    const struct stream *s = own_stream(t);
    int64_t joined_wall_ms = c->now.wall.ms - (c->now.mono.ms - t->joined_at);

    if (!core_may_have_clones(c) || !tree_is_of_process(a->incarnation, c->own.process))
        return false;
    if (s != NULL && s->incarnation == a->incarnation)
        return a->next > s->next;
    return a->incarnation >= t->sources[STREAM_MESSAGES].incarnation_min &&
           (int64_t)(a->incarnation / PROCESS_TAGS) > joined_wall_ms;
}

/* The kind of this node's stream with this key, or STREAM_KINDS for another node's key. */
enum stream_kind tree_own_kind(const struct hs_core *c, uint64_t key)
{
    uint64_t own_key = tree_key_of(c, SELF);
    enum stream_kind kind = STREAM_MESSAGES;

    while (kind < STREAM_KINDS && tree_key_for(own_key, kind) != key)
        kind++;
    return kind;
}

/* A peer announces a stream of another process with this node's ID: a predecessor or a clone. Peers
 * follow only the highest incarnation. False if the announcement must be ignored. */
bool tree_own_heard(struct hs_core *c, const struct hs_announcement *a)
{
    struct tree *t = c->mesh.tree;
    enum stream_kind kind = tree_own_kind(c, a->key);
    bool is_predecessor = c->now.mono.ms - a->age_ms <= c->state.started_at;
    struct source_stream *source = &t->sources[kind];
    struct stream *s = source_of(t, kind);

    if (a->incarnation >= INCARNATION_MAX)
        return false;
    if (kind == STREAM_MESSAGES && is_unwritten(c, a))
        c->own.is_copied = true;
    if (a->incarnation >= source->incarnation_min)
        source->incarnation_min = a->incarnation + 1;
    if (s == NULL || s->incarnation >= source->incarnation_min)
        return kind == STREAM_MESSAGES;
    if (!source->is_shared && (kind != STREAM_MESSAGES || is_predecessor))
        rename_own(c, s);
    else if (kind == STREAM_MESSAGES &&
             !c->own.is_copied) /* otherwise fleet_renew_process() ends it */
        end_source(c, s);
    return kind == STREAM_MESSAGES;
}

/* Ends this node's own streams, because another process has used their names. */
void core_tree_end_own(struct hs_core *c)
{
    struct tree *t = c->mesh.tree;

    if (own_stream(t) != NULL) {
        c->own.predecessor = HS_PREDECESSOR_INTERRUPTED;
        end_source(c, own_stream(t));
    }
    for (enum stream_kind kind = STREAM_TICKETS; kind < STREAM_KINDS; kind++)
        if (source_of(t, kind) != NULL)
            end_source(c, source_of(t, kind));
    t->window.state = TURN_NONE;
    if (t->streams_n > 0) /* that process's messages have passed for this node's own */
        core_tree_may_have_missed(c, NIL16);
}

/* What a fleet member saves while it runs, so that its next process can report a crash. A report
 * that no member has heard yet passes on to the next process. */
struct hs_topo_stream core_tree_open_stream(const struct hs_core *c)
{
    const struct tree *t = c->mesh.tree;
    bool is_open = t != NULL && own_stream(t) != NULL && !core_is_departing(c);
    bool owes_report = c->own.predecessor == HS_PREDECESSOR_INTERRUPTED && !c->own.has_joined;

    return (struct hs_topo_stream){.incarnation = is_open       ? own_stream(t)->incarnation
                                                  : owes_report ? 1
                                                                : 0};
}

/* A stream stays open if the fleet has not heard its end. A saved position would not do, because
 * the next process's stream replaces it. */
struct hs_topo_stream hs_core_last_stream(const struct hs_core *c)
{
    const struct tree *t = c->mesh.tree;
    const struct stream *s = t == NULL ? NULL : tree_stream_find(t, tree_key_of(c, SELF));
    int64_t ahead_ms = c->now.wall.ms - c->now.mono.ms;
    bool has_published = t != NULL && own_stream(t) != NULL;

    if (core_may_have_clones(c) && !c->own.has_signed_off &&
        (has_published || c->own.predecessor == HS_PREDECESSOR_INTERRUPTED))
        return (struct hs_topo_stream){.incarnation = s != NULL ? s->incarnation : 1};
    if (s == NULL || c->now.mono.ms - s->active_at >= REMEMBER_MS)
        return (struct hs_topo_stream){0};
    return (struct hs_topo_stream){.incarnation = s->incarnation,
                                   .messages_n = s->next,
                                   .first_ms = (uint64_t)later(s->born_at + ahead_ms, 0),
                                   .last_ms = (uint64_t)later(s->active_at + ahead_ms, 0)};
}

/* Converts a saved Unix time to monotonic ms. The result is in the past, even after clock steps. */
static int64_t saved_at(const struct hs_core *c, uint64_t wall_ms)
{
    return c->now.mono.ms - later(c->now.wall.ms - (int64_t)(wall_ms % HS_TREE_NUMBER_MAX), 1);
}

/* Restores the last position published before a restart, which no other node may remember. */
void core_tree_restore(struct hs_core *c, const struct hs_topo_stream *saved)
{
    if (c->mesh.tree == NULL || saved->messages_n == 0 || saved->messages_n >= HS_TREE_NUMBER_MAX ||
        saved->incarnation >= INCARNATION_MAX ||
        c->now.mono.ms - saved_at(c, saved->last_ms) >= REMEMBER_MS)
        return;
    struct stream *s = tree_stream_add(c, tree_key_of(c, SELF), saved->incarnation);

    s->oldest = s->next = saved->messages_n;
    s->born_at = saved_at(c, saved->first_ms);
    s->active_at = saved_at(c, saved->last_ms);
    c->mesh.tree->sources[STREAM_MESSAGES].incarnation_min = s->incarnation + 1;
}
