/* tree_buffer.c - the repair buffer: recent message batches of all streams, in arrival order.
 *
 * The buffer is also the send queue of every link, so a slow peer costs no memory of its own. It
 * consists of blocks, and takes a further block only if a peer may still need the oldest block. A
 * healthy cluster therefore touches only a few blocks.
 */
#include "tree.h"

enum { BLOCKS_KEPT = 4 }; /* blocks kept for future peers, unless all members have the data */

static void drop_run(struct tree *t)
{
    uint64_t seq = t->runs_from++, end = run_at(t, seq)->end;
    struct stream *s = stream_of_run(t, seq);

    if (s != NULL && end > s->oldest)
        s->oldest = end;
}

static void drop_block(struct tree *t)
{
    while (t->runs_from < t->blocks[0].runs_end)
        drop_run(t);
    t->places &= ~((uint64_t)1 << t->blocks[0].place);
    memmove(t->blocks, t->blocks + 1, --t->blocks_n * sizeof(t->blocks[0]));
}

void tree_buffer_expire(struct hs_core *c)
{
    struct tree *t = c->mesh.tree;

    while (t->blocks_n > 0 && c->now.mono.ms - t->blocks[0].opened_at > 2 * (int64_t)RETENTION_MS)
        drop_block(t);
    while (t->runs_from < t->runs_end &&
           (uint32_t)c->now.mono.ms - run_at(t, t->runs_from)->at > RETENTION_MS)
        drop_run(t);
    while (t->blocks_n > 0 && t->blocks[0].runs_end <= t->runs_from)
        drop_block(t);
}

static bool may_be_needed(const struct hs_core *c, const struct block *b)
{
    const struct tree *t = c->mesh.tree;

    if (t->open == 0 || c->cache.pfail_n > 0 || tree_changed_within(c, RETENTION_MS) ||
        c->mesh.down_n > tree_receivers(c)->gone_n)
        return true;
    for (uint64_t seq = t->runs_from; seq < b->runs_end; seq++) {
        const struct stream *s = stream_of_run(t, seq);
        if (s == NULL || run_at(t, seq)->end <= s->stable)
            continue;
        bool is_kept = t->blocks_n <= BLOCKS_KEPT;
        if (is_kept && s->kind == STREAM_MESSAGES) /* the others never fall below s->stable */
            return true;
        uint32_t others = is_kept ? 0 : t->open & ~t->remote;

        for (uint32_t left = s->children | others; left != 0;) {
            uint32_t peer = peers_pop(&left);
            /* A peer never needs the messages that it published itself. */
            if (s->edges[peer].next < run_at(t, seq)->end &&
                tree_key_of(c, t->peers[peer].node) != s->key)
                return true;
        }
    }
    return false;
}

static void open_block(struct hs_core *c)
{
    struct tree *t = c->mesh.tree;

    if (t->blocks_n == t->blocks_max || (t->blocks_n > 1 && !may_be_needed(c, &t->blocks[0])))
        drop_block(t);
    uint32_t place = (uint32_t)__builtin_ctzll(~(t->places | c->out->lent_blocks));

    HS_ASSERT(place < t->blocks_max + HS_LENT_BLOCKS_MAX);
    t->places |= (uint64_t)1 << place;
    t->blocks[t->blocks_n++] = (struct block){.place = place, .opened_at = c->now.mono.ms};
}

static bool has_room(const struct hs_core *c, const struct block *b, uint32_t len)
{
    return b->used + len <= BLOCK_BYTES && b->runs_n < BLOCK_RUNS &&
           c->now.mono.ms - b->opened_at <= RETENTION_MS;
}

/* Reserves space for a batch of messages below number `end`. Returns where to write the frame. */
uint8_t *tree_buffer_append(struct hs_core *c, struct stream *s, uint32_t len, uint64_t end,
                            uint16_t messages_n)
{
    struct tree *t = c->mesh.tree;

    HS_ASSERT(len <= BLOCK_BYTES);
    tree_buffer_expire(c);
    if (t->blocks_n == 0 || !has_room(c, &t->blocks[t->blocks_n - 1], len))
        open_block(c);
    struct block *b = &t->blocks[t->blocks_n - 1];
    struct stored_run *r = run_at(t, t->runs_end);

    *r = (struct stored_run){.end = end,
                             .previous = s->runs_end,
                             .off = b->place * BLOCK_BYTES + b->used,
                             .len = len,
                             .stream = (uint16_t)(s - t->streams),
                             .messages_n = messages_n,
                             .at = (uint32_t)c->now.mono.ms};
    b->used += len;
    b->runs_n++;
    b->runs_end = s->runs_end = ++t->runs_end;
    t->stored += len;
    return t->bytes + r->off;
}

/* The stream's first stored batch with a message at or after `position`; t->runs_end if none. */
uint64_t tree_buffer_find(const struct tree *t, const struct stream *s, uint64_t position)
{
    uint64_t found = t->runs_end;

    for (uint64_t end = s->runs_end; end > t->runs_from && run_at(t, end - 1)->end > position;) {
        found = end - 1;
        end = run_at(t, found)->previous;
    }
    return found;
}

/* The value that s->next had at time `at`, or s->oldest if that is higher. */
uint64_t tree_buffer_position_at(const struct hs_core *c, const struct stream *s, int64_t at)
{
    const struct tree *t = c->mesh.tree;

    if (c->now.mono.ms - at > RETENTION_MS)
        return s->oldest;
    for (uint64_t end = s->runs_end; end > t->runs_from && run_at(t, end - 1)->end > s->oldest;) {
        const struct stored_run *r = run_at(t, end - 1);
        if ((uint32_t)c->now.mono.ms - r->at > c->now.mono.ms - at)
            return r->end;
        end = r->previous;
    }
    return s->oldest;
}
