/* tree_streams.c - the table of streams, and their positions.
 *
 * The table is independent of the member table, so a node can relay and deliver the messages of a
 * publisher whose record has not arrived yet.
 */
#include "own_gap.h"
#include "tree.h"

enum { SEARCHED_MAX = 8 }; /* streams that a new stream examines for a place to reuse */

/* Returns the stream with this key that has not ended, or NULL. */
struct stream *tree_stream_find(const struct tree *t, uint64_t key)
{
    for (uint32_t place = t->buckets[key % t->streams_max]; place != 0;) {
        struct stream *s = &t->streams[place - 1];
        if (s->key == key && !s->has_ended)
            return s;
        place = s->chain;
    }
    return NULL;
}

/* Returns the stream with this key and incarnation, even if it has ended; otherwise NULL. */
struct stream *tree_stream_find_exact(const struct tree *t, uint64_t key, uint64_t incarnation)
{
    for (uint32_t place = t->buckets[key % t->streams_max]; place != 0;) {
        struct stream *s = &t->streams[place - 1];
        if (s->key == key && s->incarnation == incarnation)
            return s;
        place = s->chain;
    }
    return NULL;
}

/* Keeps a removed member's streams, so that delivery resumes in order if the member returns. */
void core_tree_member_leaves(struct hs_core *c, uint16_t node)
{
    const struct tree *t = c->mesh.tree;

    if (t == NULL || t->streams_n == 0)
        return;
    struct stream *s = tree_stream_find(t, tree_key_of(c, node));
    struct stream *tickets = tree_stream_find(t, ~tree_key_of(c, node));

    if (tickets != NULL)
        tickets->ticket = 0;
    if (s != NULL) {
        s->publisher = c->hot[node].id;
        s->kept_until = c->now.mono.ms + REMEMBER_MS;
    }
}

/* Call when a member is lost, and when it returns. */
void core_tree_publisher_absent(struct hs_core *c, uint16_t node, bool has_returned)
{
    const struct tree *t = c->mesh.tree;
    struct stream *s =
        t == NULL || t->streams_n == 0 ? NULL : tree_stream_find(t, tree_key_of(c, node));

    if (s != NULL)
        s->witness.publisher_absent_until = has_returned ? c->now.mono.ms + ABSENCE_ECHO_MS : NEVER;
}

/* A stream whose publisher restarted or left long ago, or NULL. */
static struct stream *find_obsolete(struct hs_core *c)
{
    struct tree *t = c->mesh.tree;
    int64_t left =
        t->streams_n < t->streams_max ? sooner(t->streams_n, SEARCHED_MAX) : t->streams_n;

    for (; left > 0; left--) {
        struct stream *s = &t->streams[t->obsolete_ix++ % t->streams_n];
        if (c->now.mono.ms < later(s->kept_until, s->active_at + REMEMBER_MS) || is_own(t, s))
            continue;
        if (s->has_ended || tree_publisher_of(c, s) == NIL16)
            return s;
        s->kept_until = c->now.mono.ms + REMEMBER_MS;
    }
    return NULL;
}

/* Picks the least recently used stream to evict, sparing members' live streams if possible. */
static struct stream *find_idlest(const struct hs_core *c)
{
    const struct tree *t = c->mesh.tree;
    struct stream *idlest[2] = {NULL, NULL};

    for (struct stream *s = t->streams; s < t->streams + t->streams_n; s++) {
        bool is_needed = !s->has_ended && s->kind == STREAM_MESSAGES && s->publisher.hex[0] == '\0';
        is_needed = is_needed || c->now.mono.ms - s->active_at < RETENTION_MS;
        if (!is_own(t, s) &&
            (idlest[is_needed] == NULL || s->active_at < idlest[is_needed]->active_at))
            idlest[is_needed] = s;
    }
    return idlest[idlest[0] == NULL];
}

static void forget(struct hs_core *c, struct stream *s)
{
    struct tree *t = c->mesh.tree;

    HS_ASSERT(s != NULL);
    uint32_t *place = &t->buckets[s->key % t->streams_max];

    while (&t->streams[*place - 1] != s)
        place = &t->streams[*place - 1].chain;
    *place = s->chain;
    tree_stream_skip(c, s, s->highest);
    t->losses.merged_n += s->missed_n;
    /* If a peer announces the stream again, its messages must not be delivered twice. */
    if (s->kind != STREAM_COUNTS)
        t->owed_from = later(t->owed_from, sooner(s->born_at + RETENTION_MS, c->now.mono.ms));
}

static struct stream *take_place(struct hs_core *c)
{
    struct tree *t = c->mesh.tree;
    struct stream *s = find_obsolete(c);

    if (s == NULL && t->streams_n < t->streams_max &&
        core_grow(c, GROWING_STREAMS, (t->streams_n + 1) * sizeof(*s))) {
        t->streams[t->streams_n].is_listed = false;
        t->streams[t->streams_n].is_entering = false;
        t->streams[t->streams_n].queued = 0;
        return &t->streams[t->streams_n++];
    }
    if (s == NULL) {
        s = find_idlest(c);
        COUNT(c, tree_streams_evicted);
    }
    forget(c, s);
    return s;
}

/* Adds an empty stream. If a live stream has the same key, the caller must end one of the two. */
struct stream *tree_stream_add(struct hs_core *c, uint64_t key, uint64_t incarnation)
{
    struct tree *t = c->mesh.tree;
    struct stream *s = take_place(c);

    *s = (struct stream){.key = key,
                         .incarnation = incarnation,
                         .runs_from = t->runs_end,
                         .born_at = c->now.mono.ms,
                         .active_at = c->now.mono.ms,
                         .chain = t->buckets[key % t->streams_max],
                         .queued = s->queued,
                         .parent = NO_PEER,
                         .standby = NO_PEER,
                         .is_listed = s->is_listed,
                         .is_entering = s->is_entering};
    t->buckets[key % t->streams_max] = (uint32_t)(s - t->streams) + 1;
    t->is_streaming = true;
    return s;
}

/* Ends the stream. Missing messages count as lost, because they could only arrive out of order. */
void tree_stream_end(struct hs_core *c, struct stream *s)
{
    const struct tree *t = c->mesh.tree;
    uint32_t listeners = tree_listeners(c, s) | tree_heralded_peers(c, s);

    tree_stream_skip(c, s, s->highest);
    s->has_ended = true;
    s->oldest = s->next;
    s->runs_from = t->runs_end;
    s->parent = s->standby = NO_PEER;
    s->children = s->covered = s->told = 0;
    s->ticket = 0;
    s->owed = 0;
    if (s->next > 0)
        tree_owe(c, s, listeners);
}

/* Starts an empty stream, and ends any earlier stream with the same key. */
struct stream *tree_stream_start(struct hs_core *c, uint64_t key, uint64_t incarnation)
{
    struct stream *earlier = tree_stream_find(c->mesh.tree, key);

    if (earlier != NULL)
        tree_stream_end(c, earlier);
    return tree_stream_add(c, key, incarnation);
}

/* Skips the missing messages before `position`. */
void tree_stream_skip(struct hs_core *c, struct stream *s, uint64_t position)
{
    if (position <= s->next)
        return;
    tree_witness_skip(c, s, position);
    tree_stream_lose(c, s, s->kind == STREAM_MESSAGES ? position - s->next : 0);
    s->oldest = s->next = position;
    s->ticket = 0;
    s->active_at = c->now.mono.ms;
    tree_owe(c, s, tree_listeners(c, s) | tree_heralded_peers(c, s));
    tree_schedule(c);
}

/* Call after storing a batch of `len` bytes. Schedules its forwarding and its announcements. */
void tree_stream_advance(struct hs_core *c, struct stream *s, uint64_t position, uint32_t len)
{
    struct tree *t = c->mesh.tree;
    uint32_t lacking = 0;

    tree_activity_count(c, s, len);
    tree_pace_advance(c, s);
    uint32_t listeners = tree_listeners(c, s), orphans = s->heard & ~s->attached;

    for (uint32_t left = t->open & (listeners | orphans); left != 0;) {
        uint32_t peer = peers_pop(&left);
        lacking |= s->edges[peer].next < position ? peer_bit(peer) : 0;
    }
    for (uint32_t left = lacking & ~tree_on_demand_peers(t); left != 0;) {
        struct tree_peer *p = &t->peers[peers_pop(&left)];
        p->awaited_at = p->awaited_at != 0 ? p->awaited_at : c->now.mono.ms;
    }
    uint32_t offers = lacking & ~s->children & (s->is_repairing ? t->open : ~s->served);

    s->next = position;
    s->unknown = t->open & ~s->attached & ~tree_awaited_peers(c, s, t->open);
    s->served |= offers;
    s->is_repairing = false;
    t->backlog |= s->children;
    tree_owe_position(c, s, len, listeners);
    s->active_at = c->now.mono.ms;
    tree_owe_now(c, s, offers);
}

/* Whether the process in a fleet member's stored record has published, and has not signed off. */
bool core_tree_has_open_stream(const struct hs_core *c, uint16_t node)
{
    const struct tree *t = c->mesh.tree;
    const struct stream *s = t == NULL ? NULL : tree_stream_find(t, tree_key_of(c, node));

    return s != NULL && !past_of(c, node)->has_left &&
           tree_is_of_process(s->incarnation, c->mesh.entries[node].process);
}

/* Call for a new stream that is owed to this node. Its publisher's failure can arrive first. */
void tree_report_if_abandoned(struct hs_core *c, const struct stream *s)
{
    for (uint32_t i = 0; core_may_have_clones(c) && c->mesh.down_n > 0 && i < c->members.n; i++) {
        uint16_t ix = c->members.nodes[i];
        if (has_flag(c, ix, HS_NODE_PFAIL | HS_NODE_FAIL) && tree_key_of(c, ix) == s->key &&
            core_tree_has_open_stream(c, ix))
            core_tree_may_have_missed(c, ix);
    }
}
